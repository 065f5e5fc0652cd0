//! Messages that distribute cluster settings.

use crate::store::model::settings::{Epoch, SettingsChange, VersionedSettings};

/// A message of the settings broadcast.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum SettingsMessage {
    /// Forwards an operator's request to the node that decides on settings.
    ChangeRequest(SettingsChange),
    /// Distributes settings. The receiver applies them unless it has a newer epoch.
    Update(Box<VersionedSettings>),
    /// Acknowledges `Update`: the sender has applied this epoch or a newer one.
    Ack(Epoch),
}
