//! Draws the way from a key to its replicas: along the ring for the pinned token, and straight to
//! the columns for a dot under the pointer.

use ringlab_core::ring::NodeId;
use yew::{Html, html};

use super::columns::{disc, node_style};
use super::layout::{Layout, distance};
use super::markers::marked;
use super::scene::{Change, Node, Pin, Scene};
use super::walk::Walk;
use crate::charts::geometry::{Path, Point, circle, polyline};
use crate::charts::labels::{label, width_of};
use crate::spans::position;

/// The straight pieces of a walk round the whole ring.
const WALK_SIDES: f64 = 160.0;
/// The offset of the middle of the gap between a zoomed window's ends.
const BEYOND_WINDOW: f64 = 1.026;
const OWNER_RADIUS: f64 = 11.0;

/// `names_roles` is whether there is room to say which replica is the primary.
pub(super) fn pin(scene: &Scene, layout: &Layout, names_roles: bool) -> Option<Html> {
    let pin = scene
        .pin
        .as_ref()
        .filter(|_| scene.change != Change::Modulo)?;
    let offset = scene.window.offset_of(position(pin.token))?;
    let [outer, inner] =
        [layout.outer_radius, layout.inner_radius].map(|at| layout.projection.point(offset, at));
    // The key restarts the animation for each token.
    Some(html! {
        <g key={pin.token.0} data-layer="pin">
            if scene.window.is_whole() && !pin.replicas.is_empty() { { walk(scene, layout, pin) } }
            if !scene.window.is_whole() { { owner(scene, layout, pin, offset) } }
            if scene.has_markers() {
                { to_replicas(scene, layout, None, &pin.replicas) }
                { circle("o-key", layout.on_band(offset), 6.0) }
            } else {
                { to_replicas(scene, layout, Some(inner), &pin.replicas) }
                { polyline("c-cursor", [outer, inner]) }
                { circle("c-strong", outer, 3.5) }
            }
            <g data-layer="roles">if names_roles { { roles(scene, layout, &pin.replicas) } }</g>
        </g>
    })
}

/// Follows the ring clockwise from the pin, and circles the first virtual node of each replica.
fn walk(scene: &Scene, layout: &Layout, pin: &Pin) -> Html {
    let start = position(pin.token);
    let Walk { stops, .. } = Walk::new(scene, pin);
    let length = stops
        .iter()
        .map(|(offset, _)| offset - start)
        .fold(0.0, f64::max);
    let path = along_band(layout, start, length);
    let radius = if scene.has_markers() {
        layout.marker_radius(scene)
    } else {
        0.0
    };
    let markers = marked(scene, layout);
    let stops = stops.iter().map(|&(offset, node)| {
        // Markers that would overlap are drawn beside their positions.
        let exact = layout.on_band(offset);
        let own = markers
            .iter()
            .filter(|marker| marker.node.id == node)
            .map(|marker| layout.on_band(marker.offset));
        let at = own.min_by(|&one, &other| distance(one, exact).total_cmp(&distance(other, exact)));
        let reached = (offset - start) / length.max(f64::EPSILON);
        html! {
            <g class="o-stop" style={format!("--reached: {reached:.3}")}>
                { circle("o-walk", at.unwrap_or(exact), radius + 3.5) }
            </g>
        }
    });
    html! { <g data-layer="walk"><path class="o-walk o-walking" pathLength="1" d={path.into_data()} />{ for stops }</g> }
}

/// Returns the first node clockwise from the pin, and its offset in the window unless it is beyond it.
pub(super) fn next_node<'a>(scene: &'a Scene, pin: &Pin) -> Option<(&'a Node, Option<f64>)> {
    let start = position(pin.token);
    let (point, id) = scene.ranges.points_from(start).next()?;
    let offset = scene.window.offset_of(start)? + (point - start) / scene.window.width;
    Some((scene.node(id)?, (offset <= 1.0).then_some(offset)))
}

/// Follows a zoomed ring from the pin, which is at `start`, to the next node. That is often thousands of
/// keys away, and is then drawn in the gap after the window's end.
fn owner(scene: &Scene, layout: &Layout, pin: &Pin, start: f64) -> Option<Html> {
    let (node, offset) = next_node(scene, pin)?;
    let end = offset.unwrap_or(BEYOND_WINDOW);
    let at = layout.on_band(end);
    Some(html! {
        <g data-layer="owner" style={node_style(node.id)} data-marker={node.name.clone()}>
            { along_band(layout, start, end - start).draw("o-walk") }
            { circle("o-backing", at, OWNER_RADIUS + 2.0) }
            { disc(scene, node, at, OWNER_RADIUS) }
        </g>
    })
}

fn along_band(layout: &Layout, start: f64, length: f64) -> Path {
    let sides = (length * WALK_SIDES).ceil().max(1.0);
    let mut path = Path::default();
    path.line(
        (0..=sides as u32).map(|side| layout.on_band(start + length * f64::from(side) / sides)),
    );
    path
}

/// Writes each replica's role under its own column, if the word fits there.
fn roles(scene: &Scene, layout: &Layout, replicas: &[NodeId]) -> Html {
    let words = replicas.iter().enumerate().filter_map(|(rank, &id)| {
        let (index, columns) = (scene.index_of(id)?, layout.columns.as_ref()?);
        let word = if rank == 0 { "primary" } else { "replica" };
        let (x, y) = columns.anchor(index);
        let drop = if scene.nodes[index].status.is_some() {
            33.0
        } else {
            22.0
        };
        let fits = width_of("primary") * 0.9 <= columns.pitch;
        let class = if layout.is_large() && columns.pitch > 56.0 {
            "o-callout c-middle c-halo"
        } else {
            "o-small c-strong c-middle c-halo"
        };
        fits.then(|| label(class, (x, y + drop), word))
    });
    words.collect()
}

/// Circles a dot on the ring and in its columns, and joins it to its replicas.
pub(super) fn trace(scene: &Scene, layout: &Layout, index: usize) -> Option<Html> {
    let (dot, on_ring) = (scene.dots.all.get(index)?, *layout.on_ring.get(index)?);
    let copies = layout
        .resting(scene)
        .filter_map(|(dot, at)| (dot == index).then_some(at));
    let has_names = layout.columns.as_ref()?.has_names;
    let circles = Vec::from_iter(on_ring.into_iter().chain(copies.filter(|_| !has_names)));
    Some(html! {
        <g data-layer="trace">
            { to_replicas(scene, layout, circles.first().copied(), &dot.replicas) }
            { for circles.iter().map(|&at| circle("c-cursor", at, 6.0)) }
        </g>
    })
}

/// Circles the badge of each replica, and draws a line to it from `from`.
fn to_replicas(scene: &Scene, layout: &Layout, from: Option<Point>, replicas: &[NodeId]) -> Html {
    let lines = replicas.iter().enumerate().filter_map(|(rank, &id)| {
        let (index, columns) = (scene.index_of(id)?, layout.columns.as_ref()?);
        let ((x, y), mut path) = (columns.anchor(index), Path::default());
        if let Some(from) = from {
            let end = (x, y + if from.1 > y { 13.0 } else { -13.0 });
            path.curve([from, (x, from.1.midpoint(end.1)), end]);
        }
        Some(html! {
            <g data-replica={scene.nodes[index].name.clone()}>
                { path.draw(if rank == 0 { "c-cursor" } else { "c-cursor c-dashed" }) }
                { circle("c-cursor", (x, y), 13.0) }
            </g>
        })
    });
    html! { <g>{ for lines }</g> }
}
