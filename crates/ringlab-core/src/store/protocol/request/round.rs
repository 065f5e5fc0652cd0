//! The part that a request plays in an [`Attempt`](crate::store::Attempt).

use crate::store::model::version::{Dot, FencingToken, Seal};

/// What the sequencer asks of a coordinator, besides the request's command. The store's README defines
/// the terms, under *Fencing*.
///
/// Every write of the key that may have failed has a fencing token below `failed_below`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Round {
    /// The command alone.
    Plain,
    /// A get that is refused if a failed write could make a later get contradict it.
    CheckedRead { failed_below: FencingToken },
    /// A delete that stores a confirmation over the expired versions. If its read shows that none is
    /// needed, it answers as a get and writes nothing.
    Confirm { failed_below: FencingToken },
    /// A get that applies a seal to what it finds, and stores the result where every read will see it.
    Seal(Seal),
    /// An unconditional put or delete, which the coordinator refuses in the two cases below.
    CheckedWrite {
        /// A tokenless version that the write replaces, and that a touch may miss. The coordinator's node
        /// fills this in, and the write is refused until a [`Copy`](Self::Copy) round has run.
        unreplicated: Option<Dot>,
        /// Whether the write must replace other writes that run at the same time. It is refused if
        /// another node would assign its dot, because it would then become their sibling.
        is_racing: bool,
    },
    /// A get that copies what it finds to enough replicas for every touch to see it.
    Copy,
}

impl Round {
    pub(crate) const fn set_unreplicated(&mut self, dot: Option<Dot>) {
        if let Self::CheckedWrite { unreplicated, .. } = self {
            *unreplicated = dot;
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
        matches!(self, Self::Confirm { .. } | Self::Seal(_) | Self::Copy)
    }
}
