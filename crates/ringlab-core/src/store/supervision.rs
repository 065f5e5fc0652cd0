//! The decisions that take the reports of all nodes: what is wrong and how to fix it, which node gets
//! an operator's command, and when a new process gives up its attempt to join.
//!
//! The server acts on these, and so does the operator of the random fault runs. This module is not
//! part of the stable API.

mod commands;
mod disk_space;
mod joining;
mod local_report;
mod problems;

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
pub use self::local_report::LocalReport;
pub use self::problems::Problem;
pub use crate::store::Fitness;

/// What a driver last heard from one node.
pub trait NodeReport {
    /// Returns the part of the report that decisions depend on.
    fn summary(&self) -> NodeSummary<'_>;
}

/// The state of a node. For one that is not running, this is its last known state.
#[derive(Clone, Copy, Debug)]
pub struct NodeSummary<'a> {
    /// Whether the node runs and can be reached.
    pub is_running: bool,
    /// See [`Node::state`](crate::store::Node::state).
    pub state: NodeState,
    /// The layout that the node has on disk.
    pub layout: Option<&'a Layout>,
    /// The layout version that it has in memory, which may be later.
    pub unsynced_version: u64,
    /// See [`Node::deferred_change`](crate::store::Node::deferred_change).
    pub has_deferred_change: bool,
    /// See [`Node::hints`](crate::store::Node::hints).
    pub hints: usize,
    /// The ranges that it must resync before it serves them.
    pub incomplete: &'a RangeSet,
    /// See [`Node::unrecoverable_ranges`](crate::store::Node::unrecoverable_ranges).
    pub unrecoverable: &'a RangeSet,
    /// The ranges of [`Node::read_failure`](crate::store::Node::read_failure).
    pub unreadable: Option<&'a RangeSet>,
    /// The ranges of [`Node::possible_loss`](crate::store::Node::possible_loss).
    pub possibly_lost: &'a RangeSet,
    /// See [`Node::is_verifying`](crate::store::Node::is_verifying).
    pub is_verifying: bool,
    /// See [`Node::is_disk_full`](crate::store::Node::is_disk_full).
    pub is_disk_full: bool,
    /// See [`Node::is_low_on_space`](crate::store::Node::is_low_on_space).
    pub is_low_on_space: bool,
    /// See [`Node::awaited_nodes`](crate::store::Node::awaited_nodes).
    pub awaited: &'a [NodeId],
}

/// The state of a cluster, pieced together from its nodes' reports.
#[derive(Clone, Debug)]
pub struct ClusterState<R> {
    /// The most advanced layout that any node has reported.
    pub layout: Layout,
    /// The report of each node that has been heard of, member or not.
    pub reports: BTreeMap<NodeId, R>,
}

impl NodeSummary<'_> {
    /// Returns whether the node runs and considers itself a member.
    #[must_use]
    pub fn is_serving(&self) -> bool {
        self.is_running && self.layout.is_some() && self.state != NodeState::Removed
    }

    /// Returns how well the node can coordinate requests.
    #[must_use]
    pub fn fitness(&self) -> Fitness {
        let has_all_data =
            self.incomplete.is_empty() && self.unreadable.is_none() && !self.is_verifying;
        let has_space = !self.is_disk_full && !self.is_low_on_space;
        if !self.is_serving() {
            Fitness::NotServing
        } else if self.state != NodeState::Joining && has_all_data && has_space {
            Fitness::Fit
        } else {
            Fitness::Impaired
        }
    }
}

impl<R: NodeReport> ClusterState<R> {
    /// Combines `reports` with the latest layout that was `known` before them.
    #[must_use]
    pub fn new(known: &Layout, reports: BTreeMap<NodeId, R>) -> Self {
        let reported = reports
            .values()
            .filter_map(|report| report.summary().layout);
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
    pub fn serving(&self) -> impl Iterator<Item = (NodeId, &R)> {
        let reports = self.reports.iter().map(|(&id, report)| (id, report));
        reports.filter(|(id, report)| report.summary().is_serving() && self.layout.has(*id))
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
            .filter_map(|(_, node)| node.layout?.change());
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
        let mut serving = self.serving().map(|(_, report)| report.summary());
        self.change().is_none() && !serving.any(|node| node.has_deferred_change)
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
        match self.running(id).filter(NodeSummary::is_serving) {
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
    fn running(&self, id: NodeId) -> Option<NodeSummary<'_>> {
        Some(self.reports.get(&id)?.summary()).filter(|node| node.is_running)
    }

    fn unreadable(&self, id: NodeId) -> Option<&RangeSet> {
        self.reports.get(&id)?.summary().unreadable
    }

    fn all_running(&self) -> impl Iterator<Item = (NodeId, NodeSummary<'_>)> {
        let nodes = self
            .reports
            .iter()
            .map(|(&id, report)| (id, report.summary()));
        nodes.filter(|(_, node)| node.is_running)
    }

    fn node_health(&self, id: NodeId) -> NodeHealth {
        // A verifying node may report all its ranges as incomplete, but is not known to have lost any.
        let node = self.reports.get(&id).map(R::summary);
        let Some(node) = node.filter(|node| !node.is_verifying) else {
            return NodeHealth::default();
        };
        NodeHealth {
            is_up: node.is_running && node.state != NodeState::Removed,
            has_layout: node.layout.is_some(),
            is_full: node.is_disk_full,
            is_low_on_space: node.is_low_on_space,
            missing: match self.unreadable(id) {
                Some(unreadable) => node.incomplete.union(unreadable),
                None => node.incomplete.clone(),
            },
            // An operator may have accepted the loss since a node stopped.
            possibly_lost: if node.is_running {
                node.possibly_lost.clone()
            } else {
                RangeSet::default()
            },
        }
    }
}
