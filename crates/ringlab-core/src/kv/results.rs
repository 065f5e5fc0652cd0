//! The results of reads, writes and listings.

use std::time::SystemTime;

use bytes::Bytes;

use super::{Code, Condition, Error, Result};
use crate::limits::MISSING_STATE;

/// Everything that a key holds.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Versions {
    /// The key's distinct values. There are none if the key is missing, and several (*siblings*)
    /// after [concurrent writes](super#concurrent-writers).
    pub values: Vec<Value>,
    /// The [context](super::WriteOptions::context) of a write that replaces exactly these values.
    pub context: String,
    /// The entity tag, which changes with every write, or `None` if the key is missing. It includes
    /// its quotes, as in an HTTP header.
    pub etag: Option<String>,
}

/// One value of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Value {
    /// The content.
    pub bytes: Bytes,
    /// `application/octet-stream` if the writer gave none.
    pub content_type: String,
    /// When the value expires, if it does, by the [store's clock](super::Store::now).
    pub expires_at: Option<SystemTime>,
}

/// What lets a further write of the key skip the read. Both fields are `None` if siblings remain.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// The key's new [context](Versions::context). Valkey gives none.
    pub context: Option<String>,
    /// The key's new [entity tag](Versions::etag). `None` after a delete.
    pub etag: Option<String>,
}

/// One page of a listing. It ends early at about 1 MiB, so it may be short or even empty without
/// being the last.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Page {
    /// The keys that have a value, in the requested order.
    pub entries: Vec<Entry>,
    /// The [cursor](super::ListOptions::cursor) of the next page, or `None` on the last.
    pub cursor: Option<String>,
}

/// A listed key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The key.
    pub key: Bytes,
    /// What it holds.
    pub versions: Versions,
}

/// The result of an increment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Count {
    /// The counter's new value.
    pub value: i64,
    /// When the counter expires, if it does, by the [store's clock](super::Store::now).
    pub expires_at: Option<SystemTime>,
}

impl Versions {
    /// Creates the result of a read, for an implementation of [`Store`](super::Store).
    #[must_use]
    pub const fn new(values: Vec<Value>, context: String, etag: Option<String>) -> Self {
        Self {
            values,
            context,
            etag,
        }
    }

    /// Returns the key's only value, or `None` if it is missing.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::Siblings`] if the key has siblings.
    pub fn value(&self) -> Result<Option<Bytes>> {
        check_no_siblings(self.values.len())?;
        Ok(self.values.first().map(|value| value.bytes.clone()))
    }

    /// Returns the condition that the key is still in this state, which may be that it is missing.
    #[must_use]
    pub fn unchanged(&self) -> Condition {
        self.etag
            .clone()
            .map_or(Condition::Absent, Condition::Matches)
    }

    /// Returns the text that names this state to [`Store::changed`](super::Store::changed): the entity
    /// tag, or `none` if the key is missing.
    #[must_use]
    pub fn state(&self) -> &str {
        self.etag.as_deref().unwrap_or(MISSING_STATE)
    }
}

impl Value {
    /// Creates a value, for an implementation of [`Store`](super::Store).
    pub fn new(
        bytes: impl Into<Bytes>,
        content_type: impl Into<String>,
        expires_at: Option<SystemTime>,
    ) -> Self {
        Self {
            bytes: bytes.into(),
            content_type: content_type.into(),
            expires_at,
        }
    }
}

impl Written {
    /// Creates the result of a write, for an implementation of [`Store`](super::Store).
    #[must_use]
    pub const fn new(context: Option<String>, etag: Option<String>) -> Self {
        Self { context, etag }
    }
}

impl Page {
    /// Creates a page, for an implementation of [`Store`](super::Store).
    #[must_use]
    pub const fn new(entries: Vec<Entry>, cursor: Option<String>) -> Self {
        Self { entries, cursor }
    }
}

impl Entry {
    /// Creates an entry, for an implementation of [`Store`](super::Store).
    pub fn new(key: impl Into<Bytes>, versions: Versions) -> Self {
        let key = key.into();
        Self { key, versions }
    }
}

impl Count {
    /// Creates the result of an increment, for an implementation of [`Store`](super::Store).
    #[must_use]
    pub const fn new(value: i64, expires_at: Option<SystemTime>) -> Self {
        Self { value, expires_at }
    }
}

pub(super) fn check_no_siblings(values: usize) -> Result<()> {
    if values <= 1 {
        return Ok(());
    }
    let message = format!(
        "the key has {values} concurrent values (siblings); get them with `read`, merge them, \
         and put the result with that read's context"
    );
    Err(Error::new(Code::Siblings, message))
}
