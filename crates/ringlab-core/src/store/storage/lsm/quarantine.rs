//! Keeps files for the operator, who alone deletes them. A corrupt file gets the suffix `.corrupt`,
//! and one that may hold the last copy of a record gets `.aside`.
//!
//! A corrupt file stays in use until its intact part has been rewritten. Meanwhile an empty file
//! reserves its quarantine name, so that it is not deleted as obsolete even after a crash.

use std::collections::BTreeMap;

use crate::keyspace::Load;
use crate::store::model::pair::Key;
use crate::store::storage::disk::{Disk, DiskError, exists};

use super::counts::Counts;
use super::locked::Locked;
use super::manifest::Manifest;
use super::sstable::writer::TableWriter;
use super::{DeadBytes, Lsm, LsmError, Memtable, sstable};

const CORRUPT: &str = ".corrupt";
const ASIDE: &str = ".aside";

impl<D: Disk> Lsm<D> {
    pub(crate) fn quarantined_files(&self) -> Result<Vec<String>, DiskError> {
        let mut names = self.disk.list()?;
        names.retain(|name| name.ends_with(CORRUPT));
        Ok(names)
    }

    /// Returns the files that were set aside for any reason, without the reserved names.
    pub(crate) fn set_aside_files(&self) -> Result<Vec<String>, DiskError> {
        let mut names = self.disk.list()?;
        names.retain(|name| {
            (name.ends_with(CORRUPT) || name.ends_with(ASIDE)) && self.disk.length(name) != Ok(0)
        });
        Ok(names)
    }

    /// Writes encoded `records` to a synced table of their own, and sets that aside.
    pub(crate) fn write_aside(&mut self, records: &BTreeMap<Key, Vec<u8>>) -> Result<(), LsmError> {
        if records.is_empty() {
            return Ok(());
        }
        let number = self.allocate_table_number();
        let disk = &mut self.disk;
        let name = sstable::file_name(number);
        let mut writer = TableWriter::create(disk, number, records.len() as u64, &self.settings)?;
        let written = records
            .iter()
            .try_for_each(|(key, record)| writer.add(disk, key.token(), key.bytes(), record))
            .and_then(|()| writer.finish(disk));
        if let Err(error) = written {
            // The caller still has the records. The next open disposes of the file if this fails.
            let _ = disk.delete(&name);
            return Err(error);
        }
        Ok(set_aside(disk, &name)?)
    }

    /// Empties the store by setting all its tables and logs aside. O(files).
    ///
    /// If a crash interrupts this, the next start finds the remaining files and sets them aside.
    pub(crate) fn set_everything_aside(&mut self) -> Result<(), LsmError> {
        if self.is_in_memory() {
            self.memtable = Memtable::default();
            return Ok(());
        }
        self.ensure_running()?;
        self.abort_jobs();
        // The new segment is the only file that the new manifest lists. The old files are renamed
        // after that is written, or a crash would leave a manifest that lists missing files.
        self.rotate_log()?;
        let first_log = self.log.number();
        let manifest = Manifest {
            log_format: self.log_format,
            first_log,
            next_table: self.next_table,
            tables: Vec::new(),
        };
        let written = manifest.write(&mut self.disk);
        self.stop_on_error(written)?;
        let logs = std::mem::replace(&mut self.first_log, first_log)..first_log;
        let tables = std::mem::take(&mut self.tables);
        self.memtable = Memtable::default();
        self.frozen = None;
        self.memtable_log = first_log;
        self.logged = 0;
        self.dead = DeadBytes::default();
        self.counts = Counts::new(Load::default(), true);
        for table in &tables {
            self.forget_table(table.number());
        }
        self.lookups = Locked::default();
        let format = self.log_format;
        let tables = tables.iter().map(|table| table.number());
        let names = tables.map(sstable::file_name);
        let mut names = names.chain(logs.map(|log| format.file_name(log)));
        Ok(names.try_for_each(|name| set_aside(&mut self.disk, &name))?)
    }
}

/// Marks the file `name` as corrupt, if it exists.
pub(super) fn mark(disk: &mut impl Disk, name: &str) -> Result<(), DiskError> {
    let target = format!("{name}{CORRUPT}");
    if exists(disk, name)? && !exists(disk, &target)? {
        disk.create(&target)?;
    }
    Ok(())
}

/// Deletes an obsolete file, or moves it into quarantine if it is marked.
pub(super) fn discard(disk: &mut impl Disk, name: &str) -> Result<(), DiskError> {
    if is_marked(disk, name)? {
        return add_suffix(disk, name, CORRUPT);
    }
    match disk.delete(name) {
        // Someone else deleted it while it was in use, which no longer matters.
        Err(DiskError::Missing { .. }) => Ok(()),
        deleted => deleted,
    }
}

/// Renames a file so that the engine neither uses nor deletes it.
pub(super) fn set_aside(disk: &mut impl Disk, name: &str) -> Result<(), DiskError> {
    let suffix = if is_marked(disk, name)? {
        CORRUPT
    } else {
        ASIDE
    };
    add_suffix(disk, name, suffix)
}

fn is_marked(disk: &impl Disk, name: &str) -> Result<bool, DiskError> {
    exists(disk, &format!("{name}{CORRUPT}"))
}

fn add_suffix(disk: &mut impl Disk, name: &str, suffix: &str) -> Result<(), DiskError> {
    // Restoring a backup into the directory makes file numbers repeat, and a rename would overwrite
    // the file that was set aside earlier. An empty file only reserves the name.
    let mut target = format!("{name}{suffix}");
    let mut copy = 1;
    while exists(disk, &target)? && disk.length(&target)? > 0 {
        copy += 1;
        target = format!("{name}.{copy}{suffix}");
    }
    disk.rename(name, &target)
}
