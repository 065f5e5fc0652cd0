//! Changes cluster settings at run time. One node, the decider, assigns each change an epoch, and
//! every node adopts the latest epoch it sees.
//!
//! N, R, W and the spread belong to the layout and go through a membership change. Other settings
//! take effect on each node as they arrive. A request keeps the settings it started with, so nodes
//! need not switch at the same time.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::membership::claimant::refuse;
use crate::store::membership::poll::{AdminRequest, SettingsRequest};
use crate::store::model::settings::{
    AntiEntropy, Epoch, Settings, SettingsChange, VersionedSettings,
};
use crate::store::protocol::layout::ChangeError;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, Message, NodeState, SettingsMessage};
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;
use crate::store::tombstone_gc::Collector;

use super::Node;

impl<D: Disk> Node<D> {
    /// Returns the current settings, with N, R and W taken from the layout.
    #[must_use]
    pub fn settings(&self) -> Settings {
        self.membership.effective_settings(&self.settings)
    }

    /// Returns the epoch of the current settings.
    #[must_use]
    #[doc(hidden)]
    pub const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Handles a settings change that an operator submitted to node `from`.
    pub(super) fn request_settings(
        &mut self,
        from: NodeId,
        change: SettingsChange,
        out: &mut Outbox<'_>,
    ) {
        let decider = match self.membership.decider() {
            Ok(decider) => decider,
            Err(reason) => return refuse(from, reason, out),
        };
        if decider != self.id {
            let message = Message::Settings(SettingsMessage::ChangeRequest(change));
            return self.membership.forward(from, decider, message, out);
        }
        if let Err(reason) = self.decide(from, change, out) {
            refuse(from, reason, out);
        }
    }

    /// Retries a request that was waiting for a stage poll, if one is ready.
    pub(super) fn resume_settings_request(
        &mut self,
        ready: Option<SettingsRequest>,
        out: &mut Outbox<'_>,
    ) {
        if let Some(SettingsRequest { origin, change }) = ready {
            self.request_settings(origin, change, out);
        }
    }

    pub(super) fn receive_settings(
        &mut self,
        from: NodeId,
        message: SettingsMessage,
        out: &mut Outbox<'_>,
    ) {
        // A removed node may still take itself for the decider, and must not change the settings.
        if self.membership.is_non_member(from) {
            return self.membership.send_layout(from, out);
        }
        match message {
            SettingsMessage::ChangeRequest(change) => self.request_settings(from, change, out),
            SettingsMessage::Update(adopted) => {
                // The decider also rebroadcasts settings that a previous decider chose.
                let is_new = self.adopt(&adopted, out) && from != self.id;
                if is_new && self.membership.decider() == Ok(self.id) {
                    self.with_membership(|membership, cx| membership.broadcast_settings(cx, out));
                }
                self.send_newer_settings(from, adopted.epoch, out);
                // The sender stops retrying at the acknowledgement, so the settings must survive a
                // crash.
                let ack = Message::Settings(SettingsMessage::Ack(self.epoch));
                self.replica.send_after_sync(from, ack, out);
            }
            SettingsMessage::Ack(epoch) => self
                .settings_broadcast
                .handle_ack(from, epoch, self.epoch, out),
        }
    }

    /// Sends the current settings to `node` if its `epoch` is older.
    pub(super) fn send_newer_settings(&self, node: NodeId, epoch: Epoch, out: &mut Outbox<'_>) {
        if epoch < self.epoch {
            let adopt = SettingsMessage::Update(Box::new(self.versioned_settings()));
            out.send(node, Message::Settings(adopt));
        }
    }

    /// Returns every setting, with N, R and W taken from the layout, together with their epoch.
    #[must_use]
    pub fn versioned_settings(&self) -> VersionedSettings {
        VersionedSettings {
            epoch: self.epoch,
            settings: self.settings(),
        }
    }

    /// Passes the settings that it needs to the replica.
    pub(super) fn configure_replica(&mut self) {
        self.replica.configure(&self.settings);
        self.replica
            .limit_sibling_bytes(self.settings.sibling_bytes_max);
    }

    pub(super) fn handle_broadcast_timeout(&mut self, out: &mut Outbox<'_>) {
        let adopted = self.versioned_settings();
        let mut nodes = self.membership.members();
        if self.membership.state() == NodeState::Removed {
            // Peers ignore a removed node.
            nodes = Arc::default();
        }
        self.settings_broadcast.retain(&nodes);
        self.settings_broadcast.handle_timeout(&adopted, out);
    }

