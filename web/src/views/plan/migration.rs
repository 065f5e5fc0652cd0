//! The figures and charts of a migration plan.

use std::collections::BTreeMap;
use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_plan::internal::format::{bytes, count, duration, factor};
use ringlab_plan::plan::{KeySummary, Measure, NodeLoad, Plan};
use yew::prelude::*;

use crate::charts::{Bar, BarChart, Colour, Transfer, TransferMatrix, Unit};
use crate::picture::{ColoursByName, PlacementFigure};
use crate::ui::widgets::{Notice, Stat, Tone};
use crate::wire::placement::Placement;

pub(super) fn view(plan: &Plan, placement: &Placement, assumed_bytes: Option<u64>) -> Html {
    let owner = if plan.records_stay {
        &plan.input.terms.owner
    } else {
        "primary"
    };
    html! {
        <>
            if plan.has_change {
                { costs(plan, assumed_bytes) }
            } else if plan.records_stay {
                <Notice>{ "This is the topic today. Add a partition or take a broker down to get a plan." }</Notice>
            } else {
                <Notice>{ "This is the cluster today. Add or remove a node, or change a weight, to get a migration plan." }</Notice>
            }
            <div class="plan-charts">
                if can_draw(&plan.input) {
                    <PlacementFigure title={if plan.has_change { format!("Keys that change {owner}") } else { format!("Keys by {owner}") }} placement={Rc::new(placement.clone())} export=true />
                }
                { loads(&plan.nodes, &plan.input, plan.by, plan.has_change, |node| node.share_after) }
                if !plan.transfers.is_empty() { { transfers(plan) } }
            </div>
        </>
    }
}

/// The picture draws the loaded keys where the planner puts them, which a dump may contradict.
fn can_draw(input: &KeySummary) -> bool {
    let check = input.partition_check.as_ref();
    let agrees = check.is_some_and(|check| check.matching == check.checked);
    !input.is_hash_space && (agrees || !input.is_recorded)
}

fn costs(plan: &Plan, assumed_bytes: Option<u64>) -> Html {
    let size = assumed_bytes.map_or_else(
        || "from the keys’ sizes".to_owned(),
        |size| format!("assuming {} a key", bytes(size)),
    );
    let tone = if plan.copied.keys * 10 > plan.minimum_copies * 15 {
        Tone::Warn
    } else {
        Tone::Neutral
    };
    html! {
        <dl class="stats">
            if !plan.records_stay && !plan.input.is_hash_space {
                <Stat label="Copies to transfer" value={count(plan.copied.keys)} note={format!("minimum {}", count(plan.minimum_copies))} {tone} />
                <Stat label="Data to transfer" value={bytes(plan.copied.bytes)} note={size} />
            }
            if let (Some(seconds), Some(extra)) = (plan.seconds, plan.peak_extra_bytes) {
                <Stat label="Duration" value={duration(seconds)} note={format!("at {}/s per node", bytes(plan.bandwidth as u64))} />
                <Stat label="Extra disk" value={bytes(extra)} note="most on one node" />
            }
            { peak(plan.peak_before, plan.peak_after, plan.by) }
        </dl>
    }
}

pub(super) fn peak(before: f64, after: f64, by: Measure) -> Html {
    html! { <Stat label="Peak load" value={format!("{} → {}", factor(before), factor(after))} note={format!("a fair share of the {by}")} /> }
}

fn unit(by: Measure) -> Unit {
    if by == Measure::Bytes {
        Unit::Bytes
    } else {
        Unit::Count
    }
}

/// Returns whether keys have several copies, each of which counts towards a node's load.
pub(super) fn has_replicas(nodes: &[NodeLoad], input: &KeySummary) -> bool {
    let copies: u64 = nodes.iter().map(|node| node.before.keys).sum();
    copies > input.total.keys && !input.is_recorded
}

/// Draws each node's load. Its fair share is in proportion to `capacity`, unless all are 0.
pub(super) fn loads(
    nodes: &[NodeLoad],
    input: &KeySummary,
    by: Measure,
    has_change: bool,
    capacity: fn(&NodeLoad) -> f64,
) -> Html {
    let total: f64 = nodes.iter().map(|node| by.of(node.after) as f64).sum();
    let capacities: f64 = nodes.iter().map(capacity).sum();
    let used = nodes
        .iter()
        .enumerate()
        .filter(|(_, node)| node.weight_before + node.weight_after > 0.0);
    let bars = used.map(|(index, node)| Bar {
        before: has_change.then_some(by.of(node.before) as f64),
        fair: (capacity(node) > 0.0).then(|| total * capacity(node) / capacities),
        ..Bar::new(
            node.name.clone(),
            Colour::Node(NodeId(index as u32 + 1)),
            by.of(node.after) as f64,
        )
    });
    let title = match (has_replicas(nodes, input), by) {
        (true, Measure::Keys) => "Copies per node".to_owned(),
        (true, _) => format!("Load per node, in {by} of all copies"),
        (false, _) => format!("Load per {}, in {by}", input.terms.node),
    };
    html! {
        <ColoursByName names={Vec::from_iter(nodes.iter().map(|node| node.name.clone()))}>
            <BarChart {title} bars={bars.collect::<Vec<_>>()} unit={unit(by)} export=true />
        </ColoursByName>
    }
}

fn transfers(plan: &Plan) -> Html {
    let names: Vec<_> = plan.nodes.iter().map(|node| node.name.clone()).collect();
    let indices: BTreeMap<_, _> = names.iter().zip(0..).collect();
    let transfers: Vec<_> = plan
        .transfers
        .iter()
        .map(|transfer| Transfer {
            from: indices[&transfer.from],
            to: indices[&transfer.to],
            value: plan.by.of(transfer.load) as f64,
        })
        .collect();
    let targets = plan
        .nodes
        .iter()
        .filter(|node| node.received.keys > 0)
        .count();
    html! {
        <div class={(targets > 8).then_some("wide")}>
            <TransferMatrix title={format!("Transfers, in {}", plan.by)} {names} {transfers} unit={unit(plan.by)} export=true />
        </div>
    }
}
