//! Multi-probe consistent hashing: few points, and many looks at them.

use super::circle::Circle;
use super::draws::draw;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};
use super::system::{numbered, room_for, total_weight};
use crate::ring::NODE_POINTS_MAX;
use crate::ring::hash::{token, virtual_token_of};
use crate::sorted::sort_by;

/// The paper's choice: the busiest node has about 5 % more than the mean.
pub const MULTI_PROBES: u32 = 21;

/// Multi-probe consistent hashing (Appleton, O'Reilly 2015, [arXiv 1505.00062]): one point a node,
/// and several probes a key, of which the one nearest to a point decides. A node of weight w has w
/// points.
///
/// ```
/// use ringlab::placement::{MultiProbe, Placement, PlacementError, ProbeCount, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let usual = MultiProbe::new(nodes.clone())?;
/// let same = MultiProbe::with_settings(ProbeCount(21), nodes)?;
/// assert_eq!(usual.primary(b"user:42"), same.primary(b"user:42"));
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [arXiv 1505.00062]: https://arxiv.org/abs/1505.00062
pub type MultiProbe = Rebuilt<Probes>;

/// How often a key is hashed. See [`MultiProbe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProbeCount(pub u32);

/// The table of [`MultiProbe`]: the nodes' points.
#[derive(Clone, Debug)]
pub struct Probes {
    circle: Circle,
    count: u64,
}

impl Default for ProbeCount {
    fn default() -> Self {
        Self(MULTI_PROBES)
    }
}

impl Table for Probes {
    type Settings = ProbeCount;

    /// O(points x log points).
    fn build(settings: &ProbeCount, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        room_for(total_weight(nodes))?;
        let mut points = Vec::with_capacity(nodes.len());
        for (number, node) in numbered(nodes) {
            if node.weight > NODE_POINTS_MAX {
                return Err(PlacementError::Full {
                    what: "points of a node",
                    limit: NODE_POINTS_MAX.into(),
                });
            }
            let name = node.token();
            points.extend((0..node.weight).map(|index| (virtual_token_of(name, index).0, number)));
        }
        // On equal points the order of the nodes must not matter.
        sort_by(&mut points, |a, b| {
            a.0.cmp(&b.0)
                .then_with(|| name(nodes, a.1).cmp(name(nodes, b.1)))
        });
        Ok(Self {
            circle: Circle::new(points),
            count: u64::from(settings.0).max(1),
        })
    }

    /// O(length of the key, plus probes).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.nearest(key).map(|at| self.circle.owner(at))
    }

    /// The paper has no replicas: here they follow clockwise, as on a ring. O(probes, plus n) on
    /// average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        self.circle.first_from(self.nearest(key), owners)
    }
}

impl Probes {
    /// The point that is nearest clockwise to any of the probes.
    fn nearest(&self, key: &[u8]) -> Option<usize> {
        let hash = token(key).0;
        let probed = (0..self.count).filter_map(|number| {
            let probe = draw(hash, number);
            let at = self.circle.at_or_after(probe)?;
            Some((self.circle.point(at).wrapping_sub(probe), at))
        });
        probed.min().map(|(_, at)| at)
    }
}

fn name(nodes: &[WeightedNode], number: u16) -> &str {
    nodes[usize::from(number)].name.as_str()
}
