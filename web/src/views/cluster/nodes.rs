//! The nodes panel. Its table is virtualized: only rows near the viewport are in the document.

pub mod add;
pub mod model;
pub mod row;
pub mod text;

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{NodeRow as Row, NodeState, NodeTable};
use ringlab_sim::spec::NODES_MAX;
use web_sys::{Element, Event, FocusEvent, MouseEvent};
use yew::{
    AttrValue, Callback, Html, NodeRef, Properties, classes, component, hook, html,
    use_effect_with, use_memo, use_mut_ref, use_node_ref, use_state, use_state_eq,
};

use self::add::AddNode;
use self::model::{Column, HEAD_HEIGHT, Order, ROW_HEIGHT, Scale, Window, present};
use self::row::NodeRow;
use crate::engine::state::{PendingEdits, Refusals, Section};
use crate::hooks::{use_deferred, use_dispatch, use_size};
use crate::ui::palette::ColourScheme;
use crate::ui::state::Action;
use crate::views::cluster::faults::model::{Replaceable, is_replaceable};

/// The element id of the table's scroll container, which is the target of the skip link.
pub const TABLE_ID: &str = "node-table";

/// The column order. The effects of a change come first so that narrow screens show them;
/// configuration comes last.
const COLUMNS: [Column; 10] = [
    Column::Node,
    Column::Keys,
    Column::Delta,
    Column::Requests,
    Column::Bytes,
    Column::Share,
    Column::Held,
    Column::Weight,
    Column::VirtualNodes,
    Column::Zone,
];

/// Properties of [`Nodes`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The sort order of the node table.
    pub order: Order,
    /// The selected node.
    pub selected: Option<NodeId>,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// Whether the queue of layout changes is full.
    pub is_full: bool,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders the node table and the forms for adding nodes.
#[component]
pub fn Nodes(props: &Props) -> Html {
    let current = props.nodes.get().map_or(0, |table| present(table).count());
    let deferred = use_deferred(&props.nodes);
    let is_deferred = deferred != props.nodes;
    let totals = props.nodes.get().map(|table| {
        let current = table
            .rows
            .iter()
            .filter(|row| row.state != NodeState::Removed);
        let virtual_nodes = current
            .clone()
            .map(|row| u64::from(row.virtual_nodes))
            .sum();
        text::summary(current.count() as u64, virtual_nodes)
    });
    html! {
        <section class="panel nodes" aria-labelledby="nodes-title">
            <header class="panel-header">
                <h2 id="nodes-title">{ text::TITLE }</h2>
                <AddNode
                    capacity={NODES_MAX.saturating_sub(current) as u32}
                    is_full={props.is_full}
                    newest={newest(props)}
                    refusals={props.refusals.clone()}
                />
            </header>
            <div class="table-room" aria-busy={is_deferred.to_string()}>
                <Table nodes={deferred} ..props.clone() />
            </div>
            <footer class="panel-footer">
                <span>{ totals.unwrap_or_default() }</span>
                <span>{ text::LEGEND }</span>
            </footer>
        </section>
    }
}

