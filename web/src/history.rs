//! The result of each action, and all of them as a picture or a table. Cluster and Live share it.

pub(crate) mod actions;
mod change;
mod chart;
mod outcome;
pub(crate) mod result;
mod ribbons;
mod table;
#[cfg(test)]
mod tests;
mod wording;

use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::HistoryEntry;
use yew::prelude::*;

use self::change::Placement;
pub(crate) use self::change::{Change, Pending, Progress};
use self::chart::Chart;
use self::table::ChangeTable;
use crate::format::numbers::count;
use crate::ui::palette::assignments;
use crate::ui::session::use_saved;

pub(crate) const TITLE: &str = "Who gave keys to whom";

/// The entries of a history, oldest first, compared by identity.
#[derive(Clone, Default)]
pub(crate) struct Entries(pub Rc<Vec<Arc<HistoryEntry>>>);

impl PartialEq for Entries {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Deref for Entries {
    type Target = [Arc<HistoryEntry>];

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

/// Returns a node's share of the ring, if the entry has few enough keys to have measured it.
pub(crate) fn ring_share(entry: &HistoryEntry, node: NodeId) -> Option<f64> {
    entry.ring_shares.get(entry.index_of(node)?).copied()
}

/// Returns the `style` attribute that colours every node of a history.
pub(crate) fn colours(entries: &[Arc<HistoryEntry>]) -> String {
    let mut slots = SortedMap::new();
    for member in entries.iter().flat_map(|entry| &entry.members) {
        slots.insert(member.id, member.slot);
    }
    assignments(slots)
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    /// The prefix of element ids.
    pub id: &'static str,
    pub entries: Entries,
    /// Whether to draw the same changes under `hash mod n` too.
    pub is_comparing: bool,
    /// The id of the selected change.
    pub selected: Option<u32>,
    pub on_select: Callback<Option<u32>>,
    #[prop_or_default]
    pub pending: Option<Pending>,
    /// What takes the place of the title.
    #[prop_or_default]
    pub title: Option<Html>,
    /// What takes the place of the picture.
    #[prop_or_default]
    pub content: Option<Html>,
    /// Further controls.
    #[prop_or_default]
    pub children: Html,
}

#[component]
pub(crate) fn History(props: &Props) -> Html {
    let Props {
        entries,
        selected,
        pending,
        on_select,
        ..
    } = props;
    let wants_table = use_saved(props.id, false);
    let has_changes = entries.len() > 1 && props.content.is_none();
    let is_table = has_changes && *wants_table;
    let chart = |placement| html! { <Chart id={props.id} entries={entries.clone()} {placement} is_named={props.is_comparing} selected={*selected} pending={*pending} {on_select} /> };
    html! {
        <section class="history" aria-label="History">
            <header>
                { props.title.clone().unwrap_or_else(|| html! { <h3>{ TITLE }</h3> }) }
                <div class="row">
                    if has_changes {
                        <button class="button small" onclick={move |_| wants_table.set(!is_table)}>{ if is_table { "Chart" } else { "Table" } }</button>
                    }
                    { props.children.clone() }
                </div>
            </header>
            if let Some(content) = &props.content {
                { content.clone() }
            } else if is_table {
                <ChangeTable entries={entries.clone()} pending={*pending} />
            } else {
                <div class="history-charts">
                    { chart(Placement::Ring) }
                    { (props.is_comparing && has_changes).then(|| chart(Placement::Modulo)) }
                </div>
            }
            { running_totals(entries, *pending).filter(|_| has_changes) }
        </section>
    }
}

/// Adds up the changes that are over, once there is more than one to add.
fn running_totals(entries: &Entries, pending: Option<Pending>) -> Option<Html> {
    let last = entries
        .iter()
        .rfind(|entry| pending.is_none_or(|it| entry.id < it.id))?;
    let totals = last.held.running_totals;
    let mut earlier = entries.iter().map(|entry| entry.held.running_totals);
    if !earlier.any(|it| it != [0; 2] && it < totals) {
        return None;
    }
    let about = if entries.iter().any(|entry| entry.is_estimate) {
        "≈"
    } else {
        ""
    };
    let [ring, modulo] =
        totals.map(|keys| html! { <strong>{ format!("{about}{}", count(keys)) }</strong> });
    Some(
        html! { <p class="history-totals">{ "Moved by all joins and removals: ring " }{ ring }{ ", hash mod n " }{ modulo }</p> },
    )
}
