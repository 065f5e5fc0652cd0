//! A node's view of the status of every member, including itself.

use std::ops::Bound::{Excluded, Unbounded};

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::health::{Health, Status};

/// The latest known statuses. Nodes that were never suspected have no entry, so a healthy cluster
/// of any size needs no memory.
#[derive(Clone, Debug, Default)]
pub(super) struct PeerStates {
    statuses: SortedMap<NodeId, Status>,
    /// Suspect and down nodes. The value counts the periods that a suspicion has lasted.
    unhealthy: SortedMap<NodeId, u32>,
    /// The round-robin position in `unhealthy`.
    cursor: Option<NodeId>,
}

impl PeerStates {
    /// Returns the number of peers whose status has changed.
    pub(super) fn len(&self) -> usize {
        self.statuses.len()
    }

    pub(super) fn status(&self, node: NodeId) -> Status {
        self.statuses.get(&node).copied().unwrap_or_default()
    }

    /// Records a status, which the caller has found to be newer.
    pub(super) fn set(&mut self, node: NodeId, status: Status) {
        self.statuses.insert(node, status);
        if status.health == Health::Up {
            self.unhealthy.remove(&node);
        } else {
            self.unhealthy.insert(node, 0);
        }
    }

    /// Ages all suspicions by one period and returns the nodes that have reached `timeout` periods.
    pub(super) fn age_suspects(&mut self, timeout: u32) -> Vec<NodeId> {
        let statuses = &self.statuses;
        let suspect = |node: &NodeId| {
            statuses
                .get(node)
                .is_some_and(|s| s.health == Health::Suspect)
        };
        let mut expired = Vec::new();
        for (&node, periods) in self.unhealthy.iter_mut().filter(|(node, _)| suspect(node)) {
            *periods += 1;
            if *periods >= timeout {
                expired.push(node);
            }
        }
        expired
    }

    /// Returns up to `limit` suspect or down nodes, in round-robin order.
    pub(super) fn next_unhealthy(&mut self, limit: usize) -> Vec<NodeId> {
        let after = self.cursor.map_or(Unbounded, Excluded);
        let later = self.unhealthy.range((after, Unbounded));
        let nodes = later.chain(&self.unhealthy).map(|(node, _)| *node);
        let nodes: Vec<_> = nodes.take(limit.min(self.unhealthy.len())).collect();
        self.cursor = nodes.last().copied();
        nodes
    }

    pub(super) fn retain(&mut self, keep: impl Fn(NodeId) -> bool) {
        self.statuses.retain(|node, _| keep(*node));
        self.unhealthy.retain(|node, _| keep(*node));
    }
}
