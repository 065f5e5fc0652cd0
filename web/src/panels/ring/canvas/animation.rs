//! Animation state for the ring: dots for transferred keys, the fade-out of the previous ring, and
//! the highlighted replicas of a request. The caller supplies the frame time.

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab_sim::engine::protocol::{Flight, StepKind, Trace};

use super::layout::{Geometry, Point, Seat, along};

#[cfg(test)]
mod tests;

/// The maximum number of dots in flight. More would blur into a cloud.
pub const DOTS_MAX: usize = 240;
/// The flight time of a dot, in wall-clock milliseconds.
pub const FLIGHT_MS: f64 = 750.0;
/// The duration of the previous ring's fade-out.
pub const FADE_MS: f64 = 450.0;
/// The interval over which a batch's dots depart, so that batches look like a stream.
const DEPARTURE_MS: f64 = 160.0;
/// The maximum number of dots per batch.
const DOTS_OF_FLIGHT_MAX: u64 = 3;
/// A batch gets one dot per this many keys, rounded up.
const KEYS_OF_DOT: u64 = 64;

/// A dot that represents keys moving between two nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Dot {
    from: NodeId,
    to: NodeId,
    leaves_ms: f64,
}

/// The position and colour of a dot in one frame.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Placed {
    /// The centre of the dot.
    pub at: Point,
    /// The node whose colour to use: the source until halfway, then the target.
    pub node: NodeId,
}

/// The running animations.
#[derive(Clone, Debug, Default)]
pub struct Swarm {
    dots: Vec<Dot>,
    fading_since_ms: Option<f64>,
}

/// The progress of a request, used to highlight its replicas.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lights {
    /// The token of the request's key.
    pub token: Token,
    /// The contacted replicas, primary first, and whether each has replied.
    pub replicas: Vec<(NodeId, bool)>,
    /// Whether the client has received its response.
    pub answered: bool,
}

impl Swarm {
    /// Starts dots for the given transfer batches, up to [`DOTS_MAX`] in total.
    pub fn launch(&mut self, flights: &[Flight], now_ms: f64) {
        for flight in flights {
            let dots = flight
                .load
                .keys
                .div_ceil(KEYS_OF_DOT)
                .clamp(1, DOTS_OF_FLIGHT_MAX);
            for place in 0..dots {
                if self.dots.len() >= DOTS_MAX {
                    return;
                }
                let later = DEPARTURE_MS * place as f64 / dots as f64;
                let leaves_ms = now_ms + later;
                self.dots.push(Dot {
                    from: flight.from,
                    to: flight.to,
                    leaves_ms,
                });
            }
        }
    }

    /// Starts fading out the previous ring.
    pub fn fade(&mut self, now_ms: f64) {
        self.fading_since_ms = Some(now_ms);
    }

    /// Removes the animations that have finished.
    pub fn land(&mut self, now_ms: f64) {
        self.dots.retain(|dot| now_ms < dot.leaves_ms + FLIGHT_MS);
        if self
            .fading_since_ms
            .is_some_and(|since_ms| now_ms >= since_ms + FADE_MS)
        {
            self.fading_since_ms = None;
        }
    }

    /// Returns whether another frame is needed.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        !self.dots.is_empty() || self.fading_since_ms.is_some()
    }

    /// Returns the opacity of the previous ring, which falls from 1 to 0.
    #[must_use]
    pub fn faded(&self, now_ms: f64) -> f64 {
        self.fading_since_ms.map_or(0.0, |since_ms| {
            (1.0 - (now_ms - since_ms) / FADE_MS).clamp(0.0, 1.0)
        })
    }

    /// Returns the positions of the dots in flight, skipping any whose source or target has no
    /// marker. `markers` must be sorted by node.
    #[must_use]
    pub fn placed(&self, geometry: &Geometry, seats: &[Seat], now_ms: f64) -> Vec<Placed> {
        let place = |dot: &Dot| {
            let part = (now_ms - dot.leaves_ms) / FLIGHT_MS;
            let (from, to) = (seat_of(seats, dot.from)?, seat_of(seats, dot.to)?);
            let bend = geometry.bend(from, to);
            // Travel between the edges of the markers, not their centres.
            let at = along(from, bend, to, 0.08 + 0.84 * eased(part));
            let node = if part < 0.5 { dot.from } else { dot.to };
            (0.0..1.0).contains(&part).then_some(Placed { at, node })
        };
        self.dots.iter().filter_map(place).collect()
    }
}

impl Lights {
    /// Builds the highlight from the steps recorded so far.
    #[must_use]
    pub fn of(trace: &Trace) -> Self {
        let mut lights = Self {
            token: trace.token,
            replicas: Vec::new(),
            answered: trace.answer.is_some(),
        };
        for step in &trace.steps {
            match &step.what {
                // A put that reads first is coordinated twice. Show only the latest round.
                StepKind::Coordinate { .. } => lights.replicas.clear(),
                // A write first contacts one replica, which assigns its version, then the others.
                StepKind::Ask { replicas, .. } => {
                    let asked = replicas.iter().map(|&node| (node, false));
                    lights.replicas.extend(asked);
                }
                StepKind::Reply { from, .. } | StepKind::Late { from } => {
                    for (node, replied) in &mut lights.replicas {
                        *replied |= node == from;
                    }
                }
                // The replicas that the fallbacks stand in for stay marked as not having replied.
                StepKind::Fallbacks(fallbacks) => {
                    let asked = fallbacks.iter().map(|fallback| (fallback.node, false));
                    lights.replicas.extend(asked);
                }
                StepKind::Hedge
                | StepKind::Quorum
                | StepKind::Dropped(_)
                | StepKind::Repaired(_)
                | StepKind::Answer => {}
            }
        }
        lights
    }
}

/// Returns the centre of a node's marker. `markers` must be sorted by node. O(log markers).
#[must_use]
pub fn seat_of(seats: &[Seat], node: NodeId) -> Option<Point> {
    let place = seats.binary_search_by_key(&node, |seat| seat.node).ok()?;
    seats.get(place).map(|seat| seat.at)
}

/// Applies smoothstep easing, which is slow at both ends.
fn eased(part: f64) -> f64 {
    let part = part.clamp(0.0, 1.0);
    part * part * (3.0 - 2.0 * part)
}
