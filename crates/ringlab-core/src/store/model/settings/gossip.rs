//! Failure detector settings.

use std::time::Duration;

use super::Setting;

/// Parameters of the SWIM failure detector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GossipSettings {
    /// The protocol period: the time between a node's probes.
    pub interval: Duration,
    /// How long to wait for a reply before probing indirectly. At most half the interval, which
    /// leaves the other half for the indirect probes.
    pub probe_timeout: Duration,
    /// Number of peers asked to probe an unresponsive node.
    pub indirect_probes: u32,
    /// Scales the suspicion timeout, which is about this value times log4(nodes) periods. A value
    /// of 4 gives the SWIM paper's 3 ln(nodes). Below 2, an isolated node would mark its peers down
    /// before it could detect its own isolation.
    pub suspicion_multiplier: u32,
}

impl GossipSettings {
    /// The defaults, which match memberlist's LAN configuration.
    pub const DEFAULT: Self = Self {
        interval: Duration::from_millis(Setting::GossipInterval.default()),
        probe_timeout: Duration::from_millis(Setting::ProbeTimeout.default()),
        indirect_probes: Setting::IndirectProbes.default() as u32,
        suspicion_multiplier: Setting::SuspicionMultiplier.default() as u32,
    };
}

impl Default for GossipSettings {
    fn default() -> Self {
        Self::DEFAULT
    }
}
