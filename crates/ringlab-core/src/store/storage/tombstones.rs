//! Finding and purging a replica's tombstones.

use std::ops::ControlFlow;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::scan::starting_at;
use super::{Storage, StorageEngine, Work};

/// The result of one step of a tombstone scan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tombstones {
    /// Records that contain only tombstones, in ring order. Keys with a preloaded row are excluded,
    /// because purging their tombstone would resurrect the row.
    pub records: Vec<(Key, Siblings)>,
    /// The last token scanned, or `None` if the scan reached the end of the ring within its budget.
    pub until: Option<Token>,
}

/// A search for [`Tombstones`] that can be spread over several calls.
#[derive(Clone, Debug)]
pub(crate) struct TombstoneScan {
    next: Token,
    /// The number of records left to scan.
    remaining: usize,
    found: Tombstones,
}

impl TombstoneScan {
    /// Prepares to scan about `records` records, starting at `from`.
    pub(crate) const fn new(from: Token, records: usize) -> Self {
        let found = Tombstones {
            records: Vec::new(),
            until: None,
        };
        Self {
            next: from,
            remaining: records,
            found,
        }
    }

    /// Reads about `budget` bytes, and shows each record to `visitor`. The scan must be discarded
    /// after an error.
    pub(crate) fn advance<C: StorageEngine>(
        &mut self,
        storage: &Storage<C>,
        mut budget: u64,
        visitor: &mut dyn FnMut(&Key, &Siblings),
    ) -> Result<Work, C::Error> {
        let Self {
            next,
            remaining,
            found,
        } = self;
        let stopped =
            storage.scan_ranges([starting_at(*next)], &mut budget, &mut |key, record| {
                // Never stop between keys that share a token.
                if found.until.is_some_and(|until| key.token() > until) {
                    return ControlFlow::Break(());
                }
                if record.values().next().is_none() && storage.preloaded.row(key).is_none() {
                    found.records.push((key.clone(), record.clone()));
                }
                visitor(key, record);
                *remaining = remaining.saturating_sub(Self::cost(record));
                if *remaining == 0 {
                    found.until = Some(key.token());
                }
                ControlFlow::Continue(())
            })?;
        *next = stopped.unwrap_or(*next);
        Ok(Work::more_if(stopped.is_some() && found.until.is_none()))
    }

    /// Returns how many records `record` counts as: one, and one more per KiB of values.
    pub(crate) fn cost(record: &Siblings) -> usize {
        1 + (record.bytes() >> 10) as usize
    }

    pub(crate) fn finish(self) -> Tombstones {
        self.found
    }
}

impl<C: StorageEngine> Storage<C> {
    /// Scans about `budget` records for tombstones, starting at `from` and without wrapping. Each
    /// KiB of values counts as one more record. O(records scanned + log records).
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`].
    pub fn try_tombstones(&self, from: Token, budget: usize) -> Result<Tombstones, C::Error> {
        let mut scan = TombstoneScan::new(from, budget);
        scan.advance(self, u64::MAX, &mut |_, _| {})?;
        Ok(scan.finish())
    }

    /// Purges `key` if its record still equals `siblings`, and returns whether it did.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::get`] or [`StorageEngine::forget`].
    pub fn try_purge(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, C::Error> {
        let before = self.load_of(key)?;
        let purged = self.engine.forget(key, siblings)?;
        let after = self.load_of(key)?;
        self.load.replace_key(key, before, after);
        Ok(purged)
    }
}

#[cfg(test)]
mod tests;
