//! The operator once all faults have ended, who does what the status advises and nothing else.

use ringlab_core::internal::supervision::Problem;
use ringlab_core::ring::NodeId;
use ringlab_core::store::AdminCommand;
use ringlab_core::time::Instant;

use super::Run;
use crate::checker::{Clocks, Exception};
use ringlab_sim::internal::world::fault::Fault;

impl Run<'_> {
    /// Takes one step of the remedy for each problem in the status.
    pub(super) fn follow_advice(&mut self) {
        if let Some(dead) = self.dead {
            if self.cluster.is_up(dead) && !self.is_victim_abandoned {
                // It was started on its empty disk, and refills itself.
                self.dead = None;
            } else {
                self.cluster.inject(Fault::Crash(dead));
                self.replace(dead);
            }
        }
        let state = self.cluster_state();
        let warning = state.possible_loss();
        for (node, problem) in state.problems().collect::<Vec<_>>() {
            match problem {
                Problem::Unrecoverable => self.accept_loss(node),
                // Every node but the dead one has been started, and the disks have room for the data.
                Problem::Down | Problem::DiskFull | Problem::LowOnSpace => {}
                Problem::Verifying | Problem::Refilling => {}
                // Reads no longer fail, except of bad sectors, and one node always keeps its layout.
                Problem::Unreadable | Problem::AllEmpty => {}
            }
        }
        if let Some((node, _)) = warning {
            self.accept_loss(node);
        }
    }

    /// Follows the advice for three states that never end by themselves. Returns whether the cluster is in
    /// one. This comes late, so that it does not hide a cluster that should have needed no help.
    pub(super) fn follow_last_resort_advice(&mut self) -> bool {
        if let Some(node) = self.node_that_keeps_bad_sector() {
            self.findings.excuse(Exception::RefilledNode);
            self.cluster.inject(Fault::Wipe(node));
            self.cluster.inject(Fault::Restart(node));
            return true;
        }
        let mut has_acted = false;
        for (node, problem) in self.cluster_state().problems().collect::<Vec<_>>() {
            // The status warns of the files that were set aside.
            has_acted |= problem == Problem::LowOnSpace && self.remove_set_aside_files(node);
        }
        let state = self.cluster_state();
        // A joiner may give its id up while the members that wait for it are down.
        let is_gone = |id: &NodeId| {
            self.cluster.node(*id).is_none()
                && state.layout.last_settled().1.ring.node(*id).is_none()
        };
        let gone = state.waiting_for().into_iter().find(is_gone);
        let takeover = state.takeover(&state.lost_nodes(gone, false), false);
        if has_acted {
            self.findings.excuse(Exception::RemovedFiles);
        }
        if let Ok(Some(takeover)) = takeover {
            self.findings.excuse(Exception::RemovedJoiner);
            self.submit(takeover);
            return true;
        }
        has_acted
    }

    /// Returns a node that cannot read a file, if the quorums allow a write to have only one copy.
    fn node_that_keeps_bad_sector(&self) -> Option<NodeId> {
        let state = self.cluster_state();
        let quorum = state.layout.placement().effective_quorum();
        let may_be_only_copy = !quorum.intersect() || quorum.r == quorum.replication.n;
        let mut problems = state.problems();
        let unreadable = problems.find(|&(_, problem)| problem == Problem::Unreadable);
        let (node, _) = unreadable.filter(|_| may_be_only_copy && self.may_have_bad_sectors())?;
        (self.victim == Some(node)).then_some(node)
    }

    /// Lists the problems in the status, for the message of a violation.
    pub(super) fn describe_status(&self) -> String {
        let state = self.cluster_state();
        let problems = state
            .problems()
            .map(|(id, problem)| match self.cluster.disk(id) {
                Some(disk) if problem == Problem::LowOnSpace => {
                    let disk = disk.borrow();
                    format!(
                        "; {id:?}: {problem:?} with {:?}",
                        Vec::from_iter(disk.files())
                    )
                }
                _ => format!("; {id:?}: {problem:?}"),
            });
        let waiting = state.waiting_for().into_iter();
        problems
            .chain(waiting.map(|id| format!("; waiting for {id:?}")))
            .collect()
    }

    /// Runs `ringlab node accept-loss`.
    fn accept_loss(&mut self, node: NodeId) {
        if let Some(report) = self.cluster_state().reports.get(&node) {
            let now = self.cluster.now();
            let before = self.reported_loss_time(node).unwrap_or(now);
            self.accepted_losses.add(&report.unrecoverable, now);
            self.accepted_losses.add(&report.possibly_lost, before);
        }
        self.cluster.command(node, AdminCommand::AcceptDataLoss);
    }

    /// Returns the time before which `node` says that writes may be lost, if its clock is right.
    fn reported_loss_time(&self, node: NodeId) -> Option<Instant> {
        let before = self.cluster.node(node)?.possible_loss()?.before?;
        let epoch = self.cluster.unix_time() - self.cluster.now().since(Instant::ZERO);
        (self.trial.clocks() == Clocks::Exact).then(|| Instant::ZERO + before.saturating_sub(epoch))
    }

    /// Runs `ringlab node replace`, and adds `--force` if that is refused for the risk of a loss.
    fn replace(&mut self, dead: NodeId) {
        let state = self.cluster_state();
        let lost = state.lost_nodes(Some(dead), false);
        if state.check_unblocked(&lost).is_err() {
            return;
        }
        let at_risk = state.at_risk(state.layout.placement(), &lost);
        let force = !at_risk.is_empty();
        match state.takeover(&lost, force) {
            Ok(Some(takeover)) => self.submit(takeover),
            Ok(None) if state.is_settled() && !state.members().contains_key(&dead) => {
                self.cluster.inject(Fault::Destroy(dead));
                self.is_dead_removed = true;
            }
            Ok(None) if state.is_settled() => {
                let (leader, ring) = (state.decider(&lost), state.layout.reads().clone());
                if let (Ok(leader), Some(replacement)) = (leader, self.replacement(&ring)) {
                    self.layout_changes = true;
                    self.cluster.replace(leader, dead, replacement);
                }
            }
            Ok(None) | Err(_) => {}
        }
    }
}
