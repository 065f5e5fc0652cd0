//! Draws the hints that wait for an unreachable replica, below the nodes that hold them.

use ringlab_core::ring::NodeId;
use yew::{Html, html};

use super::layout::Layout;
use super::scene::Scene;
use crate::charts::geometry::{Path, Point};
use crate::charts::labels::{label, width_of};
use crate::format::numbers::count;
use crate::format::text::plural;

/// The distance between diamonds, in pixels.
const PITCH: f64 = 10.0;
/// The narrowest column, in pixels, that has a pile of its own.
const PILE_WIDTH_MIN: f64 = 30.0;
/// How far below the badges the piles start, which leaves a row for a node's status.
const DROP: f64 = 32.0;

pub(super) fn draw(scene: &Scene, layout: &Layout, hints: &[(NodeId, u64)]) -> Option<Html> {
    let columns = layout.columns.as_ref().filter(|_| !hints.is_empty())?;
    let rows = if layout.outer_radius > 240.0 { 2 } else { 1 };
    if columns.pitch < PILE_WIDTH_MIN {
        let total = hints.iter().map(|(_, held)| held).sum();
        let top = (
            layout.projection.centre.0,
            columns.anchor(0).1 + DROP + PITCH,
        );
        return Some(pile(top, layout.outer_radius * 0.5, rows, total));
    }
    let piles = hints.iter().filter_map(|&(node, held)| {
        let index = scene.index_of(node)?;
        let (x, y) = columns.anchor(index);
        let drop = if scene.nodes[index].status.is_some() {
            DROP
        } else {
            DROP - PITCH
        };
        Some(pile((x, y + drop), columns.pitch * 0.8, rows, held))
    });
    Some(piles.collect())
}

/// Draws a diamond for each hint, as far as there is room, and their number.
fn pile((x, top): Point, width: f64, rows: u64, hints: u64) -> Html {
    let across = (width / PITCH).max(1.0) as u64;
    let shown = hints.min(across * rows);
    let mut diamonds = Path::default();
    for index in 0..shown {
        let (row, place) = (index / across, index % across);
        let in_row = across.min(shown - row * across);
        let x = x + (place as f64 - (in_row - 1) as f64 / 2.0) * PITCH;
        let y = top + row as f64 * PITCH;
        diamonds.line([(x - 4.0, y), (x, y - 4.0), (x + 4.0, y), (x, y + 4.0)]);
    }
    let text = Some(plural(hints, "hint", "hints")).filter(|text| width_of(text) <= width);
    let below = (x, top + shown.div_ceil(across) as f64 * PITCH + 3.0);
    html! {
        <g data-hints={hints.to_string()}>
            { diamonds.draw("o-hint") }
            { label("o-hint c-middle c-halo", below, &text.unwrap_or_else(|| count(hints))) }
        </g>
    }
}
