//! Incremental sorting of a builder's rows into a [`Keyspace`]. Between steps the caller can handle
//! messages, report progress, or cancel by dropping the sort.
//!
//! The order comes from the builder's hash table. Columns are then copied in that order one at a
//! time and each original is freed, so at most one column is duplicated in memory.

use super::Keyspace;
use super::arena::Arena;
use super::builder::{Columns, NO_SIZE, Slot};
use super::column::Column;
use super::hottest::BlockMaxima;
use super::token_index::TokenIndex;

/// Rows or slots processed per step, which takes a few milliseconds.
const ROWS_PER_STEP: usize = 1 << 17;

/// A sort in progress, started by [`KeyspaceBuilder::sort`].
///
/// [`KeyspaceBuilder::sort`]: super::KeyspaceBuilder::sort
pub struct Sorting {
    stage: Stage,
    /// Slots or rows processed in the current stage.
    cursor: usize,
    /// Slots and rows processed across all stages.
    done: u64,
    total: u64,
    keys: usize,
    /// The builder's hash table. The first `ordered` slots are sorted.
    slots: Vec<Slot>,
    ordered: usize,
    columns: Columns,
    keyspace: Keyspace,
}

/// The stages of the sort: order the slots, then copy each column.
#[derive(Clone, Copy)]
enum Stage {
    Order,
    Tokens,
    Offsets,
    Requests,
    Bytes,
    Done,
}

impl Sorting {
    pub(super) fn new(slots: Vec<Slot>, columns: Columns, keys: u64) -> Self {
        let keys = usize::try_from(keys).expect("every key is in memory");
        Self {
            stage: Stage::Order,
            cursor: 0,
            done: 0,
            total: (slots.len() + 4 * keys) as u64,
            keys,
            slots,
            ordered: 0,
            columns,
            keyspace: empty_keyspace(keys),
        }
    }

    /// Returns the completed and the total amount of work. Only their ratio is meaningful. O(1).
    #[must_use]
    pub const fn progress(&self) -> (u64, u64) {
        (self.done, self.total)
    }

    /// Does a few milliseconds of work, regardless of the key count. The final step returns the
    /// keyspace; all earlier and later calls return `None`.
    pub fn step(&mut self) -> Option<Keyspace> {
        let total = match self.stage {
            Stage::Order => self.slots.len(),
            _ => self.keys,
        };
        let end = total.min(self.cursor + ROWS_PER_STEP);
        match self.stage {
            Stage::Order => self.order(end),
            Stage::Tokens => self.copy_tokens(end),
            Stage::Offsets => self.copy_offsets(end),
            Stage::Requests => self.copy_requests(end),
            Stage::Bytes => self.copy_bytes(end),
            Stage::Done => return None,
        }
        self.done += (end - self.cursor) as u64;
        self.cursor = end;
        if end < total {
            return None;
        }
        self.cursor = 0;
        self.next_stage()
    }

    /// Frees the column that was just copied and allocates the next.
    fn next_stage(&mut self) -> Option<Keyspace> {
        let keys = self.keys;
        self.stage = match self.stage {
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

    /// Insertion-sorts occupied slots into the front of the table. This is fast because slots are
    /// only out of order within a probe cluster.
    fn order(&mut self, end: usize) {
        for source in self.cursor..end {
            let slot = self.slots[source];
            if slot.is_free() {
                continue;
            }
            let mut target = self.ordered;
            while target > 0 && self.is_after(self.slots[target - 1], slot) {
                self.slots[target] = self.slots[target - 1];
                target -= 1;
            }
            self.slots[target] = slot;
            self.ordered += 1;
        }
    }

    fn is_after(&self, a: Slot, b: Slot) -> bool {
        if !a.ties_with(b) {
            return a > b;
        }
        let columns = &self.columns;
        let rank = |row| (columns.tokens.get(row), columns.key(row));
        rank(a.row()) > rank(b.row())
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
        self.slots = Vec::new();
        let mut keyspace = std::mem::replace(&mut self.keyspace, empty_keyspace(0));
        keyspace.keys = std::mem::replace(&mut self.columns.keys, Arena::new());
        keyspace.token_index.finish(row_number(self.keys));
        keyspace
    }
}

fn empty_keyspace(keys: usize) -> Keyspace {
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
