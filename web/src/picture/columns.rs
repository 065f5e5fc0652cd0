//! Draws the nodes inside the ring: their wells or bars, fair shares, badges, zones and any partition.

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use yew::{Html, html};

use super::layout::{Columns, Layout};
use super::names::Area;
use super::scene::{Change, Node, Presence, Scene};
use super::{actors, counts, remainders, zones};
use crate::charts::Colour;
use crate::charts::geometry::{Path, Point, circle, polyline, rect};
use crate::charts::labels::{label, shorten, width_of};
use crate::format::numbers::{ratio, short_count};
use crate::ui::palette;

const BADGE_RADIUS: f64 = 11.0;
/// The narrowest column, in pixels, that always has a badge.
const BADGE_PITCH_MIN: f64 = 17.0;
/// The narrowest column, in pixels, that leaves a gap beside its bar.
const GAP_PITCH_MIN: f64 = 4.0;
/// The least distance between the tags of narrower columns, in pixels.
const TAG_SPACING: f64 = 30.0;
/// The line height, in pixels, of the words such as "crashed" that stand below the columns.
const STATUS_HEIGHT: f64 = 12.0;

pub(crate) fn draw(scene: &Scene, layout: &Layout, columns: &Columns) -> Html {
    html! {
        <g>
            { zones::draw(scene, columns) }
            if !scene.has_large_cards {
                if scene.is_crowded() { { bars(scene, columns) } } else { { wells(scene, columns) } }
                <g>if scene.has_ring_shares() { { ring_shares(scene, columns) } }</g>
                if !scene.has_names() { { fair_shares(scene, columns) } }
                if scene.has_copies() && !scene.is_crowded() && !columns.has_names { { vacated(scene, columns) } }
                { counts::draw(scene, columns) }
            }
            { columns.cut.map(|x| cut(columns, x)) }
            { names(scene, layout, columns) }
            <g>{ remainders::draw(scene, columns) }</g>
        </g>
    }
}

fn wells(scene: &Scene, columns: &Columns) -> Html {
    let (width, top) = (
        columns.pitch * 0.96,
        columns.baseline - columns.height - 2.0,
    );
    let wells = scene.nodes.iter().zip(&columns.xs).map(|(node, x)| {
        if scene.selected == Some(node.id) {
            rect(
                "o-chosen",
                (x - width / 2.0, top),
                width,
                columns.height + if node.status.is_some() { 43.0 } else { 34.0 },
            )
        } else {
            rect(
                "o-well",
                (x - width * 0.48, top),
                width * 0.96,
                columns.height + 4.0,
            )
        }
    });
    html! { <g>{ for wells }</g> }
}

/// Draws each node's share of the ring as a bar, as high as its keys would stand if they were spread evenly.
/// It is behind dots, but beside names, which its edge would strike through. The figure stands at the top of
/// the column, if that is free.
fn ring_shares(scene: &Scene, columns: &Columns) -> Html {
    let bars = scene.nodes.iter().zip(&columns.xs).filter_map(|(node, x)| {
        let (share, half) = (node.ring_share?, columns.pitch * 0.49);
        let (top, bottom) = (columns.level(share), columns.level(0.0));
        let text = format!("{:.0}%", share * 100.0);
        Some(html! {
            <g style={Colour::Node(node.id).style()} data-ring-share={format!("{share:.4}")}>
                if columns.has_names {
                    { rect("c-fill", (x - half, top), (columns.pitch * 0.04).max(2.0), bottom - top) }
                } else {
                    { rect("o-ring-share", (x - half, top), 2.0 * half, bottom - top) }
                }
                if columns.has_headroom { { label("c-middle", (*x, columns.baseline - columns.height + 6.0), &text) } }
            </g>
        })
    });
    bars.collect()
}

