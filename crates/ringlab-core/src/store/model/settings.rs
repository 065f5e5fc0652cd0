//! The cluster's settings, which an operator can change at run time.
//!
//! Each is declared once, in `table.rs`. It is a typed field of [`Settings`], and a [`Setting`] names it.
//!
//! [`Setting`]: crate::store::model::settings::Setting
//! [`Settings`]: crate::store::model::settings::Settings

pub(crate) mod anti_entropy;
mod bytes;
pub(crate) mod change;
mod error;
mod field;
mod gossip;
mod hints;
mod setting;
mod table;
pub(crate) mod unit;

use std::time::Duration;

use crate::ring::{Replication, Spread};
use crate::store::model::quorum::QuorumConfig;

pub use anti_entropy::{AntiEntropy, AntiEntropySettingsError};
pub(crate) use anti_entropy::{
    BUCKETS, BUCKETS_MAX, BucketCount, EXCHANGE_INTERVAL, EXCHANGE_INTERVAL_MAX,
    EXCHANGE_INTERVAL_MIN,
};
pub(crate) use bytes::DecodeError;
pub(crate) use change::Epoch;
pub use change::SettingsChange;
pub use change::VersionedSettings;
pub use error::SettingError;
pub use gossip::GossipSettings;
pub use hints::HintSettings;
pub use table::Setting;
pub(crate) use unit::Unit;

/// Default time after which a request fails as unreachable: many round trips, yet short for a
/// waiting user.
pub(crate) const REQUEST_DEADLINE: Duration = Duration::from_secs(1);

/// Default time that a coordinator waits for a replica before trying a fallback, with sloppy
/// quorums. It spans several round trips so that a slow replica is not abandoned at once.
pub(crate) const FALLBACK_TIMEOUT: Duration = Duration::from_millis(100);

/// Default minimum age of a tombstone before it is purged: one day, as in Garage. Cassandra's
/// `gc_grace_seconds` is ten days, but Cassandra does not confirm with the other replicas.
pub(crate) const TOMBSTONE_GRACE: Duration = Duration::from_secs(24 * 60 * 60);

/// The settings of a cluster. All nodes have the same values, except while a change propagates.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::settings::{Setting, Settings};
/// let settings = Settings::DEFAULT.with(&[(Setting::R, 3), (Setting::W, 1)])?;
/// assert_eq!((settings.r, settings.w), (3, 1));
/// assert!(Settings::DEFAULT.with(&[(Setting::R, 0)]).is_err());
/// # Ok::<(), ringlab::store::model::settings::SettingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The initial replication factor and zone policy. Like R and W, these belong to the layout,
    /// and a running node uses its layout's values.
    pub replication: Replication,
    /// Replies required for a read: at least 1, and capped at the number of replicas.
    pub r: u32,
    /// Acknowledgements required for a write: at least 1, and capped at the number of replicas.
    pub w: u32,
    /// Whether fallbacks count towards a quorum.
    pub strictness: Strictness,
    /// When a read updates stale replicas.
    pub read_repair: ReadRepair,
    /// How concurrent versions are resolved.
    pub merge: Merge,
    /// Percentile of recent read latency after which a read sent to R replicas is also sent to the
    /// rest. With 0, a read goes to all replicas at once.
    pub hedge_percentile: u32,
    /// Time after which a request fails as unreachable.
    pub request_deadline: Duration,
    /// Fallback timeout: with sloppy quorums, how long a coordinator waits for a replica before
    /// trying a fallback.
    pub fallback_patience: Duration,
    /// Whether failure detection is enabled. Without it, every node is assumed to be up.
    pub gossips: bool,
    /// Failure detector parameters.
    pub gossip: GossipSettings,
    /// Whether anti-entropy is enabled.
    pub compares: bool,
    /// Anti-entropy parameters.
    pub anti_entropy: AntiEntropy,
    /// Maximum number of (actor, counter) pairs in the context of a new version.
    pub clock_pairs: u32,
    /// Number of siblings at which a record accepts no more.
    pub siblings_max: u32,
    /// Maximum size of a value, in bytes.
    pub value_bytes_max: u64,
    /// Hinted handoff parameters.
    pub hints: HintSettings,
    /// How long a tombstone must stay unchanged before its replicas try to purge it. Must exceed
    /// the hint lifetime.
    pub tombstone_grace: Duration,
    /// Inverse of the Bloom filter false positive rate: 100 means 1%.
    pub filter_one_in: u32,
    /// Size at which a memtable is flushed to a table, in bytes.
    pub memtable_bytes: u64,
    /// Size at which the write-ahead log starts a new segment, in bytes.
    pub log_segment_bytes: u64,
    /// Total size of values at which a record accepts no more siblings, in bytes.
    pub sibling_bytes_max: u64,
}

