//! The preference lists of one segment before and after: what moves, and who sends it to whom.

use super::merge::{Chain, Merger};
use super::{Dropped, Gained, Movement, Transfer, moves_of};
use crate::ring::{NodeId, PreferenceList, TokenRange};

/// A movement in the making, segment by segment in token order.
#[derive(Default)]
pub(super) struct Found {
    primaries: Chain<(NodeId, NodeId)>,
    copies: Merger<(NodeId, NodeId)>,
    gains: Merger<NodeId>,
    drops: Merger<NodeId>,
    rerouted: Chain<()>,
    to_copy: Chain<()>,
    lost: Chain<()>,
}

impl Found {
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
        let living: PreferenceList = before.iter().copied().filter(|&node| alive(node)).collect();
        self.gains.next(range, gained.iter().copied());
        self.drops.next(range, lost.iter().copied());
        let sent = transfers(&before, &after, &gained, &lost, &living);
        self.copies.next(range, sent);
        if living.is_empty() || after.is_empty() {
            self.lost.next(range, ());
        }
        let (Some(&from), Some(&to)) = (before.first(), after.first()) else {
            return;
        };
        if from == to {
            return;
        }
        self.primaries.next(range, (from, to));
        if before.contains(&to) {
            self.rerouted.next(range, ());
        } else if !living.is_empty() {
            self.to_copy.next(range, ());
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

/// Who sends to whom in one segment: the rule of [`Movement`].
fn transfers(
    before: &PreferenceList,
    after: &PreferenceList,
    gained: &PreferenceList,
    lost: &PreferenceList,
    living: &PreferenceList,
) -> Vec<(NodeId, NodeId)> {
    let mut sent = Vec::new();
    let mut send = |from: NodeId, to: NodeId| {
        let senders = if living.contains(&from) {
            std::slice::from_ref(&from)
        } else {
            living
        };
        for &sender in senders {
            if sender != to && !sent.contains(&(sender, to)) {
                sent.push((sender, to));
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
    sent
}

/// The nodes of `list` that are not in `other`, in their order.
fn difference(list: &PreferenceList, other: &PreferenceList) -> PreferenceList {
    let missing = |node: &NodeId| !other.contains(node);
    list.iter().copied().filter(missing).collect()
}
