//! A [`Disk`] backed by a file system directory.

mod file_id;
#[cfg(unix)]
mod stranded;
mod sync_thread;
mod task_thread;
#[cfg(unix)]
mod tampering;
#[cfg(unix)]
mod write_back;

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use ringlab_core::internal::storage::Task;
use ringlab_core::store::storage::disk::{Disk, DiskError, Operation};

use self::file_id::FileId;
#[cfg(unix)]
pub use self::stranded::StrandedFiles;
use self::sync_thread::{SyncJob, SyncThread};
#[cfg(unix)]
pub use self::tampering::Tampering;
use self::task_thread::TaskThread;

/// Name of the file that is locked while the directory is in use.
const LOCK_FILE: &str = ".lock";
/// Name of the file that lists the live tables and logs.
const MANIFEST: &str = "manifest";
/// The reason given when the lock is taken.
const LOCKED: &str =
    "the directory is in use by another process; stop it, or use another directory";
/// How much of the end of each open file is kept in memory, to notice that it was overwritten.
const TAIL_BYTES: usize = 1024;

/// A [`Disk`] that stores its files in one directory, which it locks until it is dropped.
///
/// On Unix, the directories and files that it creates are private to their owner, and it reports
/// the free space of its file system.
///
/// On Unix, a sync succeeds only if the file's path leads to what was synced. A file that another
/// program has deleted or replaced is written back first, and so is the engine's manifest.
/// If the directory itself is
/// [displaced](Self::check_in_place), syncs fail, and so does all that would touch its successor.
///
/// By default, running out of file descriptors is reported as [`DiskError::Full`], so a node retries.
///
/// Only Unix can sync a directory. Elsewhere a power failure may undo a create, rename or delete,
/// and with it acknowledged writes.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    /// Cached file handles, by name.
    files: Mutex<BTreeMap<String, OpenFile>>,
    /// The directory itself, kept open so that syncing it needs no free descriptor.
    handle: Option<File>,
    /// The identity of `handle`.
    id: Option<FileId>,
    retries_without_descriptors: AtomicBool,
    /// The files that a sync has written back since the last [`Self::restore_files`].
    #[cfg(unix)]
    restored: Mutex<std::collections::BTreeSet<String>>,
    sync_thread: OnceLock<SyncThread>,
    /// The name of the file that the thread is syncing.
    syncing: Option<String>,
    task_thread: OnceLock<TaskThread>,
    /// Holds the directory lock. The task thread's copy has none.
    lock_file: Mutex<Option<File>>,
}

#[derive(Clone, Debug)]
struct OpenFile {
    file: Arc<File>,
    id: FileId,
    /// The size of the file's data, without preallocated zeros.
    length: u64,
    /// The offset up to which the file has been filled with zeros.
    preallocated: u64,
    /// The last bytes before `length`, or none if they could not be read.
    tail: Vec<u8>,
}

impl OpenFile {
    fn new(file: File) -> io::Result<Self> {
        let metadata = file.metadata()?;
        let length = metadata.len();
        let mut tail = vec![0; length.min(TAIL_BYTES as u64) as usize];
        if read_at(&file, length - tail.len() as u64, &mut tail).is_err() {
            tail.clear();
        }
        Ok(Self {
            file: Arc::new(file),
            id: metadata.into(),
            length,
            preallocated: 0,
            tail,
        })
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write(self.length, bytes)?;
        self.length += bytes.len() as u64;
        let kept = &bytes[bytes.len().saturating_sub(TAIL_BYTES)..];
        let excess = (self.tail.len() + kept.len()).saturating_sub(TAIL_BYTES);
        self.tail.drain(..excess);
        self.tail.extend_from_slice(kept);
        Ok(())
    }

