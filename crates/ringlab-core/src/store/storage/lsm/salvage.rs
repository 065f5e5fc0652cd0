//! Takes corrupt or unwanted data out of a running engine. Its files are kept in [`quarantine`].

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::engine::{StorageEngine, Work};

use super::compaction::Job;
use super::counts::Counts;
use super::dead_bytes::Amount;
use super::memtables::Memtables;
use super::merge::Stored;
use super::sstable::cursor::Cursor;
use super::sstable::writer::TableWriter;
use super::sstable::{self, Table};
use super::{Lsm, LsmError, quarantine};

impl<D: Disk> Lsm<D> {
    /// Rewrites the table `file` without its corrupt blocks, which must lie within `lost`.
    ///
    /// Reads may return older versions of the lost keys until they are resynced from other
    /// replicas.
    ///
    /// # Errors
    ///
    /// - [`LsmError::Damaged`] if there is corruption outside `lost`. The table is unchanged, and
    ///   the caller must record the additional loss before retrying.
    /// - [`LsmError::Stopped`] if the disk failed earlier.
    /// - [`LsmError::Disk`] if a disk operation fails.
    pub(crate) fn drop_corrupt_blocks(
        &mut self,
        file: &str,
        lost: &RangeSet,
    ) -> Result<(), LsmError> {
        // An unfinished rewrite may have been started with other lost ranges.
        if self.is_salvaging() {
            self.abort_jobs();
        }
        self.salvage_step(file, lost, u64::MAX)?;
        Ok(self.garbage.free_all(&mut self.disk)?)
    }

    /// Does about `budget` bytes of [`drop_corrupt_blocks`](Self::drop_corrupt_blocks). The corrupt
    /// table stays in use until this returns [`Work::Idle`].
    pub(crate) fn salvage_step(
        &mut self,
        file: &str,
        lost: &RangeSet,
        budget: u64,
    ) -> Result<Work, LsmError> {
        self.ensure_running()?;

        // The table has been replaced since its corruption was reported.
        let Some(table) = self.tables.in_file(file) else {
            return Ok(Work::Idle);
        };
        let number = table.number();
        let mut job = match self.jobs.take_salvage(number) {
            Some(job) => job,
            None => self.start_salvage(table.clone(), lost)?,
        };
        let stepped = job.step(&mut self.disk, None, None, budget);
        if matches!(stepped, Ok(true)) {
            // Records are about to vanish, and older ones may take their place.
            self.counts.forget_load();
            self.keys.get_mut().forget_gaps();
            return self.finish(job).map(|()| Work::Idle);
        }
        self.jobs.keep_salvage(job);
        stepped.map_err(|error| self.fail_job(error))?;
        // Keep compactions away from the table until it is replaced.
        self.tables.mark_corrupt(number);
        Ok(Work::More)
    }

    /// Returns whether a corrupt table is partly rewritten.
    pub(crate) const fn is_salvaging(&self) -> bool {
        self.jobs.salvage().is_some()
    }

    fn start_salvage(&mut self, table: Arc<Table>, lost: &RangeSet) -> Result<Job, LsmError> {
        // The mark keeps the file for the operator once it is replaced. Other jobs are aborted,
        // because one may have this table among its inputs.
        quarantine::mark(&mut self.disk, &sstable::file_name(table.number()))?;
        self.abort_jobs();
        let number = table.number();
        let entries = table.entries();
        let cursor = Cursor::new(table, Token(0)).skipping_lost(lost.clone());
        let output = self.tables.allocate_number();
        let cursors = vec![(number, cursor)];
        Job::merge(
            &mut self.disk,
            output,
            cursors,
            entries,
            false,
            Amount::default(),
            &self.settings,
        )
        .map(|job| self.with_format(job, false))
    }

    /// Lets compactions try again the tables that they failed to read.
    pub(crate) fn retry_compactions(&mut self) {
        let salvaged = self.jobs.salvage().map_or(&[][..], Job::inputs);
        self.tables.set_corrupt(salvaged);
    }

    /// Erases the undecodable records at `token`, which can be neither read nor merged. Their bytes
    /// are kept in a file whose name ends in `.aside`, since a later release may have written them.
    ///
    /// The caller must first record that the data at this token is lost.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`] or [`StorageEngine::put`].
    pub(crate) fn erase_malformed(&mut self, token: Token) -> Result<(), LsmError> {
        let after = Token(token.0.wrapping_sub(1));
        let mut malformed = BTreeMap::new();
        let range = TokenRange { after, to: token };
        // A scan covers its first token even without a budget.
        self.entries(range, &mut 0, &mut |_, key, stored| {
            if let Stored::Table(bytes) = stored
                && Siblings::decode(bytes).is_err()
            {
                let key = Key::new(key).map_err(|_| LsmError::Malformed(token))?;
                malformed.insert(key, bytes.to_vec());
            }
            Ok(ControlFlow::Continue(()))
        })?;
        // The bytes are saved before the markers are written, after which a compaction may drop
        // them.
        self.write_aside(&malformed)?;
        for key in malformed.keys() {
            self.put(key, &Siblings::default())?;
        }
        Ok(())
    }

    /// Writes encoded `records` to a synced table of their own, and sets that aside.
    pub(crate) fn write_aside(&mut self, records: &BTreeMap<Key, Vec<u8>>) -> Result<(), LsmError> {
        if records.is_empty() {
            return Ok(());
        }
        let number = self.tables.allocate_number();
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
        Ok(quarantine::set_aside(disk, &name)?)
    }

    /// Empties the store by setting all its tables and logs aside. O(files).
    ///
    /// If a crash interrupts this, the next start finds the remaining files and sets them aside.
    pub(crate) fn set_everything_aside(&mut self) -> Result<(), LsmError> {
        if self.is_in_memory() {
            self.memtables = Memtables::default();
            return Ok(());
        }
        self.ensure_running()?;
        self.abort_jobs();
        // The new segment is the only file that the new manifest lists. The old files are renamed
        // after that is written, or a crash would leave a manifest that lists missing files.
        self.rotate_log()?;
        let written = self.write_manifest(self.wal.active().number(), &[]);
        self.stop_on_error(written)?;
        self.wal.start_memtable();
        let segments = self.wal.release_older_segments();
        let tables = self.tables.replace(Vec::new());
        self.memtables = Memtables::default();
        self.counts = Counts::empty();
        for table in &tables {
            self.forget_table(table.number());
        }
        let tables = tables.iter().map(|table| table.number());
        let mut names = tables.map(sstable::file_name).chain(segments);
        Ok(names.try_for_each(|name| quarantine::set_aside(&mut self.disk, &name))?)
    }

    /// See [`quarantine::corrupt_files`].
    pub(crate) fn quarantined_files(&self) -> Result<Vec<String>, DiskError> {
        quarantine::corrupt_files(&self.disk)
    }

    /// See [`quarantine::set_aside_files`].
    pub(crate) fn set_aside_files(&self) -> Result<Vec<String>, DiskError> {
        quarantine::set_aside_files(&self.disk)
    }
}
