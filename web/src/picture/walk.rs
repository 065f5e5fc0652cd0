//! The clockwise walk from a key to its replicas, and why it skips some virtual nodes.

use ringlab_core::ring::NodeId;

use super::scene::{Pin, Scene};
use crate::format::text::list;
use crate::spans::position;

/// The most skipped nodes that a sentence names.
const NAMED_MAX: usize = 3;

/// The virtual nodes that a walk meets, each with its position. Past the top of the ring, that exceeds 1.
#[derive(Default)]
pub(super) struct Walk {
    /// The first of each replica.
    pub stops: Vec<(f64, NodeId)>,
    skipped: Vec<(f64, NodeId)>,
}

impl Walk {
    pub(super) fn new(scene: &Scene, pin: &Pin) -> Self {
        let mut walk = Self::default();
        let start = position(pin.token);
        if !pin.former_points.is_empty() {
            let offsets = pin.former_points.iter().map(|&point| position(point));
            let offsets = offsets.map(|offset| offset + f64::from(offset < start));
            walk.stops = offsets.zip(pin.replicas.iter().copied()).collect();
            return walk;
        }
        for point @ (_, node) in scene.ranges.points_from(start) {
            if walk.stops.len() == pin.replicas.len() {
                break;
            }
            let is_first_visit = walk.stops.iter().all(|&(_, visited)| visited != node);
            if pin.replicas.contains(&node) && is_first_visit {
                walk.stops.push(point);
            } else {
                walk.skipped.push(point);
            }
        }
        // A test's request may have gone to the replicas of an earlier ring, which says nothing about this one.
        if walk.stops.len() < pin.replicas.len() {
            walk.skipped.clear();
        }
        let zone = |node| scene.node(node)?.zone.as_ref();
        walk.skipped.retain(|&(at, node)| {
            let shares_zone = |other| zone(node).is_some() && zone(node) == zone(other);
            let mut earlier = walk.stops.iter().filter(|&&(offset, _)| offset <= at);
            earlier.any(|&(_, replica)| replica == node || shares_zone(replica))
        });
        walk
    }
}

/// Says which nodes the walk from the scene's pin skips and why, if it skips any.
pub(crate) fn explain_skips(scene: &Scene) -> Option<String> {
    let pin = scene.pin.as_ref()?;
    let (mut repeated, mut same_zone) = (Vec::new(), Vec::new());
    for (_, id) in Walk::new(scene, pin).skipped {
        let group = if pin.replicas.contains(&id) {
            &mut repeated
        } else {
            &mut same_zone
        };
        if !group.contains(&id) {
            group.push(id);
        }
    }
    let clause = |nodes: &[NodeId], lead: &str, [one, many]: [&str; 2]| {
        let names = match nodes.len() {
            0 => return None,
            1..=NAMED_MAX => list(
                nodes
                    .iter()
                    .filter_map(|&id| Some(scene.node(id)?.name.clone())),
            ),
            count => format!("{count} nodes"),
        };
        Some(format!(
            "{lead}{names}, {} a copy",
            if nodes.len() == 1 { one } else { many }
        ))
    };
    let clauses = [
        clause(
            &repeated,
            "further points of ",
            ["which already has", "which already have"],
        ),
        clause(
            &same_zone,
            "",
            ["whose zone already has", "each in a zone that already has"],
        ),
    ];
    let clauses = Vec::from_iter(clauses.into_iter().flatten());
    (!clauses.is_empty()).then(|| format!("The walk skips {}.", clauses.join(", and ")))
}
