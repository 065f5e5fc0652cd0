//! Carries out an operator's commands, and replies to them.
//!
//! The deciding node sends refusals, but no confirmation. So a node tracks one command at a time,
//! and replies once its own state shows the effect and is on disk.

use std::time::Duration;

use crate::store::model::quorum::QuorumConfig;
use crate::store::protocol::layout::{ChangeError, Layout, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AdminCommand, AdminError, AppendId, TimerId};
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

/// The time allowed for a command. It outlasts the poll that a restarted claimant runs first.
const COMMAND_TIME_MAX: Duration = Duration::from_secs(15);
/// The pause before a command is repeated after a transient refusal.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Debug)]
pub(super) struct PendingCommand {
    id: u64,
    command: AdminCommand,
    deadline: Instant,
    /// The layout version when the command was last submitted.
    version: u64,
    phase: Phase,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    Submitted,
    /// Refused for a transient reason, and waiting for the retry.
    Backoff,
    /// In effect, and waiting for this append to become durable.
    Syncing(AppendId),
}

impl<D: Disk> Node<D> {
    pub(super) fn administer(
        &mut self,
        id: Option<u64>,
        command: AdminCommand,
        out: &mut Outbox<'_>,
    ) {
        let checked = self.check_command(&command);
        let Some(id) = id else {
            // Without an ID there is no reply. The component that carries out the command reports
            // most refusals as events, but does not make this check.
            if checked != Err(AdminError::RepairDisabled) {
                self.submit(command, out);
            }
            return;
        };
        // Starting a repair changes nothing durable, so there is nothing to track, and a pending
        // command need not block it.
        if checked.is_ok() && matches!(command, AdminCommand::Repair) {
            self.submit(command, out);
            return out.reply_to_operator(id, checked);
        }
        if self.pending_command.is_some() {
            return out.reply_to_operator(id, Err(AdminError::Busy));
        }
        if checked.is_err() {
            return out.reply_to_operator(id, checked);
        }
        let deadline = out.now + COMMAND_TIME_MAX;
        self.submit_tracked(id, command, deadline, out);
    }

    /// Repeats the pending command, or fails it at its deadline.
    pub(super) fn handle_command_timeout(&mut self, out: &mut Outbox<'_>) {
        let Some(pending) = self.pending_command.take() else {
            return;
        };
        match pending.phase {
            Phase::Backoff => {
                self.submit_tracked(pending.id, pending.command, pending.deadline, out)
            }
            Phase::Submitted | Phase::Syncing(_) => {
                out.reply_to_operator(pending.id, Err(AdminError::Timeout))
            }
        }
    }

    /// Replies to the pending command if the last input has decided it.
    pub(super) fn advance_command(&mut self, out: &mut Outbox<'_>) {
        let Some(mut pending) = self.pending_command.take() else {
            return;
        };
        let result = match (pending.phase, out.change_refusal().cloned()) {
            // The reply waits for the sync, or a crash could undo a command that was reported as
            // done.
            (Phase::Syncing(append), _) => self.replica.is_durable(append).then_some(Ok(())),
            _ if self.has_effect(&pending) => {
                pending.phase = Phase::Syncing(self.replica.barrier(out));
                // This replaces the timer of a backoff, whose expiry would now count as a timeout.
                out.set_timer(TimerId::Admin, pending.deadline);
                None
            }
            // The deciding node has neither refused nor acted yet.
            (_, None) => None,
            (_, Some(reason)) if is_transient(&reason) && out.now < pending.deadline => {
                pending.phase = Phase::Backoff;
                out.set_timer(TimerId::Admin, out.now + RETRY_INTERVAL);
                None
            }
            (_, Some(reason)) => Some(Err(reason.into())),
        };
        match result {
            Some(result) => {
                out.cancel_timer(TimerId::Admin);
                out.reply_to_operator(pending.id, result);
            }
            None => self.pending_command = Some(pending),
        }
    }

