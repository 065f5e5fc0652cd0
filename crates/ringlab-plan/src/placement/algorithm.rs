//! The algorithms that an enum can name. It is exhaustive, so newer placements are only in the
//! [registry](super::registry).

use std::fmt;
use std::str::FromStr;

use ringlab_core::ring::NODES_MAX;

use super::registry::Descriptor;
use super::{
    Anchor, BoundedLoads, Compatible, Jump, Maglev, Modulo, MultiProbe, Partitions, Placement,
    PlacementError, Rendezvous, System, VirtualNodes, WeightedNode,
};

/// Virtual nodes per unit of weight.
pub(crate) const VIRTUAL_NODES: u32 = 160;
/// Default partition count, enough for a thousand nodes.
pub(super) const PARTITIONS: u32 = 1 << 16;
/// AnchorHash capacity as a multiple of the initial node count. Spare capacity lets nodes join
/// later but adds lookup steps.
const ANCHOR_CAPACITY_FACTOR: u32 = 2;
/// Minimum AnchorHash capacity.
const ANCHOR_CAPACITY_MIN: u32 = 64;

/// A placement algorithm that can be selected at run time.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Algorithm, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// for algorithm in Algorithm::all() {
///     let placement = algorithm.place(nodes.to_vec())?;
///     assert!(placement.primary(b"user:42").is_some(), "{algorithm}");
/// }
/// # Ok::<(), PlacementError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Algorithm {
    /// [`VirtualNodes`] with 160 virtual nodes per unit of weight.
    Ring,
    /// [`BoundedLoads`] with 160 virtual nodes per unit of weight.
    BoundedLoads {
        /// The load limit in thousandths of the mean. The default, 1,250, follows the HAProxy and
        /// Envoy documentation.
        factor: u32,
    },
    /// [`Partitions`] with 65,536 partitions.
    Partitions,
    /// [`Jump`].
    Jump,
    /// [`Rendezvous`].
    Rendezvous,
    /// [`Maglev`] with 65,537 entries.
    Maglev,
    /// [`MultiProbe`] with 21 probes.
    MultiProbe,
    /// [`Anchor`] with a capacity of twice the node count, clamped to `64..=65_535`.
    Anchor,
    /// [`Modulo`].
    Modulo,
    /// The placement used by another system.
    Compatible(System),
}

impl Algorithm {
    /// The general-purpose algorithms: all except those in [`System::ALL`].
    pub const OWN: [Self; 9] = [
        Self::Ring,
        Self::BoundedLoads { factor: 1_250 },
        Self::Partitions,
        Self::Jump,
        Self::Rendezvous,
        Self::Maglev,
        Self::MultiProbe,
        Self::Anchor,
        Self::Modulo,
    ];

    /// Iterates over [`Self::OWN`], then [`System::ALL`].
    pub fn all() -> impl Iterator<Item = Self> {
        Self::OWN
            .into_iter()
            .chain(System::ALL.map(Self::Compatible))
    }

    /// Returns the name that [`FromStr`] accepts.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ring => "ring",
            Self::BoundedLoads { .. } => "bounded-loads",
            Self::Partitions => "partitions",
            Self::Jump => "jump",
            Self::Rendezvous => "rendezvous",
            Self::Maglev => "maglev",
            Self::MultiProbe => "multi-probe",
            Self::Anchor => "anchor",
            Self::Modulo => "modulo",
            Self::Compatible(system) => system.name(),
        }
    }

    /// Builds a placement over `nodes`, at the cost of the underlying type's constructor.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn place(self, nodes: Vec<WeightedNode>) -> Result<Box<dyn Placement>, PlacementError> {
        let capacity = (nodes.len() as u32)
            .saturating_mul(ANCHOR_CAPACITY_FACTOR)
            .clamp(ANCHOR_CAPACITY_MIN, NODES_MAX as u32);
        Ok(match self {
            Self::Ring => Box::new(VirtualNodes::new(VIRTUAL_NODES, nodes)?),
            Self::BoundedLoads { factor } => {
                Box::new(BoundedLoads::new(factor, VIRTUAL_NODES, nodes)?)
            }
            Self::Partitions => Box::new(Partitions::new(PARTITIONS, nodes)?),
            Self::Jump => Box::new(Jump::new(nodes)?),
            Self::Rendezvous => Box::new(Rendezvous::new(nodes)?),
            Self::Maglev => Box::new(Maglev::new(nodes)?),
            Self::MultiProbe => Box::new(MultiProbe::new(nodes)?),
            Self::Anchor => Box::new(Anchor::new(capacity, nodes)?),
            Self::Modulo => Box::new(Modulo::new(nodes)?),
            Self::Compatible(system) => Box::new(Compatible::with_settings(system, nodes)?),
        })
    }
}

impl fmt::Display for Algorithm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Algorithm {
    type Err = PlacementError;

    fn from_str(name: &str) -> Result<Self, PlacementError> {
        let found = Self::all().find(|algorithm| algorithm.name() == name);
        found.ok_or_else(|| match name.parse::<Descriptor>() {
            Ok(placement) => PlacementError::Unable {
                algorithm: placement.name(),
                what: "be an `Algorithm`: parse it as a `registry::Descriptor`",
            },
            Err(error) => error,
        })
    }
}
