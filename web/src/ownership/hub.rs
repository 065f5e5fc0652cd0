//! Draws the nodes inside the ring: a badge each in a small cluster, a load bar each in a large one.

use yew::{Html, html};

use super::layout::{Hub, Layout};
use super::scene::{Node, Scene};
use crate::charts::geometry::{Path, Point, circle, polyline};
use crate::charts::labels::{label, shorten};
use crate::charts::{Colour, position};
use crate::ui::numbers::count;
use crate::ui::palette::node_colour;
use crate::ui::swatch::tag;
use crate::ui::text::plural;

/// The distance between the tags around the load bars, in pixels.
const TAG_SPACING: f64 = 22.0;
/// If more nodes than this have a status, badges would overlap, so they get small marks instead.
const BADGES_MAX: usize = 4;

pub(super) fn draw(scene: &Scene, layout: &Layout, hub: Hub) -> Html {
    html! {
        <g>
            { links(scene, layout, hub) }
            if scene.is_crowded() {
                { load_bars(scene, hub, layout.levels.1) }
            } else {
                for (index, node) in scene.nodes.iter().enumerate() { { badge(scene, node, hub.anchor(index), hub.badge_radius()) } }
            }
        </g>
    }
}

/// Draws the transfers in progress, and lines from the pinned token to its replicas.
fn links(scene: &Scene, layout: &Layout, hub: Hub) -> Html {
    let anchor = |id| scene.index_of(id).map(|index| hub.anchor(index));
    let (mut transfers, mut replicas) = (Path::default(), Path::default());
    for (from, to) in scene
        .transfers
        .iter()
        .filter_map(|&(from, to)| anchor(from).zip(anchor(to)))
    {
        transfers.curve(hub.route(from, to));
    }
    if let Some(pin) = &scene.pin
        && let Some(offset) = scene.window.offset_of(position(pin.token))
    {
        for to in pin.replicas.iter().filter_map(|&id| anchor(id)) {
            replicas.curve(hub.route(layout.projection.point(offset, layout.levels.1), to));
        }
    }
    html! { <g>{ transfers.draw("o-transfer") }{ replicas.draw("o-replica") }</g> }
}

fn badge(scene: &Scene, node: &Node, at: Point, radius: f64) -> Html {
    html! {
        <g style={node_style(scene, node)} data-node={node.name.clone()} data-status={node.status.unwrap_or("up")}>
            if scene.selected == Some(node.id) { { circle("c-cursor", at, radius + 4.0) } }
            { circle(if node.is_down { "o-hollow" } else { "c-fill" }, at, radius) }
            { label(if node.is_down { "c-strong c-middle" } else { "o-tag c-middle" }, at, &tag(&node.name)) }
            if node.is_down { { cross((at.0 + radius * 0.8, at.1 - radius * 0.8)) } }
            if let Some(status) = node.status {
                { label(if node.is_down { "o-alarm c-middle c-halo" } else { "c-strong c-middle c-halo" }, (at.0, at.1 + radius + 9.0), status) }
            }
        </g>
    }
}

/// Sets the node's colour, and the colour of text on it.
pub(super) fn node_style(scene: &Scene, node: &Node) -> String {
    let colour = node_colour(node.id, scene.scheme);
    let ink = if node.is_down {
        "var(--ground)".to_owned()
    } else {
        colour.text_colour().to_string()
    };
    format!("color: {colour}; --node-ink: {ink}")
}

fn cross((x, y): Point) -> Html {
    let strokes = [
        (-2.5, -2.5),
        (2.5, 2.5),
        (0.0, 0.0),
        (-2.5, 2.5),
        (2.5, -2.5),
    ];
    html! { <g>{ circle("o-alarm", (x, y), 7.0) }{ polyline("o-cross", strokes.map(|(dx, dy)| (x + dx, y + dy))) }</g> }
}