    fn check_command(&self, command: &AdminCommand) -> Result<(), AdminError> {
        match command {
            AdminCommand::Configure(values) => {
                self.settings().with(values)?;
            }
            AdminCommand::AcceptDataLoss if !self.has_loss_to_accept() => {
                return Err(AdminError::NoDataLoss);
            }
            AdminCommand::Repair if !self.settings.compares => {
                return Err(AdminError::RepairDisabled);
            }
            _ => {}
        }
        Ok(())
    }

    fn has_loss_to_accept(&self) -> bool {
        !self.unrecoverable_ranges().is_empty() || self.possible_loss().is_some()
    }

    fn submit_tracked(
        &mut self,
        id: u64,
        command: AdminCommand,
        deadline: Instant,
        out: &mut Outbox<'_>,
    ) {
        // A last retry may start at the deadline, and still needs time for its answer.
        out.set_timer(TimerId::Admin, deadline.max(out.now + RETRY_INTERVAL));
        self.pending_command = Some(PendingCommand {
            id,
            command: command.clone(),
            deadline,
            version: self.layout().map_or(0, |layout| layout.stage().version),
            phase: Phase::Submitted,
        });
        self.submit(command, out);
    }

    fn submit(&mut self, command: AdminCommand, out: &mut Outbox<'_>) {
        match command {
            AdminCommand::Change(change) => self.with_membership(|membership, cx| {
                membership.request_change(out.id, change, cx, out)
            }),
            AdminCommand::Abort(lost) => self.membership.request_abort(self.id, lost, out),
            AdminCommand::TakeOver(lost) => self.membership.take_over(&lost, out),
            AdminCommand::Configure(change) => self.request_settings(self.id, change, out),
            AdminCommand::AcceptDataLoss => {
                self.with_recovery(out, |recovery, cx, out| {
                    recovery.accept_possible_loss(cx, out)
                });
                self.with_recovery(out, |recovery, cx, out| recovery.accept_loss(cx, out));
            }
            AdminCommand::Compact => self.replica.request_compaction(out),
            AdminCommand::Repair => {
                let completed = self.repair_status().completed_through;
                self.with_recovery(out, |recovery, cx, _| recovery.start_scrub(completed, cx));
                self.request_repair(out);
            }
        }
    }

    fn has_effect(&self, pending: &PendingCommand) -> bool {
        let Some(layout) = self.layout() else {
            return false;
        };
        let stage = layout.stage();
        match &pending.command {
            // An equal change that was already running is not the result of this command.
            AdminCommand::Change(request) => layout.change().is_some_and(|change| {
                change.version > pending.version && change.is_planned_from(request)
            }),
            AdminCommand::Abort(_) => stage.step == Step::Withdrawn,
            // A takeover either aborts an uncommitted change, or finds that it has been committed.
            AdminCommand::TakeOver(_) => stage.step != Step::Announced,
            AdminCommand::Configure(values) => {
                // New quorums count as soon as their change is announced, because moving the data
                // can take far longer than a command may.
                let settings = self.settings.with_quorum_config(next_quorum(layout));
                settings.with(values) == Ok(settings)
            }
            AdminCommand::AcceptDataLoss => !self.has_loss_to_accept(),
            AdminCommand::Compact | AdminCommand::Repair => true,
        }
    }
}

/// Returns the N, R and W that apply once the change in progress has ended.
fn next_quorum(layout: &Layout) -> QuorumConfig {
    match layout.change() {
        Some(change) if layout.stage().step != Step::Withdrawn => change.after.sizes,
        _ => layout.placement().sizes,
    }
}

/// Returns whether the refusal may only mean that a node has yet to hear that the last change ended.
const fn is_transient(reason: &ChangeError) -> bool {
    matches!(
        reason,
        ChangeError::UnderWay { .. } | ChangeError::DecidedElsewhere | ChangeError::NotInCluster
    )
}
