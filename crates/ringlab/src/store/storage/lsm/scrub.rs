//! Scrubbing: verifies all synced data, to find corruption before a read does.

use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::segment::Segment;

use super::Lsm;
use super::error::{Corruption, LsmError, Part};
use super::manifest::Manifest;
use super::recovery::{synced_length, whole_ring_corruption};
use super::sstable::Table;

impl<D: Disk> Lsm<D> {
    /// Verifies the manifest, the log and all tables, and returns the corruption found. O(bytes).
    ///
    /// # Errors
    ///
    /// Returns [`LsmError::Disk`] if a file cannot be read. Corruption is not treated as an error.
    pub fn scrub(&self) -> Result<Vec<Corruption>, LsmError> {
        let mut found = Vec::new();
        collect_corruption(&mut found, Manifest::read(&self.disk))?;
        for number in self.first_log..=self.log.number() {
            let segment = Segment::read(&self.disk, self.log_format, number)?;
            let is_active = number == self.log.number();
            let synced = if is_active {
                self.log.synced()
            } else {
                let next = Segment::read(&self.disk, self.log_format, number + 1)?;
                synced_length(&segment, Some(&next), self.manages_space)
            };
            let damaged = segment.scan(synced).corrupt.into_iter();
            found.extend(
                damaged.map(|offset| whole_ring_corruption(segment.file(), offset, Part::Record)),
            );
        }
        for table in &self.tables {
            collect_corruption(&mut found, Table::open(&self.disk, table.number()))?;
            for index in 0..table.blocks() {
                collect_corruption(&mut found, table.read_block(&self.disk, index))?;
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
