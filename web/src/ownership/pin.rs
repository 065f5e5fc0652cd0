//! Draws the way from a key to its replicas: along the ring for the pinned token, and straight to
//! the columns for a dot under the pointer.

use ringlab::ring::NodeId;
use yew::{Html, html};

use super::layout::Layout;
use super::scene::{Change, Pin, Scene};
use crate::charts::geometry::{Path, Point, circle, polyline};
use crate::charts::labels::{label, shorten, width_of};
use crate::charts::position;

/// The straight pieces of a walk round the whole ring.
const WALK_SIDES: f64 = 160.0;

pub(super) fn pin(scene: &Scene, layout: &Layout) -> Option<Html> {
    let pin = scene
        .pin
        .as_ref()
        .filter(|_| scene.change != Change::Modulo)?;
    let offset = scene.window.offset_of(position(pin.token))?;
    let [outer, inner] =
        [layout.levels.0, layout.levels.1].map(|at| layout.projection.point(offset, at));
    // The key restarts the animation for each token.
    Some(html! {
        <g key={pin.token.0} data-layer="pin">
            if scene.has_markers() {
                { walk(scene, layout, pin) }
                { to_replicas(scene, layout, None, &pin.replicas) }
                { circle("o-key", layout.on_band(offset), 6.0) }
            } else {
                { to_replicas(scene, layout, Some(inner), &pin.replicas) }
                { polyline("c-cursor", [outer, inner]) }
                { circle("c-strong", outer, 3.5) }
            }
            if let Some(key) = pin.key.as_ref().filter(|_| scene.named_keys().is_none()) {
                { inside(layout, offset, 30.0, &shorten(key, layout.levels.0 * 0.5)) }
            }
        </g>
    })
}

/// Follows the ring clockwise from the pin, and circles the first virtual node of each replica.
fn walk(scene: &Scene, layout: &Layout, pin: &Pin) -> Html {
    let start = position(pin.token);
    let first_point = |&replica: &NodeId| {
        let mut points = scene.ranges.points_from(start);
        points.find_map(|(offset, node)| (node == replica).then_some(offset))
    };
    let stops: Vec<f64> = pin.replicas.iter().filter_map(first_point).collect();
    let length = stops.iter().copied().fold(start, f64::max) - start;
    let sides = (length * WALK_SIDES).ceil().max(1.0);
    let mut path = Path::default();
    path.line(
        (0..=sides as u32).map(|side| layout.on_band(start + length * f64::from(side) / sides)),
    );
    let radius = layout.marker_radius(scene);
    let stops = stops.iter().enumerate().map(|(rank, &offset)| {
        let reached = (offset - start) / length.max(f64::EPSILON);
        html! {
            <g class="o-stop" style={format!("--reached: {reached:.3}")}>
                { circle("o-walk", layout.on_band(offset), radius + 3.5) }
                { inside(layout, offset, radius, if rank == 0 { "primary" } else { "replica" }) }
            </g>
        }
    });
    html! { <g data-layer="walk"><path class="o-walk o-walking" pathLength="1" d={path.into_data()} />{ for stops }</g> }
}

/// Writes `text` inside the ring, at least `gap` pixels from the middle of the band.
fn inside(layout: &Layout, offset: f64, gap: f64, text: &str) -> Html {
    let (centre, (x, y)) = (layout.projection.centre, layout.on_band(offset));
    let radius = layout.levels.0.midpoint(layout.levels.1);
    let (across, down) = ((centre.0 - x) / radius, (centre.1 - y) / radius);
    let reach = gap + 8.0 + across.abs() * width_of(text) * 0.55 + down.abs() * 8.0;
    let at = (x + across * reach, y + down * reach);
    label("o-callout c-middle c-halo", at, text)
}

/// Circles a dot on the ring and in its column, and joins it to its replicas.
pub(super) fn trace(scene: &Scene, layout: &Layout, index: usize) -> Option<Html> {
    let (dot, on_ring) = (scene.dots.all.get(index)?, layout.places.get(index)?.ring);
    let in_column = layout.in_column(scene, index);
    let circles = on_ring.into_iter().chain(in_column);
    Some(html! {
        <g data-layer="trace">
            { to_replicas(scene, layout, Some(on_ring.or(in_column)?), &dot.replicas) }
            { for circles.map(|at| circle("c-cursor", at, 6.0)) }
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
