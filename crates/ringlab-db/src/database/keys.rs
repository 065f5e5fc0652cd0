//! A database's reads, writes, listings and counters.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use ringlab_core::internal::api::{self, Deployment, Listing, Operation, Quorum, Reply, Scan};
use ringlab_core::internal::kv::only_value;
use ringlab_core::kv::{
    self, Bytes, IncrementOptions, ListOptions, Outcome, Page, ReadOptions, Store, TouchOptions,
    Versions, WriteOptions, Written, system_time,
};
use ringlab_core::store::model::version::Siblings;

use super::Database;
use super::lifecycle::Open;
use crate::api_error::ApiResult;

/// # Keys
impl Database {
    /// Returns a key's value, or `None` if it is missing or has expired.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read`], or with [`Siblings`](kv::Code::Siblings) if the key has siblings. Those arise
    /// only from writes with a context, and from quorums that need not overlap.
    pub async fn get(&self, key: impl AsRef<[u8]>) -> kv::Result<Option<Bytes>> {
        let key = key.as_ref();
        self.state.pacing.before_get().await;
        if key.len() <= kv::KEY_BYTES_MAX
            && let Some((record, _)) = self.read_directly(key, Quorum::default())
        {
            return only_value(&record);
        }
        let operation = ReadOptions::new().into_operation(key)?;
        Versions::from(self.send(operation).await?).value()
    }

    /// Returns all of a key's values with their metadata, and what a later write needs to replace
    /// them [safely](kv#concurrent-writers).
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid, or the store is unavailable or closed.
    pub async fn read(&self, key: impl AsRef<[u8]>) -> kv::Result<Versions> {
        self.read_with(key, ReadOptions::new()).await
    }