    /// Writes `bytes` at `offset`, which must be at least `length`. If the disk is full, truncates the
    /// file back to `length`.
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let written = write_at(&self.file, offset, bytes);
        if written.as_ref().is_err_and(is_full) {
            // `Full` guarantees an unchanged file, so a failed rollback is a different error.
            self.trim().map_err(io::Error::other)?;
        }
        written
    }

    /// Truncates the file to `length`, which removes preallocated zeros and any partial write.
    fn trim(&mut self) -> io::Result<()> {
        self.preallocated = 0;
        self.file.set_len(self.length)
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        for open in lock(&self.files).values_mut() {
            if open.preallocated > open.length {
                // If this fails, recovery skips the zeros, as it does after a crash.
                open.trim().ok();
            }
        }
        // No task may write once the lock is free.
        self.task_thread.take();
        self.unlock();
    }
}

impl Directory {
    /// Opens and locks the directory at `path`, creating it if necessary.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Failed`] if the directory is already locked, or the corresponding
    /// [`DiskError`] if it cannot be created.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, DiskError> {
        let path = path.as_ref().to_path_buf();
        let lock_error = |error| {
            if is_out_of_descriptors(&error) {
                indeterminate(Operation::Name, LOCK_FILE, &error)
            } else {
                to_disk_error(Operation::Name, LOCK_FILE, &error)
            }
        };
        make_directory(&path).map_err(lock_error)?;
        let mut options = private_file();
        options.create(true).truncate(false);
        let lock = options.open(path.join(LOCK_FILE)).map_err(lock_error)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => lock_error(io::Error::other(LOCKED)),
            TryLockError::Error(error) => lock_error(error),
        })?;
        let mut directory = Self::unlocked(path.clone());
        directory.handle = open_directory(&path).map_err(lock_error)?;
        // The lock file can be replaced, so the directory is locked too, if its file system allows that.
        if let Some(Err(TryLockError::WouldBlock)) = directory.handle.as_ref().map(File::try_lock) {
            return Err(lock_error(io::Error::other(LOCKED)));
        }
        let id = directory.handle.as_ref().map(FileId::of).transpose();
        directory.id = id.map_err(lock_error)?;
        directory.lock_file = Mutex::new(Some(lock));
        // A killed process may have left a rename unsynced, and recovery deletes files based on it.
        directory.sync_names(LOCK_FILE, Ok(()))?;
        Ok(directory)
    }

    /// Releases the lock, and opens the directory that is now at the same path. That may have the same
    /// lock file, if it was copied with hard links.
    ///
    /// # Errors
    ///
    /// The same as for [`Directory::open`]. Nothing has changed then, except that the lock is released.
    pub fn reopen(&mut self) -> Result<(), DiskError> {
        self.unlock();
        *self = Self::open(&self.path)?;
        Ok(())
    }

    /// Closing the files is not enough: a child process that is being started has copies of them.
    fn unlock(&self) {
        if let Some(file) = lock(&self.lock_file).take() {
            // This fails only where the directory could not be locked.
            let _ = [&file]
                .into_iter()
                .chain(&self.handle)
                .try_for_each(File::unlock);
        }
    }

    fn unlocked(path: PathBuf) -> Self {
        Self {
            path,
            files: Mutex::default(),
            handle: None,
            id: None,
            retries_without_descriptors: AtomicBool::new(true),
            #[cfg(unix)]
            restored: Mutex::default(),
            sync_thread: OnceLock::new(),
            syncing: None,
            task_thread: OnceLock::new(),
            lock_file: Mutex::default(),
        }
    }

    /// Returns whether `error`, from [`Directory::open`], means that the directory is already open.
    #[must_use]
    pub fn is_locked_error(error: &DiskError) -> bool {
        matches!(error, DiskError::Failed { reason, .. } if reason == LOCKED)
    }

    /// Chooses whether running out of file descriptors is [`DiskError::Full`], which a running node
    /// retries, or a [`DiskError::Failed`] that names the cause, which suits a start.
    pub fn retry_without_descriptors(&self, retries: bool) {
        self.retries_without_descriptors
            .store(retries, Ordering::Relaxed);
    }

    /// Checks that the path still leads to the directory that was opened.
    ///
    /// # Errors
    ///
    /// Fails, with the remedy, if the directory was moved, deleted, replaced or mounted over.
    pub fn check_in_place(&self) -> io::Result<()> {
        if self.id.is_none_or(|id| id.is_at(&self.path)) {
            return Ok(());
        }
        if let Err(error) = self.path.metadata()
            && error.kind() != ErrorKind::NotFound
        {
            return Err(io::Error::other(error));
        }
        Err(io::Error::other(format!(
            "{} was moved, deleted or replaced while in use; put it or a copy of it there",
            self.path.display()
        )))
    }

    /// Starts a thread for [`Disk::start_sync`], which otherwise waits for the disk. The thread calls
    /// `on_synced` after each sync. A second call does nothing.
    ///
    /// # Errors
    ///
    /// Fails if the thread cannot be started.
    pub fn sync_in_background(&self, on_synced: impl Fn() + Send + 'static) -> io::Result<()> {
        if self.sync_thread.get().is_none() {
            let thread = SyncThread::spawn(on_synced)?;
            self.sync_thread.get_or_init(|| thread);
        }
        Ok(())
    }

    /// Starts a thread for [`Disk::start_task`], so that a node's flushes and compactions do not delay
    /// its requests. A second call does nothing.
    ///
    /// # Errors
    ///
    /// Fails if the thread cannot be started.
    pub fn compact_in_background(&self) -> io::Result<()> {
        if self.task_thread.get().is_none() {
            let mut directory = Self::unlocked(self.path.clone());
            directory.handle = self.handle.as_ref().map(File::try_clone).transpose()?;
            directory.id = self.id;
            let thread = TaskThread::spawn(directory)?;
            self.task_thread.get_or_init(|| thread);
        }
        Ok(())
    }

    /// Runs `action` on the file `name`, opening the file on first use.
    fn with_file<T>(
        &self,
        name: &str,
        operation: Operation,
        action: impl FnOnce(&mut OpenFile) -> io::Result<T>,
    ) -> Result<T, DiskError> {
        let mut files = lock(&self.files);
        if !files.contains_key(name) {
            let opened = self.locate(name).and_then(|path| open_existing(&path));
            let opened = opened.map_err(|error| self.open_error(operation, name, &error))?;
            files.insert(name.to_owned(), opened);
        }
        let open = files.get_mut(name).expect("the handle was inserted above");
        action(open).map_err(|error| to_disk_error(operation, name, &error))
    }

    /// Returns the path of a file, unless that would be in another directory.
    fn locate(&self, name: &str) -> io::Result<PathBuf> {
        self.check_in_place().map(|()| self.path.join(name))
    }

    /// Converts the error of an operation that needs a file descriptor.
    fn open_error(&self, operation: Operation, name: &str, error: &io::Error) -> DiskError {
        if is_out_of_descriptors(error) && !self.retries_without_descriptors.load(Ordering::Relaxed)
        {
            return indeterminate(operation, name, error);
        }
        to_disk_error(operation, name, error)
    }

    fn sync_job(&self, name: &str) -> Result<SyncJob, DiskError> {
        let file = self.with_file(name, Operation::Sync, |open| Ok(open.file.clone()))?;
        let files = lock(&self.files);
        let place = |name| Some((files.get(name)?.id, self.path.join(name)));
        let places = [name, MANIFEST].map(place);
        Ok(SyncJob { file, places })
    }

    /// Takes the result of a [`SyncJob`], and writes back the files whose paths lead elsewhere.
    fn complete_sync(&self, name: &str, synced: io::Result<bool>) -> Result<(), DiskError> {
        let completed = match synced {
            #[cfg(unix)]
            Ok(false) => self.restore_after_sync(name),
            synced => synced.map(drop),
        };
        completed.map_err(|error| indeterminate(Operation::Sync, name, &error))
    }

    /// Makes a create, rename or delete durable. If the change succeeded but the sync fails, it is
    /// unknown which names will survive a crash.
    fn sync_names(&self, name: &str, changed: io::Result<()>) -> Result<(), DiskError> {
        changed.map_err(|error| to_disk_error(Operation::Name, name, &error))?;
        let synced = self.handle.iter().try_for_each(File::sync_all);
        synced.map_err(|error| indeterminate(Operation::Name, name, &error))
    }
}

