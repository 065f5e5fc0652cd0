//! Measures what an event does besides moving primaries.

use ringlab_core::internal::node::Health;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::storage::RangeSet;

use crate::engine::Engine;
use crate::engine::contents::Contents;
use crate::engine::protocol::{Command, Condition, Fault, Impact};

/// What the history must know of the moment before a command.
#[derive(Default)]
pub(crate) struct Before {
    /// Kept only if the command can destroy keys.
    pub(super) contents: Option<Contents>,
    pub(super) impact: Impact,
}

impl Before {
    pub(crate) fn command(command: &Command, engine: &Engine) -> Self {
        let can_destroy = matches!(
            command,
            Command::Fault(Fault::Wipe(_)) | Command::Remove(_) | Command::Replace(_)
        );
        Self {
            contents: can_destroy.then(|| engine.contents.clone()),
            impact: match command {
                Command::Fault(_) => impact(engine),
                _ => Impact::default(),
            },
        }
    }
}

pub(super) fn impact(engine: &Engine) -> Impact {
    Impact::of(&engine.health(), engine)
}

impl Impact {
    /// Counts the keys in the ranges that `health` finds fault with.
    pub(crate) fn of(health: &Health, engine: &Engine) -> Self {
        let keys = |set: &RangeSet| set.ranges().map(|range| engine.load_in(range).keys).sum();
        Self {
            unreadable: keys(&health.unreadable.union(&health.no_replica)),
            unwritable: keys(&health.unwritable),
            under_replicated: keys(&health.under_replicated),
        }
    }
}

pub(super) fn is_recovering(engine: &Engine, id: NodeId) -> bool {
    let is_verifying = engine.cluster.node(id).is_some_and(|it| it.is_verifying());
    engine.is_reachable(id) && (is_verifying || engine.condition(id) == Condition::Blank)
}

/// Counts the copies that the wiped `nodes` fetch on their return, as (sender, receiver, copies). Every
/// other replica that has its data sends all that the two share.
pub(super) fn refills(nodes: &[NodeId], engine: &Engine) -> Vec<(NodeId, NodeId, u64)> {
    let (placement, mut sent) = (engine.layout().placement(), SortedMap::<_, u64>::new());
    for (range, _) in placement.ring.ranges().take_while(|_| !nodes.is_empty()) {
        let replicas = placement.replicas(range.to);
        for &receiver in replicas.iter().filter(|node| nodes.contains(node)) {
            let others = replicas.iter().filter(|node| !nodes.contains(node));
            for &sender in others.filter(|&&node| engine.has_data(node)) {
                *sent.entry((sender, receiver)).or_default() += engine.load_in(range).keys;
            }
        }
    }
    let sent = sent.into_iter().filter(|&(_, copies)| copies > 0);
    sent.map(|((from, to), copies)| (from, to, copies))
        .collect()
}

/// Counts the acknowledged keys that are gone, by their primaries on `ring`.
pub(super) fn lost(ring: &Ring, [old, new]: [&Contents; 2]) -> Vec<(NodeId, u64)> {
    let mut lost = SortedMap::<NodeId, u64>::new();
    if old.acknowledged_total().keys > new.acknowledged_total().keys {
        for (range, node) in ring.ranges() {
            let [before, after] = [old, new].map(|contents| contents.acknowledged_in(range).keys);
            *lost.entry(node).or_default() += before.saturating_sub(after);
        }
    }
    lost.into_iter().filter(|&(_, keys)| keys > 0).collect()
}
