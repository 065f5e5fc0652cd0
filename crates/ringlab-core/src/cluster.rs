//! A whole store in memory, on the caller's thread. Start at [`Cluster`].

mod builder;
mod clock;
mod system_clock;
mod gc;
mod lineage;
mod changes;
mod keys;
mod listing;
mod shared;
pub(crate) mod record;
mod requests;
mod route;
#[cfg(feature = "serde")]
pub(crate) mod backup;
#[cfg(feature = "serde")]
mod load;
#[cfg(feature = "serde")]
mod saved_versions;
mod membership;
mod agreement;
mod moves;
mod inspection;
pub(crate) mod driver;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

#[cfg(feature = "serde")]
pub use self::backup::{ImportOptions, Imported};
pub use self::builder::ClusterBuilder;
use self::changes::Changes;
use self::clock::Clock;
use self::driver::Driver;
use self::gc::Collector;
use self::lineage::Lineage;
pub use self::membership::Moved;
pub use self::moves::KeyMove;
use self::route::LastRoute;
pub use self::route::Route;
pub use self::shared::{ClusterGuard, SharedCluster};
use crate::ring::NodeId;
use crate::ring::hash_ring::HashRing;
use crate::store::Sequencer;
use crate::store::model::settings::Settings;
use crate::store::node::MemoryNode;
use crate::store::protocol::layout::Placement;
use crate::store::storage::disk::NoDisk;

/// A replicated key-value store whose nodes all run in memory, on the caller's thread.
///
/// These are the server's nodes, with its defaults, limits and answers. Only their disks and network
/// are virtual, so a cluster also runs on `wasm32-unknown-unknown`. Every call returns once the nodes have
/// done its work. Values expire by the system's clock. With a [virtual one](ClusterBuilder::start_time), the
/// same calls always give the same results.
///
/// ```
/// # use ringlab_core as ringlab;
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
/// | share it, or pass it to code that takes a [`Store`](crate::kv::Store) | [`into_shared`](Self::into_shared) |
/// | change the nodes | [`add`](Self::add), [`remove`](Self::remove), [`crash`](Self::crash), [`restart`](Self::restart) |
/// | see where keys are | [`ring`](Self::ring), [`keys_on`](Self::keys_on), [`last_route`](Self::last_route), [`last_moves`](Self::last_moves) |
/// | let time pass | [`advance`](Self::advance), [`set_time`](Self::set_time) |
/// | save and restore the keys | `export` and `import`, with the feature `serde` |
///
/// The data is gone when the cluster is dropped. A clone is independent, but shares the memory of
/// what neither has changed. Its writes get ETags and contexts of their own. For a
/// durable store with the same methods, see `Database` in the crate `ringlab-db`. For latency,
/// partitions and random faults, see the crate `ringlab-sim`.
#[derive(Clone)]
pub struct Cluster {
    driver: Driver<NoDisk>,
    /// The members that have crashed, as they were at that moment.
    crashed: BTreeMap<NodeId, MemoryNode>,
    /// The members by name. Its ring equals that of `placement`.
    ring: HashRing,
    /// The members before the latest change.
    previous_ring: Option<HashRing>,
    placement: Placement,
    /// The layout version of `placement`.
    version: u64,
    settings: Settings,
    sequencer: Sequencer<()>,
    /// Whether every replica is known to have had every write.
    replicas_agree: bool,
    collector: Collector,
    lineage: Lineage,
    changes: Changes,
    route: LastRoute,
    clock: Clock,
    /// When the clock started, since 1970.
    start: Duration,
}

impl Cluster {
    /// Returns a builder with no nodes and the server's defaults: N = 3 and R = W = 2.
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder::default()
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
