//! The key operations that the HTTP routes need from a store.

use std::collections::BTreeMap;

use futures_util::future::{BoxFuture, join_all};
use ringlab::store::api::{Operation, Page, Quorum, Reply, Scan, Versions, Write, Written};

use crate::api_error::ApiResult;
use crate::watches::Writes;

/// The slots for the operations that all batches and imports together have in progress. A slot
/// holds one operation, or [several small writes](Backend::writes_per_slot).
pub(crate) const BULK_SLOTS: usize = 256;

/// A key-value store. Every read, write and scan must finish within a deadline.
///
/// Contexts, cursors and entity tags are opaque to callers and safe to put in headers and URLs.
/// They come back from clients, so an implementation must validate them.
pub(crate) trait Backend: Send + Sync {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>>;

    /// Reads a key, and never returns an older state than an earlier such read through any process.
    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>>;

    /// Reports the store's writes, whichever process took them. Never returns.
    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()>;

    /// Stores a write W times.
    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>>;

    /// Stores writes to distinct keys concurrently, and returns their results in order.
    fn write_all<'a>(&'a self, writes: Vec<&'a Write>) -> BoxFuture<'a, Vec<ApiResult<Written>>> {
        Box::pin(join_all(writes.into_iter().map(|write| self.write(write))))
    }

    /// Returns how many writes with values of up to `value_bytes` count as one operation towards the
    /// concurrency limit, [`BULK_SLOTS`].
    fn writes_per_slot(&self, _value_bytes: usize) -> usize {
        1
    }

    /// Scans a bounded part of the store, so a page may be empty without being the last.
    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>>;

    /// Returns about `limit` keys from all over the store, or every key if there are no more.
    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>>;

    /// Returns whether a key can hold several concurrent values.
    fn keeps_siblings(&self) -> bool;

    fn estimated_keys(&self) -> u64;

    /// Checks that every key can be read and written.
    fn check_ready(&self) -> ApiResult<()>;
}

/// Receives the writes that a store reports.
pub(crate) type WriteReport<'a> = &'a (dyn Fn(Writes) + Sync);

/// Keys and their sizes in bytes.
pub(crate) type KeySizes = BTreeMap<Vec<u8>, u64>;

/// Returns the size of the largest value among `writes`.
pub(crate) fn largest_value<'a>(writes: impl IntoIterator<Item = &'a Write>) -> usize {
    let objects = writes.into_iter().flat_map(|write| &write.object);
    objects.map(|object| object.bytes.len()).max().unwrap_or(0)
}

impl dyn Backend {
    pub(crate) async fn execute(&self, operation: &Operation) -> ApiResult<Reply> {
        match operation {
            Operation::Read(key, quorum) => self.read(key, *quorum).await.map(Reply::from),
            Operation::Write(write) => self.write(write).await.map(Reply::from),
        }
    }
}