/// Outlines the part of each column that the change empties.
fn vacated(scene: &Scene, columns: &Columns) -> Html {
    let mut heights = vec![[0; 2]; scene.nodes.len()];
    for replica in &scene.dots.replicas {
        for (side, node) in [replica.from, replica.to].into_iter().enumerate() {
            if let Some(index) = node.and_then(|node| scene.index_of(node)) {
                heights[index][side] += 1;
            }
        }
    }
    let (mut outlines, half) = (Path::default(), columns.pitch * 0.44);
    let total = heights.iter().map(|[_, after]| after).sum();
    for (copies, x) in heights
        .iter()
        .zip(&columns.xs)
        .filter(|([before, after], _)| before > after)
    {
        let [top, bottom] = copies.map(|copies| columns.level(ratio(copies, total)));
        outlines.line([
            (x - half, bottom),
            (x - half, top),
            (x + half, top),
            (x + half, bottom),
        ]);
    }
    outlines.draw("o-replica")
}

/// Draws every node's share as a bar. Those of notable nodes are widened, to be visible.
fn bars(scene: &Scene, columns: &Columns) -> Html {
    let fullest = scene.fullest().filter(|_| scene.change != Change::Modulo);
    let [mut plain, mut marked, mut down] = [(); 3].map(|()| Path::default());
    for (node, x) in scene.nodes.iter().zip(&columns.xs) {
        let (path, width) = match node.presence {
            Presence::Down => (&mut down, columns.pitch.max(1.5)),
            _ if scene.is_notable(node) || Some(node) == fullest => {
                (&mut marked, columns.pitch.max(1.5))
            }
            _ if columns.pitch >= GAP_PITCH_MIN => (&mut plain, columns.pitch * 0.8),
            _ => (&mut plain, columns.pitch),
        };
        let top = columns.level(scene.share_of(node));
        path.rect((x - width / 2.0, top), (x + width / 2.0, columns.baseline));
    }
    let fullest = fullest.and_then(|node| {
        let (x, y) = (columns.xs[scene.index_of(node.id)?], columns.level(node.share));
        let mut text = format!("Peak: {}", shorten(&node.name, 70.0));
        text.extend(scene.shows_counts.then(|| format!(", {}", short_count(node.keys.count))));
        let (first, last) = (columns.xs.first()?, columns.xs.last()?);
        let middle = x.min(last - 50.0).max(first + 50.0);
        Some(html! { <g>{ polyline("o-replica", [(x, y), (middle, y - 9.0)]) }{ label("o-small c-middle c-halo", (middle, y - 15.0), &text) }</g> })
    });
    html! { <g>{ plain.draw("o-load") }{ marked.draw("o-marked") }{ down.draw("o-alarm") }{ fullest }</g> }
}

fn fair_shares(scene: &Scene, columns: &Columns) -> Html {
    let mut line = Path::default();
    for (node, x) in scene.nodes.iter().zip(&columns.xs) {
        if node.fair > 0.0 {
            let (y, half) = (columns.level(node.fair), columns.pitch / 2.0);
            line.line([(x - half, y), (x + half, y)]);
        }
    }
    line.draw("o-fair")
}

/// Draws a jagged line between the sides of a partition.
fn cut(columns: &Columns, x: f64) -> Html {
    const TEETH: u32 = 22;
    let top = columns.baseline - columns.height - 6.0;
    let corners = (0..=TEETH).map(|tooth| {
        let side = if tooth.is_multiple_of(2) { -4.0 } else { 4.0 };
        let down = (columns.height + 34.0) * f64::from(tooth) / f64::from(TEETH);
        (x + side, top + down)
    });
    html! { <g data-layer="cut">{ polyline("o-cut", corners) }</g> }
}

