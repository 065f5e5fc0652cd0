//! A buffer of input rows, which the analysis counts in batches.
//!
//! Checking a key for a repeat usually misses the cache. Checking many in a row lets the processor
//! overlap those misses.

use ringlab_core::keyspace::Load;

const ROWS_MAX: usize = 256;

#[derive(Default)]
pub(super) struct Batch {
    keys: Vec<u8>,
    rows: Vec<Row>,
    /// The most that these rows can add to the totals.
    pub(super) load: Load,
}

pub(super) struct Row {
    key_end: usize,
    /// The load that this row adds if its key has not been seen before.
    pub(super) load: Load,
    /// Whether the input gave a size. If not, the default size is counted once per key.
    pub(super) has_size: bool,
}

impl Batch {
    pub(super) fn push(&mut self, key: &[u8], load: Load, has_size: bool) {
        self.keys.extend_from_slice(key);
        self.load += load;
        self.rows.push(Row {
            key_end: self.keys.len(),
            load,
            has_size,
        });
    }

    pub(super) fn is_full(&self) -> bool {
        self.rows.len() >= ROWS_MAX
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = (&[u8], &Row)> {
        let mut start = 0;
        self.rows.iter().map(move |row| {
            let key = &self.keys[start..row.key_end];
            start = row.key_end;
            (key, row)
        })
    }

    pub(super) fn clear(&mut self) {
        self.keys.clear();
        self.rows.clear();
        self.load = Load::default();
    }
}
