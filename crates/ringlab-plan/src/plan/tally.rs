//! Totals the loads and transfers of a change, key by key.

use std::collections::BTreeMap;

use ringlab_core::keyspace::Load;

use super::Measure;
use super::diff::Diff;
use super::majority::{copies, default_quorum, quorum_base};
use super::shares::{fair_shares, ideal_share, shares_in_use};
use crate::placement::topology::{Node, Topology};

/// A node's load, counting every copy that it holds. In Redis Cluster only masters count.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct NodeLoad {
    /// The node's name.
    pub name: String,
    /// Its weight before the change, or 0 if it serves no keys.
    pub weight_before: f64,
    /// Its weight after the change.
    pub weight_after: f64,
    /// Its fair share of all copies before the change, by weight and datacenter.
    #[cfg_attr(feature = "serde", serde(default))]
    pub share_before: f64,
    /// The same after the change.
    #[cfg_attr(feature = "serde", serde(default))]
    pub share_after: f64,
    /// Its load before the change.
    pub before: Load,
    /// Its load after the change.
    pub after: Load,
    /// The copies that it sends.
    pub sent: Load,
    /// The copies that it receives.
    pub received: Load,
    /// If it is a Kafka partition, the broker that leads it before the change.
    #[cfg_attr(feature = "serde", serde(default))]
    pub leader_before: Option<String>,
    /// The same after the change.
    #[cfg_attr(feature = "serde", serde(default))]
    pub leader_after: Option<String>,
}

/// The copies that one node sends to another.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct NodeTransfer {
    /// The source.
    pub from: String,
    /// The target.
    pub to: String,
    /// The keys that are copied.
    pub load: Load,
}

/// Running totals over a [`Diff`].
pub(super) struct Tally {
    pub(super) diff: Diff,
    pub(super) nodes: Vec<NodeLoad>,
    transfers: BTreeMap<(usize, usize), Load>,
    pub(super) total: Load,
    /// The keys that one node gives up and another gets.
    pub(super) moved: Load,
    /// The keys that get a new copy, and stay on all their nodes.
    pub(super) gained: Load,
    /// The copies that a request needs, before and after.
    pub(super) quorums: [usize; 2],
    /// The keys that have no live copy today, and those that have some but no quorum.
    pub(super) unavailable: [Load; 2],
    /// The keys that have a quorum before the change, and only some copies after.
    pub(super) lost_quorum: Load,
    /// The number of keys that no node serves before the change.
    pub(super) unserved: u64,
    /// The keys that have a server before the change, and none after.
    pub(super) stranded: Load,
    /// The keys that keep some of their copies, but not as many.
    pub(super) degraded: Load,
    /// The number of keys that only the new system does not hash.
    pub(super) unhashed: u64,
    /// The number of keys with a new copy whose target, or every source, has failed.
    pub(super) blocked: u64,
}

impl Tally {
    /// Returns the share of copies that an ideal placement moves for this change.
    pub(super) fn ideal_share(&self) -> f64 {
        let mut shares = vec![(0.0, 0.0); self.nodes.len()];
        for (row, share) in shares.iter_mut().zip(shares_in_use(&self.diff.before)) {
            row.0 = share;
        }
        for (&number, share) in self
            .diff
            .numbers
            .iter()
            .zip(shares_in_use(&self.diff.after))
        {
            shares[number].1 = share;
        }
        ideal_share(shares.into_iter())
    }

