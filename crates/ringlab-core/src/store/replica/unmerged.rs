//! Sets aside the values that a restored or damaged node deletes instead of merging.
//!
//! That node's disk may be the last copy of what the cluster has lost since. A value that another
//! replica is seen to have, or to have replaced, is not kept, so that an ordinary restore needs
//! little extra space.
//!
//! If there is no room for a copy of the ranges that the node no longer owns, their deletion is
//! *postponed*. The resync then waits while they are moved a slice at a time, and compactions free the
//! space of each. If the node runs low on space meanwhile, it keeps the rest and the status says so.

use std::collections::BTreeMap;

use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::Disk;
use crate::store::storage::{Lsm, LsmError, RangeSet, SLICE_BYTES, Storage};

use super::Replica;

/// The size at which collected records are written to a file.
const FILE_BYTES: usize = 16 << 20;
/// How much one step compares with another replica's records.
const EXAMINED_BYTES: u64 = 4 * SLICE_BYTES;

/// The progress of setting values aside.
#[derive(Clone, Debug, Default)]
pub(super) struct Unmerged {
    /// The ranges whose values may be deleted once `records` are written.
    examined: RangeSet,
    /// Encoded records that have yet to be written.
    records: BTreeMap<Key, Vec<u8>>,
    bytes: usize,
    /// The ranges that are still to be set aside and deleted.
    postponed: RangeSet,
}

impl Unmerged {
    fn unexamined(&self, tokens: &RangeSet) -> RangeSet {
        tokens.difference(&self.examined)
    }

    const fn postponed(&self) -> &RangeSet {
        &self.postponed
    }

    fn postpone(&mut self, ranges: &RangeSet) {
        self.postponed = self.postponed.union(ranges);
    }

    fn cancel_deletion(&mut self, ranges: &RangeSet) {
        self.postponed = self.postponed.difference(ranges);
    }

    /// Returns the examined part of `ranges`, which is no longer postponed. Call [`Self::write`] first.
    fn take_deletable(&mut self, ranges: &RangeSet) -> RangeSet {
        let deletable = ranges.intersection(&self.examined);
        self.cancel_deletion(&deletable);
        deletable
    }

    /// Drops the collected records in `ranges`, and returns their size. They are still stored, and
    /// will be examined again.
    fn discard_unwritten(&mut self, ranges: &RangeSet) -> usize {
        let records = self
            .records
            .extract_if(.., |key, _| ranges.contains(key.token()));
        let bytes = records
            .map(|(key, record)| key.bytes().len() + record.len())
            .sum();
        if bytes > 0 {
            self.bytes -= bytes;
            self.examined = self.examined.difference(ranges);
        }
        bytes
    }

    fn examine_slice<D: Disk>(
        &mut self,
        storage: &mut Storage<Lsm<D>>,
        tokens: &RangeSet,
        remote: &[(Key, Siblings)],
        mut budget: u64,
    ) -> Result<RangeSet, LsmError> {
        // The collected records are in memory, so they are written out before more are added.
        if self.bytes >= FILE_BYTES {
            self.write(storage)?;
        }
        let remote: SortedMap<_, _> = remote.iter().map(|(key, record)| (key, record)).collect();
        let mut remaining = self.unexamined(tokens);
        let mut collect = |key: &Key, local: &Siblings| {
            let is_superseded = remote.get(key).is_some_and(|&remote| {
                let mut merged = remote.clone();
                merged.join(local);
                merged == *remote
            });
            // A record with only tombstones has nothing that an operator could recover.
            if !is_superseded && local.values().next().is_some() {
                let mut encoded = Vec::new();
                local.encode(&mut encoded);
                self.bytes += key.bytes().len() + encoded.len();
                self.records.insert(key.clone(), encoded);
            }
        };
        storage.try_scan(&mut remaining, &mut budget, &mut collect)?;
        self.examined = self.examined.union(&tokens.difference(&remaining));
        Ok(remaining)
    }

    /// Writes the collected records to a synced file.
    fn write<D: Disk>(&mut self, storage: &mut Storage<Lsm<D>>) -> Result<(), LsmError> {
        storage.engine_mut().write_aside(&self.records)?;
        (self.records, self.bytes) = Default::default();
        Ok(())
    }
}

impl<D: Disk> Replica<D> {
    /// Returns the part of `tokens` that [`Self::collect_unmerged`] has yet to examine.
    pub(crate) fn unexamined(&self, tokens: &RangeSet) -> RangeSet {
        self.damage.unmerged.unexamined(tokens)
    }

