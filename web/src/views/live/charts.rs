//! Charts of the live cluster: ownership, keys, traffic and transfers.

use std::rc::Rc;

use ringlab::ring::{NodeId, NodeSpec, Ring};
use ringlab_client::{Placement, Traffic as Counters};
use yew::prelude::*;

use super::ClusterProps;
use super::model::{Cluster, Node, SLOTS};
use crate::charts::{
    Axis, Bar, BarChart, Colour, LineChart, Owner, RingChart, Series, Span, TransferMatrix, Unit,
    position, spans_from_points,
};
use crate::ui::numbers::count;
use crate::ui::text::{plural, reason};
use crate::ui::widgets::{Card, Notice, Tone};

fn colour(node: &Node) -> Colour {
    Colour::Node(NodeId(node.id))
}

#[component]
pub(super) fn Ownership(ClusterProps { cluster, .. }: &ClusterProps) -> Html {
    let virtual_nodes = match &cluster.placement {
        Placement::Ring(ring) => Some(ring.virtual_nodes),
        Placement::Slots(_) => None,
    };
    let ring = use_memo(
        (virtual_nodes, cluster.node_specs().ok()),
        |(virtual_nodes, nodes)| ring_spans((*virtual_nodes)?, nodes.as_ref()?).map(Rc::new),
    );
    let owners: Vec<_> = cluster
        .owners()
        .map(|node| Owner {
            name: node.name.clone(),
            colour: colour(node),
        })
        .collect();
    let (title, ranges, centre) = match &*ring {
        Some(ranges) => (
            "The ring",
            ranges.clone(),
            plural(owners.len() as u64, "node", "nodes"),
        ),
        None => (
            "Hash slots",
            Rc::new(slot_spans(cluster)),
            plural(owners.len() as u64, "primary", "primaries"),
        ),
    };
    html! { <div class="card"><RingChart {title} {owners} {ranges} centre={vec![centre]} /></div> }
}

fn ring_spans(virtual_nodes: u32, nodes: &[NodeSpec]) -> Option<Vec<Span>> {
    let ring = Ring::with_nodes(virtual_nodes, nodes.iter().cloned()).ok()?;
    let point = |(token, id)| {
        Some((
            position(token),
            nodes.iter().position(|node| node.id == id)?,
        ))
    };
    Some(spans_from_points(ring.points().filter_map(point)))
}

fn slot_spans(cluster: &Cluster) -> Vec<Span> {
    let mut spans = Vec::new();
    for (owner, node) in cluster.owners().enumerate() {
        spans.extend(node.slots.iter().map(|&[first, last]| Span {
            start: f64::from(first) / SLOTS,
            end: (f64::from(last) + 1.0) / SLOTS,
            owner,
        }));
    }
    spans.sort_by(|a, b| a.start.total_cmp(&b.start));
    spans
}

#[component]
pub(super) fn KeysPerNode(ClusterProps { cluster, .. }: &ClusterProps) -> Html {
    let bar = |node: &Node| Bar::new(node.name.clone(), colour(node), node.keys as f64);
    let bars: Vec<_> = cluster.owners().map(bar).collect();
    html! { <div class="card"><BarChart title="Keys per node" {bars} /></div> }
}

#[derive(PartialEq, Properties)]
pub(super) struct TrafficProps {
    pub samples: Vec<Counters>,
}

#[component]
pub(super) fn Traffic(TrafficProps { samples }: &TrafficProps) -> Html {
    let rate = |name: &str, colour, total: fn(&Counters) -> u64| {
        let points = samples.array_windows().map(|[before, after]| {
            let requests = total(after).saturating_sub(total(before));
            (
                after.seconds - samples[0].seconds,
                requests as f64 / (after.seconds - before.seconds),
            )
        });
        Series::new(name, colour, points.collect())
    };
    let series = vec![
        rate("Errors", Colour::Bad, |sample| sample.errors),
        rate("Writes", Colour::Good, |sample| sample.writes),
        rate("Reads", Colour::Accent, |sample| sample.reads),
    ];
    let (x, y) = (
        Axis::new("Time", Unit::Seconds),
        Axis::new("Requests a second", Unit::Count),
    );
    html! { <div class="card"><LineChart title="Traffic through this server" {series} {x} {y} /></div> }
}

#[component]
pub(super) fn Transfers(ClusterProps { cluster, .. }: &ClusterProps) -> Html {
    let names: Vec<_> = cluster.nodes.iter().map(|node| node.name.clone()).collect();
    let transfers = cluster.transfers.clone();
    html! {
        <Card title="Transfers">
            if let Some(change) = &cluster.change {
                <p>
                    { format!("A change is in its {} phase. ", change.phase) }
                    { format!("Copied {} of about {} keys.", count(change.keys_copied), count(change.keys_estimated)) }
                </p>
                if let Some(remedy) = &change.remedy {
                    <Notice tone={Tone::Warn}>{ reason(remedy) }</Notice>
                }
            }
            if transfers.is_empty() {
                <p class="muted">{ "No data is moving." }</p>
            } else {
                <TransferMatrix title="Share of the key space" {names} {transfers} unit={Unit::Percent} />
            }
        </Card>
    }
}
