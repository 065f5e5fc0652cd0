//! What is wrong with each node, what a change waits for, and the remedies.

use crate::ring::NodeId;
use crate::store::api::{ApiError, Remedy, Surface};
use crate::store::protocol::layout::{ChangeError, Layout, Step};
use crate::store::storage::RangeSet;

use super::{ClusterState, NodeReport};

/// What keeps a node from serving in full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The node is stopped or unreachable.
    Down,
    /// The node's disk is full.
    DiskFull,
    /// The node has restarted, and asks its peers whether its data is current.
    Verifying,
    /// One of its files cannot be read.
    Unreadable,
    /// The node has lost all its data, and so has every other member.
    AllEmpty,
    /// The node has lost data of which no replica has an intact copy.
    Unrecoverable,
    /// The node refuses puts, to keep room for deletes.
    LowOnSpace,
    /// The node is restoring data from the other replicas.
    Refilling,
}

impl Problem {
    /// Describes the problem of a node, with its remedy for an operator.
    #[must_use]
    pub fn describe(self, node: NodeId) -> String {
        self.describe_on(Surface::Http, node)
    }

    /// Like [`Self::describe`], in the terms of `surface`.
    #[must_use]
    pub fn describe_on(self, surface: Surface, node: NodeId) -> String {
        let text = match self {
            Self::Down => return ApiError::from(ChangeError::Unheard(node)).describe(surface),
            Self::DiskFull => {
                "out of disk space or file descriptors; writes resume once some are free"
            }
            Self::Verifying => {
                "asking its peers whether its data is current, for two seconds at most"
            }
            Self::Unreadable => &format!(
                "the node keeps the file and retries, so fix the cause; it replaces a bad sector by \
                 itself if the other replicas must have every write; otherwise refill or replace the \
                 node, and {}",
                Remedy::KeepForSalvage.describe(surface)
            ),
            Self::AllEmpty => {
                "every node has lost its data, so none can refill; restore their directories, or stop \
                 all processes, move their data directories away, start afresh and import a backup, \
                 which brings back the keys that were deleted since it was made"
            }
            Self::Unrecoverable => &format!(
                "damaged data has no intact replica; {}",
                Remedy::AcceptLoss(node).describe(surface)
            ),
            Self::LowOnSpace => {
                "low on disk space, so it refuses puts; delete keys, enlarge the disk, or move away \
                 any files that it has set aside"
            }
            Self::Refilling => {
                "restoring damaged or missing data, which needs all other replicas to be up"
            }
        };
        text.to_owned()
    }
}

impl ClusterState {
    /// Returns the most serious problem of a node.
    #[must_use]
    pub fn problem(&self, id: NodeId) -> Option<Problem> {
        let Some(node) = self.running(id) else {
            return Some(Problem::Down);
        };
        let problems = [
            (node.is_disk_full, Problem::DiskFull),
            (node.is_verifying, Problem::Verifying),
            (node.read_failure.is_some(), Problem::Unreadable),
            (self.is_all_empty(), Problem::AllEmpty),
            (!node.unrecoverable.is_empty(), Problem::Unrecoverable),
            (node.is_low_on_space, Problem::LowOnSpace),
            (!node.incomplete.is_empty(), Problem::Refilling),
        ];
        problems
            .into_iter()
            .find_map(|(applies, problem)| applies.then_some(problem))
    }

    /// Iterates over the members that have a problem.
    pub fn problems(&self) -> impl Iterator<Item = (NodeId, Problem)> {
        let members = self.members().into_keys();
        members.filter_map(|id| Some((id, self.problem(id)?)))
    }

    /// Returns the ranges in which a recovery may have lost acknowledged writes, and a member on
    /// which an operator can accept that.
    #[must_use]
    pub fn possible_loss(&self) -> Option<(NodeId, RangeSet)> {
        let members = self.all_running().filter(|(id, _)| self.layout.has(*id));
        let reports = members.filter(|(_, node)| !node.possibly_lost.is_empty());
        let reports = reports.map(|(id, node)| (id, node.possibly_lost.clone()));
        reports.reduce(|(first, all), (_, ranges)| (first, all.union(&ranges)))
    }

    /// Returns the participants of the current change that have not reached its step or cannot
    /// continue.
    #[must_use]
    pub fn stragglers(&self) -> Vec<NodeId> {
        let Some(change) = self.change() else {
            return Vec::new();
        };
        let stage = self.layout.stage();
        let keeps_up = |id: NodeId, node: &NodeReport| {
            let lacks_space = node.is_low_on_space && change.targets.contains(&id);
            // Data moves only at the `Announced` step.
            let cannot_receive = stage.step == Step::Announced && lacks_space;
            let has_reached_step = node.layout.as_ref().map(Layout::stage) >= Some(stage);
            let is_intact = node.incomplete.is_empty() && node.read_failure.is_none();
            has_reached_step && is_intact && !node.is_disk_full && !cannot_receive
        };
        let participants = change
            .nodes
            .iter()
            .copied()
            .filter(|&id| !self.layout.has_lost(id));
        participants
            .filter(|&id| !self.running(id).is_some_and(|node| keeps_up(id, node)))
            .collect()
    }

    /// Returns the nodes that the current change waits for: its [stragglers](Self::stragglers), or
    /// else the nodes whose work the leader awaits.
    #[must_use]
    pub fn waiting_for(&self) -> Vec<NodeId> {
        let stragglers = self.stragglers();
        let leader = self
            .layout
            .lead()
            .and_then(|lead| self.running(lead.leader));
        match leader {
            Some(leader) if stragglers.is_empty() => leader.awaited.clone(),
            _ => stragglers,
        }
    }

    /// Returns what blocks the current change, and the way out.
    #[must_use]
    pub fn remedy(&self) -> Option<String> {
        if let Err(error) = self.check_unblocked(&[]) {
            return Some(error.to_string());
        }
        self.stragglers().into_iter().find_map(|id| {
            Some(match self.problem(id)? {
                // The layout no longer lists the node, so it cannot be removed.
                Problem::Down => format!(
                    "waiting for node {}, which has left and is down; the change ends once the \
                     members notice that",
                    id.0
                ),
                problem => format!("waiting for node {}: {}", id.0, problem.describe(id)),
            })
        })
    }

    /// Returns whether all nodes run on wiped disks, and each waits for the others to refill it.
    fn is_all_empty(&self) -> bool {
        let is_wiped = |id: &NodeId| {
            let node = self.running(*id);
            node.is_some_and(|node| node.layout.is_none() && !node.incomplete.is_empty())
        };
        let members = self.members();
        match members.is_empty() {
            true => self.reports.keys().all(is_wiped),
            false => members.keys().all(is_wiped),
        }
    }
}
