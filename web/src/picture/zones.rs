//! Outlines the nodes of each zone, which stand side by side.

use ringlab_core::internal::sorted;
use yew::{Html, html};

use super::layout::Columns;
use super::scene::{Presence, Scene};
use crate::charts::geometry::rect;
use crate::charts::labels::{label, shorten, width_of};

/// The column of a node that has a zone.
struct Column<'a> {
    x: f64,
    zone: &'a str,
    is_partitioned: bool,
}

pub(super) fn draw(scene: &Scene, columns: &Columns) -> Html {
    let zoned = scene.nodes.iter().zip(&columns.xs);
    let zoned = zoned.filter_map(|(node, &x)| {
        Some(Column {
            x,
            zone: node.zone.as_deref()?,
            is_partitioned: node.presence == Presence::Partitioned,
        })
    });
    let mut nodes: Vec<_> = zoned.collect();
    sorted::sort_by(&mut nodes, |one, other| one.x.total_cmp(&other.x));
    let top = columns.top - 18.0;
    let share_box = |one: &Column<'_>, other: &Column<'_>| {
        one.zone == other.zone && one.is_partitioned == other.is_partitioned
    };
    let groups = nodes.chunk_by(share_box).map(|group| {
        let (zone, width) = (group[0].zone, columns.pitch * group.len() as f64);
        let left = group[0].x - columns.pitch / 2.0;
        let name = Some(format!("zone {zone}")).filter(|name| width_of(name) * 0.92 <= width);
        html! {
            <g data-zone={zone.to_owned()}>
                { rect("o-zone", (left + 0.5, top), width - 1.0, columns.baseline - top + 30.0) }
                { label("o-small c-strong c-middle", (left + width / 2.0, top + 8.0), &name.unwrap_or_else(|| shorten(zone, width))) }
            </g>
        }
    });
    html! { <g data-layer="zones">{ for groups }</g> }
}
