//! The history of a cluster's layouts, and the keys and copies that moved between them.

use std::ops::Range;
use std::sync::Arc;

use ringlab_core::ring::{NodeId, NodeName};
use serde::{Deserialize, Serialize};

use super::UndoAction;

/// The most changes that a history keeps, in addition to the layout before them.
pub const HISTORY_MAX: usize = 100;
/// The most keys for which a history records each move by name.
pub const NAMED_KEYS_MAX: u64 = 24;
/// With fewer keys than this for each node, chance affects the balance more than the ring does.
pub(crate) const KEYS_PER_NODE_MIN: u64 = 30;

/// A layout, and the change that led to it. The figures count every key that existed at the time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HistoryEntry {
    /// Identifies the entry within its branch. Later entries have greater ids.
    pub id: u32,
    /// What happened.
    pub cause: Cause,
    /// The nodes afterwards, in id order.
    pub members: Vec<Member>,
    /// What the change did to the primaries on the ring.
    pub ring: Redistribution,
    /// What it would have done under `hash mod n`, which ignores weights.
    pub modulo: Redistribution,
    /// The keys that would move if every node had exactly its fair share before and after.
    pub ideal: u64,
    /// The number of copies that the change transfers, counting every replica. `None` for a fault or a rebuild.
    pub copies: Option<u64>,
    /// The keys whose last copy the event destroyed, by their primaries. The other figures exclude them.
    #[serde(default)]
    pub lost: Vec<(NodeId, u64)>,
    /// For a fault, the keys that were affected just before it, and those after it.
    #[serde(default)]
    pub impact: [Impact; 2],
    /// N, R and W in effect.
    #[serde(default)]
    pub quorum: (u32, u32, u32),
    /// Virtual nodes per unit of weight.
    #[serde(default)]
    pub virtual_nodes: u32,
    /// The copies that each node keeps for other primaries, before and after.
    #[serde(default)]
    pub other_copies: Vec<(NodeId, u64, u64)>,
    /// The keys that all joins and removals so far have moved, on the ring and under `hash mod n`.
    #[serde(default)]
    pub running_totals: [u64; 2],
    /// Whether the figures come from the widths of ranges, and not from counting keys.
    #[serde(default)]
    pub is_estimate: bool,
    /// The same change, counting every copy of a key.
    #[serde(default)]
    pub held: Holdings,
    /// The largest part of the ring that a node stores, as a multiple of its fair share, before and after.
    /// It is measured only when the virtual nodes change and there are [few keys](Self::has_few_keys).
    #[serde(default)]
    pub ring_peaks: Option<[f64; 2]>,
    /// Each member's part of all copies if keys were spread evenly over the ring. It is empty unless there
    /// are [few keys](Self::has_few_keys) and at most a few dozen nodes.
    #[serde(default)]
    pub ring_shares: Vec<f64>,
}

/// What a change does to all the copies that the nodes hold.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Holdings {
    /// What it does on the ring.
    pub ring: Redistribution,
    /// What it would do under `hash mod n`, with a key's other copies on the nodes after its primary.
    pub modulo: Redistribution,
    /// The copies that nodes would receive if each held its [fair share](fair_shares) before and after.
    pub ideal: u64,
    /// The copies that nodes have received in all joins and removals, on the ring and under `hash mod n`.
    pub running_totals: [u64; 2],
    /// Whether zones, and not only weights, decide where copies go.
    pub spreads_over_zones: bool,
    /// Each copy that a node receives, unless there are more than [`NAMED_KEYS_MAX`] keys.
    pub named: Vec<KeyMove>,
    /// Every stored key, under the same limit.
    #[serde(default)]
    pub names: Vec<Vec<u8>>,
    /// The keys that the event destroyed, under the same limit.
    #[serde(default)]
    pub lost_names: Vec<Vec<u8>>,
    /// The nodes that were removed or replaced while down. Their flows are only the shares that they had,
    /// because they sent nothing.
    #[serde(default)]
    pub dead: Vec<NodeId>,
    /// The copies that were sent in their place, or to refill a wiped node on its return, as (sender,
    /// receiver, copies). Every surviving replica of a key sends its own, in case another missed a write.
    #[serde(default)]
    pub supplied: Vec<(NodeId, NodeId, u64)>,
}

