//! A handle of a store that is chosen at run time.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::tasks::BoxFuture;
use super::{
    Bytes, Entry, ListOptions, MaybeSend, MaybeSync, Operation, Outcome, Page, Result, Session,
    Store, Versions, Watch,
};
#[cfg(target_arch = "wasm32")]
use super::{Code, Error, UpdateOptions, operation::copy};

/// Any [`Store`], as one type. It equals only its clones, so it can be a property or a context of a Yew
/// component.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::{AnyStore, Store};
///
/// # async fn example() -> ringlab::kv::Result<()> {
/// let store = AnyStore::new(ringlab::Cluster::builder().node("a").build()?.into_shared());
/// store.put("user:42", "ada").await?;
/// assert_eq!(store, store.clone());
/// # Ok(())
/// # }
/// ```
pub struct AnyStore {
    /// Each clone has its own, because a store may take its clones for separate clients.
    store: Box<dyn DynStore>,
    identity: Arc<()>,
}

/// The methods that a store must or may implement, in a form that `dyn` allows.
trait DynStore: MaybeSend + MaybeSync {
    fn clone_box(&self) -> Box<dyn DynStore>;
    fn dyn_execute(&self, operation: Operation) -> BoxFuture<'_, Result<Outcome>>;
    fn dyn_list_page(&self, options: ListOptions) -> BoxFuture<'_, Result<Page>>;
    fn dyn_changed<'a>(
        &'a self,
        key: &'a [u8],
        after: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Option<Versions>>>;
    fn dyn_now(&self) -> SystemTime;
    fn dyn_sleep(&self, duration: Duration) -> BoxFuture<'_, ()>;
    fn dyn_session(&self) -> &Session;
    fn dyn_get<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, Result<Option<Bytes>>>;
    fn dyn_list<'a>(&'a self, prefix: &'a [u8]) -> BoxFuture<'a, Result<Vec<Bytes>>>;
    fn dyn_watch(&self, key: &[u8]) -> Watch<Versions>;
    fn dyn_watch_entries(&self, range: ListOptions) -> Watch<Vec<Entry>>;
    fn dyn_execute_all(&self, operations: Vec<Operation>) -> BoxFuture<'_, Vec<Result<Outcome>>>;
    fn dyn_back_off(&self, limit: Duration) -> BoxFuture<'_, ()>;
    #[cfg(target_arch = "wasm32")]
    fn dyn_update<'a>(
        &'a self,
        key: &'a [u8],
        change: &'a mut dyn FnMut(Option<Bytes>) -> Result<Option<Bytes>>,
        options: UpdateOptions,
    ) -> BoxFuture<'a, Result<Option<Bytes>>>;
}

impl AnyStore {
    /// Hides the type of `store`.
    pub fn new(store: impl Store) -> Self {
        Self {
            store: Box::new(store),
            identity: Arc::new(()),
        }
    }
}

impl Clone for AnyStore {
    fn clone(&self) -> Self {
        Self {
            store: self.store.clone_box(),
            identity: self.identity.clone(),
        }
    }
}

impl PartialEq for AnyStore {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.identity, &other.identity)
    }
}

impl Eq for AnyStore {}

impl fmt::Debug for AnyStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AnyStore").finish_non_exhaustive()
    }
}

impl Store for AnyStore {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        self.store.dyn_execute(operation).await
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        self.store.dyn_list_page(options).await
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        self.store.dyn_changed(key, after).await
    }

    fn now(&self) -> SystemTime {
        self.store.dyn_now()
    }

    async fn sleep(&self, duration: Duration) {
        self.store.dyn_sleep(duration).await;
    }

    fn session(&self) -> &Session {
        self.store.dyn_session()
    }

    async fn get(&self, key: impl AsRef<[u8]> + MaybeSend) -> Result<Option<Bytes>> {
        self.store.dyn_get(key.as_ref()).await
    }

    async fn list(&self, prefix: impl AsRef<[u8]> + MaybeSend) -> Result<Vec<Bytes>> {
        self.store.dyn_list(prefix.as_ref()).await
    }

    fn watch(&self, key: impl AsRef<[u8]>) -> Watch<Versions> {
        self.store.dyn_watch(key.as_ref())
    }

    fn watch_entries(&self, range: impl Into<ListOptions>) -> Watch<Vec<Entry>> {
        self.store.dyn_watch_entries(range.into())
    }

    async fn execute_all(&self, operations: Vec<Operation>) -> Vec<Result<Outcome>> {
        self.store.dyn_execute_all(operations).await
    }

    async fn back_off(&self, limit: Duration) {
        self.store.dyn_back_off(limit).await;
    }

    /// Natively, the future could not keep an `E` and still be `Send`.
    #[cfg(target_arch = "wasm32")]
    async fn try_update_with<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]>,
        mut change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E>,
        options: UpdateOptions,
    ) -> Result<Option<Bytes>, E> {
        let mut failure = None;
        let mut change = |old| {
            failure = None;
            change(old).map(|new| new.map(copy)).map_err(|error| {
                failure = Some(error);
                Error::new(Code::Aborted, "the update's function has failed")
            })
        };
        let updated = self.store.dyn_update(key.as_ref(), &mut change, options);
        let updated = updated.await;
        updated.map_err(|error| failure.unwrap_or_else(|| error.into()))
    }
}

impl<S: Store> DynStore for S {
    fn clone_box(&self) -> Box<dyn DynStore> {
        Box::new(self.clone())
    }

    fn dyn_execute(&self, operation: Operation) -> BoxFuture<'_, Result<Outcome>> {
        Box::pin(self.execute(operation))
    }

    fn dyn_list_page(&self, options: ListOptions) -> BoxFuture<'_, Result<Page>> {
        Box::pin(self.list_page(options))
    }

    fn dyn_changed<'a>(
        &'a self,
        key: &'a [u8],
        after: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Option<Versions>>> {
        Box::pin(self.changed(key, after))
    }

    fn dyn_now(&self) -> SystemTime {
        self.now()
    }

    fn dyn_sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.sleep(duration))
    }

    fn dyn_session(&self) -> &Session {
        self.session()
    }

    fn dyn_get<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, Result<Option<Bytes>>> {
        Box::pin(self.get(key))
    }

    fn dyn_list<'a>(&'a self, prefix: &'a [u8]) -> BoxFuture<'a, Result<Vec<Bytes>>> {
        Box::pin(self.list(prefix))
    }

    fn dyn_watch(&self, key: &[u8]) -> Watch<Versions> {
        self.watch(key)
    }

    fn dyn_watch_entries(&self, range: ListOptions) -> Watch<Vec<Entry>> {
        self.watch_entries(range)
    }

    fn dyn_execute_all(&self, operations: Vec<Operation>) -> BoxFuture<'_, Vec<Result<Outcome>>> {
        Box::pin(self.execute_all(operations))
    }

    fn dyn_back_off(&self, limit: Duration) -> BoxFuture<'_, ()> {
        Box::pin(self.back_off(limit))
    }

    #[cfg(target_arch = "wasm32")]
    fn dyn_update<'a>(
        &'a self,
        key: &'a [u8],
        change: &'a mut dyn FnMut(Option<Bytes>) -> Result<Option<Bytes>>,
        options: UpdateOptions,
    ) -> BoxFuture<'a, Result<Option<Bytes>>> {
        Box::pin(self.try_update_with(key, change, options))
    }
}
