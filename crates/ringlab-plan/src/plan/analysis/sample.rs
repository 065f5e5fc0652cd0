//! Keeps all keys of a stream, or a bounded sample. Keys are chosen by hash, so a sampled key has
//! all its rows.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::token;

use super::table::{KeyTable, Row};

pub(super) struct Sampler {
    table: KeyTable,
    limit: usize,
    /// One key in 2^level is kept.
    level: u32,
}

impl Sampler {
    pub(super) fn new(limit: usize) -> Self {
        Self {
            table: KeyTable::default(),
            limit,
            level: 0,
        }
    }

    pub(super) fn add(&mut self, key: &[u8], hash: u64, load: Load) {
        if rank(hash).leading_zeros() >= self.level {
            self.table.add(key, hash, load, 0);
        }
        if self.table.exceeds(self.limit) {
            self.level += 1;
            self.table
                .retain(|row| rank(row.hash).leading_zeros() >= self.level);
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.level == 0
    }

    /// Scales the sample up to the whole input. The `heavy` keys stand only for themselves, since
    /// missing or multiplying one would swamp everything else.
    pub(super) fn finish(mut self, mut heavy: Vec<Row>) -> Vec<Row> {
        if self.is_complete() {
            heavy.clear();
        }
        heavy.sort_unstable_by_key(|row| row.hash);
        self.table.retain(|row| {
            heavy
                .binary_search_by_key(&row.hash, |row| row.hash)
                .is_err()
        });
        let scaled = self.table.rows.into_iter().map(|row| Row {
            load: Load {
                keys: 1 << self.level,
                requests: row.load.requests << self.level,
                bytes: row.load.bytes << self.level,
            },
            ..row
        });
        let mut rows: Vec<_> = scaled.chain(heavy).collect();
        rows.sort_by_cached_key(|row| rank(row.hash));
        rows
    }
}

/// Hashes again, so that being sampled says nothing about a key's owner.
fn rank(hash: u64) -> u64 {
    token(&hash.to_le_bytes()).0
}
