//! The figures below the node table: what the last change cost besides the keys that its result
//! counts, or else the balance.

use ringlab_core::keyspace::Imbalance;
use ringlab_sim::internal::engine::protocol::{ChangeReport, NodeTable};
use yew::prelude::*;

use super::current::is_measured;
use crate::engine::nodes::present;
use crate::engine::state::EngineState;
use crate::format::numbers::{bytes, count, percent, percent_of};
use crate::format::text::plural;
use crate::history::actions::describe;
use crate::ui::widgets::Stat;
use crate::views::cluster::summary::change::{extra_traffic, latest};

/// With more nodes than this, the report starts collapsed to leave room for the table.
const EXPANDED_NODES_MAX: usize = 12;

pub(super) fn report(table: &NodeTable, state: &EngineState) -> Html {
    let change = latest(state);
    let change = change.as_ref();
    let nodes = present(table).count();
    let virtual_nodes = present(table).map(|row| u64::from(row.virtual_nodes)).sum();
    let totals = [
        plural(nodes as u64, "node", "nodes"),
        plural(virtual_nodes, "virtual node", "virtual nodes"),
    ];
    html! {
        <details class="node-report" open={nodes <= EXPANDED_NODES_MAX}>
            <summary>
                <strong>{ change.map_or_else(|| "Balance".to_owned(), |change| describe(&change.action)) }</strong>
                if change.is_some_and(|change| change.ended.is_none()) { { " " }<small class="badge neutral">{ "planned" }</small> }
                <span>{ totals.join(" · ") }</span>
            </summary>
            { change.map_or_else(|| balance(table), |change| cost(change, is_measured(state).then_some(&table.requests))) }
        </details>
    }
}

fn balance(table: &NodeTable) -> Html {
    let held = Imbalance::of(present(table).map(|row| (row.held.keys, row.weight)));
    html! {
        <dl class="stats">
            { busiest(&table.requests, None) }
            <Stat label="Keys per node vary by" value={percent(held.coefficient_of_variation)} note="standard deviation" />
            <Stat label="Data" value={bytes(table.total.bytes)} note="one copy of each key" />
        </dl>
    }
}

fn busiest(requests: &Imbalance, before: Option<&Imbalance>) -> Html {
    let mut note = "its share of requests".to_owned();
    note.extend(before.map(|before| format!(", was {:.2}×", before.max_over_mean)));
    html! { <Stat label="Busiest node" value={format!("{:.2}×", requests.max_over_mean)} {note} /> }
}

/// `measured` is the imbalance of the actual traffic, if that ignores the key set's request counts.
fn cost(change: &ChangeReport, measured: Option<&Imbalance>) -> Html {
    let transferred = match change.ended {
        Some(_) => "Data transferred",
        None => "Data to transfer",
    };
    let (requests_before, requests_after) = &change.requests;
    html! {
        <>
            <dl class="stats">
                <Stat label={transferred} value={bytes(change.to_copy.bytes)} />
                if change.rerouted.keys > 0 {
                    <Stat label="Copies promoted" value={count(change.rerouted.keys)} note="to primary, in place" />
                }
                if let Some(measured) = measured {
                    { busiest(measured, None) }
                } else {
                    <Stat label="Requests rerouted" value={percent_of(change.moved.requests, change.total.requests)} note="to a new primary" />
                    { busiest(requests_after, Some(requests_before)) }
                }
            </dl>
            if let Some(note) = extra_traffic(change) {
                <p class="muted small">{ note }</p>
            }
        </>
    }
}
