//! Finds the heaviest keys of a stream: the Space-Saving algorithm, evicting in batches.
//!
//! Counts are exact if no key repeats, or if all keys fit in the table.

use std::cmp::Reverse;

use super::Seen;
use super::table::{KeyTable, Row};
use crate::keyspace::Load;
use crate::plan::Measure;

const KEYS_MAX: usize = 50_000;

pub(super) struct HeavyKeys {
    by: Measure,
    table: KeyTable,
    /// No key outside the table has more load than this.
    floor: u64,
}

impl HeavyKeys {
    pub(super) fn new(by: Measure) -> Self {
        Self {
            by,
            table: KeyTable::default(),
            floor: 0,
        }
    }

    pub(super) fn add(&mut self, key: &[u8], hash: u64, load: Load, seen: Seen) {
        match seen {
            Seen::Never if self.by.of(load) <= self.floor => return,
            Seen::Never => self.table.add(key, hash, load, 0),
            Seen::Before | Seen::Unknown => self.table.add(key, hash, load, self.floor),
        }
        if self.table.exceeds(KEYS_MAX) {
            self.evict_half();
        }
    }

    fn evict_half(&mut self) {
        let upper_bound = |row: &Row| self.by.of(row.load) + row.missed;
        let mut bounds: Vec<_> = self.table.rows.iter().map(upper_bound).collect();
        self.floor = *bounds.select_nth_unstable(self.table.rows.len() / 2).1;
        self.table.retain(|row| upper_bound(row) > self.floor);
    }

    /// Returns the keys that are certainly above average, heaviest first.
    pub(super) fn finish(self, total: Load) -> Vec<Row> {
        let threshold = self.floor.max(self.by.of(total) / total.keys.max(1));
        let mut rows: Vec<_> = self.table.rows.into_iter().collect();
        rows.retain(|row| self.by.of(row.load) > threshold);
        rows.sort_unstable_by_key(|row| (Reverse(self.by.of(row.load)), row.hash));
        rows
    }
}
