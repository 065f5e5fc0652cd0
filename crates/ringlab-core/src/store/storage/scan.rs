//! Resumable scans, which let a node serve requests between the slices of a long read.

use std::ops::ControlFlow;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::engine::ENTRY_COST_BYTES;
use super::{RangeSet, Storage, StorageEngine};

/// The budget for one slice of a background scan.
pub(crate) const SLICE_BYTES: u64 = 128 << 10;
/// The budget for reading the records of one message.
pub(crate) const PAGE_BYTES: u64 = 8 * SLICE_BYTES;

impl<C: StorageEngine> Storage<C> {
    /// Visits the written records in `tokens` in ascending token order, reading about `budget`
    /// bytes. Removes the tokens covered from `tokens`, and the bytes read from `budget`.
    ///
    /// Every call covers at least one token, but may find no record there. Keys that share a token
    /// are visited in the same call. The scan is complete when `tokens` is empty.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::store::model::{pair::{Key, Value}, version::Siblings};
    /// use ringlab::store::storage::RangeSet;
    /// use ringlab::store::storage::Storage;
    ///
    /// let mut storage = Storage::default();
    /// for byte in 0..100 {
    ///     storage.join(&Key::new(&[byte])?, &Siblings::preloaded(Value::new(b"tea")?));
    /// }
    /// let mut tokens = RangeSet::default().complement();
    /// let mut keys = 0;
    /// while !tokens.is_empty() {
    ///     storage.try_scan(&mut tokens, &mut 1_024, &mut |_, _| keys += 1)?;
    /// }
    /// assert_eq!(keys, 100);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit_bounded`]. `tokens` is then unchanged,
    /// although some records may have been visited.
    pub fn try_scan(
        &self,
        tokens: &mut RangeSet,
        budget: &mut u64,
        visitor: &mut dyn FnMut(&Key, &Siblings),
    ) -> Result<(), C::Error> {
        let next = self.scan_ranges(tokens.ranges(), budget, &mut |key, record| {
            visitor(key, record);
            ControlFlow::Continue(())
        })?;
        *tokens = next.map_or_else(RangeSet::default, |next| tokens.within(starting_at(next)));
        Ok(())
    }

    /// Applies [`StorageEngine::visit_bounded`] to ascending `ranges` with one shared budget.
    pub(crate) fn scan_ranges(
        &self,
        ranges: impl IntoIterator<Item = TokenRange>,
        budget: &mut u64,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<Option<Token>, C::Error> {
        // Seeks in a store that fits in the budget are cheap, however many there are.
        let is_small = self.fits_in(*budget);
        for (index, range) in ranges.into_iter().enumerate() {
            // The first range is read even without a budget, so that every call makes progress.
            if index > 0 && *budget == 0 && !is_small {
                return Ok(Some(Token(range.after.0.wrapping_add(1))));
            }
            let granted = if is_small { u64::MAX } else { *budget };
            let mut unspent = granted;
            let next = self.engine.visit_bounded(range, &mut unspent, visitor)?;
            *budget = budget.saturating_sub(granted - unspent);
            if next.is_some() {
                return Ok(next);
            }
        }
        Ok(None)
    }

    /// Returns whether `budget` is enough to scan the whole store.
    pub(crate) fn fits_in(&self, budget: u64) -> bool {
        let stats = self.engine.stats();
        stats.bytes + stats.records * ENTRY_COST_BYTES <= budget
    }
}

/// Returns the range from `first` to the highest token.
pub(super) const fn starting_at(first: Token) -> TokenRange {
    TokenRange {
        after: Token(first.0.wrapping_sub(1)),
        to: Token(u64::MAX),
    }
}
