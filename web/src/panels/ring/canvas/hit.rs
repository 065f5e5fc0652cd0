//! Hit testing against the same geometry that is used for drawing.

use std::f64::consts::TAU;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;

use super::layout::{Geometry, Marker, Point, token_at};

#[cfg(test)]
mod tests;

/// Extra hit radius around a marker, in CSS pixels, because small markers are hard to point at.
const MARKER_HIT_MARGIN: f64 = 4.0;

/// The object under the pointer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hit {
    /// A node's marker.
    Node(NodeId),
    /// A position on the ring.
    Token(Token),
}

/// Returns the ring position at `point`, or else the nearest marker within reach. O(markers).
#[must_use]
pub fn hit(geometry: &Geometry, markers: &[Marker], point: Point) -> Option<Hit> {
    let (x, y) = (point.x - geometry.centre.x, point.y - geometry.centre.y);
    let distance = x.hypot(y);
    if (geometry.band_inner..=geometry.density_outer).contains(&distance) {
        return Some(Hit::Token(token_at(x.atan2(-y) / TAU)));
    }
    let distance_to = |marker: &Marker| (marker.at.x - point.x).hypot(marker.at.y - point.y);
    markers
        .iter()
        .filter(|marker| distance_to(marker) <= marker.radius + MARKER_HIT_MARGIN)
        .min_by(|one, other| distance_to(one).total_cmp(&distance_to(other)))
        .map(|marker| Hit::Node(marker.node))
}
