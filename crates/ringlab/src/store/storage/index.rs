//! An index of the keys that have a value, in byte order. Records are stored in ring order.
//!
//! The index is derived data and exists only in memory. The scan that counts a replica's records at
//! startup builds it, and every write that gives a key its first value or takes its last one updates
//! it. It therefore needs no file format, and cannot disagree with the records after a crash.
//!
//! Deleted keys are not in the index, so a listing does not have to skip their tombstones.

mod block;

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::ops::Range;

use smallvec::SmallVec;

use crate::ring::hash::token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::engine::ENTRY_COST_BYTES;
use super::{RangeSet, Storage, StorageEngine};
use block::Block;

/// A key or a block's bound. A short one is stored inline, so comparing it follows no pointer.
type InlineKey = SmallVec<[u8; 24]>;

/// The keys from `start` up to `end`, in one direction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct KeyRange {
    /// Inclusive.
    pub(crate) start: Vec<u8>,
    /// Exclusive. `None` is after every key.
    pub(crate) end: Option<Vec<u8>>,
    pub(crate) reverse: bool,
}

/// The first records of a [`KeyRange`].
#[derive(Debug, Default)]
pub(crate) struct OrderedRecords {
    pub(crate) records: Vec<(Key, Siblings)>,
    /// The [`boundary`] after the last key that was examined, or `None` at the end of the range.
    pub(crate) boundary: Option<Vec<u8>>,
}

/// A sorted set of keys, in compressed blocks. Clones share the blocks.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyIndex {
    /// Each block has the keys from its own bound up to that of the next. None is empty.
    blocks: BTreeMap<InlineKey, Block>,
}

/// Collects distinct keys in any order. Sorting them once is faster than inserting each.
#[derive(Default)]
pub(super) struct IndexBuilder {
    bytes: Vec<u8>,
    /// Where each key is in `bytes`.
    keys: Vec<Range<usize>>,
}

impl KeyRange {
    pub(crate) fn contains(&self, key: &[u8]) -> bool {
        *self.start <= *key && self.end.as_deref().is_none_or(|end| key < end)
    }

    /// Removes the keys that lie before `boundary` in the range's direction.
    pub(crate) fn skip_to(&mut self, boundary: Vec<u8>) {
        if self.reverse {
            self.lower_end(boundary);
        } else {
            self.raise_start(boundary);
        }
    }

    /// Removes the keys that lie beyond `boundary` in the range's direction.
    pub(crate) fn stop_at(&mut self, boundary: Vec<u8>) {
        if self.reverse {
            self.raise_start(boundary);
        } else {
            self.lower_end(boundary);
        }
    }

    pub(crate) fn raise_start(&mut self, start: Vec<u8>) {
        self.start = start.max(std::mem::take(&mut self.start));
    }

    pub(crate) fn lower_end(&mut self, end: Vec<u8>) {
        self.end = self.end.take().into_iter().chain([end]).min();
    }
}

/// Returns the shortest bytes that are above the lower of two different keys, and not above the other.
pub(crate) fn boundary(one: &[u8], other: &[u8]) -> Vec<u8> {
    one.max(other)[..=common_prefix(one, other)].to_vec()
}

fn common_prefix(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).take_while(|(a, b)| a == b).count()
}

impl IndexBuilder {
    pub(super) fn push(&mut self, key: &[u8]) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(key);
        self.keys.push(start..self.bytes.len());
    }

    pub(super) fn finish(mut self) -> KeyIndex {
        let key = |range: &Range<usize>| &self.bytes[range.clone()];
        self.keys.sort_unstable_by_key(key);
        let mut previous = None;
        let blocks = self.keys.chunks(Block::KEYS_AT_START).map(|chunk| {
            let keys: Vec<_> = chunk.iter().map(key).collect();
            let bound = previous.map_or(Vec::new(), |last| boundary(last, keys[0]));
            previous = keys.last().copied();
            (bound.into(), Block::new(&keys))
        });
        KeyIndex {
            blocks: blocks.collect(),
        }
    }
}

impl KeyIndex {
    /// Adds `key` if `record` has a value.
    pub(super) fn add_record(&mut self, key: &Key, record: &Siblings) {
        if has_value(record) {
            self.insert(key.bytes());
        }
    }

    pub(super) fn insert(&mut self, key: &[u8]) {
        let mut earlier = self.blocks.range_mut::<[u8], _>((Unbounded, Included(key)));
        let Some((_, block)) = earlier.next_back() else {
            self.blocks.insert(InlineKey::new(), Block::new(&[key]));
            return;
        };
        block.insert(key);
        if let Some((bound, upper)) = block.split_if_full() {
            self.blocks.insert(bound.into(), upper);
        }
    }

    pub(super) fn remove(&mut self, key: &[u8]) {
        let mut earlier = self.blocks.range_mut::<[u8], _>((Unbounded, Included(key)));
        let Some((bound, block)) = earlier.next_back() else {
            return;
        };
        block.remove(key);
        if block.is_empty() {
            let bound = bound.clone();
            self.blocks.remove(&bound);
        }
    }

    /// Removes the keys whose tokens are in `tokens`. O(keys).
    pub(super) fn remove_tokens(&mut self, tokens: &RangeSet) {
        self.blocks.retain(|_, block| {
            let mut keys = block.keys();
            keys.retain(|key| !tokens.contains(token(key)));
            *block = Block::new(&keys);
            !block.is_empty()
        });
    }

    /// Returns the keys in `range`, in its direction.
    fn keys<'a>(&'a self, range: &'a KeyRange) -> impl Iterator<Item = InlineKey> + 'a {
        let start = &range.start[..];
        let mut earlier = self.blocks.range::<[u8], _>((Unbounded, Included(start)));
        let first = earlier.next_back().map_or(start, |(bound, _)| bound);
        let end = range.end.as_deref().map(|end| end.max(first));
        let bounds = (Included(first), end.map_or(Unbounded, Excluded));
        let blocks = self.blocks.range::<[u8], _>(bounds);
        let keys = blocks.flat_map(|(_, block)| block.keys());
        let mut keys = keys.filter(|key| range.contains(key));
        std::iter::from_fn(move || match range.reverse {
            true => keys.next_back(),
            false => keys.next(),
        })
    }
}

pub(super) fn has_value(record: &Siblings) -> bool {
    record.values().next().is_some()
}

impl<C: StorageEngine> Storage<C> {
    /// Reads the first `limit` written records that have a value in `range` and `tokens`, or about
    /// `budget` bytes of them. It examines at least one key. O(keys examined x log keys).
    ///
    /// While a recount is in progress, the result may lack keys.
    pub(crate) fn scan_ordered(
        &self,
        range: &KeyRange,
        tokens: &RangeSet,
        limit: usize,
        mut budget: u64,
    ) -> Result<OrderedRecords, C::Error> {
        let mut found = OrderedRecords::default();
        let mut keys = self.index.keys(range).peekable();
        while let Some(bytes) = keys.next() {
            let key = Key::new(&bytes).expect("the index holds only valid keys");
            let mut cost = ENTRY_COST_BYTES + bytes.len() as u64;
            // A key whose record was lost to corruption stays in the index.
            if tokens.contains(key.token())
                && let Some(record) = self.engine.get(&key)?.filter(|record| has_value(record))
            {
                cost += record.bytes();
                found.records.push((key, record.into_owned()));
            }
            budget = budget.saturating_sub(cost);
            if budget == 0 || found.records.len() >= limit {
                found.boundary = keys.peek().map(|next| boundary(&bytes, next));
                break;
            }
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests;
