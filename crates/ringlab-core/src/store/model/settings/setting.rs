//! Identifiers of the settings, with lookup by name and value parsing.

use crate::store::model::config::{ConfigError, Parameter};

use super::{Row, SettingError, TABLE};

/// Identifies a setting. The discriminant is the setting's index in [`TABLE`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Setting {
    /// `n`: number of replicas of each key.
    N,
    /// `r`: replies required for a read.
    R,
    /// `w`: acknowledgements required for a write.
    W,
    /// `spread`: replica selection: the next nodes on the ring, or distinct zones first.
    Spread,
    /// `strictness`: whether fallbacks count towards a quorum.
    Strictness,
    /// `read-repair`: whether a read repairs stale replicas after or before replying.
    ReadRepair,
    /// `merge`: how concurrent versions are resolved.
    Merge,
    /// `hedge-percentile`: latency percentile after which a read asks more than R replicas; 0 asks
    /// all at once.
    HedgePercentile,
    /// `request-deadline`: how long a request waits for replies.
    RequestDeadline,
    /// `fallback-patience`: how long to wait for a replica before trying a fallback.
    FallbackPatience,
    /// `gossip`: whether failure detection is enabled.
    Gossip,
    /// `gossip-interval`: time between a node's probes.
    GossipInterval,
    /// `probe-timeout`: how long to wait for a probe reply; at most half of gossip-interval.
    ProbeTimeout,
    /// `indirect-probes`: number of peers asked to probe an unresponsive node.
    IndirectProbes,
    /// `suspicion-multiplier`: a suspect is marked down after this times log4(nodes) gossip
    /// intervals.
    SuspicionMultiplier,
    /// `anti-entropy`: whether replicas synchronize in the background.
    AntiEntropy,
    /// `anti-entropy-interval`: time between the exchanges that a node starts.
    AntiEntropyInterval,
    /// `bucket-count`: number of Merkle tree leaves; a power of two.
    BucketCount,
    /// `clock-pairs`: maximum number of entries in a new version's context.
    ClockPairs,
    /// `siblings-max`: number of siblings at which a key accepts no more.
    SiblingsMax,
    /// `value-bytes-max`: maximum size of a value.
    ValueBytesMax,
    /// `hints-max`: maximum number of hints on a node.
    HintsMax,
    /// `hint-bytes-max`: maximum total size of hinted values on a node.
    HintBytesMax,
    /// `hints-per-round`: maximum hints delivered to a replica per round, per sender and in total.
    HintsPerRound,
    /// `hint-interval`: time between hint delivery rounds.
    HintInterval,
    /// `hint-lifetime`: how long a hint is kept; less than tombstone-grace.
    HintLifetime,
    /// `tombstone-grace`: minimum age of a tombstone before it is purged; must exceed any message
    /// delay.
    TombstoneGrace,
    /// `filter-one-in`: false positive rate of the Bloom filters.
    FilterOneIn,
    /// `memtable-bytes`: approximate size at which a memtable is flushed.
    MemtableBytes,
    /// `log-segment-bytes`: size of a write-ahead log segment.
    LogSegmentBytes,
}

impl Setting {
    /// Returns the setting's entry in [`TABLE`].
    #[must_use]
    pub fn row(self) -> &'static Row {
        &TABLE[self as usize]
    }

    /// Looks up a setting by name.
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::Unknown`] if there is no such setting.
    pub fn from_name(name: &str) -> Result<Self, SettingError> {
        let setting = Parameter::from_name(name).ok().and_then(Parameter::setting);
        setting.ok_or_else(|| SettingError::from_config(ConfigError::unknown(name)))
    }

    /// Parses and validates a value. See [`Unit::parse`](super::Unit::parse) for the syntax.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::store::model::settings::Setting;
    /// assert_eq!(Setting::HintLifetime.parse("3 h"), Ok(10_800_000));
    /// assert!(Setting::HintLifetime.parse("0 h").is_err());
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::Spelling`] if `text` cannot be parsed, or any error from
    /// [`Row::check`].
    pub fn parse(self, text: &str) -> Result<u64, SettingError> {
        Parameter::of(self)
            .parse(text)
            .map_err(SettingError::from_config)
    }

    /// Returns the source of the default value: a paper, another system or a short rationale.
    #[must_use]
    pub const fn source(self) -> &'static str {
        Parameter::of(self).source()
    }

    /// Returns a one-line description of the setting.
    #[must_use]
    pub const fn description(self) -> &'static str {
        Parameter::of(self).description()
    }

    /// Returns whether the setting is part of the layout, and so changes in stages as membership
    /// does.
    #[must_use]
    pub const fn is_layout_setting(self) -> bool {
        matches!(self, Self::N | Self::R | Self::W | Self::Spread)
    }
}
