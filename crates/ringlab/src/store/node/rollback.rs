//! Detects that the disk is an older copy, such as a restored snapshot, and starts its resync.
//!
//! A restarted member holds back its inputs until its [witnesses](super::checkpoints) have replied.
//! It cannot wait long for one that is down, so a rollback can also come to light later.

use std::time::Duration;

use crate::store::model::checkpoint::Checkpoint;
use crate::store::model::level::Level;
use crate::store::protocol::layout::{Layout, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Input, Message, PeerMessage, Timer, TimerId};
use crate::store::replica::journal::CheckpointEntry;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;
use crate::time::micros;

use super::Node;
use super::checkpoints::CHECKPOINT_INTERVAL;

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
    held: Vec<Input>,
    /// The latest checkpoint that a witness remembers.
    latest: Option<Checkpoint>,
    is_rolled_back: bool,
}

/// How far this run has relied on its disk, and so what a late sign of a rollback means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trust {
    /// The node started empty, or resyncs everything before it serves.
    None,
    /// It has served its data, and may have spread deleted values.
    WithPeers,
    /// It was the only member, and may have acknowledged writes that the real owners never got.
    Alone,
}

impl<D: Disk> Node<D> {
    /// Returns whether this node has restarted, and waits for its peers to confirm that its disk is
    /// not an older copy. It serves nothing meanwhile, for two seconds at most.
    #[must_use]
    pub const fn is_verifying(&self) -> bool {
        self.verification.is_some()
    }

    /// Returns whether this node, at `stage`, may have taken the commit step and lost it with its disk.
    /// Its peers would not wait for it again before they stop writing to the old owners.
    pub(super) fn may_have_missed_commit(&self, stage: Stage) -> bool {
        let is_restored =
            self.replica.is_restored() || self.restored_version == Some(stage.version);
        self.replica.has_safeguards() && stage.step == Step::Announced && is_restored
    }

    /// Starts the node, after verifying its disk if it has run before.
    pub(super) fn verify_and_start(&mut self, out: &mut Outbox<'_>) {
        self.started_at = out.now;
        if self.replica.was_ever_reset() {
            // The journal does not say when that happened, so it may have been during this change.
            let change = self.layout().and_then(Layout::change);
            self.restored_version = change.map(|change| change.version);
        }
        if self.level < Level::V2 {
            return self.start(out);
        }
        self.verification = Some(Verification::default());
        self.update_witnesses(out);
        if self.layout().is_none() || self.replica.generation() == 0 {
            return self.finish_verification(out);
        }
        self.continue_verification(out);
    }

    /// Returns `input` unless it must wait for the verification.
    pub(super) fn hold_while_verifying(
        &mut self,
        input: Input,
        out: &mut Outbox<'_>,
    ) -> Option<Input> {
        let Some(verification) = &mut self.verification else {
            return Some(input);
        };
        if is_part_of_verification(&input) {
            return Some(input);
        }
        verification.held.push(input);
        if verification.held.len() >= HELD_INPUTS_MAX {
            self.finish_verification(out);
        } else if out.now >= self.started_at + REQUEST_WAIT_MAX {
            self.decline_held_requests(out);
        }
        None
    }

    /// Ends the verification, if one is running and has nothing left to wait for.
    pub(super) fn continue_verification(&mut self, out: &mut Outbox<'_>) {
        if self.verification.is_none() {
            return;
        }
        let deadline = self.started_at + VERIFICATION_TIME_MAX;
        if out.now >= deadline || self.have_witnesses_replied() {
            return self.finish_verification(out);
        }
        if out.now >= self.started_at + REQUEST_WAIT_MAX {
            self.decline_held_requests(out);
        }
        let retry = deadline.min(out.now + CHECKPOINT_INTERVAL);
        self.checkpoints.wake_by(retry, out);
    }

    /// Compares the disk with a checkpoint that a witness remembers.
    pub(super) fn check_for_rollback(&mut self, remembered: Checkpoint, out: &mut Outbox<'_>) {
        let is_lost = self.checkpoints.journaled.own.has_lost(remembered);
        if let Some(verification) = &mut self.verification {
            verification.is_rolled_back |= is_lost;
            let known = verification.latest.into_iter().chain([remembered]);
            verification.latest = known.max_by_key(|checkpoint| checkpoint.number);
        } else if is_lost {
            self.replica.restart_as_restored(CAUSE, out);
            self.record_rollback(Some(remembered), out);
            let may_have_lost = match std::mem::replace(&mut self.trust, Trust::None) {
                Trust::None => false,
                Trust::WithPeers => self.checkpoints.journaled.may_resurrect,
                Trust::Alone => true,
            };
            if may_have_lost {
                self.note_possible_loss(&RangeSet::default().complement(), out);
            }
            self.membership.resume_change(true, out);
        }
    }

