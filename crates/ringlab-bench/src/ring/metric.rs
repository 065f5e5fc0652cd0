//! What is measured, and its name in the results. It knows no ring and no figure.

/// In nanoseconds, those of lookups for each key, unless it says otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Quantity {
    /// The primary of a key.
    Lookup,
    /// The same, where each lookup has to wait for the answer of the one before.
    InTurn,
    /// The first three different nodes of a key.
    FirstThree,
    Build,
    /// Bytes that stay allocated once it is built.
    Bytes,
    /// Bytes of these that lookups read.
    HotBytes,
    /// The standard deviation of the nodes' shares of the keys, over the mean share.
    Unevenness,
    /// The largest share of the keys that a node has, over the mean share.
    LargestShare,
    /// The part of the keys that a second instance with the same nodes places elsewhere.
    Elsewhere,
    /// Adds a node, in place.
    Add,
    /// Removes a node, in place.
    Remove,
    /// Computes which ranges get another primary when a node joins.
    Joining,
    /// The same for the first three nodes, with who sends what to whom.
    JoiningOfThree,
    /// Computes which ranges get another primary when a node leaves.
    Leaving,
    /// The same for the first three nodes, with who sends what to whom.
    LeavingOfThree,
    /// Copies the ring, adds a node to the copy, and computes which ranges get another primary.
    TryingToAdd,
    /// The same with a node removed.
    TryingToRemove,
}

impl Quantity {
    /// Its name in the results.
    pub(crate) const fn words(self) -> &'static str {
        match self {
            Self::Lookup => "a lookup",
            Self::InTurn => "a lookup that waits for the one before",
            Self::FirstThree => "the first three nodes",
            Self::Build => "building",
            Self::Bytes => "memory",
            Self::HotBytes => "memory that lookups read",
            Self::Unevenness => "standard deviation of shares",
            Self::LargestShare => "the largest share",
            Self::Elsewhere => "part of the keys that a second instance places elsewhere",
            Self::Add => "adding a node",
            Self::Remove => "removing a node",
            Self::Joining => "movement when a node joins, primaries",
            Self::JoiningOfThree => "movement when a node joins, first three",
            Self::Leaving => "movement when a node leaves, primaries",
            Self::LeavingOfThree => "movement when a node leaves, first three",
            Self::TryingToAdd => "adding a node to a copy, and the movement",
            Self::TryingToRemove => "removing a node from a copy, and the movement",
        }
    }
}
