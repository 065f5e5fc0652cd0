//! Takes checkpoints, and has peers remember them.
//!
//! A disk cannot tell that it is an older copy. So shortly after it stores anything, a node journals
//! a [`Checkpoint`] and sends it to its *witnesses*, the members that follow it in ID order. Each run
//! first asks what they remember, and [`rollback`](super::rollback) acts on the answer. It also asks the
//! peers that its layout does not list, because an older copy may predate their joins.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::checkpoint::Checkpoint;
use crate::store::model::level::Level;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NodeState, TimerId};
use crate::store::replica::journal::{CheckpointEntry, CheckpointState, Entry};
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

const WITNESSES_MAX: usize = 4;
/// The shortest time between checkpoints. A rollback that loses only the writes of the last such
/// interval can go undetected.
pub(super) const CHECKPOINT_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    pub(super) journaled: CheckpointState,
    /// The count for the next checkpoint.
    pub(super) gc_checks: u64,
    /// The latest checkpoint that is on disk. No other may be sent.
    durable: Option<Checkpoint>,
    /// The number of the replica's appends that the latest checkpoint covers.
    appends: u64,
    /// The earliest time for the next checkpoint.
    next_at: Instant,
    /// The peers' checkpoints that are not in the journal yet, and when they must be.
    unsaved: Option<(SortedMap<NodeId, Checkpoint>, Instant)>,
    /// The deadline of the timer, if it is set.
    timer: Option<Instant>,
    /// The number that each witness remembers, once it has replied on its current connection.
    witnessed: SortedMap<NodeId, u64>,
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

    /// Makes the timer fire no later than `at`.
    pub(super) fn wake_by(&mut self, at: Instant, out: &mut Outbox<'_>) {
        if self.timer.is_none_or(|timer| at < timer) {
            self.timer = Some(at);
            out.set_timer(TimerId::Checkpoint, at);
        }
    }
}

impl<D: Disk> Node<D> {
    /// Schedules a checkpoint if the replica has stored anything since the last one.
    pub(super) fn schedule_checkpoint(&mut self, out: &mut Outbox<'_>) {
        if self.level >= Level::V2 && self.checkpoints.appends != self.replica.appends() {
            let at = self.checkpoints.next_at.max(out.now);
            self.checkpoints.wake_by(at, out);
        }
    }

    pub(super) fn handle_checkpoint_timeout(&mut self, out: &mut Outbox<'_>) {
        self.checkpoints.timer = None;
        match self.checkpoints.unsaved {
            Some((_, at)) if out.now < at => self.checkpoints.wake_by(at, out),
            _ => self.save_peer_checkpoints(out),
        }
        let has_changed = self.checkpoints.appends != self.replica.appends();
        if has_changed && self.checkpoints.next_at <= out.now {
            self.checkpoints.next_at = out.now + CHECKPOINT_INTERVAL;
            if self.can_journal() {
                // The sync sends it.
                return self.take_checkpoint(out);
            }
        }
        self.update_witnesses(out);
        self.continue_verification(out);
    }

    /// Sends the latest checkpoint if the sync that has just finished made it durable.
    pub(super) fn publish_checkpoint(&mut self, out: &mut Outbox<'_>) {
        let latest = self.checkpoints.journaled.own.latest();
        if std::mem::replace(&mut self.checkpoints.durable, latest) != latest {
            self.update_witnesses(out);
        }
    }

    /// Sends the latest checkpoint to each witness that lacks it, until all have it.
    pub(super) fn update_witnesses(&mut self, out: &mut Outbox<'_>) {
        for witness in self.witnesses() {
            self.update_witness(witness, out);
        }
    }

    /// Asks a peer that has reconnected what it remembers. This node may have been resumed from a
    /// snapshot of its memory.
    pub(super) fn requery_witness(&mut self, peer: NodeId, out: &mut Outbox<'_>) {
        self.checkpoints.witnessed.remove(&peer);
        if self.witnesses().contains(&peer) {
            self.update_witness(peer, out);
        }
        self.continue_verification(out);
    }

    /// Remembers a peer's checkpoint, and replies with the latest one known. If this node crashes
    /// within a [`CHECKPOINT_INTERVAL`] it may forget, until the peer reconnects and sends it again.
    pub(super) fn witness(
        &mut self,
        from: NodeId,
        run: u64,
        latest: Option<Checkpoint>,
        out: &mut Outbox<'_>,
    ) {
        let mut remembered = self.checkpoints.journaled.peers.get(&from).copied();
        if let Some(latest) = latest
            && remembered.is_none_or(|known| known.number < latest.number)
            && self.can_journal()
        {
            // The reply does not wait for the entry, so that can share the sync of later ones.
            let checkpoints = &mut self.checkpoints;
            checkpoints
                .journaled
                .apply(CheckpointEntry::Peer(from, latest));
            let first = (SortedMap::new(), out.now + CHECKPOINT_INTERVAL);
            let (unsaved, deadline) = checkpoints.unsaved.get_or_insert(first);
            unsaved.insert(from, latest);
            let deadline = *deadline;
            checkpoints.wake_by(deadline, out);
            remembered = Some(latest);
        }
        out.send(from, Message::CheckpointReply { run, remembered });
    }

