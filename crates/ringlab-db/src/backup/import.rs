//! Reads a backup as it arrives, checks its records, and collects them in batches.

use std::collections::HashSet;
use std::hash::BuildHasher;
use std::mem;

use ringlab_client::ImportResponse;
use ringlab_core::internal::api::Quorum;
use ringlab_core::internal::api::Surface;
use ringlab_core::internal::backup::{
    Admission, Limits, Line, Reader, RepeatedKeys, Stored, at_line,
};
use ringlab_core::internal::text::encode_key;

use super::batch::{BatchWriter, Destination, Fate, Pending};
use crate::api_error::{ApiError, ApiResult};
use crate::backend::Backend;
use crate::store::Store;
use crate::terms::Terms;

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

/// An import in progress. It must not be continued after an error.
pub struct Import {
    options: ImportOptions,
    surface: Surface,
    limits: Limits,
    reader: Reader,
    repeated: RepeatedKeys,
    batch: Vec<Pending>,
    batch_bytes: usize,
    /// The [fingerprints](Self::fingerprint) of the keys in `batch`.
    batch_keys: HashSet<u64>,
    /// Those of the earlier batches.
    stored_keys: HashSet<u64>,
    /// The line of the latest record.
    last_line: u64,
    has_written: bool,
    stored: Stored,
    response: ImportResponse,
    skipped_bytes: usize,
}

impl Import {
    /// Starts an import whose errors use the terms of `surface`.
    pub fn new(store: &Store, options: ImportOptions, surface: Surface) -> Self {
        // A gateway has no settings.
        let settings = store
            .local_cluster()
            .map(|cluster| cluster.monitor().current_settings());
        Self {
            options,
            surface,
            limits: settings.as_ref().map_or(Limits::HIGHEST, Limits::of),
            reader: Reader::default(),
            repeated: RepeatedKeys::default(),
            batch: Vec::new(),
            batch_bytes: 0,
            batch_keys: HashSet::new(),
            stored_keys: HashSet::new(),
            last_line: 0,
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

    /// Returns roughly how much memory the import holds. That leaves out `stored_keys`, which is small
    /// beside the store, so that no backup is refused for its length.
    pub fn held_bytes(&self) -> usize {
        self.batch_bytes + self.skipped_bytes + self.repeated.bytes() + self.reader.buffered_bytes()
    }

    pub const fn has_written(&self) -> bool {
        self.has_written
    }

    pub const fn stored(&self) -> Stored {
        self.stored
    }

    pub fn into_response(self) -> ImportResponse {
        self.response
    }

    /// Reads the lines that have been pushed, and stores each batch that they fill.
    pub async fn store_full_batches(&mut self, to: Destination<'_>) -> ApiResult<()> {
        self.limits.keeps_siblings = to.backend.keeps_siblings();
        // The lines borrow the reader.
        let mut reader = mem::take(&mut self.reader);
        while let Some(line) = reader.next_line()? {
            let number = line.number;
            self.add(to.backend, line)
                .map_err(|error| at_line(number, error))?;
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

    fn add(&mut self, backend: &dyn Backend, line: Line<'_>) -> ApiResult<()> {
        let (number, line_bytes) = (line.number, line.json.len());
        let Some(record) = line.into_record()? else {
            return Ok(());
        };
        let key = record.decode_key()?;
        if self.options.missing_only {
            self.repeated.check(number, &record).map_err(|mut error| {
                if self.has_written {
                    error.message += ", after deleting the keys that this import has restored";
                }
                error
            })?;
        }
        match record.admit(&self.limits, backend.unix_millis(&key))? {
            Admission::Store(values) => {
                if !self.options.missing_only {
                    self.batch_keys.insert(self.fingerprint(&key));
                }
                self.batch.push(Pending {
                    line: number,
                    key,
                    objects: values.decode()?,
                });
                self.batch_bytes += line_bytes;
            }
            Admission::Expired => {
                self.response.imported.keys += 1;
                self.response.expired += 1;
                self.cancel_earlier_records(number, key);
            }
            Admission::HasSiblings(error) => {
                self.skip(encode_key(&key), error)?;
                self.cancel_earlier_records(number, key);
            }
        }
        self.last_line = number;
        Ok(())
    }

    /// Keeps the earlier records of `key` from outliving the one on `line`, which stores nothing. If one
    /// of them has already replaced the key's values, the key is deleted.
    fn cancel_earlier_records(&mut self, line: u64, key: Vec<u8>) {
        let fingerprint = self.fingerprint(&key);
        if self.batch_keys.contains(&fingerprint) {
            let is_earlier = |record: &mut Pending| record.key == key && !record.objects.is_empty();
            self.response.imported.keys += self.batch.extract_if(.., is_earlier).count() as u64;
        }
        if self.stored_keys.remove(&fingerprint) {
            self.batch_bytes += key.len();
            let objects = Vec::new();
            self.batch.push(Pending { line, key, objects });
        }
    }

    /// Stands for a key, in less memory. The hash has a random seed.
    fn fingerprint(&self, key: &[u8]) -> u64 {
        self.stored_keys.hasher().hash_one(key)
    }

    /// Skips a record with siblings that this store cannot keep, or fails with `error` if the import
    /// may not skip any.
    fn skip(&mut self, key: String, mut error: ApiError) -> ApiResult<()> {
        if !self.options.skips_siblings {
            error.message += &format!(", or {}", Terms::of(self.surface).skip_siblings);
            return Err(error);
        }
        self.skipped_bytes += size_of::<String>() + key.len();
        self.response.imported.skipped.push(key);
        Ok(())
    }

    /// Stores the batch. After a failure, it reports the earliest line.
    async fn flush(&mut self, to: Destination<'_>) -> ApiResult<()> {
        let batch = mem::take(&mut self.batch);
        self.batch_bytes = 0;
        self.batch_keys.clear();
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
                Fate::Stored if record.objects.is_empty() => {}
                Fate::Stored => {
                    self.response.imported.keys += 1;
                    if !self.options.missing_only {
                        self.stored_keys.insert(self.fingerprint(&record.key));
                    }
                }
            }
        }
        self.stored = Stored {
            records: self.response.imported.keys,
            line: self.last_line,
            may_have_more: false,
        };
        Ok(())
    }
}
