//! What the changes so far have moved: the result of one, and all of them as a picture or a table.

mod change;
mod chart;
mod past;
mod result;
mod ribbons;
mod table;

use std::sync::Arc;

use ringlab_sim::engine::protocol::HistoryEntry;
use yew::prelude::*;

pub(super) use self::change::Change;
use self::change::Placement;
use self::chart::Chart;
pub(super) use self::past::use_past_change;
use self::table::ChangeTable;
use super::PanelProps;
use super::headline::{activity, needs_attention};
use super::inside::use_mechanism;
use crate::engine::state::Section;
use crate::hooks::use_engine;
use crate::mechanisms::Mechanism;
use crate::ui::widgets::Segments;

const TITLE: &str = "Who gave keys to whom";

type Entries = Section<Vec<Arc<HistoryEntry>>>;

#[component]
pub(super) fn History(panel: &PanelProps) -> Html {
    let PanelProps { state, view, .. } = panel;
    let mut offered = Vec::from_iter(view.selected().into_iter().flat_map(Mechanism::of_node));
    offered.extend(
        state
            .frame
            .followed
            .is_some()
            .then_some(Mechanism::Versions),
    );
    let (menu, mechanism) = use_mechanism(panel, &offered, TITLE);
    let engine = use_engine();
    // `None` stands for the table, which has both placements.
    let placement = use_state_eq(|| Some(Placement::Ring));
    let options = vec![
        (Some(Placement::Ring), "Ring".into()),
        (Some(Placement::Modulo), "hash mod n".into()),
        (None, "Table".into()),
    ];
    let entries = state.entries();
    let latest = entries.iter().rfind(|entry| !entry.is_fault());
    let pending = latest
        .filter(|_| state.transfer.is_some())
        .map(|entry| entry.id);
    let shown = Change::find(entries, view.past_change).or_else(|| Change::last(entries));
    let notice = needs_attention(state)
        .then(|| activity(state, &engine))
        .flatten();
    let setter = placement.setter();
    html! {
        <>
            { result::draw(shown, pending, notice) }
            <section class="history" aria-label="History">
                <header>
                    if offered.is_empty() {
                        <h3>{ TITLE }</h3>
                    } else {
                        { menu }
                    }
                    if shown.is_some() && mechanism.is_none() {
                        <Segments<Option<Placement>> label="Show the history for" {options} value={*placement} on_change={move |next| setter.set(next)} />
                    }
                </header>
                if let Some(mechanism) = mechanism {
                    { mechanism }
                } else if let Some(placement) = shown.map_or(Some(Placement::Ring), |_| *placement) {
                    <Chart entries={state.layouts.clone()} {placement} selected={view.past_change} {pending} />
                } else {
                    <ChangeTable entries={state.layouts.clone()} {pending} />
                }
            </section>
        </>
    }
}
