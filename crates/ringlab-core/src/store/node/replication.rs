//! Decides which reads and writes this node accepts as a replica or fallback, and passes them to
//! its `Replica`.
//!
//! Throughout, `intended` is the replica that this node stands in for as a fallback, or `None` if
//! the message addresses it as an owner of the key.

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::settings::Merge;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Layout, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NodeState};
use crate::store::recovery::Write;
use crate::store::replica::handoff::HintKey;
use crate::store::replica::hint_storage::HintDelivery;
use crate::store::storage::disk::Disk;
use crate::time::{Instant, micros};

use super::Node;

impl<D: Disk> Node<D> {
    /// Handles a read, write, repair or hint message.
    pub(super) fn receive_as_replica(
        &mut self,
        from: NodeId,
        message: Message,
        out: &mut Outbox<'_>,
    ) {
        if !self
            .membership
            .admit(from, &message, &mut self.replica, out)
        {
            return;
        }
        match message {
            // A get has caused this write, and a get must never be what fills the disk.
            Message::Repair {
                stage,
                key,
                siblings,
            } if self.accepts(Write::Repair, &key, None, stage)
                && self.replica.has_space_to_spare() =>
            {
                self.membership
                    .track_unowned(&key, None, stage, &mut self.replica, out);
                self.replica.repair([(key, siblings)].into(), None, out);
            }
            Message::Hint {
                hint,
                stage,
                key,
                siblings,
                intended,
                age,
            } if self.accepts_hint(&key, &siblings, intended, stage) => {
                self.membership
                    .track_unowned(&key, intended, stage, &mut self.replica, out);
                let delivery = HintDelivery {
                    hint,
                    key: &key,
                    intended,
                    siblings: &siblings,
                    age,
                };
                self.replica.receive_hint(from, delivery, out);
            }
            Message::HintStored { hint } => self.handle_hint_ack(from, hint, out),
            // A rejected repair is dropped, and a rejected hint stays with its sender.
            Message::Repair { .. } | Message::Hint { .. } => {}
            request => self.serve_request(from, request, out),
        }
    }

    /// Serves a coordinator's request, or declines it so that the coordinator can try another node.
    fn serve_request(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        match message {
            Message::Read {
                request,
                stage,
                key,
                intended,
            } => {
                if self.may_serve_read(&key, intended, stage) {
                    self.replica.read(from, request, &key, intended, out);
                } else {
                    out.send(from, Message::Declined { request });
                }
            }
            Message::Write {
                request,
                stage,
                key,
                write,
                intended,
                generation,
            } => {
                let local = self.replica.generation();
                if generation != local {
                    // Only the writes of this generation are remembered. One that was sent to an
                    // earlier generation may be a duplicate, and must not get a second dot.
                    out.send(
                        from,
                        Message::WrongGeneration {
                            request,
                            generation: local,
                        },
                    );
                } else if !self.replica.register_write(from, request) {
                    // A duplicate write: the reply to the first copy stands.
                } else if self.accepts(Write::New(key.token()), &key, intended, stage)
                    && self.has_complete_data(&key, intended, stage)
                    && !self.is_late_renewal(&key, &write, out.now)
                {
                    self.timestamp_next_dot(write.merge, out.now);
                    self.membership
                        .track_unowned(&key, intended, stage, &mut self.replica, out);
                    let written = self
                        .replica
                        .write(from, request, &key, intended, &write, out);
                    // A coordinator that has assigned the dot itself sends the copies at once, so
                    // that the replicas sync at the same time instead of one after the other.
                    let is_own_request = from == self.id && intended.is_none();
                    if let Some(siblings) = written
                        && is_own_request
                        && self.may_replicate_before_sync()
                    {
                        self.coordinator.handle_local_dot(request, siblings, out);
                    }
                } else {
                    out.send(from, Message::Declined { request });
                }
            }
            Message::Replicate {
                request,
                stage,
                key,
                siblings,
                intended,
            } => {
                let mut is_accepted = self.accepts(Write::Copy(stage), &key, intended, stage);
                if is_accepted && intended.is_none() {
                    // If the write's issuer may have lost it, this copy would complete a quorum
                    // that has one copy too few.
                    is_accepted = !self.may_rest_on_lost_ack(from, &key, &siblings, out.now);
                }
                if is_accepted {
                    self.membership
                        .track_unowned(&key, intended, stage, &mut self.replica, out);
                    self.replica
                        .replicate(from, request, &key, intended, &siblings, out);
                } else {
                    out.send(from, Message::Declined { request });
                }
            }
            // The callers handle all other messages.
            _ => {}
        }
    }

    pub(super) fn may_serve_read(&self, key: &Key, intended: Option<NodeId>, stage: Stage) -> bool {
        self.is_responsible(key, intended, stage) && self.has_complete_data(key, intended, stage)
    }

