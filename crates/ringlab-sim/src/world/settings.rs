//! The settings that simulated clusters start from.
//!
//! Unlike the server, they have gossip and anti-entropy off, so that a run shows only the mechanisms
//! that it turns on.

use ringlab_core::store::model::settings::Settings;

/// What the settings in a spec, and so in a link, are relative to. It must never change.
pub const BASE_SETTINGS: Settings = Settings::DEFAULT.without_gossip_and_anti_entropy();

/// The same with small memtables and logs, for scenarios and random runs.
pub const SMALL_SETTINGS: Settings = Settings::SMALL.without_gossip_and_anti_entropy();
