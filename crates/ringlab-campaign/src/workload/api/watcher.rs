//! Decides when a watched key is read again, and whether its client hears of the result.
//!
//! The server also reads each watched key every 30 seconds. That would hide a write or an expiry that
//! went unnoticed, so it is simulated only where the server depends on it: when one of two equal
//! siblings expires, which changes the ETag but not the value or its deadline.

use std::time::Duration;

use ringlab_core::internal::api::{Versions, Watch};
use ringlab_core::internal::protocol::Record;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::time::Instant;

use ringlab_sim::internal::world::cluster::Cluster;

/// The time between reads of a key that cannot be read.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The time until a watch reads its key again without being woken. The real server waits 30 seconds,
/// which is longer than most runs.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Watcher {
    watch: Watch,
    is_reading: bool,
    next_read: Option<Instant>,
}

impl Watcher {
    pub(super) fn new(key: Vec<u8>, now: Instant) -> Self {
        Self {
            watch: Watch::new(key, None).expect("the key is valid"),
            is_reading: false,
            next_read: Some(now),
        }
    }

    pub(super) fn next_read(&self) -> Option<Instant> {
        self.next_read.filter(|_| !self.is_reading)
    }

    /// Returns whether a read is due. If so, the caller must start it.
    pub(super) fn start_read(&mut self, now: Instant) -> bool {
        let is_due = self.next_read().is_some_and(|at| at <= now);
        if is_due {
            (self.is_reading, self.next_read) = (true, None);
        }
        is_due
    }

    pub(super) fn handle_append(&mut self, record: &Record, now: Instant) {
        if Watch::keys_written(record).any(|key| key.bytes() == self.watch.key()) {
            self.next_read = Some(now);
        }
    }

    /// Takes the result of a read, or `None` if it failed. Returns whether it is reported as a change.
    pub(super) fn finish_read(
        &mut self,
        found: Option<&(Versions, Siblings)>,
        cluster: &Cluster,
    ) -> bool {
        self.is_reading = false;
        let Some((found, record)) = found else {
            self.next_read = Some(cluster.now() + RETRY_INTERVAL);
            return false;
        };
        let expiry = found.time_to_expiry(cluster.unix_time().as_millis() as u64);
        let has_equal_siblings = record.values().count() > found.objects.len();
        let pause = expiry
            .into_iter()
            .chain(has_equal_siblings.then_some(RECHECK_INTERVAL))
            .min();
        self.next_read = self.next_read.or(pause.map(|pause| cluster.now() + pause));
        let is_change = !self.watch.has_seen(found.state());
        self.watch =
            Watch::new(self.watch.key().to_vec(), Some(found.state())).expect("the key is valid");
        is_change
    }
}
