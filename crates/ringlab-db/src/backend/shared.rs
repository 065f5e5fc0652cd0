//! A store as its users share it, so that one busy key cannot stall the others.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use ringlab_core::internal::api::{
    Change, Counted, Increment, Page, Quorum, REQUESTS_MAX, Scan, Touch, Update, Versions, Write,
    Written,
};
use ringlab_core::ring::hash::token;

use super::updates::Updates;
use super::{Backend, Counts, KeyLimit, KeySizes, KeyState, Refusals, Shard, Usage, WriteReport};
use crate::api_error::{ApiError, ApiResult};

/// Maximum number of one key's reads and writes in the store at once.
const KEY_OPERATIONS_MAX: usize = REQUESTS_MAX / 4;
/// How long a write waits for its turn on a store that may pause writes. It outlasts a gateway's wait for
/// a replica that has gone.
const PAUSED_WRITE_WAIT_MAX: Duration = Duration::from_secs(8);

/// A [`Backend`] that limits each key's operations in progress, and combines those that would
/// otherwise run one at a time.
pub struct Shared {
    store: Arc<dyn Backend>,
    operations: KeyLimit,
    /// Takes the place of `operations` for writes, if the store may pause them.
    writes: Option<KeyLimit>,
    updates: Arc<Updates>,
    /// The increments and touches that lost every attempt against other writes.
    contended: Refusals,
}

impl Shared {
    pub fn new(store: Arc<dyn Backend>) -> Arc<Self> {
        let message = "earlier requests for this key have not finished; try again later";
        let limit = |name| KeyLimit::new(name, KEY_OPERATIONS_MAX, message);
        Arc::new(Self {
            updates: Updates::new(store.clone()),
            operations: limit("key_operations"),
            writes: (store.may_pause_writes())
                .then(|| limit("key_writes").waiting(PAUSED_WRITE_WAIT_MAX)),
            store,
            contended: Refusals::default(),
        })
    }

    /// Does [`Backend::read`] without boxing the future.
    pub async fn read_key(&self, key: &[u8], quorum: Quorum) -> ApiResult<Versions> {
        let _slot = self.operations.wait(token(key)).await?;
        self.store.read(key, quorum).await
    }

    /// Does [`Backend::write`] without boxing the future.
    pub async fn write_key(&self, write: &Write) -> ApiResult<Written> {
        let limit = self.writes.as_ref().unwrap_or(&self.operations);
        let _slot = limit.wait(token(&write.key)).await?;
        self.store.write(write).await
    }

    /// Adds to a counter, in one write with the other increments that wait for it.
    pub async fn increment(&self, increment: Increment) -> ApiResult<Counted> {
        let counted = self.updates.submit(increment.into()).await;
        counted.inspect_err(|error| self.count_if_contended(error))
    }

    /// Moves a value's deadline and returns the new one, or `None` if the key is missing.
    pub async fn touch(&self, touch: Touch) -> ApiResult<Option<u64>> {
        let touched = self.updates.submit(Change::Touch(touch)).await;
        let deadline = touched.map(|touched| touched.expires_at);
        deadline.inspect_err(|error| self.count_if_contended(error))
    }

    fn count_if_contended(&self, error: &ApiError) {
        if *error == Update::contended() {
            self.contended.count();
        }
    }
}

impl Backend for Shared {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(self.read_key(key, quorum))
    }

    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(self.write_key(write))
    }

    fn usage(&self) -> Vec<Usage> {
        let mut usage = self.store.usage();
        usage.push(self.operations.usage());
        usage.extend(self.writes.as_ref().map(KeyLimit::usage));
        let attempts = Update::ATTEMPTS_MAX as usize;
        usage.push(self.contended.usage("key_attempts", None, attempts));
        usage
    }

    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        self.store.read_monotonic(key)
    }

    fn read_confirmed<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        self.store.read_confirmed(key)
    }

    fn read_state<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<KeyState>> {
        self.store.read_state(key)
    }

    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()> {
        self.store.follow_writes(report)
    }

    fn write_all<'a>(&'a self, writes: Vec<&'a Write>) -> BoxFuture<'a, Vec<ApiResult<Written>>> {
        self.store.write_all(writes)
    }

    fn increment_all<'a>(&'a self, increments: &'a [Increment]) -> BoxFuture<'a, Counts> {
        self.store.increment_all(increments)
    }

    fn renew<'a>(&'a self, touch: &'a Touch) -> BoxFuture<'a, ApiResult<Option<u64>>> {
        self.store.renew(touch)
    }

    fn writes_per_slot(&self, value_bytes: usize) -> usize {
        self.store.writes_per_slot(value_bytes)
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        self.store.scan(scan)
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        self.store.sample(limit)
    }

    fn unix_millis(&self, key: &[u8]) -> u64 {
        self.store.unix_millis(key)
    }

    fn keeps_siblings(&self) -> bool {
        self.store.keeps_siblings()
    }

    fn may_pause_writes(&self) -> bool {
        self.store.may_pause_writes()
    }

    fn shard_of(&self, key: &[u8]) -> Shard {
        self.store.shard_of(key)
    }

    fn estimated_keys(&self) -> u64 {
        self.store.estimated_keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        self.store.check_ready()
    }
}
