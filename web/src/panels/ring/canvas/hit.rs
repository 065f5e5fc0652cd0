//! Hit testing against the same geometry that is used for drawing.

use std::f64::consts::TAU;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;

use super::layout::{Geometry, Point, Seat, token_at};

#[cfg(test)]
mod tests;

/// Extra hit radius around a marker, in CSS pixels, because small markers are hard to point at.
const SEAT_REACH: f64 = 4.0;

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
pub fn hit(geometry: &Geometry, seats: &[Seat], place: Point) -> Option<Hit> {
    let (x, y) = (place.x - geometry.centre.x, place.y - geometry.centre.y);
    let distance = x.hypot(y);
    if (geometry.band_inner..=geometry.density_outer).contains(&distance) {
        return Some(Hit::Token(token_at(x.atan2(-y) / TAU)));
    }
    let apart = |seat: &Seat| (seat.at.x - place.x).hypot(seat.at.y - place.y);
    seats
        .iter()
        .filter(|seat| apart(seat) <= seat.radius + SEAT_REACH)
        .min_by(|one, other| apart(one).total_cmp(&apart(other)))
        .map(|seat| Hit::Node(seat.node))
}
