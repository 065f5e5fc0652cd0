//! Updates the request trace, change progress and write overlay from cluster events and replies.

use ringlab_core::keyspace::Load;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, Outcome};

use super::Engine;
use super::checkpoint::{Checkpoint, Data};
use super::contents::Written;
use super::inbox::NodeEvent;
use crate::engine::protocol::{Flight, PossibleDataLoss, UndoAction};
use crate::world::cluster::CompletedRequest;

impl Engine {
    /// Drains the cluster's events and client replies, then starts the next queued change if the
    /// previous one has ended.
    pub(super) fn process_events(&mut self) {
        self.inbox.collect(&mut self.cluster);
        let mut events = std::mem::take(&mut self.inbox.events);
        for observed in events.drain(..) {
            self.handle_event(&observed);
        }
        self.inbox.events = events;
        for reply in self.cluster.take_replies() {
            self.handle_reply(reply);
        }
        // A rejected change must not block the queue. Undo restores the previous spec.
        self.active_change.end_if_refused();
        self.drive_takeover();
        self.begin_next();
    }

    fn handle_event(&mut self, observed: &NodeEvent) {
        if self.requests.record_event(observed) {
            self.revisions.trace += 1;
        }
        match &observed.event {
            Event::ChangeRefused { .. } => self.cluster.shut_down_non_members(),
            Event::HintsExpired { .. } => {
                self.check_for_loss(&[]);
                self.revisions.nodes += 1;
            }
            Event::HintStored { .. }
            | Event::HintRemoved { .. }
            | Event::Suspected { .. }
            | Event::Cleared { .. }
            | Event::Down { .. } => self.revisions.nodes += 1,
            Event::Resynced => {
                self.faults.record_refill(observed.node);
                self.revisions.nodes += 1;
            }
            Event::ExchangeEnded { stats, end, .. } => {
                self.faults
                    .record_exchange(observed.node, *end, stats.differing);
                self.revisions.nodes += 1;
            }
            &Event::RangesLost {
                millionths,
                in_doubt,
                ..
            } => self.record_possible_loss(millionths, in_doubt),
            Event::SettingsAdopted { .. } | Event::StepTaken { .. } | Event::State(_) => {
                self.settings_tracker.refresh(&self.cluster);
                self.revisions.settings += 1;
                // The node table also shows the current N, R and W.
                self.revisions.nodes += 1;
            }
            _ => {}
        }
        if !self.is_changing() {
            return;
        }
        let has_ended = self.active_change.handle_event(observed);
        match &observed.event {
            Event::BatchConfirmed { to, load, at } => {
                self.output.add_batch(Flight {
                    from: observed.node,
                    to: *to,
                    load: *load,
                    at: *at,
                });
                self.revisions.nodes += 1;
            }
            Event::State(_) | Event::Released { .. } => self.revisions.nodes += 1,
            Event::ChangeEnded { .. } if has_ended => {
                self.check_for_loss(&[]);
                self.last_change.record_end(observed.at);
                self.revisions.change += 1;
                self.revisions.nodes += 1;
            }
            _ => {}
        }
    }

    /// Records the ring shares, in millionths, where all owners or a write quorum were declared
    /// lost.
    fn record_possible_loss(&mut self, all_owners_lost: u64, quorum_lost: u64) {
        let fraction = |millionths: u64| millionths as f64 / 1e6;
        let loss = PossibleDataLoss {
            of_all: fraction(all_owners_lost),
            of_a_quorum: fraction(quorum_lost),
        };
        if self.last_change.record_possible_loss(loss) {
            self.revisions.change += 1;
        }
    }

    fn handle_reply(&mut self, reply: CompletedRequest) {
        let (write, is_traced) = self.requests.finish(&reply);
        if is_traced {
            self.revisions.trace += 1;
        }
        let (Some((key, value)), Some(Outcome::Stored(answer))) = (write, &reply.outcome) else {
            return;
        };
        let action = if value.is_some() {
            UndoAction::Put(key.bytes().to_vec())
        } else {
            UndoAction::Delete(key.bytes().to_vec())
        };
        let old = self.record_write(&key, value, answer.siblings.clone());
        let before = Checkpoint {
            data: Data::Key(key, old),
            ..self.checkpoint()
        };
        self.undo.record(action, before);
    }

    /// Adds an acknowledged write to the contents, and returns the key's previous entry.
    pub(super) fn record_write(
        &mut self,
        key: &Key,
        value: Option<Value>,
        record: Siblings,
    ) -> Option<Written> {
        let old_load = self.contents.counted_load(key);
        let new = self.contents.entry_after(key, value, record);
        let old = self.contents.replace(key, Some(new));
        self.count_write(key, old_load, self.contents.counted_load(key));
        if self.has_discrepancy(key) {
            self.compare_disks(key);
        }
        old
    }

    /// Updates the primaries' loads, now that `key` counts as `new` instead of `old`.
    pub(super) fn count_write(&mut self, key: &Key, old: Load, new: Load) {
        self.rings.count_write(key.token(), old, new);
        self.revisions.nodes += 1;
        self.revisions.situation += 1;
        self.revisions.inspection += 1;
    }
}
