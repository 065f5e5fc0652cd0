//! The name, unit, bounds and default of every setting.
//!
//! Documentation, the dashboard and error messages are derived from this table, so every setting
//! must have an entry.

use std::time::Duration;

use crate::ring::{REPLICAS_MAX, Spread};
use crate::store::model::pair::VALUE_BYTES_MAX;

use super::{
    BUCKETS_MAX, EXCHANGE_INTERVAL_MAX, EXCHANGE_INTERVAL_MIN, Merge, ReadRepair, Setting,
    SettingError, Settings, Strictness, Unit,
};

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
    pub(super) get: fn(&Settings) -> u64,
    /// Stores a value that has already been validated.
    pub(super) set: fn(&mut Settings, u64),
}

const ON_OR_OFF: Unit = Unit::Choice(&["off", "on"]);

/// All settings, in the order in which they are displayed and encoded.
///
/// ```
/// use ringlab::store::model::settings::{Settings, TABLE};
/// for row in &TABLE {
///     let value = Settings::DEFAULT.get(row.setting);
///     println!("{}: {} ({})", row.name, row.text(value), row.setting.source());
/// }
/// ```
pub static TABLE: [Row; 30] = [
    Row {
        setting: Setting::N,
        name: "n",
        unit: Unit::Count,
        least: 1,
        most: REPLICAS_MAX as u64,
        get: |s| u64::from(s.replication.n),
        set: |s, v| s.replication.n = v as u32,
    },
    Row {
        setting: Setting::R,
        name: "r",
        unit: Unit::Count,
        least: 1,
        most: REPLICAS_MAX as u64,
        get: |s| u64::from(s.r),
        set: |s, v| s.r = v as u32,
    },
    Row {
        setting: Setting::W,
        name: "w",
        unit: Unit::Count,
        least: 1,
        most: REPLICAS_MAX as u64,
        get: |s| u64::from(s.w),
        set: |s, v| s.w = v as u32,
    },
    Row {
        setting: Setting::Spread,
        name: "spread",
        unit: Unit::Choice(&["any", "zones"]),
        least: 0,
        most: 1,
        get: |s| choice(s.replication.spread == Spread::Zones),
        set: |s, v| s.replication.spread = if v == 0 { Spread::Any } else { Spread::Zones },
    },
    Row {
        setting: Setting::Strictness,
        name: "strictness",
        unit: Unit::Choice(&["strict", "sloppy"]),
        least: 0,
        most: 1,
        get: |s| choice(s.strictness == Strictness::Sloppy),
        set: |s, v| {
            s.strictness = if v == 0 {
                Strictness::Strict
            } else {
                Strictness::Sloppy
            }
        },
    },
    Row {
        setting: Setting::ReadRepair,
        name: "read-repair",
        unit: Unit::Choice(&["background", "blocking"]),
        least: 0,
        most: 1,
        get: |s| choice(s.read_repair == ReadRepair::Blocking),
        set: |s, v| {
            s.read_repair = if v == 0 {
                ReadRepair::Background
            } else {
                ReadRepair::Blocking
            }
        },
    },
    Row {
        setting: Setting::Merge,
        name: "merge",
        unit: Unit::Choice(&["siblings", "last-writer-wins"]),
        least: 0,
        most: 1,
        get: |s| choice(s.merge == Merge::LastWriterWins),
        set: |s, v| {
            s.merge = if v == 0 {
                Merge::Siblings
            } else {
                Merge::LastWriterWins
            }
        },
    },
    Row {
        setting: Setting::HedgePercentile,
        name: "hedge-percentile",
        unit: Unit::Percent,
        least: 0,
        most: 99,
        get: |s| u64::from(s.hedge_percentile),
        set: |s, v| s.hedge_percentile = v as u32,
    },
    Row {
        setting: Setting::RequestDeadline,
        name: "request-deadline",
        unit: Unit::Milliseconds,
        least: 10,
        most: 3_600_000,
        get: |s| millis(s.request_deadline),
        set: |s, v| s.request_deadline = Duration::from_millis(v),
    },
    Row {
        setting: Setting::FallbackPatience,
        name: "fallback-patience",
        unit: Unit::Milliseconds,
        least: 1,
        most: 3_600_000,
        get: |s| millis(s.fallback_patience),
        set: |s, v| s.fallback_patience = Duration::from_millis(v),
    },
    Row {
        setting: Setting::Gossip,
        name: "gossip",
        unit: ON_OR_OFF,
        least: 0,
        most: 1,
        get: |s| choice(s.gossips),
        set: |s, v| s.gossips = v == 1,
    },
    Row {
        setting: Setting::GossipInterval,
        name: "gossip-interval",
        unit: Unit::Milliseconds,
        least: 100,
        most: 60_000,
        get: |s| millis(s.gossip.interval),
        set: |s, v| s.gossip.interval = Duration::from_millis(v),
    },
    Row {
        setting: Setting::ProbeTimeout,
        name: "probe-timeout",
        unit: Unit::Milliseconds,
        least: 10,
        most: 30_000,
        get: |s| millis(s.gossip.probe_timeout),
        set: |s, v| s.gossip.probe_timeout = Duration::from_millis(v),
    },
    Row {
        setting: Setting::IndirectProbes,
        name: "indirect-probes",
        unit: Unit::Count,
        least: 0,
        most: 8,
        get: |s| u64::from(s.gossip.indirect_probes),
        set: |s, v| s.gossip.indirect_probes = v as u32,
    },
    Row {
        setting: Setting::SuspicionMultiplier,
        name: "suspicion-multiplier",
        unit: Unit::Count,
        least: 2,
        most: 32,
        get: |s| u64::from(s.gossip.suspicion_multiplier),
        set: |s, v| s.gossip.suspicion_multiplier = v as u32,
    },
    Row {
        setting: Setting::AntiEntropy,
        name: "anti-entropy",
        unit: ON_OR_OFF,
        least: 0,
        most: 1,
        get: |s| choice(s.compares),
        set: |s, v| s.compares = v == 1,
    },
    Row {
        setting: Setting::AntiEntropyInterval,
        name: "anti-entropy-interval",
        unit: Unit::Milliseconds,
        least: EXCHANGE_INTERVAL_MIN.as_millis() as u64,
        most: EXCHANGE_INTERVAL_MAX.as_millis() as u64,
        get: |s| millis(s.anti_entropy.interval()),
        set: |s, v| s.anti_entropy = s.anti_entropy.with_interval(Duration::from_millis(v)),
    },
    Row {
        setting: Setting::BucketCount,
        name: "bucket-count",
        unit: Unit::Count,
        least: 1,
        most: BUCKETS_MAX as u64,
        get: |s| u64::from(s.anti_entropy.buckets().get()),
        set: |s, v| s.anti_entropy = s.anti_entropy.with_buckets(v as u32),
    },
    Row {
        setting: Setting::ClockPairs,
        name: "clock-pairs",
        unit: Unit::Count,
        least: 2,
        most: 65_536,
        get: |s| u64::from(s.clock_pairs),
        set: |s, v| s.clock_pairs = v as u32,
    },
    Row {
        setting: Setting::SiblingsMax,
        name: "siblings-max",
        unit: Unit::Count,
        least: 1,
        most: 65_536,
        get: |s| u64::from(s.siblings_max),
        set: |s, v| s.siblings_max = v as u32,
    },
    Row {
        setting: Setting::ValueBytesMax,
        name: "value-bytes-max",
        unit: Unit::Bytes,
        least: 1,
        most: VALUE_BYTES_MAX as u64,
        get: |s| s.value_bytes_max,
        set: |s, v| s.value_bytes_max = v,
    },
    Row {
        setting: Setting::HintsMax,
        name: "hints-max",
        unit: Unit::Count,
        least: 0,
        most: 16_777_216,
        get: |s| s.hints.count_max,
        set: |s, v| s.hints.count_max = v,
    },
    Row {
        setting: Setting::HintBytesMax,
        name: "hint-bytes-max",
        unit: Unit::Bytes,
        least: 0,
        most: 1 << 40,
        get: |s| s.hints.bytes_max,
        set: |s, v| s.hints.bytes_max = v,
    },
    Row {
        setting: Setting::HintsPerRound,
        name: "hints-per-round",
        unit: Unit::Count,
        least: 1,
        most: 65_536,
        get: |s| s.hints.per_round,
        set: |s, v| s.hints.per_round = v,
    },
    Row {
        setting: Setting::HintInterval,
        name: "hint-interval",
        unit: Unit::Milliseconds,
        least: 10,
        most: 3_600_000,
        get: |s| millis(s.hints.interval),
        set: |s, v| s.hints.interval = Duration::from_millis(v),
    },
    Row {
        setting: Setting::HintLifetime,
        name: "hint-lifetime",
        unit: Unit::Milliseconds,
        least: 1,
        most: 31_536_000_000,
        get: |s| millis(s.hints.lifetime),
        set: |s, v| s.hints.lifetime = Duration::from_millis(v),
    },
    Row {
        setting: Setting::TombstoneGrace,
        name: "tombstone-grace",
        unit: Unit::Milliseconds,
        least: 2,
        most: 31_536_000_000,
        get: |s| millis(s.tombstone_grace),
        set: |s, v| s.tombstone_grace = Duration::from_millis(v),
    },
    Row {
        setting: Setting::FilterOneIn,
        name: "filter-one-in",
        unit: Unit::OneIn,
        least: 2,
        most: 1_000_000,
        get: |s| u64::from(s.filter_one_in),
        set: |s, v| s.filter_one_in = v as u32,
    },
    Row {
        setting: Setting::MemtableBytes,
        name: "memtable-bytes",
        unit: Unit::Bytes,
        least: 1 << 10,
        most: 1 << 30,
        get: |s| s.memtable_bytes,
        set: |s, v| s.memtable_bytes = v,
    },
    Row {
        setting: Setting::LogSegmentBytes,
        name: "log-segment-bytes",
        unit: Unit::Bytes,
        least: 1 << 10,
        most: 1 << 30,
        get: |s| s.log_segment_bytes,
        set: |s, v| s.log_segment_bytes = v,
    },
];

impl Row {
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
        let (setting, requested) = (self.setting, value);
        if !(self.least..=self.most).contains(&value) {
            return Err(SettingError::OutOfBounds {
                setting,
                asked: requested,
            });
        }
        if setting == Setting::BucketCount && !value.is_power_of_two() {
            return Err(SettingError::PowerOfTwo {
                setting,
                asked: requested,
            });
        }
        Ok(())
    }
}

const fn millis(duration: Duration) -> u64 {
    duration.as_millis() as u64
}

const fn choice(is_second_option: bool) -> u64 {
    is_second_option as u64
}
