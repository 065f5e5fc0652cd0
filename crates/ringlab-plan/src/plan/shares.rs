//! Fair shares, and the figures that are measured against them.

use std::collections::BTreeMap;

use crate::placement::topology::{Node, Topology};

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

/// Returns the [`fair_shares`], but 0 for a Redis master without slots, which takes no part yet.
pub(super) fn shares_in_use(topology: &Topology) -> Vec<f64> {
    let shares = fair_shares(topology);
    let Some(slots) = topology.slots() else {
        return shares;
    };
    let mut in_use = vec![0.0; shares.len()];
    for master in slots.iter().flatten().copied().map(usize::from) {
        in_use[master] = shares[master];
    }
    in_use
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

/// Returns the share of copies that must move for each node to hold its fair share, before and
/// after, given each node's two weights.
pub(super) fn ideal_share(weights: impl Iterator<Item = (f64, f64)> + Clone) -> f64 {
    let old_total: f64 = weights.clone().map(|(old, _)| old).sum();
    let new_total: f64 = weights.clone().map(|(_, new)| new).sum();
    weights
        .map(|(old, new)| (new / new_total - old / old_total).max(0.0))
        .sum()
}
