//! The algorithms under comparison: Ringlab's placements that need only a node list, plus the
//! remaining algorithms from the survey.

use std::fmt;

use ringlab::placement::{Algorithm, Placement, WeightedNode};

use super::published::Published;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Contender {
    Ringlab(Algorithm),
    Published(Published),
}

impl Contender {
    /// The baseline for relative times.
    pub(super) const RING: Self = Self::Ringlab(Algorithm::Ring);

    /// Iterates over the general-purpose algorithms, then the placements of other systems.
    pub(super) fn all() -> impl Iterator<Item = Self> {
        let is_own = |algorithm: &Algorithm| Algorithm::OWN.contains(algorithm);
        let systems = Algorithm::all().filter(move |algorithm| !is_own(algorithm));
        Self::general_purpose().chain(systems.map(Self::Ringlab))
    }

    /// Iterates over the algorithms that do not reproduce another system.
    pub(super) fn general_purpose() -> impl Iterator<Item = Self> {
        let own = Algorithm::OWN.into_iter().map(Self::Ringlab);
        own.chain(Published::ALL.map(Self::Published))
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Ringlab(algorithm) => algorithm.name(),
            Self::Published(published) => published.name(),
        }
    }

    /// Returns whether only the last node can be removed.
    pub(super) fn removes_last_only(self) -> bool {
        match self {
            Self::Ringlab(algorithm) => algorithm == Algorithm::Jump,
            Self::Published(published) => published.removes_last_only(),
        }
    }

    /// Returns whether the placement is rebuilt from its node list on every change. If so, one
    /// rebuild gives the same result as a series of changes.
    pub(super) const fn rebuilds_on_change(self) -> bool {
        match self {
            Self::Ringlab(
                Algorithm::Rendezvous
                | Algorithm::Maglev
                | Algorithm::MultiProbe
                | Algorithm::Modulo
                | Algorithm::Compatible(_),
            ) => true,
            Self::Ringlab(
                Algorithm::Ring
                | Algorithm::BoundedLoads { .. }
                | Algorithm::Partitions
                | Algorithm::Jump
                | Algorithm::Anchor,
            )
            | Self::Published(_) => false,
        }
    }

    pub(super) fn place(self, nodes: Vec<WeightedNode>) -> Box<dyn Placement> {
        match self {
            Self::Ringlab(algorithm) => algorithm.place(nodes).expect("equal nodes can be placed"),
            Self::Published(published) => published.place(nodes),
        }
    }
}

impl fmt::Display for Contender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
