//! Deleting token ranges, at once or in slices.
//!
//! A *sweep* deletes a slice at a time and remembers what it has covered, so that the release that
//! follows has nothing left to read. That memory is only a shortcut: without it, as after a
//! restart, the ranges are scanned again.

use crate::keyspace::Load;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::disk::Disk;
use super::load::{load_of, replaced};
use super::{Lsm, LsmError, RangeSet, Storage, StorageEngine, Work};

/// Maximum number of tracked writes to swept ranges. One more discards the sweep's progress.
pub(super) const LATE_WRITES_MAX: usize = 1_024;

/// The progress of sweeping.
#[derive(Clone, Debug, Default)]
pub(super) struct Sweep {
    /// Ranges that have no records other than `late_writes`.
    swept: RangeSet,
    late_writes: Vec<Key>,
    /// The load deleted since the last release.
    load: Load,
    /// The load of the preloaded rows that deleted records hid. Their keys are already in `load`.
    uncovered: Load,
}

impl Sweep {
    /// Records a write to `key`.
    pub(super) fn track_write(&mut self, key: &Key) {
        if !self.swept.contains(key.token()) {
            return;
        }
        if self.late_writes.len() < LATE_WRITES_MAX {
            self.late_writes.push(key.clone());
        } else {
            self.restart();
        }
    }

    /// Discards the progress, because the swept ranges may have records again.
    pub(super) fn restart(&mut self) {
        (self.swept, self.late_writes) = Default::default();
    }
}

impl<C: StorageEngine> Storage<C> {
    /// Removes all records and rows in `ranges` and returns their load. O(ranges x log keys +
    /// records in them).
    ///
    /// # Errors
    ///
    /// Returns any error from the engine. Some records may already have been removed.
    pub fn try_release(&mut self, ranges: &RangeSet) -> Result<Load, C::Error> {
        self.delete_late_writes(ranges)?;
        self.release_rows(&ranges.intersection(&self.sweep.swept));
        let ranges = ranges.difference(&self.sweep.swept);
        let released = self.load_within(&ranges)?;
        let remove = |range| self.engine.remove(range).map(drop);
        if let Err(error) = ranges.ranges().try_for_each(remove) {
            // Some records are gone, and the load must reflect that before the caller tries again.
            let remaining = self.load_within(&ranges)?;
            self.load.replace_ranges(released, remaining);
            return Err(error);
        }
        self.load.replace_ranges(released, Load::default());
        self.preloaded.release(&ranges);
        let uncovered = std::mem::take(&mut self.sweep.uncovered);
        Ok(replaced(
            released,
            uncovered,
            std::mem::take(&mut self.sweep.load),
        ))
    }

    /// Deletes the next `budget` bytes of `ranges`, and returns [`Work::Idle`] once they are empty.
    /// The next [`try_release`](Self::try_release) reports the deleted load.
    pub(crate) fn sweep(&mut self, ranges: &RangeSet, mut budget: u64) -> Result<Work, C::Error> {
        self.delete_late_writes(ranges)?;
        let mut remaining = ranges.difference(&self.sweep.swept);
        let mut records = Vec::new();
        self.try_scan(&mut remaining, &mut budget, &mut |key, record| {
            records.push((key.clone(), record.clone()));
        })?;
        let covered = ranges.difference(&remaining);
        for (key, record) in &records {
            self.delete(key, record)?;
        }
        self.release_rows(&covered);
        self.sweep.swept = self.sweep.swept.union(&covered);
        Ok(Work::more_if(!remaining.is_empty()))
    }

    fn delete_late_writes(&mut self, ranges: &RangeSet) -> Result<(), C::Error> {
        let keys = self.sweep.late_writes.iter().cloned();
        let (inside, outside): (Vec<_>, _) = keys.partition(|key| ranges.contains(key.token()));
        for key in &inside {
            if let Some(record) = self.engine.get(key)? {
                let record = record.into_owned();
                self.delete(key, &record)?;
            }
        }
        // The list changes only now, so that an error above leaves the keys for the next attempt.
        self.sweep.late_writes = outside;
        Ok(())
    }

    fn delete(&mut self, key: &Key, record: &Siblings) -> Result<(), C::Error> {
        self.engine.put(key, &Siblings::default())?;
        let row = self.preloaded.row(key);
        let (before, after) = (load_of(key, row, Some(record)), load_of(key, row, None));
        self.load.replace_key(key, before, after);
        self.sweep.load += before;
        self.sweep.uncovered += after;
        Ok(())
    }

    /// Releases the preloaded rows in `ranges`, which must have no records.
    fn release_rows(&mut self, ranges: &RangeSet) {
        let held = ranges.intersection(self.preloaded.held());
        if held.is_empty() {
            return;
        }
        let load = held
            .ranges()
            .map(|range| self.preloaded.load_in(range))
            .sum();
        self.preloaded.release(&held);
        self.load.replace_ranges(load, Load::default());
        self.sweep.load += load;
    }
}

impl<D: Disk> Storage<Lsm<D>> {
    /// Removes all records, but keeps their files for an operator. Does nothing if there is no value.
    /// The next [`try_release`](Self::try_release) reports their load.
    pub(crate) fn set_records_aside(&mut self) -> Result<(), LsmError> {
        let before = self.load();
        // During a recount the load may be too low, so it does not prove that there is no value.
        let has_no_values = before.keys == 0 && !self.is_recounting();
        if self.engine.stats().records == 0 || has_no_values {
            return Ok(());
        }
        let result = self.engine.set_everything_aside();
        // The engine may be empty even after an error, if only the renaming has failed.
        if self.engine.stats().records == 0 {
            self.recount()?;
            self.sweep.load += before;
            self.sweep.uncovered += self.load();
        }
        result
    }
}
