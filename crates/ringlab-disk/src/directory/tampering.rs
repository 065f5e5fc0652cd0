//! Finds the open files that another program has deleted, replaced, truncated or overwritten. A file
//! that has lost its name lives on until it is closed, so it can be written back.

use std::io;
use std::thread;
use std::time::Duration;

use super::file_id::FileId;
use super::write_back::{holds_records, is_log};
use super::{Directory, LOCK_FILE, MANIFEST, OpenFile, lock, private_file, read_at};

/// The files without records that a node cannot do without. An operator may delete the rest.
const METADATA_FILES: [&str; 3] = [MANIFEST, "node", "identity"];
/// How long to wait before recreating a deleted file. An `rm -r` of the directory may be running,
/// and would fail with "Directory not empty" if files reappeared.
const RECURSIVE_DELETE_TIME: Duration = Duration::from_millis(100);

/// What has happened to an open file.
#[derive(Debug)]
#[non_exhaustive]
pub enum Tampering {
    /// It was deleted, replaced or overwritten, and is now back.
    Restored,
    /// It was deleted, replaced or overwritten, and cannot be written back for this reason.
    Deleted(io::Error),
    /// It is a log, or other metadata that the node has in memory, and has lost bytes.
    Truncated,
}

pub(super) fn is_essential(name: &str) -> bool {
    holds_records(name) || METADATA_FILES.contains(&name)
}

impl Directory {
    /// Durably writes back the open files that were deleted or replaced, and returns them and the
    /// truncated logs, by name. Does nothing if the whole directory was deleted, moved or replaced.
    /// O(open files).
    pub fn restore_files(&self) -> Vec<(String, Tampering)> {
        if self.keep_locked().is_err() {
            return Vec::new();
        }
        let restored = std::mem::take(&mut *lock(&self.restored)).into_iter();
        let mut found: Vec<_> = restored.map(|name| (name, Tampering::Restored)).collect();
        let mut files = lock(&self.files);
        for (name, open) in files.iter_mut().filter(|(name, _)| is_essential(name)) {
            let has_changed = !name.ends_with(".table") && has_lost_bytes(name, open);
            if has_changed && (is_log(name) || !open.is_in_memory()) {
                found.push((name.clone(), Tampering::Truncated));
            } else if has_changed || !open.id.is_at(&self.path.join(name)) {
                // A sync of the old file may be running, but the copy already has all that it covers.
                let result = self.write_back(name, open).map(|written| *open = written);
                let tampering = result.map_or_else(Tampering::Deleted, |()| Tampering::Restored);
                found.push((name.clone(), tampering));
            }
        }
        found
    }

    /// Writes back a synced file, and the metadata that a restart needs to find it.
    pub(super) fn restore_after_sync(&self, name: &str) -> io::Result<()> {
        self.restore_if_displaced(name)?;
        METADATA_FILES
            .into_iter()
            .try_for_each(|name| self.restore_if_displaced(name))
    }

    fn restore_if_displaced(&self, name: &str) -> io::Result<()> {
        let path = self.locate(name)?;
        let mut files = lock(&self.files);
        let Some(open) = files.get_mut(name).filter(|open| !open.id.is_at(&path)) else {
            return Ok(());
        };
        if !path.exists() {
            thread::sleep(RECURSIVE_DELETE_TIME);
        }
        self.keep_locked()?;
        *open = self.write_back(name, open).map_err(|error| {
            io::Error::other(format!(
                "{name} was deleted or replaced, and cannot be written back: {error}"
            ))
        })?;
        lock(&self.restored).insert(name.to_owned());
        Ok(())
    }

    /// Fails unless the path leads to the directory that was locked. Locks it again if only the lock
    /// file was replaced or is gone, which a cleanup job takes for the oldest file of all.
    fn keep_locked(&self) -> io::Result<()> {
        let path = self.locate(LOCK_FILE)?;
        let Some(held) = lock(&self.lock_file).as_ref().map(FileId::of) else {
            // This is the task thread's copy, and the node's own holds the lock.
            return Ok(());
        };
        if held?.is_at(&path) {
            return Ok(());
        }
        if !path.exists() {
            thread::sleep(RECURSIVE_DELETE_TIME);
            self.check_in_place()?;
        }
        let file = private_file().create(true).truncate(false).open(&path)?;
        file.try_lock()?;
        *lock(&self.lock_file) = Some(file);
        Ok(())
    }
}

/// An append after a truncation restores the length, but leaves zeros where a checksum began a log.
fn has_lost_bytes(name: &str, open: &OpenFile) -> bool {
    let read = |offset, length| {
        let mut bytes = vec![0; length];
        read_at(&open.file, offset, &mut bytes).ok().map(|()| bytes)
    };
    let has_other_length = |length| length < open.length || (length > open.length && !is_log(name));
    let tail = read(open.length - open.tail.len() as u64, open.tail.len());
    open.file
        .metadata()
        .is_ok_and(|file| has_other_length(file.len()))
        || tail.is_some_and(|tail| tail != open.tail)
        || (is_log(name) && open.length >= 8 && read(0, 8).is_some_and(|start| start == [0; 8]))
}
