//! A view of the first 30 [parameters](Parameter), and their fields in [`Settings`].

use std::time::Duration;

use crate::ring::Spread;
use crate::store::model::config::Parameter;

use super::{Merge, ReadRepair, Setting, SettingError, Settings, Strictness, Unit};

/// The definition of one setting.
#[derive(Debug)]
pub struct Row {
    /// The setting's identifier.
    pub setting: Setting,
    /// The name that operators use.
    pub name: &'static str,
    /// The unit of the value.
    pub unit: Unit,
    /// The minimum value.
    pub least: u64,
    /// The maximum value. Another setting may impose a lower limit.
    pub most: u64,
    pub(in crate::store::model) get: fn(&Settings) -> u64,
    /// Stores a value that has already been validated.
    pub(in crate::store::model) set: fn(&mut Settings, u64),
}

/// The settings of level 1, in the order in which they are displayed and encoded.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::settings::{Settings, TABLE};
/// for row in &TABLE {
///     let value = Settings::DEFAULT.get(row.setting);
///     println!("{}: {} ({})", row.name, row.text(value), row.setting.source());
/// }
/// ```
pub static TABLE: [Row; 30] = [
    Row::new(
        Setting::N,
        |s| u64::from(s.replication.n),
        |s, v| s.replication.n = v as u32,
    ),
    Row::new(Setting::R, |s| u64::from(s.r), |s, v| s.r = v as u32),
    Row::new(Setting::W, |s| u64::from(s.w), |s, v| s.w = v as u32),
    Row::new(
        Setting::Spread,
        |s| choice(s.replication.spread == Spread::Zones),
        |s, v| s.replication.spread = if v == 0 { Spread::Any } else { Spread::Zones },
    ),
    Row::new(
        Setting::Strictness,
        |s| choice(s.strictness == Strictness::Sloppy),
        |s, v| {
            s.strictness = if v == 0 {
                Strictness::Strict
            } else {
                Strictness::Sloppy
            }
        },
    ),
    Row::new(
        Setting::ReadRepair,
        |s| choice(s.read_repair == ReadRepair::Blocking),
        |s, v| {
            s.read_repair = if v == 0 {
                ReadRepair::Background
            } else {
                ReadRepair::Blocking
            }
        },
    ),
    Row::new(
        Setting::Merge,
        |s| choice(s.merge == Merge::LastWriterWins),
        |s, v| {
            s.merge = if v == 0 {
                Merge::Siblings
            } else {
                Merge::LastWriterWins
            }
        },
    ),
    Row::new(
        Setting::HedgePercentile,
        |s| u64::from(s.hedge_percentile),
        |s, v| s.hedge_percentile = v as u32,
    ),
    Row::new(
        Setting::RequestDeadline,
        |s| millis(s.request_deadline),
        |s, v| s.request_deadline = Duration::from_millis(v),
    ),
    Row::new(
        Setting::FallbackPatience,
        |s| millis(s.fallback_patience),
        |s, v| s.fallback_patience = Duration::from_millis(v),
    ),
    Row::new(
        Setting::Gossip,
        |s| choice(s.gossips),
        |s, v| s.gossips = v == 1,
    ),
    Row::new(
        Setting::GossipInterval,
        |s| millis(s.gossip.interval),
        |s, v| s.gossip.interval = Duration::from_millis(v),
    ),
    Row::new(
        Setting::ProbeTimeout,
        |s| millis(s.gossip.probe_timeout),
        |s, v| s.gossip.probe_timeout = Duration::from_millis(v),
    ),
    Row::new(
        Setting::IndirectProbes,
        |s| u64::from(s.gossip.indirect_probes),
        |s, v| s.gossip.indirect_probes = v as u32,
    ),
    Row::new(
        Setting::SuspicionMultiplier,
        |s| u64::from(s.gossip.suspicion_multiplier),
        |s, v| s.gossip.suspicion_multiplier = v as u32,
    ),
    Row::new(
        Setting::AntiEntropy,
        |s| choice(s.compares),
        |s, v| s.compares = v == 1,
    ),
    Row::new(
        Setting::AntiEntropyInterval,
        |s| millis(s.anti_entropy.interval()),
        |s, v| s.anti_entropy = s.anti_entropy.with_interval(Duration::from_millis(v)),
    ),
    Row::new(
        Setting::BucketCount,
        |s| u64::from(s.anti_entropy.buckets().get()),
        |s, v| s.anti_entropy = s.anti_entropy.with_buckets(v as u32),
    ),
    Row::new(
        Setting::ClockPairs,
        |s| u64::from(s.clock_pairs),
        |s, v| s.clock_pairs = v as u32,
    ),
    Row::new(
        Setting::SiblingsMax,
        |s| u64::from(s.siblings_max),
        |s, v| s.siblings_max = v as u32,
    ),
    Row::new(
        Setting::ValueBytesMax,
        |s| s.value_bytes_max,
        |s, v| s.value_bytes_max = v,
    ),
    Row::new(
        Setting::HintsMax,
        |s| s.hints.count_max,
        |s, v| s.hints.count_max = v,
    ),
    Row::new(
        Setting::HintBytesMax,
        |s| s.hints.bytes_max,
        |s, v| s.hints.bytes_max = v,
    ),
    Row::new(
        Setting::HintsPerRound,
        |s| s.hints.per_round,
        |s, v| s.hints.per_round = v,
    ),
    Row::new(
        Setting::HintInterval,
        |s| millis(s.hints.interval),
        |s, v| s.hints.interval = Duration::from_millis(v),
    ),
    Row::new(
        Setting::HintLifetime,
        |s| millis(s.hints.lifetime),
        |s, v| s.hints.lifetime = Duration::from_millis(v),
    ),
    Row::new(
        Setting::TombstoneGrace,
        |s| millis(s.tombstone_grace),
        |s, v| s.tombstone_grace = Duration::from_millis(v),
    ),
    Row::new(
        Setting::FilterOneIn,
        |s| u64::from(s.filter_one_in),
        |s, v| s.filter_one_in = v as u32,
    ),
    Row::new(
        Setting::MemtableBytes,
        |s| s.memtable_bytes,
        |s, v| s.memtable_bytes = v,
    ),
    Row::new(
        Setting::LogSegmentBytes,
        |s| s.log_segment_bytes,
        |s, v| s.log_segment_bytes = v,
    ),
];

impl Row {
    const fn new(setting: Setting, get: fn(&Settings) -> u64, set: fn(&mut Settings, u64)) -> Self {
        let parameter = Parameter::of(setting);
        Self {
            setting,
            name: parameter.name(),
            unit: parameter.unit(),
            least: parameter.min(),
            most: parameter.max(),
            get,
            set,
        }
    }

    /// Formats `value` with the setting's unit.
    #[must_use]
    pub fn text(&self, value: u64) -> String {
        self.unit.text(value)
    }

    /// Returns the default value.
    #[must_use]
    pub fn default(&self) -> u64 {
        (self.get)(&Settings::DEFAULT)
    }

    /// Checks that `value` is valid for this setting, ignoring other settings.
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::OutOfBounds`] if the value is out of range, or
    /// [`SettingError::PowerOfTwo`] if it must be a power of two and is not.
    pub fn check(&self, value: u64) -> Result<(), SettingError> {
        Parameter::of(self.setting)
            .check(value)
            .map_err(SettingError::from_config)
    }
}

pub(in crate::store::model) const fn millis(duration: Duration) -> u64 {
    duration.as_millis() as u64
}

const fn choice(is_second_option: bool) -> u64 {
    is_second_option as u64
}
