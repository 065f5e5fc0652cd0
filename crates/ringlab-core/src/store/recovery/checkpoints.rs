//! Takes checkpoints, and has peers remember them.
//!
//! A disk cannot tell that it is an older copy. So shortly after it stores anything, a node journals
//! a [`Checkpoint`] and sends it to its *witnesses*, the members that follow it in ID order. Each run
//! first asks what they remember, and [`rollback`](super::rollback) acts on the answer. It also asks the
//! peers that its layout does not list, because an older copy may predate their joins.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::{self, SortedMap, SortedSet};
use crate::store::model::checkpoint::Checkpoint;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NodeState, TimerId};
use crate::store::replica::journal::{CheckpointEntry, CheckpointState, Entry};
use crate::store::storage::StorageEngine;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::{Context, Recovery};

const WITNESSES_MAX: usize = 4;
/// The shortest time between checkpoints. A rollback that loses only the writes of the last such
/// interval can go undetected.
pub(super) const CHECKPOINT_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    pub(super) journaled: CheckpointState,
    /// How often this node has agreed to purge tombstones. The next checkpoint records the count.
    pub(super) gc_checks: u64,
    /// The latest checkpoint that is on disk. No other may be sent.
    durable: Option<Checkpoint>,
    /// The latest checkpoint that the current commit covers.
    committing: Option<Checkpoint>,
    /// The number of the replica's appends that the latest checkpoint covers.
    appends: u64,
    /// The earliest time for the next checkpoint.
    next_at: Instant,
    unsaved: Option<Unsaved>,
    /// The deadline of the timer, if it is set.
    timer: Option<Instant>,
    /// The number that each witness remembers, once it has replied on its current connection.
    witnessed: SortedMap<NodeId, u64>,
}

/// The peers' checkpoints that this node has witnessed, and has not written to its journal yet.
#[derive(Clone, Debug)]
struct Unsaved {
    peers: SortedMap<NodeId, Checkpoint>,
    /// When they must be written.
    deadline: Instant,
}

impl Checkpoints {
    pub(super) fn recover(journaled: CheckpointState) -> Self {
        let durable = journaled.own.latest();
        Self {
            gc_checks: durable.map_or(0, |latest| latest.gc_checks),
            durable,
            journaled,
            ..Self::default()
        }
    }

    /// Remembers a peer's checkpoint at once, but journals it later, so that many share one sync.
    fn remember_peer(&mut self, peer: NodeId, checkpoint: Checkpoint, out: &mut Outbox<'_>) {
        self.journaled
            .apply(CheckpointEntry::Peer(peer, checkpoint));
        let unsaved = self.unsaved.get_or_insert_with(|| Unsaved {
            peers: SortedMap::new(),
            deadline: out.now + CHECKPOINT_INTERVAL,
        });
        unsaved.peers.insert(peer, checkpoint);
        let deadline = unsaved.deadline;
        self.wake_by(deadline, out);
    }

    /// Makes the timer fire no later than `at`.
    pub(super) fn wake_by(&mut self, at: Instant, out: &mut Outbox<'_>) {
        if self.timer.is_none_or(|timer| at < timer) {
            self.timer = Some(at);
            out.set_timer(TimerId::Checkpoint, at);
        }
    }
}

impl Recovery {
    /// Schedules a checkpoint if the replica has made more `appends` since the last one.
    pub(crate) fn schedule_checkpoint(&mut self, appends: u64, out: &mut Outbox<'_>) {
        // A clock that has been set back must not extend the time in which a restore goes unnoticed.
        let latest = out.now + CHECKPOINT_INTERVAL;
        self.checkpoints.next_at = self.checkpoints.next_at.min(latest);
        if let Some(unsaved) = &mut self.checkpoints.unsaved
            && unsaved.deadline > latest
        {
            unsaved.deadline = latest;
            self.checkpoints.wake_by(latest, out);
        }
        if self.checkpoints.appends != appends {
            let at = self.checkpoints.next_at.max(out.now);
            self.checkpoints.wake_by(at, out);
        }
    }

    /// Records that this node has agreed to purge tombstones.
    pub(crate) const fn count_gc_check(&mut self) {
        self.checkpoints.gc_checks += 1;
    }

