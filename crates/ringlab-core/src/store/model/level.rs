//! Protocol levels, which let nodes of different releases work together.

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::version::Siblings;

use std::fmt;

/// The set of messages and settings that a node understands. Each level includes the lower ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Level(u8);

impl Level {
    /// The protocol of the first server.
    pub const V1: Self = Self(1);
    /// Adds checkpoints, values that expire, and the limit on the size of siblings.
    pub const V2: Self = Self(2);
    /// Adds the calls and messages that 83ff498e lacks.
    pub const V3: Self = Self(3);
    /// Adds fencing tokens to records.
    pub const V4: Self = Self(4);
    /// The highest level of this release.
    pub const LATEST: Self = Self::V4;

    /// Returns whether a node at this level can decode `record`.
    #[must_use]
    pub fn can_decode(self, record: &Siblings) -> bool {
        let can_decode_deadlines = self >= Self::V2 || record.next_expiry().is_none();
        let can_decode_tokens = self >= Self::V4 || !record.has_fencing_tokens();
        can_decode_deadlines && can_decode_tokens
    }

    /// Iterates over the levels of this release, highest first.
    pub fn supported() -> impl Iterator<Item = Self> {
        (Self::V1.0..=Self::LATEST.0).rev().map(Self)
    }

    /// Returns the level's number.
    #[must_use]
    pub const fn get(self) -> u8 {
        self.0
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The levels that a node and its peers use.
#[derive(Clone, Copy)]
pub(crate) struct PeerLevels<'a> {
    /// The highest level that the node itself uses.
    pub(crate) own: Level,
    /// The levels that the driver has agreed with peers, or `None` for one that it has not reached.
    pub(crate) reported: &'a SortedMap<NodeId, Option<Level>>,
}

impl PeerLevels<'_> {
    /// Returns the highest level that both the node and `peer` are known to use.
    pub(crate) fn agreed(self, peer: NodeId) -> Level {
        let reported = self.reported.get(&peer);
        reported.map_or(self.own, |level| level.unwrap_or(Level::V1).min(self.own))
    }

    /// Returns whether the node uses `level`, and `peer` is not known to have a lower one.
    pub(crate) fn may_share(self, peer: NodeId, level: Level) -> bool {
        let known = self.reported.get(&peer).copied().flatten();
        self.own >= level && known.is_none_or(|known| known >= level)
    }

    /// Iterates over the peers that the driver has mentioned.
    pub(crate) fn peers(self) -> impl Iterator<Item = NodeId> {
        self.reported.keys().copied()
    }
}
