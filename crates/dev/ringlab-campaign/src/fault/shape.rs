//! Network partition topologies.

use std::fmt;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::NodeId;

/// A partition topology, modelled on Jepsen's nemeses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shape {
    /// The first node is isolated.
    OneIsolated,
    /// Two halves. With an odd node count, the first half is larger.
    Halves,
    /// Two halves and a node between them that reaches both.
    Bridge,
    /// Every node reaches a majority, and no two reach the same one.
    MajoritiesRing,
}

impl Shape {
    /// Every shape.
    pub const ALL: [Self; 4] = [
        Self::OneIsolated,
        Self::Halves,
        Self::Bridge,
        Self::MajoritiesRing,
    ];

    /// Returns the links to cut, in both directions, for nodes in the given order. Takes
    /// O(nodes^2).
    #[must_use]
    pub fn cuts(self, nodes: &[NodeId]) -> SortedSet<(NodeId, NodeId)> {
        let mut cuts = SortedSet::new();
        for (a, &from) in nodes.iter().enumerate() {
            for (b, &to) in nodes.iter().enumerate() {
                if a != b && !self.reaches(a, b, nodes.len()) {
                    cuts.insert((from, to));
                }
            }
        }
        cuts
    }

    fn reaches(self, a: usize, b: usize, nodes: usize) -> bool {
        match self {
            Self::OneIsolated => a > 0 && b > 0,
            Self::Halves => (a < nodes.div_ceil(2)) == (b < nodes.div_ceil(2)),
            Self::Bridge => {
                let side = |index: usize| index <= nodes / 2;
                a == 0 || b == 0 || side(a) == side(b)
            }
            Self::MajoritiesRing => {
                let distance = a.abs_diff(b);
                let distance = distance.min(nodes - distance);
                // The fewest neighbours per side that form a majority with the node itself.
                distance <= (nodes / 2).div_ceil(2)
            }
        }
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OneIsolated => "one isolated",
            Self::Halves => "halves",
            Self::Bridge => "halves and a bridge",
            Self::MajoritiesRing => "a ring of majorities",
        })
    }
}