    /// Collects the values in a slice of `tokens` that `remote`, another replica's records there, does not
    /// supersede. Returns the tokens that remain, or `None` after a storage error.
    pub(crate) fn collect_unmerged(
        &mut self,
        tokens: &RangeSet,
        remote: &[(Key, Siblings)],
    ) -> Option<RangeSet> {
        let unmerged = &mut self.damage.unmerged;
        let remaining = unmerged.examine_slice(&mut self.storage, tokens, remote, EXAMINED_BYTES);
        self.ok_or_queue_error(remaining)
    }

    /// Sets aside what a restored node would lose by deleting `ranges`. Returns the part that the caller
    /// may delete, and postpones the rest. Returns `None` after a storage error.
    /// O(records that have not been examined).
    pub(crate) fn prepare_to_delete(&mut self, ranges: &RangeSet) -> Option<RangeSet> {
        if self.is_in_memory() {
            return Some(ranges.clone());
        }
        // Any other node deletes only ranges that their new owners have confirmed.
        if !self.damage.is_restored() {
            let written = self.damage.unmerged.write(&mut self.storage);
            return self.ok_or_queue_error(written).map(|()| ranges.clone());
        }
        // The ranges count as postponed until their values are safe, so that an error leaves them
        // marked.
        self.postpone_deletion(ranges);
        let kept = self
            .keep_all(ranges)
            .and_then(|()| self.damage.unmerged.write(&mut self.storage));
        self.ok_or_queue_error(kept)?;
        Some(self.damage.unmerged.take_deletable(ranges))
    }

    /// Leaves `ranges` to [`Self::delete_postponed_slice`].
    pub(crate) fn postpone_deletion(&mut self, ranges: &RangeSet) {
        self.damage.unmerged.postpone(ranges);
    }

    pub(crate) fn has_postponed_deletions(&self) -> bool {
        !self.damage.unmerged.postponed().is_empty()
    }

    /// Sets aside and deletes as much of the postponed ranges as fits into one file, except those that the
    /// node has `owned` again since. Returns `false` if it must wait for space or a storage error.
    pub(crate) fn delete_postponed_slice(
        &mut self,
        owned: &RangeSet,
        out: &mut Outbox<'_>,
    ) -> bool {
        self.damage.unmerged.cancel_deletion(owned);
        let ranges = self.damage.unmerged.postponed().clone();
        let Some(room) = self.storage.engine_mut().room_for_file() else {
            return false;
        };
        if !self.is_storage_healthy() {
            return false;
        }
        let result = self.move_slice(&ranges, room.min(FILE_BYTES as u64));
        // The deleted records keep their space until a compaction, and the next slice may need it.
        self.commit.request_sync(out);
        self.schedule_work(out);
        self.ok_or_queue_error(result).is_some()
    }

    fn move_slice(&mut self, ranges: &RangeSet, mut budget: u64) -> Result<(), LsmError> {
        let unmerged = &mut self.damage.unmerged;
        let unwritten = unmerged.discard_unwritten(ranges);
        if unwritten > 0 {
            // Their file could not be written, so try a smaller one.
            budget = budget.min(unwritten as u64 / 2);
        }
        unmerged.write(&mut self.storage)?;
        let remaining = unmerged.examine_slice(&mut self.storage, ranges, &[], budget)?;
        // The values must be in a synced file before their records are deleted.
        unmerged.write(&mut self.storage)?;
        self.trees.clear();
        self.storage.try_release(&ranges.difference(&remaining))?;
        unmerged.postponed = remaining;
        Ok(())
    }

    /// Keeps every value in `ranges`, which the node no longer owns. If no record lies outside them, it
    /// renames the files. Otherwise it needs room for a copy, and examines nothing without that.
    fn keep_all(&mut self, ranges: &RangeSet) -> Result<(), LsmError> {
        if self.unexamined(ranges).is_empty() {
            return Ok(());
        }
        let mut others = ranges.complement();
        let mut budget = SLICE_BYTES;
        let mut has_others = false;
        let mut note = |_: &Key, _: &Siblings| has_others = true;
        self.storage.try_scan(&mut others, &mut budget, &mut note)?;
        // The scan has covered the rest of the ring and found nothing. Renaming the files takes no
        // space.
        if others.is_empty() && !has_others {
            self.trees.clear();
            self.storage.set_records_aside()?;
        }
        let bytes = self.storage.load_within(&self.unexamined(ranges))?.bytes;
        let mut has_room = || {
            self.storage
                .engine_mut()
                .room_for_file()
                .is_some_and(|room| bytes <= room)
        };
        if bytes <= SLICE_BYTES || has_room() {
            let (unmerged, storage) = (&mut self.damage.unmerged, &mut self.storage);
            while !unmerged
                .examine_slice(storage, ranges, &[], EXAMINED_BYTES)?
                .is_empty()
            {}
        }
        Ok(())
    }
}
