//! The metrics of the ring benchmark.

/// A measured value. Times are in nanoseconds, and lookup times are per key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Metric {
    /// Time to find a key's primary.
    Lookup,
    /// Lookup time when each lookup depends on the previous result.
    Latency,
    /// Time to find a key's first three distinct owners.
    FirstThree,
    Build,
    /// Heap bytes retained after building.
    Bytes,
    /// Bytes that lookups read.
    HotBytes,
    /// Standard deviation of the nodes' key counts, relative to the mean.
    Imbalance,
    /// Largest key count of any node, relative to the mean.
    LargestShare,
    /// Fraction of keys that a second instance with the same nodes places differently.
    Disagreement,
    /// Time to add a node in place.
    Add,
    /// Time to remove a node in place.
    Remove,
    /// Time to find the ranges that change primary when a node joins.
    PlanJoin,
    /// Time to plan all transfers for three replicas when a node joins.
    PlanJoinReplicas,
    /// Time to find the ranges that change primary when a node leaves.
    PlanLeave,
    /// Time to plan all transfers for three replicas when a node leaves.
    PlanLeaveReplicas,
}

impl Metric {
    /// Returns the label used in reports.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Lookup => "lookup",
            Self::Latency => "dependent lookup",
            Self::FirstThree => "first three owners",
            Self::Build => "build",
            Self::Bytes => "memory",
            Self::HotBytes => "lookup working set",
            Self::Imbalance => "standard deviation of shares",
            Self::LargestShare => "largest share",
            Self::Disagreement => "disagreement between instances",
            Self::Add => "add a node",
            Self::Remove => "remove a node",
            Self::PlanJoin => "plan a join, primaries",
            Self::PlanJoinReplicas => "plan a join, three replicas",
            Self::PlanLeave => "plan a leave, primaries",
            Self::PlanLeaveReplicas => "plan a leave, three replicas",
        }
    }
}
