//! The interface that an application is written against.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[cfg(feature = "serde")]
use super::Json;
use super::live_list::{self, ListSource};
use super::operation::copy;
use super::watch::KeySource;
use super::{
    Bytes, Count, Entry, Error, IncrementOptions, ListOptions, MaybeSend, MaybeSync, Operation,
    Outcome, Page, ReadOptions, Result, Session, TouchOptions, UpdateOptions, Versions, Watch,
    WriteOptions, Written, batch, update,
};
use crate::limits;
use crate::ring::hash::token;

/// A handle of a key-value store. Code that is generic over it runs unchanged on each of these:
///
/// | Store | Keeps the keys |
/// |---|---|
/// | `SharedCluster` | in memory, also on wasm32 |
/// | `Database`, in the crate `ringlab-db` | on disk, or in Valkey |
/// | `Client`, in the crate `ringlab-client` | in a server |
/// | those of the crate `ringlab-browser` | in a browser's storage, or in a server |
/// | a client of `simulate`, in the crate `ringlab-sim` | in a simulated cluster with faults |
/// | [`AnyStore`](super::AnyStore) | in whichever of them it is given at run time |
///
/// Clones share the store. Natively, the futures are `Send`. On wasm32 they need not be, and neither need
/// your closures.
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
/// A method fails if an argument is invalid or beyond a [limit](super), or if the store is unavailable.
/// Check [`may_be_stored`](Error::may_be_stored) before you repeat a write.
///
/// # Implementing it
///
/// The six required methods carry everything else. This wrapper makes any store read-only:
///
/// ```
/// # use ringlab_core as ringlab;
/// use std::time::{Duration, SystemTime};
/// use ringlab::kv::{Code, Error, ListOptions, Operation, Outcome, Page, Result, Session, Store, Versions};
///
/// #[derive(Clone)]
/// struct ReadOnly<S>(S);
///
/// impl<S: Store> Store for ReadOnly<S> {
///     async fn execute(&self, operation: Operation) -> Result<Outcome> {
///         if operation.is_write() {
///             return Err(Error::new(Code::Forbidden, "this handle only reads"));
///         }
///         self.0.execute(operation).await
///     }
///     async fn list_page(&self, options: ListOptions) -> Result<Page> {
///         self.0.list_page(options).await
///     }
///     async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
///         self.0.changed(key, after).await
///     }
///     fn now(&self) -> SystemTime {
///         self.0.now()
///     }
///     async fn sleep(&self, duration: Duration) {
///         self.0.sleep(duration).await;
///     }
///     fn session(&self) -> &Session {
///         self.0.session()
///     }
/// }
/// ```
///
/// A store that can do better may also override `get`, `list`, `watch`, `watch_entries`, `execute_all` and
/// `back_off`, and on wasm32 `try_update_with`. An [`AnyStore`](super::AnyStore) passes on only those.
pub trait Store: Clone + MaybeSend + MaybeSync + 'static {
    /// Carries out one operation. Applications call [`Self::put`] and the like instead, which also check the
    /// sizes, and tell the handle's watches.
    fn execute(&self, operation: Operation) -> impl Future<Output = Result<Outcome>> + MaybeSend;

    /// Returns one page of keys with their values. [`ListOptions`] has an example.
    fn list_page(&self, options: ListOptions) -> impl Future<Output = Result<Page>> + MaybeSend;

    /// Makes one long poll, for [`Self::watch`]. Returns the key's versions once its [state](Versions::state)
    /// is not `after`, or `None` if the store stops waiting first.
    ///
    /// The result must come from a read that began during this call, and never be older than an earlier one.
    fn changed(
        &self,
        key: &[u8],
        after: Option<&str>,
    ) -> impl Future<Output = Result<Option<Versions>>> + MaybeSend;

    /// Returns the time on the store's clock, which is virtual under `simulate`.
    fn now(&self) -> SystemTime;

    /// Waits for `duration` on the store's clock.
    fn sleep(&self, duration: Duration) -> impl Future<Output = ()> + MaybeSend;

    /// Returns the state that the provided methods keep for this handle.
    fn session(&self) -> &Session;

    /// Returns a key's value, or `None` if it is missing or has expired. Fails if it has siblings.
    fn get(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
    ) -> impl Future<Output = Result<Option<Bytes>>> + MaybeSend {
        async move { self.read(key).await?.value() }
    }

    /// Returns all of a key's values with their metadata, and what a later write needs to replace
    /// them [safely](super#concurrent-writers).
    fn read(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
    ) -> impl Future<Output = Result<Versions>> + MaybeSend {
        self.read_with(key, ReadOptions::new())
    }

    /// Like [`Self::read`], with another R or other [options](ReadOptions).
    fn read_with(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        options: ReadOptions,
    ) -> impl Future<Output = Result<Versions>> + MaybeSend {
        async move {
            check_sizes(self, key.as_ref(), &[]).await?;
            let key = copy(key);
            let get = Operation::Get { key, options };
            self.execute(get).await?.into_versions()
        }
    }

    /// Stores a value in place of whatever the key holds.
    fn put(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        value: impl AsRef<[u8]> + MaybeSend,
    ) -> impl Future<Output = Result<Written>> + MaybeSend {
        self.put_with(key, value, WriteOptions::new())
    }

    /// Like [`Self::put`], with an expiry, a condition, a context or other [options](WriteOptions).
    fn put_with(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        value: impl AsRef<[u8]> + MaybeSend,
        options: WriteOptions,
    ) -> impl Future<Output = Result<Written>> + MaybeSend {
        async move {
            check_sizes(self, key.as_ref(), value.as_ref()).await?;
            let put = Operation::put_with(key, value, options);
            write(self, put).await?.into_written()
        }
    }

    /// Deletes a key. It is no error if the key is missing.
    fn delete(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
    ) -> impl Future<Output = Result<Written>> + MaybeSend {
        self.delete_with(key, WriteOptions::new())
    }

    /// Like [`Self::delete`], with a condition, a context or other quorums.
    fn delete_with(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        options: WriteOptions,
    ) -> impl Future<Output = Result<Written>> + MaybeSend {
        async move {
            check_sizes(self, key.as_ref(), &[]).await?;
            let key = copy(key);
            let delete = Operation::Delete { key, options };
            write(self, delete).await?.into_written()
        }
    }

    /// Replaces a key's value with what `change` makes of it, without losing a concurrent write.
    /// Returns the new value. In both directions, `None` stands for a missing key.
    ///
    /// This reads the key, and writes on the condition that it is unchanged. If another writer was
    /// faster, it [backs off](Self::back_off) and starts again, so `change` may run several times. The
    /// updates of one handle and its clones take turns.
    ///
    /// The new value keeps the deadline and the content type of the old one. If the two are equal, nothing
    /// is written, but the update still succeeds only once a quorum has that value.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::get`] and a conditional [`Self::put_with`], or with
    /// [`Contention`](super::Code::Contention) after losing 100 times. A write that
    /// [may be stored](Error::may_be_stored) is never repeated, because that could apply `change` twice.
    fn update<V: AsRef<[u8]>>(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        change: impl FnMut(Option<Bytes>) -> Option<V> + MaybeSend,
    ) -> impl Future<Output = Result<Option<Bytes>>> + MaybeSend {
        self.update_with(key, change, UpdateOptions::new())
    }

    /// Like [`Self::update`], with a lifetime or other [options](UpdateOptions).
    fn update_with<V: AsRef<[u8]>>(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        mut change: impl FnMut(Option<Bytes>) -> Option<V> + MaybeSend,
        options: UpdateOptions,
    ) -> impl Future<Output = Result<Option<Bytes>>> + MaybeSend {
        self.try_update_with(key, move |old| Ok(change(old)), options)
    }

    /// Like [`Self::update`], but an error of `change` ends the call and leaves the key as it is.
    fn try_update<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + MaybeSend,
    ) -> impl Future<Output = Result<Option<Bytes>, E>> + MaybeSend {
        self.try_update_with(key, change, UpdateOptions::new())
    }

    /// Like [`Self::try_update`], with a lifetime or other [options](UpdateOptions).
    fn try_update_with<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + MaybeSend,
        options: UpdateOptions,
    ) -> impl Future<Output = Result<Option<Bytes>, E>> + MaybeSend {
        update::run(self, key, change, options)
    }

    /// Returns all keys that start with `prefix`, in byte order.
    fn list(
        &self,
        prefix: impl AsRef<[u8]> + MaybeSend,
    ) -> impl Future<Output = Result<Vec<Bytes>>> + MaybeSend {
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

    /// Returns all keys and values of a range, which is a prefix such as `"user:"`, or [`ListOptions`].
    /// This is no snapshot, but every key that exists throughout the call appears once.
    fn entries(
        &self,
        range: impl Into<ListOptions>,
    ) -> impl Future<Output = Result<Vec<Entry>>> + MaybeSend {
        live_list::read_all(self, range.into())
    }

    /// Atomically adds `by` to a counter, and returns the sum. A counter is stored as a decimal
    /// integer, a missing key counts as 0, and the value keeps its deadline.
    fn increment(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        by: i64,
    ) -> impl Future<Output = Result<i64>> + MaybeSend {
        async move {
            let count = self.increment_with(key, by, IncrementOptions::new());
            Ok(count.await?.value)
        }
    }

    /// Like [`Self::increment`], but can make a new counter expire, and also returns the deadline.
    fn increment_with(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        by: i64,
        options: IncrementOptions,
    ) -> impl Future<Output = Result<Count>> + MaybeSend {
        async move {
            check_sizes(self, key.as_ref(), &[]).await?;
            let key = copy(key);
            let increment = Operation::Increment { key, by, options };
            write(self, increment).await?.into_count()
        }
    }

    /// Makes a key's value expire after `ttl`, rounded up to whole seconds, without changing the value.
    /// Returns the new deadline, or `None` if the key is missing.
    fn touch(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        ttl: Duration,
    ) -> impl Future<Output = Result<Option<SystemTime>>> + MaybeSend {
        self.touch_with(key, ttl, TouchOptions::new())
    }

    /// Like [`Self::touch`], with other quorums.
    fn touch_with(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        ttl: Duration,
        options: TouchOptions,
    ) -> impl Future<Output = Result<Option<SystemTime>>> + MaybeSend {
        async move {
            check_sizes(self, key.as_ref(), &[]).await?;
            let key = copy(key);
            let touch = Operation::Touch { key, ttl, options };
            write(self, touch).await?.into_deadline()
        }
    }

    /// Runs any number of gets, puts and deletes, and returns the result of each, in order.
    ///
    /// A batch is not atomic, so check every result. The operations on one key run in order, even after one
    /// has failed.
    fn batch(
        &self,
        operations: impl IntoIterator<Item = Operation>,
    ) -> impl Future<Output = Vec<Result<Outcome>>> + MaybeSend {
        batch::run(self, Vec::from_iter(operations))
    }

    /// Follows a key's states. None is older than the one before it.
    ///
    /// Nor is any older than a write that this handle has begun, so a text field can show what it saves.
    /// The watch pauses while such writes leave no gap for a read.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// # async fn example(store: impl ringlab::kv::Store) -> ringlab::kv::Result<()> {
    /// let mut theme = store.watch("theme");
    /// while let Some(state) = theme.next().await {
    ///     println!("{:?}", state?.value()?);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    fn watch(&self, key: impl AsRef<[u8]>) -> Watch<Versions> {
        Watch::of(KeySource::new(self, copy(key)))
    }

    /// Returns a *live list*: what [`Self::entries`] would, at once and after each change.
    ///
    /// Most stores read the whole range once a second, and after each write through this handle or a clone,
    /// so give a long one a [limit](ListOptions::limit). While this handle's writes of a key leave no gap for
    /// a read, the list has the latest of their values, with the entity tag `"pending"`, which matches nothing.
    fn watch_entries(&self, range: impl Into<ListOptions>) -> Watch<Vec<Entry>> {
        Watch::of(ListSource::new(self, range.into()))
    }

    /// Reads and writes values of the type `T`, as JSON. This needs the feature `serde`.
    #[cfg(feature = "serde")]
    fn json<T>(&self) -> Json<'_, Self, T> {
        Json::new(self)
    }

    /// Carries out the valid operations of a [batch](Self::batch), and returns one result for each. By default
    /// it executes up to 64 at once.
    fn execute_all(
        &self,
        operations: Vec<Operation>,
    ) -> impl Future<Output = Vec<Result<Outcome>>> + MaybeSend {
        batch::execute_in_groups(self, operations)
    }

    /// Waits for a random time of at most `limit` on the store's clock, so that writers that have
    /// collided do not collide again. By default, that time is a hash of the clock.
    fn back_off(&self, limit: Duration) -> impl Future<Output = ()> + MaybeSend {
        async move {
            let now = self.now().duration_since(UNIX_EPOCH).unwrap_or_default();
            let random = token(&now.as_nanos().to_le_bytes()).0 % 1024;
            self.sleep(limit / 1024 * random as u32).await;
        }
    }
}

/// Refuses a key or a value that is beyond its limit, before it is copied.
pub(super) async fn check_sizes(store: &impl Store, key: &[u8], value: &[u8]) -> Result<()> {
    let Err(exceeded) = limits::check_key(key).and_then(|()| limits::check_value(value)) else {
        return Ok(());
    };
    // Under `simulate`, a loop that repeats an invalid call must reach a limit too.
    store.sleep(Duration::ZERO).await;
    Err(exceeded.into())
}

/// Executes a write, and lets the handle's watches know of it.
async fn write(store: &impl Store, operation: Operation) -> Result<Outcome> {
    let mut writing = store.session().begin(std::slice::from_ref(&operation));
    let outcome = store.execute(operation).await;
    writing.is_stored = outcome.is_ok();
    outcome
}
