//! Saves and restores a cluster's keys in the server's [backup] format.

use super::Cluster;
use super::keys::DEPLOYMENT;
use crate::kv::{Code, ReadOptions, Result};
use crate::ring::hash::token;
use crate::store::api::{ApiResult, Quorum, Scan, Write};
use crate::store::backup::{self, Restored};
use crate::store::model::settings::Merge;

/// How much of a backup the reader copies at a time.
const CHUNK_BYTES: usize = 64 << 10;

/// The options of [`Cluster::import_with`].
#[derive(Clone, Copy, Debug, Default)]
#[must_use]
pub struct ImportOptions {
    missing_only: bool,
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
}

/// The result of [`Cluster::import_with`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Imported {
    /// The number of records applied.
    pub keys: u64,
    /// How many of those had expired, so that their keys are now missing.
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
        let (mut reader, mut imported) = (backup::Reader::default(), Imported::default());
        let mut repeated = backup::RepeatedKeys::default();
        let mut draft = self.clone();
        draft.reseed(token(backup.as_ref()).0 ^ self.unix_millis());
        for chunk in backup.as_ref().chunks(CHUNK_BYTES) {
            reader.push(chunk);
            while let Some(line) = reader.next_line()? {
                let Some(record) = line.record()? else {
                    continue;
                };
                if options.missing_only {
                    repeated.check(line.number, &record)?;
                }
                let result = backup::check_limits(&record.objects, &self.config)
                    .and_then(|()| draft.import_record(record, options, &mut imported));
                result.map_err(|mut error| {
                    error.may_be_stored = false;
                    backup::at_line(line.number, error)
                })?;
            }
        }
        reader.finish()?;
        *self = draft;
        Ok(imported)
    }

    fn import_record(
        &mut self,
        mut record: Restored,
        options: ImportOptions,
        imported: &mut Imported,
    ) -> ApiResult<()> {
        if options.missing_only
            && !self
                .fetch(&record.key, Quorum::default())?
                .objects
                .is_empty()
        {
            imported.kept += 1;
            return Ok(());
        }
        let now = self.unix_millis();
        imported.keys += 1;
        imported.expired += u64::from(record.has_expired(now));
        record
            .objects
            .retain(|object| object.expires_at.is_none_or(|at| at > now));
        self.restore(record)
    }

    /// Writes all values with the same context, so they replace the old ones but not each other.
    fn restore(&mut self, Restored { key, mut objects }: Restored) -> ApiResult<()> {
        let mut write = Write::replacing(key, None, Quorum::default());
        if objects.len() <= 1 {
            write.object = objects.pop();
            return self.write(DEPLOYMENT.write_request(&write)?).map(drop);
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
