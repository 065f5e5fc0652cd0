//! The algorithms under comparison: Ringlab's placements that need only a node list, plus the
//! remaining algorithms from the survey.

use std::fmt;

use ringlab::placement::registry::{self, Descriptor, Family};
use ringlab::placement::{Placement, WeightedNode};

use super::published::Published;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Contender {
    Ringlab(Descriptor),
    Published(Published),
}

impl Contender {
    /// The baseline for relative times.
    pub(super) const RING: Self = Self::Ringlab(Descriptor::RING);

    /// Iterates over the general-purpose algorithms, then the placements of other systems.
    pub(super) fn all() -> impl Iterator<Item = Self> {
        let systems = registry::all().filter(|entry| entry.system().is_some());
        Self::general_purpose().chain(systems.map(Self::Ringlab))
    }

    /// Iterates over the algorithms that do not reproduce another system.
    pub(super) fn general_purpose() -> impl Iterator<Item = Self> {
        let own = registry::all().filter(|entry| entry.family() == Family::General);
        own.map(Self::Ringlab)
            .chain(Published::ALL.map(Self::Published))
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
            Self::Ringlab(algorithm) => algorithm.name() == "jump",
            Self::Published(published) => published.removes_last_only(),
        }
    }

    /// Returns whether the placement is rebuilt from its node list on every change. If so, one
    /// rebuild gives the same result as a series of changes.
    pub(super) fn rebuilds_on_change(self) -> bool {
        let Self::Ringlab(algorithm) = self else {
            return false;
        };
        algorithm.system().is_some()
            || matches!(
                algorithm.name(),
                "rendezvous" | "maglev" | "multi-probe" | "modulo"
            )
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
