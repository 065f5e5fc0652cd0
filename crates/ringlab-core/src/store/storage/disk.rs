//! The [`Disk`] trait: a flat set of append-only files, through which a node does all its I/O.
//!
//! A disk gives only these guarantees after a crash:
//!
//! - Bytes appended before a successful `sync` of their file are present.
//! - Bytes appended later may be present, truncated or missing, or may contain holes. A file is
//!   never longer than the bytes appended to it, except for [preallocated](Disk::preallocate) zeros.
//! - `create`, `rename` and `delete` are atomic, and durable once they return.
//!
//! Callers must detect all other faults, such as bit flips, misdirected writes and I/O errors.
//! Operations block, so run a node on a thread that may block.

pub(crate) mod checksum;
pub(crate) mod log;
mod memory;
mod none;

use std::cell::RefCell;
use std::rc::Rc;

use super::Task;

pub use memory::MemoryDisk;
pub(crate) use none::NoDisk;

/// Maximum length of a file name, in bytes.
pub const NAME_BYTES_MAX: usize = 64;

/// A node's files. Callers must use names of 1 to [`NAME_BYTES_MAX`] characters from `a`-`z`,
/// digits, `-` and `.`.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::storage::disk::{Disk, MemoryDisk};
/// let mut disk = MemoryDisk::default();
/// disk.create("new")?;
/// disk.append("new", b"one record")?;
/// disk.sync("new")?;
/// disk.rename("new", "log")?;
/// assert_eq!((disk.list()?, disk.length("log")?), (vec!["log".to_owned()], 10));
///
/// let mut end = [0; 6];
/// disk.read("log", 4, &mut end)?;
/// assert_eq!(&end, b"record");
/// assert_eq!(disk.read_all("log")?, b"one record");
/// disk.delete("log")?;
/// assert!(disk.length("log").is_err());
/// # Ok::<(), ringlab::store::storage::disk::DiskError>(())
/// ```
pub trait Disk {
    /// Creates an empty file.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Exists`] if the name is taken, [`DiskError::Full`] or
    /// [`DiskError::Failed`].
    fn create(&mut self, name: &str) -> Result<(), DiskError>;

    /// Appends `bytes` to a file.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`], [`DiskError::Full`] or [`DiskError::Failed`]. `Full` leaves
    /// the file unchanged. After any other error, the state of its tail is unknown.
    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError>;

    /// Writes zeros after the end of a file, up to the offset `end`. Later appends overwrite them,
    /// so their syncs need not update the file system's metadata. The default does nothing.
    ///
    /// The zeros are not part of the file's [`length`](Self::length). After a restart they may be,
    /// so use this only for a file whose reader tolerates a torn tail.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`], [`DiskError::Full`] or [`DiskError::Failed`].
    fn preallocate(&mut self, name: &str, end: u64) -> Result<(), DiskError> {
        let _ = (name, end);
        Ok(())
    }

    /// Makes all bytes appended to a file durable.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`] or [`DiskError::Failed`], the latter also for a full disk. It
    /// is then unknown which bytes are durable, even if a retry succeeds.
    fn sync(&mut self, name: &str) -> Result<(), DiskError>;

    /// Starts to sync the bytes appended to a file so far, and may return before they are durable.
    /// The default waits, like [`sync`](Self::sync).
    ///
    /// Call [`finish_sync`](Self::finish_sync) before starting another, and before syncing, renaming
    /// or deleting this file.
    ///
    /// # Errors
    ///
    /// The same as for [`sync`](Self::sync).
    fn start_sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.sync(name)
    }

    /// Waits for the sync that [`start_sync`](Self::start_sync) began.
    ///
    /// # Errors
    ///
    /// The same as for [`sync`](Self::sync).
    fn finish_sync(&mut self) -> Result<(), DiskError> {
        Ok(())
    }

    /// Starts to [run](Task::run) `task` on another thread, which must see the same files. The caller
    /// leaves the task's output files alone until it has called [`finish_task`](Self::finish_task), and
    /// starts no other task before that.
    ///
    /// # Errors
    ///
    /// Returns the task if there is no such thread, which is the default. The caller then does the work.
    #[doc(hidden)]
    fn start_task(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        Err(task)
    }

    /// Returns whether [`finish_task`](Self::finish_task) would return without waiting.
    fn is_task_finished(&mut self) -> bool {
        true
    }

    /// Waits for the flush or compaction work passed to [`start_task`](Self::start_task), and returns
    /// that task with its result. Returns `None` if no task was started.
    #[doc(hidden)]
    fn finish_task(&mut self) -> Option<Box<Task>> {
        None
    }

    /// Fills `bytes` from a file, starting at `offset`.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::PastEnd`] if the file is too short, [`DiskError::Missing`] or
    /// [`DiskError::Failed`].
    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError>;

    /// Like [`read`](Self::read), but gives up if it would have to wait for the device. Returns whether
    /// it has filled `bytes`. The default always gives up.
    fn try_read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> bool {
        let _ = (name, offset, bytes);
        false
    }

    /// Returns the length of a file in bytes.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`] or [`DiskError::Failed`].
    fn length(&self, name: &str) -> Result<u64, DiskError>;

    /// Renames a file, replacing any file named `to`.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`] if `from` does not exist, [`DiskError::Full`] or
    /// [`DiskError::Failed`].
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError>;

    /// Deletes a file.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`] or [`DiskError::Failed`].
    fn delete(&mut self, name: &str) -> Result<(), DiskError>;

    /// Returns the names of all files, sorted.
    ///
    /// # Errors
    ///
    /// Fails if the files cannot be listed, usually with [`DiskError::Failed`].
    fn list(&self) -> Result<Vec<String>, DiskError>;

    /// Returns how many more bytes the disk can hold, or `None` if that is unknown, which is the
    /// default. A node uses it to refuse puts before the disk is full.
    fn available_bytes(&self) -> Option<u64> {
        None
    }

    /// Returns `false` only for the stand-in that the nodes of a `Cluster` have in place of a disk.
    #[doc(hidden)]
    fn has_files(&self) -> bool {
        true
    }

    /// Reads a whole file.
    ///
    /// # Errors
    ///
    /// Returns any error from [`length`](Self::length) or [`read`](Self::read), or
    /// [`DiskError::PastEnd`] if the file exceeds the address space.
    fn read_all(&self, name: &str) -> Result<Vec<u8>, DiskError> {
        let length = self.length(name)?;
        let length =
            usize::try_from(length).map_err(|_| DiskError::PastEnd { name: name.into() })?;
        let mut bytes = vec![0; length];
        self.read(name, 0, &mut bytes)?;
        Ok(bytes)
    }
}

