//! The picture: the ranges, the keys on the ring, and the nodes that hold them.

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::KeyLoad;
use yew::{Html, Properties, component, html};

use super::actors;
use super::actors::Tally;
use super::flights::DotLayer;
use super::layout::{Layout, distance};
use super::pin::{pin, trace};
use super::scene::{Change, Keys, Node, Scene};
use super::{columns, hints, legend, markers, named, names};
use crate::charts::Colour;
use crate::charts::band::Band;
use crate::charts::geometry::{Path, circle, drawing};
use crate::charts::labels::{LINE_HEIGHT, label, spread, width_of};
use crate::format::key_names;
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::request::player::Player;
use crate::spans::{Span, position};

/// How far above the centre the number of keys is, as a fraction of the radius.
pub(super) const TOTAL_RISE: f64 = 0.655;
/// The narrowest range, in pixels, that is labelled with its owner.
const TAGGED_WIDTH_MIN: f64 = 24.0;
const ZONED_TOTAL_RADIUS_MIN: f64 = 170.0;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub scene: Scene,
    pub layout: Rc<Layout>,
    /// The dot to trace to its replicas.
    #[prop_or_default]
    pub traced: Option<usize>,
    /// The number of hints that each node holds.
    #[prop_or_default]
    pub hints: Vec<(NodeId, u64)>,
    /// The request to draw.
    #[prop_or_default]
    pub player: Option<Player>,
    #[prop_or_default]
    pub tally: Option<Tally>,
}

/// The layers are components, so that hovering and flying do not redraw the ranges.
#[component]
pub(super) fn Picture(props: &Props) -> Html {
    let Props {
        scene,
        layout,
        traced,
        hints,
        player,
        tally,
    } = props;
    // The ranges can number a million, and do not change as the dots and the counts do.
    let without_dots = Scene {
        dots: Rc::default(),
        nodes: Rc::new(
            scene
                .nodes
                .iter()
                .map(|node| Node {
                    share: 0.0,
                    keys: Keys {
                        has_come_or_gone: node.keys.has_come_or_gone,
                        ..Keys::default()
                    },
                    ..node.clone()
                })
                .collect(),
        ),
        ..scene.clone()
    };
    let rim = Rc::new(Layout {
        columns: None,
        on_ring: Vec::new(),
        in_columns: Vec::new(),
        labels: Vec::new(),
        ..**layout
    });
    let lines = html! {
        <>
            <g>{ pin(scene, layout, player.is_none()) }</g>
            <g>{ player.as_ref().map(|player| actors::arrows(scene, layout, player)) }</g>
            <g>{ markers::draw(scene, layout) }</g>
            <g>{ actors::draw(layout, player.as_ref(), *tally) }</g>
            <g>{ traced.and_then(|index| trace(scene, layout, index)) }</g>
        </>
    };
    // Lines pass over dots, but under names.
    let (under, over) = if scene.has_names() {
        (Some(lines), None)
    } else {
        (None, Some(lines))
    };
    let shapes = html! {
        <>
            <Rim scene={without_dots} layout={rim} />
            <Interior scene={scene.clone()} {layout} />
            // Yew pairs children from the end, so an optional sibling would remount the layers above.
            <g>{ under }</g>
            <DotLayer scene={scene.clone()} {layout} />
            <g>{ hints::draw(scene, layout, hints).filter(|_| !scene.has_large_cards) }</g>
            <g>{ over }</g>
            { names::on_ring(scene, layout) }
            <g>{ named::draw(scene, layout) }</g>
        </>
    };
    drawing(layout.size, Some(legend::summary(scene).into()), shapes)
}

#[component]
fn Rim(Props { scene, layout, .. }: &Props) -> Html {
    if !scene.has_ring() {
        return Html::default();
    }
    let visible = scene.window.clip(&scene.ranges.all);
    let highlight = scene.highlight(&visible);
    let band = Band {
        projection: layout.projection,
        levels: (layout.outer_radius, layout.inner_radius),
        colour: &|owner| scene.range_colour(NodeId(owner as u32)),
    };
    html! {
        <g>
            { band.draw(&visible, highlight.as_deref()) }
            if scene.is_crowded() {
                { markers::boundaries(layout, &visible, highlight.as_deref()) }
            }
            if scene.has_markers() {
                { markers::arrows(layout) }
            } else if layout.has_labels() {
                <g>{ range_tags(scene, layout, highlight.as_deref().unwrap_or(&visible)) }</g>
                if scene.has_tokens && !scene.has_actors { <g>{ ring_axis(scene, layout) }</g> }
            }
        </g>
    }
}

