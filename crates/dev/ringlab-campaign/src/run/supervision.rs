//! What servers do by themselves: they poll each other, rescue a change that cannot end, and keep
//! trying to join. The core's [`ClusterState`] makes the decisions, as it does in the server.

use std::time::Duration;

use ringlab_core::internal::supervision::{
    ClusterState, JoinProgress, NodeReport, REJOIN_DELAY, Submission,
};
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};
use ringlab_core::time::Instant;

use super::Run;
use crate::checker::Check;
use ringlab_sim::internal::world::fault::Fault;

/// How often a server checks on its cluster.
const SUPERVISION_INTERVAL: Duration = Duration::from_millis(250);
/// How long a change may stay at one step without the status saying what it waits for.
const UNEXPLAINED_WAIT_MAX: Duration = Duration::from_secs(10);

/// A process that wants to become a member.
#[derive(Clone, Copy)]
pub(super) enum Joiner {
    /// Not yet admitted. The process starts asking to join at this time.
    Offering(Instant),
    /// Admitted. The process has been running as this node since this time.
    Running(NodeId, Instant),
}

impl Run<'_> {
    /// Returns what a server that reaches every running node knows of the cluster.
    pub(super) fn cluster_state(&self) -> ClusterState {
        let reports = self.cluster.nodes().map(|node| {
            let is_running = self.cluster.is_up(node.id()) && !self.cluster.is_paused(node.id());
            (node.id(), NodeReport::of(node, is_running))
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
                    self.cluster.inject(Fault::Destroy(id));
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
