//! Reads a backup as it arrives, checks its records, and collects them in batches.

use std::cmp::Reverse;
use std::mem;

use ringlab_client::ImportResponse;
use ringlab_core::store::Config;
use ringlab_core::store::api::{Object, Quorum};
use ringlab_core::store::backup::{Line, Reader, RepeatedKeys, Restored, at_line, check_limits};
use ringlab_core::store::text::encode_key;

use super::batch::{BatchWriter, Destination, Fate, Pending};
use crate::api_error::{ApiResult, Code};
use crate::backend::Backend;
use crate::store::Store;

/// Many times the scheduler's slots, because some of them are idle while a batch finishes.
const BATCH_KEYS_MAX: usize = 4096;
const BATCH_BYTES_MAX: usize = 4 << 20;

#[derive(Clone, Copy, Default)]
pub struct ImportOptions {
    pub quorum: Quorum,
    /// Whether to leave the keys that have a value as they are.
    pub missing_only: bool,
    /// Whether to list a key with siblings that the store cannot keep, instead of failing.
    pub skips_siblings: bool,
}

/// The part of a backup that an import has stored.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stored {
    /// The number of records, from the first, that are certainly stored.
    pub(crate) records: u64,
    /// The line of the last of them.
    pub(crate) line: u64,
    /// Whether some later records may be stored too.
    pub(crate) may_have_more: bool,
}

/// An import in progress. It must not be continued after an error.
pub struct Import {
    options: ImportOptions,
    /// The limits on a record. A gateway has no settings.
    config: Option<Config>,
    reader: Reader,
    repeated: RepeatedKeys,
    batch: Vec<Pending>,
    batch_bytes: usize,
    has_written: bool,
    stored: Stored,
    response: ImportResponse,
    skipped_bytes: usize,
}

impl Import {
    pub fn new(store: &Store, options: ImportOptions) -> Self {
        Self {
            options,
            config: store.local_cluster().map(|cluster| cluster.config()),
            reader: Reader::default(),
            repeated: RepeatedKeys::default(),
            batch: Vec::new(),
            batch_bytes: 0,
            has_written: false,
            stored: Stored::default(),
            response: ImportResponse::default(),
            skipped_bytes: 0,
        }
    }

    /// Adds the next bytes of the backup.
    pub fn push(&mut self, bytes: &[u8]) {
        self.reader.push(bytes);
    }

    /// Returns roughly how much memory the import holds.
    pub fn held_bytes(&self) -> usize {
        self.batch_bytes + self.skipped_bytes + self.repeated.bytes() + self.reader.buffered_bytes()
    }

    pub const fn has_written(&self) -> bool {
        self.has_written
    }

    pub(crate) const fn stored(&self) -> Stored {
        self.stored
    }

    pub fn into_response(self) -> ImportResponse {
        self.response
    }

    /// Reads the lines that have been pushed, and stores each batch that they fill.
    pub async fn store_full_batches(&mut self, to: Destination<'_>) -> ApiResult<()> {
        // The lines borrow the reader.
        let mut reader = mem::take(&mut self.reader);
        while let Some(line) = reader.next_line()? {
            self.add(to.backend, &line)?;
            if self.batch.len() >= BATCH_KEYS_MAX || self.batch_bytes >= BATCH_BYTES_MAX {
                self.flush(to).await?;
            }
        }
        self.reader = reader;
        Ok(())
    }

    /// Checks that the backup is complete, and stores the last batch.
    pub async fn finish(&mut self, to: Destination<'_>) -> ApiResult<()> {
        self.reader.end();
        self.store_full_batches(to).await?;
        self.flush(to).await
    }

    fn add(&mut self, backend: &dyn Backend, line: &Line<'_>) -> ApiResult<()> {
        let Some(record) = line.record()? else {
            return Ok(());
        };
        if self.options.missing_only {
            self.repeated
                .check(line.number, &record)
                .map_err(|mut error| {
                    if self.has_written {
                        error.message += ", after deleting the keys that this import has restored";
                    }
                    error
                })?;
        }
        // Even a value that seems to have expired is stored, so that no wrong clock can delete a key.
        let has_expired = record.has_expired(backend.unix_millis(&record.key));
        let Restored { key, mut objects } = record;
        if objects.len() > 1 && !backend.keeps_siblings() {
            drop_expired(&mut objects, backend.unix_millis(&key));
            if objects.len() > 1 {
                let skipped = self.skip(encode_key(&key), objects.len());
                return skipped.map_err(|error| at_line(line.number, error));
            }
        }
        if let Some(config) = &self.config {
            check_limits(&objects, config).map_err(|error| at_line(line.number, error))?;
        }
        self.batch.push(Pending {
            line: line.number,
            has_expired,
            key,
            objects,
        });
        self.batch_bytes += line.json.len();
        Ok(())
    }

    /// Skips a record with several concurrent values, of which this store could keep only one. Fails
    /// unless the import may skip such records.
    fn skip(&mut self, key: String, siblings: usize) -> ApiResult<()> {
        if !self.options.skips_siblings {
            return Err(Code::TooManySiblings.error(format!(
                "key {key:?} has {siblings} concurrent values, but this store keeps only one; merge them at \
                 the source, or list and leave out such keys with --skip-siblings \
                 (?skip_siblings=true)"
            )));
        }
        self.skipped_bytes += size_of::<String>() + key.len();
        self.response.imported.skipped.push(key);
        Ok(())
    }

    /// Stores the batch. After a failure, it reports the earliest line.
    async fn flush(&mut self, to: Destination<'_>) -> ApiResult<()> {
        let batch = mem::take(&mut self.batch);
        self.batch_bytes = 0;
        self.has_written = true;
        self.stored.may_have_more = true;
        let writer = BatchWriter {
            to,
            quorum: self.options.quorum,
            missing_only: self.options.missing_only,
        };
        let results = writer.store_all(&batch).await;
        for (record, fate) in batch.iter().zip(results) {
            match fate? {
                Fate::Kept => self.response.kept += 1,
                Fate::Abandoned => {}
                Fate::Stored => {
                    self.response.imported.keys += 1;
                    self.response.expired += u64::from(record.has_expired);
                }
            }
        }
        self.stored = Stored {
            records: self.response.imported.keys,
            line: batch.last().map_or(self.stored.line, |record| record.line),
            may_have_more: false,
        };
        Ok(())
    }
}

/// Drops the values that have expired at `now`, but never the one that lives longest.
fn drop_expired(objects: &mut Vec<Object>, now: u64) {
    let deadline = |object: &Object| object.expires_at.unwrap_or(u64::MAX);
    objects.sort_by_key(|object| Reverse(deadline(object)));
    let live = objects.partition_point(|object| deadline(object) > now);
    objects.truncate(live.max(1));
}