    fn finish_verification(&mut self, out: &mut Outbox<'_>) {
        let Some(verification) = self.verification.take() else {
            return;
        };
        let is_flagged = self.options.as_ref().is_some_and(|options| options.stale);
        let has_lost_log =
            self.recovery_loss.is_some() && self.corrupt_ranges().complement().is_empty();
        if has_lost_log && self.checkpoints.gc_checks > 0 {
            // The log may have held the only trace of a deletion.
            self.distrust_values(out);
        }
        if verification.is_rolled_back {
            self.replica.distrust_all_ranges(out);
            self.recovery_loss = Some(CAUSE.into());
        }
        if verification.is_rolled_back || is_flagged {
            self.record_rollback(verification.latest, out);
            // The resync asks only the other replicas for a later layout, and there may be none.
            let members = self.choose_witnesses(self.membership.members().to_vec());
            for peer in members.into_iter().chain(self.unlisted_witnesses()) {
                self.membership.inquire(peer, &self.replica, out);
            }
        }
        self.trust = match self.membership.members().len() {
            _ if self.corrupt_ranges().complement().is_empty() => Trust::None,
            0 => Trust::None,
            1 => Trust::Alone,
            _ => Trust::WithPeers,
        };
        self.start(out);
        self.request_repair(out);
        for input in verification.held {
            self.finish_input(out);
            self.dispatch(input, out);
        }
    }

    /// Journals a rollback from `latest`, or from an unknown checkpoint. All ranges must already be
    /// marked for resync.
    fn record_rollback(&mut self, latest: Option<Checkpoint>, out: &mut Outbox<'_>) {
        let Checkpoint {
            number, gc_checks, ..
        } = latest.unwrap_or_default();
        // Purging a tombstone needs every member's consent. Without a record of that, the resync
        // brings a tombstone for each deleted value, and no local write has to be given up.
        if latest.is_none() || gc_checks > self.checkpoints.gc_checks {
            self.checkpoints.gc_checks = self.checkpoints.gc_checks.max(gc_checks);
            // A hint may bring a deleted value back, but may also be the last copy of a write.
            if !self.replica.set_hints_aside(out) {
                self.note_possible_loss(&RangeSet::default().complement(), out);
            }
            self.distrust_values(out);
        }
        // Other witnesses may remember higher numbers, but numbers grow more slowly than the clock.
        let clock = self.unix_time(out.now).map_or(0, micros);
        let floor = clock.max(number.saturating_add(1));
        self.journal_checkpoint_entry(CheckpointEntry::Floor(floor), out);
    }

    /// Records that local values may have been deleted elsewhere. The resync then discards them in
    /// ranges that all other replicas have intact, because merging would resurrect them.
    fn distrust_values(&mut self, out: &mut Outbox<'_>) {
        if self.load().keys > 0 {
            self.journal_checkpoint_entry(CheckpointEntry::MayResurrect(true), out);
        }
    }

    fn decline_held_requests(&mut self, out: &mut Outbox<'_>) {
        let Some(verification) = &mut self.verification else {
            return;
        };
        verification.held.retain(|input| {
            let Input::Message { from, message } = input else {
                return true;
            };
            let (request, is_new) = match message.0 {
                Message::Read { request, .. } => (request, true),
                Message::Write { request, .. } => {
                    (request, self.replica.register_write(*from, request))
                }
                _ => return true,
            };
            if is_new {
                out.send(*from, Message::Declined { request });
            }
            false
        });
    }
}

const fn is_part_of_verification(input: &Input) -> bool {
    matches!(
        input,
        Input::PeerLevel { .. }
            | Input::PeerUnreached(_)
            | Input::PeerClock { .. }
            | Input::Timer(Timer(TimerId::Checkpoint))
            | Input::Message {
                message: PeerMessage(Message::Checkpoint { .. } | Message::CheckpointReply { .. }),
                ..
            }
    )
}
