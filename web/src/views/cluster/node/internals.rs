//! What a node holds and believes: its view of its peers, hints, Merkle trees, log and SSTables.

use ringlab_core::internal::sorted;
use ringlab_sim::internal::engine::protocol::{Health, NodeTable};
use ringlab_sim::internal::lab::protocol::{LogLine, NodeDetails, StorageDetails};
use serde::{Deserialize, Serialize};
use yew::prelude::*;

use crate::engine::nodes::{name_of, row_of};
use crate::engine::state::EngineState;
use crate::format::numbers::{bytes, count};
use crate::format::text::{key, plural};
use crate::hooks::use_engine;
use crate::ui::session::use_saved;
use crate::ui::widgets::{Stat, Table, Tabs, Tone};
use crate::views::cluster::PanelProps;
use crate::views::cluster::playback::time;

const PEERS_SHOWN_MAX: usize = 48;

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
enum Tab {
    Peers,
    Hints,
    Merkle,
    Log,
    Storage,
    Events,
}

#[component]
pub(super) fn Internals(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let engine = use_engine();
    let tab = use_saved("node-tab", Tab::Peers);
    // Comparing Merkle trees reads every record, so it runs only while its tab is open.
    use_effect_with(*tab == Tab::Merkle, move |&is_open| {
        engine.watch(|watch| watch.merkle = is_open);
        move || engine.watch(|watch| watch.merkle = false)
    });
    let node = state
        .frame
        .node
        .as_ref()
        .filter(|details| Some(details.node) == view.selected());
    let content = node.zip(state.nodes.get()).map(|(node, table)| match *tab {
        Tab::Peers => peers(node, table, state),
        Tab::Hints => hints(node, state),
        Tab::Merkle => merkle(node, state),
        Tab::Log => lines(
            "Write-ahead log",
            "Nothing has been written yet.",
            &node.log,
        ),
        Tab::Storage => storage(&node.storage),
        Tab::Events => lines("Events", "Nothing has happened yet.", &node.events),
    });
    let options = vec![
        (Tab::Peers, "Peers".into()),
        (Tab::Hints, "Hints".into()),
        (Tab::Merkle, "Merkle".into()),
        (Tab::Log, "Log".into()),
        (Tab::Storage, "SSTables".into()),
        (Tab::Events, "Events".into()),
    ];
    let value = *tab;
    html! {
        <Tabs<Tab> id="node-internals" label="Inside the node" {options} {value} on_change={move |next| tab.set(next)}>
            { content.unwrap_or_default() }
        </Tabs<Tab>>
    }
}

fn peers(node: &NodeDetails, table: &NodeTable, state: &EngineState) -> Html {
    // The coordinator gossips too, but it is not one of the nodes that the user sees.
    let is_listed = |peer| row_of(table, peer).is_some();
    let votes = |health| {
        let voters = node
            .seen_by
            .iter()
            .filter(|&&(peer, seen)| seen == health && is_listed(peer));
        count(voters.count() as u64)
    };
    let mut peers: Vec<_> = node
        .peers
        .iter()
        .filter(|(peer, _)| is_listed(*peer))
        .collect();
    sorted::sort_by_key(&mut peers, |(_, health)| *health == Health::Up);
    let badges = peers.iter().take(PEERS_SHOWN_MAX).map(|(peer, health)| {
        let (label, tone) = match health {
            Health::Up => ("up", Tone::Good),
            Health::Suspect => ("suspect", Tone::Warn),
            Health::Down => ("down", Tone::Bad),
        };
        html! { <li class={classes!("badge", tone.class())}>{ format!("{}: {label}", name_of(state, *peer)) }</li> }
    });
    html! {
        <>
            <h4>{ "How its peers see it, through gossip" }</h4>
            <dl class="stats">
                <Stat label="Up" value={votes(Health::Up)} />
                <Stat label="Suspect" value={votes(Health::Suspect)} />
                <Stat label="Down" value={votes(Health::Down)} />
            </dl>
            <h4>{ "How it last saw its peers" }</h4>
            <ul class="row">
                { for badges }
                if peers.len() > PEERS_SHOWN_MAX {
                    <li class="muted">{ format!("and {} more", peers.len() - PEERS_SHOWN_MAX) }</li>
                }
            </ul>
        </>
    }
}

