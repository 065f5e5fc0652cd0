//! Typed values, stored as JSON.

use std::fmt;
use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::operation::copy;
use super::update::JSON_TYPE;
use super::{
    Bytes, Code, Entry, Error, ListOptions, MaybeSend, Result, Store, UpdateOptions, Versions,
    Watch, WriteOptions, Written,
};

/// A store whose values are a `T`, from [`Store::json`]. JavaScript reads them with `json()`.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::{self, Store};
///
/// #[derive(serde::Serialize, serde::Deserialize)]
/// struct Todo {
///     title: String,
///     done: bool,
/// }
///
/// async fn finish(store: &impl Store, key: &str) -> kv::Result<usize> {
///     let todos = store.json::<Todo>();
///     todos.update(key, |todo| Some(Todo { done: true, ..todo? })).await?;
///     let all = todos.entries("todo/").await?;
///     Ok(all.iter().filter(|(_, todo)| !todo.done).count())
/// }
/// ```
///
/// # Errors
///
/// A method fails like the one of [`Store`] with the same name. If a value is not a `T`, it fails with
/// [`Code::InvalidValue`], and the error has its [key](Error::key).
pub struct Json<'a, S, T> {
    store: &'a S,
    values: PhantomData<fn(T) -> T>,
}

impl<'a, S, T> Json<'a, S, T> {
    pub(super) const fn new(store: &'a S) -> Self {
        let values = PhantomData;
        Self { store, values }
    }
}

#[expect(clippy::missing_errors_doc, reason = "the type documents them")]
impl<S: Store, T: DeserializeOwned + 'static> Json<'_, S, T> {
    /// Returns a key's value, or `None` if it is missing or has expired.
    pub async fn get(self, key: impl AsRef<[u8]> + MaybeSend) -> Result<Option<T>> {
        let key = key.as_ref();
        let value = self.store.get(key).await?;
        value.map(|value| decode(key, &value)).transpose()
    }

    /// Returns the keys and values of a range, like [`Store::entries`].
    pub async fn entries(self, range: impl Into<ListOptions>) -> Result<Vec<(Bytes, T)>> {
        decode_entries(self.store.entries(range.into()).await?)
    }

    /// Follows a key, like [`Store::watch`]. After a value that does not parse, it goes on.
    pub fn watch(self, key: impl AsRef<[u8]>) -> Watch<Option<T>> {
        let key = copy(key);
        let states = self.store.watch(&key);
        states.and_then(move |versions| decode_versions(&key, &versions))
    }

    /// Follows a range, like [`Store::watch_entries`]. After a value that does not parse, it goes on.
    pub fn watch_entries(self, range: impl Into<ListOptions>) -> Watch<Vec<(Bytes, T)>> {
        self.store.watch_entries(range).and_then(decode_entries)
    }
}

#[expect(clippy::missing_errors_doc, reason = "the type documents them")]
impl<S: Store, T: Serialize> Json<'_, S, T> {
    /// Stores a value in place of whatever the key holds.
    pub async fn put(self, key: impl AsRef<[u8]> + MaybeSend, value: &T) -> Result<Written> {
        self.put_with(key, value, WriteOptions::new()).await
    }

    /// Like [`Self::put`], with an expiry, a condition or other [options](WriteOptions).
    pub async fn put_with(
        self,
        key: impl AsRef<[u8]> + MaybeSend,
        value: &T,
        mut options: WriteOptions,
    ) -> Result<Written> {
        let value = encode(key.as_ref(), value)?;
        options.content_type.get_or_insert_with(|| JSON_TYPE.into());
        self.store.put_with(key, value, options).await
    }
}

#[expect(clippy::missing_errors_doc, reason = "the type documents them")]
impl<S: Store, T: Serialize + DeserializeOwned + MaybeSend> Json<'_, S, T> {
    /// Replaces a key's value with what `change` makes of it, like [`Store::update`].
    pub async fn update(
        self,
        key: impl AsRef<[u8]> + MaybeSend,
        change: impl FnMut(Option<T>) -> Option<T> + MaybeSend,
    ) -> Result<Option<T>> {
        self.update_with(key, change, UpdateOptions::new()).await
    }

    /// Like [`Self::update`], with a lifetime or other [options](UpdateOptions).
    pub async fn update_with(
        self,
        key: impl AsRef<[u8]> + MaybeSend,
        mut change: impl FnMut(Option<T>) -> Option<T> + MaybeSend,
        options: UpdateOptions,
    ) -> Result<Option<T>> {
        let change = move |old| Ok(change(old));
        self.try_update_with(key, change, options).await
    }

    /// Like [`Self::update`], but an error of `change` ends the call and leaves the key as it is.
    pub async fn try_update<E: From<Error>>(
        self,
        key: impl AsRef<[u8]> + MaybeSend,
        change: impl FnMut(Option<T>) -> Result<Option<T>, E> + MaybeSend,
    ) -> Result<Option<T>, E> {
        self.try_update_with(key, change, UpdateOptions::new())
            .await
    }

    /// Like [`Self::try_update`], with a lifetime or other [options](UpdateOptions).
    pub async fn try_update_with<E: From<Error>>(
        self,
        key: impl AsRef<[u8]> + MaybeSend,
        mut change: impl FnMut(Option<T>) -> Result<Option<T>, E> + MaybeSend,
        mut options: UpdateOptions,
    ) -> Result<Option<T>, E> {
        options.is_json = true;
        let (key, mut new) = (copy(key), None);
        let change_bytes = |old: Option<Bytes>| -> Result<_, E> {
            new = change(old.map(|old| decode(&key, &old)).transpose()?)?;
            Ok(new.as_ref().map(|new| encode(&key, new)).transpose()?)
        };
        (self
            .store
            .try_update_with(key.clone(), change_bytes, options))
        .await?;
        Ok(new)
    }
}

impl<S, T> Clone for Json<'_, S, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S, T> Copy for Json<'_, S, T> {}

impl<S: fmt::Debug, T> fmt::Debug for Json<'_, S, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Json").field(self.store).finish()
    }
}

fn encode(key: &[u8], value: &impl Serialize) -> Result<Vec<u8>> {
    serde_json::to_vec(value).map_err(|error| {
        let message = format!("the value cannot be written as JSON: {error}");
        Error::new(Code::InvalidValue, message).of_key(key)
    })
}

fn decode<T: DeserializeOwned>(key: &[u8], value: &[u8]) -> Result<T> {
    serde_json::from_slice(value).map_err(|error| {
        let message = format!(
            "the value is not JSON of the expected type ({error}); read it as bytes or as another \
             type, or replace it"
        );
        Error::new(Code::InvalidValue, message).of_key(key)
    })
}

fn decode_versions<T: DeserializeOwned>(key: &[u8], versions: &Versions) -> Result<Option<T>> {
    let value = versions.value().map_err(|error| error.of_key(key))?;
    value.map(|value| decode(key, &value)).transpose()
}

fn decode_entries<T: DeserializeOwned>(entries: Vec<Entry>) -> Result<Vec<(Bytes, T)>> {
    let mut decoded = Vec::with_capacity(entries.len());
    for Entry { key, versions } in entries {
        decoded.extend(decode_versions(&key, &versions)?.map(|value| (key, value)));
    }
    Ok(decoded)
}