#[component]
fn Interior(Props { scene, layout, .. }: &Props) -> Html {
    html! {
        <g>
            { layout.columns.as_ref().map(|columns| columns::draw(scene, layout, columns)) }
            { scene.named_keys().map(|keys| named_keys(scene, layout, keys)) }
            { names::leaders(layout) }
            { lost_keys(scene, layout) }
            { total(scene, layout).filter(|_| has_total(scene, layout)) }
        </g>
    }
}

/// Returns whether the number of keys is written in the ring. Beside a ring, it would stand twice.
pub(super) fn has_total(scene: &Scene, layout: &Layout) -> bool {
    let has_zones = scene.nodes.iter().any(|node| node.zone.is_some());
    // In a small ring, the outlines of the zones would strike it through.
    let has_room =
        layout.has_labels() && (!has_zones || layout.outer_radius >= ZONED_TOTAL_RADIUS_MIN);
    has_room && scene.change != Change::Modulo
}

/// Draws the number of keys in view, or in all.
fn total(scene: &Scene, layout: &Layout) -> Option<Html> {
    let nodes = plural(scene.members(), "node", "nodes");
    let (keys, suffix) = match &scene.keys {
        Some(window) => (window.total_keys, " in view".to_owned()),
        None => (scene.dots.total_keys?, format!(" on {nodes}")),
    };
    let (x, y) = layout.projection.centre;
    let rise = match layout.columns {
        None => 0.0,
        Some(_) if scene.has_ring() => layout.outer_radius * TOTAL_RISE,
        Some(_) => layout.outer_radius * 0.82,
    };
    let noun = if keys == 1 { "key" } else { "keys" };
    if scene.has_names() && layout.columns.is_some() {
        return Some(
            html! { <g data-layer="centre">{ label("c-strong c-middle", (x, y - rise), &format!("{keys} {noun}{suffix}")) }</g> },
        );
    }
    let copies = scene.dots.all.first().map_or(0, |dot| dot.replicas.len());
    let suffix = if scene.has_copies() && copies > 1 {
        format!("{suffix}, {copies} copies each")
    } else {
        suffix
    };
    if let Some(key) = scene
        .followed
        .as_ref()
        .filter(|_| scene.has_large_cards && layout.columns.is_some())
    {
        let (class, size) = if layout.is_large() {
            ("o-total o-title c-middle", 16.0)
        } else {
            ("o-total c-middle", 7.0)
        };
        return Some(html! {
            <g data-layer="centre">
                { label("c-middle c-halo", (x, y - rise - size - 6.0), &format!("{keys} {noun}{suffix}")) }
                { label(class, (x, y - rise + size), &format!("“{key}”")) }
            </g>
        });
    }
    let about = if scene.dots.is_estimate { "≈" } else { "" };
    Some(html! {
        <g data-layer="centre">
            { label("o-total c-middle c-halo", (x, y - rise - 7.0), &format!("{about}{}", count(keys))) }
            { label("c-middle c-halo", (x, y - rise + 8.0), &format!("{noun}{suffix}")) }
        </g>
    })
}

/// Draws a cross on the ring for each lost key.
fn lost_keys(scene: &Scene, layout: &Layout) -> Html {
    let (mut crosses, reach) = (Path::default(), layout.dot_radius);
    for &token in &scene.dots.lost {
        if let Some((x, y)) = layout.key_on_ring(scene, token, token.0) {
            crosses.line([(x - reach, y - reach), (x + reach, y + reach)]);
            crosses.line([(x - reach, y + reach), (x + reach, y - reach)]);
        }
    }
    html! { <g data-layer="lost">{ crosses.draw("o-lost") }</g> }
}

