//! Saves and restores a cluster's keys in the server's [backup] format.

mod export;
mod import;

pub use self::export::Export;
pub use self::import::Import;
use super::Cluster;
use crate::kv::{ReadOptions, Result};

/// The options of [`Cluster::import_with`].
#[derive(Clone, Copy, Debug, Default)]
#[must_use]
pub struct ImportOptions {
    missing_only: bool,
    replace: bool,
}

impl ImportOptions {
    /// Returns the options of [`Cluster::import`].
    pub fn new() -> Self {
        Self::default()
    }

    /// Leaves the keys that have a value as they are. Deleted keys count as missing, and so come back.
    /// A backup with two different records of one key is then refused.
    pub const fn missing_only(mut self, missing_only: bool) -> Self {
        self.missing_only = missing_only;
        self
    }

    /// Deletes every key first, so that the cluster holds exactly the backup. The nodes and the settings
    /// stay.
    pub const fn replace(mut self, replace: bool) -> Self {
        self.replace = replace;
        self
    }
}

/// The result of [`Cluster::import_with`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Imported {
    /// The number of records, other than those that were `kept`.
    pub keys: u64,
    /// How many of those had expired, and so were not stored.
    pub expired: u64,
    /// The number of records that [`ImportOptions::missing_only`] left out.
    pub kept: u64,
}

/// # Backups
///
/// These methods need the feature `serde`.
impl Cluster {
    /// Returns all keys with their siblings, content types and deadlines, as `ringlab export` writes
    /// them. The deadlines are those of the [cluster's clock](Self::now).
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
    /// cluster.put("user:42", "ada")?;
    /// let mut other = ringlab::Cluster::builder().node("d").build()?;
    /// assert_eq!(other.import(cluster.export()?)?, 1);
    /// assert_eq!(other.get("user:42")?, Some("ada".into()));
    /// # Ok::<(), ringlab::kv::Error>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Fails like [`Self::list`].
    pub fn export(&self) -> Result<String> {
        self.export_with("", ReadOptions::new())
    }

    /// Like [`Self::export`], for the keys that start with `prefix`, and with another R.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::list`], or if R is out of range.
    pub fn export_with(&self, prefix: impl AsRef<[u8]>, options: ReadOptions) -> Result<String> {
        let mut export = Export::new(prefix.as_ref(), options)?;
        let mut records = String::new();
        while let Some(page) = export.next_records(self)? {
            records.push_str(&page);
        }
        Ok([export.header(), records, export.trailer()].concat())
    }

    /// Replaces the keys that are in a backup, leaves the others alone, and returns the number of
    /// records. Only the last record of a key counts. A value that has expired is left out, and a record
    /// with no other value changes nothing.
    ///
    /// The imported values get new ETags and contexts.
    ///
    /// # Errors
    ///
    /// Fails if the backup is damaged or incomplete, or a record cannot be [put](Self::put). The error
    /// names the line, and the cluster is unchanged.
    pub fn import(&mut self, backup: impl AsRef<[u8]>) -> Result<u64> {
        Ok(self.import_with(backup, ImportOptions::new())?.keys)
    }

    /// Like [`Self::import`], with options and a fuller result.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::import`].
    pub fn import_with(
        &mut self,
        backup: impl AsRef<[u8]>,
        options: ImportOptions,
    ) -> Result<Imported> {
        let mut import = Import::new(self, backup.as_ref(), options)?;
        for chunk in backup.as_ref().chunks(Import::CHUNK_BYTES) {
            import.push(chunk)?;
        }
        import.finish(self)
    }
}
