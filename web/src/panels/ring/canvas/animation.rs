//! Animation state for the ring: dots for transferred keys, the fade-out of the previous ring, and
//! the highlighted replicas of a request. The caller supplies the frame time.

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab_sim::engine::protocol::{Flight, StepKind, Trace};

use super::layout::{Geometry, Marker, Point, curve_point};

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
const DOTS_PER_FLIGHT_MAX: u64 = 3;
/// A batch gets one dot per this many keys, rounded up.
const KEYS_PER_DOT: u64 = 64;

/// A dot that represents keys moving between two nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Dot {
    from: NodeId,
    to: NodeId,
    departs_ms: f64,
}

/// The position and colour of a dot in one frame.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DotPosition {
    /// The centre of the dot.
    pub at: Point,
    /// The node whose colour to use: the source until halfway, then the target.
    pub node: NodeId,
}

/// The running animations.
#[derive(Clone, Debug, Default)]
pub struct Animations {
    dots: Vec<Dot>,
    fading_since_ms: Option<f64>,
}

/// The progress of a request, used to highlight its replicas.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RequestHighlight {
    /// The token of the request's key.
    pub token: Token,
    /// The contacted replicas, primary first, and whether each has replied.
    pub replicas: Vec<(NodeId, bool)>,
    /// Whether the client has received its response.
    pub answered: bool,
}

impl Animations {
    /// Starts dots for the given transfer batches, up to [`DOTS_MAX`] in total.
    pub fn launch(&mut self, flights: &[Flight], now_ms: f64) {
        for flight in flights {
            let dots = flight
                .load
                .keys
                .div_ceil(KEYS_PER_DOT)
                .clamp(1, DOTS_PER_FLIGHT_MAX);
            for index in 0..dots {
                if self.dots.len() >= DOTS_MAX {
                    return;
                }
                let delay_ms = DEPARTURE_MS * index as f64 / dots as f64;
                let departs_ms = now_ms + delay_ms;
                self.dots.push(Dot {
                    from: flight.from,
                    to: flight.to,
                    departs_ms,
                });
            }
        }
    }

    /// Starts fading out the previous ring.
    pub fn start_fade(&mut self, now_ms: f64) {
        self.fading_since_ms = Some(now_ms);
    }

    /// Removes the animations that have finished.
    pub fn remove_finished(&mut self, now_ms: f64) {
        self.dots.retain(|dot| now_ms < dot.departs_ms + FLIGHT_MS);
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
    pub fn fade_opacity(&self, now_ms: f64) -> f64 {
        self.fading_since_ms.map_or(0.0, |since_ms| {
            (1.0 - (now_ms - since_ms) / FADE_MS).clamp(0.0, 1.0)
        })
    }

    /// Returns the positions of the dots in flight, skipping any whose source or target has no
    /// marker. `markers` must be sorted by node.
    #[must_use]
    pub fn dot_positions(
        &self,
        geometry: &Geometry,
        markers: &[Marker],
        now_ms: f64,
    ) -> Vec<DotPosition> {
        let position = |dot: &Dot| {
            let fraction = (now_ms - dot.departs_ms) / FLIGHT_MS;
            let (from, to) = (
                marker_centre(markers, dot.from)?,
                marker_centre(markers, dot.to)?,
            );
            let control_point = geometry.control_point(from, to);
            // Travel between the edges of the markers, not their centres.
            let at = curve_point(from, control_point, to, 0.08 + 0.84 * smoothstep(fraction));
            let node = if fraction < 0.5 { dot.from } else { dot.to };
            (0.0..1.0)
                .contains(&fraction)
                .then_some(DotPosition { at, node })
        };
        self.dots.iter().filter_map(position).collect()
    }
}

impl RequestHighlight {
    /// Builds the highlight from the steps recorded so far.
    #[must_use]
    pub fn from_trace(trace: &Trace) -> Self {
        let mut highlight = Self {
            token: trace.token,
            replicas: Vec::new(),
            answered: trace.answer.is_some(),
        };
        for step in &trace.steps {
            match &step.what {
                // A put that reads first is coordinated twice. Show only the latest round.
                StepKind::Coordinate { .. } => highlight.replicas.clear(),
                // A write first contacts one replica, which assigns its version, then the others.
                StepKind::Ask { replicas, .. } => {
                    let contacted = replicas.iter().map(|&node| (node, false));
                    highlight.replicas.extend(contacted);
                }
                StepKind::Reply { from, .. } | StepKind::Late { from } => {
                    for (node, replied) in &mut highlight.replicas {
                        *replied |= node == from;
                    }
                }
                // The replicas that the fallbacks stand in for stay marked as not having replied.
                StepKind::Fallbacks(fallbacks) => {
                    let contacted = fallbacks.iter().map(|fallback| (fallback.node, false));
                    highlight.replicas.extend(contacted);
                }
                StepKind::Hedge
                | StepKind::Quorum
                | StepKind::Dropped(_)
                | StepKind::Repaired(_)
                | StepKind::Answer => {}
            }
        }
        highlight
    }
}

/// Returns the centre of a node's marker. `markers` must be sorted by node. O(log markers).
#[must_use]
pub fn marker_centre(markers: &[Marker], node: NodeId) -> Option<Point> {
    let index = markers
        .binary_search_by_key(&node, |marker| marker.node)
        .ok()?;
    markers.get(index).map(|marker| marker.at)
}

/// Applies smoothstep easing, which is slow at both ends.
fn smoothstep(fraction: f64) -> f64 {
    let fraction = fraction.clamp(0.0, 1.0);
    fraction * fraction * (3.0 - 2.0 * fraction)
}
