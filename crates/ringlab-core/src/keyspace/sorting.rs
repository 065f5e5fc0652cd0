//! Incremental sorting of a builder's rows into a [`Keyspace`]. Between steps the caller can handle
//! messages, report progress, or cancel by dropping the sort.
//!
//! Rows are distributed into buckets by the high bits of their tokens, and each bucket is sorted.
//! Columns are then copied in that order one at a time and each original is freed, so at most one
//! column is duplicated in memory.

use super::Keyspace;
use super::arena::Arena;
use super::builder::{Columns, NO_SIZE, Slot};
use super::column::Column;
use super::hottest::BlockMaxima;
use super::token_index::TokenIndex;
use crate::sorted::sort_by_key;

/// Rows processed per step, which takes a few milliseconds.
const ROWS_PER_STEP: usize = 1 << 17;
/// Base-2 logarithm of the most buckets. More would not stay in the processor's cache.
const BUCKET_BITS_MAX: u32 = 16;
/// The number of stages, each of which visits every row.
const STAGES: u64 = 7;

/// A sort in progress, started by [`KeyspaceBuilder::sort`].
///
/// [`KeyspaceBuilder::sort`]: super::KeyspaceBuilder::sort
pub struct Sorting {
    stage: Stage,
    /// Rows processed in the current stage.
    cursor: usize,
    /// Rows processed across all stages.
    done: u64,
    keys: usize,
    /// Each row's number with the upper half of its token, in the order being built.
    slots: Vec<Slot>,
    /// Each bucket's size after counting. While rows are distributed it is the bucket's next free
    /// position, and afterwards its end.
    buckets: Vec<usize>,
    columns: Columns,
    keyspace: Keyspace,
}

/// The stages of the sort: three to order the rows, then one to copy each column.
#[derive(Clone, Copy)]
enum Stage {
    Count,
    Distribute,
    Order,
    Tokens,
    Offsets,
    Requests,
    Bytes,
    Done,
}

impl Sorting {
    /// `slots` is scratch space for at least `keys` rows.
    pub(super) fn new(mut slots: Vec<Slot>, columns: Columns, keys: u64) -> Self {
        let keys = usize::try_from(keys).expect("every key is in memory");
        // The columns can then reuse the rest of the table, which lowers the peak.
        slots.truncate(keys);
        slots.shrink_to_fit();
        let bits = (keys / 8).max(2).ilog2().min(BUCKET_BITS_MAX);
        Self {
            stage: Stage::Count,
            cursor: 0,
            done: 0,
            keys,
            slots,
            buckets: vec![0; 1 << bits],
            columns,
            keyspace: empty_keyspace(keys),
        }
    }

    /// Returns the completed and the total amount of work. Only their ratio is meaningful. O(1).
    #[must_use]
    pub const fn progress(&self) -> (u64, u64) {
        let rows = if self.keys == 0 { 1 } else { self.keys };
        (self.done, STAGES * rows as u64)
    }

    /// Does a few milliseconds of work, unless over 100,000 keys lie within 1/65,536 of the ring.
    /// The final step returns the keyspace; all earlier and later calls return `None`.
    pub fn step(&mut self) -> Option<Keyspace> {
        let mut end = self.keys.min(self.cursor + ROWS_PER_STEP);
        match self.stage {
            Stage::Count => self.count(end),
            Stage::Distribute => self.distribute(end),
            Stage::Order => end = self.order(end),
            Stage::Tokens => self.copy_tokens(end),
            Stage::Offsets => self.copy_offsets(end),
            Stage::Requests => self.copy_requests(end),
            Stage::Bytes => self.copy_bytes(end),
            Stage::Done => return None,
        }
        // Without keys, each stage counts as one row.
        self.done += (end - self.cursor).max(1) as u64;
        self.cursor = end;
        if end < self.keys {
            return None;
        }
        self.cursor = 0;
        self.next_stage()
    }

    /// Frees the column that was just copied and allocates the next.
    fn next_stage(&mut self) -> Option<Keyspace> {
        let keys = self.keys;
        self.stage = match self.stage {
            Stage::Count => {
                let mut start = 0;
                for bucket in &mut self.buckets {
                    start += std::mem::replace(bucket, start);
                }
                Stage::Distribute
            }
            Stage::Distribute => Stage::Order,
            Stage::Order => {
                self.keyspace.tokens.reserve_exact(keys);
                Stage::Tokens
            }
            Stage::Tokens => {
                self.columns.tokens = Column::new();
                self.keyspace.offsets.reserve_exact(keys);
                Stage::Offsets
            }
            Stage::Offsets => {
                self.columns.offsets = Column::new();
                self.keyspace.requests_before.reserve_exact(keys + 1);
                self.keyspace.requests_before.push(0);
                Stage::Requests
            }
            Stage::Requests => {
                self.columns.requests = Column::new();
                self.keyspace.bytes_before.reserve_exact(keys + 1);
                self.keyspace.bytes_before.push(0);
                Stage::Bytes
            }
            Stage::Bytes | Stage::Done => {
                self.stage = Stage::Done;
                return Some(self.finish());
            }
        };
        None
    }

