//! The history as a table, with the latest change first.

use ringlab_sim::internal::engine::protocol::Flow;
use yew::prelude::*;

use super::change::{Change, Pending, Placement};
use super::{Entries, result};
use crate::format::numbers::count;
use crate::ui::prose::prose;
use crate::ui::widgets::Table;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub entries: Entries,

    pub pending: Option<Pending>,
}

#[component]
pub(super) fn ChangeTable(props: &Props) -> Html {
    let entries = &props.entries;
    html! {
        <Table label="Changes">
            <thead>
                <tr>
                    <th scope="col">{ "Change" }</th>
                    <th scope="col">{ "Result" }</th>
                    for heading in ["Ideal", "hash mod n", "Fullest"] {
                        <th scope="col" class="number">{ heading }</th>
                    }
                    <th scope="col">{ "From → to: keys" }</th>
                </tr>
            </thead>
            <tbody>{ for Change::all(entries).rev().map(|change| row(change, props.pending)) }</tbody>
        </Table>
    }
}

fn row(change: Change<'_>, pending: Option<Pending>) -> Html {
    let entry = change.after;
    let summary = change.summary(change.progress(pending));
    let describe = |flows: &[Flow]| Vec::from_iter(flows.iter().map(|flow| change.describe(flow)));
    let (flows, supplied) = (
        describe(&entry.held.ring.flows),
        describe(&change.supplied()),
    );
    let pairs = flows.len() + supplied.len();
    html! {
        <tr key={entry.id}>
            <th scope="row">
                { prose(&change.label()) }
            </th>
            <td>
                <details class="history-result" open={!summary.named.is_empty()}>
                    <summary>{ &summary.headline }</summary>
                    <div>{ result::text(&summary.named, &summary.sentence) }</div>
                </details>
            </td>
            for keys in [entry.held.ideal, entry.held.modulo.received()] {
                <td class="number">{ if keys > 0 || entry.has_other_members(change.before) { count(keys) } else { "–".to_owned() } }</td>
            }
            <td class="number">{ Placement::Ring.peak(entry) }</td>
            <td>
                if pairs > 1 {
                    <details>
                        <summary>{ format!("{pairs} pairs") }</summary>
                        <p translate="no">{ flows.join("\n") }</p>
                        if !supplied.is_empty() {
                            <p class="muted">{ "Sent by the survivors:" }</p>
                            <p translate="no">{ supplied.join("\n") }</p>
                        }
                    </details>
                } else {
                    <p translate="no">{ flows.concat() + &supplied.concat() }</p>
                }
            </td>
        </tr>
    }
}