    /// Returns recovery's part of a journal snapshot.
    pub(crate) fn journal_entries(&self) -> impl IntoIterator<Item = Entry> {
        self.checkpoints.journaled.entries()
    }

    /// Does whichever of the checkpoint timer's three jobs are due. It journals the checkpoints that peers
    /// have sent, takes this node's next checkpoint, and resends the latest to witnesses that lack it.
    pub(crate) fn handle_checkpoint_timeout(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.checkpoints.timer = None;
        match self.checkpoints.unsaved {
            // The timer has fired for another job, and must fire again for this one.
            Some(Unsaved { deadline, .. }) if out.now < deadline => {
                self.checkpoints.wake_by(deadline, out)
            }
            _ => self.save_peer_checkpoints(cx, out),
        }
        let has_changed = self.checkpoints.appends != cx.replica.appends();
        if has_changed && self.checkpoints.next_at <= out.now {
            self.checkpoints.next_at = out.now + CHECKPOINT_INTERVAL;
            if self.can_journal(cx) {
                // `publish_checkpoint` updates the witnesses once the new checkpoint is synced.
                return self.take_checkpoint(cx, out);
            }
        }
        self.update_witnesses(cx, out);
        self.continue_verification(cx, out);
    }

    /// Remembers which checkpoint the current commit covers, for [`Self::publish_checkpoint`]. The node may
    /// take a later one before a commit in the background ends.
    pub(crate) fn include_checkpoint_in_commit(&mut self) {
        self.checkpoints.committing = self.checkpoints.journaled.own.latest();
    }

    /// Sends the checkpoint that the finished commit has made durable, if there is one.
    pub(crate) fn publish_checkpoint(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let latest = self.checkpoints.committing;
        if std::mem::replace(&mut self.checkpoints.durable, latest) != latest {
            self.update_witnesses(cx, out);
        }
    }

    /// Sends the latest checkpoint to each witness that lacks it, until all have it.
    pub(crate) fn update_witnesses(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        for witness in self.witnesses(cx) {
            self.update_witness(witness, out);
        }
    }

    /// Asks a peer that has reconnected what it remembers. This node may have been resumed from a
    /// snapshot of its memory.
    pub(crate) fn requery_witness(
        &mut self,
        peer: NodeId,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.checkpoints.witnessed.remove(&peer);
        if self.witnesses(cx).contains(&peer) {
            self.update_witness(peer, out);
        }
        self.continue_verification(cx, out);
    }

    /// Remembers a peer's checkpoint, and replies with the latest one known. If this node crashes
    /// within a [`CHECKPOINT_INTERVAL`] it may forget, until the peer reconnects and sends it again.
    pub(crate) fn witness(
        &mut self,
        from: NodeId,
        run: u64,
        latest: Option<Checkpoint>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let mut remembered = self.checkpoints.journaled.peers.get(&from).copied();
        // A lower number may come from a restored peer. Remembering it would erase the evidence.
        if let Some(latest) = latest
            && remembered.is_none_or(|known| known.number < latest.number)
            && self.can_journal(cx)
        {
            // A wiped peer may report a checkpoint before it has learned its earlier count.
            let known = remembered.unwrap_or_default().gc_checks;
            let gc_checks = latest.gc_checks.max(known);
            let latest = Checkpoint {
                gc_checks,
                ..latest
            };
            self.checkpoints.remember_peer(from, latest, out);
            remembered = Some(latest);
        }
        out.send(from, Message::CheckpointReply { run, remembered });
    }

    pub(crate) fn handle_checkpoint_reply(
        &mut self,
        from: NodeId,
        run: u64,
        remembered: Option<Checkpoint>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        // A reply to an earlier run may predate that run's checkpoints, and hide their loss.
        if run != self.run.id {
            return;
        }
        let number = remembered.map_or(0, |remembered| remembered.number);
        self.checkpoints.witnessed.insert(from, number);
        if let Some(remembered) = remembered {
            self.check_for_rollback(remembered, cx, out);
        }
        self.continue_verification(cx, out);
    }

    /// Returns whether every witness has said what it remembers.
    pub(super) fn have_witnesses_replied(&self, cx: &Context<'_, impl Disk>) -> bool {
        let has_replied = |witness| self.checkpoints.witnessed.contains_key(witness);
        self.witnesses(cx).iter().all(has_replied)
    }

