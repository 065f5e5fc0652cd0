//! Keeps corrupt files for the operator, under their name plus `.corrupt`.
//!
//! A corrupt file stays in use until its intact part has been rewritten. Meanwhile an empty file
//! reserves its quarantine name, so that it is not deleted as obsolete even after a crash.

use crate::store::storage::disk::{Disk, DiskError, exists};

use super::Lsm;

const SUFFIX: &str = ".corrupt";

impl<D: Disk> Lsm<D> {
    pub(crate) fn quarantined_files(&self) -> Result<Vec<String>, DiskError> {
        let mut names = self.disk.list()?;
        names.retain(|name| name.ends_with(SUFFIX));
        Ok(names)
    }
}

/// Marks the file `name` as corrupt, if it exists.
pub(super) fn mark(disk: &mut impl Disk, name: &str) -> Result<(), DiskError> {
    let target = format!("{name}{SUFFIX}");
    if exists(disk, name)? && !exists(disk, &target)? {
        disk.create(&target)?;
    }
    Ok(())
}

/// Deletes an obsolete file, or moves it into quarantine if it is marked.
pub(super) fn discard(disk: &mut impl Disk, name: &str) -> Result<(), DiskError> {
    let mut target = format!("{name}{SUFFIX}");
    if !exists(disk, &target)? {
        return match disk.delete(name) {
            // Someone else deleted it while it was in use, which no longer matters.
            Err(DiskError::Missing { .. }) => Ok(()),
            deleted => deleted,
        };
    }
    // Restoring a backup into the directory makes file numbers repeat.
    let mut copy = 1;
    while exists(disk, &target)? && disk.length(&target)? > 0 {
        copy += 1;
        target = format!("{name}.{copy}{SUFFIX}");
    }
    disk.rename(name, &target)
}
