//! The memtable: a sorted buffer of recent writes that have not been flushed to a table.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, OnceLock};

use crate::sorted::collect_tree;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::super::key_range::{KeyRange, has_value};
use super::super::{Summary, Wait};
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
    /// The index of an engine with a disk, which its first ordered listing builds.
    summaries: OnceLock<Arc<BTreeMap<InlineKey, Summary>>>,
    /// The index of an engine in memory. It has no summaries, so that an overwrite leaves it as it is.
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
        if let Some(summaries) = self.summaries.get_mut() {
            Arc::make_mut(summaries).insert(key.bytes().into(), Summary::of(&entry.record));
        }
        self.replace(key, entry)
    }

    /// Like [`Self::insert`], for an engine in memory.
    pub(super) fn insert_in_memory(&mut self, key: &Key, entry: Entry) {
        let is_live = has_value(&entry.record);
        let was_live = self.replace(key, entry).map(|it| has_value(&it.record));
        self.ordered.insert(key.bytes(), was_live, is_live);
        if !is_live {
            // No table has an older value to hide, so listings need not pass the key.
            self.ordered.remove(key.bytes(), false);
        }
    }

    fn replace(&mut self, key: &Key, entry: Entry) -> Option<Entry> {
        let key_bytes = key.bytes().len() as u64;
        let added = key_bytes + entry.bytes;
        self.bytes += added + ENTRY_OVERHEAD_BYTES;
        self.stored_bytes += added;
        if entry.record.is_empty() {
            self.markers += Amount::one(key_bytes);
        }
        let existing = self.entries.insert(key, entry)?;
        self.count_freed(key, &existing);
        if existing.record.is_empty() {
            self.markers -= Amount::one(key_bytes);
        }
        Some(existing)
    }

    /// Removes the entry for `key`, without leaving a deletion marker. The engine must be in memory.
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
        self.summaries = OnceLock::new();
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

    /// Returns the keys in `range` in ascending byte order, each with the summary of its record. Returns `None`
    /// if they have yet to be sorted, and the caller cannot wait for that.
    pub(super) fn summaries<'a>(
        &'a self,
        range: &KeyRange,
        wait: Wait,
    ) -> Option<impl DoubleEndedIterator<Item = (&'a [u8], Summary)> + use<'a>> {
        let summarize =
            |(key, entry): (&Key, &Entry)| (key.bytes().into(), Summary::of(&entry.record));
        let sort = || Arc::new(collect_tree(self.entries.iter().map(summarize)));
        let summaries = match wait {
            Wait::Allowed => self.summaries.get_or_init(sort),
            Wait::Never => self.summaries.get()?,
        };
        let entries = summaries.range::<[u8], _>(range.bounds());
        Some(entries.map(|(key, summary)| (&key[..], *summary)))
    }

    /// Returns the keys in `range` that have a value, in its direction. The engine must be in memory.
    pub(super) fn live_keys<'a>(
        &'a self,
        range: &KeyRange,
    ) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        let live = self.entries.iter().filter(|(_, it)| has_value(&it.record));
        let keys = live.map(|(key, _)| (key.bytes().into(), true));
        let layers = self.ordered.layers(keys);
        let layers = layers.map(|layer| layer.range::<[u8], _>(range.bounds()));
        live_keys(layers, range.reverse)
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
