//! Decides when a watched key is read again, and whether its client hears of the result.
//!
//! A key is read when a replica has stored it or a value has expired. The real server also reads it every
//! 30 seconds. That would hide a write or an expiry that went unnoticed, so it is simulated only where the
//! server depends on it: when one of two equal siblings expires, which changes the ETag but not the value
//! or its deadline.

use std::time::Duration;

use ringlab_core::internal::api::{ApiResult, Deployment, Versions, Watch};
use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::internal::protocol::Record;
use ringlab_core::store::Request;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::time::Instant;

use crate::world::cluster::Cluster;

/// The time between reads of a key that cannot be read.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The time between reads of equal siblings. The real server's is longer than most runs.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub(super) struct Watcher {
    watch: Watch,
    pub(super) deployment: Deployment,
    /// When a poll ends without a change.
    until: Option<Instant>,
    is_confirmation: bool,
    is_reading: bool,
    /// When the last read may be outdated.
    next_read: Option<Instant>,
}

impl Watcher {
    pub(super) const fn new(watch: Watch, deployment: Deployment, until: Option<Instant>) -> Self {
        Self {
            watch,
            deployment,
            until,
            is_confirmation: false,
            is_reading: false,
            next_read: None,
        }
    }

    pub(super) const fn confirming(mut self) -> Self {
        self.is_confirmation = true;
        self
    }

    pub(super) fn key(&self) -> &[u8] {
        self.watch.key()
    }

    pub(super) const fn is_poll(&self) -> bool {
        self.until.is_some()
    }

    /// Returns when the key must be read again, or the poll ends.
    pub(super) fn wakes_at(&self) -> Option<Instant> {
        let earliest = self.next_read.into_iter().chain(self.until).min();
        earliest.filter(|_| !self.is_reading)
    }

    /// Returns whether a read is due before the poll ends.
    pub(super) fn needs_read(&self) -> bool {
        (self.next_read).is_some_and(|at| self.until.is_none_or(|until| at < until))
    }

    pub(super) fn handle_append(&mut self, record: &Record, now: Instant) {
        if Watch::keys_written(record).any(|key| key.bytes() == self.watch.key()) {
            self.next_read = Some(now);
        }
    }

    pub(super) const fn start_read(&mut self) {
        (self.is_reading, self.next_read) = (true, None);
    }

    pub(super) fn request(&self, sizes: QuorumConfig) -> ApiResult<Request> {
        match self.is_confirmation {
            true => self.deployment.confirm_request(self.key(), sizes),
            false => self.deployment.watch_request(self.key(), sizes),
        }
    }

    /// Takes the result of a read, or `None` if it failed. Returns whether it is reported as a change.
    pub(super) fn finish_read(
        &mut self,
        found: Option<&(Versions, Siblings)>,
        cluster: &Cluster,
    ) -> bool {
        let now = cluster.now();
        self.is_reading = false;
        self.until = self.until.map(|until| until.max(now));
        let Some((found, record)) = found else {
            self.next_read = Some(now + RETRY_INTERVAL);
            return false;
        };
        let expiry = found.time_to_expiry(cluster.unix_time().as_millis() as u64);
        // A poll's successor reads the key anyway.
        let needs_recheck = !self.is_poll() && record.values().count() > found.objects.len();
        let was_written = self.next_read.map(|_| Duration::ZERO);
        let pauses = [
            was_written,
            expiry,
            needs_recheck.then_some(RECHECK_INTERVAL),
        ];
        self.next_read = pauses.into_iter().flatten().min().map(|pause| now + pause);
        let is_change = !self.watch.has_seen(found.state());
        self.watch =
            Watch::new(self.key().to_vec(), Some(found.state())).expect("the key is valid");
        is_change
    }
}
