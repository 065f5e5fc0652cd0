//! The still picture of the ring or the lanes.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::KeyLoad;
use yew::{Html, Properties, component, html};

use super::hub;
use super::layout::Layout;
use super::scene::{Node, Scene};
use crate::charts::band::{Band, Detail};
use crate::charts::geometry::{Path, Projection, circle, polyline, px};
use crate::charts::labels::{LINE_HEIGHT, label, shorten, spread, width_of};
use crate::charts::{Colour, Span, position};
use crate::ui::numbers::percent;
use crate::ui::swatch::tag;
use crate::ui::text::plural;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub scene: Scene,
    pub layout: Layout,
}

#[component]
pub(super) fn Picture(Props { scene, layout }: &Props) -> Html {
    let &Layout {
        projection,
        levels,
        detail,
        size,
        ..
    } = layout;
    let visible = scene.window.clip(&scene.ranges.all);
    let (highlight, subject) = scene.highlight(&visible, detail).unzip();
    let owners: Vec<_> = scene.nodes[layout.shown.clone()]
        .iter()
        .map(Node::owner)
        .collect();
    let colour = |owner| scene.colour(NodeId(owner as u32), detail);
    let band = Band {
        projection,
        levels,
        detail,
        owners: &owners,
        colour: &colour,
    };
    let pin = scene
        .pin
        .as_ref()
        .and_then(|pin| scene.window.offset_of(position(pin.token)));
    let surroundings = match projection {
        Projection::Circle { centre, .. } => {
            html! { <g>{ ring_axis(scene, layout) }{ track_tags(scene, layout) }{ hub::centre(scene, centre) }</g> }
        }
        Projection::Line { left, width } => lane_labels(scene, layout, left, left + width),
    };
    html! {
        <>
            <svg class="drawing" width={px(size.0)} height={px(size.1)} role="img" aria-label={summary(scene)} data-detail={format!("{detail:?}")}>
                { band.draw(&visible, highlight.as_deref()) }
                if detail == Detail::Solid { <g>{ range_tags(scene, layout, highlight.as_deref().unwrap_or(&visible)) }</g> }
                { layout.hub.map(|hub| hub::draw(scene, layout, hub)) }
                { scene.named_keys().map(|keys| named_keys(scene, layout, keys)) }
                { surroundings }
                if let Some(offset) = pin {
                    <g data-layer="pin">
                        { polyline("c-cursor", [projection.point(offset, levels.0), projection.point(offset, levels.1)]) }
                        { circle("c-strong", projection.point(offset, levels.0), 3.5) }
                    </g>
                }
            </svg>
            <p class="ownership-caption">{ caption(scene, layout, subject) }</p>
        </>
    }
}

fn summary(scene: &Scene) -> String {
    let down = scene.nodes.iter().filter(|node| node.is_down).count();
    let fullest = scene
        .fullest()
        .map(|node| format!(" The fullest is {}: {}.", node.name, node.load()));
    format!(
        "Hash ring of {} and {} on {}, {down} down.{}",
        plural(scene.key_count(), "key", "keys"),
        plural(scene.ranges.virtual_nodes, "virtual node", "virtual nodes"),
        plural(scene.nodes.len() as u64, "node", "nodes"),
        fullest.unwrap_or_default()
    )
}

fn caption(scene: &Scene, layout: &Layout, highlighted: Option<String>) -> String {
    match highlighted {
        Some(subject) if layout.hub.is_some() && scene.is_crowded() => {
            format!("Bars: keys, solid above fair share. Rim: {subject}.")
        }
        Some(subject) => format!("Highlighted: {subject}."),
        None => layout.detail.explanation().to_owned(),
    }
}

/// Labels the rim with tokens, each turned to lie along it.
fn ring_axis(scene: &Scene, layout: &Layout) -> Html {
    let offsets: &[f64] = if scene.window.is_whole() {
        &[0.0, 0.25, 0.5, 0.75]
    } else {
        &[0.0, 0.25, 0.75, 1.0]
    };
    let labels = offsets.iter().map(|&offset| {
        let (x, y) = layout.projection.point(offset, layout.levels.0 + 8.0);
        let angle = bearing(layout.projection, offset);
        let angle = if (120.0..240.0).contains(&angle) { angle - 180.0 } else { angle };
        html! { <g transform={format!("rotate({angle:.1} {x:.1} {y:.1})")}>{ label("o-small c-middle", (x, y), &scene.window.label_at(offset)) }</g> }
    });
    labels.collect()
}

/// Names each track at the top of the ring, so that colour is not the only link to its node.
fn track_tags(scene: &Scene, layout: &Layout) -> Html {
    let has_tracks = matches!(layout.detail, Detail::Tracks | Detail::Ribbons);
    html! {
        if has_tracks && layout.lane_height().abs() >= 8.0 {
            for (index, node) in scene.nodes.iter().enumerate() {
                { label("o-small c-strong c-middle c-halo", (layout.size.0 / 2.0, layout.size.1 / 2.0 - layout.lane(index)), &tag(&node.name)) }
            }
        }
    }
}