    pub(super) fn new(before: &Topology, after: &Topology) -> Self {
        let diff = Diff::new(before, after);
        let named = |name: &String| NodeLoad {
            name: name.clone(),
            ..NodeLoad::default()
        };
        let mut nodes: Vec<_> = diff.names.iter().map(named).collect();
        let weighed = |topology: &Topology| {
            let weigh =
                |(node, share): (&Node, f64)| (if share > 0.0 { node.weight } else { 0.0 }, share);
            topology
                .nodes()
                .iter()
                .zip(fair_shares(topology))
                .map(weigh)
                .collect::<Vec<_>>()
        };
        for (row, weights) in nodes.iter_mut().zip(weighed(before)) {
            (row.weight_before, row.share_before) = weights;
        }
        for (&number, weights) in diff.numbers.iter().zip(weighed(after)) {
            (nodes[number].weight_after, nodes[number].share_after) = weights;
        }
        Self {
            diff,
            nodes,
            transfers: BTreeMap::new(),
            total: Load::default(),
            moved: Load::default(),
            gained: Load::default(),
            quorums: [before, after].map(|topology| {
                default_quorum(topology, quorum_base(topology, copies(topology), None))
            }),
            unavailable: Default::default(),
            lost_quorum: Load::default(),
            unserved: 0,
            stranded: Load::default(),
            degraded: Load::default(),
            unhashed: 0,
            blocked: 0,
        }
    }

    /// Totals the load of each slot of two Redis Clusters.
    pub(super) fn of_slots(before: &Topology, after: &Topology, loads: &[Load]) -> Self {
        let mut tally = Self::new(before, after);
        for (slot, &load) in loads.iter().enumerate().filter(|(_, load)| load.keys > 0) {
            tally.diff.locate_slot(slot);
            tally.add_located(load);
        }
        tally
    }

    pub(super) fn add(&mut self, key: &[u8], load: Load) {
        self.diff.locate(key);
        if self.diff.new.is_empty() && self.diff.after.unhashed(key).is_some() {
            self.unhashed += load.keys;
            self.diff.copy_counts[1] = self.diff.copy_counts[0].max(self.quorums[1]);
        }
        self.add_located(load);
    }

    fn add_located(&mut self, load: Load) {
        self.total += load;
        for &node in &self.diff.old {
            self.nodes[node].before += load;
        }
        for &node in &self.diff.new {
            self.nodes[node].after += load;
        }
        match self.diff.copy_counts {
            [0, _] if self.diff.old.is_empty() => self.unserved += load.keys,
            [0, _] => {}
            [_, 0] => self.stranded += load,
            [before, after] if after < before => self.degraded += load,
            _ => {}
        }
        match self.diff.copy_counts {
            [0, _] => self.unavailable[0] += load,
            [before, _] if before < self.quorums[0] => self.unavailable[1] += load,
            [_, after] if (1..self.quorums[1]).contains(&after) => self.lost_quorum += load,
            _ => {}
        }
        let mut missing = self.diff.new_holders().count();
        if missing == 0 {
            return;
        }
        if self.diff.drops_copy() {
            self.moved += load;
        } else {
            self.gained += load;
        }
        for (from, to) in self.diff.copies() {
            missing -= 1;
            self.nodes[from].sent += load;
            self.nodes[to].received += load;
            *self.transfers.entry((from, to)).or_default() += load;
        }
        if missing > 0 {
            self.blocked += load.keys;
        }
    }

    pub(super) fn moved_share(&self) -> f64 {
        Measure::Keys.share(self.moved, self.total)
    }

    /// Returns the transfers, those with the most keys first.
    pub(super) fn transfers(&self) -> Vec<NodeTransfer> {
        let name = |node: usize| self.diff.names[node].clone();
        let named = self
            .transfers
            .iter()
            .map(|(&(from, to), &load)| NodeTransfer {
                from: name(from),
                to: name(to),
                load,
            });
        let mut transfers: Vec<_> = named.collect();
        transfers.sort_by_key(|transfer| std::cmp::Reverse(transfer.load.keys));
        transfers
    }

    /// Returns the nodes, without Redis replicas and others that never hold a key.
    pub(super) fn active_nodes(&self) -> Vec<NodeLoad> {
        let is_active = |node: &&NodeLoad| {
            node.weight_before + node.weight_after > 0.0 || node.before.keys + node.after.keys > 0
        };
        self.nodes.iter().filter(is_active).cloned().collect()
    }
}