/// A copy that a node receives in a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyMove {
    /// The key.
    pub key: Vec<u8>,
    /// The node that stops holding the key, or `None` if no node does and the key gains an extra copy.
    /// If that node was removed or replaced while it was down, it has not sent the copy itself.
    pub from: Option<NodeId>,
    /// The node that receives it.
    pub to: NodeId,
}

/// Returns the fraction of all copies that each node should hold, if a key has `copies` of them.
///
/// The fractions follow `weights`, except that no node can hold a key twice.
#[must_use]
pub fn fair_shares(weights: &[f64], copies: u32) -> Vec<f64> {
    let most = f64::from(copies.max(1)).recip();
    let mut scale = 0.0;
    // Each round shares out what the nodes that turned out to be full cannot take.
    for _ in 0..copies.max(1) {
        let (mut share_left, mut weight_left) = (1.0, 0.0);
        for weight in weights {
            if weight * scale >= most {
                share_left -= most;
            } else {
                weight_left += weight;
            }
        }
        if weight_left > 0.0 {
            scale = share_left / weight_left;
        }
    }
    weights.iter().map(|it| most.min(it * scale)).collect()
}

/// Iterates over the copies of a key whose replicas change from `old` to `new`, as the node that has
/// each before and the one that has it after. `None` stands for a copy that is made or deleted.
///
/// The copies are in the order of `new`, followed by the deleted ones. As in a real transfer, the first
/// replica that is added takes over from the first that is dropped.
pub fn pair_replicas<'a>(
    old: &'a [NodeId],
    new: &'a [NodeId],
) -> impl Iterator<Item = [Option<NodeId>; 2]> + 'a {
    let mut dropped = old.iter().copied().filter(|node| !new.contains(node));
    (0..old.len().max(new.len())).map(move |rank| {
        let to = new.get(rank).copied();
        [
            to.filter(|node| old.contains(node))
                .or_else(|| dropped.next()),
            to,
        ]
    })
}

/// The keys that failed nodes affect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Impact {
    /// Keys whose reads fail, or reach no replica.
    pub unreadable: u64,
    /// Keys whose writes fail.
    pub unwritable: u64,
    /// Keys with a replica that cannot serve them, including the others here.
    pub under_replicated: u64,
}

/// The event behind a [`HistoryEntry`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Cause {
    /// The run began.
    Start,
    /// A change of nodes or settings. There are several if the last took over blocked ones.
    Actions(Vec<UndoAction>),
    /// The ring was rebuilt with this many virtual nodes per unit of weight.
    VirtualNodes(u32),
    /// N was set to this number.
    Copies(u32),
    /// An undo led to a layout other than the previous one in the history.
    Undo,
    /// Nodes failed or returned, which moves no ownership. The text is such as `Crash node-3`.
    Fault(String),
}

/// A node of a layout.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// Its id.
    pub id: NodeId,
    /// Its name.
    pub name: NodeName,
    /// The fraction of the keys that its weight calls for.
    pub fair: f64,
    /// Its [fair share](fair_shares) of all copies.
    #[serde(default)]
    pub fair_held: f64,
    /// Whether it was stopped, paused or partitioned.
    pub is_unreachable: bool,
    /// Whether it was stopped, with an empty disk.
    #[serde(default)]
    pub is_wiped: bool,
    /// Whether it had returned, but did not yet serve its keys.
    #[serde(default)]
    pub is_recovering: bool,
    /// A small number from 1, which no other node has while this one is a member. It selects a colour.
    #[serde(default)]
    pub slot: u32,
}

/// How a change shares out the keys under one placement. In `Holdings`, it counts all copies
/// instead of the primaries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Redistribution {
    /// The primaries of each member of the previous entry, just before the change.
    pub before: Vec<u64>,
    /// The primaries of each member after the change.
    pub after: Vec<u64>,
    /// The keys that changed primary, ordered by giver and then by receiver.
    pub flows: Vec<Flow>,
}