#[component]
fn Table(props: &Props) -> Html {
    let viewport = use_node_ref();
    let (width, height) = use_size(&viewport);
    let scrolled = use_state_eq(|| 0.0_f64);
    let (viewport_ref, current) = (viewport.clone(), use_mut_ref(Vec::<NodeId>::new));
    // Incremented when a field loses focus, to trigger any sorting that was postponed.
    let blur_count = use_state(|| 0_u32);
    let inputs = (props.nodes.clone(), props.order, *blur_count);
    let layout = use_memo(inputs, |(nodes, order, _)| {
        let table = nodes.get()?;
        let mut indices = order.sorted_indices(&table.rows);
        let id = |row: &usize| table.rows[*row].id;
        let mut current = current.borrow_mut();
        if viewport_ref
            .cast::<Element>()
            .as_ref()
            .is_some_and(has_active_input)
        {
            // Keep the order while the user types. Moving the row would drop the focus, and further
            // keystrokes would trigger shortcuts.
            let previous_index =
                |row: &usize| current.iter().position(|previous| *previous == id(row));
            indices.sort_by_cached_key(|row| previous_index(row).unwrap_or(usize::MAX));
        }
        *current = indices.iter().map(id).collect();
        Some(TableLayout {
            indices,
            scale: Scale::new(table),
            down: Rc::new(Replaceable::new(table)),
        })
    });
    let overflow = use_state_eq(Overflow::default);
    let onscroll = {
        let (viewport, scrolled, overflow) = (viewport.clone(), scrolled.clone(), overflow.clone());
        Callback::from(move |_: Event| {
            if let Some(viewport) = viewport.cast::<Element>() {
                // Round to whole rows, so that scrolling within a row causes no render.
                scrolled.set((f64::from(viewport.scroll_top()) / ROW_HEIGHT).floor() * ROW_HEIGHT);
                overflow.set(Overflow::measure(&viewport));
            }
        })
    };
    let onfocusout = Callback::from(move |_: FocusEvent| blur_count.set(*blur_count + 1));
    use_scroll_to_joining(props, &viewport, height);
    let rows = layout
        .as_ref()
        .as_ref()
        .map_or(0, |layout| layout.indices.len());
    let (measured, on_resize) = (viewport.clone(), overflow.clone());
    use_effect_with(width as u32, move |_| {
        if let Some(viewport) = measured.cast::<Element>() {
            on_resize.set(Overflow::measure(&viewport));
        }
    });
    // New rows have not been laid out yet, so compute the overflow instead of measuring it.
    let (on_rows_change, top) = (overflow.clone(), *scrolled);
    use_effect_with((height as u32, rows), move |_| {
        on_rows_change.set(Overflow {
            below: HEAD_HEIGHT + rows as f64 * ROW_HEIGHT - top - height > 1.0,
            ..*on_rows_change
        });
    });
    let class = classes!(
        "table-frame",
        overflow.below.then_some("more-below"),
        overflow.right.then_some("more-right"),
    );
    let editing = viewport.cast::<Element>().as_ref().and_then(edited_node);
    html! {
        <div class={class}>
            <div class="table-box" ref={viewport} {onscroll} {onfocusout} id={TABLE_ID} tabindex="-1">
                if let (Some(table), Some(layout)) = (props.nodes.get(), &*layout) {
                    { visible_table(props, table, layout, Window::new(rows, *scrolled, height), editing) }
                }
            </div>
        </div>
    }
}

/// Returns the name of the most recently added node.
fn newest(props: &Props) -> Option<AttrValue> {
    let last = props.nodes.get()?.rows.last()?;
    Some(last.name.to_string().into())
}

/// Scrolls a node's row into view when it starts joining.
#[hook]
fn use_scroll_to_joining(props: &Props, viewport: &NodeRef, height: f64) {
    let joining = props.nodes.get().and_then(|table| {
        let last = table.rows.last()?;
        (last.state == NodeState::Joining).then_some(last.id)
    });
    let (table, order, viewport) = (props.nodes.clone(), props.order, viewport.clone());
    use_effect_with(joining, move |joining| {
        let index = joining.zip(table.get()).and_then(|(node, table)| {
            let indices = order.sorted_indices(&table.rows);
            indices.iter().position(|&row| table.rows[row].id == node)
        });
        // Do not scroll while the user types.
        let viewport = viewport
            .cast::<Element>()
            .filter(|viewport| !has_active_input(viewport));
        if let (Some(index), Some(viewport)) = (index, viewport) {
            let top = index as f64 * ROW_HEIGHT;
            let min_scroll = HEAD_HEIGHT + top + ROW_HEIGHT - height;
            let now = f64::from(viewport.scroll_top());
            viewport.set_scroll_top(now.clamp(min_scroll.min(top), top) as i32);
        }
    });
}

/// Returns whether an input in `table` is the active element, even if the window is inactive.
fn has_active_input(table: &Element) -> bool {
    let active = table
        .owner_document()
        .and_then(|page| page.active_element());
    active.is_some_and(|active| active.tag_name() == "INPUT" && table.contains(Some(&active)))
}

/// Returns the node whose row is being edited.
fn edited_node(table: &Element) -> Option<NodeId> {
    let active = table.owner_document()?.active_element()?;
    // A field's element id ends with the node id.
    let id = active.id();
    let (_, node) = id.rsplit_once('-').filter(|_| has_active_input(table))?;
    node.parse().ok().map(NodeId)
}

