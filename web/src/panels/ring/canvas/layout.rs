//! Computes the positions of the shapes that make up the ring.
//!
//! Angles are measured in turns, clockwise from the top: token 0 is at the top and token 2^63 at
//! the bottom.

use std::f64::consts::TAU;
use std::ops::Range;

use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use ringlab_sim::engine::protocol::{Owners, RingPicture};

#[cfg(test)]
mod tests;

/// The largest number of markers that leaves each one room for a text tag.
pub const TAGGED_MARKERS_MAX: usize = 48;
/// The maximum number of bars in the key histogram, about one per three pixels of the rim.
pub const DENSITY_BARS_MAX: usize = 512;

/// The number of shapes to paint per frame, which takes a few milliseconds.
pub const SHAPES_PER_FRAME: usize = 640;

/// The distance that transfer curves keep from the centre, relative to the marker circle's radius.
const CENTRE_CLEARANCE: f64 = 0.72;
/// The radius of the coordinator circle, relative to the marker circle's radius.
const COORDINATOR_RADIUS: f64 = 0.7;

/// The number of line segments that approximate a curve.
pub const CURVE_SEGMENTS: usize = 20;

/// A position on the canvas, in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Point {
    /// Distance from the left edge.
    pub x: f64,
    /// Distance from the top edge.
    pub y: f64,
}

/// The concentric circles of the drawing, in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Geometry {
    /// Width and height of the canvas.
    pub size: f64,
    /// The centre of all circles.
    pub centre: Point,
    /// Radius of the token labels on the rim.
    pub rim_labels: f64,
    /// Outer radius of the histogram, reached by its longest bar.
    pub density_outer: f64,
    /// Inner radius of the histogram.
    pub density_inner: f64,
    /// Outer radius of the band of token ranges.
    pub band_outer: f64,
    /// Inner radius of the band of token ranges.
    pub band_inner: f64,
    /// Radius of the circle of node markers.
    pub markers: f64,
    /// Radius of the coordinator circle, which surrounds the key count.
    pub coordinator: f64,
}

/// A token range, drawn in its owner's colour.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Arc {
    /// Start angle in turns. Negative if the range wraps around token 0.
    pub start: f64,
    /// End angle in turns.
    pub end: f64,
    /// The owner. For a bin, the node that owns the largest share.
    pub node: NodeId,
    /// The fraction that `node` owns. Less than 1 only for bins.
    pub fraction: f64,
}

/// One bar of the key histogram.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Bar {
    /// Start angle in turns.
    pub start: f64,
    /// End angle in turns.
    pub end: f64,
    /// Height relative to the longest bar, from 0 to 1.
    pub height: f64,
}

/// The disc that represents a node inside the ring. Transfers are drawn between markers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Marker {
    /// The node that the marker represents.
    pub node: NodeId,
    /// The centre of the disc.
    pub at: Point,
    /// The radius in CSS pixels.
    pub radius: f64,
}

impl Geometry {
    /// Computes the geometry of a square canvas that is `size` CSS pixels wide.
    #[must_use]
    pub fn new(size: f64) -> Self {
        let radius = size / 2.0;
        Self {
            size,
            centre: Point {
                x: radius,
                y: radius,
            },
            rim_labels: radius - 9.0,
            density_outer: radius - 19.0,
            density_inner: (radius - 19.0) * 0.865,
            band_outer: (radius - 19.0) * 0.855,
            band_inner: (radius - 19.0) * 0.745,
            markers: (radius - 19.0) * 0.615,
            coordinator: (radius - 19.0) * 0.615 * COORDINATOR_RADIUS,
        }
    }

    /// Converts polar coordinates to a canvas position.
    #[must_use]
    pub fn at(&self, turns: f64, radius: f64) -> Point {
        self.spoke(turns, radius, radius).0
    }

    /// Returns the ends of the radial line at angle `turns` between the radii `from` and `to`.
    #[must_use]
    pub fn spoke(&self, turns: f64, from: f64, to: f64) -> (Point, Point) {
        let (sin, cos) = (turns * TAU).sin_cos();
        let at = |radius: f64| Point {
            x: self.centre.x + radius * sin,
            y: self.centre.y - radius * cos,
        };
        (at(from), at(to))
    }

