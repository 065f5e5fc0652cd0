//! The decisions that take the reports of all nodes: what is wrong and how to fix it, which node gets
//! an operator's command, and when a new process gives up its attempt to join.
//!
//! The server acts on these, and so does the operator of the random fault runs. This module is not
//! part of the stable API.

mod commands;
mod disk_space;
mod joining;
mod problems;
mod report;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::ring::{NodeId, NodeSpec};
use crate::sorted::collect_tree;
use crate::store::health::{Health, NodeHealth};
use crate::store::model::settings::Settings;
use crate::store::node::held_ranges;
use crate::store::protocol::NodeState;
use crate::store::protocol::layout::{Change, Layout, Lead, Placement, Step};
use crate::store::storage::RangeSet;

pub use self::commands::{Submission, no_node};
pub use self::disk_space::{SharedDisk, SpaceEstimate};
pub use self::joining::{JoinProgress, REJOIN_DELAY};
pub use self::problems::Problem;
pub use self::report::{Counters, NodeReport};
pub(crate) use crate::store::Fitness;

/// The state of a cluster, pieced together from its nodes' reports.
#[derive(Clone, Debug)]
pub struct ClusterState {
    /// The most advanced layout that any node has reported.
    pub layout: Layout,
    /// The report of each node that has been heard of, member or not.
    pub reports: BTreeMap<NodeId, NodeReport>,
}

impl ClusterState {
    /// Combines `reports` with the latest layout that was `known` before them.
    #[must_use]
    pub fn new(known: &Layout, reports: BTreeMap<NodeId, NodeReport>) -> Self {
        let reported = reports.values().filter_map(|report| report.layout.as_ref());
        let progress = |layout: &&Layout| (layout.stage(), layout.lead().map(Lead::rank));
        let latest = [known].into_iter().chain(reported).max_by_key(progress);
        Self {
            layout: latest.unwrap_or(known).clone(),
            reports,
        }
    }

    /// Returns the cluster's members, including those that are joining or leaving.
    #[must_use]
    pub fn members(&self) -> BTreeMap<NodeId, &NodeSpec> {
        let before = self.layout.last_settled().1.ring.nodes();
        let change = self.layout.change();
        let after = change
            .into_iter()
            .flat_map(|change| change.after.ring.nodes());
        collect_tree(before.chain(after).map(|node| (node.id, node)))
    }

    /// Iterates over the members that run and know that they are members.
    pub fn serving(&self) -> impl Iterator<Item = (NodeId, &NodeReport)> {
        let reports = self.reports.iter().map(|(&id, report)| (id, report));
        reports.filter(|(id, report)| report.is_serving() && self.layout.has(*id))
    }

    /// Returns the members that a change would wait for in vain.
    #[must_use]
    pub fn down(&self) -> Vec<NodeId> {
        let members = self.members().into_keys();
        members
            .filter(|&id| self.layout.has(id) && self.running(id).is_none())
            .collect()
    }

    /// Returns the latest change, until every running participant has finished it.
    #[must_use]
    pub fn change(&self) -> Option<&Arc<Change>> {
        let mut changes = self
            .all_running()
            .filter_map(|(_, node)| node.layout.as_ref()?.change());
        let version = self.layout.stage().version;
        self.layout
            .change()
            .or_else(|| changes.find(|change| change.version == version))
    }

    /// Returns whether `change`, which must be the latest, is being rolled back or has been.
    #[must_use]
    pub fn is_rolled_back(&self, change: &Change) -> bool {
        match self.layout.stage().step {
            Step::Released => *self.layout.placement() != change.after,
            step => step == Step::Withdrawn,
        }
    }

    /// Returns whether no change is in progress or about to start.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.change().is_none() && !self.serving().any(|(_, node)| node.has_deferred_change)
    }

    /// Returns whether the change to `version` has finished or been rolled back.
    #[must_use]
    pub fn has_ended(&self, version: u64) -> bool {
        let latest = self.layout.stage().version;
        latest > version || (latest == version && self.change().is_none())
    }

    /// Returns the ranges in which a node is not known to have all that it acknowledged.
    #[must_use]
    pub fn missing(&self, id: NodeId) -> RangeSet {
        match self.running(id).filter(|node| node.is_serving()) {
            Some(node) => node.incomplete.clone(),
            None => RangeSet::default().complement(),
        }
    }

    /// Assesses the cluster's health.
    #[must_use]
    pub fn assess(&self, settings: &Settings) -> Health {
        Health::assess(&self.layout, settings, |id| self.node_health(id))
    }

    /// Returns whether the replicas of `token` can serve reads and deletes, but some decline values.
    #[must_use]
    pub fn lacks_only_space(&self, token: Token, settings: &Settings) -> bool {
        let replicas = self.layout.placement().replicas(token);
        let is_low = |&id| self.problem(id) == Some(Problem::LowOnSpace);
        replicas.iter().any(is_low) && {
            let health = self.assess(settings);
            !health.no_read_quorum.contains(token) && !health.no_write_quorum.contains(token)
        }
    }

    /// Returns the ranges in which giving up the `lost` nodes may lose an acknowledged write: those
    /// where they and the incomplete replicas may have been its only holders.
    #[must_use]
    pub fn at_risk(&self, placement: &Placement, lost: &[NodeId]) -> RangeSet {
        let layout = Layout::settled(0, placement.ring.clone(), placement.sizes);
        // No setting outside the layout affects the number of copies.
        let health = Health::assess(&layout, &Settings::default(), |id| {
            if lost.contains(&id) {
                NodeHealth::default()
            } else {
                self.node_health(id)
            }
        });
        let owners = held_ranges(&placement.ring, placement.sizes.replication).into_iter();
        let on_lost = owners.filter_map(|(id, ranges)| lost.contains(&id).then_some(ranges));
        health
            .at_risk
            .intersection(&RangeSet::in_at_least(1, on_lost))
    }

    /// Returns the state of a node, if it is running.
    fn running(&self, id: NodeId) -> Option<&NodeReport> {
        self.reports.get(&id).filter(|node| node.is_running())
    }

    fn all_running(&self) -> impl Iterator<Item = (NodeId, &NodeReport)> {
        let nodes = self.reports.iter().map(|(&id, report)| (id, report));
        nodes.filter(|(_, node)| node.is_running())
    }

    fn node_health(&self, id: NodeId) -> NodeHealth {
        // A verifying node may report all its ranges as incomplete, but is not known to have lost any.
        let Some(node) = self.reports.get(&id).filter(|node| !node.is_verifying) else {
            return NodeHealth::default();
        };
        NodeHealth {
            is_up: node.is_running() && node.state != NodeState::Removed,
            has_layout: node.layout.is_some(),
            is_full: node.is_disk_full,
            is_low_on_space: node.is_low_on_space,
            missing: match &node.read_failure {
                Some((_, unreadable)) => node.incomplete.union(unreadable),
                None => node.incomplete.clone(),
            },
            // An operator may have accepted the loss since a node stopped.
            possibly_lost: if node.is_running() {
                node.possibly_lost.clone()
            } else {
                RangeSet::default()
            },
        }
    }
}
