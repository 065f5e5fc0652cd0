//! Quorum configuration: N, R and W, their validation and their overlap guarantees.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::{REPLICAS_MAX, Replication, Spread};

/// The replication factor and the read and write quorum sizes.
///
/// The configuration is part of the layout, so changing it follows the same protocol as a
/// membership change.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::model::{QuorumConfig, QuorumConfigError};
/// use ringlab::ring::{Replication, Spread};
/// let replication = Replication { n: 3, spread: Spread::Any };
/// let config = QuorumConfig { replication, r: 1, w: 3 };
/// assert!(config.check().is_ok() && config.intersect());
/// let too_many = QuorumConfig { r: 4, ..config };
/// assert_eq!(too_many.check(), Err(QuorumConfigError::R { asked: 4, most: 3 }));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct QuorumConfig {
    /// The replication factor N and the zone policy.
    pub replication: Replication,
    /// Replies required for a read, capped at the number of replicas.
    pub r: u32,
    /// Acknowledgements required for a write, capped at the number of replicas.
    pub w: u32,
}

/// The error for an out-of-range N, R or W.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum QuorumConfigError {
    /// N is out of range.
    #[error("N is {asked}; it must be from 1 to {most}")]
    N {
        /// The requested value.
        asked: u32,
        /// The maximum, [`REPLICAS_MAX`].
        most: u32,
    },
    /// R is out of range.
    #[error("R is {asked}; it must be from 1 to N = {most}")]
    R {
        /// The requested value.
        asked: u32,
        /// The maximum, N.
        most: u32,
    },
    /// W is out of range.
    #[error("W is {asked}; it must be from 1 to N = {most}")]
    W {
        /// The requested value.
        asked: u32,
        /// The maximum, N.
        most: u32,
    },
}

impl QuorumConfig {
    /// Checks that N is from 1 to [`REPLICAS_MAX`] and that R and W are from 1 to N.
    ///
    /// # Errors
    ///
    /// Returns a [`QuorumConfigError`] for the first value that is out of range.
    pub const fn check(&self) -> Result<(), QuorumConfigError> {
        let n = self.replication.n;
        let most = REPLICAS_MAX as u32;
        if n == 0 || n > most {
            Err(QuorumConfigError::N { asked: n, most })
        } else if self.r == 0 || self.r > n {
            Err(QuorumConfigError::R {
                asked: self.r,
                most: n,
            })
        } else if self.w == 0 || self.w > n {
            Err(QuorumConfigError::W {
                asked: self.w,
                most: n,
            })
        } else {
            Ok(())
        }
    }

    /// Returns the effective configuration for a cluster with `nodes` storage nodes.
    #[must_use]
    pub fn limited_to(mut self, nodes: usize) -> Self {
        let n = (self.replication.replica_count() as u32).min(nodes as u32);
        self.replication.n = n;
        self.r = self.r.min(n).max(1);
        self.w = self.w.min(n).max(1);
        self
    }

    /// Returns whether every read quorum overlaps every write quorum: R + W > N.
    #[must_use]
    pub const fn intersect(&self) -> bool {
        self.r + self.w > self.replication.n
    }

    /// Returns whether reads under `self` see every write that reads under `before` saw, once new
    /// replicas have copied the data of those they replace. See [`crate::store::protocol::layout`].
    ///
    /// The number of copies of a write is derived from R, because W may have been lower when the
    /// write was acknowledged. If the quorums of `self` do not overlap, there is no guarantee to
    /// preserve and the result is `true`.
    ///
    /// The caller must first limit both configurations with [`limited_to`](Self::limited_to).
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::internal::model::QuorumConfig;
    /// use ringlab::store::model::settings::Settings;
    /// let before = Settings::DEFAULT.quorum_config();
    /// assert!(before.sees_writes_of(&before));
    /// // R = 1 needs three copies, but earlier writes may have only two.
    /// assert!(!QuorumConfig { r: 1, w: 3, ..before }.sees_writes_of(&before));
    /// // Raising W first does not add copies of earlier writes.
    /// let raised = QuorumConfig { w: 3, ..before };
    /// assert!(raised.sees_writes_of(&before) && !QuorumConfig { r: 1, ..raised }.sees_writes_of(&raised));
    /// ```
    #[must_use]
    pub fn sees_writes_of(&self, before: &Self) -> bool {
        let min_n = self.replication.n.min(before.replication.n);
        !self.intersect() || self.r + before.min_copies() > min_n
    }

    /// Returns the minimum number of copies of any acknowledged write. This is not W, which may
    /// have been lower at the time.
    pub(crate) const fn min_copies(&self) -> u32 {
        if self.intersect() {
            self.replication.n - self.r + 1
        } else {
            1
        }
    }

    /// Appends N, R, W and the spread to `out` as four varints, the format used in the journal.
    pub fn encode(&self, out: &mut Vec<u8>) {
        let spread = match self.replication.spread {
            Spread::Any => 0,
            Spread::Zones => 1,
        };
        for number in [self.replication.n, self.r, self.w, spread] {
            write_varint(out, number.into());
        }
    }

    /// Reads a configuration written by [`encode`](Self::encode) and advances `reader`.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if the encoding is invalid or a value is out of range.
    pub fn decode(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut next = || u32::try_from(reader.varint()?).map_err(|_| Malformed);
        let (n, r, w) = (next()?, next()?, next()?);
        let spread = match next()? {
            0 => Spread::Any,
            1 => Spread::Zones,
            _ => return Err(Malformed),
        };
        let replication = Replication { n, spread };
        let config = Self { replication, r, w };
        config.check().map_err(|_| Malformed)?;
        Ok(config)
    }
}
