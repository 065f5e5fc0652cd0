//! Watching a key, by long polling.
//!
//! A client names the state that it has, and gets an answer once the key is in another. The server
//! keeps nothing between two requests, so any process can take the next one.
//!
//! A driver may answer only with a [`watch_request`](super::Deployment::watch_request) that it
//! started after the client's request arrived. Such reads are monotonic, so a watch never goes
//! backwards. Everything else, such as a notice that a key was written, only decides when to read.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::error::in_range;
use super::{ApiResult, Versions, check_key};
use crate::limits::MISSING_STATE;
use crate::store::model::pair::Key;
use crate::store::protocol::Record;

/// Some proxies end a request after 15 seconds.
const DEFAULT_WAIT_MILLIS: u32 = 10_000;
/// The pause between reads of a value that has expired by the driver's clock, but not the store's.
const OVERDUE_INTERVAL: Duration = Duration::from_millis(250);

/// A key, and the state in which a client last saw it.
#[derive(Clone, Debug)]
pub struct Watch {
    key: Vec<u8>,
    after: Option<String>,
}

impl Watch {
    /// Maximum number of keys in one request.
    pub const KEYS_MAX: usize = 1000;
    /// How long a request may wait. Most proxies give up after 60 seconds.
    pub(crate) const WAIT_MILLIS: RangeInclusive<u32> = 0..=55_000;

    /// Validates a client's input. `after` is an entity tag or `none`. Without it, any state is new.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid.
    pub fn new(key: Vec<u8>, after: Option<&str>) -> ApiResult<Self> {
        check_key(&key)?;
        let after = after.map(|etag| etag.trim_matches('"').to_owned());
        Ok(Self { key, after })
    }

    /// Validates how long a client wants to wait.
    ///
    /// # Errors
    ///
    /// Fails if that is outside [`Self::WAIT_MILLIS`].
    pub fn wait(millis: Option<u64>) -> ApiResult<Duration> {
        let millis = in_range("wait_ms", millis, Self::WAIT_MILLIS)?;
        Ok(Duration::from_millis(
            millis.unwrap_or(DEFAULT_WAIT_MILLIS).into(),
        ))
    }

    /// Returns the keys whose state may have changed when a replica has appended `record`.
    pub fn keys_written(record: &Record) -> impl Iterator<Item = &Key> {
        let (one, many) = match record {
            Record::Write(key, _) => (Some(key), &[][..]),
            Record::Merge(records) => (None, &records[..]),
            // A transfer can spread a failed write that no read has seen.
            Record::Batch(batch) => (None, &batch.records[..]),
            _ => (None, &[][..]),
        };
        one.into_iter().chain(many.iter().map(|(key, _)| key))
    }

    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// Returns whether the client has no state yet, and so need not wait.
    #[must_use]
    pub const fn is_first(&self) -> bool {
        self.after.is_none()
    }

    /// Returns whether the client already has this [`state`](Versions::state).
    #[must_use]
    pub fn has_seen(&self, state: &str) -> bool {
        self.after.as_deref() == Some(state)
    }
}

impl Versions {
    /// Returns the text that identifies these values to a [`Watch`].
    #[must_use]
    pub fn state(&self) -> &str {
        self.etag.as_deref().unwrap_or(MISSING_STATE)
    }

    /// Returns when to read the key again to see a value expire, which no write announces.
    #[must_use]
    pub fn time_to_expiry(&self, unix_millis: u64) -> Option<Duration> {
        let deadlines = self.objects.iter().filter_map(|object| object.expires_at);
        Some(match deadlines.min()?.saturating_sub(unix_millis) {
            0 => OVERDUE_INTERVAL,
            millis => Duration::from_millis(millis + 1),
        })
    }
}
