//! Messages that distribute cluster settings.

use crate::store::model::config::{ConfigChange, VersionedConfig};
use crate::store::model::settings::Epoch;

/// A message of the settings broadcast.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum SettingsMessage {
    /// Forwards an operator's request to the node that decides on settings.
    ChangeRequest(ConfigChange),
    /// Distributes settings. The receiver applies them unless it has a newer epoch.
    Update(Box<VersionedConfig>),
    /// Acknowledges `Update`: the sender has applied this epoch or a newer one.
    Ack(Epoch),
}
