//! Sets aside the values that a restored node deletes instead of merging.
//!
//! Its disk may be the last copy of what the cluster has lost since. A value that another replica is seen
//! to have, or to have replaced, is not kept, so that an ordinary restore needs little extra space.

use std::collections::BTreeMap;

use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::Disk;
use crate::store::storage::{LsmError, RangeSet, SLICE_BYTES};

use super::Replica;

/// The size at which collected records are written to a file.
const FILE_BYTES: usize = 16 << 20;

/// The progress of setting values aside.
#[derive(Clone, Debug, Default)]
pub(super) struct Unmerged {
    /// The ranges whose values may be deleted once `records` are written.
    examined: RangeSet,
    /// Encoded records that have yet to be written.
    records: BTreeMap<Key, Vec<u8>>,
    bytes: usize,
}

impl<D: Disk> Replica<D> {
    /// Returns the part of `tokens` that [`Self::collect_unmerged`] has yet to examine.
    pub(crate) fn unexamined(&self, tokens: &RangeSet) -> RangeSet {
        tokens.difference(&self.unmerged.examined)
    }

    /// Collects the values in a slice of `tokens` that `remote`, another replica's records there, does not
    /// supersede. Returns the tokens that remain, or `None` after a storage error.
    pub(crate) fn collect_unmerged(
        &mut self,
        tokens: &RangeSet,
        remote: &[(Key, Siblings)],
    ) -> Option<RangeSet> {
        let remaining = self.examine_slice(tokens, remote);
        self.ok_or_queue_error(remaining)
    }

    /// Sets aside what a restored node would lose by deleting `ranges`. Returns `false` after a storage
    /// error, and they must then be kept. O(records that have not been examined).
    pub(crate) fn prepare_to_delete(&mut self, ranges: &RangeSet) -> bool {
        let is_needed = self.is_restored && self.has_safeguards();
        let result = match is_needed && !self.unexamined(ranges).is_empty() {
            true => self.keep_all(ranges),
            false => Ok(()),
        };
        let result = result.and_then(|()| self.write_unmerged());
        self.ok_or_queue_error(result).is_some()
    }

    /// Keeps every value in `ranges`, which the node no longer owns. If no record lies outside them, it
    /// renames the files. Otherwise it needs room for a copy, and keeps nothing without that: their owners
    /// have acknowledged them, and they could revive deleted values if they stayed.
    fn keep_all(&mut self, ranges: &RangeSet) -> Result<(), LsmError> {
        let (mut others, mut budget, mut has_others) = (ranges.complement(), SLICE_BYTES, false);
        let mut note = |_: &Key, _: &Siblings| has_others = true;
        self.storage.try_scan(&mut others, &mut budget, &mut note)?;
        if others.is_empty() && !has_others {
            self.trees.clear();
            self.storage.set_records_aside()?;
        }
        let bytes = self.storage.load_within(&self.unexamined(ranges))?.bytes;
        if bytes > SLICE_BYTES && !self.storage.engine_mut().has_room_for_file(bytes) {
            self.unmerged.examined = self.unmerged.examined.union(ranges);
        }
        while !self.examine_slice(ranges, &[])?.is_empty() {}
        Ok(())
    }

    fn examine_slice(
        &mut self,
        tokens: &RangeSet,
        remote: &[(Key, Siblings)],
    ) -> Result<RangeSet, LsmError> {
        if self.unmerged.bytes >= FILE_BYTES {
            self.write_unmerged()?;
        }
        let remote: BTreeMap<_, _> = remote.iter().map(|(key, record)| (key, record)).collect();
        let (mut remaining, mut budget) = (self.unexamined(tokens), 4 * SLICE_BYTES);
        let Unmerged { records, bytes, .. } = &mut self.unmerged;
        let mut collect = |key: &Key, local: &Siblings| {
            let is_superseded = remote.get(key).is_some_and(|&remote| {
                let mut merged = remote.clone();
                merged.join(local);
                merged == *remote
            });
            if !is_superseded && local.values().next().is_some() {
                let mut encoded = Vec::new();
                local.encode(&mut encoded);
                *bytes += key.bytes().len() + encoded.len();
                records.insert(key.clone(), encoded);
            }
        };
        self.storage
            .try_scan(&mut remaining, &mut budget, &mut collect)?;
        self.unmerged.examined = self.unmerged.examined.union(&tokens.difference(&remaining));
        Ok(remaining)
    }

    fn write_unmerged(&mut self) -> Result<(), LsmError> {
        let Unmerged { records, bytes, .. } = &mut self.unmerged;
        self.storage.engine_mut().write_aside(records)?;
        (*records, *bytes) = Default::default();
        Ok(())
    }
}
