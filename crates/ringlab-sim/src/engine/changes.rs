//! Queues layout changes and submits them to the cluster, one at a time.

use std::sync::Arc;

use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::MembershipChange;

use super::membership::{self, Plan};
use super::modulo::ModuloCounter;
use super::report::{Moved, ReplicatedRing, Side, report};
use super::rings::CountedRing;
use super::{COORDINATOR, Engine};
use crate::engine::protocol::{Command, CommandError, PossibleDataLoss, UndoAction};

impl Engine {
    /// Begins the change that `command` asks for, or queues it behind the one in progress.
    pub(super) fn change_membership(&mut self, mut command: Command) -> Result<(), CommandError> {
        let lost = self.nodes_to_give_up(&command)?;
        if let Command::Remove(ids) | Command::Replace(ids) = &mut command {
            // A node that went down while leaving is out of the spec already, and only has to be
            // declared lost.
            ids.retain(|id| self.is_in_spec(*id) || !lost.contains(id));
        }
        // There is no plan if the command would leave the spec as it is.
        let plan = membership::plan(&self.spec, &command).transpose()?;

        if self.is_changing() {
            if !lost.is_empty() {
                // The change in progress may be waiting for these very nodes, so a command that
                // queued behind it would never run.
                self.active_change.take_over_without(&lost, &self.spec);
            } else if plan.is_some() || self.has_queue() {
                // The cluster makes one change at a time.
                return self.queue.push(command);
            }
        }
        if let Some(mut plan) = plan {
            // A lost node cannot hand its keys over, so the change must not wait for it to.
            let change = &mut plan.change;
            let unable_to_leave = change.remove.extract_if(.., |id| lost.contains(id));
            change.lost.extend(unable_to_leave);
            self.begin(plan);
        }
        for &node in &lost {
            self.destroy(node);
        }
        self.check_for_loss(&lost);
        // These do nothing unless there is a takeover.
        self.report_takeover();
        self.drive_takeover();
        Ok(())
    }

    /// Returns the nodes that `command` declares lost.
    fn nodes_to_give_up(&self, command: &Command) -> Result<Vec<NodeId>, CommandError> {
        let (Command::Remove(ids) | Command::Replace(ids)) = command else {
            return Ok(Vec::new());
        };
        let is_replacement = matches!(command, Command::Replace(_));
        let mut down = Vec::new();
        for node in self.nodes().filter(|node| ids.contains(&node.id)) {
            if !self.cluster.is_up(node.id) {
                down.push(node.id);
            } else if is_replacement {
                // Replacing destroys a node's disk. One that runs can hand its keys over instead.
                return Err(CommandError::Runs(node.name.clone()));
            }
        }
        if is_replacement {
            return Ok(down);
        }
        let (wiped, crashed): (Vec<_>, Vec<_>) =
            down.iter().partition(|&&id| self.faults.is_wiped(id));
        if !crashed.is_empty() && self.holds_last_copy(&crashed) {
            // A removal must not destroy data, so it waits for the crashed nodes to restart. The
            // wiped ones have nothing left to lose.
            return Ok(wiped);
        }
        Ok(down)
    }

    pub(super) fn is_in_spec(&self, id: NodeId) -> bool {
        self.spec.nodes.iter().any(|node| node.id == id)
    }

    /// Returns whether a new change would queue behind other waiting changes. If so, a command that
    /// is a no-op now may have an effect by the time it runs.
    pub(super) fn has_queue(&self) -> bool {
        self.is_changing() && !self.queue.is_empty()
    }

    /// Starts the next queued change unless one is in progress.
    pub(super) fn begin_next(&mut self) {
        // A command that is refused, or has become a no-op, starts nothing.
        while !self.is_changing() {
            let Some(command) = self.queue.pop() else {
                return;
            };
            // Validate the command again: the cluster may have changed since it was queued.
            self.handle(command);
        }
    }

    /// Makes a plan the new spec, and submits it unless a takeover has to end first.
    fn begin(&mut self, plan: Plan) {
        self.undo.record(plan.action.clone(), self.checkpoint());
        let is_takeover = self.active_change.takeover().is_some();
        self.last_change.begin(is_takeover);
        let old_spec = std::mem::replace(&mut self.spec, Arc::new(plan.next));
        let old_quorum = old_spec.settings.quorum_config();
        let before = self.track(plan.action, &plan.change, old_quorum);

        let changes_settings = !plan.values.is_empty();
        if changes_settings {
            // The coordinator derives the layout change from the new values. The ring stays, so
            // the previous ring and the departed nodes remain those of the last change of nodes.
            self.active_change.begin(self.cluster.now());
            self.cluster.request_settings(COORDINATOR, &plan.values);
        } else {
            self.rings.set_previous(before);
            let departed = membership::departed_nodes(&old_spec.nodes, &self.spec.nodes);
            self.last_change.record_departures(departed, is_takeover);
            if is_takeover {
                // The takeover submits the combined change once the blocked one has ended.
                self.start_joining_nodes(&plan.change);
            } else {
                self.submit_change(plan.change);
            }
        }
        self.settings_tracker.refresh(&self.cluster);
        self.bump_all_revisions();
    }

    pub(super) fn submit_change(&mut self, change: MembershipChange) {
        self.active_change.begin(self.cluster.now());
        self.start_joining_nodes(&change);
        self.cluster.admin(COORDINATOR, change);
    }

    fn start_joining_nodes(&mut self, change: &MembershipChange) {
        for id in change.add.iter().map(|node| node.id) {
            if self.cluster.node(id).is_some() {
                // It was started when its change was planned, during a takeover.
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
    ) -> CountedRing {
        let old_ring = self.rings.current().clone();
        let ring = change.applied_to(&old_ring).map(Arc::new);
        #[cfg(debug_assertions)]
        assert!(ring.is_ok(), "the plan was validated against this ring");
        let Ok(ring) = ring else {
            return (old_ring, self.rings.primaries().clone());
        };
        let old_placement = ReplicatedRing {
            ring: &old_ring,
            quorum,
        };
        let new_placement = ReplicatedRing {
            ring: &ring,
            quorum: self.spec.settings.quorum_config(),
        };
        let can_send = |node| !change.lost.contains(&node);
        let moved = Moved::between(old_placement, new_placement, can_send);
        let primary_moves = moved.movement.primaries();
        let (_, old_primaries) = self
            .rings
            .advance(ring.clone(), primary_moves, &self.contents);
        let before = Side {
            ring: &old_ring,
            primaries: &old_primaries,
        };
        let after = Side {
            ring: &ring,
            primaries: self.rings.primaries(),
        };
        let began = self.cluster.now();
        let mut report = report(action, began, before, after, &moved, &self.contents);
        // Only losing nodes can lose data. The leader reports the amount later, if there is any.
        report.possible_loss = (!change.lost.is_empty()).then(PossibleDataLoss::default);
        self.last_change
            .set_report(report, ModuloCounter::between(&old_ring, &ring));
        (old_ring, old_primaries)
    }
}
