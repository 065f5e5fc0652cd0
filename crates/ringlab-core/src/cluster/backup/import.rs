//! Restores a backup into a *draft*: a copy of the cluster, which replaces it only if the whole backup is valid.

use super::{ImportOptions, Imported};
use crate::cluster::Cluster;
use crate::cluster::keys::DEPLOYMENT;
use crate::kv::Result;
use crate::ring::hash::token;
use crate::store::api::{ApiResult, Object, Quorum, Write};
use crate::store::backup::{self, Admission, Limits, Record};

/// An import in progress, for a caller that must not block for long. It is not part of the stable API.
#[derive(Debug)]
pub struct Import {
    draft: Cluster,
    /// The draft before its first record.
    original: Cluster,
    options: ImportOptions,
    reader: backup::Reader,
    repeated: backup::RepeatedKeys,
    imported: Imported,
}

#[doc(hidden)]
impl Import {
    /// How much of a backup to push at a time. The reader copies what it is given.
    pub(crate) const CHUNK_BYTES: usize = 16 << 10;

    /// Starts an import into `cluster`. The new ETags depend on `seed`, which should be the whole backup
    /// unless the cluster has a random [seed](Cluster::reseed) of its own.
    pub fn new(cluster: &Cluster, seed: &[u8], options: ImportOptions) -> Result<Self> {
        let mut draft = if options.replace {
            cluster.without_keys()?
        } else {
            cluster.clone()
        };
        draft.catch_up();
        draft.reseed(token(seed).0 ^ cluster.unix_millis());
        Ok(Self {
            original: draft.clone(),
            draft,
            options,
            reader: backup::Reader::default(),
            repeated: backup::RepeatedKeys::default(),
            imported: Imported::default(),
        })
    }

    /// Applies the next bytes of the backup to the draft.
    pub fn push(&mut self, chunk: &[u8]) -> Result<()> {
        self.reader.push(chunk);
        self.apply_lines()
    }

    fn apply_lines(&mut self) -> Result<()> {
        while let Some(line) = self.reader.next_line()? {
            let number = line.number;
            let apply = || {
                let Some(record) = line.into_record()? else {
                    return Ok(());
                };
                if self.options.missing_only {
                    self.repeated.check(number, &record)?;
                }
                self.draft.import_record(
                    record,
                    self.options,
                    &mut self.original,
                    &mut self.imported,
                )
            };
            apply().map_err(|mut error| {
                error.may_be_stored = false;
                backup::at_line(number, error)
            })?;
        }
        Ok(())
    }

    /// Applies the last records to the draft, and fails unless the backup is complete.
    pub fn end(&mut self) -> Result<()> {
        self.reader.end();
        self.apply_lines()
    }

    /// Returns the draft's changes, like [`Cluster::take_changes`].
    pub fn take_changes(&mut self) -> Result<Vec<(String, Option<Vec<u8>>)>> {
        self.draft.take_changes()
    }

    /// Puts the draft in the place of `cluster`, of which only the clock may have changed since the start.
    pub fn finish(mut self, cluster: &mut Cluster) -> Result<Imported> {
        self.end()?;
        if cluster.clock.read().is_none() && self.draft.now() != cluster.now() {
            self.draft.set_time(cluster.now());
        }
        *cluster = self.draft;
        Ok(self.imported)
    }

    /// Abandons the import, and returns its draft.
    #[must_use]
    pub fn into_draft(self) -> Cluster {
        self.draft
    }
}

impl Cluster {
    /// Frees a few hundred records, and returns `false` if none were left. Dropping a large cluster at once
    /// would block its thread. After the first call, the cluster can only be dropped.
    #[doc(hidden)]
    pub fn free_some(&mut self) -> bool {
        let mut nodes = self.driver.nodes_mut().chain(self.crashed.values_mut());
        nodes.any(crate::store::Node::free_some)
    }

    /// Returns an empty cluster with the same nodes, settings and time. The same nodes are down in it.
    fn without_keys(&self) -> Result<Self> {
        let mut empty = Self::start(
            self.ring.clone(),
            self.settings,
            self.clock,
            self.unix_time(),
        );
        empty.start = self.start;
        empty.lineage = self.lineage.clone();
        empty.track_changes(self.changes.is_tracking());
        if !self.crashed.is_empty() {
            empty.crash_all(&Vec::from_iter(
                self.crashed.keys().map(|&id| self.name(id)),
            ))?;
        }
        Ok(empty)
    }

    /// `original` is the cluster as it was before the import.
    fn import_record(
        &mut self,
        record: Record<'_>,
        options: ImportOptions,
        original: &mut Self,
        imported: &mut Imported,
    ) -> ApiResult<()> {
        let key = record.decode_key()?;
        match record.admit(&Limits::of(&self.settings), self.unix_millis())? {
            Admission::Expired => {
                // Undo any earlier record of the key.
                let before = original.values(&key)?;
                if self.values(&key)? != before {
                    self.restore(key, before)?;
                }
                imported.expired += 1;
            }
            Admission::HasSiblings(error) => return Err(error),
            Admission::Store(values) => {
                let objects = values.decode()?;
                if options.missing_only && !self.values(&key)?.is_empty() {
                    imported.kept += 1;
                    return Ok(());
                }
                self.restore(key, objects)?;
            }
        }
        imported.keys += 1;
        Ok(())
    }

    fn values(&mut self, key: &[u8]) -> ApiResult<Vec<Object>> {
        Ok(self.fetch(key, Quorum::default())?.objects)
    }

    /// Writes all values with the same context, so they replace the old ones but not each other.
    fn restore(&mut self, key: Vec<u8>, mut objects: Vec<Object>) -> ApiResult<()> {
        let mut write = Write::replacing(key, None, Quorum::default());
        if objects.len() <= 1 {
            write.object = objects.pop();
            return self.write(DEPLOYMENT.write_request(&write)?).map(drop);
        }
        write.context = Some(self.fetch(&write.key, write.quorum)?.context);
        for object in objects {
            write.object = Some(object);
            self.write(DEPLOYMENT.write_request(&write)?)?;
        }
        Ok(())
    }
}
