//! Lets time pass.
//!
//! Like a real machine, a cluster has two clocks. Values expire by the wall clock, which follows the system's
//! or is moved by the caller. The nodes' timers run on the driver's monotonic clock, which also moves while a
//! call waits for them. The nodes read neither: the cluster passes them the time.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::{Cluster, system_clock};
use crate::store::api::{ApiResult, Code};

const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// Where a missing clock stands. At the Unix epoch itself, no deadline could lie in the past.
const START: Duration = Duration::from_secs(946_684_800);
/// The time since 1970 beyond which the clock does not advance, so that no deadline overflows.
pub(super) const CLOCK_MAX: Duration = YEAR.saturating_mul(8_000);
/// The longest span of one [`Cluster::advance`], which outlasts every time to live.
const ADVANCE_MAX: Duration = YEAR.saturating_mul(100);
/// How much of a span the nodes run through timer by timer. They skip the rest.
const EXACT_SPAN: Duration = Duration::from_secs(5 * 60);
/// Enough for a storage engine to notice that it is idle, and to reclaim its dead bytes.
const RECLAIM_SPAN: Duration = Duration::from_secs(3);
/// How much of the time between two calls the nodes run through. A request has to wait for that.
const CATCH_UP_SPAN: Duration = Duration::from_secs(1);

/// What moves the wall clock.
#[derive(Clone, Copy, Debug)]
pub(super) enum Clock {
    /// The system's clock, plus what [`Cluster::advance`] has added.
    System { lead: Duration },
    /// Only the caller.
    Virtual,
    /// Nothing, because the platform has no clock, and the caller has given no time.
    Missing,
}

impl Clock {
    /// Returns the default clock, and its time since 1970.
    pub(super) fn of_system() -> (Self, Duration) {
        let lead = Duration::ZERO;
        system_clock::now().map_or((Self::Missing, START), |now| (Self::System { lead }, now))
    }

    /// Returns the time since 1970, if the clock moves by itself.
    pub(super) fn read(self) -> Option<Duration> {
        let Self::System { lead } = self else {
            return None;
        };
        Some((system_clock::now()? + lead).min(CLOCK_MAX))
    }

    /// Refuses a lifetime that would never end.
    pub(super) fn check_lifetime(self) -> ApiResult<()> {
        match self {
            Self::Missing => Err(Code::Unsupported.error(
                "the cluster has no clock for a lifetime; enable the feature `js`, or call \
                 `start_time` or `set_time`",
            )),
            _ => Ok(()),
        }
    }
}

/// # Time
impl Cluster {
    /// Returns the time by which values expire. That is the system's, unless the builder's
    /// [start time](super::ClusterBuilder::start_time) or [`Self::set_time`] has made the clock virtual.
    ///
    /// On `wasm32-unknown-unknown`, the default feature `js` reads JavaScript's clock. Without it, the cluster
    /// refuses a lifetime until it is given a time.
    #[must_use]
    pub fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.clock.read().unwrap_or_else(|| self.unix_time())
    }

    /// Lets time pass, without sleeping. Values expire, and the nodes do their periodic work: they detect
    /// failures, deliver hints and compare replicas. A clock that follows the system's stays ahead of it.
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
        let duration = duration.min(ADVANCE_MAX);
        let time = self.now() + duration;
        if let Clock::System { lead } = &mut self.clock {
            *lead = (*lead + duration).min(CLOCK_MAX);
        }
        self.move_to(time, EXACT_SPAN);
    }

    /// Sets the clock, to the nearest time in the years 1970 to 9963. It is virtual from then on.
    ///
    /// A step forward is like [`Self::advance`]. After a step back, the values that had expired stay
    /// gone, and the others keep their deadlines. That takes O(keys).
    pub fn set_time(&mut self, time: SystemTime) {
        self.clock = Clock::Virtual;
        self.move_to(time, EXACT_SPAN);
    }

    /// Brings the nodes up to the system's clock. Nothing runs between calls, so an idle cluster needs no timer.
    pub(super) fn catch_up(&mut self) {
        if let Some(now) = self.clock.read().filter(|&now| now != self.unix_time()) {
            self.move_to(UNIX_EPOCH + now, CATCH_UP_SPAN);
        }
    }

    /// Sets the clock, and runs the nodes through up to `exact` of the time that has passed.
    fn move_to(&mut self, time: SystemTime, exact: Duration) {
        let span = self.jump_to(time);
        self.collect_for(span);
        self.driver.run_for(span.min(exact));
        if span > exact {
            // No setting makes a node wait for more than a year.
            self.driver.skip((span - exact).min(2 * YEAR));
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

    /// Returns the time that the nodes were last given.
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