/// Returns whether the file `name` exists.
pub(crate) fn exists(disk: &impl Disk, name: &str) -> Result<bool, DiskError> {
    match disk.length(name) {
        Err(DiskError::Missing { .. }) => Ok(false),
        length => length.map(|_| true),
    }
}

/// Treats a full disk as success, for a write that is optional or will be retried.
pub(crate) fn ignore_full(result: Result<(), DiskError>) -> Result<(), DiskError> {
    match result {
        Err(DiskError::Full) => Ok(()),
        result => result,
    }
}

/// Atomically and durably replaces the file `name`, by way of `name.new`.
pub(crate) fn replace_file(
    disk: &mut impl Disk,
    name: &str,
    bytes: &[u8],
) -> Result<(), DiskError> {
    let temporary = format!("{name}.new");
    // A crash or a full disk may have interrupted an earlier call.
    if exists(disk, &temporary)? {
        disk.delete(&temporary)?;
    }
    disk.create(&temporary)?;
    disk.append(&temporary, bytes)?;
    // The rename is durable at once. Without this sync, a crash could leave the name on an empty
    // file.
    disk.sync(&temporary)?;
    disk.rename(&temporary, name)
}

/// A shared handle, which lets a disk outlive the node that writes to it.
impl<D: Disk> Disk for Rc<RefCell<D>> {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.borrow_mut().create(name)
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.borrow_mut().append(name, bytes)
    }

    fn preallocate(&mut self, name: &str, end: u64) -> Result<(), DiskError> {
        self.borrow_mut().preallocate(name, end)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.borrow_mut().sync(name)
    }

    fn start_sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.borrow_mut().start_sync(name)
    }

    fn finish_sync(&mut self) -> Result<(), DiskError> {
        self.borrow_mut().finish_sync()
    }

    fn start_task(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        self.borrow_mut().start_task(task)
    }

    fn is_task_finished(&mut self) -> bool {
        self.borrow_mut().is_task_finished()
    }

    fn finish_task(&mut self) -> Option<Box<Task>> {
        self.borrow_mut().finish_task()
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.borrow().read(name, offset, bytes)
    }

    fn try_read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> bool {
        self.borrow().try_read(name, offset, bytes)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        self.borrow().length(name)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.borrow_mut().rename(from, to)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.borrow_mut().delete(name)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        self.borrow().list()
    }

    fn available_bytes(&self) -> Option<u64> {
        self.borrow().available_bytes()
    }
}

/// The kind of disk operation that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Creating, renaming, deleting or listing files.
    Name,
    /// Appending to a file.
    Append,
    /// Syncing a file.
    Sync,
    /// Reading from a file.
    Read,
}

impl Operation {
    const fn verb(self) -> &'static str {
        match self {
            Self::Name => "change",
            Self::Append => "write to",
            Self::Sync => "sync",
            Self::Read => "read",
        }
    }
}

/// An error from a [`Disk`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    /// The file does not exist.
    #[error("the file {name} does not exist")]
    Missing {
        /// The file name.
        name: String,
    },
    /// The file already exists.
    #[error("the file {name} already exists")]
    Exists {
        /// The file name.
        name: String,
    },
    /// A read went past the end of the file.
    #[error("cannot read past the end of the file {name}")]
    PastEnd {
        /// The file name.
        name: String,
    },
    /// The disk is out of space, or of another resource such as file descriptors. Nothing was
    /// changed, and the operation can be retried.
    #[error("the disk is full")]
    Full,
    /// Any other I/O error.
    #[error("the disk failed to {} {name}: {reason}", .operation.verb())]
    Failed {
        /// The operation that failed.
        operation: Operation,
        /// The file name.
        name: String,
        /// The operating system's error message.
        reason: String,
    },
}

impl DiskError {
    /// Returns the file that could not be read, if that is the error.
    pub(crate) fn unreadable_file(&self) -> Option<&str> {
        match self {
            Self::Failed {
                operation: Operation::Read,
                name,
                ..
            } => Some(name),
            _ => None,
        }
    }
}
