//! Lays out the stacked bars of the history, and the ribbons between them. Heights run from 0 at the
//! top to 1.

use std::ops::Range;

use ringlab_core::internal::sorted;
use ringlab_sim::internal::engine::protocol::Flow;

use super::change::{Change, Placement};
use crate::format::numbers::ratio;

/// Keys on their way from one bar to the next.
#[derive(Debug)]
pub(super) struct Ribbon {
    /// `None` for the keys that stay on their node.
    pub flow: Option<Flow>,
    /// The members at its left and its right end.
    pub ends: [Range<usize>; 2],
    /// Its top and bottom at each end.
    pub spans: [(f64, f64); 2],
    keys: u64,
}

/// Returns the top of each node's part of a bar, and then the bottom of the last.
pub(super) fn edges(keys: &[u64]) -> Vec<f64> {
    let total = keys.iter().sum();
    let sums = keys.iter().scan(0, |sum, keys| {
        *sum += keys;
        Some(ratio(*sum, total))
    });
    [0.0].into_iter().chain(sums).collect()
}

pub(super) fn of(change: Change<'_>, placement: Placement) -> Vec<Ribbon> {
    let moves = placement.of(change.after);
    let ribbon = |flow, ends, keys| Ribbon {
        flow,
        ends,
        keys,
        spans: Default::default(),
    };
    let mut kept = moves.before.clone();
    let mut ribbons = Vec::new();
    for flow in &moves.flows {
        kept[flow.from.start] = kept[flow.from.start].saturating_sub(flow.keys);
        ribbons.push(ribbon(
            Some(flow.clone()),
            [flow.from.clone(), flow.to.clone()],
            flow.keys,
        ));
    }
    // Flows between groups of nodes do not say what each node kept.
    if moves
        .flows
        .iter()
        .all(|flow| flow.from.len() == 1 && flow.to.len() == 1)
    {
        for (from, member) in change.before.members.iter().enumerate() {
            if let Some(to) = change.after.index_of(member.id) {
                // Copies that were deleted are in no flow.
                let kept = kept[from].min(moves.after[to]);
                ribbons.push(ribbon(None, [from..from + 1, to..to + 1], kept));
            }
        }
    }
    // Keys may have been put since the left bar was counted, so each end is scaled to its bar.
    stack(
        &mut ribbons,
        0,
        &moves.before,
        &edges(&placement.of(change.before).after),
    );
    stack(&mut ribbons, 1, &moves.after, &edges(&moves.after));
    if placement == Placement::Ring {
        let supplies = supplies(change, &ribbons);
        ribbons.retain(|ribbon| !is_refilled(change, ribbon));
        ribbons.extend(supplies);
    }
    ribbons
}

/// Returns whether a ribbon stands for keys that a wiped node did not keep, but gets back.
fn is_refilled(change: Change<'_>, ribbon: &Ribbon) -> bool {
    change.refills(&change.after.members[ribbon.ends[1].start])
}

/// Lays out what the surviving replicas sent in place of dead or wiped nodes. A receiver's ribbons divide
/// the part of its bar that those nodes' `ribbons` lead to, because several senders may have sent the same key.
fn supplies(change: Change<'_>, ribbons: &[Ribbon]) -> Vec<Ribbon> {
    let supplied = change.supplied();
    let mut tops = edges(&change.before.held.ring.after);
    let mut supplies = Vec::new();
    let is_former = |it: &&Ribbon| {
        is_refilled(change, it)
            || it
                .flow
                .as_ref()
                .is_some_and(|it| change.is_former_share(it))
    };
    for former in ribbons.iter().filter(is_former) {
        let senders = || supplied.iter().filter(|it| it.to == former.ends[1]);
        let total = senders().map(|it| it.keys).sum();
        let [left, (mut top, bottom)] = former.spans;
        let heights = [left.1 - left.0, bottom - top];
        for flow in senders() {
            let [from, to] = heights.map(|height| height * ratio(flow.keys, total));
            let start = &mut tops[flow.from.start];
            supplies.push(Ribbon {
                flow: Some(flow.clone()),
                ends: [flow.from.clone(), flow.to.clone()],
                spans: [(*start, *start + from), (top, top + to)],
                keys: flow.keys,
            });
            (*start, top) = (*start + from, top + to);
        }
    }
    supplies
}

/// Stacks one end of each ribbon on its node, in the order of the other ends, so that few cross.
fn stack(ribbons: &mut [Ribbon], side: usize, keys: &[u64], edges: &[f64]) {
    sorted::sort_by_key(ribbons, |it| (it.ends[side].start, it.ends[1 - side].start));
    let mut tops = edges.to_vec();
    for ribbon in ribbons {
        let Range { start, end } = ribbon.ends[side];
        let height =
            (edges[end] - edges[start]) * ratio(ribbon.keys, keys[start..end].iter().sum());
        ribbon.spans[side] = (tops[start], tops[start] + height);
        tops[start] += height;
    }
}
