//! Places keys exactly as an imported system does.

use ringlab::placement::import::Pool;
use ringlab::placement::{
    Cassandra, CassandraNode, CassandraStrategy, Compatible, Placement, PlacementError,
    RedisCluster, RedisGroup,
};

/// The part of a configuration that determines where keys are placed.
#[derive(Clone, Debug)]
pub(in crate::worker) enum PlacementConfig {
    /// A proxy's server pool and hash settings.
    Pool(Pool),
    /// Redis Cluster slot assignments, one group per master.
    Slots(Vec<RedisGroup>),
    /// Cassandra token assignments.
    Tokens(Vec<CassandraNode>),
}

/// An imported system's placement. Nodes are identified by their index in the configuration.
pub(super) enum SystemPlacement {
    Pool(Compatible),
    Slots(RedisCluster),
    Tokens(Cassandra),
}

impl SystemPlacement {
    /// Builds the placement with all nodes.
    pub(super) fn new(placement: &PlacementConfig) -> Result<Self, PlacementError> {
        Ok(match placement {
            PlacementConfig::Pool(pool) => Self::Pool(pool.clone().place()?),
            PlacementConfig::Slots(groups) => Self::Slots(RedisCluster::new(&masters(groups))?),
            PlacementConfig::Tokens(nodes) => Self::Tokens(Cassandra::new(nodes, &PRIMARY_ONLY)?),
        })
    }

    /// Builds the placement without node `leaving`, which shifts later indices down by one. Returns
    /// `None` for Redis Cluster, whose operators reassign slots manually.
    pub(super) fn without(
        placement: &PlacementConfig,
        leaving: usize,
    ) -> Option<Result<Self, PlacementError>> {
        let mut reduced = placement.clone();
        match &mut reduced {
            PlacementConfig::Pool(pool) => drop(pool.nodes.remove(leaving)),
            PlacementConfig::Tokens(nodes) => drop(nodes.remove(leaving)),
            PlacementConfig::Slots(_) => return None,
        }
        Some(Self::new(&reduced))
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
const PRIMARY_ONLY: CassandraStrategy = CassandraStrategy::Simple(1);

/// Strips the replicas from each group, so that a node's index equals its group's index.
fn masters(groups: &[RedisGroup]) -> Vec<RedisGroup> {
    let master = |group: &RedisGroup| RedisGroup {
        nodes: group.nodes.first().cloned().into_iter().collect(),
        slots: group.slots.clone(),
    };
    groups.iter().map(master).collect()
}
