//! Lets time pass.
//!
//! Like a real machine, a cluster has two clocks. Values expire by the wall clock, which only the caller
//! moves. The nodes' timers run on the driver's monotonic clock, which also moves while a call waits for
//! them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::Cluster;
use crate::ring::NodeId;
use crate::store::protocol::TimerId;
use crate::store::{Input, Timer};

const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// When the clock starts by default. At the Unix epoch itself, no deadline could lie in the past.
pub(super) const START: Duration = Duration::from_secs(946_684_800);
/// The time since 1970 beyond which the clock does not advance, so that no deadline overflows.
pub(super) const CLOCK_MAX: Duration = YEAR.saturating_mul(8_000);
/// The longest span of one [`Cluster::advance`], which outlasts every time to live.
const ADVANCE_MAX: Duration = YEAR.saturating_mul(100);
/// How much of a span the nodes run through timer by timer. They skip the rest.
const EXACT_SPAN: Duration = Duration::from_secs(5 * 60);
/// Enough for a storage engine to notice that it is idle, and to reclaim its dead bytes.
const RECLAIM_SPAN: Duration = Duration::from_secs(3);

/// # Time
impl Cluster {
    /// Returns the time on the cluster's virtual clock, which decides when values expire. It starts on
    /// 1 January 2000, unless the builder has a [start time](super::ClusterBuilder::start_time), and
    /// moves only in [`Self::advance`] and [`Self::set_time`].
    #[must_use]
    pub fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.unix_time()
    }

    /// Lets virtual time pass, without sleeping. Values expire, and the nodes do their periodic
    /// work: they detect failures, deliver hints, compare replicas and purge tombstones.
    ///
    /// After the first five minutes of a span they do that work only a few times, so a year costs no
    /// more than a week. One call advances by at most 100 years.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use std::time::Duration;
    /// use ringlab::kv::WriteOptions;
    ///
    /// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
    /// let month = Duration::from_secs(30 * 24 * 60 * 60);
    /// cluster.put_with("session:7", "ada", WriteOptions::new().ttl(month))?;
    /// cluster.advance(month);
    /// assert_eq!(cluster.get("session:7")?, None);
    /// # Ok::<(), ringlab::kv::Error>(())
    /// ```
    pub fn advance(&mut self, duration: Duration) {
        self.set_time(self.now() + duration.min(ADVANCE_MAX));
    }

    /// Sets the clock, to the nearest time in the years 1970 to 9963. To follow the system's clock,
    /// pass `SystemTime::now()` before each request.
    ///
    /// A step forward is like [`Self::advance`]. After a step back, the values that had expired stay
    /// gone, and the others keep their deadlines. That takes O(keys).
    pub fn set_time(&mut self, time: SystemTime) {
        let time = time
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .min(CLOCK_MAX);
        if time < self.unix_time() {
            self.drop_expired();
        }
        let span = time.saturating_sub(self.unix_time());
        self.driver.set_wall_clock(time);
        self.driver.run_for(span.min(EXACT_SPAN));
        if span > EXACT_SPAN {
            self.fast_forward(span - EXACT_SPAN);
        }
    }

    pub(super) fn unix_time(&self) -> Duration {
        self.driver.wall_clock()
    }

    fn drop_expired(&mut self) {
        let now = self.driver.now();
        let unix_millis = self.unix_millis();
        for node in self.driver.nodes_mut().chain(self.crashed.values_mut()) {
            node.drop_expired(now, unix_millis);
        }
    }

    /// Skips a span, stopping only for the stages of [tombstone GC](crate::store::tombstone_gc).
    fn fast_forward(&mut self, span: Duration) {
        let ids = Vec::from_iter(self.driver.nodes().keys().copied());
        // A short pause must not cost a scan of a large store.
        let slices_max = span.as_secs();
        for &id in &ids {
            let before = self.driver.nodes()[&id].load();
            self.run_gc_pass(id, slices_max);
            if self.driver.nodes()[&id].load() != before {
                // Expired values have become tombstones, which the next pass finds.
                self.run_gc_pass(id, slices_max);
            }
        }
        // Each tombstone is checked twice. No setting makes a node wait for more than a year.
        let grace = self.config.settings().tombstone_grace.min(span);
        for pause in [grace, YEAR.min(span - grace)] {
            self.driver.skip(pause);
            for &id in &ids {
                if self.driver.nodes()[&id].is_gc_due(self.driver.now()) {
                    self.run_gc_pass(id, slices_max);
                }
            }
        }
        self.driver.run_for(RECLAIM_SPAN);
    }

    /// Runs a node's tombstone GC once around the ring, without the pauses between its rounds.
    fn run_gc_pass(&mut self, id: NodeId, slices_max: u64) {
        let mut start = self.driver.nodes()[&id].gc_cursor();
        let mut covered = 0;
        for _ in 0..slices_max {
            self.driver
                .step(id, Input::Timer(Timer(TimerId::TombstoneGc)));
            self.driver.run_for(Duration::ZERO);
            match (start, self.driver.nodes()[&id].gc_cursor()) {
                (None, cursor) => start = cursor,
                (Some(_), None) => {}
                (Some(start), Some(cursor)) => {
                    let distance = cursor.0.wrapping_sub(start.0);
                    if distance <= covered {
                        return;
                    }
                    covered = distance;
                }
            }
        }
    }
}
