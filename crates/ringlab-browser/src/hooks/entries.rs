//! The hook of a live list.

use std::fmt;
use std::rc::Rc;

use futures_util::TryStreamExt;
use ringlab_core::kv::{Bytes, Error, ListOptions, Store};
use serde::Serialize;
use serde::de::DeserializeOwned;
use yew::prelude::*;

use super::live::{Live, Snapshot, use_live};

/// Follows a prefix or another [range](ListOptions), and renders the component again whenever any tab or
/// client changes it. A server is polled once a second.
pub fn use_entries<T: DeserializeOwned + 'static>(
    store: &(impl Store + PartialEq),
    range: impl Into<ListOptions>,
) -> impl Hook<Output = UseEntriesHandle<T>> {
    use_range(store.clone(), range.into())
}

#[hook]
fn use_range<T, S>(store: S, range: ListOptions) -> UseEntriesHandle<T>
where
    T: DeserializeOwned + 'static,
    S: Store + PartialEq,
{
    let (live, snapshot) = use_live(store, range, |store: &S, range: &ListOptions| {
        let states = store.json::<T>().watch_entries(range.clone()).with_errors();
        let row = |(key, value)| (key, Some(Rc::new(value)));
        Box::pin(states.map_ok(move |entries| entries.into_iter().map(row).collect()))
    });
    UseEntriesHandle { live, snapshot }
}

/// A list in one render, from [`use_entries`].
pub struct UseEntriesHandle<T> {
    live: Rc<Live<T>>,
    snapshot: Rc<Snapshot<T>>,
}

impl<T: 'static> UseEntriesHandle<T> {
    /// Returns the keys and their values in the order of the range. There are none while it is loading.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&Bytes, &T)> {
        let rows = self.snapshot.rows.iter().flatten();
        rows.filter_map(|(key, value)| Some((key, value.as_deref()?)))
    }

    /// Returns whether there is neither a state nor an error yet.
    #[must_use]
    pub fn is_loading(&self) -> bool {
        self.snapshot.is_loading()
    }

    /// Returns why the latest edit was not saved, or why the list may be out of date: the store is
    /// unreachable, or one of the values is not a `T`. [`Self::iter`] then keeps the last list.
    #[must_use]
    pub fn error(&self) -> Option<&Error> {
        self.snapshot.error.as_ref()
    }

    /// Saves a key's value with an [update](Store::update). If the key is listed, it shows the value at once,
    /// so a text field loses no letters, however slow the store is.
    pub fn set(&self, key: impl AsRef<[u8]>, value: T)
    where
        T: Serialize,
    {
        self.live.set(Bytes::copy_from_slice(key.as_ref()), value);
    }

    /// Like [`Self::set`], but changes a part of the value, and keeps what others change meanwhile. A missing
    /// key stays missing. `change` runs on the value that is shown, and on the one that is stored.
    pub fn edit(&self, key: impl AsRef<[u8]>, change: impl Fn(&mut T) + 'static)
    where
        T: Clone + DeserializeOwned + Serialize,
    {
        self.live.edit(Bytes::copy_from_slice(key.as_ref()), change);
    }

    /// Like [`Self::set`], but deletes the key.
    pub fn remove(&self, key: impl AsRef<[u8]>) {
        self.live.remove(Bytes::copy_from_slice(key.as_ref()));
    }
}

impl<T> Clone for UseEntriesHandle<T> {
    fn clone(&self) -> Self {
        Self {
            live: self.live.clone(),
            snapshot: self.snapshot.clone(),
        }
    }
}

impl<T> PartialEq for UseEntriesHandle<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.snapshot, &other.snapshot)
    }
}

impl<T: fmt::Debug + 'static> fmt::Debug for UseEntriesHandle<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UseEntriesHandle")
            .field("entries", &Vec::from_iter(self.iter()))
            .field("error", &self.error())
            .finish_non_exhaustive()
    }
}
