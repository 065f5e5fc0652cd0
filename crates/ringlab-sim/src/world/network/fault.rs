//! Network faults and the links they apply to.

use std::time::Duration;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;

/// An endpoint of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Endpoint {
    /// A node.
    Node(NodeId),
    /// All clients, which share one endpoint.
    Clients,
}

/// Selects the links that a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkSelector {
    /// Every link.
    All,
    /// Links between nodes only. Clients use connections, which deliver once or break.
    BetweenNodes,
    /// Links from and to one endpoint.
    Of(Endpoint),
    /// The link from the first endpoint to the second, in that direction only.
    From(Endpoint, Endpoint),
}

/// A fault that affects the messages sent while it is active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkFault {
    /// Drops messages at random.
    Loses {
        /// The affected links.
        ways: LinkSelector,
        /// One message in this many is affected. At least 1.
        one_in: u32,
    },
    /// Duplicates messages at random.
    Doubles {
        /// The affected links.
        ways: LinkSelector,
        /// One message in this many is affected. At least 1.
        one_in: u32,
    },
    /// Corrupts messages at random. They fail their checksum and are dropped.
    Corrupts {
        /// The affected links.
        ways: LinkSelector,
        /// One message in this many is affected. At least 1.
        one_in: u32,
    },
    /// Delays messages at random, which reorders them.
    Delays {
        /// The affected links.
        ways: LinkSelector,
        /// One message in this many is affected. At least 1.
        one_in: u32,
        /// The upper bound of the uniformly distributed delay.
        extra: Duration,
    },
    /// Multiplies the latency of every message.
    Slows {
        /// The affected links.
        ways: LinkSelector,
        /// The multiplier, at least 1.
        times: u32,
    },
    /// Holds messages back and releases them together.
    Clogs {
        /// The affected links.
        ways: LinkSelector,
        /// When the messages are released.
        until: Instant,
    },
    /// Drops every message on these `(sender, receiver)` links.
    Cuts(SortedSet<(NodeId, NodeId)>),
}

impl LinkSelector {
    pub(super) fn matches(self, from: Endpoint, to: Endpoint) -> bool {
        match self {
            Self::All => true,
            Self::BetweenNodes => from != Endpoint::Clients && to != Endpoint::Clients,
            Self::Of(end) => end == from || end == to,
            Self::From(first, second) => (first, second) == (from, to),
        }
    }
}
