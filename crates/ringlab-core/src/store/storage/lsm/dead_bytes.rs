//! Counts the *dead* entries of each table: deletion markers, and records that a newer entry hides.
//!
//! The counts are taken in a scan at startup, or read from disk, and updated by every write. They only
//! guide compaction, so it is harmless that corruption or a failed read can make them inexact.

use std::cmp::max_by_key;
use std::ops::{AddAssign, Range, SubAssign};
use std::sync::Arc;

use crate::codec::{Malformed, Reader, write_varint};
use crate::keyspace::Load;
use crate::ring::hash::Token;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;
use crate::store::storage::load::load_of;

use super::LsmError;
use super::compaction::JobInput;
use super::memtable::Memtable;
use super::merge::Merge;
use super::sstable::Table;

/// Stands for the table that the frozen memtable will become. Table numbers start at 1.
pub(super) const FROZEN: u64 = 0;

/// A number of entries, and the size of their keys and encoded records. Subtraction saturates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Amount {
    pub(super) entries: u64,
    pub(super) bytes: u64,
}

/// Amounts by table number.
type ByTable = SortedMap<u64, Amount>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct DeadBytes {
    /// What a compaction could drop now.
    flushed: ByTable,
    /// What it can drop once the frozen memtable is flushed.
    behind_frozen: ByTable,
    /// What it can drop once the active memtable is flushed.
    behind_memtable: ByTable,
    /// Deletion markers that a compaction had to keep, because an older table has their keys.
    retained: ByTable,
}

impl Amount {
    pub(super) const fn one(bytes: u64) -> Self {
        Self { entries: 1, bytes }
    }

    fn of(table: &Table) -> Self {
        Self {
            entries: table.entries(),
            bytes: table.stored_bytes(),
        }
    }
}

impl AddAssign for Amount {
    fn add_assign(&mut self, other: Self) {
        self.entries += other.entries;
        self.bytes += other.bytes;
    }
}

impl SubAssign for Amount {
    fn sub_assign(&mut self, other: Self) {
        self.entries = self.entries.saturating_sub(other.entries);
        self.bytes = self.bytes.saturating_sub(other.bytes);
    }
}

impl DeadBytes {
    /// Counts the dead entries of a store without a frozen memtable, by reading all of it. Calls `visitor`
    /// with the load of each record, and also returns the total.
    pub(super) fn count(
        disk: &impl Disk,
        memtable: &Memtable,
        tables: &[Arc<Table>],
        mut visitor: impl FnMut(Load),
    ) -> Result<(Self, Load), LsmError> {
        let mut total = Load::default();
        let mut dead = Self::default();
        let mut merge = Merge::of_store(disk, [memtable], tables, Token(0), Token(u64::MAX))?;
        while let Some((newest, (token, key, stored))) = merge.first() {
            if !stored.is_deletion() {
                let load = stored
                    .with_record(token, key, |key, record| load_of(key, None, Some(record)))?;
                total += load;
                visitor(load);
            }
            // Source 0 is the memtable, and the tables follow from newest to oldest.
            let mut newer_source = None;
            merge.advance_with(disk, newest, |source, key, stored| {
                let counts = match newer_source.replace(source) {
                    // The memtable counts its own markers.
                    _ if source == 0 => return,
                    _ if stored.is_deletion() => &mut dead.flushed,
                    // No newer source has the key, so this entry is live.
                    None => return,
                    Some(0) => &mut dead.behind_memtable,
                    Some(_) => &mut dead.flushed,
                };
                let table = tables[tables.len() - source].number();
                let bytes = (key.len() + stored.bytes().len()) as u64;
                add(counts, table, Amount::one(bytes));
            })?;
        }
        Ok((dead, total))
    }

    /// Returns the size of all dead entries, except the deletion markers in the memtables.
    pub(super) fn total_bytes(&self) -> u64 {
        let counts = [
            &self.flushed,
            &self.behind_frozen,
            &self.behind_memtable,
            &self.retained,
        ];
        sum(counts.into_iter().flat_map(ByTable::values).copied()).bytes
    }

    /// Returns what a compaction of `tables` could drop now.
    pub(super) fn in_tables(&self, tables: &[Arc<Table>]) -> Amount {
        let counts = tables.iter().filter_map(|t| self.flushed.get(&t.number()));
        sum(counts.copied())
    }

    /// Returns the bytes that become reclaimable once the active memtable is flushed.
    pub(super) fn behind_memtable(&self) -> u64 {
        sum(self.behind_memtable.values().copied()).bytes
    }

    /// Counts entries of a table that another table hides, or deletion markers in a new one.
    pub(super) fn add_flushed(&mut self, table: u64, amount: Amount) {
        if amount.bytes > 0 {
            add(&mut self.flushed, table, amount);
        }
    }

