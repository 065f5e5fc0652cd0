//! Compares the nodes that hold a key in two topologies, and totals the differences.

use std::collections::BTreeMap;

use super::Measure;
use crate::keyspace::Load;
use crate::placement::topology::{Node, Role, Topology};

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
}

/// The copies that one node sends to another.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Transfer {
    /// The source.
    pub from: String,
    /// The target.
    pub to: String,
    /// The keys that are copied.
    pub load: Load,
}

/// Two topologies whose nodes share one numbering: those before the change, then the new ones.
#[derive(Debug)]
pub(super) struct Diff {
    before: Topology,
    pub(super) after: Topology,
    /// The shared number of each node of `after`.
    numbers: Vec<usize>,
    pub(super) names: Vec<String>,
    /// The holders of the key that was located last.
    old: Vec<usize>,
    new: Vec<usize>,
    /// Its live copies before and after, including Redis replicas.
    copy_counts: [usize; 2],
    /// The [`shard_sizes`] before and after.
    shards: [Vec<usize>; 2],
}

impl Diff {
    pub(super) fn new(before: &Topology, after: &Topology) -> Self {
        let mut names: Vec<_> = before
            .nodes()
            .iter()
            .map(|node| node.name.clone())
            .collect();
        let mut number = |(node, known): (&Node, Option<usize>)| {
            known.unwrap_or_else(|| {
                names.push(match &node.address {
                    Some(address) if names.contains(&node.name) => {
                        format!("{} ({address})", node.name)
                    }
                    _ => node.name.clone(),
                });
                names.len() - 1
            })
        };
        let numbers = after
            .nodes()
            .iter()
            .zip(match_nodes(before.nodes(), after.nodes()))
            .map(&mut number)
            .collect();
        Self {
            before: before.clone(),
            after: after.clone(),
            numbers,
            names,
            old: Vec::new(),
            new: Vec::new(),
            copy_counts: [0; 2],
            shards: [before, after].map(shard_sizes),
        }
    }

    pub(super) fn locate(&mut self, key: &[u8]) {
        holders(&self.before, key, &mut self.old);
        holders(&self.after, key, &mut self.new);
        self.finish_locating();
    }

    fn finish_locating(&mut self) {
        let count = |holders: &[usize], shards: &[usize]| {
            holders
                .first()
                .and_then(|&node| shards.get(node).copied())
                .unwrap_or(holders.len())
        };
        self.copy_counts = [
            count(&self.old, &self.shards[0]),
            count(&self.new, &self.shards[1]),
        ];
        for node in &mut self.new {
            *node = self.numbers[*node];
        }
    }

    fn locate_slot(&mut self, slot: usize) {
        let master = |topology: &Topology| topology.slots()?[slot].map(usize::from);
        self.old = Vec::from_iter(master(&self.before));
        self.new = Vec::from_iter(master(&self.after));
        self.finish_locating();
    }

    /// Returns the source and target of each new copy. A node that gives the key up is the source,
    /// or else the key's owner.
    pub(super) fn copies(&self) -> impl Iterator<Item = (usize, usize)> {
        let leaving = self.old.iter().filter(|node| !self.new.contains(node));
        let sources = leaving.chain(self.old.first().into_iter().cycle());
        let targets = self.new.iter().filter(|node| !self.old.contains(node));
        sources.copied().zip(targets.copied())
    }
}

/// Finds each new node among the old. Data stays with a machine, so a name that now has another
/// address is a new node, and an address that now has another name is not.
pub(super) fn match_nodes(old: &[Node], new: &[Node]) -> Vec<Option<usize>> {
    let endpoint = |node: &Node| node.address.clone().unwrap_or_else(|| node.name.clone());
    let mut by_name: BTreeMap<_, _> = old.iter().map(|node| &node.name).zip(0..).collect();
    let mut same_name = |node: &Node| {
        let known: &Node = &old[*by_name.get(&node.name)?];
        match (&known.address, &node.address) {
            (Some(old), Some(new)) if old != new => None,
            _ => by_name.remove(&node.name),
        }
    };
    let matches: Vec<_> = new.iter().map(&mut same_name).collect();
    let mut by_address: BTreeMap<_, _> = by_name
        .into_values()
        .map(|index| (endpoint(&old[index]), index))
        .collect();
    new.iter()
        .zip(matches)
        .map(|(node, found)| found.or_else(|| by_address.remove(&endpoint(node))))
        .collect()
}

/// Lists the nodes whose load includes `key`. A Redis replica only mirrors its master.
pub(super) fn holders(topology: &Topology, key: &[u8], nodes: &mut Vec<usize>) {
    let copies = if topology.slots().is_some() {
        1
    } else {
        topology.replicas()
    };
    nodes.resize(copies, 0);
    let found = topology.owners(key, nodes);
    nodes.truncate(found);
    nodes.retain(|&node| !topology.nodes()[node].is_down);
}

