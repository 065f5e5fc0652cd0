//! Finds the open files that another program has deleted or truncated. A deleted file lives on
//! until it is closed, so it can be written back.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use super::{Directory, LOCK_FILE, OpenFile, private_file, read_at, write_at};

const LOG_SUFFIXES: [&str; 3] = [".wal", ".log", ".journal"];
/// The other files that a node cannot do without. An operator may delete the rest.
const ESSENTIAL_SUFFIXES: [&str; 4] = [".table", "manifest", "node", "identity"];
const TEMPORARY_FILE: &str = "restored.new";
const COPY_BYTES: u64 = 1 << 20;
/// How long to wait before recreating a deleted lock file. An `rm -r` of the directory may be running,
/// and would fail with "Directory not empty" if files reappeared.
const RECURSIVE_DELETE_TIME: Duration = Duration::from_millis(100);

/// What has happened to an open file.
#[derive(Debug)]
#[non_exhaustive]
pub enum Tampering {
    /// It was deleted, and is now back.
    Restored,
    /// It was deleted, and cannot be written back for this reason.
    Deleted(io::Error),
    /// It is a log, and has lost bytes.
    Truncated,
}

impl Directory {
    /// Durably writes back the open files that were deleted, and returns them and the truncated logs,
    /// by name. Does nothing if the whole directory was deleted, moved or replaced. O(open files).
    pub fn restore_files(&self) -> Vec<(String, Tampering)> {
        if !self.keep_locked() {
            return Vec::new();
        }
        let mut found = Vec::new();
        for (name, open) in self.files.borrow_mut().iter_mut() {
            let has_suffix = |suffix: &&str| name.ends_with(suffix);
            let is_log = LOG_SUFFIXES.iter().any(has_suffix);
            if !is_log && !ESSENTIAL_SUFFIXES.iter().any(has_suffix) {
                continue;
            }
            let is_missing = |error: io::Error| error.kind() == ErrorKind::NotFound;
            if is_log && is_truncated(open) {
                found.push((name.clone(), Tampering::Truncated));
            } else if self.path.join(name).metadata().is_err_and(is_missing) {
                let result = self.write_back(name, open);
                let tampering = result.map_or_else(Tampering::Deleted, |()| Tampering::Restored);
                found.push((name.clone(), tampering));
            }
        }
        found
    }

    /// Returns whether the path still leads to the directory that was locked. Locks it again if only
    /// the lock file is gone, which a cleanup job takes for the oldest file of all.
    fn keep_locked(&self) -> bool {
        let path = self.path.join(LOCK_FILE);
        if is_at(self.lock.borrow().as_ref(), &path) {
            return true;
        }
        let is_unlocked = || is_at(self.handle.as_ref(), &self.path) && !path.exists();
        if !is_unlocked() {
            return false;
        }
        thread::sleep(RECURSIVE_DELETE_TIME);
        if is_unlocked()
            && let Ok(lock) = private_file().create_new(true).open(&path)
            && lock.try_lock().is_ok()
        {
            self.lock.replace(Some(lock));
            return true;
        }
        false
    }

    fn write_back(&self, name: &str, open: &mut OpenFile) -> io::Result<()> {
        let temporary = self.path.join(TEMPORARY_FILE);
        let mut options = private_file();
        let file = options.create(true).truncate(true).read(true);
        let file = file.open(&temporary)?;
        copy(&open.file, &file, open.length)
            .and_then(|()| fs::rename(&temporary, self.path.join(name)))
            .inspect_err(|_| drop(fs::remove_file(&temporary)))?;
        // A sync of the old file may be running, but the copy already has all that it covers.
        (open.file, open.preallocated) = (Arc::new(file), 0);
        self.handle.iter().try_for_each(File::sync_all)
    }
}

/// Returns whether `path` leads to the open `file`.
fn is_at(file: Option<&File>, path: &Path) -> bool {
    let held = file.and_then(|file| file.metadata().ok());
    held.zip(path.metadata().ok())
        .is_some_and(|(held, found)| (held.dev(), held.ino()) == (found.dev(), found.ino()))
}

/// An append after a truncation restores the length, but leaves zeros where a checksum began the log.
fn is_truncated(open: &OpenFile) -> bool {
    let mut start = [0; 8];
    let is_short = |file: fs::Metadata| file.len() < open.length;
    open.file.metadata().is_ok_and(is_short)
        || (open.length >= 8 && read_at(&open.file, 0, &mut start).is_ok() && start == [0; 8])
}

fn copy(from: &File, to: &File, length: u64) -> io::Result<()> {
    for offset in (0..length).step_by(COPY_BYTES as usize) {
        let mut bytes = vec![0; COPY_BYTES.min(length - offset) as usize];
        read_at(from, offset, &mut bytes)?;
        write_at(to, offset, &bytes)?;
    }
    to.sync_all()
}
