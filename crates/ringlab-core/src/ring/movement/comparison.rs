//! Derives moves and transfers from each segment's old and new preference lists.

use super::merge::{Chain, Merger};
use super::{Dropped, Gained, Movement, Transfer, moves_of};
use crate::ring::{NodeId, PreferenceList, TokenRange};

/// Accumulates a [`Movement`] from segments given in token order.
#[derive(Default)]
pub(super) struct MovementBuilder {
    primaries: Chain<(NodeId, NodeId)>,
    copies: Merger<(NodeId, NodeId)>,
    gains: Merger<NodeId>,
    drops: Merger<NodeId>,
    rerouted: Chain<()>,
    to_copy: Chain<()>,
    lost: Chain<()>,
}

impl MovementBuilder {
    pub(super) fn compare(
        &mut self,
        range: TokenRange,
        before: PreferenceList,
        after: PreferenceList,
        alive: impl Fn(NodeId) -> bool,
    ) {
        if before == after || before.is_empty() {
            return;
        }
        let gained = difference(&after, &before);
        let lost = difference(&before, &after);
        let live: PreferenceList = before.iter().copied().filter(|&node| alive(node)).collect();
        self.gains.push(range, gained.iter().copied());
        self.drops.push(range, lost.iter().copied());
        let pairs = transfers(&before, &after, &gained, &lost, &live);
        self.copies.push(range, pairs);
        if live.is_empty() || after.is_empty() {
            self.lost.push(range, ());
        }
        let (Some(&from), Some(&to)) = (before.first(), after.first()) else {
            return;
        };
        if from == to {
            return;
        }
        self.primaries.push(range, (from, to));
        if before.contains(&to) {
            self.rerouted.push(range, ());
        } else if !live.is_empty() {
            self.to_copy.push(range, ());
        }
    }

    pub(super) fn finish(self) -> Movement {
        let transfer = |(range, (from, to))| Transfer { range, from, to };
        let ranges = |merged: Chain<()>| merged.finish().map(|(range, ())| range).collect();
        Movement {
            primaries: moves_of(self.primaries),
            copies: self.copies.finish().map(transfer).collect(),
            gains: self
                .gains
                .finish()
                .map(|(range, node)| Gained { range, node })
                .collect(),
            drops: self
                .drops
                .finish()
                .map(|(range, node)| Dropped { range, node })
                .collect(),
            rerouted: ranges(self.rerouted),
            to_copy: ranges(self.to_copy),
            lost: ranges(self.lost),
        }
    }
}

/// Returns the (sender, receiver) pairs for one segment, following the rule documented on
/// [`Movement`].
fn transfers(
    before: &PreferenceList,
    after: &PreferenceList,
    gained: &PreferenceList,
    lost: &PreferenceList,
    live: &PreferenceList,
) -> Vec<(NodeId, NodeId)> {
    let mut pairs = Vec::new();
    let mut send = |from: NodeId, to: NodeId| {
        let senders = if live.contains(&from) {
            std::slice::from_ref(&from)
        } else {
            live
        };
        for &sender in senders {
            if sender != to && !pairs.contains(&(sender, to)) {
                pairs.push((sender, to));
            }
        }
    };
    for (&from, &to) in lost.iter().zip(gained.iter()) {
        send(from, to);
    }
    for &to in gained.iter().skip(lost.len()) {
        before.iter().for_each(|&from| send(from, to));
    }
    for &from in lost.iter().skip(gained.len()) {
        after.iter().for_each(|&to| send(from, to));
    }
    pairs
}

/// Returns the nodes of `list` that are not in `other`, preserving order.
fn difference(list: &PreferenceList, other: &PreferenceList) -> PreferenceList {
    let missing = |node: &NodeId| !other.contains(node);
    list.iter().copied().filter(missing).collect()
}
