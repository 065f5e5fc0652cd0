//! Queues layout changes and submits them to the cluster, one at a time.

use std::sync::Arc;

use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::quorum::QuorumConfig;
use ringlab_core::store::protocol::layout::MembershipChange;

use super::membership::{self, Plan};
use super::modulo::ModuloCounter;
use super::primaries::Primaries;
use super::progress::Progress;
use super::report::{Moved, ReplicatedRing, Side, report};
use super::{COORDINATOR, Engine};
use crate::engine::protocol::{Command, CommandError, PossibleDataLoss, UndoAction, WAITING_MAX};

impl Engine {
    pub(super) fn change_membership(&mut self, mut command: Command) -> Result<(), CommandError> {
        let lost = self.nodes_to_give_up(&command)?;
        if let Command::Remove(ids) | Command::Replace(ids) = &mut command {
            // A node that went down while leaving only has to be declared lost.
            ids.retain(|id| self.is_in_spec(*id) || !lost.contains(id));
        }
        let plan = membership::plan(&self.spec, &command).transpose()?;
        let must_wait = self.progress.is_some() && lost.is_empty();
        if must_wait && (plan.is_some() || self.has_queue()) {
            if self.waiting.len() == WAITING_MAX {
                return Err(CommandError::TooManyWaiting);
            }
            self.waiting.push_back(command);
            return Ok(());
        }
        if self.progress.is_some() && !lost.is_empty() {
            self.take_over_without(&lost);
        }
        if let Some(mut plan) = plan {
            let change = &mut plan.change;
            change
                .lost
                .extend(change.remove.extract_if(.., |id| lost.contains(id)));
            self.begin(plan);
        }
        for &node in &lost {
            self.destroy(node);
        }
        self.check_for_loss(&lost);
        self.report_takeover();
        self.drive_takeover();
        Ok(())
    }

    /// Returns the nodes that `command` declares lost.
    fn nodes_to_give_up(&self, command: &Command) -> Result<Vec<NodeId>, CommandError> {
        let (Command::Remove(ids) | Command::Replace(ids)) = command else {
            return Ok(Vec::new());
        };
        let mut down = Vec::new();
        for node in self.nodes().filter(|node| ids.contains(&node.id)) {
            if !self.cluster.is_up(node.id) {
                down.push(node.id);
            } else if matches!(command, Command::Replace(_)) {
                return Err(CommandError::Runs(node.name.clone()));
            }
        }
        if matches!(command, Command::Remove(_)) {
            let (wiped, crashed): (Vec<_>, Vec<_>) =
                down.iter().partition(|&&id| self.faults.is_wiped(id));
            if !crashed.is_empty() && self.holds_last_copy(&crashed) {
                return Ok(wiped);
            }
        }
        Ok(down)
    }

    pub(super) fn is_in_spec(&self, id: NodeId) -> bool {
        self.spec.nodes.iter().any(|node| node.id == id)
    }

    /// Returns whether a new change would queue behind other waiting changes. If so, a command that
    /// is a no-op now may have an effect by the time it runs.
    pub(super) fn has_queue(&self) -> bool {
        self.progress.is_some() && !self.waiting.is_empty()
    }

    /// Starts the next queued change unless one is in progress.
    pub(super) fn begin_next(&mut self) {
        while self.progress.is_none() {
            let Some(command) = self.waiting.pop_front() else {
                return;
            };
            // Validate the command again: the cluster may have changed since it was queued.
            self.handle(command);
        }
    }

    /// Makes a plan the new spec, and submits it unless a takeover has to end first.
    fn begin(&mut self, plan: Plan) {
        self.undo.record(plan.action.clone(), self.checkpoint());
        match &self.takeover {
            Some(_) => self
                .merged
                .extend(self.change.take().map(|change| change.deed)),
            None => {
                self.merged.clear();
                self.changes_begun += 1;
            }
        }
        let old = std::mem::replace(&mut self.spec, Arc::new(plan.next));
        let before = self.track(plan.action, &plan.change, old.settings.quorum_config());
        if plan.values.is_empty() {
            self.before = Some(before);
            let departed = membership::departed_nodes(&old.nodes, &self.spec.nodes);
            if self.takeover.is_some() {
                self.departed.extend(departed);
                self.start_joining_nodes(&plan.change);
            } else {
                self.departed = departed;
                self.submit_change(plan.change);
            }
        } else {
            self.progress = Some(Progress::begin(self.cluster.now()));
            self.cluster.request_settings(COORDINATOR, &plan.values);
        }
        self.settings_tracker.refresh(&self.cluster);
        self.bump_all_revisions();
    }

    pub(super) fn submit_change(&mut self, change: MembershipChange) {
        self.progress = Some(Progress::begin(self.cluster.now()));
        self.start_joining_nodes(&change);
        self.cluster.admin(COORDINATOR, change);
    }

    fn start_joining_nodes(&mut self, change: &MembershipChange) {
        for id in change.add.iter().map(|node| node.id) {
            if self.cluster.node(id).is_some() {
                continue;
            }
            // After an undo, the id may have belonged to another node.
            self.faults.forget(id);
            self.cluster.start_joining_node(id);
        }
        self.apply_partition();
    }

    /// Applies `change` to the engine's ring and reports its cost. `quorum` is the config before
    /// the change. Returns the previous ring and its loads.
    pub(super) fn track(
        &mut self,
        action: UndoAction,
        change: &MembershipChange,
        quorum: QuorumConfig,
    ) -> (Arc<Ring>, Primaries) {
        let ring = change.applied_to(&self.ring);
        #[cfg(debug_assertions)]
        assert!(ring.is_ok(), "the plan was validated against this ring");
        let Ok(ring) = ring else {
            return (self.ring.clone(), self.primaries.clone());
        };
        let before = ReplicatedRing {
            ring: &self.ring,
            quorum,
        };
        let after = ReplicatedRing {
            ring: &ring,
            quorum: self.spec.settings.quorum_config(),
        };
        let moved = Moved::between(before, after, |node| !change.lost.contains(&node));
        let primaries = self
            .primaries
            .after(moved.movement.primaries(), &ring, &self.contents);
        let before = Side {
            ring: &self.ring,
            primaries: &self.primaries,
        };
        let after = Side {
            ring: &ring,
            primaries: &primaries,
        };
        let mut report = report(
            action,
            self.cluster.now(),
            before,
            after,
            &moved,
            &self.contents,
        );
        report.bereft = (!change.lost.is_empty()).then(PossibleDataLoss::default);
        self.change = Some(report);
        self.modulo = Some(ModuloCounter::between(&self.ring, &ring));
        self.bins = self.bins.after(moved.movement.primaries(), &ring);
        (
            std::mem::replace(&mut self.ring, Arc::new(ring)),
            std::mem::replace(&mut self.primaries, primaries),
        )
    }
}
