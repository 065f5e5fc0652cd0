//! Finds the heaviest keys of a stream: the Space-Saving algorithm, evicting in batches.
//!
//! Counts are exact if no key repeats, or if all keys fit in the table.
//!
//! Once repeats can no longer be recognized, any row may belong to a heavy key. Admitting each would
//! replace the whole table again and again, so from then on rows pass a filter of shared counters, as
//! in Filtered Space-Saving (Homem and Carvalho, 2010).

use std::cmp::Reverse;

use ringlab_core::internal::ring::spread;
use ringlab_core::keyspace::Load;

use super::Seen;
use super::table::{KeyTable, Row};
use crate::plan::Measure;

const KEYS_MAX: usize = 50_000;
/// The filter takes 512 KiB, so that it stays in the processor's cache.
const COUNTERS: usize = 1 << 16;
/// The counters rise together, so each eviction raises the floor by at least this fraction of
/// itself, which keeps most of them below it.
const HEADROOM_DIVISOR: u64 = 8;

pub(super) struct HeavyKeys {
    by: Measure,
    table: KeyTable,
    /// No key outside the table has more load than this.
    floor: u64,
    /// No key outside the table has more load than its counter. Empty while repeats are recognized.
    filter: Vec<u64>,
}

impl HeavyKeys {
    pub(super) fn new(by: Measure) -> Self {
        Self {
            by,
            table: KeyTable::default(),
            floor: 0,
            filter: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, key: &[u8], hash: u64, load: Load, seen: Seen) {
        match seen {
            Seen::Never if self.by.of(load) <= self.floor => return,
            Seen::Never => self.table.add(key, hash, load, 0),
            Seen::Before if self.filter.is_empty() => self.table.add(key, hash, load, self.floor),
            Seen::Before | Seen::Unknown => self.add_filtered(key, hash, load),
        }
        if self.table.exceeds(KEYS_MAX) {
            self.evict_half();
        }
    }

    fn add_filtered(&mut self, key: &[u8], hash: u64, load: Load) {
        self.filter.resize(COUNTERS, self.floor);
        let counter = &mut self.filter[counter_of(hash)];
        let upper_bound = *counter + self.by.of(load);
        if upper_bound > self.floor || self.table.contains(hash) {
            self.table.add(key, hash, load, *counter);
        } else {
            *counter = upper_bound;
        }
    }

    fn evict_half(&mut self) {
        let upper_bound = |row: &Row| self.by.of(row.load) + row.missed;
        let mut bounds: Vec<_> = self.table.rows.iter().map(upper_bound).collect();
        let median = *bounds.select_nth_unstable(self.table.rows.len() / 2).1;
        if self.filter.is_empty() {
            self.floor = median;
        } else {
            self.floor = median.max(self.floor + self.floor / HEADROOM_DIVISOR);
            for row in self.table.rows.iter() {
                if upper_bound(row) <= self.floor {
                    let counter = &mut self.filter[counter_of(row.hash)];
                    *counter = upper_bound(row).max(*counter);
                }
            }
        }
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

/// Uses bits of the hash that the tables do not.
const fn counter_of(hash: u64) -> usize {
    (spread(hash) >> 40) as usize % COUNTERS
}
