//! Detects that the disk is an older copy, such as a restored snapshot, and starts its resync.
//!
//! A restarted member holds back its inputs until its [witnesses](super::checkpoints) have replied.
//! It cannot wait long for one that is down, so a rollback can also come to light later.

use std::time::Duration;

use crate::store::model::checkpoint::Checkpoint;
use crate::store::protocol::layout::{Layout, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Input, Message, PeerMessage, Timer, TimerId};
use crate::store::replica::Replica;
use crate::store::replica::journal::CheckpointEntry;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;
use crate::time::{Instant, micros};

use super::checkpoints::CHECKPOINT_INTERVAL;
use super::{Context, Recovery, State};

/// How long a restarted member waits for its witnesses.
const VERIFICATION_TIME_MAX: Duration = Duration::from_secs(2);
/// How long coordinators are kept waiting. After that, they are told to try another replica.
const REQUEST_WAIT_MAX: Duration = Duration::from_millis(250);
/// The number of held inputs at which the node stops waiting.
const HELD_INPUTS_MAX: usize = 16_384;

const CAUSE: &str =
    "the data is an older copy, because a peer remembers a later state of this node";

/// The wait for witnesses at startup.
#[derive(Clone, Debug, Default)]
pub(super) struct Verification {
    began: Instant,
    held: Vec<Input>,
    /// The latest checkpoint that a witness remembers.
    latest: Option<Checkpoint>,
    is_rolled_back: bool,
}

impl Recovery {
    /// Returns whether this node, at `stage`, may have taken the commit step and lost it with its disk.
    /// Its peers would not wait for that step again before they stop writing to the old owners.
    pub(crate) fn may_have_missed_commit(
        &self,
        stage: Stage,
        replica: &Replica<impl Disk>,
    ) -> bool {
        let is_restored =
            replica.damage().is_restored() || self.restored_version == Some(stage.version);
        stage.step == Step::Announced && is_restored
    }

    /// Begins to verify the disk, if the node has run before.
    pub(crate) fn verify(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        if cx.replica.was_ever_reset() {
            // The journal does not say when that happened, so it may have been during this change.
            let change = cx.membership.layout().and_then(Layout::change);
            self.restored_version = change.map(|change| change.version);
        }
        self.state = State::Verifying(Verification {
            began: out.now,
            ..Verification::default()
        });
        self.update_witnesses(cx, out);
        // A wiped or new node has no earlier state that it could serve by mistake, so it need not
        // wait.
        if cx.membership.layout().is_none() || cx.replica.generation() == 0 {
            return self.finish_verification(cx, out);
        }
        self.continue_verification(cx, out);
    }

