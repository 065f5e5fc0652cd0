//! Saves the open files of a directory that was swapped for a copy. They have what was written since
//! the copy was made, and may have no name anywhere.

use std::collections::BTreeMap;
use std::io;

use super::tampering::is_essential;
use super::write_back::{holds_records, is_exact_copy};
use super::{Directory, OpenFile, lock, open_existing};

/// The files that a [`Directory`] had open, and that a restart would not all find. They stay open, and
/// so readable, until this is dropped.
#[derive(Debug)]
pub struct StrandedFiles(BTreeMap<String, OpenFile>);

impl Directory {
    /// Returns the open files, if the path of one that a node needs no longer leads to it. Nothing may
    /// be written afterwards.
    #[must_use]
    pub fn stranded_files(&self) -> Option<StrandedFiles> {
        let files = lock(&self.files);
        let mut essential = files.iter().filter(|(name, _)| is_essential(name));
        let is_stranded = essential.any(|(name, open)| !open.id.is_at(&self.path.join(name)));
        (is_stranded || self.check_in_place().is_err()).then(|| StrandedFiles(files.clone()))
    }
}

impl StrandedFiles {
    /// Brings `copy` up to date, so that a node recovers from it as after a crash. It must be the
    /// directory that these files were in, or have been copied from that while it was open.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read or written. The call can be repeated.
    pub fn write_to(&self, copy: &Directory) -> io::Result<()> {
        // The metadata must not name records that are not there yet.
        let (records, metadata): (Vec<_>, Vec<_>) =
            self.0.iter().partition(|(name, _)| holds_records(name));
        for (name, open) in records.into_iter().chain(metadata) {
            if !open.id.is_at(&copy.path.join(name)) {
                copy.write_back(name, open)?;
            }
        }
        Ok(())
    }

    /// Adds the tables and logs that `other` lacks to it as `*.aside`, and changes none of its files.
    ///
    /// # Errors
    ///
    /// Fails if a file cannot be read or written.
    pub fn set_aside_in(&self, other: &Directory) -> io::Result<()> {
        for (name, open) in self.0.iter().filter(|(name, _)| holds_records(name)) {
            let found = open_existing(&other.locate(name)?);
            if open.length > 0 && !found.is_ok_and(|found| is_exact_copy(&found, open)) {
                other.write_copy(open, || Ok(other.unused_aside_path(name)))?;
            }
        }
        other.sync_directory()
    }
}
