//! A node's directory as a disk that can only be read.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use ringlab_core::store::storage::disk::{Disk, DiskError, Operation};

use crate::Error;

/// The file that [`ringlab_disk::directory::Directory`] locks.
const LOCK_FILE: &str = ".lock";

/// Opens a file for each read, so that any number of tables can be read together.
pub(super) struct ReadOnlyFiles {
    path: PathBuf,
    /// Keeps a server from starting on the directory. A snapshot may have no file to lock.
    _lock: Option<File>,
}

impl ReadOnlyFiles {
    /// Fails, with `remedy`, if a node is running in the directory.
    pub(super) fn open(path: &Path, remedy: &str) -> Result<Self, Error> {
        let lock = File::open(path.join(LOCK_FILE)).ok();
        if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(File::try_lock_shared) {
            let problem = format!("its node is running; {remedy}");
            return Err(Error::data(path, problem));
        }
        Ok(Self {
            path: path.to_owned(),
            _lock: lock,
        })
    }
}

impl Disk for ReadOnlyFiles {
    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        File::open(self.path.join(name))
            .and_then(|file| file.read_exact_at(bytes, offset))
            .map_err(|error| read_error(name, &error))
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        let length = fs::metadata(self.path.join(name)).map(|file| file.len());
        length.map_err(|error| read_error(name, &error))
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        let name =
            |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name().to_string_lossy().into_owned());
        let names = fs::read_dir(&self.path).and_then(|entries| entries.map(name).collect());
        let mut names: Vec<_> = names.map_err(|error| read_error("the directory", &error))?;
        names.sort();
        Ok(names)
    }

    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        refuse(name)
    }

    fn append(&mut self, name: &str, _: &[u8]) -> Result<(), DiskError> {
        refuse(name)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        refuse(name)
    }

    fn rename(&mut self, from: &str, _: &str) -> Result<(), DiskError> {
        refuse(from)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        refuse(name)
    }
}

fn read_error(name: &str, error: &io::Error) -> DiskError {
    let name = name.to_owned();
    match error.kind() {
        ErrorKind::NotFound => DiskError::Missing { name },
        ErrorKind::UnexpectedEof => DiskError::PastEnd { name },
        _ => DiskError::Failed {
            operation: Operation::Read,
            name,
            reason: error.to_string(),
        },
    }
}

fn refuse(name: &str) -> Result<(), DiskError> {
    Err(DiskError::Failed {
        operation: Operation::Name,
        name: name.to_owned(),
        reason: "the directory is open only for reading".to_owned(),
    })
}