    /// Returns a row's slot and its bucket.
    fn locate(&self, row: u32) -> (Slot, usize) {
        let slot = Slot::new(self.columns.tokens.get(row).0, row);
        (slot, slot.prefix(self.buckets.len().ilog2()))
    }

    fn count(&mut self, end: usize) {
        for row in row_number(self.cursor)..row_number(end) {
            let (_, bucket) = self.locate(row);
            self.buckets[bucket] += 1;
        }
    }

    fn distribute(&mut self, end: usize) {
        for row in row_number(self.cursor)..row_number(end) {
            let (slot, bucket) = self.locate(row);
            self.slots[self.buckets[bucket]] = slot;
            self.buckets[bucket] += 1;
        }
    }

    /// Sorts whole buckets up to at least position `end`, and returns the position reached.
    fn order(&mut self, end: usize) -> usize {
        let columns = &self.columns;
        let rank = |slot: &Slot| (columns.tokens.get(slot.row()), columns.key(slot.row()));
        let mut start = self.cursor;
        let mut bucket = self.buckets.partition_point(|&end| end <= start);
        while start < end {
            let slots = &mut self.slots[start..self.buckets[bucket]];
            slots.sort_unstable();
            let ties = slots.chunk_by_mut(|a, b| a.ties_with(*b));
            for tied in ties.filter(|tied| tied.len() > 1) {
                sort_by_key(tied, rank);
            }
            start = self.buckets[bucket];
            bucket += 1;
        }
        start
    }

    fn copy_tokens(&mut self, end: usize) {
        for (slot, row) in self.slots[self.cursor..end]
            .iter()
            .zip(row_number(self.cursor)..)
        {
            let token = self.columns.tokens.get(slot.row());
            self.keyspace.tokens.push(token);
            self.keyspace.token_index.record(token, row);
        }
    }

    fn copy_offsets(&mut self, end: usize) {
        for slot in &self.slots[self.cursor..end] {
            let offset = self.columns.offsets.get(slot.row());
            self.keyspace.offsets.push(offset);
        }
    }

    fn copy_requests(&mut self, end: usize) {
        let mut sum = self.keyspace.requests_before[self.cursor];
        for (slot, row) in self.slots[self.cursor..end]
            .iter()
            .zip(row_number(self.cursor)..)
        {
            let requests = self.columns.requests.get(slot.row());
            sum += requests;
            self.keyspace.requests_before.push(sum);
            self.keyspace.maxima.record(row, requests);
        }
    }

    fn copy_bytes(&mut self, end: usize) {
        let mut sum = self.keyspace.bytes_before[self.cursor];
        for (slot, row) in self.slots[self.cursor..end]
            .iter()
            .zip(row_number(self.cursor)..)
        {
            let size = self.columns.bytes.get(slot.row());
            sum += match size {
                NO_SIZE => {
                    let offset = self.keyspace.offsets[row as usize];
                    let key = self.columns.keys.get(offset).len() as u64;
                    key + decimal_digits(self.keyspace.requests_of(row))
                }
                size => size,
            };
            self.keyspace.bytes_before.push(sum);
        }
    }

    /// Takes the finished keyspace out of `self`.
    fn finish(&mut self) -> Keyspace {
        (self.slots, self.buckets) = Default::default();
        let mut keyspace = std::mem::replace(&mut self.keyspace, empty_keyspace(0));
        keyspace.keys = std::mem::replace(&mut self.columns.keys, Arena::new());
        keyspace.token_index.finish(row_number(self.keys));
        keyspace
    }
}

pub(super) fn empty_keyspace(keys: usize) -> Keyspace {
    Keyspace {
        tokens: Vec::new(),
        offsets: Vec::new(),
        requests_before: Vec::new(),
        bytes_before: Vec::new(),
        keys: Arena::new(),
        token_index: TokenIndex::new(keys),
        maxima: BlockMaxima::new(),
    }
}

fn row_number(index: usize) -> u32 {
    u32::try_from(index).expect("a builder takes fewer than 2^32 keys")
}

/// Returns the number of decimal digits in `number`.
fn decimal_digits(number: u64) -> u64 {
    u64::from(number.checked_ilog10().unwrap_or(0)) + 1
}