    /// Returns the control point of a curve between two markers, chosen so that the curve avoids
    /// the key count in the centre.
    #[must_use]
    pub fn control_point(&self, from: Point, to: Point) -> Point {
        let middle = Point {
            x: (from.x + to.x) / 2.0 - self.centre.x,
            y: (from.y + to.y) / 2.0 - self.centre.y,
        };
        let distance = middle.x.hypot(middle.y);
        let (x, y) = if distance < 1.0 {
            // The markers are opposite each other, so bend perpendicular to the line between them.
            let length = (to.x - from.x).hypot(to.y - from.y).max(1.0);
            ((to.y - from.y) / length, (from.x - to.x) / length)
        } else {
            (middle.x / distance, middle.y / distance)
        };
        // The curve's midpoint lies halfway between `distance` and `reach`.
        let reach = distance.max(2.0 * CENTRE_CLEARANCE * self.markers - distance);
        Point {
            x: self.centre.x + x * reach,
            y: self.centre.y + y * reach,
        }
    }
}

/// Returns the angle of `token` in turns.
#[must_use]
pub fn turns(token: Token) -> f64 {
    token.0 as f64 / TokenRange::RING_WIDTH as f64
}

/// Returns the token at the given angle.
#[must_use]
pub fn token_at(turns: f64) -> Token {
    // The ring width is 2^64, so the cast saturates at the last token.
    Token((turns.rem_euclid(1.0) * TokenRange::RING_WIDTH as f64) as u64)
}

/// Evaluates a quadratic Bézier curve at `fraction`, from 0 to 1.
#[must_use]
pub fn curve_point(from: Point, control_point: Point, to: Point, fraction: f64) -> Point {
    let rest = 1.0 - fraction;
    let mix = |a: f64, b: f64, c: f64| {
        rest * rest * a + 2.0 * rest * fraction * b + fraction * fraction * c
    };
    Point {
        x: mix(from.x, control_point.x, to.x),
        y: mix(from.y, control_point.y, to.y),
    }
}

/// Approximates a curve by a polyline that stops about `edge` CSS pixels short of each end.
#[must_use]
pub fn trimmed_curve(
    from: Point,
    control_point: Point,
    to: Point,
    edge: f64,
) -> [Point; CURVE_SEGMENTS + 1] {
    // At each end, the curve's derivative is twice the vector to the control point.
    let fraction = |end: Point| {
        edge / (2.0
            * (control_point.x - end.x)
                .hypot(control_point.y - end.y)
                .max(edge))
    };
    let (first, last) = (fraction(from), 1.0 - fraction(to));
    let step = (last - first) / CURVE_SEGMENTS as f64;
    std::array::from_fn(|segment| {
        curve_point(from, control_point, to, first + step * segment as f64)
    })
}

/// Converts token ranges to arcs, merging adjacent ranges that have the same owner. A virtual node
/// owns the arc that ends at its token. O(virtual nodes).
#[must_use]
pub fn arcs(picture: &RingPicture) -> Vec<Arc> {
    match &picture.owners {
        Owners::Arcs(points) => arcs_between(points),
        Owners::Bins(bins) => {
            let width = 1.0 / bins.len().max(1) as f64;
            let arc = |(index, &(node, fraction)): (usize, &(NodeId, u8))| Arc {
                start: index as f64 * width,
                end: (index + 1) as f64 * width,
                node,
                fraction: f64::from(fraction) / 255.0,
            };
            bins.iter().enumerate().map(arc).collect()
        }
    }
}

fn arcs_between(points: &[(Token, NodeId)]) -> Vec<Arc> {
    let Some(&(last, _)) = points.last() else {
        return Vec::new();
    };
    let mut arcs: Vec<Arc> = Vec::with_capacity(points.len());
    let mut start = turns(last) - 1.0;
    for &(token, node) in points {
        let end = turns(token);
        match arcs.last_mut() {
            Some(arc) if arc.node == node => arc.end = end,
            _ => arcs.push(Arc {
                start,
                end,
                node,
                fraction: 1.0,
            }),
        }
        start = end;
    }
    if points.len() == 1 {
        arcs[0] = Arc {
            start: 0.0,
            end: 1.0,
            ..arcs[0]
        };
    }
    arcs
}