fn hints(node: &NodeDetails, state: &EngineState) -> Html {
    let rows = node.hints.iter().map(|backlog| {
        let keys: Vec<_> = backlog
            .keys
            .iter()
            .map(|bytes| key(&String::from_utf8_lossy(bytes)))
            .collect();
        [
            name_of(state, backlog.target),
            count(backlog.count),
            keys.join(", "),
        ]
    });
    html! {
        <>
            <p class="muted">{ "A hint is a write that is kept for an unreachable replica until it returns." }</p>
            <p>{ format!("Other nodes hold {} for this one.", plural(node.hints_waiting, "hint", "hints")) }</p>
            { listing("Hints", "It holds none for others.", ["Held for", "Hints", "Example keys"], rows) }
        </>
    }
}

fn merkle(node: &NodeDetails, state: &EngineState) -> Html {
    let rows = node.merkle.iter().map(|tree| {
        let differing = format!(
            "{} of {}",
            count(tree.differing.len() as u64),
            count(tree.buckets.into())
        );
        let last = node
            .exchanges
            .iter()
            .find(|exchange| exchange.peer == tree.peer);
        let last = match last {
            Some(last) if last.completed => format!(
                "{}: received {}, sent {}",
                time(last.at),
                last.received,
                last.sent
            ),
            Some(last) => format!("{}: interrupted", time(last.at)),
            None => "–".to_owned(),
        };
        [name_of(state, tree.peer), differing, last]
    });
    let headings = ["Peer", "Leaves that differ", "Last exchange"];
    html! {
        <>
            <p class="muted">{ "Replicas compare hash trees and exchange only the records that differ." }</p>
            { listing("Merkle differences", "There are no trees to compare.", headings, rows) }
        </>
    }
}

fn storage(storage: &StorageDetails) -> Html {
    let rows = storage.tables.iter().map(|table| {
        [
            format!("#{}", table.number),
            count(table.records),
            bytes(table.bytes),
        ]
    });
    let log_bytes = storage.log_segments.iter().map(|(_, size)| size).sum();
    html! {
        <>
            <p class="muted">{ "Only writes made during this run are shown, not the loaded keys." }</p>
            <dl class="stats">
                <Stat
                    label="Memtable"
                    value={plural(storage.memtable_records, "record", "records")}
                    note={format!("{} of {}", bytes(storage.memtable_bytes), bytes(storage.memtable_limit))}
                />
                <Stat label="Write-ahead log" value={bytes(log_bytes)} />
            </dl>
            { listing("SSTables", "The first SSTable appears when the memtable fills.", ["SSTable", "Records", "Size"], rows) }
        </>
    }
}

fn lines(label: &'static str, empty: &'static str, lines: &[LogLine]) -> Html {
    listing(
        label,
        empty,
        ["Time", label],
        lines.iter().map(|line| [time(line.at), line.text.clone()]),
    )
}

/// Renders a table of text, or the message `empty` if there are no rows.
fn listing<const N: usize>(
    label: &'static str,
    empty: &'static str,
    headings: [&'static str; N],
    rows: impl ExactSizeIterator<Item = [String; N]>,
) -> Html {
    if rows.len() == 0 {
        return html! { <p>{ empty }</p> };
    }
    html! {
        <Table {label}>
            <thead><tr>for heading in headings { <th scope="col">{ heading }</th> }</tr></thead>
            <tbody>
                for row in rows {
                    <tr>for cell in row { <td>{ cell }</td> }</tr>
                }
            </tbody>
        </Table>
    }
}