/// Returns the direction out of the band's first edge, in degrees clockwise from up.
fn bearing(projection: Projection, offset: f64) -> f64 {
    match projection {
        Projection::Circle { gap, .. } => (gap / 2.0 + offset * (1.0 - gap)) * 360.0,
        Projection::Line { .. } => 0.0,
    }
}

fn lane_labels(scene: &Scene, layout: &Layout, left: f64, right: f64) -> Html {
    let lanes = layout.shown.clone().map(|index| {
        let (node, y) = (&scene.nodes[index], layout.lane(index));
        html! {
            <g data-node={node.name.clone()} data-status={node.status.unwrap_or("up")}>
                { label(if node.is_down { "o-alarm c-end" } else { "c-strong c-end" }, (left - 6.0, y), &shorten(&node.title(), left - 8.0)) }
                { label("c-end", (layout.size.0, y), &percent(node.share)) }
            </g>
        }
    });
    html! {
        <g>
            { label("o-small", (left, 8.0), &scene.window.label_at(0.0)) }
            { label("o-small c-middle", (left.midpoint(right), 8.0), &scene.window.label_at(0.5)) }
            { label("o-small c-end", (right, 8.0), &scene.window.label_at(1.0 - f64::EPSILON)) }
            <g class={(layout.lane_height() < LINE_HEIGHT).then_some("o-small")}>{ for lanes }</g>
        </g>
    }
}

/// Writes the owner's tag on each range that is wide enough.
fn range_tags(scene: &Scene, layout: &Layout, spans: &[Span]) -> Html {
    let level = layout.levels.0.midpoint(layout.levels.1);
    let tags = spans.iter().filter_map(|span| {
        let node = scene.owner_of(span)?;
        let (text, at) = (tag(&node.name), layout.projection.point(span.start.midpoint(span.end), level));
        let fits = span.width() * layout.projection.length(level) > width_of(&text) + 8.0;
        fits.then(|| html! { <g style={hub::node_style(scene, node)}>{ label("o-tag c-middle", at, &text) }</g> })
    });
    tags.collect()
}

/// Draws a dot for every key, and names as many as fit: the pinned one, then the most requested.
fn named_keys(scene: &Scene, layout: &Layout, keys: &[KeyLoad]) -> Html {
    const LEADER: f64 = 24.0;
    let projection = layout.projection;
    let room = match projection {
        Projection::Circle { .. } => (layout.levels.1 - LEADER) * 0.64,
        Projection::Line { .. } => layout.size.1 - layout.levels.1 - LEADER,
    };
    let gap = (LINE_HEIGHT - 2.0) / projection.length(layout.beyond(LEADER + room));
    let is_pinned = |key: &KeyLoad| scene.pin.as_ref().is_some_and(|pin| pin.token == key.token);
    let mut keys: Vec<_> = keys
        .iter()
        .filter_map(|key| Some((scene.window.offset_of(position(key.token))?, key)))
        .collect();
    let point = |offset, depth| projection.point(offset, layout.beyond(depth));
    let dots = keys.iter().map(|&(offset, key)| {
        let colour = scene.owner_at(key.token).map_or(Colour::Muted, |node| Colour::Node(node.id));
        html! { <g style={colour.style()} data-key={String::from_utf8_lossy(&key.key).into_owned()}>{ circle("c-fill", point(offset, 7.0), 3.5) }</g> }
    });
    let dots: Html = dots.collect();
    keys.sort_by_key(|(_, key)| !is_pinned(key));
    keys.truncate((0.6 / gap) as usize);
    keys.sort_by(|one, other| one.0.total_cmp(&other.0));
    let mut places: Vec<_> = keys.iter().map(|(offset, _)| *offset).collect();
    spread(&mut places, gap, (0.0, 1.0));
    let mut leaders = Path::default();
    let names = keys.iter().zip(places).map(|(&(offset, key), place)| {
        leaders.line([point(offset, 7.0), point(place, LEADER - 3.0)]);
        let ((x, y), bearing) = (point(place, LEADER), bearing(projection, place));
        let (angle, class) = if bearing <= 180.0 { (bearing - 90.0, "c-strong c-end") } else { (bearing + 90.0, "c-strong") };
        html! {
            <g class={is_pinned(key).then_some("o-pinned")} transform={format!("rotate({angle:.1} {x:.1} {y:.1})")}>
                { label(class, (x, y), &shorten(&String::from_utf8_lossy(&key.key), room)) }
            </g>
        }
    });
    let names: Html = names.collect();
    html! { <g data-layer="keys">{ leaders.draw("c-axis") }{ dots }{ names }</g> }
}
