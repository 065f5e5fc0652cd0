//! The stand-in for a disk in the nodes of a `Cluster`.

use super::{Disk, DiskError};

/// The [`Disk`] of a node that keeps its records and its journal in memory. It has no files and no
/// room for any.
///
/// This is a type and not an option, so that a program with only such nodes links no tables, logs or
/// recovery from corruption.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NoDisk;

impl Disk for NoDisk {
    fn has_files(&self) -> bool {
        false
    }

    fn create(&mut self, _: &str) -> Result<(), DiskError> {
        Err(DiskError::Full)
    }

    fn append(&mut self, name: &str, _: &[u8]) -> Result<(), DiskError> {
        missing(name)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        missing(name)
    }

    fn read(&self, name: &str, _: u64, _: &mut [u8]) -> Result<(), DiskError> {
        missing(name)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        missing(name)
    }

    fn rename(&mut self, from: &str, _: &str) -> Result<(), DiskError> {
        missing(from)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        missing(name)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        Ok(Vec::new())
    }
}

fn missing<T>(name: &str) -> Result<T, DiskError> {
    Err(DiskError::Missing { name: name.into() })
}
