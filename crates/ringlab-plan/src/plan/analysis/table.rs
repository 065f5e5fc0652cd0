//! A table of keys and their summed loads.

use hashbrown::HashTable;

use ringlab_core::internal::ring::spread;
use ringlab_core::keyspace::Load;

const KEY_BYTES_MAX: usize = 32 << 20;

pub(crate) struct Row {
    pub(crate) key: Box<[u8]>,
    /// The key's token on Ringlab's ring.
    pub(crate) hash: u64,
    pub(crate) load: Load,
    /// The most load that the key can have had before it entered the table.
    pub(super) missed: u64,
}

#[derive(Default)]
pub(super) struct KeyTable {
    pub(super) rows: HashTable<Row>,
    key_bytes: usize,
}

impl KeyTable {
    pub(super) fn add(&mut self, key: &[u8], hash: u64, load: Load, missed: u64) {
        let entry = self
            .rows
            .entry(spread(hash), |row| row.hash == hash, |row| spread(row.hash));
        let entry = entry.or_insert_with(|| {
            self.key_bytes += key.len();
            Row {
                key: key.into(),
                hash,
                load: Load::default(),
                missed,
            }
        });
        let row = entry.into_mut();
        row.load = Load {
            keys: 1,
            ..row.load + load
        };
    }

    pub(super) fn contains(&self, hash: u64) -> bool {
        self.rows
            .find(spread(hash), |row| row.hash == hash)
            .is_some()
    }

    /// Returns whether there are more than `limit` keys, or they are too long to keep.
    pub(super) fn exceeds(&self, limit: usize) -> bool {
        self.rows.len() > limit || self.key_bytes > KEY_BYTES_MAX
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&Row) -> bool) {
        for row in self.rows.extract_if(|row| !keep(row)) {
            self.key_bytes -= row.key.len();
        }
    }
}