    /// Returns `input` unless it must wait for the verification.
    pub(crate) fn hold_while_verifying(
        &mut self,
        input: Input,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<Input> {
        let State::Verifying(verification) = &mut self.state else {
            return Some(input);
        };
        if is_part_of_verification(&input) {
            return Some(input);
        }
        verification.held.push(input);
        if verification.held.len() >= HELD_INPUTS_MAX {
            self.finish_verification(cx, out);
        } else if out.now >= verification.began + REQUEST_WAIT_MAX {
            self.decline_held_requests(cx, out);
        }
        None
    }

    /// Ends the verification, if one is running and has nothing left to wait for.
    pub(super) fn continue_verification(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let State::Verifying(Verification { began, .. }) = self.state else {
            return;
        };
        let deadline = began + VERIFICATION_TIME_MAX;
        if out.now >= deadline || self.have_witnesses_replied(cx) {
            return self.finish_verification(cx, out);
        }
        if out.now >= began + REQUEST_WAIT_MAX {
            self.decline_held_requests(cx, out);
        }
        let retry = deadline.min(out.now + CHECKPOINT_INTERVAL);
        self.checkpoints.wake_by(retry, out);
    }

    /// Compares the disk with a checkpoint that a witness remembers.
    pub(super) fn check_for_rollback(
        &mut self,
        remembered: Checkpoint,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let is_lost = self.checkpoints.journaled.own.has_lost(remembered);
        debug_assert!(!is_lost || !cx.replica.is_in_memory());
        let is_lost = is_lost && !cx.replica.is_in_memory();
        if let State::Verifying(verification) = &mut self.state {
            verification.is_rolled_back |= is_lost;
            let known = verification.latest.into_iter().chain([remembered]);
            verification.latest = known.max_by_key(|checkpoint| checkpoint.number);
        } else if is_lost {
            // The witness was down or slow at startup, and this node has served requests since.
            cx.replica.restart_as_restored(CAUSE, out);
            self.record_rollback(Some(remembered), cx, out);
            let may_have_lost = match std::mem::replace(&mut self.state, State::Untrusted) {
                State::Untrusted | State::Verifying(_) => false,
                State::Trusted => self.checkpoints.journaled.may_resurrect,
                State::TrustedAlone => true,
            };
            if may_have_lost {
                self.note_possible_loss(&RangeSet::default().complement(), cx, out);
            }
            // If this node leads a change, its disk may have forgotten the decision to commit or
            // abort.
            cx.membership.resume_change(true, out);
        } else {
            // A wiped node continues its earlier count. A copy from before the wipe could otherwise
            // seem to have missed no purge.
            self.checkpoints.gc_checks = self.checkpoints.gc_checks.max(remembered.gc_checks);
        }
    }

    fn finish_verification(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        let State::Verifying(verification) = std::mem::take(&mut self.state) else {
            return;
        };
        let is_flagged = self.run.is_stale;
        let has_lost_log = self.startup_loss.is_some() && cx.replica.damage().is_total();
        if has_lost_log && self.checkpoints.gc_checks > 0 && has_values(cx.replica) {
            // A journal's lost entries may have said that the values cannot be trusted.
            self.distrust_values(cx, out);
        }
        if verification.is_rolled_back {
            cx.replica.distrust_all_ranges(out);
            self.startup_loss = Some(CAUSE.into());
        }
        if (verification.is_rolled_back || is_flagged) && !cx.replica.is_in_memory() {
            self.record_rollback(verification.latest, cx, out);
            // The resync asks only the other replicas for a later layout, and there may be none.
            let members = self.choose_witnesses(cx.membership.members().to_vec(), cx);
            let unlisted = self.unlisted_witnesses(cx);
            for &peer in members.iter().chain(&unlisted) {
                cx.membership.inquire(peer, cx.replica, out);
            }
            cx.membership.poll_unlisted(unlisted);
        }
        // The state decides what must be reported if a late reply still reveals a rollback.
        self.state = match cx.membership.members().len() {
            _ if cx.replica.damage().is_total() => State::Untrusted,
            0 => State::Untrusted,
            1 => State::TrustedAlone,
            _ => State::Trusted,
        };
        self.take_first_checkpoint(cx, out);
        self.released = Some(verification.held);
    }

    /// Journals a rollback from `latest`, or from an unknown checkpoint. All ranges must already be
    /// marked for resync.
    fn record_rollback(
        &mut self,
        latest: Option<Checkpoint>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let Checkpoint {
            number, gc_checks, ..
        } = latest.unwrap_or_default();
        // Purging a tombstone needs every member's consent. Without a record of that, the resync
        // brings a tombstone for each deleted value, and no local write has to be given up.
        if latest.is_none() || gc_checks > self.checkpoints.gc_checks {
            self.checkpoints.gc_checks = self.checkpoints.gc_checks.max(gc_checks);
            // A hint may bring a deleted value back, but may also be the last copy of a write.
            if !cx.replica.set_hints_aside(out) {
                self.note_possible_loss(&RangeSet::default().complement(), cx, out);
            }
            if has_values(cx.replica) {
                self.distrust_values(cx, out);
            }
        }
        // Other witnesses may remember higher numbers, but numbers grow more slowly than the clock.
        let floor = micros(cx.unix_time).max(number.saturating_add(1));
        self.journal_checkpoint_entry(CheckpointEntry::Floor(floor), cx, out);
    }

    /// Records that the values in the damaged ranges may have been deleted. The resync then discards
    /// them where all other replicas are intact, because merging would resurrect them.
    pub(crate) fn distrust_values(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.journal_checkpoint_entry(CheckpointEntry::MayResurrect(true), cx, out);
    }

    fn decline_held_requests(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        let State::Verifying(verification) = &mut self.state else {
            return;
        };
        verification.held.retain(|input| {
            let Input::Message { from, message } = input else {
                return true;
            };
            let (request, is_new) = match message.0 {
                Message::Read { request, .. } => (request, true),
                Message::Write { request, .. } => {
                    // The coordinator will ask another issuer, so a duplicate must not be accepted
                    // later.
                    (request, cx.replica.register_write(*from, request))
                }
                // Other messages stay held. A copy of a write is still worth storing late.
                _ => return true,
            };
            if is_new {
                out.send(*from, Message::Declined { request });
            }
            false
        });
    }
}

/// Without values there is nothing to resurrect, and one pass of the resync is enough.
fn has_values(replica: &Replica<impl Disk>) -> bool {
    replica.storage().load().keys > 0
}

const fn is_part_of_verification(input: &Input) -> bool {
    matches!(
        input,
        Input::PeerConnected(_)
            | Input::PeerUnreached(_)
            | Input::PeerClock { .. }
            | Input::Timer(Timer(TimerId::Checkpoint))
            | Input::Message {
                message: PeerMessage(Message::Checkpoint { .. } | Message::CheckpointReply { .. }),
                ..
            }
    )
}
