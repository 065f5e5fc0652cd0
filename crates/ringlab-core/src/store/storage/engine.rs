//! The interface that a storage engine implements.

use std::borrow::Cow;
use std::fmt::Debug;
use std::ops::ControlFlow;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

/// Maximum number of keys that `remove` buffers at once.
const REMOVE_BATCH_KEYS: usize = 1_024;
/// The fixed cost of processing an entry, in bytes of budget.
pub(crate) const ENTRY_COST_BYTES: u64 = 64;

/// Whether a read may wait for the disk, or for other slow work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// It may, because it runs on the node's own thread.
    Allowed,
    /// It gives up instead, and the caller repeats it on that thread.
    Never,
}

/// The position of a write among all writes since the engine was opened, starting at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SequenceNumber(pub u64);

/// The amount of data in an engine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// Number of records. An overwritten record may count several times until it is compacted.
    pub records: u64,
    /// Stored size of the records in bytes, excluding indexes and filters.
    pub bytes: u64,
}

/// Whether an engine has background work left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// There is nothing to do.
    Idle,
    /// The caller should call [`StorageEngine::work`] again.
    More,
}

impl Work {
    pub(crate) const fn more_if(has_more: bool) -> Self {
        if has_more { Self::More } else { Self::Idle }
    }
}

/// A map from keys to records, sorted in ring order. A key with no versions is absent.
///
/// Writes are totally ordered. After a crash, an engine must recover a prefix of them that includes
/// everything before the last successful [`sync`](Self::sync). See [`Lsm`](super::Lsm) for an
/// example of use.
pub trait StorageEngine {
    /// The error returned by the engine's operations.
    type Error: Debug;

    /// Returns the record of `key`, if any.
    ///
    /// # Errors
    ///
    /// Fails if stored data cannot be read.
    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, Self::Error>;

    /// Replaces the record of `key`, or removes the key if `siblings` is empty.
    ///
    /// The caller must not acknowledge the write until [`durable`](Self::durable) reaches the
    /// returned sequence number.
    ///
    /// # Errors
    ///
    /// Fails if the engine cannot accept writes.
    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, Self::Error>;

    /// Calls `visitor` on each record in `range`, in ascending token order, until it breaks.
    ///
    /// # Errors
    ///
    /// Fails if stored data cannot be read. Some records may already have been visited.
    fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), Self::Error>;

    /// Visits like [`visit`](Self::visit), subtracting the bytes read from `budget`. Once that is
    /// spent, stops before the next token, but never before the first.
    ///
    /// Returns the token at which the budget or `visitor` stopped the scan, or `None` if it reached
    /// the end of `range`. An engine that reads obsolete entries should override this to count them.
    ///
    /// # Errors
    ///
    /// Fails if stored data cannot be read. Some records may already have been visited.
    fn visit_bounded(
        &self,
        range: TokenRange,
        budget: &mut u64,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<Option<Token>, Self::Error> {
        visit_within_budget(self, range, budget, visitor)
    }

    /// Makes all earlier writes durable and returns the sequence number of the last one.
    ///
    /// # Errors
    ///
    /// Fails if the writes cannot be persisted. The caller must then acknowledge none of them.
    fn sync(&mut self) -> Result<SequenceNumber, Self::Error>;

    /// Returns the sequence number up to which all writes survive a crash.
    fn durable(&self) -> SequenceNumber;

    /// Returns the amount of data stored.
    fn stats(&self) -> Stats;

    /// Performs about `budget` bytes of background work, such as flushing and compaction.
    ///
    /// # Errors
    ///
    /// Fails if data cannot be read or written.
    fn work(&mut self, budget: u64) -> Result<Work, Self::Error>;

    /// Merges `siblings` into the record of `key`.
    ///
    /// # Errors
    ///
    /// Returns any error from [`get`](Self::get) or [`put`](Self::put).
    fn join(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, Self::Error> {
        let joined = match self.get(key)? {
            Some(record) => {
                let mut record = record.into_owned();
                record.join(siblings);
                Cow::Owned(record)
            }
            None => Cow::Borrowed(siblings),
        };
        self.put(key, &joined)
    }

    /// Purges `key` if its record still equals `siblings`, and returns whether it did.
    ///
    /// Tombstone GC calls this once every replica is known to have the tombstone.
    ///
    /// # Errors
    ///
    /// Returns any error from [`get`](Self::get) or [`put`](Self::put).
    fn forget(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, Self::Error> {
        let same = self.get(key)?.is_some_and(|record| *record == *siblings);
        if same {
            self.put(key, &Siblings::default())?;
        }
        Ok(same)
    }

    /// Removes every key in `range`. This is not atomic: a crash may leave some keys. O(records in
    /// the range).
    ///
    /// # Errors
    ///
    /// Returns any error from [`visit`](Self::visit) or [`put`](Self::put). Some keys may already
    /// have been removed.
    fn remove(&mut self, range: TokenRange) -> Result<SequenceNumber, Self::Error> {
        let mut sequence = self.durable();
        for (mut first, last) in spans(range) {
            loop {
                // A scan borrows the engine, so the keys are collected in batches and removed
                // afterwards.
                let mut keys = Vec::new();
                let after = Token(first.0.wrapping_sub(1));
                self.visit(TokenRange { after, to: last }, &mut |key, _| {
                    keys.push(key.clone());
                    if keys.len() < REMOVE_BATCH_KEYS {
                        ControlFlow::Continue(())
                    } else {
                        ControlFlow::Break(())
                    }
                })?;
                for key in &keys {
                    sequence = self.put(key, &Siblings::default())?;
                }
                match keys.last() {
                    // Resume at the same token, which other keys may share.
                    Some(key) if keys.len() == REMOVE_BATCH_KEYS => first = key.token(),
                    _ => break,
                }
            }
        }
        Ok(sequence)
    }
}

/// Implements [`StorageEngine::visit_bounded`] for an engine that has no obsolete entries.
pub(super) fn visit_within_budget<E: StorageEngine + ?Sized>(
    engine: &E,
    range: TokenRange,
    budget: &mut u64,
    visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
) -> Result<Option<Token>, E::Error> {
    let mut last = None;
    let mut stopped = None;
    engine.visit(range, &mut |key, record| {
        let token = key.token();
        // The caller resumes at a token, so stopping between keys that share one would visit
        // some twice. The first token is always finished, so that every call makes progress.
        let is_new_token = last.replace(token).is_some_and(|last| last != token);
        if (*budget == 0 && is_new_token) || visitor(key, record).is_break() {
            stopped = Some(token);
            return ControlFlow::Break(());
        }
        let bytes = key.bytes().len() as u64 + record.bytes();
        *budget = budget.saturating_sub(bytes + ENTRY_COST_BYTES);
        ControlFlow::Continue(())
    })?;
    Ok(stopped)
}

/// Splits `range` into inclusive `(first, last)` spans that do not wrap, in ascending order.
pub(super) fn spans(range: TokenRange) -> impl Iterator<Item = (Token, Token)> {
    super::RangeSet::from(range)
        .ranges()
        .map(|range| (Token(range.after.0.wrapping_add(1)), range.to))
        .collect::<Vec<_>>()
        .into_iter()
}