/// Locks a part of a [`Directory`]. One thread uses a directory at a time, so these mutexes are never
/// contended. They let a server share an idle node, which owns a directory, between readers.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Disk for Directory {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        let mut options = private_file();
        options.create_new(true).read(true);
        let created = self.locate(name).and_then(|path| options.open(path));
        let open = created.and_then(OpenFile::new);
        let open = open.map_err(|error| self.open_error(Operation::Name, name, &error))?;
        lock(&self.files).insert(name.to_owned(), open);
        self.sync_names(name, Ok(()))
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.with_file(name, Operation::Append, |open| open.append(bytes))
    }

    fn preallocate(&mut self, name: &str, end: u64) -> Result<(), DiskError> {
        self.with_file(name, Operation::Append, |open| {
            let start = open.length.max(open.preallocated);
            // Space from `fallocate` would still need a metadata update when it is first written.
            open.write(start, &vec![0; end.saturating_sub(start) as usize])?;
            open.preallocated = start.max(end);
            Ok(())
        })
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.complete_sync(name, self.sync_job(name)?.run())
    }

    fn start_sync(&mut self, name: &str) -> Result<(), DiskError> {
        let Some(thread) = self.sync_thread.get() else {
            return self.sync(name);
        };
        thread.start(self.sync_job(name)?);
        self.syncing = Some(name.to_owned());
        Ok(())
    }

    fn finish_sync(&mut self) -> Result<(), DiskError> {
        let (Some(thread), Some(name)) = (self.sync_thread.get(), self.syncing.take()) else {
            return Ok(());
        };
        self.complete_sync(&name, thread.finish())
    }

    fn start_task(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        let Some(thread) = self.task_thread.get_mut() else {
            return Err(task);
        };
        // The cached lengths of the table and of its key files are about to be out of date.
        let table = Path::new(task.output());
        let is_output = |name: &str| {
            let path = Path::new(name);
            let is_derived = path
                .extension()
                .is_some_and(|kind| kind == "keys" || kind == "runs");
            path == table || is_derived && path.file_stem() == table.file_stem()
        };
        lock(&self.files).retain(|name, _| !is_output(name));
        thread.start(task)
    }

    fn is_task_finished(&mut self) -> bool {
        self.task_thread
            .get_mut()
            .is_none_or(TaskThread::is_finished)
    }

    fn finish_task(&mut self) -> Option<Box<Task>> {
        let task = self.task_thread.get_mut()?.finish()?;
        // Only an open file can be restored if another program deletes it.
        let _ = self.with_file(task.output(), Operation::Read, |_| Ok(()));
        Some(task)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.with_file(name, Operation::Read, |open| {
            if offset.saturating_add(bytes.len() as u64) > open.length && open.preallocated > 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            read_at(&open.file, offset, bytes)
        })
    }

    #[cfg(target_os = "linux")]
    fn try_read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> bool {
        use rustix::io::{ReadWriteFlags, preadv2};

        let length = bytes.len();
        // Opening a file may wait, so only an open one is read.
        let file = lock(&self.files)
            .get(name)
            .filter(|open| offset.saturating_add(length as u64) <= open.length)
            .map(|open| open.file.clone());
        let buffers = &mut [io::IoSliceMut::new(bytes)];
        file.is_some_and(|file| {
            preadv2(file, buffers, offset, ReadWriteFlags::NOWAIT) == Ok(length)
        })
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        if let Some(open) = lock(&self.files).get(name) {
            return Ok(open.length);
        }
        let length = self
            .locate(name)
            .and_then(fs::metadata)
            .map(|metadata| metadata.len());
        length.map_err(|error| to_disk_error(Operation::Read, name, &error))
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let renamed = self
            .locate(from)
            .and_then(|from| fs::rename(from, self.path.join(to)));
        if renamed.is_ok() {
            let mut files = lock(&self.files);
            files.remove(to);
            if let Some(open) = files.remove(from) {
                files.insert(to.to_owned(), open);
            }
        }
        self.sync_names(from, renamed)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        lock(&self.files).remove(name);
        let deleted = self.locate(name).and_then(fs::remove_file);
        self.sync_names(name, deleted)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        let list = || -> io::Result<Vec<String>> {
            self.check_in_place()?;
            let entries = fs::read_dir(&self.path)?;
            let name = |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name());
            let names = entries.map(name).collect::<io::Result<Vec<_>>>()?;
            // A name that is not UTF-8 cannot have been created through `Disk`.
            let names = names.into_iter().filter_map(|name| name.into_string().ok());
            Ok(names.filter(|name| name != LOCK_FILE).collect())
        };
        let mut names =
            list().map_err(|error| self.open_error(Operation::Name, "the directory", &error))?;
        names.sort();
        Ok(names)
    }

    #[cfg(unix)]
    fn available_bytes(&self) -> Option<u64> {
        let stats = rustix::fs::fstatvfs(self.handle.as_ref()?).ok()?;
        // Some virtual file systems report no size at all.
        (stats.f_blocks > 0).then(|| stats.f_bavail.saturating_mul(stats.f_frsize))
    }
}

