//! Converts options to the arguments of the rules in [`api`], and their replies to results. The stores in
//! this crate, `ringlab-db` and `ringlab-sim` use these hidden methods.

use std::time::Duration;

use super::results::check_no_siblings;
use super::{
    Bytes, Condition, Count, Entry, IncrementOptions, ListOptions, Page, ReadOptions, Result,
    TouchOptions, Value, Versions, WriteOptions, Written, system_time, unix_millis, whole_seconds,
};
use crate::limits;
use crate::store::api::{
    self, ApiResult, Arguments, Bounds, Counted, Increment, Listing, ListingArguments, Object,
    Operation, Quorum, Reply, Touch, check_key,
};
use crate::store::model::version::Siblings;
use crate::store::protocol::RequestKind;

impl ReadOptions {
    #[doc(hidden)]
    pub fn into_operation(self, key: &[u8]) -> ApiResult<Operation> {
        check_key(key)?;
        Arguments::new(RequestKind::Get, key.to_vec(), self.quorum()?).validate()
    }

    pub(crate) fn quorum(&self) -> ApiResult<Quorum> {
        Quorum::new(self.r, None)
    }
}

impl WriteOptions {
    /// Without a `value`, this is a delete.
    #[doc(hidden)]
    pub fn into_operation(self, key: &[u8], value: Option<&[u8]>) -> ApiResult<Operation> {
        // The sizes are checked before anything is copied.
        check_key(key)?;
        limits::check_value(value.unwrap_or_default())?;
        let kind = value.map_or(RequestKind::Delete, |_| RequestKind::Put);
        let mut arguments = Arguments::new(kind, key.to_vec(), Quorum::new(self.r, self.w)?);
        arguments.value = value.map(Bytes::copy_from_slice);
        arguments.content_type = self.content_type;
        arguments.ttl = self.ttl.map(whole_seconds);
        arguments.expires_at_ms = self.expires_at.map(unix_millis);
        arguments.context = self.context;
        match self.condition {
            Some(Condition::Matches(etag)) => arguments.if_match = Some(etag),
            Some(Condition::Exists) => arguments.if_match = Some("*".to_owned()),
            Some(Condition::Absent) => arguments.if_none_match = Some("*".to_owned()),
            None => {}
        }
        arguments.validate()
    }
}

impl ListOptions {
    /// Starts a page in byte order, with values.
    #[doc(hidden)]
    pub fn into_listing(self) -> ApiResult<Listing> {
        Listing::new(ListingArguments {
            ordered: true,
            values: true,
            quorum: Quorum::new(self.r, None)?,
            prefix: self.prefix,
            bounds: Bounds {
                start: self.start,
                end: self.end,
                reverse: self.is_reverse,
            },
            cursor: self.cursor,
            limit: self.limit,
        })
    }

    /// Starts the largest page of keys alone, in byte order only if the store has it.
    #[doc(hidden)]
    pub fn key_listing(prefix: &[u8], cursor: Option<String>) -> ApiResult<Listing> {
        Listing::new(ListingArguments {
            prefix: prefix.to_vec(),
            cursor,
            limit: Some(*Listing::LIMITS.end()),
            ..ListingArguments::default()
        })
    }
}

impl IncrementOptions {
    #[doc(hidden)]
    pub fn into_increment(self, key: &[u8], by: i64) -> ApiResult<Increment> {
        check_key(key)?;
        let ttl = self.ttl.map(whole_seconds);
        Increment::new(key.to_vec(), Some(by), ttl, Quorum::new(self.r, self.w)?)
    }
}

impl TouchOptions {
    #[doc(hidden)]
    pub fn into_touch(self, key: &[u8], ttl: Duration) -> ApiResult<Touch> {
        check_key(key)?;
        Touch::new(
            key.to_vec(),
            whole_seconds(ttl),
            Quorum::new(self.r, self.w)?,
        )
    }
}

impl super::Operation {
    /// Validates a get, a put or a delete.
    #[doc(hidden)]
    pub fn into_plain(self) -> ApiResult<Operation> {
        match self {
            Self::Get { key, options } => options.into_operation(&key),
            Self::Put {
                key,
                value,
                options,
            } => options.into_operation(&key, Some(&value)),
            Self::Delete { key, options } => options.into_operation(&key, None),
            Self::Increment { .. } | Self::Touch { .. } => Err(api::ApiError::bad_request(
                "a batch takes no increment or touch",
            )),
        }
    }
}

#[doc(hidden)]
impl From<Counted> for Count {
    fn from(counted: Counted) -> Self {
        Self::new(counted.value, counted.expires_at.and_then(system_time))
    }
}

impl Versions {
    pub(crate) fn from_objects(
        objects: Vec<Object>,
        context: Option<String>,
        etag: Option<String>,
    ) -> Self {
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
        Self::from_objects(reply.objects, reply.context, reply.etag)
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
        Self::from_entries(entries, cursor)
    }
}

impl Page {
    #[doc(hidden)]
    #[must_use]
    pub fn from_entries(entries: Vec<api::Entry>, cursor: Option<String>) -> Self {
        let entry = |entry: api::Entry| Entry {
            key: entry.key.into(),
            versions: Versions::from_objects(entry.objects, entry.context, entry.etag),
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
