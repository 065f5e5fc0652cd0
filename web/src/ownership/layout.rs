//! Where things are drawn. Hit testing uses the same numbers, so the two cannot disagree.

use std::f64::consts::TAU;
use std::ops::Range;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;

use super::scene::{Node, Scene};
use crate::charts::band::Detail;
use crate::charts::geometry::{Point, Projection};
use crate::charts::labels::widest;
use crate::charts::position;

/// The opening at the top of a zoomed ring, which shows that its ends no longer meet.
const GAP: f64 = 0.05;
const LANE_HEIGHT_MIN: f64 = 9.5;
const LANE_HEIGHT_MAX: f64 = 72.0;
const AXIS_HEIGHT: f64 = 18.0;
/// The space below the lanes for the names of keys.
const NAMES_HEIGHT: f64 = 130.0;
/// How close to a key, in pixels along the band, a pointer must be to pick it.
const KEY_REACH: f64 = 8.0;

/// What a pointer can pick.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Node(NodeId),
    Token(Token),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Layout {
    pub size: Point,
    pub projection: Projection,
    /// The band's outer and inner radius, or its top and bottom.
    pub levels: (f64, f64),
    pub detail: Detail,
    /// The indices of the nodes that are drawn.
    pub shown: Range<usize>,
    pub hub: Option<Hub>,
}

/// The circle of nodes inside the ring. They are in id order: a node has no one place on the ring.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Hub {
    pub centre: Point,
    pub radius: f64,
    pub nodes: usize,
}

impl Hub {
    pub(super) const fn projection(self) -> Projection {
        Projection::Circle {
            centre: self.centre,
            gap: 0.0,
        }
    }

    pub(super) fn point(self, index: usize, radius: f64) -> Point {
        self.projection()
            .point(index as f64 / self.nodes as f64, radius)
    }

    pub(super) fn anchor(self, index: usize) -> Point {
        self.point(index, self.radius)
    }

    pub(super) fn badge_radius(self) -> f64 {
        (self.radius * 0.135).clamp(10.0, 20.0)
    }

    /// Returns a quadratic curve that bends towards the centre.
    pub(super) fn route(self, from: Point, to: Point) -> [Point; 3] {
        let bend = |from: f64, to: f64, centre: f64| from.midpoint(to).midpoint(centre);
        [
            from,
            (
                bend(from.0, to.0, self.centre.0),
                bend(from.1, to.1, self.centre.1),
            ),
            to,
        ]
    }
}

impl Layout {
    pub(super) fn ring(scene: &Scene, size: Point) -> Self {
        let centre = (size.0 / 2.0, size.1 / 2.0);
        let outer = (centre.0.min(centre.1) - 13.0).max(60.0);
        let projection = Projection::Circle {
            centre,
            gap: if scene.window.is_whole() { 0.0 } else { GAP },
        };
        let nodes = scene.nodes.len();
        let detail = Detail::choose(
            expected_ranges(scene),
            nodes,
            projection.length(outer * 0.8),
        );
        let thickness = match detail {
            Detail::Tracks | Detail::Ribbons => (0.16 + 0.027 * nodes as f64).min(0.44),
            Detail::Solid if !scene.is_crowded() => 0.16,
            Detail::Solid | Detail::Highlights => 0.11,
        };
        let inner = outer * (1.0 - thickness);
        let radius = inner * if scene.is_crowded() { 0.5 } else { 0.76 };
        let hub = (nodes > 0 && scene.named_keys().is_none()).then_some(Hub {
            centre,
            radius,
            nodes,
        });
        Self {
            size,
            projection,
            levels: (outer, inner),
            detail,
            shown: 0..nodes,
            hub,
        }
    }

