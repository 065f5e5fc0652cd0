//! Hinted handoff settings.

use std::time::Duration;

use super::Setting;

/// Limits on the hints that a node stores and the rate at which it delivers them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HintSettings {
    /// Maximum number of hints on a node, across all replicas. Further hints are rejected unless
    /// they come from a leaving node.
    pub count_max: u64,
    /// Maximum total size of the hinted values, in bytes.
    pub bytes_max: u64,
    /// Maximum number of hints that a node sends to one replica per round, and that a replica
    /// accepts from all nodes per round.
    pub per_round: u64,
    /// Time between delivery rounds.
    pub interval: Duration,
    /// How long a hint is kept. Must be less than the tombstone grace period, or a late hint could
    /// resurrect a deleted value.
    pub lifetime: Duration,
}

impl HintSettings {
    /// The defaults. The three-hour lifetime matches Cassandra's `max_hint_window`.
    pub const DEFAULT: Self = Self {
        count_max: Setting::HintsMax.default(),
        bytes_max: Setting::HintBytesMax.default(),
        per_round: Setting::HintsPerRound.default(),
        interval: Duration::from_millis(Setting::HintInterval.default()),
        lifetime: Duration::from_millis(Setting::HintLifetime.default()),
    };

    /// Caps the lifetime at half the tombstone grace period, with a minimum of one millisecond.
    #[must_use]
    pub fn within(mut self, grace: Duration) -> Self {
        let least = Duration::from_millis(1);
        self.lifetime = self.lifetime.min(grace / 2).max(least);
        self
    }
}
