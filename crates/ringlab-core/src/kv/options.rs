//! The options of reads, writes and listings.

use std::time::{Duration, SystemTime};

/// The options of a read.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ReadOptions {
    pub(super) r: Option<u32>,
    pub(super) is_confirmed: bool,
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
    pub(super) content_type: Option<String>,
    pub(super) ttl: Option<Duration>,
    pub(super) expires_at: Option<SystemTime>,
    pub(super) context: Option<String>,
    pub(super) condition: Option<Condition>,
    pub(super) r: Option<u32>,
    pub(super) w: Option<u32>,
}

/// What must be true of a key for a write to be stored. Otherwise the write fails with
/// [`Code::PreconditionFailed`](super::Code::PreconditionFailed).
#[derive(Clone, Debug, PartialEq, Eq)]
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
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct ListOptions {
    pub(super) prefix: Vec<u8>,
    pub(super) start: Option<Vec<u8>>,
    pub(super) end: Option<Vec<u8>>,
    pub(super) is_reverse: bool,
    pub(super) limit: Option<u32>,
    pub(super) cursor: Option<String>,
    pub(super) r: Option<u32>,
}

/// The options of an increment.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct IncrementOptions {
    pub(super) ttl: Option<Duration>,
    pub(super) r: Option<u32>,
    pub(super) w: Option<u32>,
}

/// The options of a touch.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct TouchOptions {
    pub(super) r: Option<u32>,
    pub(super) w: Option<u32>,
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

    /// Answers only once a quorum has the state that the read has found. A plain read can return a
    /// failed write that has reached one replica, and is later lost.
    ///
    /// On Ringlab's nodes this repairs the replicas first, and on Valkey it waits for them.
    pub const fn confirmed(mut self) -> Self {
        self.is_confirmed = true;
        self
    }

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns whether the read must be [confirmed](Self::confirmed). No cache may answer it then.
    #[must_use]
    pub const fn is_confirmed(&self) -> bool {
        self.is_confirmed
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
    /// passed on the [store's clock](super::Store::now), the put acts like a delete.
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

    /// Returns what [`Self::content_type`] has set.
    #[must_use]
    pub fn get_content_type(&self) -> Option<&str> {
        self.content_type.as_deref()
    }

    /// Returns what [`Self::ttl`] has set.
    #[must_use]
    pub const fn get_ttl(&self) -> Option<Duration> {
        self.ttl
    }

    /// Returns what [`Self::expires_at`] has set.
    #[must_use]
    pub const fn get_expires_at(&self) -> Option<SystemTime> {
        self.expires_at
    }

    /// Returns what [`Self::context`] has set.
    #[must_use]
    pub fn get_context(&self) -> Option<&str> {
        self.context.as_deref()
    }

    /// Returns what [`Self::condition`] has set.
    #[must_use]
    pub const fn get_condition(&self) -> Option<&Condition> {
        self.condition.as_ref()
    }

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns what [`Self::w`] has set.
    #[must_use]
    pub const fn get_w(&self) -> Option<u32> {
        self.w
    }
}

impl ListOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Selects the keys that start with `prefix`.
    pub fn prefix(mut self, prefix: impl AsRef<[u8]>) -> Self {
        self.prefix = prefix.as_ref().to_vec();
        self
    }

    /// Selects the keys from `start` on, inclusive.
    pub fn start(mut self, start: impl AsRef<[u8]>) -> Self {
        self.start = Some(start.as_ref().to_vec());
        self
    }

    /// Selects the keys below `end`, in either direction.
    pub fn end(mut self, end: impl AsRef<[u8]>) -> Self {
        self.end = Some(end.as_ref().to_vec());
        self
    }

    /// Begins with the highest key.
    pub const fn reverse(mut self) -> Self {
        self.is_reverse = true;
        self
    }

    /// Sets the maximum number of keys on the page, from 1 to 10,000. For
    /// [`entries`](super::Store::entries) and a live list, it is the total, and may be larger.
    pub const fn limit(mut self, limit: u32) -> Self {
        self.limit = Some(limit);
        self
    }

    /// Continues after the page that had this [cursor](super::Page::cursor). Repeat that page's
    /// other options.
    pub fn cursor(mut self, cursor: impl Into<String>) -> Self {
        self.cursor = Some(cursor.into());
        self
    }

    /// Waits for this many replicas of each key, from 1 to N, instead of the store's R.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Returns what [`Self::prefix`] has set.
    #[must_use]
    pub fn get_prefix(&self) -> &[u8] {
        &self.prefix
    }

    /// Returns what [`Self::start`] has set.
    #[must_use]
    pub fn get_start(&self) -> Option<&[u8]> {
        self.start.as_deref()
    }

    /// Returns what [`Self::end`] has set.
    #[must_use]
    pub fn get_end(&self) -> Option<&[u8]> {
        self.end.as_deref()
    }

    /// Returns whether the listing begins with the highest key.
    #[must_use]
    pub const fn is_reverse(&self) -> bool {
        self.is_reverse
    }

    /// Returns what [`Self::limit`] has set.
    #[must_use]
    pub const fn get_limit(&self) -> Option<u32> {
        self.limit
    }

    /// Returns what [`Self::cursor`] has set.
    #[must_use]
    pub fn get_cursor(&self) -> Option<&str> {
        self.cursor.as_deref()
    }

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns whether `key` has the prefix, and lies between the start and the end.
    #[must_use]
    pub fn contains(&self, key: &[u8]) -> bool {
        key.starts_with(&self.prefix)
            && self.get_start().is_none_or(|start| start <= key)
            && self.get_end().is_none_or(|end| key < end)
    }
}

/// Selects the keys with this prefix.
impl<P: AsRef<[u8]> + ?Sized> From<&P> for ListOptions {
    fn from(prefix: &P) -> Self {
        Self::new().prefix(prefix)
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

    /// Returns what [`Self::ttl`] has set.
    #[must_use]
    pub const fn get_ttl(&self) -> Option<Duration> {
        self.ttl
    }

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns what [`Self::w`] has set.
    #[must_use]
    pub const fn get_w(&self) -> Option<u32> {
        self.w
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

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns what [`Self::w`] has set.
    #[must_use]
    pub const fn get_w(&self) -> Option<u32> {
        self.w
    }
}
