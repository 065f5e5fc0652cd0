//! The key operations that the HTTP routes need from a store.

pub(crate) mod envelope;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;

use crate::api_error::ApiResult;

/// Maximum length of a key. Fully escaped, it still fits in a request line.
pub(crate) const KEY_BYTES_MAX: usize = 16 << 10;
/// The lifetimes that a put may ask for: up to ten years.
pub(crate) const TTL_SECONDS: RangeInclusive<u32> = 1..=315_360_000;
/// Maximum number of reads and writes that all batches and imports together have in progress.
pub(crate) const BULK_OPERATIONS_MAX: usize = 256;

/// A key-value store. Every operation must finish within a deadline.
///
/// Contexts, cursors and entity tags are opaque to callers and safe to put in headers and URLs.
/// They come back from clients, so an implementation must validate them.
pub(crate) trait Backend: Send + Sync {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>>;

    /// Stores a write W times.
    fn write<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, ApiResult<Written>>;

    /// Scans a bounded part of the store, so a page may be empty without being the last.
    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>>;

    /// Returns about `limit` keys from all over the store, or every key if there are no more.
    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>>;

    /// Returns whether a key can hold several concurrent values.
    fn keeps_siblings(&self) -> bool;

    fn estimated_keys(&self) -> u64;

    /// Checks that every key can be read and written.
    fn check_ready(&self) -> ApiResult<()>;
}

/// Keys and their sizes in bytes.
pub(crate) type KeySizes = BTreeMap<Vec<u8>, u64>;

/// A value with its content type, which is empty if the writer gave none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Object {
    pub(crate) content_type: String,
    pub(crate) bytes: Bytes,
    /// The deadline in Unix milliseconds. A write's may have passed already: it then replaces the
    /// key's values like any other write, but is never read.
    pub(crate) expires_at: Option<u64>,
}

impl Object {
    pub(crate) const DEFAULT_TYPE: &str = ringlab::store::model::envelope::DEFAULT_TYPE;

    pub(crate) fn content_type_or_default(&self) -> &str {
        match self.content_type.as_str() {
            "" => Self::DEFAULT_TYPE,
            given => given,
        }
    }

    /// Merges values that differ at most in their deadline into one, with the latest deadline. A
    /// repeated write leaves such siblings, and they are no conflict.
    pub(crate) fn distinct(objects: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let objects = Vec::from_iter(objects);
        if objects.len() < 2 {
            return objects;
        }
        let (mut distinct, mut positions) = (Vec::<Self>::new(), BTreeMap::new());
        for object in objects {
            let value = (
                object.content_type_or_default().to_owned(),
                object.bytes.clone(),
            );
            let position = *positions.entry(value).or_insert(distinct.len());
            match distinct.get_mut(position) {
                Some(kept) => {
                    let deadlines = kept.expires_at.zip(object.expires_at);
                    kept.expires_at = deadlines.map(|(one, other)| one.max(other));
                }
                None => distinct.push(object),
            }
        }
        distinct
    }
}

/// Per-request overrides of the cluster's R and W.
#[derive(Clone, Copy, Default, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Quorum {
    /// Replicas that must answer a read, from 1 to N.
    #[param(minimum = 1)]
    pub(crate) r: Option<u32>,
    /// Replicas that must store a write, from 1 to N.
    #[param(minimum = 1)]
    pub(crate) w: Option<u32>,
}

/// The distinct current values of a key, and the context of a write that replaces them.
pub(crate) struct Versions {
    pub(crate) objects: Vec<Object>,
    pub(crate) context: String,
    /// The entity tag of all of `objects`, without quotes. `None` if there are no objects.
    pub(crate) etag: Option<String>,
}

pub(crate) struct Write<'a> {
    pub(crate) key: &'a [u8],
    /// `None` deletes the key.
    pub(crate) object: Option<&'a Object>,
    /// The versions to replace. `None` replaces whatever a read finds.
    pub(crate) context: Option<&'a str>,
    /// How long the value lives. Never set on a delete, or with [`Object::expires_at`].
    pub(crate) ttl: Option<Duration>,
    /// Never set with `context`: a conditional write replaces all the versions that it checked.
    pub(crate) condition: Option<Precondition>,
    pub(crate) quorum: Quorum,
}

impl<'a> Write<'a> {
    /// Creates a write that replaces whatever a read finds.
    pub(crate) fn replacing(key: &'a [u8], object: Option<&'a Object>, quorum: Quorum) -> Self {
        Self {
            key,
            object,
            context: None,
            ttl: None,
            condition: None,
            quorum,
        }
    }
}

/// What must be true of a key for a write to be stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Precondition {
    /// The key's entity tag is one of these, which have no quotes. The list may be empty, and may
    /// hold text that the store never issued, which is no error but matches nothing.
    Matches(Vec<String>),
    /// The key has a value.
    Exists,
    /// The key has no value.
    Absent,
}

/// What a further write of the key can send. Both are `None` if siblings remain, which that write
/// would replace without the writer having seen them.
#[derive(Default)]
pub(crate) struct Written {
    pub(crate) context: Option<String>,
    /// Without quotes. `None` after a delete.
    pub(crate) etag: Option<String>,
}

pub(crate) struct Scan {
    pub(crate) prefix: Vec<u8>,
    pub(crate) cursor: Option<String>,
    /// Maximum number of entries. It is exceeded only to keep keys with the same hash together.
    pub(crate) limit: usize,
    /// Allows the store to leave out the values.
    pub(crate) keys_only: bool,
    pub(crate) quorum: Quorum,
}

pub(crate) struct Page {
    pub(crate) entries: Vec<Entry>,
    /// Where to continue, or `None` at the end.
    pub(crate) cursor: Option<String>,
}

/// A key with at least one value.
pub(crate) struct Entry {
    pub(crate) key: Vec<u8>,
    pub(crate) objects: Vec<Object>,
}

impl Entry {
    /// Returns whether a request can name the key. Other clients of the store have other limits.
    pub(crate) fn is_addressable(&self) -> bool {
        (1..=KEY_BYTES_MAX).contains(&self.key.len())
    }
}