/// Labels the rim with tokens, each turned to lie along it.
fn ring_axis(scene: &Scene, layout: &Layout) -> Html {
    let offsets: &[f64] = if scene.window.is_whole() {
        &[0.0, 0.25, 0.5, 0.75]
    } else {
        &[0.0, 0.25, 0.75, 1.0]
    };
    let labels = offsets.iter().map(|&offset| {
        let (x, y) = layout.projection.point(offset, layout.outer_radius + 8.0);
        let angle = layout.projection.turn(offset) * 360.0;
        let angle = if (120.0..240.0).contains(&angle) { angle - 180.0 } else { angle };
        html! { <g transform={format!("rotate({angle:.1} {x:.1} {y:.1})")}>{ label("o-small c-middle", (x, y), &scene.window.label_at(offset)) }</g> }
    });
    labels.collect()
}

/// Writes the owner's tag on each range that is wide enough.
fn range_tags(scene: &Scene, layout: &Layout, spans: &[Span]) -> Html {
    let level = layout.outer_radius.midpoint(layout.inner_radius);
    let pixels = layout.projection.length(level);
    let marked = markers::marked(scene, layout);
    let wide = spans
        .iter()
        .filter(|span| span.width() * pixels > TAGGED_WIDTH_MIN);
    let tags = wide.filter_map(|span| {
        let node = scene.owner_of(span)?;
        let (text, at) = (&node.tag, layout.projection.point(span.start.midpoint(span.end), level));
        let fits = span.width() * pixels > width_of(text) + 8.0 && scene.range_colour(node.id) == Colour::Node(node.id);
        let is_covered = marked.iter().any(|marker| distance(layout.on_band(marker.offset), at) < TAGGED_WIDTH_MIN);
        (fits && !is_covered).then(|| html! { <g style={columns::node_style(node.id)}>{ label("o-tag o-small c-middle", at, text) }</g> })
    });
    tags.collect()
}

/// Draws a dot for every key, and names as many as fit: the pinned one, then the most requested.
fn named_keys(scene: &Scene, layout: &Layout, keys: &[KeyLoad]) -> Html {
    const LEADER: f64 = 24.0;
    let projection = layout.projection;
    let room = (layout.inner_radius - LEADER) * 0.64;
    let gap = (LINE_HEIGHT - 2.0) / projection.length(layout.beyond(LEADER + room));
    let is_pinned = |key: &KeyLoad| scene.pin.as_ref().is_some_and(|pin| pin.token == key.token);
    let mut keys: Vec<_> = keys
        .iter()
        .filter_map(|key| Some((scene.window.offset_of(position(key.token))?, key)))
        .collect();
    let point = |offset, depth| projection.point(offset, layout.beyond(depth));
    let dots = keys.iter().map(|&(offset, key)| {
        let colour = scene
            .owner_at(key.token)
            .map_or(Colour::Muted, |node| Colour::Node(node.id));
        html! {
            <g style={colour.style()} data-key={String::from_utf8_lossy(&key.key).into_owned()}>
                { circle("c-fill", point(offset, 7.0), 3.5) }
            </g>
        }
    });
    let dots: Html = dots.collect();
    sorted::sort_by_key(&mut keys, |(_, key)| !is_pinned(key));
    keys.truncate((0.6 / gap) as usize);
    sorted::sort_by(&mut keys, |(one, _), (other, _)| one.total_cmp(other));
    let mut places: Vec<_> = keys.iter().map(|(offset, _)| *offset).collect();
    spread(&mut places, gap, (0.0, 1.0));
    let mut leaders = Path::default();
    let texts = key_names::distinct(
        &Vec::from_iter(keys.iter().map(|(_, key)| &*key.key)),
        &|text| width_of(text) <= room,
    );
    let names = keys.iter().zip(places).zip(texts).map(|((&(offset, key), place), text)| {
        leaders.line([point(offset, 7.0), point(place, LEADER - 3.0)]);
        let ((x, y), bearing) = (point(place, LEADER), projection.turn(place) * 360.0);
        let (angle, class) = if bearing <= 180.0 { (bearing - 90.0, "c-strong c-end") } else { (bearing + 90.0, "c-strong") };
        html! {
            <g class={is_pinned(key).then_some("o-pinned")} transform={format!("rotate({angle:.1} {x:.1} {y:.1})")}>
                { label(class, (x, y), &text) }
            </g>
        }
    });
    let names: Html = names.collect();
    html! { <g data-layer="keys" translate="no">{ leaders.draw("c-axis") }{ dots }{ names }</g> }
}
