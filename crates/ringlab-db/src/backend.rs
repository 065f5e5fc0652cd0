//! The key operations that the HTTP routes need from a store.

mod limits;
mod updates;
mod shared;
mod write_log;
mod scheduler;
mod shards;

use std::collections::BTreeMap;

use futures_util::future::{BoxFuture, join_all};
use ringlab_core::internal::api::{
    Counted, Increment, Operation, Page, Quorum, Reply, Scan, Touch, Update, Versions, Write,
    Written,
};
use ringlab_core::ring::hash::Token;

pub use self::limits::{KeyLimit, Limit, Permit, Refusals, Usage, share_of};
pub use self::scheduler::Scheduler;
pub use self::shards::run_by_shard;
pub use self::shared::Shared;
pub(crate) use self::write_log::{WriteLog, Writes};
use crate::api_error::ApiResult;

/// The slots for the operations that all batches and imports together have in progress on one
/// [`Shard`]. A slot holds one operation, or [several small writes](Backend::writes_per_slot).
pub const BULK_SLOTS: usize = 256;

/// Names a part of a store that can stall while the others work. Limits on the work in progress apply
/// to each shard, so that the requests that wait for one cannot hold up those for another.
pub type Shard = Token;
/// The only shard of a store that is not divided.
pub const WHOLE_STORE: Shard = Token(0);

/// A key-value store. Every read, write and scan must finish within a deadline.
///
/// Contexts, cursors and entity tags are opaque to callers and safe to put in headers and URLs.
/// They come back from clients, so an implementation must validate them.
pub trait Backend: Send + Sync {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>>;

    /// Reads a key, and never returns an older state than an earlier such read through any process.
    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>>;

    /// Reads a key, and answers only once that state is as safe as an acknowledged write.
    fn read_confirmed<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        self.read_monotonic(key)
    }

    /// Like [`read_monotonic`](Self::read_monotonic), for a caller that needs no values.
    fn read_state<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<KeyState>> {
        Box::pin(async move {
            Ok(KeyState {
                versions: self.read_monotonic(key).await?,
                hashed_bytes: 0,
            })
        })
    }

    /// Reports the store's writes, whichever process took them. Never returns.
    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()>;

    /// Stores a write W times.
    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>>;

    /// Stores writes to distinct keys concurrently, and returns their results in order.
    fn write_all<'a>(&'a self, writes: Vec<&'a Write>) -> BoxFuture<'a, Vec<ApiResult<Written>>> {
        Box::pin(join_all(writes.into_iter().map(|write| self.write(write))))
    }

    /// Applies one or more increments of one key and quorum, in order and in one write.
    fn increment_all<'a>(&'a self, increments: &'a [Increment]) -> BoxFuture<'a, Counts> {
        Box::pin(async move {
            let update = Update::increments(increments.to_vec());
            Ok(run_update(self, update).await?.into_counts())
        })
    }

    /// Moves a value's deadline and returns the new one, or `None` if the key is missing.
    fn renew<'a>(&'a self, touch: &'a Touch) -> BoxFuture<'a, ApiResult<Option<u64>>> {
        Box::pin(async move {
            let update = Update::touch(touch.clone());
            Ok(run_update(self, update).await?.expires_at())
        })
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

    /// Returns the time by which the store expires `key`, whatever this machine's clock says.
    fn unix_millis(&self, key: &[u8]) -> u64;

    /// Returns whether a key can hold several concurrent values.
    fn keeps_siblings(&self) -> bool;

    /// Returns whether the store may hold all writes for seconds while it serves reads. Reads must
    /// then not queue for the same slots as writes.
    fn may_pause_writes(&self) -> bool {
        false
    }

    /// Returns the shard that has `key` at the moment.
    fn shard_of(&self, _key: &[u8]) -> Shard {
        WHOLE_STORE
    }

    fn estimated_keys(&self) -> u64;

    /// Checks that every key can be read and written.
    fn check_ready(&self) -> ApiResult<()>;

    /// Returns the state of the store's own limits.
    fn usage(&self) -> Vec<Usage>;
}

/// What a watch needs to know of a key.
pub struct KeyState {
    /// Their entity tag and deadlines. The values may be incomplete.
    pub versions: Versions,
    /// How much the store had to hash to tell the entity tag.
    pub(crate) hashed_bytes: usize,
}

/// The result of each increment of a group, unless the whole group has failed.
pub(crate) type Counts = ApiResult<Vec<ApiResult<Counted>>>;

/// Carries an update's operations to `store`, and returns it once it has finished.
async fn run_update(store: &(impl Backend + ?Sized), mut update: Update) -> ApiResult<Update> {
    while let Some(operation) = update.operation() {
        match operation {
            Operation::Read(key, quorum) => update.on_read(&store.read(key, *quorum).await?)?,
            Operation::Write(write) => update.on_write(store.write(write).await)?,
        }
    }
    Ok(update)
}

/// Receives the writes that a store reports.
pub(crate) type WriteReport<'a> = &'a (dyn Fn(Writes) + Sync);

/// Keys and their sizes in bytes.
pub(crate) type KeySizes = BTreeMap<Vec<u8>, u64>;

/// Returns the size of the largest value among `writes`.
pub fn largest_value<'a>(writes: impl IntoIterator<Item = &'a Write>) -> usize {
    let objects = writes.into_iter().flat_map(|write| &write.object);
    objects.map(|object| object.bytes.len()).max().unwrap_or(0)
}

impl dyn Backend {
    /// Returns how many of `operations` count as one towards the scheduler's concurrency limit. This is
    /// 1 if any is a read, because each read goes to its coordinator as a separate request.
    pub fn operations_per_slot(&self, operations: &[&Operation]) -> usize {
        let writes = operations.iter().map(|operation| match operation {
            Operation::Write(write) => Some(write),
            Operation::Read(..) => None,
        });
        let writes: Option<Vec<_>> = writes.collect();
        writes.map_or(1, |writes| self.writes_per_slot(largest_value(writes)))
    }

    pub async fn execute(&self, operation: &Operation) -> ApiResult<Reply> {
        match operation {
            Operation::Read(key, quorum) => self.read(key, *quorum).await.map(Reply::from),
            Operation::Write(write) => self.write(write).await.map(Reply::from),
        }
    }
}
