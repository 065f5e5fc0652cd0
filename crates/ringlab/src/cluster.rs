//! A whole store in memory, on the caller's thread. Start at [`Cluster`].

mod builder;
mod keys;
mod membership;
mod moves;
mod inspection;
#[doc(hidden)]
pub mod driver;

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

pub use self::builder::ClusterBuilder;
use self::driver::Driver;
pub use self::keys::Route;
pub use self::membership::Moved;
pub use self::moves::KeyMove;
use crate::ring::NodeId;
use crate::ring::hash_ring::HashRing;
use crate::store::client::Client;
use crate::store::protocol::layout::Placement;
use crate::store::storage::disk::MemoryDisk;
use crate::store::{Config, Node};
use crate::time::Instant;

const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// When the clock starts by default. At the Unix epoch itself, no deadline could lie in the past.
const START: Duration = Duration::from_secs(946_684_800);
/// The longest span of one [`Cluster::advance`], which outlasts every time to live.
const ADVANCE_MAX: Duration = YEAR.saturating_mul(100);
/// The time since 1970 beyond which the clock does not advance, so that no timer overflows.
const CLOCK_MAX: Duration = YEAR.saturating_mul(8_000);
/// The number of jumps in which a long span passes.
const JUMPS: u32 = 300;
/// The shortest jump. It is the default interval of the nodes' most frequent periodic work.
const JUMP_MIN: Duration = Duration::from_secs(1);

/// A replicated key-value store whose nodes all run in memory, on the caller's thread.
///
/// These are the server's nodes, with its defaults, limits and answers. Only their disks, network
/// and clock are virtual, so a cluster also runs on `wasm32-unknown-unknown`, and the same calls
/// always give the same results. Every call returns once the nodes have done its work.
///
/// ```
/// use ringlab::Cluster;
/// use ringlab::kv::Code;
///
/// let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).build()?;
/// cluster.put("user:42", "ada")?;
///
/// // Each key has three replicas, of which two must answer.
/// cluster.crash("a")?;
/// cluster.put("user:42", "grace")?;
/// cluster.crash("b")?;
/// assert_eq!(cluster.get("user:42").unwrap_err().code(), Code::QuorumUnreachable);
///
/// cluster.restart("a")?;
/// assert_eq!(cluster.get("user:42")?, Some("grace".into()));
/// # Ok::<(), ringlab::kv::Error>(())
/// ```
///
/// | To | Call |
/// |---|---|
/// | read and write | [`get`](Self::get), [`put`](Self::put), [`delete`](Self::delete), [`list`](Self::list), [`increment`](Self::increment) |
/// | use expiry, conditions, siblings, R and W | [`read`](Self::read), [`put_with`](Self::put_with) and the types in [`kv`](crate::kv) |
/// | change the nodes | [`add`](Self::add), [`remove`](Self::remove), [`crash`](Self::crash), [`restart`](Self::restart) |
/// | see where keys are | [`ring`](Self::ring), [`keys_on`](Self::keys_on), [`last_route`](Self::last_route), [`last_moves`](Self::last_moves) |
/// | let time pass | [`advance`](Self::advance) |
///
/// The data is gone when the cluster is dropped. A clone is an independent copy of all of it. For a
/// durable store with the same methods, see `Database` in the crate `ringlab-server`. For latency,
/// partitions and random faults, see the crate `ringlab-sim`.
#[derive(Clone)]
pub struct Cluster {
    driver: Driver<MemoryDisk>,
    /// The members that have crashed, as they were at that moment.
    crashed: BTreeMap<NodeId, Node>,
    /// The members by name. Its ring equals that of `placement`.
    ring: HashRing,
    /// The members before the latest change.
    previous_ring: Option<HashRing>,
    placement: Placement,
    /// The layout version of `placement`.
    version: u64,
    config: Config,
    client: Client,
    last_route: Option<Route>,
    /// When the clock started, since 1970.
    start: Duration,
}

impl Cluster {
    /// Returns a builder with no nodes and the server's defaults: N = 3 and R = W = 2.
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder::default()
    }
}

/// # Time
impl Cluster {
    /// Returns the time on the cluster's virtual clock, which decides when values expire. It starts on
    /// 1 January 2000, unless the builder has a [start time](ClusterBuilder::start_time).
    ///
    /// The clock stands still except in [`Self::advance`], and while a call waits for the nodes'
    /// timers. [`Self::restart`], for example, may take a few virtual seconds.
    #[must_use]
    pub fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.unix_time()
    }

    /// Lets virtual time pass, without sleeping. Values expire, and the nodes do their periodic
    /// work: they detect failures, deliver hints, compare replicas and purge tombstones.
    ///
    /// A span of over five minutes passes in 300 jumps, each of which does that work once, so a year
    /// costs no more than a day. One call advances by at most 100 years.
    ///
    /// ```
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
        let remaining = CLOCK_MAX.saturating_sub(self.unix_time());
        let duration = duration.min(ADVANCE_MAX).min(remaining);
        let end = self.driver.now() + duration;
        if duration > JUMP_MIN * JUMPS {
            (0..JUMPS).for_each(|_| self.driver.skip(duration / JUMPS));
        }
        self.driver.run_for(end - self.driver.now());
    }

    fn unix_time(&self) -> Duration {
        self.driver.now().since(Instant::ZERO)
    }
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let crashed = self.crashed.keys().map(|&id| self.name(id));
        f.debug_struct("Cluster")
            .field("nodes", &Vec::from_iter(self.ring.names()))
            .field("crashed", &Vec::from_iter(crashed))
            .field("elapsed", &(self.unix_time().saturating_sub(self.start)))
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
