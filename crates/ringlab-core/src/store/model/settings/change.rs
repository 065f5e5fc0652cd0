//! Settings changes and the epochs that order them.

use std::sync::Arc;

use crate::ring::NodeId;

use super::{Setting, SettingError, Settings};

/// A requested change, which is accepted or rejected as a whole. N, R, W and the spread take effect
/// through a layout change; other settings take effect immediately.
pub type SettingsChange = Arc<[(Setting, u64)]>;

/// The version of a cluster's settings. Every node keeps the settings with the highest epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Epoch {
    /// The number of the change, counting from 1. The initial settings have 0.
    pub number: u64,
    /// The node that made the change. It breaks ties when two nodes briefly both act as claimant.
    pub by: NodeId,
    /// That node's process generation. After a restart, the node may have lost a change that its
    /// peers still have.
    pub generation: u64,
}

/// Settings together with their epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VersionedSettings {
    /// The version of the settings.
    #[doc(hidden)]
    pub epoch: Epoch,
    /// The values at that version.
    pub settings: Settings,
}

impl VersionedSettings {
    /// Applies `values` and advances the epoch on behalf of node `by` in the given generation.
    ///
    /// # Errors
    ///
    /// Returns any error from [`Settings::with`].
    pub fn next(
        &self,
        (by, generation): (NodeId, u64),
        values: &[(Setting, u64)],
    ) -> Result<Self, SettingError> {
        Ok(Self {
            epoch: Epoch {
                number: self.epoch.number + 1,
                by,
                generation,
            },
            settings: self.settings.with(values)?,
        })
    }
}

impl From<Settings> for VersionedSettings {
    fn from(settings: Settings) -> Self {
        let epoch = Epoch::default();
        Self { epoch, settings }
    }
}
