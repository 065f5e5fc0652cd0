//! An in-memory storage engine.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::{Bound, ControlFlow};

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::engine::{SequenceNumber, Stats, StorageEngine, Work, spans};

/// A storage engine backed by a sorted map. It persists nothing, so every write counts as durable
/// immediately.
#[derive(Clone, Debug, Default)]
pub struct MemoryEngine {
    records: BTreeMap<Key, Siblings>,
    written: u64,
    bytes: u64,
}

impl MemoryEngine {
    /// Simulates reopening by resetting the sequence number.
    #[cfg(test)]
    pub(super) fn reopened(self) -> Self {
        Self { written: 0, ..self }
    }

    /// Returns all records in ring order.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.records.iter()
    }

    /// Returns the records in `range`, in ascending token order.
    pub(crate) fn iter_in(&self, range: TokenRange) -> impl Iterator<Item = (&Key, &Siblings)> {
        spans(range).flat_map(|(first, last)| self.records.range(keys_of(first, last)))
    }
}

/// Returns map bounds that cover all keys with tokens from `first` to `last`, inclusive.
pub(super) fn keys_of(first: Token, last: Token) -> (Bound<Key>, Bound<Key>) {
    let end = last.0.checked_add(1).map_or(Bound::Unbounded, |end| {
        Bound::Excluded(Key::lowest_at(Token(end)))
    });
    (Bound::Included(Key::lowest_at(first)), end)
}

impl StorageEngine for MemoryEngine {
    type Error = Infallible;

    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, Infallible> {
        Ok(self.records.get(key).map(Cow::Borrowed))
    }

    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, Infallible> {
        let bytes = |record: &Siblings| key.bytes().len() as u64 + record.bytes();
        let before = if siblings.is_empty() {
            self.records.remove(key)
        } else {
            self.bytes += bytes(siblings);
            self.records.insert(key.clone(), siblings.clone())
        };
        self.bytes -= before.as_ref().map_or(0, bytes);
        self.written += 1;
        Ok(SequenceNumber(self.written))
    }

    fn join(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, Infallible> {
        let Some(record) = self.records.get_mut(key) else {
            return self.put(key, siblings);
        };
        let before = record.bytes();
        record.join(siblings);
        self.bytes = self.bytes - before + record.bytes();
        self.written += 1;
        Ok(SequenceNumber(self.written))
    }

    fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), Infallible> {
        let _ = self
            .iter_in(range)
            .try_for_each(|(key, record)| visitor(key, record));
        Ok(())
    }

    fn sync(&mut self) -> Result<SequenceNumber, Infallible> {
        Ok(self.durable())
    }

    fn durable(&self) -> SequenceNumber {
        SequenceNumber(self.written)
    }

    fn stats(&self) -> Stats {
        Stats {
            records: self.records.len() as u64,
            bytes: self.bytes,
        }
    }

    fn work(&mut self, _budget: u64) -> Result<Work, Infallible> {
        Ok(Work::Idle)
    }
}