/// Which nodes count towards R and W.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strictness {
    /// Only the key's replicas count. With R + W > N, reads see acknowledged writes.
    #[default]
    Strict,
    /// Fallbacks count too, and hand off their writes later (Dynamo, section 4.6). More writes
    /// succeed, but a read may miss them.
    Sloppy,
}

/// When a read updates stale replicas. A read that finds none writes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadRepair {
    /// Repair after replying to the client (Dynamo, section 5).
    #[default]
    Background,
    /// Repair before replying (Cassandra's default). With 2R > N, reads are monotonic as long as
    /// the layout does not change.
    Blocking,
}

/// How concurrent versions of a key are resolved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum Merge {
    /// Keep all versions until a client that has read them overwrites them (Dynamo, section 4.4).
    #[default]
    Siblings,
    /// Return one version and drop the others on the next write. This is simpler for clients but
    /// loses acknowledged writes. Dropped versions are counted.
    LastWriterWins,
}

impl Settings {
    /// The server's defaults. N = 3 and R = W = 2 is the common configuration in Dynamo, section 6.
    pub const DEFAULT: Self = Self {
        replication: Replication {
            n: Setting::N.default() as u32,
            spread: Spread::Any,
        },
        r: Setting::R.default() as u32,
        w: Setting::W.default() as u32,
        strictness: Strictness::Strict,
        read_repair: ReadRepair::Background,
        merge: Merge::Siblings,
        hedge_percentile: Setting::HedgePercentile.default() as u32,
        request_deadline: REQUEST_DEADLINE,
        fallback_patience: FALLBACK_TIMEOUT,
        gossips: Setting::Gossip.default() == 1,
        gossip: GossipSettings::DEFAULT,
        compares: Setting::AntiEntropy.default() == 1,
        anti_entropy: AntiEntropy::DEFAULT,
        clock_pairs: Setting::ClockPairs.default() as u32,
        siblings_max: Setting::SiblingsMax.default() as u32,
        value_bytes_max: Setting::ValueBytesMax.default(),
        hints: HintSettings::DEFAULT,
        tombstone_grace: TOMBSTONE_GRACE,
        filter_one_in: Setting::FilterOneIn.default() as u32,
        memtable_bytes: Setting::MemtableBytes.default(),
        log_segment_bytes: Setting::LogSegmentBytes.default(),
        sibling_bytes_max: Setting::SiblingBytesMax.default(),
    };

    /// Settings for running a thousand nodes in one process: 256 KiB memtables and log segments.
    pub const SMALL: Self = Self {
        memtable_bytes: 256 << 10,
        log_segment_bytes: 256 << 10,
        ..Self::DEFAULT
    };

    /// Returns these settings with gossip and anti-entropy off, so that nodes neither probe their
    /// peers nor compare data with them.
    #[must_use]
    pub const fn without_gossip_and_anti_entropy(mut self) -> Self {
        (self.gossips, self.compares) = (false, false);
        self
    }

    /// Returns the quorum configuration for the initial layout.
    #[must_use]
    pub const fn quorum_config(&self) -> QuorumConfig {
        QuorumConfig {
            replication: self.replication,
            r: self.r,
            w: self.w,
        }
    }

    /// Returns these settings with the given quorum configuration.
    #[must_use]
    pub const fn with_quorum_config(mut self, sizes: QuorumConfig) -> Self {
        self.replication = sizes.replication;
        self.r = sizes.r;
        self.w = sizes.w;
        self
    }

    /// Returns these settings with all of `values` applied together.
    ///
    /// # Errors
    ///
    /// Returns a [`SettingError`] if a value is out of range or two settings conflict.
    pub fn with(mut self, values: &[(Setting, u64)]) -> Result<Self, SettingError> {
        for &(setting, value) in values {
            setting.check(value)?;
            self.set(setting, value);
        }
        self.check()?;
        Ok(self)
    }

    /// Checks that all settings are in range and consistent with each other.
    ///
    /// # Errors
    ///
    /// Returns the first error from [`Setting::check`], or [`SettingError::AboveAnother`] if a setting
    /// exceeds a limit imposed by another.
    pub fn check(&self) -> Result<(), SettingError> {
        for setting in Setting::ALL {
            setting.check(self.get(setting))?;
        }
        let limit = |setting, by, most: fn(u64) -> u64| {
            let (asked, most) = (self.get(setting), most(self.get(by)));
            if asked > most {
                return Err(SettingError::AboveAnother {
                    setting,
                    asked,
                    most,
                    by,
                });
            }
            Ok(())
        };
        limit(Setting::R, Setting::N, |n| n)?;
        limit(Setting::W, Setting::N, |n| n)?;
        limit(Setting::ProbeTimeout, Setting::GossipInterval, |interval| {
            interval / 2
        })?;
        limit(Setting::HintLifetime, Setting::TombstoneGrace, |grace| {
            grace.saturating_sub(1)
        })
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self::DEFAULT
    }
}

#[cfg(test)]
mod tests;