/// Returns options for writing, with which a new file is private to its owner.
fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

fn open_existing(path: &Path) -> io::Result<OpenFile> {
    OpenFile::new(OpenOptions::new().read(true).write(true).open(path)?)
}

/// Durably creates `path` and any missing ancestors, private to their owner.
fn make_directory(path: &Path) -> io::Result<()> {
    if path.exists() && !path.is_dir() {
        return Err(ErrorKind::NotADirectory.into());
    }
    let missing: Vec<&Path> = path.ancestors().take_while(|path| !path.exists()).collect();
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path)?;
    if missing.is_empty() {
        // The directory may have just been created without a sync. This is best effort, because the
        // parent may not be readable.
        sync_parent(path).ok();
    }
    missing.into_iter().try_for_each(sync_parent)
}

fn sync_parent(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => sync_directory(Path::new(".")),
        Some(parent) => sync_directory(parent),
        None => Ok(()),
    }
}

fn to_disk_error(operation: Operation, name: &str, error: &io::Error) -> DiskError {
    match error.kind() {
        ErrorKind::NotFound => DiskError::Missing { name: name.into() },
        ErrorKind::AlreadyExists => DiskError::Exists { name: name.into() },
        ErrorKind::UnexpectedEof => DiskError::PastEnd { name: name.into() },
        _ if is_full(error) || is_out_of_descriptors(error) => DiskError::Full,
        _ => indeterminate(operation, name, error),
    }
}