    pub(super) fn journal_checkpoint_entry(
        &mut self,
        entry: CheckpointEntry,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.checkpoints.journaled.apply(entry);
        cx.replica.write_journal(&Entry::Checkpoint(entry), out);
    }

    fn save_peer_checkpoints(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        let Some(unsaved) = self.checkpoints.unsaved.take() else {
            return;
        };
        for (peer, latest) in unsaved.peers {
            let entry = Entry::Checkpoint(CheckpointEntry::Peer(peer, latest));
            cx.replica.write_journal(&entry, out);
        }
    }

    /// Takes a checkpoint if a restarted node has records and none yet, as after an upgrade from 0.1.1.
    /// Peers could otherwise not notice a copy that lacks those records until the next write.
    pub(super) fn take_first_checkpoint(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let has_checkpoint = self.checkpoints.journaled.own.latest().is_some();
        let has_restarted = cx.replica.generation() > 0;
        let has_records = cx.replica.storage().engine().stats().records > 0;
        if !has_checkpoint && has_restarted && has_records && self.can_journal(cx) {
            self.take_checkpoint(cx, out);
        }
    }

    fn take_checkpoint(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        // This checkpoint needs a sync anyway, which the peers' checkpoints can share.
        self.save_peer_checkpoints(cx, out);
        self.checkpoints.appends = cx.replica.appends();
        let checkpoint = Checkpoint {
            number: self.checkpoints.journaled.own.next_number(),
            run: self.run.id,
            gc_checks: self.checkpoints.gc_checks,
        };
        self.journal_checkpoint_entry(CheckpointEntry::Own(checkpoint), cx, out);
    }

    fn update_witness(&mut self, witness: NodeId, out: &mut Outbox<'_>) {
        let known = self.checkpoints.witnessed.get(&witness);
        let latest = match (known, self.checkpoints.durable) {
            // A new checkpoint could overwrite the evidence of a rollback.
            (None, _) => None,
            (Some(&known), Some(latest)) if known < latest.number => Some(latest),
            (Some(_), _) => return,
        };
        let run = self.run.id;
        out.send(witness, Message::Checkpoint { run, latest });
        self.checkpoints.wake_by(out.now + RETRY_INTERVAL, out);
    }

    fn witnesses(&self, cx: &Context<'_, impl Disk>) -> Vec<NodeId> {
        if cx.membership.state() == NodeState::Removed {
            return Vec::new();
        }
        let mut witnesses = self.choose_witnesses(
            match cx.membership.layout() {
                // A wiped node knows no members, but they remember its checkpoints.
                None => self.run.peers.clone(),
                Some(_) => cx.membership.members().to_vec(),
            },
            cx,
        );
        if self.is_verifying() {
            witnesses.extend(self.unlisted_witnesses(cx));
        }
        witnesses
    }

    /// Returns the witnesses among the peers that the driver knows but the layout does not list.
    pub(super) fn unlisted_witnesses(&self, cx: &Context<'_, impl Disk>) -> Vec<NodeId> {
        let members = cx.membership.members();
        let configured = self.run.peers.iter();
        let known = configured.chain(cx.reported_peers.iter()).copied();
        let is_unlisted =
            |peer: &NodeId| cx.membership.layout().is_some() && !members.contains(peer);
        let unlisted: SortedSet<_> = known.filter(is_unlisted).collect();
        self.choose_witnesses(unlisted.into_iter().collect(), cx)
    }

    pub(super) fn choose_witnesses(
        &self,
        mut peers: Vec<NodeId>,
        cx: &Context<'_, impl Disk>,
    ) -> Vec<NodeId> {
        peers.retain(|&peer| peer != cx.id);
        // Taking the ids that follow this node's spreads the work, and keeps the choice stable
        // across restarts.
        sorted::sort_by_key(&mut peers, |peer| peer.0.wrapping_sub(cx.id.0));
        peers.truncate(WITNESSES_MAX);
        peers
    }

    fn can_journal(&self, cx: &Context<'_, impl Disk>) -> bool {
        // A node that is verifying holds back its syncs, so an entry could not become durable yet.
        !self.is_verifying() && cx.replica.is_storage_healthy()
    }
}
