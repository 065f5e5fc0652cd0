//! The settings section of a snapshot.

use ringlab_core::store::model::settings::Setting;
use serde::{Deserialize, Serialize};

/// The cluster's current settings and how far they have propagated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurrentSettings {
    /// The latest settings epoch. The initial settings have epoch 0.
    pub epoch: u64,
    /// Number of nodes that have adopted that epoch, excluding the coordinator.
    pub taken: u32,
    /// Total number of nodes, excluding the coordinator.
    pub nodes: u32,
    /// The layout version used for reads, which determines N, R, W and the spread.
    pub layout: u64,
    /// Every setting, in the order of [`Setting::ALL`].
    pub all: Vec<CurrentSetting>,
}

/// The current value of one setting on the coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurrentSetting {
    /// The setting.
    pub setting: Setting,
    /// The value, in the setting's unit.
    pub value: u64,
    /// The epoch that set this value, or the layout version for a layout setting. 0 for an initial
    /// value.
    pub since: u64,
}