/// Builds the error for a failure that leaves the disk in an unknown state, even if the cause was a
/// lack of space.
fn indeterminate(operation: Operation, name: &str, error: &io::Error) -> DiskError {
    DiskError::Failed {
        operation,
        name: name.to_owned(),
        reason: error.to_string(),
    }
}

fn is_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge
    )
}

fn is_out_of_descriptors(error: &io::Error) -> bool {
    // These have no `ErrorKind`. The numbers are the same on Linux, macOS and the BSDs.
    const ENFILE: i32 = 23;
    const EMFILE: i32 = 24;
    cfg!(unix) && matches!(error.raw_os_error(), Some(ENFILE | EMFILE))
}

#[cfg(unix)]
fn write_at(file: &File, offset: u64, bytes: &[u8]) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(file, bytes, offset)
}

/// Seeks instead of using append mode, in which Windows cannot truncate a partial write.
#[cfg(not(unix))]
fn write_at(mut file: &File, offset: u64, bytes: &[u8]) -> io::Result<()> {
    use std::io::{Seek, SeekFrom, Write};
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(bytes)
}

#[cfg(unix)]
fn read_at(file: &File, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
    std::os::unix::fs::FileExt::read_exact_at(file, bytes, offset)
}

#[cfg(not(unix))]
fn read_at(mut file: &File, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
    use std::io::{Read, Seek, SeekFrom};
    file.seek(SeekFrom::Start(offset))?;
    file.read_exact(bytes)
}

/// Opens a directory for syncing, which only Unix supports.
fn open_directory(path: &Path) -> io::Result<Option<File>> {
    cfg!(unix).then(|| File::open(path)).transpose()
}

fn sync_directory(path: &Path) -> io::Result<()> {
    open_directory(path)?.iter().try_for_each(File::sync_all)
}

#[cfg(test)]
mod tests;