    fn may_rest_on_lost_ack(
        &mut self,
        from: NodeId,
        key: &Key,
        copy: &Siblings,
        now: Instant,
    ) -> bool {
        let deadline = self.settings.request_deadline;
        self.recovery
            .may_rest_on_lost_ack(from, key, copy, deadline, &mut self.replica, now)
    }

    /// Returns whether a dot may leave this node before its write is synced. A crash could then
    /// erase it here, so the next run must use another actor. That is certain once the generation
    /// is durable.
    fn may_replicate_before_sync(&self) -> bool {
        !self.replica.has_unsynced_state()
    }

    /// Makes the next dot's counter a timestamp under last-writer-wins, which ranks concurrent
    /// versions by their counters. Otherwise the busier node's write would win, however old.
    pub(super) fn timestamp_next_dot(&mut self, merge: Merge, now: Instant) {
        if merge == Merge::LastWriterWins {
            self.replica.advance_counter(micros(self.unix_time(now)));
        }
    }

    /// Returns whether this node acts as a replica of `key` for a sender at `stage`.
    ///
    /// A sender at a later stage is trusted. Ranges are released only after all requests from
    /// earlier stages have ended, so a delayed message for a released range can be rejected.
    ///
    /// A node without a layout cannot recognize stale senders, but may be about to join. It accepts
    /// only writes at the `Announced` step, which also need a quorum of the old owners, and those
    /// can check the sender.
    fn serves(&self, key: &Key, stage: Stage) -> bool {
        match self.membership.layout() {
            Some(layout) => {
                let is_sender_ahead = stage > layout.stage();
                let serves = is_sender_ahead || layout.serves(self.id, key.token());
                serves && self.membership.state() != NodeState::Removed
            }
            None => stage.step == Step::Announced,
        }
    }

    /// Returns whether this node owns `key` however the change in progress ends, so that a
    /// delivered hint is safe here. An old owner may have streamed its data already, and a new
    /// owner deletes its data on an abort. A sender at a later stage is trusted.
    fn stays_owner(&self, key: &Key, stage: Stage) -> bool {
        let keeps = |layout: &Layout| stage > layout.stage() || layout.keeps(self.id, key.token());
        self.membership.layout().is_none_or(keeps)
    }

    /// Returns whether this node stores a delivered hint: as an owner of its key or, with
    /// `intended`, as the successor of its holder.
    fn accepts_hint(
        &self,
        key: &Key,
        siblings: &Siblings,
        intended: Option<NodeId>,
        stage: Stage,
    ) -> bool {
        let Some(replica) = intended else {
            return self.accepts(Write::Repair, key, None, stage) && self.stays_owner(key, stage);
        };
        // The limits on hints do not apply, or a node with hints for a dead peer could never leave.
        self.is_responsible(key, intended, stage)
            && self.replica.is_storage_healthy()
            && self.may_inherit_hint(&(key.clone(), replica), siblings)
    }

    /// Returns whether this node may take over a hint from another fallback. It refuses a second
    /// copy of the same write as long as the sender can wait for the intended replica.
    fn may_inherit_hint(&self, hint: &HintKey, siblings: &Siblings) -> bool {
        let stays_replica = |layout: &Layout| layout.will_keep(hint.1, hint.0.token());
        let can_wait = self.membership.layout().is_some_and(stays_replica);
        !can_wait || !self.replica.hints().has_other_copy(hint, siblings)
    }

    /// Returns whether this node is responsible for `key`, as a replica or as a live fallback.
    fn is_responsible(&self, key: &Key, intended: Option<NodeId>, stage: Stage) -> bool {
        match intended {
            // A node that is joining or leaving may be gone before it can deliver a hint.
            Some(_) => self.membership.state() == NodeState::Live,
            None => self.serves(key, stage),
        }
    }

    /// Returns whether the local data for `key` is complete. It never is on a node without a
    /// layout, which is joining or was wiped.
    ///
    /// Nor is it if the node's own layout does not give it the key, even if the sender's later one
    /// does. The node has then lost the change that copied the key here.
    ///
    /// The caller must have checked [`Self::is_responsible`], which covers all other senders.
    fn has_complete_data(&self, key: &Key, intended: Option<NodeId>, stage: Stage) -> bool {
        let Some(layout) = self.membership.layout() else {
            return false;
        };
        // A fallback answers from its hints, which damage to the records does not affect.
        if intended.is_some() {
            return self.replica.can_read();
        }
        let is_sender_ahead = stage > layout.stage();
        let has_missed_change = is_sender_ahead && !layout.serves(self.id, key.token());
        !has_missed_change && self.recovery.may_read(key.token(), &self.replica)
    }

    /// Returns whether this node is responsible for `key`, and may store `write` or a hint of it.
    fn accepts(&self, write: Write, key: &Key, intended: Option<NodeId>, stage: Stage) -> bool {
        self.is_responsible(key, intended, stage)
            && match intended {
                Some(_) => self.replica.has_room(intended),
                None => self
                    .recovery
                    .may_write(write, &self.membership, &self.replica),
            }
    }
}
