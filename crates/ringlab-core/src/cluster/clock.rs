//! Lets time pass.
//!
//! Like a real machine, a cluster has two clocks. Values expire by the wall clock, which only the caller
//! moves. The nodes' timers run on the driver's monotonic clock, which also moves while a call waits for
//! them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::Cluster;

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
    /// work: they detect failures, deliver hints and compare replicas.
    ///
    /// After the first five minutes of a span they do that work only once more, so a year costs no
    /// more than an hour. One call advances by at most 100 years.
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
    /// pass its time before each request. [`start_time`](super::ClusterBuilder::start_time) says how to
    /// read it on `wasm32-unknown-unknown`, where `SystemTime::now()` panics.
    ///
    /// A step forward is like [`Self::advance`]. After a step back, the values that had expired stay
    /// gone, and the others keep their deadlines. That takes O(keys).
    pub fn set_time(&mut self, time: SystemTime) {
        let span = self.jump_to(time);
        self.collect_for(span);
        self.driver.run_for(span.min(EXACT_SPAN));
        if span > EXACT_SPAN {
            // No setting makes a node wait for more than a year.
            self.driver.skip((span - EXACT_SPAN).min(2 * YEAR));
            self.driver.run_for(RECLAIM_SPAN);
        }
    }

    /// Sets the clock without running the nodes, and returns how far it has gone forward.
    #[doc(hidden)]
    pub fn jump_to(&mut self, time: SystemTime) -> Duration {
        let time = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        let before = self.unix_time();
        let time = time.min(CLOCK_MAX);
        if time < before {
            self.drop_expired();
        }
        self.driver.set_wall_clock(time);
        self.note_expiries();
        time.saturating_sub(before)
    }

    pub(super) fn unix_time(&self) -> Duration {
        self.driver.wall_clock()
    }

    fn drop_expired(&mut self) {
        self.collector.expect_garbage_at(0);
        let now = self.driver.now();
        let unix_millis = self.unix_millis();
        for node in self.driver.nodes_mut().chain(self.crashed.values_mut()) {
            node.drop_expired(now, unix_millis);
        }
    }
}
