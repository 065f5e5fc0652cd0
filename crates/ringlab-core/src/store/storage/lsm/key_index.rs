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

use std::ops::Range;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::sorted::{SortedMap, SortedSet};
use crate::store::storage::KeyBuffer;
use crate::store::storage::disk::Disk;

use super::Lsm;
use super::space::margin;
use gaps::Gaps;

pub(super) use builder::{BuildOptions, KeyFileBuilder};
pub(super) use file::KeyFile;

/// A key or a bound. A short one is stored inline, so comparing it follows no pointer.
pub(super) type InlineKey = SmallVec<[u8; 24]>;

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

    pub(super) fn has_lost_files(&self) -> bool {
        !self.lost.is_empty()
    }

    /// Returns the length of a table's key file, or 0 if it has none.
    pub(super) fn file_bytes(&self, table: u64) -> u64 {
        self.files.get(&table).map_or(0, |file| file.bytes())
    }
}

impl<D: Disk> Lsm<D> {
    /// Returns how a job is to write its key file.
    pub(super) fn key_file_options(&self, is_oldest: bool) -> BuildOptions {
        BuildOptions::new(&self.settings, is_oldest, margin(&self.settings))
    }

    /// Opens the key files of the live tables, and deletes all others.
    pub(super) fn open_key_files(&mut self) {
        let mut names = self.disk.list().unwrap_or_default();
        names.retain(|name| name.ends_with(KEYS_SUFFIX) || name.ends_with(RUNS_SUFFIX));
        for table in &self.tables {
            let name = key_file_name(table.number());
            if let Some(index) = names.iter().position(|other| *other == name)
                && let Ok(file) = KeyFile::open(&self.disk, table)
            {
                names.swap_remove(index);
                self.keys.get_mut().add_file(table.number(), file.into());
            }
        }
        for name in names {
            // The next start tries again.
            let _ = self.disk.delete(&name);
        }
    }

    /// Writes the key files that are missing, as after an upgrade, if there is space for them.
    /// O(records in those tables), in bounded memory.
    pub(crate) fn write_missing_key_files(&mut self) {
        for (position, table) in self.tables.clone().into_iter().enumerate() {
            let number = table.number();
            if self.keys.get_mut().files.contains_key(&number) {
                continue;
            }
            // The previous key file has taken space, and this one must not use up the reserve.
            self.measure_space();
            let options = BuildOptions::new(&self.settings, position == 0, self.space.reserved());
            let mut builder = KeyFileBuilder::new(table, options);
            let mut unlimited = u64::MAX;
            builder.step(&mut self.disk, &mut unlimited);
            if let Some(file) = builder.file() {
                self.keys.get_mut().add_file(number, file);
            }
        }
    }

    /// Selects a table whose key file was lost. Listings no longer wait for those that cannot be
    /// rewritten.
    pub(super) fn choose_reindexing(&mut self) -> Option<Range<usize>> {
        while let Some(&number) = self.keys.get_mut().lost.first() {
            let index = self
                .tables
                .iter()
                .position(|table| table.number() == number);
            let run = index.map(|index| index..index + 1);
            let is_intact = !self.corrupt_tables.contains(&number);
            if let Some(run) = run.filter(|run| is_intact && self.may_compact(run.clone())) {
                return Some(run);
            }
            // Listings then sort this table's keys in memory.
            self.keys.get_mut().lost.remove(&number);
        }
        None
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
