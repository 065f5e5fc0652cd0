//! The interface that an application is written against.

use std::time::{Duration, SystemTime};

use super::{
    Bytes, Count, Error, IncrementOptions, ListOptions, Page, ReadOptions, Result, TouchOptions,
    Versions, WriteOptions, Written, update,
};

/// A handle of a key-value store. Code that is generic over it runs unchanged on each of these:
///
/// | Store | Keeps the keys |
/// |---|---|
/// | [`SharedCluster`](crate::cluster::SharedCluster) | in memory, also on wasm32 |
/// | `Database`, in the crate `ringlab-db` | on disk, or in Valkey |
/// | a client of `simulate`, in the crate `ringlab-sim` | in a simulated cluster with faults |
///
/// Clones share the store. The futures are `Send`, and need no particular runtime.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::{self, Store};
///
/// async fn add_to_cart(store: &impl Store, item: &str) -> kv::Result<()> {
///     let append = |cart: Option<kv::Bytes>| {
///         Some([&cart.unwrap_or_default(), item.as_bytes(), b"\n"].concat())
///     };
///     store.update("cart", append).await?;
///     Ok(())
/// }
/// ```
///
/// # Errors
///
/// A method fails like the one of [`Cluster`](crate::Cluster) with the same name. Check
/// [`may_be_stored`](Error::may_be_stored) before you repeat a write.
pub trait Store: Clone + Send + Sync + 'static {
    /// Returns a key's value, or `None` if it is missing or has expired. Fails if it has siblings.
    fn get(
        &self,
        key: impl AsRef<[u8]> + Send,
    ) -> impl Future<Output = Result<Option<Bytes>>> + Send {
        async move { self.read(key).await?.value() }
    }

    /// Returns all of a key's values with their metadata, and what a later write needs to replace
    /// them [safely](super#concurrent-writers).
    fn read(&self, key: impl AsRef<[u8]> + Send) -> impl Future<Output = Result<Versions>> + Send {
        self.read_with(key, ReadOptions::new())
    }

    /// Like [`Self::read`], with another R.
    fn read_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: ReadOptions,
    ) -> impl Future<Output = Result<Versions>> + Send;

    /// Stores a value in place of whatever the key holds.
    fn put(
        &self,
        key: impl AsRef<[u8]> + Send,
        value: impl AsRef<[u8]> + Send,
    ) -> impl Future<Output = Result<Written>> + Send {
        self.put_with(key, value, WriteOptions::new())
    }

    /// Like [`Self::put`], with an expiry, a condition, a context or other [options](WriteOptions).
    fn put_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        value: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> impl Future<Output = Result<Written>> + Send;

    /// Deletes a key. It is no error if the key is missing.
    fn delete(&self, key: impl AsRef<[u8]> + Send) -> impl Future<Output = Result<Written>> + Send {
        self.delete_with(key, WriteOptions::new())
    }

    /// Like [`Self::delete`], with a condition, a context or other quorums.
    fn delete_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> impl Future<Output = Result<Written>> + Send;

    /// Replaces a key's value with what `change` makes of it, without losing a concurrent write.
    /// Returns the new value. In both directions, `None` stands for a missing key.
    ///
    /// This reads the key, and writes on the condition that it is unchanged. If another writer was
    /// faster, it [backs off](Self::back_off) and starts again, so `change` may run several times. The
    /// new value keeps the deadline and the content type of the old one. If the two are equal, nothing
    /// is written.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::get`] and a conditional [`Self::put_with`], or with
    /// [`Overloaded`](super::Code::Overloaded) after losing 100 times. A write that
    /// [may be stored](Error::may_be_stored) is never repeated, because that could apply `change` twice.
    fn update<V: AsRef<[u8]>>(
        &self,
        key: impl AsRef<[u8]> + Send,
        mut change: impl FnMut(Option<Bytes>) -> Option<V> + Send,
    ) -> impl Future<Output = Result<Option<Bytes>>> + Send {
        self.try_update(key, move |old| Ok(change(old)))
    }

    /// Like [`Self::update`], but an error of `change` ends the call and leaves the key as it is.
    fn try_update<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]> + Send,
        change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + Send,
    ) -> impl Future<Output = Result<Option<Bytes>, E>> + Send {
        update::run(self, key, change)
    }

    /// Returns all keys that start with `prefix`, in byte order.
    fn list(
        &self,
        prefix: impl AsRef<[u8]> + Send,
    ) -> impl Future<Output = Result<Vec<Bytes>>> + Send {
        async move {
            let mut options = ListOptions::new().prefix(prefix);
            let mut keys = Vec::new();
            loop {
                let page = self.list_page(options.clone()).await?;
                keys.extend(page.entries.into_iter().map(|entry| entry.key));
                match page.cursor {
                    Some(cursor) => options = options.cursor(cursor),
                    None => return Ok(keys),
                }
            }
        }
    }

    /// Returns one page of keys with their values. [`ListOptions`] has an example.
    fn list_page(&self, options: ListOptions) -> impl Future<Output = Result<Page>> + Send;

    /// Atomically adds `by` to a counter, and returns the sum. A counter is stored as a decimal
    /// integer, a missing key counts as 0, and the value keeps its deadline.
    fn increment(
        &self,
        key: impl AsRef<[u8]> + Send,
        by: i64,
    ) -> impl Future<Output = Result<i64>> + Send {
        async move {
            let count = self.increment_with(key, by, IncrementOptions::new());
            Ok(count.await?.value)
        }
    }

    /// Like [`Self::increment`], but can make a new counter expire, and also returns the deadline.
    fn increment_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        by: i64,
        options: IncrementOptions,
    ) -> impl Future<Output = Result<Count>> + Send;

    /// Makes a key's value expire after `ttl`, rounded up to whole seconds, without changing the value.
    /// Returns the new deadline, or `None` if the key is missing.
    fn touch(
        &self,
        key: impl AsRef<[u8]> + Send,
        ttl: Duration,
    ) -> impl Future<Output = Result<Option<SystemTime>>> + Send {
        self.touch_with(key, ttl, TouchOptions::new())
    }

    /// Like [`Self::touch`], with other quorums.
    fn touch_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        ttl: Duration,
        options: TouchOptions,
    ) -> impl Future<Output = Result<Option<SystemTime>>> + Send;

    /// Waits for a random time of at most `limit` on the store's clock, so that writers that have
    /// collided do not collide again. [`Self::update`] calls it between attempts.
    fn back_off(&self, limit: Duration) -> impl Future<Output = ()> + Send;
}
