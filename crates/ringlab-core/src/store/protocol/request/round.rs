//! The part that a request plays in an [`Attempt`](crate::store::Attempt).

use crate::store::model::version::{Dot, FencingToken, Seal};

/// What the sequencer asks of a coordinator, besides the request's command. `failed_below` is above the
/// token of every write of the key that may have failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Round {
    /// Nothing more.
    Plain,
    /// A get, which is refused if a failed write could still contradict its answer.
    CheckedRead { failed_below: FencingToken },
    /// A delete of only the expired versions. If its read leaves no doubt, it answers as a get instead.
    Confirm { failed_below: FencingToken },
    /// A get that seals a renewal, and stores the result on enough replicas for every read to see it.
    Seal(Seal),
    /// A write, which is refused if it would keep its token and replace a `rare_version`: one without
    /// a token that a touch may miss. Its node fills that in.
    CheckedWrite {
        rare_version: Option<Dot>,
        /// Whether it must replace the writes that run beside it. A coordinator sees those in time only
        /// if it assigns their dots itself, so it refuses to leave that to another replica.
        is_racing: bool,
    },
    /// A get that stores its result on enough replicas for every touch to see it.
    Repair,
}

impl Round {
    pub(crate) const fn set_rare_version(&mut self, dot: Option<Dot>) {
        if let Self::CheckedWrite { rare_version, .. } = self {
            *rare_version = dot;
        }
    }

    pub(crate) const fn is_racing(self) -> bool {
        matches!(self, Self::CheckedWrite { is_racing, .. } if is_racing)
    }

    pub(crate) const fn confirms_expiry(self) -> bool {
        matches!(self, Self::Confirm { .. })
    }

    /// Returns whether the read stores its result before it answers, on the replicas of a write.
    pub(crate) const fn writes_back(self) -> bool {
        matches!(self, Self::Confirm { .. } | Self::Seal(_) | Self::Repair)
    }
}
