//! Per-request overrides of cluster settings.

use crate::ring::{REPLICAS_MAX, Replication, Spread};
use crate::store::model::quorum::{QuorumConfig, QuorumConfigError};
use crate::store::model::settings::{
    Merge, ReadRepair, Setting, SettingError, Settings, Strictness,
};

/// Base settings under which N, R and W can each take any legal value.
const PERMISSIVE: Settings = Settings {
    replication: Replication {
        n: REPLICAS_MAX as u32,
        spread: Spread::Any,
    },
    r: 1,
    w: 1,
    ..Settings::DEFAULT
};

/// Per-request overrides of cluster settings. `None` uses the cluster's value.
///
/// Smaller quorums weaken consistency: a read is only guaranteed to see a write if the read's R
/// plus the write's W exceeds N.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// Replicas to contact, from the start of the preference list: 1 to the cluster's N.
    pub n: Option<u32>,
    /// Replies that a read waits for: 1 to N.
    pub r: Option<u32>,
    /// Acknowledgements that a write waits for: 1 to N.
    pub w: Option<u32>,
    /// Whether replies from fallbacks count towards the quorum.
    pub strictness: Option<Strictness>,
    /// When stale replicas are repaired.
    pub read_repair: Option<ReadRepair>,
    /// How concurrent versions are resolved.
    pub merge: Option<Merge>,
}

impl Options {
    /// Builds overrides from setting values in the representation of [`Settings::get`].
    ///
    /// # Errors
    ///
    /// Returns [`SettingError::OutOfBounds`] for an invalid value and
    /// [`SettingError::OfTheCluster`] for a setting that cannot be overridden per request.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::internal::protocol::Options;
    /// use ringlab::store::model::settings::{Merge, Setting, SettingError};
    /// let options = Options::from_settings(&[(Setting::R, 1), (Setting::Merge, 1)])?;
    /// assert_eq!((options.r, options.merge), (Some(1), Some(Merge::LastWriterWins)));
    /// let error = Options::from_settings(&[(Setting::HintsMax, 9)]).unwrap_err();
    /// assert_eq!(error, SettingError::OfTheCluster { setting: Setting::HintsMax });
    /// # Ok::<(), ringlab::store::model::settings::SettingError>(())
    /// ```
    pub fn from_settings(settings: &[(Setting, u64)]) -> Result<Self, SettingError> {
        let mut options = Self::default();
        for &(setting, value) in settings {
            let validated = PERMISSIVE.with(&[(setting, value)]);
            match setting {
                Setting::N => options.n = Some(validated?.replication.n),
                Setting::R => options.r = Some(validated?.r),
                Setting::W => options.w = Some(validated?.w),
                Setting::Strictness => options.strictness = Some(validated?.strictness),
                Setting::ReadRepair => options.read_repair = Some(validated?.read_repair),
                Setting::Merge => options.merge = Some(validated?.merge),
                _ => return Err(SettingError::OfTheCluster { setting }),
            }
        }
        Ok(options)
    }

    /// Applies the overrides to the cluster's N, R and W. An inherited R or W is capped at the
    /// request's N.
    ///
    /// # Errors
    ///
    /// Returns [`QuorumConfigError`] if an override is zero or too large.
    pub fn quorum_config(&self, cluster: QuorumConfig) -> Result<QuorumConfig, QuorumConfigError> {
        let max_n = cluster.replication.n;
        let n = self.n.unwrap_or(max_n);
        if n == 0 || n > max_n {
            return Err(QuorumConfigError::N {
                asked: n,
                most: max_n,
            });
        }
        let mut config = cluster;
        config.replication.n = n;
        config.r = self.r.unwrap_or(cluster.r.min(n));
        config.w = self.w.unwrap_or(cluster.w.min(n));
        config.check()?;
        Ok(config)
    }
}
