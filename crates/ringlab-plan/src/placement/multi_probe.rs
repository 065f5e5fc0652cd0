//! Multi-probe consistent hashing, which replaces virtual nodes with several probes per key.

use ringlab_core::internal::ring::virtual_token_of;
use ringlab_core::ring::NODE_POINTS_MAX;
use ringlab_core::ring::hash::token;

use super::circle::Circle;
use super::draws::draw;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};
use super::system::{check_point_limit, numbered, total_weight};

/// The default probe count. The paper chooses it for a peak load about 5% above the mean.
const MULTI_PROBES: u32 = 21;

/// Multi-probe consistent hashing (Appleton, O'Reilly 2015, [arXiv 1505.00062]).
///
/// A node has one point per unit of weight. Each key is hashed several times, and the probe closest
/// to a point selects the owner.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{MultiProbe, Placement, PlacementError, ProbeCount, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let default = MultiProbe::new(nodes.clone())?;
/// let same = MultiProbe::with_settings(ProbeCount(21), nodes)?;
/// assert_eq!(default.primary(b"user:42"), same.primary(b"user:42"));
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [arXiv 1505.00062]: https://arxiv.org/abs/1505.00062
pub type MultiProbe = Rebuilt<MultiProbeTable>;

/// The number of probes per key, 21 by default. See [`MultiProbe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProbeCount(pub u32);

/// The points and probe count behind [`MultiProbe`].
#[derive(Clone, Debug)]
pub struct MultiProbeTable {
    circle: Circle,
    count: u64,
}

impl Default for ProbeCount {
    fn default() -> Self {
        Self(MULTI_PROBES)
    }
}

impl Table for MultiProbeTable {
    type Settings = ProbeCount;

    /// O(points x log points).
    fn build(settings: &ProbeCount, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        check_point_limit(total_weight(nodes))?;
        let mut points = Vec::with_capacity(nodes.len());
        for (owner, node) in numbered(nodes) {
            if node.weight > NODE_POINTS_MAX {
                return Err(PlacementError::Full {
                    what: "points for one node",
                    limit: NODE_POINTS_MAX.into(),
                });
            }
            let name = node.token();
            points.extend((0..node.weight).map(|index| (virtual_token_of(name, index).0, owner)));
        }
        // Break ties by name so that the order of `nodes` does not matter.
        points.sort_by(|a, b| {
            a.0.cmp(&b.0)
                .then_with(|| name(nodes, a.1).cmp(name(nodes, b.1)))
        });
        Ok(Self {
            circle: Circle::new(points),
            count: u64::from(settings.0).max(1),
        })
    }

    /// O(key length + probes).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.nearest(key)
            .map(|position| self.circle.owner(position))
    }

    /// Takes replicas clockwise from the primary, since the paper defines none. O(probes + n) on
    /// average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        self.circle.first_from(self.nearest(key), owners)
    }
}

impl MultiProbeTable {
    /// Returns the position of the point with the shortest clockwise distance from any probe.
    fn nearest(&self, key: &[u8]) -> Option<usize> {
        let hash = token(key).0;
        let probed = (0..self.count).filter_map(|index| {
            let probe = draw(hash, index);
            let position = self.circle.at_or_after(probe)?;
            Some((self.circle.point(position).wrapping_sub(probe), position))
        });
        probed.min().map(|(_, position)| position)
    }
}

fn name(nodes: &[WeightedNode], index: u16) -> &str {
    nodes[usize::from(index)].name.as_str()
}