/// Builds a key histogram of at most [`DENSITY_BARS_MAX`] bars. O(`density.len()`).
#[must_use]
pub fn bars(density: &[u32]) -> Vec<Bar> {
    if density.is_empty() {
        return Vec::new();
    }
    // Merge the same number of buckets into each bar, or every other bar would look twice as full.
    let buckets_per_bar = density.len().div_ceil(DENSITY_BARS_MAX);
    let buckets = density.chunks(buckets_per_bar);
    let keys: Vec<u64> = buckets
        .map(|buckets| buckets.iter().map(|&count| u64::from(count)).sum())
        .collect();
    let count = keys.len();
    let max = keys.iter().copied().max().unwrap_or(0).max(1) as f64;
    let width = 1.0 / count as f64;
    let bar = |(index, &keys): (usize, &u64)| Bar {
        start: index as f64 * width,
        end: (index + 1) as f64 * width,
        height: keys as f64 / max,
    };
    keys.iter().enumerate().map(bar).collect()
}

/// Returns the drawn range that contains `token`, its owner, and the fraction of it that the owner
/// has. O(log virtual nodes).
#[must_use]
pub fn range_at(picture: &RingPicture, token: Token) -> Option<(TokenRange, NodeId, f64)> {
    match &picture.owners {
        Owners::Arcs(points) => {
            let after = points.partition_point(|&(end, _)| end < token);
            let index = if after == points.len() { 0 } else { after };
            let &(to, node) = points.get(index)?;
            let before = points[(index + points.len() - 1) % points.len()].0;
            Some((TokenRange { after: before, to }, node, 1.0))
        }
        Owners::Bins(bins) => {
            let count = bins.len() as u128;
            let index = u128::from(token.0) * count / TokenRange::RING_WIDTH;
            let &(node, fraction) = bins.get(usize::try_from(index).ok()?)?;
            // The last token before a bin boundary. For the first boundary this wraps around.
            let below = |edge: u128| {
                Token(((edge * TokenRange::RING_WIDTH).div_ceil(count) as u64).wrapping_sub(1))
            };
            let range = TokenRange {
                after: below(index),
                to: below(index + 1),
            };
            Some((range, node, f64::from(fraction) / 255.0))
        }
    }
}

/// Spaces one marker per node evenly around the marker circle, in the given order.
#[must_use]
pub fn markers(geometry: &Geometry, nodes: &[NodeId]) -> Vec<Marker> {
    let spacing = TAU * geometry.markers / nodes.len().max(1) as f64;
    let radius = (spacing * 0.36).clamp(0.45, 12.0);
    let marker = |(index, &node): (usize, &NodeId)| Marker {
        node,
        at: geometry.at(index as f64 / nodes.len() as f64, geometry.markers),
        radius,
    };
    nodes.iter().enumerate().map(marker).collect()
}

/// Sorts arcs by node, so that all arcs of one colour can be painted together.
#[must_use]
pub fn sort_by_node(mut arcs: Vec<Arc>) -> Vec<Arc> {
    arcs.sort_by_key(|arc| arc.node);
    arcs
}

/// Returns the arcs of `node`. `arcs` must be sorted by node. O(log arcs).
#[must_use]
pub fn arcs_of(arcs: &[Arc], node: NodeId) -> &[Arc] {
    let first = arcs.partition_point(|arc| arc.node < node);
    let end = arcs.partition_point(|arc| arc.node <= node);
    &arcs[first..end]
}

/// Splits the markers into batches that are painted, with their arcs, in one frame each.
///
/// A batch ends when another marker would exceed [`SHAPES_PER_FRAME`]; the histogram bars count
/// towards the first. Returns at least one batch. `arcs` must be sorted by node.
#[must_use]
pub fn batches(bars: usize, arcs: &[Arc], markers: &[Marker]) -> Vec<Range<usize>> {
    let mut batches = Vec::new();
    let (mut first, mut shapes) = (0, bars);
    for (index, marker) in markers.iter().enumerate() {
        let marker_shapes = 1 + arcs_of(arcs, marker.node).len();
        if shapes + marker_shapes > SHAPES_PER_FRAME && shapes > 0 {
            batches.push(first..index);
            (first, shapes) = (index, 0);
        }
        shapes += marker_shapes;
    }
    batches.push(first..markers.len());
    batches
}

/// Returns the line width in CSS pixels for a transfer of `keys` keys, where the largest has `max`.
#[must_use]
pub fn transfer_width(keys: u64, max: u64) -> f64 {
    1.0 + 7.0 * (keys as f64 / max.max(1) as f64).sqrt()
}
