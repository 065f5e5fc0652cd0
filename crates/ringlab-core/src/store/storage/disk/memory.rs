//! An in-memory disk.

mod file;

use self::file::File;
use super::{Disk, DiskError};
use crate::sorted::SortedMap;

/// A fault-free [`Disk`] that keeps its files in memory. They are lost when it is dropped. A clone
/// shares their contents.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemoryDisk {
    files: SortedMap<String, File>,
}

impl MemoryDisk {
    /// Returns a file's contents, so that tests can inspect or corrupt them.
    ///
    /// # Errors
    ///
    /// Returns [`DiskError::Missing`] if the file does not exist.
    pub fn file_mut(&mut self, name: &str) -> Result<&mut Vec<u8>, DiskError> {
        let file = self.files.get_mut(name).ok_or_else(|| missing(name))?;
        Ok(file.make_contiguous())
    }

    fn file(&self, name: &str) -> Result<&File, DiskError> {
        self.files.get(name).ok_or_else(|| missing(name))
    }
}

impl Disk for MemoryDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        if self.files.contains_key(name) {
            return Err(DiskError::Exists { name: name.into() });
        }
        self.files.insert(name.into(), File::default());
        Ok(())
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let file = self.files.get_mut(name).ok_or_else(|| missing(name))?;
        file.append(bytes);
        Ok(())
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.file(name).map(|_| ())
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        let read = self.file(name)?.read(offset, bytes);
        read.ok_or_else(|| DiskError::PastEnd { name: name.into() })
    }

    fn try_read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> bool {
        self.read(name, offset, bytes).is_ok()
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        Ok(self.file(name)?.len() as u64)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let file = self.files.remove(from).ok_or_else(|| missing(from))?;
        self.files.insert(to.into(), file);
        Ok(())
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.files
            .remove(name)
            .map(|_| ())
            .ok_or_else(|| missing(name))
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        Ok(self.files.keys().cloned().collect())
    }
}

fn missing(name: &str) -> DiskError {
    DiskError::Missing { name: name.into() }
}
