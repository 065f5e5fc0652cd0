//! Scrubbing: verifies all synced data, to find corruption before a read does.

use crate::store::storage::Work;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::{Disk, DiskError};

use super::error::{Corruption, LsmError, Part};
use super::manifest::Manifest;
use super::recovery::{synced_length, whole_ring_corruption};
use super::sstable::{self, Table};
use super::tables::Tables;
use super::wal::Wal;

/// The position of a scrub of the tables that is spread over several calls.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScrubCursor {
    table: u64,
    /// The next block of `table`, or `None` before its footer, index and filter are verified.
    block: Option<usize>,
    /// Tables from this number on were written after the scrub began.
    end: u64,
}

/// Verifies an engine's files.
pub(crate) struct Scrubber<'a, D> {
    disk: &'a D,
    wal: &'a Wal,
    tables: &'a Tables,
}

impl<'a, D: Disk> Scrubber<'a, D> {
    pub(super) const fn new(disk: &'a D, wal: &'a Wal, tables: &'a Tables) -> Self {
        Self { disk, wal, tables }
    }

    /// Returns a cursor before the first of the current tables.
    pub(crate) const fn cursor(&self) -> ScrubCursor {
        ScrubCursor {
            table: 0,
            block: None,
            end: self.tables.next_number(),
        }
    }

    /// Verifies about `budget` bytes of tables. After an error, the cursor is past its cause.
    ///
    /// Tables that a compaction has replaced in the meantime were verified when it read them.
    pub(crate) fn step(&self, cursor: &mut ScrubCursor, mut budget: u64) -> Result<Work, LsmError> {
        while budget > 0 {
            let remaining = cursor.table..cursor.end;
            let tables = self.tables.live().iter();
            let tables = tables.filter(|table| remaining.contains(&table.number()));
            let Some(table) = tables.min_by_key(|table| table.number()) else {
                return Ok(Work::Idle);
            };
            // If a compaction has replaced the cursor's table, the next table starts from its
            // beginning.
            let block = if cursor.table == table.number() {
                cursor.block
            } else {
                None
            };
            // The cursor moves before the read, so that a corrupt block is reported only once.
            (cursor.table, cursor.block) = match block.map_or(0, |block| block + 1) {
                next if next < table.blocks() => (table.number(), Some(next)),
                _ => (table.number() + 1, None),
            };
            let bytes = match block {
                Some(block) => table.read_block(self.disk, block)?.len() as u64,
                // The index and the filter can be large, so they take a whole slice.
                None => self.reopen(table).map(|()| budget)?,
            };
            budget = budget.saturating_sub(bytes);
        }
        Ok(Work::More)
    }

    /// Verifies a table's footer, index and filter, and that its file has not been replaced.
    fn reopen(&self, table: &Table) -> Result<(), LsmError> {
        let reopened = Table::open(self.disk, table.number())?;
        if self.wal.identifies_files() {
            reopened.identify(self.disk, Some(table.id()))?;
        }
        Ok(())
    }

    /// Reads a block that was reported as corrupt again, and returns whether it passes its checks. It
    /// counts as intact if its table is no longer in use.
    pub(crate) fn is_block_intact(&self, block: &Corruption) -> Result<bool, DiskError> {
        let table = self.tables.in_file(&block.file);
        table.map_or(Ok(true), |table| {
            table.is_block_intact(self.disk, block.offset)
        })
    }

    /// Fails if the file `name` exists and is unreadable as a whole.
    pub(crate) fn check_readable(&self, name: &str) -> Result<(), DiskError> {
        match sstable::check_readable(self.disk, name) {
            Err(DiskError::Missing { .. }) => Ok(()),
            checked => checked,
        }
    }

    /// Verifies the manifest, the log and all tables, and returns the corruption found.
    pub(super) fn verify_all(&self) -> Result<Vec<Corruption>, LsmError> {
        let mut found = Vec::new();
        collect_corruption(&mut found, Manifest::read(self.disk))?;
        for number in self.wal.first_segment()..=self.wal.active().number() {
            let segment = Segment::read(self.disk, self.wal.format(), number)?;
            let is_active = number == self.wal.active().number();
            let synced = if is_active {
                self.wal.active().synced()
            } else {
                let next = Segment::read(self.disk, self.wal.format(), number + 1)?;
                synced_length(&segment, Some(&next))
            };
            let damaged = segment.scan(synced).corrupt.into_iter();
            found.extend(
                damaged.map(|offset| whole_ring_corruption(segment.file(), offset, Part::Record)),
            );
        }
        for table in self.tables.live() {
            collect_corruption(&mut found, self.reopen(table))?;
            for index in 0..table.blocks() {
                collect_corruption(&mut found, table.read_block(self.disk, index))?;
            }
        }
        Ok(found)
    }
}

fn collect_corruption<T>(
    found: &mut Vec<Corruption>,
    result: Result<T, LsmError>,
) -> Result<(), LsmError> {
    match result {
        Ok(_) => Ok(()),
        Err(LsmError::Damaged(corruption)) => {
            found.push(corruption);
            Ok(())
        }
        Err(error) => Err(error),
    }
}
