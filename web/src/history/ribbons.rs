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
    pub left: End,
    pub right: End,
    keys: u64,
}

/// Where a ribbon meets a bar.
#[derive(Debug)]
pub(super) struct End {
    /// The nodes whose part of the bar the ribbon touches, as indexes into that bar's list of members.
    pub members: Range<usize>,
    pub top: f64,
    pub height: f64,
}

#[derive(Clone, Copy)]
enum Side {
    Left,
    Right,
}

impl Ribbon {
    /// Creates a ribbon without a height, for [`stack`] to place.
    fn new(flow: Option<Flow>, from: Range<usize>, to: Range<usize>, keys: u64) -> Self {
        let [left, right] = [from, to].map(|members| End {
            members,
            top: 0.0,
            height: 0.0,
        });
        Self {
            flow,
            left,
            right,
            keys,
        }
    }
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
    let mut kept = moves.before.clone();
    let mut ribbons = Vec::new();
    for flow in &moves.flows {
        kept[flow.from.start] = kept[flow.from.start].saturating_sub(flow.keys);
        ribbons.push(Ribbon::new(
            Some(flow.clone()),
            flow.from.clone(),
            flow.to.clone(),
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
                ribbons.push(Ribbon::new(None, from..from + 1, to..to + 1, kept));
            }
        }
    }
    // Keys may have been put since the left bar was counted, so each end is scaled to its bar.
    stack(
        &mut ribbons,
        Side::Left,
        &moves.before,
        &edges(&placement.of(change.before).after),
    );
    stack(
        &mut ribbons,
        Side::Right,
        &moves.after,
        &edges(&moves.after),
    );
    if placement == Placement::Ring {
        let supplies = supplies(change, &ribbons);
        ribbons.retain(|ribbon| !is_refilled(change, ribbon));
        ribbons.extend(supplies);
    }
    ribbons
}

/// Returns whether a ribbon stands for keys that a wiped node did not keep, but gets back.
fn is_refilled(change: Change<'_>, ribbon: &Ribbon) -> bool {
    change.refills(&change.after.members[ribbon.right.members.start])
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
        let senders = || supplied.iter().filter(|it| it.to == former.right.members);
        let total = senders().map(|it| it.keys).sum();
        let mut receiver_top = former.right.top;
        for flow in senders() {
            let share = ratio(flow.keys, total);
            let sender_top = &mut tops[flow.from.start];
            let left = End {
                members: flow.from.clone(),
                top: *sender_top,
                height: former.left.height * share,
            };
            let right = End {
                members: flow.to.clone(),
                top: receiver_top,
                height: former.right.height * share,
            };
            *sender_top += left.height;
            receiver_top += right.height;
            supplies.push(Ribbon {
                flow: Some(flow.clone()),
                left,
                right,
                keys: flow.keys,
            });
        }
    }
    supplies
}

/// Stacks one end of each ribbon on its node, in the order of the other ends, so that few cross.
fn stack(ribbons: &mut [Ribbon], side: Side, keys: &[u64], edges: &[f64]) {
    sorted::sort_by_key(ribbons, |Ribbon { left, right, .. }| match side {
        Side::Left => (left.members.start, right.members.start),
        Side::Right => (right.members.start, left.members.start),
    });
    let mut tops = edges.to_vec();
    for ribbon in ribbons {
        let placed = match side {
            Side::Left => &mut ribbon.left,
            Side::Right => &mut ribbon.right,
        };
        let Range { start, end } = placed.members;
        let share = ratio(ribbon.keys, keys[start..end].iter().sum());
        placed.top = tops[start];
        placed.height = (edges[end] - edges[start]) * share;
        tops[start] += placed.height;
    }
}