/// Keys that went from one primary to another.
///
/// Each end is one node, unless a change has hundreds of flows and more than two for each node.
/// The flows of neighbouring members are then added up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Flow {
    /// The givers, as indices into the previous entry's members.
    pub from: Range<usize>,
    /// The receivers, as indices into this entry's members.
    pub to: Range<usize>,
    /// The number of keys.
    pub keys: u64,
}

/// The difference between the history that a reader has and the current one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HistoryUpdate {
    kept: Range<usize>,
    added: Vec<Arc<HistoryEntry>>,
}

impl HistoryEntry {
    /// Returns N, the number of copies of each key.
    #[must_use]
    pub const fn copies(&self) -> u32 {
        let (n, ..) = self.quorum;
        n
    }

    /// Returns the number of keys.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.ring.after.iter().sum()
    }

    /// Returns whether the keys are too few to show how even the ring is.
    #[must_use]
    pub fn has_few_keys(&self) -> bool {
        let storing = self.members.iter().filter(|member| member.fair > 0.0);
        self.total() < KEYS_PER_NODE_MIN * storing.count() as u64
    }

    /// Returns whether the entry is a failure or a recovery, and so has the previous one's layout.
    #[must_use]
    pub const fn is_fault(&self) -> bool {
        matches!(self.cause, Cause::Fault(_))
    }

    /// Returns the keys that the event destroyed.
    #[must_use]
    pub fn lost_keys(&self) -> u64 {
        self.lost.iter().map(|&(_, keys)| keys).sum()
    }

    /// Returns whether a node has joined or left since the `previous` entry.
    #[must_use]
    pub fn has_other_members(&self, previous: &Self) -> bool {
        let [old, new] = [previous, self].map(|entry| entry.members.iter().map(|it| it.id));
        old.ne(new)
    }

    /// Returns the position of a node among the members.
    #[must_use]
    pub fn index_of(&self, node: NodeId) -> Option<usize> {
        self.members.binary_search_by_key(&node, |it| it.id).ok()
    }
}

impl Flow {
    /// Creates a flow between two members, given as indices.
    #[must_use]
    pub const fn between(from: usize, to: usize, keys: u64) -> Self {
        Self {
            from: from..from + 1,
            to: to..to + 1,
            keys,
        }
    }
}

impl Redistribution {
    /// Returns the number of keys that changed primary.
    #[must_use]
    pub fn moved(&self) -> u64 {
        self.flows.iter().map(|flow| flow.keys).sum()
    }

    /// Returns the number of copies that were made, or deleted if it is negative.
    #[must_use]
    pub fn growth(&self) -> i64 {
        self.after.iter().sum::<u64>() as i64 - self.before.iter().sum::<u64>() as i64
    }

    /// Returns the number of copies that were moved or made.
    #[must_use]
    pub fn received(&self) -> u64 {
        self.moved() + self.growth().max(0).unsigned_abs()
    }
}

impl HistoryUpdate {
    /// Returns the update from `known` to `current`, unless they are the same.
    pub(crate) fn between(
        known: &[Arc<HistoryEntry>],
        current: &[Arc<HistoryEntry>],
    ) -> Option<Self> {
        let first = current.first()?;
        let start = known
            .iter()
            .take_while(|it| !Arc::ptr_eq(it, first))
            .count();
        let pairs = known[start..].iter().zip(current);
        let common = pairs.take_while(|(old, new)| Arc::ptr_eq(old, new)).count();
        (common < known.len().max(current.len())).then(|| Self {
            kept: start..start + common,
            added: current[common..].to_vec(),
        })
    }

    /// Returns the current history, oldest first, given the result of the previous update.
    #[must_use]
    pub fn applied_to(self, known: &[Arc<HistoryEntry>]) -> Vec<Arc<HistoryEntry>> {
        [known.get(self.kept).unwrap_or_default(), &self.added].concat()
    }
}
