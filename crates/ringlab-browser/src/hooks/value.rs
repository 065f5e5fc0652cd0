//! The hook of one key.

use std::fmt;
use std::rc::Rc;

use futures_util::TryStreamExt;
use ringlab_core::kv::{Bytes, Error, Store};
use serde::Serialize;
use serde::de::DeserializeOwned;
use yew::prelude::*;

use super::live::{Live, Snapshot, use_live};

/// Follows a key, and renders the component again whenever any tab or client changes it.
pub fn use_value<T: DeserializeOwned + 'static>(
    store: &(impl Store + PartialEq),
    key: impl AsRef<[u8]>,
) -> impl Hook<Output = UseValueHandle<T>> {
    use_key(store.clone(), Bytes::copy_from_slice(key.as_ref()))
}

#[hook]
fn use_key<T, S>(store: S, key: Bytes) -> UseValueHandle<T>
where
    T: DeserializeOwned + 'static,
    S: Store + PartialEq,
{
    let (live, snapshot) = use_live(store, key.clone(), |store: &S, key: &Bytes| {
        let (states, key) = (store.json::<T>().watch(key).with_errors(), key.clone());
        Box::pin(states.map_ok(move |value| vec![(key.clone(), value.map(Rc::new))]))
    });
    UseValueHandle {
        key,
        live,
        snapshot,
    }
}

/// A key's value in one render, from [`use_value`].
pub struct UseValueHandle<T> {
    key: Bytes,
    live: Rc<Live<T>>,
    snapshot: Rc<Snapshot<T>>,
}

impl<T: 'static> UseValueHandle<T> {
    /// Returns the value, or `None` while it is loading or missing.
    #[must_use]
    pub fn get(&self) -> Option<&T> {
        self.snapshot.rows.as_ref()?.first()?.1.as_deref()
    }

    /// Returns whether there is neither a state nor an error yet.
    #[must_use]
    pub fn is_loading(&self) -> bool {
        self.snapshot.is_loading()
    }

    /// Returns why the latest edit was not saved, or why the value may be out of date: the store is
    /// unreachable, or holds something that is not a `T`. [`Self::get`] then keeps the last value.
    #[must_use]
    pub fn error(&self) -> Option<&Error> {
        self.snapshot.error.as_ref()
    }

    /// Shows a value at once, and saves it with an [update](Store::update). Use this for a text field,
    /// which then loses no letters, however slow the store is.
    pub fn set(&self, value: T)
    where
        T: Serialize,
    {
        self.live.set(self.key.clone(), value);
    }

    /// Like [`Self::set`], but changes a part of the value, and keeps what others change meanwhile. A missing
    /// key stays missing. `change` runs on the value that is shown, and on the one that is stored.
    pub fn edit(&self, change: impl Fn(&mut T) + 'static)
    where
        T: Clone + DeserializeOwned + Serialize,
    {
        self.live.edit(self.key.clone(), change);
    }

    /// Like [`Self::set`], but deletes the key.
    pub fn remove(&self) {
        self.live.remove(self.key.clone());
    }
}

impl<T> Clone for UseValueHandle<T> {
    fn clone(&self) -> Self {
        Self {
            key: self.key.clone(),
            live: self.live.clone(),
            snapshot: self.snapshot.clone(),
        }
    }
}

impl<T> PartialEq for UseValueHandle<T> {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.snapshot, &other.snapshot)
    }
}

impl<T: fmt::Debug + 'static> fmt::Debug for UseValueHandle<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UseValueHandle")
            .field("value", &self.get())
            .field("error", &self.error())
            .finish_non_exhaustive()
    }
}
