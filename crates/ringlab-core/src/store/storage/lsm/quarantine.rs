//! Keeps files for the operator, who alone deletes them. A corrupt file gets the suffix `.corrupt`,
//! and one that may hold the last copy of a record gets `.aside`.
//!
//! A corrupt file stays in use until its intact part has been rewritten. Meanwhile an empty file
//! reserves its quarantine name, so that it is not deleted as obsolete even after a crash.

use crate::store::storage::disk::{Disk, DiskError, exists};

const CORRUPT: &str = ".corrupt";
const ASIDE: &str = ".aside";

/// Returns the names of the corrupt files, including those that are only reserved.
pub(super) fn corrupt_files(disk: &impl Disk) -> Result<Vec<String>, DiskError> {
    let mut names = disk.list()?;
    names.retain(|name| name.ends_with(CORRUPT));
    Ok(names)
}

/// Returns the files that were set aside for any reason, without the reserved names.
pub(super) fn set_aside_files(disk: &impl Disk) -> Result<Vec<String>, DiskError> {
    let mut names = disk.list()?;
    names.retain(|name| {
        (name.ends_with(CORRUPT) || name.ends_with(ASIDE)) && disk.length(name) != Ok(0)
    });
    Ok(names)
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
