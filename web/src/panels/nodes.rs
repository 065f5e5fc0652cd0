//! The nodes panel. Its table is virtualized: only rows near the viewport are in the document.

pub mod add;
pub mod model;
pub mod row;
pub mod text;

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{NodeRow as Row, NodeState, NodeTable};
use ringlab_sim::engine::spec::NODES_MAX;
use web_sys::{Element, Event, FocusEvent, MouseEvent};
use yew::{
    AttrValue, Callback, Html, NodeRef, Properties, classes, component, hook, html,
    use_effect_with, use_memo, use_mut_ref, use_node_ref, use_state, use_state_eq,
};

use self::add::AddNode;
use self::model::{Column, HEAD_HEIGHT, Order, ROW_HEIGHT, Scale, Window, present};
use self::row::NodeRow;
use crate::engine::state::{Refusals, Section, Wanted};
use crate::hooks::{use_dispatch, use_late, use_size};
use crate::panels::faults::model::{Down, is_replaceable};
use crate::ui::palette::Look;
use crate::ui::state::Action;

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
    pub look: Look,
    /// Whether the queue of layout changes is full.
    pub is_full: bool,
    /// Edits that the engine has not applied yet.
    pub wanted: Wanted,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders the node table and the forms for adding nodes.
#[component]
pub fn Nodes(props: &Props) -> Html {
    let standing = props.nodes.get().map_or(0, |table| present(table).count());
    let late = use_late(&props.nodes);
    let is_late = late != props.nodes;
    let totals = props.nodes.get().map(|table| {
        let standing = table
            .rows
            .iter()
            .filter(|row| row.state != NodeState::Removed);
        let points = standing
            .clone()
            .map(|row| u64::from(row.virtual_nodes))
            .sum();
        text::summary(standing.count() as u64, points)
    });
    html! {
        <section class="panel nodes" aria-labelledby="nodes-title">
            <header class="panel-header">
                <h2 id="nodes-title">{ text::TITLE }</h2>
                <AddNode
                    room={NODES_MAX.saturating_sub(standing) as u32}
                    is_full={props.is_full}
                    newest={newest(props)}
                    refusals={props.refusals.clone()}
                />
            </header>
            <div class="table-room" aria-busy={is_late.to_string()}>
                <Table nodes={late} ..props.clone() />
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
    let sight = use_node_ref();
    let (width, height) = use_size(&sight);
    let scrolled = use_state_eq(|| 0.0_f64);
    let (typed_in, standing) = (sight.clone(), use_mut_ref(Vec::<NodeId>::new));
    // Incremented when a field loses focus, to trigger any sorting that was postponed.
    let fields_left = use_state(|| 0_u32);
    let wish = (props.nodes.clone(), props.order, *fields_left);
    let prepared = use_memo(wish, |(nodes, order, _)| {
        let table = nodes.get()?;
        let mut places = order.places(&table.rows);
        let id = |row: &usize| table.rows[*row].id;
        let mut standing = standing.borrow_mut();
        if typed_in.cast::<Element>().as_ref().is_some_and(is_typed_in) {
            // Keep the order while the user types. Moving the row would drop the focus, and further
            // keystrokes would trigger shortcuts.
            let place = |row: &usize| standing.iter().position(|stands| *stands == id(row));
            places.sort_by_cached_key(|row| place(row).unwrap_or(usize::MAX));
        }
        *standing = places.iter().map(id).collect();
        Some(Prepared {
            places,
            scale: Scale::of(table),
            down: Rc::new(Down::of(table)),
        })
    });
    let edges = use_state_eq(Edges::default);
    let onscroll = {
        let (sight, scrolled, edges) = (sight.clone(), scrolled.clone(), edges.clone());
        Callback::from(move |_: Event| {
            if let Some(sight) = sight.cast::<Element>() {
                // Round to whole rows, so that scrolling within a row causes no render.
                scrolled.set((f64::from(sight.scroll_top()) / ROW_HEIGHT).floor() * ROW_HEIGHT);
                edges.set(Edges::of(&sight));
            }
        })
    };
    let onfocusout = Callback::from(move |_: FocusEvent| fields_left.set(*fields_left + 1));
    use_newcomers(props, &sight, height);
    let rows = prepared
        .as_ref()
        .as_ref()
        .map_or(0, |prepared| prepared.places.len());
    let (seen, laid) = (sight.clone(), edges.clone());
    use_effect_with(width as u32, move |_| {
        if let Some(sight) = seen.cast::<Element>() {
            laid.set(Edges::of(&sight));
        }
    });
    // New rows have not been laid out yet, so compute the overflow instead of measuring it.
    let (counted, top) = (edges.clone(), *scrolled);
    use_effect_with((height as u32, rows), move |_| {
        counted.set(Edges {
            below: HEAD_HEIGHT + rows as f64 * ROW_HEIGHT - top - height > 1.0,
            ..*counted
        });
    });
    let more = classes!(
        "table-frame",
        edges.below.then_some("more-below"),
        edges.right.then_some("more-right"),
    );
    let typed = sight.cast::<Element>().as_ref().and_then(typed_row);
    html! {
        <div class={more}>
            <div class="table-box" ref={sight} {onscroll} {onfocusout} id={TABLE_ID} tabindex="-1">
                if let (Some(table), Some(prepared)) = (props.nodes.get(), &*prepared) {
                    { rows_in_sight(props, table, prepared, Window::of(rows, *scrolled, height), typed) }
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
fn use_newcomers(props: &Props, sight: &NodeRef, height: f64) {
    let joining = props.nodes.get().and_then(|table| {
        let last = table.rows.last()?;
        (last.state == NodeState::Joining).then_some(last.id)
    });
    let (table, order, sight) = (props.nodes.clone(), props.order, sight.clone());
    use_effect_with(joining, move |joining| {
        let place = joining.zip(table.get()).and_then(|(node, table)| {
            let places = order.places(&table.rows);
            places.iter().position(|&row| table.rows[row].id == node)
        });
        // Do not scroll while the user types.
        let sight = sight.cast::<Element>().filter(|sight| !is_typed_in(sight));
        if let (Some(place), Some(sight)) = (place, sight) {
            let top = place as f64 * ROW_HEIGHT;
            let least = HEAD_HEIGHT + top + ROW_HEIGHT - height;
            let now = f64::from(sight.scroll_top());
            sight.set_scroll_top(now.clamp(least.min(top), top) as i32);
        }
    });
}

/// Returns whether an input in `table` is the active element, even if the window is inactive.
fn is_typed_in(table: &Element) -> bool {
    let active = table
        .owner_document()
        .and_then(|page| page.active_element());
    active.is_some_and(|active| active.tag_name() == "INPUT" && table.contains(Some(&active)))
}

/// Returns the node whose row is being edited.
fn typed_row(table: &Element) -> Option<NodeId> {
    let active = table.owner_document()?.active_element()?;
    // A field's element id ends with the node id.
    let id = active.id();
    let (_, node) = id.rsplit_once('-').filter(|_| is_typed_in(table))?;
    node.parse().ok().map(NodeId)
}

/// Memoized data shared by all rows.
struct Prepared {
    places: Vec<usize>,
    scale: Scale,
    down: Rc<Down>,
}

/// The directions in which the table extends beyond the viewport.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Edges {
    below: bool,
    right: bool,
}

impl Edges {
    fn of(sight: &Element) -> Self {
        let below = sight.scroll_height() - sight.client_height() - sight.scroll_top();
        let right = sight.scroll_width() - sight.client_width() - sight.scroll_left();
        Self {
            below: below > 1,
            right: right > 1,
        }
    }
}

fn rows_in_sight(
    props: &Props,
    table: &NodeTable,
    prepared: &Prepared,
    window: Window,
    typed: Option<NodeId>,
) -> Html {
    let Prepared {
        places,
        scale,
        down,
    } = prepared;
    let space = |rows: usize| {
        let style = format!("height: {}px", rows as f64 * ROW_HEIGHT);
        html! { <tr class="space" {style} aria-hidden="true" /> }
    };
    let drawn = drawn_rows(table, places, window, typed);
    let end = drawn.last().map_or(0, |(_, place, _)| place + 1);
    html! {
        <table class="node-table" aria-rowcount={(places.len() + 1).to_string()}>
            <caption class="hidden">{ text::TITLE }</caption>
            <Headings order={props.order} />
            <tbody>
                for (left_out, place, row) in drawn {
                    <key={row.id.0}>
                        if left_out > 0 {
                            { space(left_out) }
                        }
                        <NodeRow
                            row={row.clone()}
                            place={place + 2}
                            scale={*scale}
                            down={is_replaceable(row).then(|| down.clone())}
                            look={props.look}
                            is_selected={props.selected == Some(row.id)}
                            wanted={props.wanted.clone()}
                            refusals={props.refusals.clone()}
                        />
                    </>
                }
                { space(places.len() - end) }
            </tbody>
        </table>
    }
}

/// Returns the rows in `window` plus the row being edited, each as (number of rows skipped before
/// it, position, row).
fn drawn_rows<'a>(
    table: &'a NodeTable,
    places: &[usize],
    window: Window,
    typed: Option<NodeId>,
) -> Vec<(usize, usize, &'a Row)> {
    let rows = places.iter().map(|&row| &table.rows[row]).enumerate();
    let is_drawn = |(place, row): &(usize, &Row)| {
        (window.first..window.end).contains(place) || typed == Some(row.id)
    };
    let mut next = 0;
    let drawn = rows.filter(is_drawn).map(|(place, row)| {
        let left_out = place - std::mem::replace(&mut next, place + 1);
        (left_out, place, row)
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
