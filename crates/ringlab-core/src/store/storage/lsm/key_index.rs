//! The keys in byte order, for ordered listings. Records are stored in ring order.
//!
//! Each table has a *key file*, which has its keys with a [summary](crate::store::storage::Summary) of each
//! record. A listing
//! merges those files with the memtables, newest first. The job that writes a table also writes its
//! key file, so a restart has nothing to rebuild.
//!
//! A key file is derived data, and no error in one is a storage error. It is bound to its table by a
//! fingerprint. If it is missing, corrupt or in an older format, startup writes it again, and a running engine rewrites
//! the table. Where neither is possible, as on a full disk, that table's keys are sorted in memory.

mod builder;
mod cursor;
mod file;
mod gaps;
mod listing;

use std::sync::Arc;

use smallvec::SmallVec;

use crate::sorted::{SortedMap, SortedSet};
use crate::store::storage::KeyBuffer;
use crate::store::storage::disk::Disk;

use super::sstable::Table;
use gaps::Gaps;

pub(super) use builder::{BuildOptions, KeyFileBuilder};
pub(super) use file::{KeyFile, Unusable};
pub(super) use listing::KeyReader;

/// A key or a bound. A short one is stored inline, so comparing it follows no pointer.
pub(super) type InlineKey = SmallVec<u8, 24>;

const KEYS_SUFFIX: &str = ".keys";
/// The temporary file of a key file that is too large to sort at once.
const RUNS_SUFFIX: &str = ".runs";

/// Where the keys of each table are, by table number.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyIndex {
    files: SortedMap<u64, Arc<KeyFile>>,
    /// The tables without a key file that a listing has needed.
    in_memory: SortedMap<u64, Arc<KeyBuffer>>,
    /// The tables to rewrite because their key file failed to read.
    lost: SortedSet<u64>,
    gaps: Gaps,
}

impl KeyIndex {
    /// Opens the key files of the live `tables`, and deletes all others.
    pub(super) fn open(disk: &mut impl Disk, tables: &[Arc<Table>]) -> Self {
        let mut opened = Self::default();
        let mut names = disk.list().unwrap_or_default();
        names.retain(|name| name.ends_with(KEYS_SUFFIX) || name.ends_with(RUNS_SUFFIX));
        for table in tables {
            let name = key_file_name(table.number());
            if let Some(index) = names.iter().position(|other| *other == name)
                && let Ok(file) = KeyFile::open(disk, table)
            {
                names.swap_remove(index);
                opened.add_file(table.number(), file.into());
            }
        }
        for name in names {
            // The next start tries again.
            let _ = disk.delete(&name);
        }
        opened
    }

    pub(super) fn has_file(&self, table: u64) -> bool {
        self.files.contains_key(&table)
    }

    /// Writes the key file of `table`, if there is space for it. O(its records), in bounded memory.
    pub(super) fn write_file(
        &mut self,
        disk: &mut impl Disk,
        table: Arc<Table>,
        options: BuildOptions,
    ) {
        let number = table.number();
        let mut builder = KeyFileBuilder::new(table, options);
        let mut unlimited = u64::MAX;
        builder.step(disk, &mut unlimited);
        if let Some(file) = builder.file() {
            self.add_file(number, file);
        }
    }

    pub(super) fn add_file(&mut self, table: u64, file: Arc<KeyFile>) {
        self.files.insert(table, file);
    }

    pub(super) fn remove_table(&mut self, table: u64) {
        self.files.remove(&table);
        self.in_memory.remove(&table);
        self.lost.remove(&table);
    }

    /// Records that `key` has a value.
    pub(super) fn note_value(&mut self, key: &[u8]) {
        self.gaps.remove(key);
    }

    /// Forgets where there are no values, because older records may have become visible again.
    pub(super) fn forget_gaps(&mut self) {
        self.gaps = Gaps::default();
    }

    /// Returns a table to rewrite because its key file failed to read.
    pub(super) fn first_lost(&self) -> Option<u64> {
        self.lost.first().copied()
    }

    /// Stops waiting for the rewrite of `table`. Listings then sort its keys in memory.
    pub(super) fn give_up_rewrite(&mut self, table: u64) {
        self.lost.remove(&table);
    }

    /// Returns the length of a table's key file, or 0 if it has none.
    pub(super) fn file_bytes(&self, table: u64) -> u64 {
        self.files.get(&table).map_or(0, |file| file.bytes())
    }
}

pub(super) fn key_file_name(table: u64) -> String {
    format!("{table:012}{KEYS_SUFFIX}")
}

fn runs_file_name(table: u64) -> String {
    format!("{table:012}{RUNS_SUFFIX}")
}

#[cfg(test)]
mod tests;