    /// Counts the record of `key` in `table` as hidden by the active memtable. It has `bytes` when encoded.
    pub(super) fn add_overwritten(&mut self, table: u64, key: &Key, bytes: u64) {
        // A deletion marker has no bytes, and is dead already.
        if bytes > 0 {
            let amount = Amount::one(key.bytes().len() as u64 + bytes);
            add(&mut self.behind_memtable, table, amount);
        }
    }

    /// Encodes the counts that do not depend on the memtables.
    pub(super) fn encode(&self, tables: &[Arc<Table>], out: &mut Vec<u8>) {
        for table in tables {
            for counts in [&self.flushed, &self.retained] {
                let amount = counts.get(&table.number()).copied().unwrap_or_default();
                write_varint(out, amount.entries);
                write_varint(out, amount.bytes);
            }
        }
    }

    pub(super) fn decode(
        tables: &[Arc<Table>],
        reader: &mut Reader<'_>,
    ) -> Result<Self, Malformed> {
        let mut dead = Self::default();
        for table in tables {
            for counts in [&mut dead.flushed, &mut dead.retained] {
                let entries = reader.varint()?;
                let bytes = reader.varint()?;
                if bytes > 0 {
                    add(counts, table.number(), Amount { entries, bytes });
                }
            }
        }
        Ok(dead)
    }

    pub(super) fn freeze(&mut self) {
        self.behind_frozen = std::mem::take(&mut self.behind_memtable);
    }

    pub(super) fn thaw(&mut self) {
        // Merging the memtables drops the frozen entries that the active one hid.
        self.behind_memtable.remove(&FROZEN);
        move_all(&mut self.behind_frozen, &mut self.behind_memtable);
    }

    /// Moves the counts of a finished job's input to its `output`, which has these deletion
    /// `markers` and has yet to replace the input in `tables`.
    pub(super) fn count_output(
        &mut self,
        output: &Table,
        markers: Amount,
        from: &JobInput,
        tables: &[Arc<Table>],
    ) {
        let (inputs, reclaimable, retained) = match from {
            JobInput::Memtable(_) => {
                // What the frozen memtable hid is now hidden by a table, so a compaction can drop
                // it.
                move_all(&mut self.behind_frozen, &mut self.flushed);
                (&[FROZEN][..], markers, Amount::default())
            }
            JobInput::Tables { inputs, dead, .. } => {
                // The job has handled the dead entries that it dropped, and the markers that it had
                // to keep. Markers that were already counted as kept are left out.
                let tables = tables.iter().filter(|t| inputs.contains(&t.number()));
                let mut handled = sum(tables.map(|table| Amount::of(table)).chain([markers]));
                handled -= Amount::of(output);
                handled -= take(&mut self.retained, inputs);
                // If the count was too high, it must still fall, or the job would repeat forever.
                let mut remaining = take(&mut self.flushed, inputs);
                remaining -= max_by_key(handled, *dead, |amount| amount.bytes);
                (&inputs[..], remaining, markers)
            }
        };
        let moved = [
            (
                take(&mut self.behind_frozen, inputs),
                &mut self.behind_frozen,
            ),
            (
                take(&mut self.behind_memtable, inputs),
                &mut self.behind_memtable,
            ),
            (reclaimable, &mut self.flushed),
            (retained, &mut self.retained),
        ];
        for (amount, counts) in moved {
            // An empty output is deleted, and nothing would ever remove its counts.
            if amount.bytes > 0 && output.entries() > 0 {
                add(counts, output.number(), amount);
            }
        }
    }

    /// Returns the number of entries to size the Bloom filter for when compacting this `run` of `tables`.
    pub(super) fn output_entries_max(&self, tables: &[Arc<Table>], run: Range<usize>) -> u64 {
        let inputs = &tables[run.clone()];
        let entries: u64 = inputs.iter().map(|table| table.entries()).sum();
        let mut dropped = self.in_tables(inputs).entries;
        if self.in_tables(&tables[..run.start]).entries > 0 {
            // Deletion markers stay while the older tables hold what they hide.
            dropped = dropped.saturating_sub(inputs.iter().map(|table| table.deletions()).sum());
        }
        entries.saturating_sub(dropped)
    }
}

fn sum(amounts: impl Iterator<Item = Amount>) -> Amount {
    let mut total = Amount::default();
    amounts.for_each(|amount| total += amount);
    total
}

fn add(counts: &mut ByTable, table: u64, amount: Amount) {
    *counts.entry(table).or_default() += amount;
}

/// Removes the counts of `tables`, and returns their sum.
fn take(counts: &mut ByTable, tables: &[u64]) -> Amount {
    sum(tables.iter().filter_map(|table| counts.remove(table)))
}

fn move_all(from: &mut ByTable, to: &mut ByTable) {
    for (table, amount) in std::mem::take(from) {
        add(to, table, amount);
    }
}
