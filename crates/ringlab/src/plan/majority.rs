//! The majorities that systems need: of a key's copies, and in Redis Cluster of the masters.

use crate::placement::Topology;

/// Returns the most copies of a key.
pub(super) fn copies(topology: &Topology) -> usize {
    topology.replicas().min(topology.nodes().len()).max(1)
}

/// Returns the count that a quorum is a part of. In Cassandra that is the replication factor, even
/// if there are too few nodes for so many `copies`.
pub(super) fn quorum_base(topology: &Topology, copies: usize, datacenter: Option<&str>) -> usize {
    let factor = topology.replication_factor(datacenter);
    factor.map_or(copies, |factor| factor.max(copies))
}

/// Returns the copies that a request needs by default, given its [`quorum_base`].
pub(super) fn default_quorum(topology: &Topology, base: usize) -> usize {
    if topology.profile().needs_majority {
        base / 2 + 1
    } else {
        1
    }
}

/// The Redis masters that have slots, and so a vote. Other systems have none.
pub(super) struct Masters {
    has_vote: Vec<bool>,
    live: usize,
    majority: usize,
}

impl Masters {
    pub(super) fn new(topology: &Topology) -> Self {
        let mut has_vote = vec![false; topology.nodes().len()];
        for &master in topology.slots().unwrap_or_default().iter().flatten() {
            has_vote[usize::from(master)] = true;
        }
        let voters = || {
            topology
                .nodes()
                .iter()
                .zip(&has_vote)
                .filter(|(_, votes)| **votes)
        };
        Self {
            live: voters().filter(|(node, _)| node.is_live()).count(),
            majority: topology.slots().map_or(0, |_| voters().count() / 2 + 1),
            has_vote,
        }
    }

    /// Returns whether the cluster stops when these live nodes fail together.
    pub(super) fn lack_majority(&self, down: &[usize]) -> bool {
        self.live - down.iter().filter(|&&node| self.has_vote[node]).count() < self.majority
    }
}
