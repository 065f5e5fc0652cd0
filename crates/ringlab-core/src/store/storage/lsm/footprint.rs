//! Works out how much space the store's data takes, and how much of that is dead.

use std::sync::Arc;

use crate::store::storage::engine::Stats;

use super::dead_bytes::{Amount, DeadBytes};
use super::key_index::KeyIndex;
use super::memtable::Memtable;
use super::memtables::Memtables;
use super::space::flush_bytes;
use super::sstable::Table;
use super::wal::Wal;

/// A read-only view of the parts that hold data. Its methods are O(tables).
#[derive(Clone, Copy)]
pub(super) struct Footprint<'a> {
    wal: &'a Wal,
    memtables: &'a Memtables,
    tables: &'a [Arc<Table>],
    dead: &'a DeadBytes,
}

impl<'a> Footprint<'a> {
    pub(super) const fn new(
        wal: &'a Wal,
        memtables: &'a Memtables,
        tables: &'a [Arc<Table>],
        dead: &'a DeadBytes,
    ) -> Self {
        Self {
            wal,
            memtables,
            tables,
            dead,
        }
    }

    /// Returns the number and size of the stored records, including hidden ones.
    pub(super) fn stats(&self) -> Stats {
        let memory = self.memtables.newest_first();
        let memory = memory.map(|table| (table.len(), table.stored_bytes()));
        let tables = self.tables.iter();
        let tables =
            tables.map(|table| (table.entries() - table.deletions(), table.stored_bytes()));
        let mut stats = Stats::default();
        for (records, bytes) in memory.chain(tables) {
            stats.records += records;
            stats.bytes += bytes;
        }
        stats
    }

    /// Returns the size of the stored entries that are not known to be dead.
    pub(super) fn live_bytes(&self) -> u64 {
        let markers = self.memtables.newest_first().map(Memtable::markers);
        let dead = self.dead.total_bytes() + markers.map(|amount| amount.bytes).sum::<u64>();
        self.stats().bytes.saturating_sub(dead)
    }

    /// Returns what a rewrite of `table` could drop now.
    pub(super) fn dead_in(&self, table: &Arc<Table>) -> Amount {
        self.dead.in_tables(std::slice::from_ref(table))
    }

    /// Returns the bytes that compactions could reclaim now.
    pub(super) fn flushed_dead_bytes(&self) -> u64 {
        self.dead.in_tables(self.tables).bytes
    }

    /// Returns the bytes that only a flush can reclaim: what the log holds beyond the memtable's
    /// records, and what the memtable hides.
    pub(super) fn unflushed_dead_bytes(&self) -> u64 {
        let memtable = self.memtables.active();
        let live = memtable.stored_bytes() - memtable.markers().bytes;
        self.wal.memtable_bytes().saturating_sub(live) + self.dead.behind_memtable()
    }

    /// Estimates the length of a table's file without its dead entries.
    pub(super) fn rewritten_bytes(&self, table: &Arc<Table>) -> u64 {
        let dead = self.dead_in(table);
        let overhead = table.bytes().saturating_sub(table.stored_bytes()) / table.entries().max(1);
        let dead = dead.bytes + dead.entries * overhead;
        table.bytes().saturating_sub(dead)
    }

    /// Returns the space that the largest flush or rewrite of a table would take.
    pub(super) fn largest_table_bytes(&self, keys: &KeyIndex) -> u64 {
        let memtables = self.memtables.newest_first().map(flush_bytes);
        // A key file is written twice, as sorted runs and merged.
        let key_bytes = |table: &Table| 2 * keys.file_bytes(table.number());
        let tables = self.tables.iter();
        let tables = tables.map(|table| self.rewritten_bytes(table) + key_bytes(table));
        memtables.chain(tables).max().unwrap_or(0)
    }
}
