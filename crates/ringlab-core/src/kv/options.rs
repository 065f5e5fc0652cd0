//! The options of reads, writes and listings. Their hidden methods pass them to the rules in
//! [`api`](crate::store::api), for the stores in this crate and in `ringlab-db`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;

use crate::store::api::{
    ApiResult, Arguments, Increment, Listing, ListingArguments, Operation, Quorum, Touch, check_key,
};
use crate::store::model::pair::VALUE_BYTES_MAX;
use crate::store::protocol::{Refusal, RequestKind};

/// The options of a read.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ReadOptions {
    r: Option<u32>,
}

/// The options of a put or a delete. By default it replaces whatever the key holds, and a value
/// never expires.
///
/// ```
/// # use ringlab_core as ringlab;
/// use std::time::Duration;
/// use ringlab::kv::{Condition, WriteOptions};
///
/// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
/// let lease = WriteOptions::new().condition(Condition::Absent).ttl(Duration::from_secs(30));
/// cluster.put_with("leader", "ada", lease.clone())?;
/// assert!(cluster.put_with("leader", "grace", lease.clone()).is_err());
/// cluster.advance(Duration::from_secs(30));
/// cluster.put_with("leader", "grace", lease)?;
/// # Ok::<(), ringlab::kv::Error>(())
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct WriteOptions {
    content_type: Option<String>,
    ttl: Option<Duration>,
    expires_at: Option<SystemTime>,
    context: Option<String>,
    condition: Option<Condition>,
    r: Option<u32>,
    w: Option<u32>,
}

/// What must be true of a key for a write to be stored. Otherwise the write fails with
/// [`Code::PreconditionFailed`](super::Code::PreconditionFailed).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Condition {
    /// The key has this [entity tag](super::Versions::etag).
    Matches(String),
    /// The key has a value.
    Exists,
    /// The key has no value.
    Absent,
}

/// The keys that a page selects. By default, those are the first 1,000 in byte order.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::ListOptions;
///
/// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
/// for key in ["user:1", "user:2", "user:3", "cart:1"] {
///     cluster.put(key, "value")?;
/// }
/// let mut keys = Vec::new();
/// let mut options = ListOptions::new().prefix("user:").reverse().limit(2);
/// loop {
///     let page = cluster.list_page(options.clone())?;
///     keys.extend(page.entries.into_iter().map(|entry| entry.key));
///     let Some(cursor) = page.cursor else { break };
///     options = options.cursor(cursor);
/// }
/// assert_eq!(keys, ["user:3", "user:2", "user:1"]);
/// # Ok::<(), ringlab::kv::Error>(())
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ListOptions {
    arguments: ListingArguments,
    r: Option<u32>,
}

/// The options of an increment.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct IncrementOptions {
    ttl: Option<Duration>,
    r: Option<u32>,
    w: Option<u32>,
}

/// The options of a touch.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct TouchOptions {
    r: Option<u32>,
    w: Option<u32>,
}

