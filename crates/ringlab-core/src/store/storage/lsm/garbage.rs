//! Frees the inputs of a large flush or compaction in slices. Dropping a whole memtable, or
//! deleting several large files, takes much longer than a slice of the job itself.

use crate::store::storage::disk::{Disk, DiskError};

use super::memtable::Memtable;
use super::quarantine;

/// Inputs of finished jobs. No job advances until these are freed, which bounds them.
#[derive(Clone, Debug, Default)]
pub(super) struct Garbage {
    memtable: Memtable,
    /// Files that the manifest no longer lists. After a crash, the next open deletes them.
    files: Vec<String>,
}

impl Garbage {
    pub(super) const fn is_empty(&self) -> bool {
        self.memtable.bytes() == 0 && self.files.is_empty()
    }

    pub(super) const fn memtable_bytes(&self) -> u64 {
        self.memtable.bytes()
    }

    pub(super) fn set_memtable(&mut self, flushed: Memtable) {
        self.memtable = flushed;
    }

    /// Adds a file that the durable manifest does not list.
    pub(super) fn add_file(&mut self, name: String) {
        self.files.push(name);
    }

    /// Frees one file, or about `budget` bytes of the memtable.
    pub(super) fn free_some(&mut self, disk: &mut impl Disk, budget: u64) -> Result<(), DiskError> {
        if self.files.is_empty() {
            self.memtable.shrink_by(budget.max(1));
            return Ok(());
        }
        quarantine::discard(disk, &self.files.remove(0))
    }

    /// Frees everything.
    pub(super) fn free_all(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        let files = std::mem::take(self).files;
        files
            .iter()
            .try_for_each(|name| quarantine::discard(disk, name))
    }
}
