//! The figures below the node table: the cost of the last change, or else the balance.

use ringlab_core::keyspace::Imbalance;
use ringlab_sim::engine::protocol::{ChangeReport, NodeTable};
use yew::prelude::*;

use super::current::is_measured;
use crate::engine::nodes::present;
use crate::engine::state::EngineState;
use crate::format::numbers::{bytes, count, percent, percent_of};
use crate::format::text::plural;
use crate::history::Change;
use crate::history::actions::describe;
use crate::ui::widgets::{Stat, Tone};
use crate::views::cluster::summary::change::{extra_traffic, latest};

/// With more nodes than this, the report starts collapsed to leave room for the table.
const EXPANDED_NODES_MAX: usize = 12;

pub(super) fn report(table: &NodeTable, state: &EngineState) -> Html {
    let change = latest(state);
    let change = change.as_ref();
    let peaks = Change::last_of_layout(state.entries()).and_then(Change::peaks);
    let nodes = present(table).count();
    let virtual_nodes = present(table).map(|row| u64::from(row.virtual_nodes)).sum();
    let totals = [
        plural(nodes as u64, "node", "nodes"),
        plural(virtual_nodes, "virtual node", "virtual nodes"),
    ];
    html! {
        <details class="node-report" open={nodes <= EXPANDED_NODES_MAX}>
            <summary>
                <strong>{ change.map_or_else(|| "Balance".to_owned(), |change| describe(&change.deed)) }</strong>
                if change.is_some_and(|change| change.ended.is_none()) { { " " }<small class="badge neutral">{ "planned" }</small> }
                <span>{ totals.join(" · ") }</span>
            </summary>
            { change.map_or_else(|| balance(table), |change| cost(change, peaks, is_measured(state).then_some(&table.requests))) }
        </details>
    }
}

fn balance(table: &NodeTable) -> Html {
    let held = Imbalance::of(present(table).map(|row| (row.held.keys, row.weight)));
    html! {
        <dl class="stats">
            <Stat label="Peak requests" value={format!("{:.2}×", table.requests.max_over_mean)} note="fair share" />
            <Stat label="Key spread" value={percent(held.coefficient_of_variation)} note="std dev / mean" />
            <Stat label="Data" value={bytes(table.total.bytes)} note="before replication" />
        </dl>
    }
}

/// `measured` is the imbalance of the actual traffic, if that ignores the key set's request counts.
fn cost(change: &ChangeReport, peaks: Option<(f64, f64)>, measured: Option<&Imbalance>) -> Html {
    let peak = |label: &'static str, (before, after): (f64, f64)| {
        html! {
            <Stat {label} value={format!("{after:.2}×")} note={format!("was {before:.2}×")} />
        }
    };
    let traffic = match measured {
        Some(_) => "keys".to_owned(),
        None => format!(
            "keys, {} of requests",
            percent_of(change.moved.requests, change.total.requests)
        ),
    };
    html! {
        <>
            <dl class="stats">
                <Stat label={if change.ended.is_some() { "Copies transferred" } else { "Copies to transfer" }} value={count(change.to_copy.keys)} note={bytes(change.to_copy.bytes)} />
                <Stat label="Change primary" value={count(change.moved.keys)} note={traffic} />
                <Stat label="Rerouted" value={count(change.rerouted.keys)} note="had a copy" />
                if change.lost.keys > 0 {
                    <Stat label="Lost" value={count(change.lost.keys)} note="no copy left" tone={Tone::Bad} />
                }
                { peaks.map(|peaks| peak("Fullest node", peaks)) }
                if let Some(measured) = measured {
                    <Stat label="Peak requests" value={format!("{:.2}×", measured.max_over_mean)} note="measured" />
                } else {
                    { peak("Peak requests", (change.requests.0.max_over_mean, change.requests.1.max_over_mean)) }
                }
            </dl>
            if let Some(note) = extra_traffic(change) {
                <p class="muted small">{ note }</p>
            }
        </>
    }
}
