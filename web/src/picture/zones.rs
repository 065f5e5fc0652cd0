//! Outlines the nodes of each zone, which stand side by side.

use ringlab_core::internal::sorted;
use yew::{Html, html};

use super::layout::Columns;
use super::scene::{Presence, Scene};
use crate::charts::geometry::rect;
use crate::charts::labels::{label, shorten, width_of};

pub(super) fn draw(scene: &Scene, columns: &Columns) -> Html {
    let zoned = scene.nodes.iter().zip(&columns.xs);
    let zoned = zoned.filter_map(|(node, &x)| {
        Some((
            x,
            (
                node.zone.as_deref()?,
                node.presence == Presence::Partitioned,
            ),
        ))
    });
    let mut nodes: Vec<_> = zoned.collect();
    sorted::sort_by(&mut nodes, |one, other| one.0.total_cmp(&other.0));
    let top = columns.top - 18.0;
    let groups = nodes.chunk_by(|one, other| one.1 == other.1).map(|group| {
        let (zone, width) = (group[0].1.0, columns.pitch * group.len() as f64);
        let left = group[0].0 - columns.pitch / 2.0;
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