    /// Lays out the page of lanes that includes the node at `index`.
    pub(super) fn lanes(scene: &Scene, size: Point, index: usize) -> Self {
        let nodes = scene.nodes.len();
        let room = size.1 - AXIS_HEIGHT - scene.named_keys().map_or(0.0, |_| NAMES_HEIGHT);
        let per_page = ((room / LANE_HEIGHT_MIN) as usize).clamp(1, nodes.max(1));
        let first = index.min(nodes.saturating_sub(1)) / per_page * per_page;
        let shown = first..nodes.min(first + per_page);
        let height =
            (room / per_page as f64).clamp(LANE_HEIGHT_MIN, LANE_HEIGHT_MAX) * shown.len() as f64;
        let left =
            widest(scene.nodes[shown.clone()].iter().map(Node::title)).min(size.0 * 0.33) + 8.0;
        let width = (size.0 - left - 50.0).max(1.0);
        Self {
            size,
            projection: Projection::Line { left, width },
            levels: (AXIS_HEIGHT, AXIS_HEIGHT + height),
            detail: Detail::for_tracks(expected_ranges(scene) * per_page / nodes.max(1), width),
            shown,
            hub: None,
        }
    }

    pub(super) fn lane_height(&self) -> f64 {
        (self.levels.1 - self.levels.0) / self.shown.len() as f64
    }

    /// Returns the level of the middle of a node's lane or track.
    pub(super) fn lane(&self, index: usize) -> f64 {
        self.levels.0 + (index as f64 - self.shown.start as f64 + 0.5) * self.lane_height()
    }

    /// Returns the level that is `depth` pixels inside the ring, or below the lanes.
    pub(super) fn beyond(&self, depth: f64) -> f64 {
        self.levels.1 + depth * (self.levels.1 - self.levels.0).signum()
    }

    /// Returns whether a point is inside the ring's inner edge.
    pub(super) fn encloses(&self, at: Point) -> bool {
        locate(self.projection, at).1 < self.levels.1
    }

    pub(super) fn hit(&self, scene: &Scene, at: Point) -> Option<Target> {
        let (offset, level) = locate(self.projection, at);
        let depth = (level - self.levels.0) / (self.levels.1 - self.levels.0);
        let (is_along, is_across) = ((0.0..=1.0).contains(&offset), (0.0..1.0).contains(&depth));
        if is_along
            && depth >= 0.0
            && let Some(token) = self.key_near(scene, offset)
        {
            return Some(Target::Token(token));
        }
        // A ribbon averages many ranges, so it stands for its node.
        if is_along && is_across && self.detail != Detail::Ribbons {
            return Some(Target::Token(scene.window.token_at(offset)));
        }
        let index = if is_across && (is_along || matches!(self.projection, Projection::Line { .. }))
        {
            self.shown.start + (depth * self.shown.len() as f64) as usize
        } else {
            self.node_in_hub(scene, at)?
        };
        Some(Target::Node(scene.nodes.get(index)?.id))
    }

    fn key_near(&self, scene: &Scene, offset: f64) -> Option<Token> {
        let distances = scene.named_keys()?.iter().filter_map(|key| {
            Some((
                (scene.window.offset_of(position(key.token))? - offset).abs(),
                key.token,
            ))
        });
        let (distance, token) = distances.min_by(|one, other| one.0.total_cmp(&other.0))?;
        (distance * self.projection.length(self.levels.1) <= KEY_REACH).then_some(token)
    }

    fn node_in_hub(&self, scene: &Scene, at: Point) -> Option<usize> {
        let hub = self.hub?;
        let (turn, radius) = locate(hub.projection(), at);
        let index = (turn * hub.nodes as f64).round() as usize % hub.nodes;
        let is_hit = if scene.is_crowded() {
            (hub.radius..self.levels.1).contains(&radius)
        } else {
            distance(at, hub.anchor(index)) <= hub.badge_radius() + 10.0
        };
        is_hit.then_some(index)
    }
}

/// Estimates the ranges in view. An exact count would make the level of detail flicker on panning.
fn expected_ranges(scene: &Scene) -> usize {
    (scene.ranges.all.len() as f64 * scene.window.width) as usize
}

pub(super) fn distance(one: Point, other: Point) -> f64 {
    (one.0 - other.0).hypot(one.1 - other.1)
}

/// Inverts [`Projection::point`], returning the offset and the level.
pub(super) fn locate(projection: Projection, at: Point) -> (f64, f64) {
    match projection {
        Projection::Circle { centre, gap } => {
            let turn = ((at.0 - centre.0).atan2(centre.1 - at.1) / TAU).rem_euclid(1.0);
            ((turn - gap / 2.0) / (1.0 - gap), distance(at, centre))
        }
        Projection::Line { left, width } => ((at.0 - left) / width, at.1),
    }
}
