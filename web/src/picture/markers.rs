//! Marks each virtual node on the rim, and the direction in which keys reach it.

use ringlab::sorted;
use yew::{Html, html};

use super::columns::{disc, node_style};
use super::layout::Layout;
use super::scene::{Change, Node, Presence, Scene};
use crate::charts::geometry::{Path, circle};

/// The distance between arrowheads, as a fraction of the ring.
const ARROW_SPACING: f64 = 1.0 / 30.0;

pub(super) fn draw(scene: &Scene, layout: &Layout) -> Html {
    let radius = layout.marker_radius(scene);
    let marker = |offset: f64, node: &Node| {
        let at = layout.on_band(offset);
        html! {
            <g class={(radius > 12.0).then_some("o-large")} style={node_style(node)} data-marker={node.name.clone()}>
                { circle("o-backing", at, radius + 2.0) }
                { disc(scene, node, at, radius) }
            </g>
        }
    };
    let removed = scene.ranges.removed.iter().filter_map(|&(offset, id)| {
        let node = scene.node(id).filter(|_| scene.change == Change::Shown)?;
        let presence = Presence::Removed;
        Some(marker(
            offset,
            &Node {
                presence,
                ..node.clone()
            },
        ))
    });
    // Where markers overlap, the newest node is on top.
    let mut points: Vec<_> = scene.ranges.points_from(0.0).collect();
    sorted::sort_by_key(&mut points, |&(_, id)| id);
    let current = points
        .into_iter()
        .filter_map(|(offset, id)| Some(marker(offset, scene.node(id)?)));
    html! { <g data-layer="markers">{ for removed.chain(current) }</g> }
}

/// Draws arrowheads that point clockwise along the band.
pub(super) fn arrows(layout: &Layout) -> Html {
    let (outer, inner) = layout.levels;
    let reach = (outer - inner) * 0.22;
    let back = reach / layout.projection.length(outer);
    let middle = outer.midpoint(inner);
    let mut path = Path::default();
    for step in 0..ARROW_SPACING.recip().round() as u32 {
        let tip = (f64::from(step) + 0.5) * ARROW_SPACING;
        let corners = [(-back, reach), (0.0, 0.0), (-back, -reach)];
        path.line(corners.map(|(along, out)| layout.projection.point(tip + along, middle + out)));
    }
    path.draw("o-arrow")
}
