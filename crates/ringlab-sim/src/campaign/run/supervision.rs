//! What servers do by themselves: they poll each other, rescue a change that cannot end, and keep
//! trying to join. The core's [`ClusterState`] makes the decisions, as it does in the server.

use std::time::Duration;

use ringlab::ring::{NodeId, Ring};
use ringlab::store::protocol::layout::{Layout, MembershipChange};
use ringlab::store::storage::RangeSet;
use ringlab::store::supervision::{
    ClusterState, JoinProgress, NodeReport, NodeSummary, REJOIN_DELAY, Submission,
};
use ringlab::time::Instant;

use super::Run;
use crate::campaign::checker::Check;
use crate::world::cluster::Node;

/// How often a server checks on its cluster.
const SUPERVISION_INTERVAL: Duration = Duration::from_millis(250);
/// How long a change may stay at one step without the status saying what it waits for.
const UNEXPLAINED_WAIT_MAX: Duration = Duration::from_secs(10);

/// What a poll of a node returns. For a node that is down, it is the last such report.
pub(super) struct Report<'a> {
    node: &'a Node,
    is_up: bool,
    is_paused: bool,
    possibly_lost: RangeSet,
    awaited: Vec<NodeId>,
    outdated_peers: Vec<NodeId>,
}

/// A process that wants to become a member.
#[derive(Clone, Copy)]
pub(super) enum Joiner {
    /// Not yet admitted. The process starts asking to join at this time.
    Offering(Instant),
    /// Admitted. The process has been running as this node since this time.
    Running(NodeId, Instant),
}

impl NodeReport for Report<'_> {
    fn summary(&self) -> NodeSummary<'_> {
        let node = self.node;
        NodeSummary {
            is_running: self.is_up && !self.is_paused,
            state: node.state(),
            // A node that has stopped may not have synced its last step.
            layout: node.layout().filter(|_| self.is_up && !self.is_paused),
            unsynced_version: node.layout().map_or(0, |layout| layout.stage().version),
            has_deferred_change: node.deferred_change().is_some(),
            hints: node.hints(),
            incomplete: node.corrupt_ranges(),
            unrecoverable: node.unrecoverable_ranges(),
            possibly_lost: &self.possibly_lost,
            is_verifying: node.is_verifying(),
            is_disk_full: node.is_disk_full(),
            is_low_on_space: node.is_low_on_space(),
            awaited: &self.awaited,
            outdated_peers: &self.outdated_peers,
        }
    }

    fn unreadable(&self) -> Option<&RangeSet> {
        self.node.read_failure().map(|(_, ranges)| ranges)
    }
}

impl Run<'_> {
    /// Returns what a server that reaches every running node knows of the cluster.
    pub(super) fn cluster_state(&self) -> ClusterState<Report<'_>> {
        let reports = self.cluster.nodes().map(|node| {
            let loss = node.possible_loss().map(|loss| loss.ranges.clone());
            let report = Report {
                node,
                is_up: self.cluster.is_up(node.id()),
                is_paused: self.cluster.is_paused(node.id()),
                possibly_lost: loss.unwrap_or_default(),
                awaited: node.awaited_nodes(),
                outdated_peers: node.outdated_peers(),
            };
            (node.id(), report)
        });
        let ring = Ring::new(1).expect("one virtual node is within the limits");
        let unknown = Layout::settled(0, ring.into(), self.trial.setup.settings.quorum_config());
        ClusterState::new(&unknown, reports.collect())
    }

    pub(super) fn submit(&mut self, Submission { node, command }: Submission) {
        self.cluster.command(node, command);
    }

    /// Does the servers' periodic work, if it is due.
    pub(super) fn supervise(&mut self) {
        let now = self.cluster.now();
        if self.next_supervision.is_none_or(|due| due > now) {
            return;
        }
        self.next_supervision = Some(now + SUPERVISION_INTERVAL);
        self.cluster.poll_clocks();
        if let Some(takeover) = self.cluster_state().rescue() {
            self.submit(takeover);
        }
        for joiner in std::mem::take(&mut self.joiners) {
            let joiner = self.advance_joiner(joiner);
            self.joiners.extend(joiner);
        }
        self.check_wait_is_explained();
    }

    pub(super) fn start_joiner(&mut self) {
        self.joiners.push(Joiner::Offering(self.cluster.now()));
    }

    /// Returns the next state of a process, or `None` once it is a member or no ID is left for it.
    fn advance_joiner(&mut self, joiner: Joiner) -> Option<Joiner> {
        let (now, state) = (self.cluster.now(), self.cluster_state());
        match joiner {
            Joiner::Offering(from) => {
                let is_ready = now >= from
                    && state
                        .check_settled()
                        .and(state.check_unblocked(&[]))
                        .is_ok();
                let Some(leader) = state.decider(&[]).ok().filter(|_| is_ready) else {
                    return Some(joiner);
                };
                let id = state.unused_id(self.operator.next_id());
                let node = self.operator.new_node_from(id)?;
                self.layout_changes = true;
                let add = vec![node];
                self.cluster.admin(
                    leader,
                    MembershipChange {
                        add,
                        ..Default::default()
                    },
                );
                Some(Joiner::Running(id, now))
            }
            // The simulator shuts a node down by itself once it has been removed.
            Joiner::Running(id, _) if self.cluster.node(id).is_none() => {
                Some(Joiner::Offering(now + REJOIN_DELAY))
            }
            Joiner::Running(id, _) if !self.cluster.is_up(id) || self.cluster.is_paused(id) => {
                Some(joiner)
            }
            Joiner::Running(id, since) => match state.join_progress(id, now.since(since)) {
                JoinProgress::Unannounced | JoinProgress::Announced => Some(joiner),
                JoinProgress::Admitted => None,
                JoinProgress::Failed => {
                    self.cluster.destroy(id);
                    Some(Joiner::Offering(now + REJOIN_DELAY))
                }
            },
        }
    }

    /// Checks that when a membership change stalls, the status names the nodes that block it
    /// (liveness property L2).
    fn check_wait_is_explained(&mut self) {
        let (now, state) = (self.cluster.now(), self.cluster_state());
        let stage = state.layout.stage();
        if state.change().is_none() || !state.waiting_for().is_empty() {
            self.unexplained_wait = None;
            return;
        }
        let earlier = self.unexplained_wait.filter(|(at, _)| *at == stage);
        let since = earlier.map_or(now, |(_, since)| since);
        self.unexplained_wait = Some((stage, since));
        if now.since(since) > UNEXPLAINED_WAIT_MAX {
            let message = format!("the change stays at {stage:?}, and the status does not say why");
            self.findings.report(Check::EverythingEnds, now, message);
        }
    }
}

#[cfg(test)]
mod tests;