    /// Like [`Self::read`], with another R or other [options](ReadOptions).
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read`], or if R is out of range.
    pub async fn read_with(
        &self,
        key: impl AsRef<[u8]>,
        options: ReadOptions,
    ) -> kv::Result<Versions> {
        let is_confirmed = options.is_confirmed();
        let operation = options.into_operation(key.as_ref())?;
        if is_confirmed {
            let read =
                |open: Arc<Open>| async move { open.backend.read_confirmed(operation.key()).await };
            return Ok(Reply::from(self.state.call(false, read).await?).into());
        }
        self.state.pacing.before_get().await;
        if let Operation::Read(key, quorum) = &operation
            && let Some((record, deployment)) = self.read_directly(key, *quorum)
        {
            return Ok(Reply::from(deployment.versions(key, &record)?).into());
        }
        Ok(self.send(operation).await?.into())
    }

    /// Reads a record on this thread. Returns `None` instead of waiting for a node or failing.
    fn read_directly(&self, key: &[u8], quorum: Quorum) -> Option<(Siblings, Deployment)> {
        let open = self.state.enter().ok()?;
        let cluster = open.store.local_cluster()?;
        let deployment = cluster.deployment();
        let request = deployment.read_request(key, quorum).ok()?;
        Some((cluster.requests().read_directly(request)?, deployment))
    }

    /// Stores a value in place of whatever the key holds.
    ///
    /// # Errors
    ///
    /// Fails if the key or the value exceeds a [limit](kv), or the store is unavailable, full or
    /// closed. Check [`may_be_stored`](kv::Error::may_be_stored) before you repeat the write.
    pub async fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> kv::Result<Written> {
        self.put_with(key, value, WriteOptions::new()).await
    }

    /// Like [`Self::put`], with an expiry, a condition, a context or other [options](WriteOptions).
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], if an option is invalid, or if the condition does not hold.
    pub async fn put_with(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        options: WriteOptions,
    ) -> kv::Result<Written> {
        Store::put_with(self, key.as_ref(), value.as_ref(), options).await
    }

    /// Deletes a key. It is no error if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`].
    pub async fn delete(&self, key: impl AsRef<[u8]>) -> kv::Result<Written> {
        self.delete_with(key, WriteOptions::new()).await
    }

    /// Like [`Self::delete`], with a condition, a context or other quorums.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put_with`]. An expiry or a content type is invalid here.
    pub async fn delete_with(
        &self,
        key: impl AsRef<[u8]>,
        options: WriteOptions,
    ) -> kv::Result<Written> {
        Store::delete_with(self, key.as_ref(), options).await
    }

    /// Returns all keys that start with `prefix`, in byte order. This is no snapshot, but every key
    /// that exists throughout the call appears once. On Valkey, it scans the whole store.
    ///
    /// # Errors
    ///
    /// Fails if a part of the store is unavailable, or it is closed.
    pub async fn list(&self, prefix: impl AsRef<[u8]>) -> kv::Result<Vec<Bytes>> {
        let (mut keys, mut cursor) = (Vec::new(), None);
        loop {
            let listing = ListOptions::key_listing(prefix.as_ref(), cursor)?;
            let entries;
            (entries, cursor) = self.fill(listing).await?.finish();
            keys.extend(entries.into_iter().map(|entry| Bytes::from(entry.key)));
            if cursor.is_none() {
                break;
            }
        }
        // Valkey's scan has no order, and may repeat a key.
        if !keys.is_sorted_by(|key, next| key < next) {
            keys.sort_unstable();
            keys.dedup();
        }
        Ok(keys)
    }

    /// Returns one page of keys with their values. [`ListOptions`] has an example.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::list`], or if an option is invalid.
    pub async fn list_page(&self, options: ListOptions) -> kv::Result<Page> {
        Ok(self.fill(options.into_listing()?).await?.into())
    }

    /// Atomically adds `by` to a counter, and returns the sum. A counter is stored as a decimal
    /// integer, a missing key counts as 0, and the value keeps its deadline.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], with [`NotAnInteger`](kv::Code::NotAnInteger) if the key holds something else, and with
    /// [`Overflow`](kv::Code::Overflow) if the sum's magnitude would reach 2<sup>53</sup>.
    pub async fn increment(&self, key: impl AsRef<[u8]>, by: i64) -> kv::Result<i64> {
        let count = self.increment_with(key, by, IncrementOptions::new());
        Ok(count.await?.value)
    }

    /// Like [`Self::increment`], but can make a new counter expire, and also returns the deadline.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::increment`], or if an option is invalid.
    pub async fn increment_with(
        &self,
        key: impl AsRef<[u8]>,
        by: i64,
        options: IncrementOptions,
    ) -> kv::Result<kv::Count> {
        Store::increment_with(self, key.as_ref(), by, options).await
    }

    /// Makes a key's value expire after `ttl`, rounded up to whole seconds, without changing the value.
    /// Returns the new deadline, or `None` if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`], if `ttl` is out of range, or with [`Conflict`](kv::Code::Conflict) if the key has
    /// siblings.
    pub async fn touch(
        &self,
        key: impl AsRef<[u8]>,
        ttl: Duration,
    ) -> kv::Result<Option<SystemTime>> {
        self.touch_with(key, ttl, TouchOptions::new()).await
    }

    /// Like [`Self::touch`], with other quorums.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::touch`], or if an option is invalid.
    pub async fn touch_with(
        &self,
        key: impl AsRef<[u8]>,
        ttl: Duration,
        options: TouchOptions,
    ) -> kv::Result<Option<SystemTime>> {
        Store::touch_with(self, key.as_ref(), ttl, options).await
    }

    pub(super) async fn run(&self, operation: kv::Operation) -> kv::Result<Outcome> {
        let write = match operation {
            kv::Operation::Get { key, options } => {
                return self.read_with(key, options).await.map(Outcome::Read);
            }
            kv::Operation::Increment { key, by, options } => {
                let increment = options.into_increment(&key, by)?;
                let count = |open: Arc<Open>| async move { open.shared.increment(increment).await };
                return Ok(Outcome::Counted(self.state.call(true, count).await?.into()));
            }
            kv::Operation::Touch { key, ttl, options } => {
                let touch = options.into_touch(&key, ttl)?;
                let renew = |open: Arc<Open>| async move { open.shared.touch(touch).await };
                let deadline = self.state.call(true, renew).await?;
                return Ok(Outcome::Touched(deadline.and_then(system_time)));
            }
            write => write.into_plain()?,
        };
        Ok(Outcome::Written(self.send(write).await?.into()))
    }

    async fn send(&self, operation: Operation) -> kv::Result<Reply> {
        let is_write = matches!(operation, Operation::Write(_));
        let execute = |open: Arc<Open>| async move {
            open.scheduler.note_single_request(Instant::now());
            let reply = open.backend.execute(&operation).await;
            reply.map_err(|error| match open.store.local_cluster() {
                Some(cluster) => cluster.diagnosis().suggest_quorum(error, &operation),
                None => error,
            })
        };
        Ok(self.state.call(is_write, execute).await?)
    }

    /// Scans pages until the response is complete.
    async fn fill(&self, mut listing: Listing) -> ApiResult<Listing> {
        loop {
            self.state.pacing.before_page().await;
            let Some(page) = self.list_directly(listing.scan()) else {
                break;
            };
            if !listing.add(page) {
                return Ok(listing);
            }
        }
        let fill = |open: Arc<Open>| async move {
            loop {
                let page = open.backend.scan(listing.scan()).await?;
                if !listing.add(page) {
                    return Ok(listing);
                }
            }
        };
        self.state.call(false, fill).await
    }

    /// Reads a page on this thread. Returns `None` instead of waiting for a node or failing.
    fn list_directly(&self, scan: &Scan) -> Option<api::Page> {
        let open = self.state.enter().ok()?;
        open.store.local_cluster()?.scans().list_directly(scan)
    }
}
