//! Marks each virtual node on the rim, and the direction in which keys reach it.

use ringlab_core::internal::sorted;
use yew::{Html, html};

use super::columns::{disc, node_style};
use super::layout::{Layout, distance};
use super::scene::{Change, Node, Presence, Scene};
use crate::charts::geometry::{Path, circle};
use crate::spans::Span;

/// The distance between arrowheads, as a fraction of the ring.
const ARROW_SPACING: f64 = 1.0 / 30.0;
/// The most virtual nodes per node at which those of one node among many are marked.
const SUBJECT_MARKERS_MAX: usize = 8;
/// The least average distance between ticks on the band, in pixels.
const TICK_SPACING: f64 = 3.0;

/// The mark of a virtual node.
pub(super) struct Marker<'a> {
    /// Where it is drawn, as a fraction of the ring. That is beside the virtual node if markers would overlap.
    pub offset: f64,
    pub node: &'a Node,
    pub is_removed: bool,
}

/// Returns the markers to draw. On a crowded ring, those are only of the node that is singled out.
pub(super) fn marked<'a>(scene: &'a Scene, layout: &Layout) -> Vec<Marker<'a>> {
    let subject = scene.subject().filter(|_| {
        scene.is_crowded() && scene.has_tokens && scene.has_ring() && scene.window.is_whole()
    });
    let has_all = scene.has_markers();
    let has_few_per_node = scene.ranges.all.len() <= SUBJECT_MARKERS_MAX * scene.nodes.len() + 1;
    let marks_subject = subject.is_some() && has_few_per_node;
    if !has_all && !marks_subject {
        return Vec::new();
    }
    let removed = scene
        .ranges
        .removed
        .iter()
        .filter(|_| scene.change == Change::Shown);
    let points = removed
        .map(|&point| (point, true))
        .chain(scene.ranges.points_from(0.0).map(|point| (point, false)));
    let points =
        points.filter(|((_, id), _)| has_all || subject.is_some_and(|node| node.id == *id));
    let mut marked: Vec<_> = points
        .filter_map(|((offset, id), is_removed)| {
            Some(Marker {
                offset,
                node: scene.node(id)?,
                is_removed,
            })
        })
        .collect();
    sorted::sort_by(&mut marked, |one, other| {
        one.offset.total_cmp(&other.offset)
    });
    let gap =
        (2.0 * layout.marker_radius(scene) + 1.0) / layout.projection.length(layout.inner_radius);
    let mut offsets = Vec::from_iter(marked.iter().map(|marker| marker.offset));
    separate(&mut offsets, gap);
    for (marker, offset) in marked.iter_mut().zip(offsets) {
        marker.offset = offset.rem_euclid(1.0);
    }
    // Where there is no room and markers still overlap, the newest node is on top.
    sorted::sort_by_key(&mut marked, |marker| (!marker.is_removed, marker.node.id));
    marked
}

/// Pushes ascending offsets around the ring until they are about `gap` apart, as far as there is room.
fn separate(offsets: &mut [f64], gap: f64) {
    let gap = gap.min(1.0 / offsets.len() as f64);
    for _ in 0..4 * offsets.len() {
        for index in 0..offsets.len() {
            let next = (index + 1) % offsets.len();
            let distance = offsets[next] - offsets[index] + f64::from(next == 0);
            let push = (gap - distance).max(0.0) / 2.0;
            offsets[index] -= push;
            offsets[next] += push;
        }
    }
}

pub(super) fn draw(scene: &Scene, layout: &Layout) -> Option<Html> {
    let radius = layout.marker_radius(scene);
    let marked = marked(scene, layout);
    let markers = marked.iter().enumerate().map(|(index, &Marker { offset, node, is_removed })| {
        let at = layout.on_band(offset);
        let mut node = node.clone();
        if is_removed { node.presence = Presence::Removed; }
        if marked[index + 1..].iter().any(|above| distance(layout.on_band(above.offset), at) < radius + 8.0) {
            // Part of a tag would read as another.
            node.tag.clear();
        }
        html! {
            <g class={(radius > 12.0).then_some("o-large")} style={node_style(node.id)} data-marker={node.name.clone()}>
                { circle("o-backing", at, radius + 2.0) }
                { disc(scene, &node, at, radius) }
            </g>
        }
    });
    (!marked.is_empty()).then(|| html! { <g data-layer="markers">{ for markers }</g> })
}

/// Cuts the band where each range begins, if there is room, and points out the highlighted ranges,
/// which may be thinner than a pixel.
pub(super) fn boundaries(layout: &Layout, ranges: &[Span], highlight: Option<&[Span]>) -> Html {
    let (outer, inner) = (layout.outer_radius, layout.inner_radius);
    let most = (layout.projection.length(outer) / TICK_SPACING) as usize;
    let ticks = |spans: &[Span], step: usize, radii: [f64; 2]| {
        let mut path = Path::default();
        for span in spans
            .iter()
            .step_by(step.max(1))
            .filter(|span| span.start > 0.0)
        {
            path.line(radii.map(|radius| layout.projection.point(span.start, radius)));
        }
        path
    };
    let highlight = highlight.unwrap_or_default();
    html! {
        <g data-layer="boundaries">
            if ranges.len() <= most {
                { ticks(ranges, 1, [inner, outer]).draw("o-boundary") }
            }
            { ticks(highlight, highlight.len().div_ceil(most.max(1)), [inner, outer + 6.0]).draw("o-pointer") }
        </g>
    }
}

/// Draws arrowheads that point clockwise along the band.
pub(super) fn arrows(layout: &Layout) -> Html {
    let (outer, inner) = (layout.outer_radius, layout.inner_radius);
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

#[cfg(test)]
mod tests {
    #[test]
    fn only_close_markers_move_apart_also_across_the_top() {
        let mut offsets = [0.001, 0.3, 0.6, 0.6, 0.6, 0.999];
        super::separate(&mut offsets, 0.02);
        let thousandths = offsets.map(|offset| (offset * 1e3).round() as u32);
        assert_eq!(thousandths, [10, 300, 580, 600, 620, 990]);
    }
}