/// Marks the load bar of a node that is selected or not simply up.
fn mark(scene: &Scene, node: &Node, at: Point, has_badges: bool) -> Html {
    if has_badges || scene.selected == Some(node.id) {
        badge(scene, node, at, 11.0)
    } else if node.is_down {
        cross(at)
    } else {
        circle("c-line", at, 3.5)
    }
}

fn load_bars(scene: &Scene, hub: Hub, edge: f64) -> Html {
    let (projection, rim) = (hub.projection(), edge - 13.0);
    let peak = scene
        .nodes
        .iter()
        .map(|node| node.fair_keys.max(node.keys as f64))
        .fold(1.0, f64::max);
    let level = |keys: f64| hub.radius + (rim - 12.0 - hub.radius) * keys / peak;
    let (pitch, pixel) = (
        (hub.nodes as f64).recip(),
        projection.length(hub.radius).recip(),
    );
    let half = if pitch > 4.0 * pixel {
        pitch * 0.38
    } else {
        pitch * 0.5
    };
    let tag_every = (TAG_SPACING / (projection.length(rim) * pitch)).ceil() as usize;
    let tag_every = [1, 2, 5, 10, 25]
        .into_iter()
        .find(|&step| step >= tag_every)
        .unwrap_or(50);
    let [mut within, mut excess, mut fair] = [(); 3].map(|()| Path::default());
    let has_badges = scene
        .nodes
        .iter()
        .filter(|node| node.status.is_some())
        .count()
        <= BADGES_MAX;
    let (mut tags, mut marked) = (Vec::new(), Vec::new());
    for (index, node) in scene.nodes.iter().enumerate() {
        let around = |half: f64| (index as f64 * pitch - half, index as f64 * pitch + half);
        let (top, fair_top, at) = (
            level(node.keys as f64),
            level(node.fair_keys),
            hub.point(index, rim),
        );
        projection.block(&mut within, around(half), (hub.radius, top.min(fair_top)));
        if top > fair_top {
            projection.block(&mut excess, around(half), (fair_top, top));
        }
        projection.block(
            &mut fair,
            around(pitch / 2.0),
            (fair_top - 0.5, fair_top + 0.5),
        );
        if node.status.is_some() || scene.selected == Some(node.id) {
            let mut bar = Path::default();
            projection.block(&mut bar, around(half.max(pixel)), (hub.radius, top));
            let colour = if node.is_down {
                Colour::Bad
            } else {
                Colour::Accent
            };
            marked.push(html! { <g style={colour.style()}>{ bar.draw("c-fill") }{ mark(scene, node, at, has_badges) }</g> });
        } else if (index + 1).is_multiple_of(tag_every) {
            tags.push(html! { <g data-node={node.name.clone()}>{ label("o-small c-middle", at, &tag(&node.name)) }</g> });
        }
    }
    html! { <g>{ within.draw("o-load") }{ excess.draw("o-excess") }{ fair.draw("c-before") }<g>{ for tags }</g><g>{ for marked }</g></g> }
}

/// Draws the number of keys in view, on the selected node, or in the cluster.
pub(super) fn centre(scene: &Scene, (x, y): Point) -> Html {
    let (keys, place) = match (&scene.keys, scene.selected.and_then(|id| scene.node(id))) {
        (Some(window), _) => (window.total_keys, "in view".to_owned()),
        (None, Some(node)) => (node.keys, format!("on {}", shorten(&node.name, 80.0))),
        (None, None) => (
            scene.key_count(),
            format!("on {}", plural(scene.nodes.len() as u64, "node", "nodes")),
        ),
    };
    html! {
        <g data-layer="centre">
            { circle("o-backing", (x, y + 2.0), 44.0) }
            { label("c-large c-middle c-halo", (x, y - 4.0), &count(keys)) }
            { label("c-middle c-halo", (x, y + 13.0), &format!("{} {place}", if keys == 1 { "key" } else { "keys" })) }
        </g>
    }
}
