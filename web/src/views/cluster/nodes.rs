//! The Nodes tab: the table of all nodes, or the details of the selected one.

mod add;
pub(crate) mod current;
pub mod model;
mod report;
mod row;
mod table;

use std::rc::Rc;

use ringlab_sim::internal::engine::protocol::{NodeState, WAITING_MAX};
use ringlab_sim::internal::spec::NODES_MAX;
use yew::prelude::*;

use self::add::AddNode;
use self::current::{as_it_stands, copies, is_measured, is_planned};
use self::table::{Columns, NodeList};
use super::PanelProps;
use super::faults::status;
use super::node::{BACK_ID, NodePanel};
use crate::engine::nodes::{present, row_of};
use crate::hooks::{use_dispatch, use_engine};
use crate::state::{Action, Focus, Panel};
use crate::ui::dom::{focus, has_focus_within};
use crate::ui::session::use_saved;
use crate::ui::widgets::Segments;

#[component]
pub(super) fn Nodes(props: &PanelProps) -> Html {
    let PanelProps { state, view, .. } = props;
    let columns = use_saved("node-columns", Columns::Load);
    let Some(table) = state.nodes.get() else {
        return Html::default();
    };
    let table = &Rc::new(as_it_stands(table, state));
    let options = vec![
        (Columns::Load, "Load".into()),
        (Columns::Layout, "Layout".into()),
    ];
    let setter = columns.setter();
    html! {
        <>
            <div class="nodes" hidden={view.selected().is_some()}>
                <AddNode
                    capacity={NODES_MAX.saturating_sub(present(table).count()) as u32}
                    is_full={state.waiting as usize >= WAITING_MAX}
                    newest={table.rows.last().map(|row| AttrValue::from(row.name.to_string()))}
                    refusals={state.refusals.clone()}
                >
                    <span class="muted small push nodes-hint">{ "Select a node to look inside" }</span>
                    <Segments<Columns>
                        label="Columns"
                        {options}
                        value={*columns}
                        on_change={move |columns| setter.set(columns)}
                    />
                </AddNode>
                <NodeList
                    table={table.clone()}
                    is_planned={is_planned(state)}
                    copies={copies(table, state)}
                    is_measured={is_measured(state)}
                    statuses={Vec::from_iter(table.rows.iter().map(|row| status(row, &state.frame)))}
                    columns={*columns}
                />
                { report::report(table, state) }
            </div>
            if let Some(node) = view.selected() {
                <NodePanel key={node.0} ..props.clone() />
            }
        </>
    }
}

/// Watches the selected node, deselects it once it has left, and moves the focus along with it.
#[hook]
pub(super) fn use_selection(props: &PanelProps) {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let selected = props.view.selected();
    let is_gone = selected
        .zip(props.state.nodes.get())
        .is_some_and(|(node, table)| {
            row_of(table, node).is_none_or(|row| row.state == NodeState::Removed)
        });
    use_effect_with(is_gone, move |&is_gone| {
        if is_gone {
            dispatch.dispatch(Action::Focus(Focus::Ring));
        }
    });
    let watched = selected.filter(|_| props.view.shows(Panel::Nodes));
    use_effect_with(watched, move |&node| {
        engine.watch(|watch| watch.node = node)
    });
    // A selection made on the ring leaves the focus there. A second render may come before the
    // effect, when the focused row is already hidden.
    let had_focus = *use_memo(selected, |_| has_focus_within(".cluster-side"));
    let previous = use_mut_ref(|| None);
    use_effect_with(selected, move |_| {
        match (previous.replace(selected), selected) {
            (_, Some(_)) if had_focus => focus(BACK_ID),
            (Some(node), None) if had_focus => focus(&row::button_id(node)),
            _ => {}
        }
    });
}
