//! The engine of a `Cluster`'s node, which has [no disk](NoDisk).
//!
//! Such an engine keeps every record in its memtable. It has no log, no tables, no deletion markers and
//! no dead bytes to reclaim.

use std::ops::ControlFlow;

use crate::ring::TokenRange;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::KeyRange;
use crate::store::storage::disk::{Disk, NoDisk};
use crate::store::storage::engine::spans;
use crate::store::storage::memory::keys_of;

use super::memtable::Entry;
use super::recovery::empty;
use super::wal::Wal;
use super::{Lsm, LsmSettings};

/// Roughly the encoded size of a version without its value.
const VERSION_BYTES: u64 = 24;

impl Lsm<NoDisk> {
    /// Creates an engine without records.
    pub(crate) fn in_memory() -> Self {
        empty(NoDisk, LsmSettings::SMALL, Wal::unused())
    }

    /// Takes over the records of the node's engine from before a restart. O(1).
    pub(crate) fn take_records_of(&mut self, earlier: &mut Self) {
        debug_assert_eq!(self.memtables.active().len(), 0);
        self.memtables = std::mem::take(&mut earlier.memtables);
    }

    /// Frees some records of an engine that is about to be dropped. Returns `false` if none were left.
    #[cfg(feature = "serde")]
    pub(crate) fn free_some(&mut self) -> bool {
        self.memtables.active_mut().free_some()
    }
}

impl<D: Disk> Lsm<D> {
    /// Returns whether the engine has [no disk](NoDisk). The answer depends only on `D`, so the
    /// compiler drops the code that it rules out.
    pub(crate) fn is_in_memory(&self) -> bool {
        !self.disk.has_files()
    }

    /// Returns the keys in `range` that have a value, which may have expired. The engine must be in memory.
    pub(crate) fn live_keys<'a>(
        &'a self,
        range: &KeyRange,
    ) -> impl Iterator<Item = &'a [u8]> + use<'a, D> {
        debug_assert!(self.is_in_memory());
        self.memtables.active().live_keys(range)
    }

    pub(super) fn visit_memtable(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) {
        for (from, to) in spans(range) {
            for (key, entry) in self.memtables.active().range(keys_of(from, to)) {
                if visitor(key, &entry.record).is_break() {
                    return;
                }
            }
        }
    }

    pub(super) fn put_in_memory(&mut self, key: &Key, record: &Siblings) {
        if record.is_empty() {
            return self.memtables.active_mut().remove(key);
        }
        // The size only bounds the slices of scans, so it is not worth encoding the record.
        let bytes = record.bytes() + VERSION_BYTES * record.versions().len() as u64;
        let record = record.clone();
        self.memtables
            .active_mut()
            .insert_in_memory(key, Entry { record, bytes });
    }
}
