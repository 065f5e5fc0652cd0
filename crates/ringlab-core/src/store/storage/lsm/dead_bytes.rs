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

use super::compaction::JobInput;
use super::counts::Counts;
use super::sstable::Table;
use super::{Lsm, LsmError, StorageEngine};

/// Stands for the table that the frozen memtable will become. Table numbers start at 1.
const FROZEN: u64 = 0;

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
}

impl<D: Disk> Lsm<D> {
    /// Returns the size of the current records, including their keys, version vectors and
    /// tombstones. An engine that does not manage space counts hidden records too. O(tables).
    pub(crate) fn live_bytes(&self) -> u64 {
        let dead = &self.dead;
        let counts = [
            &dead.flushed,
            &dead.behind_frozen,
            &dead.behind_memtable,
            &dead.retained,
        ];
        let hidden = counts.into_iter().flat_map(ByTable::values).copied();
        let memtables = self.frozen.as_deref().into_iter().chain([&self.memtable]);
        let markers = memtables.map(|memtable| memtable.markers());
        let dead = sum(hidden.chain(markers));
        self.stats().bytes.saturating_sub(dead.bytes)
    }

    /// Counts the load and the dead entries of a newly opened engine. Calls `visitor` with the load of
    /// each record, and returns the total.
    pub(crate) fn count_records(
        &mut self,
        mut visitor: impl FnMut(Load),
    ) -> Result<Load, LsmError> {
        debug_assert!(self.frozen.is_none());
        let mut total = Load::default();
        let mut dead = DeadBytes::default();
        let mut merge = self.merged(Token(0), Token(u64::MAX))?;
        while let Some((newest, (token, key, stored))) = merge.first() {
            if !stored.is_deletion() {
                let load = stored
                    .with_record(token, key, |key, record| load_of(key, None, Some(record)))?;
                total += load;
                visitor(load);
            }
            // Source 0 is the memtable, and the tables follow from newest to oldest.
            let mut newer_source = None;
            merge.advance_with(&self.disk, newest, |source, key, stored| {
                let counts = match newer_source.replace(source) {
                    // The memtable counts its own markers.
                    _ if source == 0 => return,
                    _ if stored.is_deletion() => &mut dead.flushed,
                    // No newer source has the key, so this entry is live.
                    None => return,
                    Some(0) => &mut dead.behind_memtable,
                    Some(_) => &mut dead.flushed,
                };
                let table = self.tables[self.tables.len() - source].number();
                let bytes = (key.len() + stored.bytes().len()) as u64;
                add(counts, table, Amount::one(bytes));
            })?;
        }
        self.dead = dead;
        self.counts = Counts::new(total, self.memtable.len() == 0);
        self.save_counts();
        Ok(total)
    }

    /// Counts the older record of `key`, in the frozen memtable or a table, as dead. Call this only
    /// when `key` is first added to the active memtable, so that the record is counted once.
    ///
    /// Returns the load of the older record, or `None` if that cannot be read.
    pub(super) fn count_overwrite(&mut self, key: &Key) -> Option<Load> {
        let (table, bytes, load) = match self.frozen.as_ref().and_then(|frozen| frozen.entry(key)) {
            Some(entry) => (FROZEN, entry.bytes, load_of(key, None, Some(&entry.record))),
            None => match &self.find_flushed(key).ok()? {
                Some(flushed) => (
                    flushed.table,
                    flushed.bytes,
                    load_of(key, None, Some(&flushed.record)),
                ),
                None => return Some(Load::default()),
            },
        };
        // A deletion marker has no bytes, and is dead already.
        if bytes > 0 {
            let amount = Amount::one(key.bytes().len() as u64 + bytes);
            add(&mut self.dead.behind_memtable, table, amount);
        }
        Some(load)
    }

    /// Moves the counts of a finished job's input to its `output`, which has these deletion
    /// `markers` and has yet to replace the input.
    pub(super) fn count_output(&mut self, output: &Table, markers: Amount, from: &JobInput) {
        let counts = &mut self.dead;
        let (inputs, reclaimable, retained) = match from {
            JobInput::Memtable(_) => {
                // What the frozen memtable hid is now hidden by a table, so a compaction can drop
                // it.
                move_all(&mut counts.behind_frozen, &mut counts.flushed);
                (&[FROZEN][..], markers, Amount::default())
            }
            JobInput::Tables { inputs, dead, .. } => {
                // The job has handled the dead entries that it dropped, and the markers that it had
                // to keep. Markers that were already counted as kept are left out.
                let tables = self.tables.iter().filter(|t| inputs.contains(&t.number()));
                let mut handled = sum(tables.map(|table| Amount::of(table)).chain([markers]));
                handled -= Amount::of(output);
                handled -= take(&mut counts.retained, inputs);
                // If the count was too high, it must still fall, or the job would repeat forever.
                let mut remaining = take(&mut counts.flushed, inputs);
                remaining -= max_by_key(handled, *dead, |amount| amount.bytes);
                (&inputs[..], remaining, markers)
            }
        };
        let moved = [
            (
                take(&mut counts.behind_frozen, inputs),
                &mut counts.behind_frozen,
            ),
            (
                take(&mut counts.behind_memtable, inputs),
                &mut counts.behind_memtable,
            ),
            (reclaimable, &mut counts.flushed),
            (retained, &mut counts.retained),
        ];
        for (amount, counts) in moved {
            // An empty output is deleted, and nothing would ever remove its counts.
            if amount.bytes > 0 && output.entries() > 0 {
                add(counts, output.number(), amount);
            }
        }
    }

    /// Returns the number of entries to size the Bloom filter for when compacting these tables.
    pub(super) fn output_entries_max(&self, run: Range<usize>) -> u64 {
        let inputs = &self.tables[run.clone()];
        let entries: u64 = inputs.iter().map(|table| table.entries()).sum();
        let mut dropped = self.dead.in_tables(inputs).entries;
        if self.dead.in_tables(&self.tables[..run.start]).entries > 0 {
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
