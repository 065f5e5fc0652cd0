//! The sortable node table. Only the rows near the viewport are in the document.

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_sim::internal::engine::protocol::{NodeState, NodeTable};
use serde::{Deserialize, Serialize};
use web_sys::Element;
use yew::prelude::*;

use super::current::Copies;
use super::model::{Column, HEAD_HEIGHT, Order, ROW_HEIGHT, Scale, Window};
use super::row::Row;
use crate::hooks::NODE_TABLE_ID;
use crate::ui::session::use_saved;
use crate::ui::size::{self, rem, use_size};
use crate::ui::widgets::Tone;

/// Rows are rendered for at least this many pixels, so that they stay while the table is hidden.
const VIEWPORT_HEIGHT_MIN: f64 = 480.0;

/// A set of columns that fits beside the ring.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) enum Columns {
    Load,
    Layout,
}

impl Columns {
    const fn list(self, is_changed: bool, has_copies: bool) -> &'static [Column] {
        use Column::*;
        match self {
            Self::Load if has_copies && is_changed => &[Node, Status, Held, Delta, Keys, Requests],
            Self::Load if has_copies => &[Node, Status, Held, Keys, Requests],
            Self::Load if is_changed => &[Node, Status, Keys, Delta, Requests],
            Self::Load => &[Node, Status, Keys, Requests],
            Self::Layout => &[Node, Zone, Weight, VirtualNodes, Share, Bytes],
        }
    }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub table: Rc<NodeTable>,
    /// Whether the table's primaries have yet to take over.
    pub is_planned: bool,
    /// Whether its requests are those served by each replica.
    pub is_measured: bool,
    /// The status of each row.
    pub statuses: Vec<(&'static str, Tone)>,
    /// Empty if keys have one copy.
    pub copies: Vec<Copies>,
    pub columns: Columns,
}

#[component]
pub(super) fn NodeList(props: &Props) -> Html {
    let viewport = use_node_ref();
    let (_, height) = use_size(&viewport);
    let scrolled = use_state_eq(|| 0.0);
    let order = use_saved("node-order", Order::default());
    let rows = &props.table.rows;
    let has_copies = !props.copies.is_empty();
    let mut indices = order.sorted_indices(rows);
    if has_copies && order.column == Column::Delta {
        let sign = if order.descending { -1 } else { 1 };
        sorted::sort_by_key(&mut indices, |&row| {
            sign * (props.copies[row].after as i64 - props.copies[row].before as i64)
        });
    }
    let joining = indices
        .iter()
        .rposition(|&row| rows[row].state == NodeState::Joining);
    use_effect_with((joining, viewport.clone()), |(joining, viewport)| {
        if let (Some(index), Some(viewport)) = (joining, viewport.cast()) {
            reveal(&viewport, *index);
        }
    });
    let mut scale = Scale::new(&props.table);
    for (row, copies) in rows.iter().zip(&props.copies) {
        scale.keys = scale
            .keys
            .max(row.held.keys)
            .max(copies.before)
            .max(copies.fair);
    }
    let columns = props.columns.list(scale.is_changed, has_copies);
    let window = Window::new(rows.len(), *scrolled, height.max(VIEWPORT_HEIGHT_MIN));
    let onscroll = move |event: Event| {
        // Round to whole rows, so that scrolling within a row causes no render.
        let top = f64::from(event.target_unchecked_into::<Element>().scroll_top()) / size::scale();
        scrolled.set((top / ROW_HEIGHT).floor() * ROW_HEIGHT);
    };
    let visible = (window.first..window.end).map(|position| {
        let row = &rows[indices[position]];
        let status = props.statuses[indices[position]];
        html! { <Row key={row.id.0} row={row.clone()} {position} {columns} {scale} {status} copies={props.copies.get(indices[position]).copied()} is_planned={props.is_planned} /> }
    });
    html! {
        <div class="node-list" id={NODE_TABLE_ID} ref={viewport} {onscroll}>
            <table class="table" aria-label="Nodes" aria-rowcount={(rows.len() + 1).to_string()}>
                <thead>
                    <tr aria-rowindex="1">
                        { for columns.iter().map(|&column| heading(column, props, &order)) }
                        <th><span class="hidden">{ "Actions" }</span></th>
                    </tr>
                </thead>
                <tbody>
                    { spacer(window.first) }
                    { visible.collect::<Html>() }
                    { spacer(rows.len() - window.end) }
                </tbody>
            </table>
        </div>
    }
}

/// Scrolls as little as possible to show the row at `position`.
fn reveal(viewport: &Element, position: usize) {
    let pixels = |units: f64| (units * size::scale()) as i32;
    let top = pixels(position as f64 * ROW_HEIGHT);
    let least = top + pixels(HEAD_HEIGHT + ROW_HEIGHT) - viewport.client_height();
    viewport.set_scroll_top(viewport.scroll_top().clamp(least.min(top), top));
}

fn spacer(rows: usize) -> Html {
    html! { <tr style={format!("height: {}", rem(rows as f64 * ROW_HEIGHT))} aria-hidden="true" /> }
}

fn heading(column: Column, props: &Props, order: &UseStateHandle<Order>) -> Html {
    let (label, title) = match column {
        Column::Node => ("Node", "In order of joining"),
        Column::Status => ("Status", "Sort to list faulty nodes first"),
        Column::Weight => ("Weight", "Relative capacity"),
        Column::VirtualNodes => ("Virtual nodes", "Points on the ring"),
        Column::Zone => ("Zone", "Rack or data centre"),
        Column::Keys => ("Keys", "Keys owned as primary"),
        Column::Delta if props.is_planned => (
            "Planned",
            "Copies to gain or lose when the change completes",
        ),
        Column::Delta => ("Change", "Copies gained or lost in the last change"),
        Column::Bytes => ("Data", "Size of the keys owned as primary"),
        Column::Requests if props.is_measured => (
            "Requests",
            "Share of reads and writes served since the workload changed, as any replica",
        ),
        Column::Requests => ("Requests", "Share of the key set's requests, as primary"),
        Column::Share => ("Ring", "Share of the ring"),
        Column::Held => ("Copies", "Keys stored, including replicas"),
    };
    let direction = if order.descending {
        "descending"
    } else {
        "ascending"
    };
    let sort = (order.column == column).then_some(direction);
    let is_number = !matches!(column, Column::Node | Column::Status | Column::Zone);
    let order = order.clone();
    html! {
        <th scope="col" aria-sort={sort} class={classes!(is_number.then_some("number"))} {title}>
            <button class="sort" onclick={move |_| order.set(order.clicked(column))}>{ label }</button>
        </th>
    }
}
