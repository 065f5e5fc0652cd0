//! Saves and restores a cluster's keys in the server's [backup] format.

use super::Cluster;
use crate::kv::{Code, ReadOptions, Result};
use crate::store::api::{ApiResult, Quorum, Scan, Write};
use crate::store::backup::{self, Restored};
use crate::store::model::settings::Merge;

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
        let scan = Scan::new(prefix.as_ref().to_vec(), options.quorum()?);
        let mut records = Vec::new();
        let mut keys = 0;
        let scanned = self.scan_all(scan, &mut |entry| {
            records.extend(backup::record(&entry)?);
            keys += 1;
            Ok(())
        });
        scanned
            .map_err(|error| self.explain(error, &Vec::from_iter(self.crashed.keys().copied())))?;
        let lines = [backup::header(keys), records, backup::trailer(keys)].concat();
        Ok(String::from_utf8(lines).map_err(|error| Code::Internal.error(error))?)
    }

    /// Replaces the keys that are in a backup, leaves the others alone, and returns the number of
    /// records. A value that has expired is left out, and a key with no other value is deleted.
    ///
    /// The import works on a clone, so it briefly needs the cluster's memory a second time.
    ///
    /// # Errors
    ///
    /// Fails if the backup is damaged or incomplete, or a record cannot be [put](Self::put). The error
    /// names the line, and the cluster is unchanged.
    pub fn import(&mut self, backup: impl AsRef<[u8]>) -> Result<u64> {
        let records = backup::read_file(backup.as_ref(), self.unix_millis())?;
        let count = records.len() as u64;
        let mut draft = self.clone();
        for (line, record) in records {
            draft.restore(record).map_err(|mut error| {
                error.may_be_stored = false;
                backup::at_line(line, error)
            })?;
        }
        *self = draft;
        Ok(count)
    }

    /// Writes all values with the same context, so they replace the old ones but not each other.
    fn restore(&mut self, Restored { key, mut objects }: Restored) -> ApiResult<()> {
        let mut write = Write::replacing(key, None, Quorum::default());
        if objects.len() <= 1 {
            write.object = objects.pop();
            return self.store(&write).map(drop);
        }
        if self.config.settings().merge == Merge::LastWriterWins {
            return Err(Code::TooManySiblings.error(format!(
                "the key has {} concurrent values, but this store keeps only one; merge them at the source",
                objects.len()
            )));
        }
        write.context = Some(self.fetch(&write.key, write.quorum)?.context);
        for object in objects {
            write.object = Some(object);
            self.store(&write)?;
        }
        Ok(())
    }
}
