//! Redis Cluster serves nothing without a majority of its masters.

use crate::placement::Topology;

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
