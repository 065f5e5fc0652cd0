//! Places keys exactly as an imported system does.

use ringlab::placement::import::Pool;
use ringlab::placement::{
    Cassandra, CassandraNode, CassandraStrategy, Compatible, Placement, PlacementError,
    RedisCluster, RedisGroup,
};

/// The part of a configuration that determines where keys are placed.
#[derive(Clone, Debug)]
pub(in crate::worker) enum Places {
    /// A proxy's server pool and hash settings.
    Pool(Pool),
    /// Redis Cluster slot assignments, one group per master.
    Slots(Vec<RedisGroup>),
    /// Cassandra token assignments.
    Tokens(Vec<CassandraNode>),
}

/// An imported system's placement. Nodes are identified by their index in the configuration.
pub(super) enum AsSystem {
    Pool(Compatible),
    Slots(RedisCluster),
    Tokens(Cassandra),
}

impl AsSystem {
    /// Builds the placement with all nodes.
    pub(super) fn new(places: &Places) -> Result<Self, PlacementError> {
        Ok(match places {
            Places::Pool(pool) => Self::Pool(pool.clone().place()?),
            Places::Slots(groups) => Self::Slots(RedisCluster::new(&masters(groups))?),
            Places::Tokens(nodes) => Self::Tokens(Cassandra::new(nodes, &ONE)?),
        })
    }

    /// Builds the placement without node `leaving`, which shifts later indices down by one. Returns
    /// `None` for Redis Cluster, whose operators reassign slots manually.
    pub(super) fn without(places: &Places, leaving: usize) -> Option<Result<Self, PlacementError>> {
        let mut less = places.clone();
        match &mut less {
            Places::Pool(pool) => drop(pool.nodes.remove(leaving)),
            Places::Tokens(nodes) => drop(nodes.remove(leaving)),
            Places::Slots(_) => return None,
        }
        Some(Self::new(&less))
    }

    pub(super) fn primary(&self, key: &[u8]) -> Option<usize> {
        match self {
            Self::Pool(pool) => pool.primary(key),
            Self::Slots(cluster) => cluster.primary(key),
            Self::Tokens(cluster) => cluster.primary(key),
        }
    }
}

/// Selects only the owner of a token's range, which is the first replica under any strategy.
const ONE: CassandraStrategy = CassandraStrategy::Simple(1);

/// Strips the replicas from each group, so that a node's index equals its group's index.
fn masters(groups: &[RedisGroup]) -> Vec<RedisGroup> {
    let master = |group: &RedisGroup| RedisGroup {
        nodes: group.nodes.first().cloned().into_iter().collect(),
        slots: group.slots.clone(),
    };
    groups.iter().map(master).collect()
}
