//! The memtable: a sorted buffer of recent writes that have not been flushed to a table.

use std::collections::btree_map;
use std::ops::{Bound, RangeBounds};

use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::super::key_range::{KeyRange, has_value};
use super::dead_bytes::Amount;
use super::key_index::InlineKey;
use super::ordered_keys::{OrderedKeys, live_keys};
use super::sharded_map::{Range, ShardedMap};

/// Estimated memory overhead per entry: the map slot and two allocations. Records are kept decoded,
/// so one with many versions or context entries takes several times its encoded size.
const ENTRY_OVERHEAD_BYTES: u64 = 80;

/// Records by key. An empty record is a deletion marker that hides the key in older tables.
#[derive(Clone, Debug, Default)]
pub(super) struct Memtable {
    entries: ShardedMap<Entry>,
    bytes: u64,
    stored_bytes: u64,
    /// The total of the entries that mark a key as deleted.
    markers: Amount,
    ordered: OrderedKeys,
}

/// A record and its encoded size.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) record: Siblings,
    pub(super) bytes: u64,
}

impl Memtable {
    /// Inserts or replaces the entry for `key`. Returns the entry that it replaces.
    pub(super) fn insert(&mut self, key: &Key, entry: Entry) -> Option<Entry> {
        let key_bytes = key.bytes().len() as u64;
        let added = key_bytes + entry.bytes;
        self.bytes += added + ENTRY_OVERHEAD_BYTES;
        self.stored_bytes += added;
        if entry.record.is_empty() {
            self.markers += Amount::one(key_bytes);
        }
        let is_live = has_value(&entry.record);
        let existing = self.entries.insert(key, entry);
        let was_live = existing.as_ref().map(|entry| has_value(&entry.record));
        self.ordered.insert(key.bytes(), was_live, is_live);
        let existing = existing?;
        self.count_freed(key, &existing);
        if existing.record.is_empty() {
            self.markers -= Amount::one(key_bytes);
        }
        Some(existing)
    }

    /// Removes the entry for `key`, without leaving a deletion marker. No table may have the key.
    pub(super) fn remove(&mut self, key: &Key) {
        if let Some(entry) = self.entries.remove(key) {
            self.ordered.remove(key.bytes(), has_value(&entry.record));
            self.count_freed(key, &entry);
        }
    }

    fn count_freed(&mut self, key: &Key, entry: &Entry) {
        let freed = key.bytes().len() as u64 + entry.bytes;
        self.bytes -= freed + ENTRY_OVERHEAD_BYTES;
        self.stored_bytes -= freed;
    }

    /// Drops the first entries until about `bytes` of memory are freed.
    pub(super) fn shrink_by(&mut self, bytes: u64) {
        self.ordered = OrderedKeys::default();
        let target = self.bytes.saturating_sub(bytes);
        while self.bytes > target
            && let Some((key, entry)) = self.entries.pop_first()
        {
            self.count_freed(&key, &entry);
        }
    }

    /// See [`ShardedMap::free_group`].
    #[cfg(feature = "serde")]
    pub(super) fn free_some(&mut self) -> bool {
        self.ordered = OrderedKeys::default();
        self.entries.free_group()
    }

    /// Returns the record of `key`, which may be a deletion marker.
    pub(super) fn get(&self, key: &Key) -> Option<&Siblings> {
        self.entries.get(key).map(|entry| &entry.record)
    }

    pub(super) fn entry(&self, key: &Key) -> Option<&Entry> {
        self.entries.get(key)
    }

    /// Returns the keys in `range` in ascending byte order, and whether each has a value.
    /// The first range overrides the second.
    pub(super) fn keys_in(&self, range: &KeyRange) -> [btree_map::Range<'_, InlineKey, bool>; 2] {
        self.index_in(range, true)
    }

    /// Returns the keys in `range` that have a value, in its direction. No table may have any key.
    pub(super) fn live_keys<'a>(
        &'a self,
        range: &KeyRange,
    ) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        live_keys(self.index_in(range, false), range.reverse)
    }

    /// Takes a deleted key out of the index, so that listings need not pass it. No table may have the key.
    pub(super) fn unlist(&mut self, key: &Key) {
        self.ordered.remove(key.bytes(), false);
    }

    /// If the index has to be built, it gets the keys without a value only if `needs_deleted`.
    fn index_in(
        &self,
        range: &KeyRange,
        needs_deleted: bool,
    ) -> [btree_map::Range<'_, InlineKey, bool>; 2] {
        let entries = self.entries.iter();
        let keys = entries.map(|(key, entry)| (key.bytes().into(), has_value(&entry.record)));
        let keys = keys.filter(|&(_, has_value)| has_value || needs_deleted);
        let start = &range.start[..];
        // `BTreeMap::range` panics if the end is below the start.
        let end = range.end.as_deref().map(|end| end.max(start));
        let end = end.map_or(Bound::Unbounded, Bound::Excluded);
        let layers = self.ordered.layers(keys);
        layers.map(|layer| layer.range::<[u8], _>((Bound::Included(start), end)))
    }

    pub(super) const fn markers(&self) -> Amount {
        self.markers
    }

    /// Returns the entries in `keys`, in order.
    pub(super) fn range(&self, keys: impl RangeBounds<Key>) -> Range<'_, Entry> {
        self.entries.range(keys.start_bound(), keys.end_bound())
    }

    /// Returns the entries after `key`, or all entries for `None`.
    pub(super) fn after(&self, key: Option<&Key>) -> Range<'_, Entry> {
        let from = key.map_or(Bound::Unbounded, Bound::Excluded);
        self.entries.range(from, Bound::Unbounded)
    }

    /// Returns the number of entries.
    pub(super) fn len(&self) -> u64 {
        self.entries.len() as u64
    }

    /// Returns the estimated memory use in bytes.
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the size of the keys and encoded records, without overhead.
    pub(super) const fn stored_bytes(&self) -> u64 {
        self.stored_bytes
    }
}
