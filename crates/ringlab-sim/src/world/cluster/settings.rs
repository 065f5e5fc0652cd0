//! Changes to the settings of a running cluster.

use ringlab_core::internal::protocol::{Message, NodeState, SettingsMessage};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Setting, SettingError};
use ringlab_core::store::{AdminCommand, Input};

use super::{Cluster, Node};

impl Cluster {
    /// Asks `contact` to change settings, as an operator would.
    pub fn request_settings(&mut self, contact: NodeId, values: &[(Setting, u64)]) {
        let command = AdminCommand::Configure(values.into());
        self.handle(contact, Input::Admin { id: None, command });
    }

    /// Delivers a new settings epoch directly to `recipients`. Other nodes learn of it only through
    /// gossip.
    ///
    /// # Errors
    ///
    /// Fails without delivering anything if the resulting settings are invalid.
    pub fn push_settings(
        &mut self,
        recipients: &[NodeId],
        values: &[(Setting, u64)],
    ) -> Result<(), SettingError> {
        // A non-member may hold an epoch that no member has seen.
        let is_member =
            |node: &&Node| node.layout().is_some() && node.state() != NodeState::Removed;
        let nodes = self.nodes().filter(is_member);
        let Some(latest) = nodes.max_by_key(|node| node.epoch()) else {
            return Ok(());
        };
        // The time stands in for a generation that no node reaches, so the epoch is unique.
        let author = (latest.id(), self.now.0);
        let adopted = latest.versioned_settings().next(author, values)?;
        for &from in recipients {
            let message = Message::Settings(SettingsMessage::Update(Box::new(adopted))).into();
            self.handle(from, Input::Message { from, message });
        }
        Ok(())
    }
}
