//! The results of reads, writes and listings.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;

use super::{Code, Condition, Result};
use crate::store::api::{self, Listing, Object, Reply};
use crate::store::model::version::Siblings;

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
    /// When the value expires, if it does. A `Cluster` has its [own clock](crate::Cluster::now).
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
    /// When the counter expires, if it does. A `Cluster` has its [own clock](crate::Cluster::now).
    pub expires_at: Option<SystemTime>,
}

impl Count {
    #[doc(hidden)]
    #[must_use]
    pub fn new(value: i64, expires_at_ms: Option<u64>) -> Self {
        let expires_at = expires_at_ms.and_then(system_time);
        Self { value, expires_at }
    }
}

impl Versions {
    /// Returns the key's only value, or `None` if it is missing.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::Conflict`] if the key has siblings.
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

    pub(crate) fn new(objects: Vec<Object>, context: Option<String>, etag: Option<String>) -> Self {
        let value = |object: Object| Value {
            content_type: object.content_type_or_default().to_owned(),
            expires_at: object.expires_at.and_then(system_time),
            bytes: object.bytes,
        };
        Self {
            values: objects.into_iter().map(value).collect(),
            context: context.unwrap_or_default(),
            etag,
        }
    }
}

#[doc(hidden)]
impl From<Reply> for Versions {
    fn from(reply: Reply) -> Self {
        Self::new(reply.objects, reply.context, reply.etag)
    }
}

#[doc(hidden)]
impl From<Reply> for Written {
    fn from(Reply { context, etag, .. }: Reply) -> Self {
        Self { context, etag }
    }
}

#[doc(hidden)]
impl From<Listing> for Page {
    fn from(listing: Listing) -> Self {
        let (entries, cursor) = listing.finish();
        Self::new(entries, cursor)
    }
}

impl Page {
    #[doc(hidden)]
    #[must_use]
    pub fn new(entries: Vec<api::Entry>, cursor: Option<String>) -> Self {
        let entry = |entry: api::Entry| Entry {
            key: entry.key.into(),
            versions: Versions::new(entry.objects, entry.context, entry.etag),
        };
        let entries = entries.into_iter().map(entry).collect();
        Self { entries, cursor }
    }
}

/// Returns the only value in `record`, or `None` if the key is missing. This is quicker than
/// [`Versions::value`], because building a [`Versions`] also encodes a context and an entity tag.
///
/// # Errors
///
/// Fails if the record has siblings, or a later release wrote it.
pub fn only_value(record: &Siblings) -> Result<Option<Bytes>> {
    let mut objects = Object::decode_all(record.values())?;
    check_no_siblings(objects.len())?;
    Ok(objects.pop().map(|object| object.bytes))
}

fn check_no_siblings(values: usize) -> Result<()> {
    if values <= 1 {
        return Ok(());
    }
    let message = format!(
        "the key has {values} concurrent values (siblings); get them with `read`, merge them, \
         and put the result with that read's context"
    );
    Err(Code::Conflict.error(message).into())
}

/// Converts a deadline, for the stores in this crate and in `ringlab-db`.
#[must_use]
pub fn system_time(unix_millis: u64) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::from_millis(unix_millis))
}