    pub(super) fn handle_checkpoint_reply(
        &mut self,
        from: NodeId,
        run: u64,
        remembered: Option<Checkpoint>,
        out: &mut Outbox<'_>,
    ) {
        if run != self.run_id() {
            return;
        }
        let number = remembered.map_or(0, |remembered| remembered.number);
        self.checkpoints.witnessed.insert(from, number);
        if let Some(remembered) = remembered {
            self.check_for_rollback(remembered, out);
        }
        self.continue_verification(out);
    }

    /// Returns whether every witness has said what it remembers.
    pub(super) fn have_witnesses_replied(&self) -> bool {
        let has_replied = |witness| self.checkpoints.witnessed.contains_key(witness);
        self.witnesses().iter().all(has_replied)
    }

    pub(super) fn journal_checkpoint_entry(
        &mut self,
        entry: CheckpointEntry,
        out: &mut Outbox<'_>,
    ) {
        self.checkpoints.journaled.apply(entry);
        self.replica.write_journal(&Entry::Checkpoint(entry), out);
    }

    fn save_peer_checkpoints(&mut self, out: &mut Outbox<'_>) {
        let (unsaved, _) = self.checkpoints.unsaved.take().unwrap_or_default();
        for (peer, latest) in unsaved {
            let entry = Entry::Checkpoint(CheckpointEntry::Peer(peer, latest));
            self.replica.write_journal(&entry, out);
        }
    }

    fn take_checkpoint(&mut self, out: &mut Outbox<'_>) {
        self.save_peer_checkpoints(out);
        self.checkpoints.appends = self.replica.appends();
        let checkpoint = Checkpoint {
            number: self.checkpoints.journaled.own.next_number(),
            run: self.run_id(),
            gc_checks: self.checkpoints.gc_checks,
        };
        self.journal_checkpoint_entry(CheckpointEntry::Own(checkpoint), out);
    }

    fn update_witness(&mut self, witness: NodeId, out: &mut Outbox<'_>) {
        let known = self.checkpoints.witnessed.get(&witness);
        let latest = match (known, self.checkpoints.durable) {
            // A new checkpoint could overwrite the evidence of a rollback.
            (None, _) => None,
            (Some(&known), Some(latest)) if known < latest.number => Some(latest),
            (Some(_), _) => return,
        };
        let run = self.run_id();
        out.send(witness, Message::Checkpoint { run, latest });
        self.checkpoints.wake_by(out.now + RETRY_INTERVAL, out);
    }

    fn witnesses(&self) -> Vec<NodeId> {
        if self.level < Level::V2 || self.state() == NodeState::Removed {
            return Vec::new();
        }
        let mut witnesses = self.choose_witnesses(match (self.layout(), &self.options) {
            (None, Some(options)) => options.peers.clone(),
            _ => self.membership.members().to_vec(),
        });
        if self.is_verifying() {
            witnesses.extend(self.unlisted_witnesses());
        }
        witnesses
    }

    /// Returns the witnesses among the peers that the driver knows but the layout does not list.
    pub(super) fn unlisted_witnesses(&self) -> Vec<NodeId> {
        let members = self.membership.members();
        let configured = self.options.iter().flat_map(|options| &options.peers);
        let known = configured.chain(self.peer_levels.keys()).copied();
        let is_unlisted = |peer: &NodeId| self.layout().is_some() && !members.contains(peer);
        let unlisted: BTreeSet<_> = known.filter(is_unlisted).collect();
        self.choose_witnesses(unlisted.into_iter().collect())
    }

    pub(super) fn choose_witnesses(&self, mut peers: Vec<NodeId>) -> Vec<NodeId> {
        peers.retain(|&peer| peer != self.id && self.may_share_level(peer, Level::V2));
        peers.sort_by_key(|peer| peer.0.wrapping_sub(self.id.0));
        peers.truncate(WITNESSES_MAX);
        peers
    }

    fn can_journal(&self) -> bool {
        self.verification.is_none() && self.replica.is_storage_healthy()
    }

    fn run_id(&self) -> u64 {
        self.options.as_ref().map_or(0, |options| options.entropy)
    }
}