impl ReadOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Waits for this many replicas, from 1 to N, instead of the store's R.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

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
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Stores a content type with the value: up to 255 bytes of printable ASCII.
    pub fn content_type(mut self, content_type: impl Into<String>) -> Self {
        self.content_type = Some(content_type.into());
        self
    }

    /// Makes the value expire after `ttl`, rounded up to whole seconds.
    pub const fn ttl(mut self, ttl: Duration) -> Self {
        self.ttl = Some(ttl);
        self
    }

    /// Makes the value expire at `deadline`, instead of after a [`ttl`](Self::ttl). If that has
    /// passed, the put acts like a delete.
    ///
    /// A [`Cluster`](crate::Cluster) compares it with its virtual clock, which by default starts in
    /// the year 2000. Derive the deadline from [`Cluster::now`](crate::Cluster::now), or set the
    /// [start time](crate::ClusterBuilder::start_time).
    pub const fn expires_at(mut self, deadline: SystemTime) -> Self {
        self.expires_at = Some(deadline);
        self
    }

    /// Replaces only the values that were read with this [context](super::Versions::context). Any
    /// others remain as siblings. A write cannot have both a context and a condition.
    pub fn context(mut self, context: impl Into<String>) -> Self {
        self.context = Some(context.into());
        self
    }

    /// Writes only if the key meets `condition`. This needs strict quorums with R + W > N, which
    /// are the default.
    pub fn condition(mut self, condition: Condition) -> Self {
        self.condition = Some(condition);
        self
    }

    /// Overrides the store's R for the read with which a write without a context begins.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Waits for this many replicas, from 1 to N, instead of the store's W. A write without a
    /// context reads the key first, so with fewer than R replicas running, lower [`r`](Self::r) too.
    pub const fn w(mut self, w: u32) -> Self {
        self.w = Some(w);
        self
    }

    /// Without a `value`, this is a delete.
    #[doc(hidden)]
    pub fn into_operation(self, key: &[u8], value: Option<&[u8]>) -> ApiResult<Operation> {
        // The sizes are checked before anything is copied.
        check_key(key)?;
        if let Some(value) = value.filter(|value| value.len() > VALUE_BYTES_MAX) {
            let bytes = value.len() as u64;
            let limit = VALUE_BYTES_MAX as u64;
            return Err(Refusal::ValueTooLarge { bytes, limit }.into());
        }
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
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Selects the keys that start with `prefix`.
    pub fn prefix(mut self, prefix: impl AsRef<[u8]>) -> Self {
        self.arguments.prefix = prefix.as_ref().to_vec();
        self
    }

    /// Selects the keys from `start` on, inclusive.
    pub fn start(mut self, start: impl AsRef<[u8]>) -> Self {
        self.arguments.bounds.start = Some(start.as_ref().to_vec());
        self
    }

    /// Selects the keys below `end`, in either direction.
    pub fn end(mut self, end: impl AsRef<[u8]>) -> Self {
        self.arguments.bounds.end = Some(end.as_ref().to_vec());
        self
    }

    /// Begins with the highest key.
    pub const fn reverse(mut self) -> Self {
        self.arguments.bounds.reverse = true;
        self
    }

    /// Sets the maximum number of keys on the page, from 1 to 10,000.
    pub const fn limit(mut self, limit: u32) -> Self {
        self.arguments.limit = Some(limit);
        self
    }

    /// Continues after the page that had this [cursor](super::Page::cursor). Repeat that page's
    /// other options.
    pub fn cursor(mut self, cursor: impl Into<String>) -> Self {
        self.arguments.cursor = Some(cursor.into());
        self
    }

    /// Waits for this many replicas of each key, from 1 to N, instead of the store's R.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Starts a page in byte order, with values.
    #[doc(hidden)]
    pub fn into_listing(self) -> ApiResult<Listing> {
        Listing::new(ListingArguments {
            ordered: true,
            values: true,
            quorum: Quorum::new(self.r, None)?,
            ..self.arguments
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
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Makes a new counter expire after `ttl`, rounded up to whole seconds. An existing counter keeps
    /// its deadline.
    pub const fn ttl(mut self, ttl: Duration) -> Self {
        self.ttl = Some(ttl);
        self
    }

    /// Overrides the store's R for the check that the counter is unchanged since it was read.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Waits for this many replicas, from 1 to N, instead of the store's W. R + W must exceed N.
    pub const fn w(mut self, w: u32) -> Self {
        self.w = Some(w);
        self
    }

    #[doc(hidden)]
    pub fn into_increment(self, key: &[u8], by: i64) -> ApiResult<Increment> {
        check_key(key)?;
        let ttl = self.ttl.map(whole_seconds);
        Increment::new(key.to_vec(), Some(by), ttl, Quorum::new(self.r, self.w)?)
    }
}

impl TouchOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Overrides the store's R for the check that the value is unchanged since it was read.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Waits for this many replicas, from 1 to N, instead of the store's W. R + W must exceed N.
    pub const fn w(mut self, w: u32) -> Self {
        self.w = Some(w);
        self
    }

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

fn whole_seconds(duration: Duration) -> u64 {
    let fraction = u64::from(duration.subsec_nanos() > 0);
    duration.as_secs().saturating_add(fraction)
}

fn unix_millis(time: SystemTime) -> u64 {
    let elapsed = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_millis().try_into().unwrap_or(u64::MAX)
}