/// Memoized data shared by all rows.
struct TableLayout {
    indices: Vec<usize>,
    scale: Scale,
    down: Rc<Replaceable>,
}

/// The directions in which the table extends beyond the viewport.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Overflow {
    below: bool,
    right: bool,
}

impl Overflow {
    fn measure(viewport: &Element) -> Self {
        let below = viewport.scroll_height() - viewport.client_height() - viewport.scroll_top();
        let right = viewport.scroll_width() - viewport.client_width() - viewport.scroll_left();
        Self {
            below: below > 1,
            right: right > 1,
        }
    }
}

fn visible_table(
    props: &Props,
    table: &NodeTable,
    layout: &TableLayout,
    window: Window,
    editing: Option<NodeId>,
) -> Html {
    let TableLayout {
        indices,
        scale,
        down,
    } = layout;
    let spacer = |rows: usize| {
        let style = format!("height: {}px", rows as f64 * ROW_HEIGHT);
        html! { <tr class="space" {style} aria-hidden="true" /> }
    };
    let drawn = drawn_rows(table, indices, window, editing);
    let end = drawn.last().map_or(0, |(_, index, _)| index + 1);
    html! {
        <table class="node-table" aria-rowcount={(indices.len() + 1).to_string()}>
            <caption class="hidden">{ text::TITLE }</caption>
            <Headings order={props.order} />
            <tbody>
                for (skipped, index, row) in drawn {
                    <key={row.id.0}>
                        if skipped > 0 {
                            { spacer(skipped) }
                        }
                        <NodeRow
                            row={row.clone()}
                            aria_index={index + 2}
                            scale={*scale}
                            down={is_replaceable(row).then(|| down.clone())}
                            scheme={props.scheme}
                            is_selected={props.selected == Some(row.id)}
                            pending={props.pending.clone()}
                            refusals={props.refusals.clone()}
                        />
                    </>
                }
                { spacer(indices.len() - end) }
            </tbody>
        </table>
    }
}

/// Returns the rows in `window` plus the row being edited, each as (number of rows skipped before
/// it, position, row).
fn drawn_rows<'a>(
    table: &'a NodeTable,
    indices: &[usize],
    window: Window,
    editing: Option<NodeId>,
) -> Vec<(usize, usize, &'a Row)> {
    let rows = indices.iter().map(|&row| &table.rows[row]).enumerate();
    let is_drawn = |(index, row): &(usize, &Row)| {
        (window.first..window.end).contains(index) || editing == Some(row.id)
    };
    let mut next = 0;
    let drawn = rows.filter(is_drawn).map(|(index, row)| {
        let skipped = index - std::mem::replace(&mut next, index + 1);
        (skipped, index, row)
    });
    drawn.collect()
}

#[derive(PartialEq, Properties)]
struct HeadingsProps {
    order: Order,
}

#[component]
fn Headings(props: &HeadingsProps) -> Html {
    let dispatch = use_dispatch();
    html! {
        <thead>
            <tr aria-rowindex="1">
                for column in COLUMNS {
                    { heading(column, props.order, &dispatch) }
                }
                <th class="remove"><span class="hidden">{ text::REMOVE }</span></th>
            </tr>
        </thead>
    }
}

fn heading(column: Column, order: Order, dispatch: &crate::hooks::Dispatch) -> Html {
    let dispatch = dispatch.clone();
    let onclick = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::SortBy(column)));
    let (sort, glyph) = match (order.column == column, order.descending) {
        (false, _) => (None, ""),
        (true, false) => (Some("ascending"), "↑"),
        (true, true) => (Some("descending"), "↓"),
    };
    let is_text = matches!(column, Column::Node | Column::Zone);
    let class = classes!(
        format!("column-{}", column as u8),
        (!is_text).then_some("number")
    );
    html! {
        <th scope="col" aria-sort={sort} {class} title={text::column_note(column)}>
            <button class="heading" {onclick}>
                { text::column(column) }
                <span class="heading-glyph" aria-hidden="true">{ glyph }</span>
            </button>
        </th>
    }
}
