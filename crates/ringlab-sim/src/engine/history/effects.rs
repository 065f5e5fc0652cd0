//! Measures what an event does besides moving primaries.

use ringlab_core::ring::{NodeId, Replication, Ring};
use ringlab_core::sorted::SortedMap;
use ringlab_core::store::storage::RangeSet;

use crate::engine::Engine;
use crate::engine::contents::Contents;
use crate::engine::protocol::{Command, Condition, Fault, Impact};

/// The most nodes whose copies are counted. No picture has a column for each of more.
const COUNTED_NODES_MAX: usize = 32;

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
    let health = engine.health();
    let keys = |set: &RangeSet| set.ranges().map(|range| engine.load_in(range).keys).sum();
    Impact {
        unreadable: keys(&health.unreadable.union(&health.no_replica)),
        unwritable: keys(&health.unwritable),
        under_replicated: keys(&health.under_replicated),
    }
}

pub(super) fn is_recovering(engine: &Engine, id: NodeId) -> bool {
    let is_verifying = engine.cluster.node(id).is_some_and(|it| it.is_verifying());
    engine.is_reachable(id) && (is_verifying || engine.condition(id) == Condition::Blank)
}

/// Counts the keys that are gone, by their primaries on `ring`.
pub(super) fn lost(ring: &Ring, [old, new]: [&Contents; 2]) -> Vec<(NodeId, u64)> {
    let mut lost = SortedMap::<NodeId, u64>::new();
    if old.total().keys > new.total().keys {
        for (range, node) in ring.ranges() {
            *lost.entry(node).or_default() +=
                old.load(range).keys.saturating_sub(new.load(range).keys);
        }
    }
    lost.into_iter().filter(|&(_, keys)| keys > 0).collect()
}

/// Counts each node's copies of other primaries' keys in two layouts.
pub(super) fn other_copies(
    layouts: [(&Ring, Replication, &Contents); 2],
) -> Vec<(NodeId, u64, u64)> {
    let mut copies = SortedMap::<NodeId, [u64; 2]>::new();
    for (side, (ring, replication, contents)) in layouts.into_iter().enumerate() {
        if ring.nodes().count() > COUNTED_NODES_MAX {
            return Vec::new();
        }
        for (range, _) in ring.ranges().take_while(|_| replication.n > 1) {
            let keys = contents.load(range).keys;
            for &node in ring.preference_list(range.to, replication).iter().skip(1) {
                copies.entry(node).or_default()[side] += keys;
            }
        }
    }
    copies
        .into_iter()
        .map(|(node, [old, new])| (node, old, new))
        .collect()
}