/// Gives each node a badge if there is room. Otherwise only notable nodes get one, and some of the
/// others a tag.
fn names(scene: &Scene, layout: &Layout, columns: &Columns) -> Html {
    let has_badges = columns.pitch >= BADGE_PITCH_MIN;
    let radius = if has_badges {
        (columns.pitch * 0.46).min(BADGE_RADIUS)
    } else {
        BADGE_RADIUS
    };
    let tag_every = [2, 5, 10, 25, 50, 100]
        .into_iter()
        .find(|&step| step as f64 * columns.pitch >= TAG_SPACING)
        .unwrap_or(200);
    let mut order: Vec<_> = (0..scene.nodes.len()).collect();
    sorted::sort_by(&mut order, |&one, &other| {
        columns.xs[one].total_cmp(&columns.xs[other])
    });
    let (mut tags, mut badges) = (Vec::new(), Vec::new());
    // Where the last badge and the last word in each of two rows end.
    let (mut badge_end, mut word_ends) = (f64::MIN, [f64::MIN; 2]);
    let subject = scene.subject().and_then(|node| scene.index_of(node.id));
    let coordinator = actors::coordinator_area(layout);
    let mut badge_xs = Vec::new();
    for index in order {
        let (node, (x, y)) = (&scene.nodes[index], columns.anchor(index));
        let is_subject = subject == Some(index);
        let is_clear = x - radius >= badge_end
            && subject.is_none_or(|other| (columns.xs[other] - x).abs() >= 2.0 * radius);
        if has_badges || is_subject || (node.status.is_some() && is_clear) {
            badge_xs.push(x);
            badge_end = x + radius;
            let word = node.status.and_then(|status| {
                let half = width_of(status) * 0.5;
                let row = word_ends.iter().position(|&end| end <= x - half)?;
                let at = (x, y + radius + 7.0 + STATUS_HEIGHT * row as f64);
                // In a small ring, the second row can reach the coordinator.
                let area = Area::new(at, (2.0 * half, STATUS_HEIGHT));
                if row > 0 && coordinator.is_some_and(|other| other.overlaps(area)) {
                    return None;
                }
                word_ends[row] = x + half;
                let class = match node.presence {
                    Presence::Down => "o-small o-alarm c-middle c-halo",
                    _ => "o-small c-strong c-middle c-halo",
                };
                Some(label(class, at, status))
            });
            badges.push(badge(scene, node, (x, y), radius, word));
        } else if (index + 1).is_multiple_of(tag_every) {
            tags.push((x, html! { <g data-node={node.name.clone()}>{ label("o-small c-middle", (x, y), &node.tag) }</g> }));
        }
    }
    let tags = tags.into_iter().filter_map(|(x, tag)| {
        badge_xs
            .iter()
            .all(|badge| (badge - x).abs() >= 2.0 * radius)
            .then_some(tag)
    });
    html! { <g><g>{ for tags }</g><g>{ for badges }</g></g> }
}

fn badge(scene: &Scene, node: &Node, at: Point, radius: f64, word: Option<Html>) -> Html {
    html! {
        <g style={node_style(node.id)} data-node={node.name.clone()} data-status={node.status.unwrap_or("up")}>
            { disc(scene, node, at, radius) }
            { word }
        </g>
    }
}

/// Draws a node's tag on a disc, which is hollow unless the node is running.
pub(crate) fn disc(scene: &Scene, node: &Node, at: Point, radius: f64) -> Html {
    let (disc, text) = match node.presence {
        Presence::Up | Presence::Partitioned => ("c-fill", "o-tag c-middle"),
        Presence::Down => ("o-hollow o-down", "c-strong c-middle"),
        Presence::Removed => ("o-hollow", "c-middle"),
    };
    html! {
        <g translate="no" class={(width_of(&node.tag) > radius * 1.7).then_some("o-small")}>
            if scene.selected == Some(node.id) { { circle("c-cursor", at, radius + 2.5) } }
            { circle(disc, at, radius) }
            { label(text, at, &node.tag) }
        </g>
    }
}

/// Sets the node's colour, and the colour of text on it.
pub(crate) fn node_style(node: NodeId) -> String {
    let (colour, [_, ink]) = (Colour::Node(node).style(), palette::css(node.0));
    format!("{colour}; --node-ink: var(--ink-{}, {ink})", node.0)
}