/// Returns the live nodes in each Redis node's shard, or nothing for other systems.
fn shard_sizes(topology: &Topology) -> Vec<usize> {
    fn master(node: &Node) -> &String {
        match &node.role {
            Role::Replica { of } => of,
            _ => &node.name,
        }
    }
    let nodes = || {
        topology
            .nodes()
            .iter()
            .filter(|_| topology.slots().is_some())
    };
    let mut sizes = BTreeMap::<_, usize>::new();
    for node in nodes() {
        *sizes.entry(master(node)).or_default() += usize::from(!node.is_down);
    }
    nodes().map(|node| sizes[master(node)]).collect()
}

/// Returns each node's fair share of all copies. A datacenter's share follows its replication factor.
pub(super) fn fair_shares(topology: &Topology) -> Vec<f64> {
    let (nodes, datacenters) = (topology.nodes(), topology.datacenters());
    let mut totals = BTreeMap::<_, f64>::new();
    let group = |node: &Node| {
        datacenters
            .iter()
            .position(|(name, _)| Some(name) == node.datacenter.as_ref())
    };
    for node in nodes {
        *totals.entry(group(node)).or_default() += serving_weight(node);
    }
    let copies: usize = datacenters.iter().map(|(_, copies)| copies).sum();
    let share = |node: &Node| match group(node) {
        _ if !node.is_serving() => 0.0,
        None if copies > 0 => 0.0,
        None => node.weight / totals[&None],
        Some(index) => {
            node.weight / totals[&Some(index)] * datacenters[index].1 as f64 / copies as f64
        }
    };
    nodes.iter().map(share).collect()
}

pub(super) fn serving_weight(node: &Node) -> f64 {
    if node.is_serving() { node.weight } else { 0.0 }
}

/// Returns each node's load relative to its fair share, given `(load, weight)` pairs.
pub(super) fn relative_loads(nodes: impl Iterator<Item = (u64, f64)> + Clone) -> Vec<f64> {
    let total_load: f64 = nodes.clone().map(|(load, _)| load as f64).sum();
    let total_weight: f64 = nodes.clone().map(|(_, weight)| weight).sum();
    let ratios = nodes.map(|(load, weight)| (load as f64 / total_load) / (weight / total_weight));
    ratios
        .map(|ratio| if ratio.is_finite() { ratio } else { 0.0 })
        .collect()
}

/// Returns the highest of the [`relative_loads`].
pub(super) fn peak(nodes: impl Iterator<Item = (u64, f64)> + Clone) -> f64 {
    relative_loads(nodes).into_iter().fold(1.0, f64::max)
}

/// Running totals over a [`Diff`].
pub(super) struct Tally {
    pub(super) diff: Diff,
    pub(super) nodes: Vec<NodeLoad>,
    transfers: BTreeMap<(usize, usize), Load>,
    pub(super) total: Load,
    /// The keys that get at least one new copy.
    pub(super) moved: Load,
    /// The number of keys that no node serves before the change.
    pub(super) unserved: u64,
    /// The keys that have a server before the change, and none after.
    pub(super) stranded: Load,
    /// The keys that keep some of their copies, but not as many.
    pub(super) degraded: Load,
    /// The number of keys that only the new system does not hash.
    pub(super) unhashed: u64,
}

impl Tally {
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
            unserved: 0,
            stranded: Load::default(),
            degraded: Load::default(),
            unhashed: 0,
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
            self.diff.copy_counts[1] = self.diff.copy_counts[0];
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
            [0, _] => self.unserved += load.keys,
            [_, 0] => self.stranded += load,
            [before, after] if after < before => self.degraded += load,
            _ => {}
        }
        for (copy, (from, to)) in self.diff.copies().enumerate() {
            if copy == 0 {
                self.moved += load;
            }
            self.nodes[from].sent += load;
            self.nodes[to].received += load;
            *self.transfers.entry((from, to)).or_default() += load;
        }
    }

    pub(super) fn moved_share(&self) -> f64 {
        Measure::Keys.share(self.moved, self.total)
    }

    /// Returns the transfers, those with the most keys first.
    pub(super) fn transfers(&self) -> Vec<Transfer> {
        let name = |node: usize| self.diff.names[node].clone();
        let named = self.transfers.iter().map(|(&(from, to), &load)| Transfer {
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

/// Returns the share of copies that must move for each node to hold its fair share, before and
/// after, given each node's two weights.
pub(super) fn ideal_share(weights: impl Iterator<Item = (f64, f64)> + Clone) -> f64 {
    let old_total: f64 = weights.clone().map(|(old, _)| old).sum();
    let new_total: f64 = weights.clone().map(|(_, new)| new).sum();
    weights
        .map(|(old, new)| (new / new_total - old / old_total).max(0.0))
        .sum()
}