    /// Applies the settings at startup. The decider also repeats its broadcast, which a restart may
    /// have interrupted.
    pub(super) fn apply_initial_settings(&mut self, out: &mut Outbox<'_>) {
        self.configure_replica();
        if let Some(settings) = anti_entropy_settings(&self.settings) {
            self.anti_entropy
                .configure(Some(settings), &mut self.replica, out);
        }
        if self.membership.decider() == Ok(self.id) {
            self.with_membership(|membership, cx| membership.broadcast_settings(cx, out));
        }
    }

    /// Adopts the given settings if they are newer and valid. Returns whether they were adopted.
    fn adopt(&mut self, adopted: &VersionedSettings, out: &mut Outbox<'_>) -> bool {
        if adopted.epoch <= self.epoch {
            return false;
        }
        // Invalid settings must not reach the journal, or the next start would fail on them.
        if let Err(error) = adopted.settings.check() {
            let reason = ChangeError::Setting(error);
            out.observe(Event::ChangeRefused { reason });
            return false;
        }
        let before = self.settings;
        self.settings = adopted.settings;
        self.epoch = adopted.epoch;
        self.replica
            .write_journal(&Entry::Settings(self.versioned_settings()), out);
        out.observe(Event::SettingsAdopted {
            epoch: adopted.epoch.number,
        });
        self.configure_replica();
        // A lower memtable limit may have made a flush due.
        self.replica.set_work_timer(out);
        self.gossip.set_epoch(self.epoch);
        match (before.gossips, self.settings.gossips) {
            (false, true) => {
                self.with_membership(|membership, cx| membership.update_gossip_peers(cx, out))
            }
            (true, false) => self.gossip.stop(out),
            _ => {}
        }
        if anti_entropy_settings(&before) != anti_entropy_settings(&self.settings) {
            let settings = anti_entropy_settings(&self.settings);
            self.anti_entropy
                .configure(settings, &mut self.replica, out);
        }
        self.reschedule_timers(&before, out);
        true
    }

    /// Reschedules periodic work whose interval changed, since the old interval may be days long.
    fn reschedule_timers(&mut self, before: &Settings, out: &mut Outbox<'_>) {
        let current = &self.settings;
        if before.hints.interval != current.hints.interval {
            self.replica.hints_mut().reset_timer(out);
        }
        if before.tombstone_grace != current.tombstone_grace {
            Collector::set_timer(current.tombstone_grace, out);
        }
    }

    /// Validates and applies a settings change on the decider.
    fn decide(
        &mut self,
        origin: NodeId,
        change: SettingsChange,
        out: &mut Outbox<'_>,
    ) -> Result<(), ChangeError> {
        let current = self.versioned_settings();
        // A decider that has lost its last change from its disk uses the same number again. The
        // generation tells the two apart.
        let author = (self.id, self.replica.generation());
        let next = current
            .next(author, &change)
            .map_err(ChangeError::Setting)?;
        let [quorum, before] = [next, current].map(|version| version.settings.quorum_config());
        if quorum != before {
            // New quorums need a membership change, and a restarted node may have lost one. Nothing
            // is applied before the poll has ended, and the whole request is then handled again.
            if self.membership.needs_poll() {
                let request = AdminRequest::Settings(change);
                let ready = self.with_membership(|membership, cx| {
                    membership.start_poll(origin, request, cx, out)
                })?;
                self.resume_settings_request(ready, out);
                return Ok(());
            }
            self.with_membership(|membership, cx| membership.change_quorum(quorum, cx, out))?;
        }
        // The layout carries the quorums. Only a change of another setting needs a new epoch.
        if next.settings.with_quorum_config(before) != current.settings {
            self.adopt(&next, out);
            self.with_membership(|membership, cx| membership.broadcast_settings(cx, out));
        } else if quorum == before {
            return Err(ChangeError::Nothing);
        }
        Ok(())
    }
}

/// Returns the anti-entropy settings, or `None` if anti-entropy is disabled.
fn anti_entropy_settings(settings: &Settings) -> Option<AntiEntropy> {
    settings.compares.then_some(settings.anti_entropy)
}

#[cfg(test)]
mod tests;
