//! Finding and purging a replica's tombstones.

use std::ops::ControlFlow;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::{Storage, StorageEngine};

/// The result of one step of a tombstone scan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tombstones {
    /// Records that contain only tombstones, in ring order. Keys with a preloaded row are excluded,
    /// because purging their tombstone would resurrect the row.
    pub cells: Vec<(Key, Siblings)>,
    /// The last token scanned, or `None` if the scan reached the end of the ring within its budget.
    pub until: Option<Token>,
}

impl<C: StorageEngine> Storage<C> {
    /// Scans about `budget` records for tombstones, starting at `from` and without wrapping. Each
    /// KiB of values counts as one more record. O(records scanned + log records).
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`].
    pub fn try_tombstones(&self, from: Token, budget: usize) -> Result<Tombstones, C::Error> {
        let mut found = Tombstones {
            cells: Vec::new(),
            until: None,
        };
        let mut remaining = budget;
        let range = TokenRange {
            after: Token(from.0.wrapping_sub(1)),
            to: Token(u64::MAX),
        };
        self.engine.visit(range, &mut |key, record| {
            // Never stop between keys that share a token.
            if found.until.is_some_and(|until| key.token() > until) {
                return ControlFlow::Break(());
            }
            if record.values().next().is_none() && self.preloaded.row(key).is_none() {
                found.cells.push((key.clone(), record.clone()));
            }
            remaining = remaining.saturating_sub(1 + (record.bytes() >> 10) as usize);
            if remaining == 0 {
                found.until = Some(key.token());
            }
            ControlFlow::Continue(())
        })?;
        Ok(found)
    }

    /// Purges `key` if its record still equals `siblings`, and returns whether it did.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::get`] or [`StorageEngine::forget`].
    pub fn try_purge(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, C::Error> {
        let before = self.load_of(key)?;
        let purged = self.engine.forget(key, siblings)?;
        self.load = self.load + self.load_of(key)? - before;
        Ok(purged)
    }
}

#[cfg(test)]
mod tests;
