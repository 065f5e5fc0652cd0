//! View model of the placement comparison: each node's keys relative to its fair share.

use crate::wire::{Comparison, NodeCounts};

#[cfg(test)]
mod tests;

/// The number of rows shown initially. More would take longer than a frame to render.
pub const ROWS_INITIAL: usize = 50;
/// The maximum number of rows shown.
pub const ROWS_MAX: usize = 500;

/// One node's row in the comparison table.
#[derive(Clone, Debug, PartialEq)]
pub struct Row<'a> {
    /// The node's zero-based position in the configuration.
    pub index: usize,
    /// The node's name.
    pub name: &'a str,
    /// The node's share in the imported system.
    pub in_system: Share,
    /// The node's share on Ringlab's ring.
    pub on_ring: Share,
}

/// A node's share of the keys under one placement.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Share {
    /// The number of keys on the node.
    pub keys: u64,
    /// The total number of keys.
    pub total: u64,
    /// The ratio of `keys` to the node's weighted fair share of the assigned keys, or `None` if
    /// that share is zero.
    pub fair_ratio: Option<f64>,
}

/// Returns the rows, starting with the imported system's fullest node. Ties keep the
/// configuration's order. O(nodes log nodes).
#[must_use]
pub fn rows(comparison: &Comparison) -> Vec<Row<'_>> {
    let weight = total_weight(comparison);
    let all = comparison.keys + comparison.unassigned;
    let nodes = comparison.nodes.iter().enumerate();
    let rows = nodes.map(|(index, node)| Row {
        index,
        name: node.name.as_str(),
        in_system: Share {
            total: all,
            ..share(node, node.in_system, comparison.keys, weight)
        },
        on_ring: share(node, node.on_ring, all, weight),
    });
    let mut rows: Vec<Row<'_>> = rows.collect();
    let fair_ratio = |row: &Row<'_>| row.in_system.fair_ratio.unwrap_or(-1.0);
    rows.sort_by(|one, other| fair_ratio(other).total_cmp(&fair_ratio(one)));
    rows
}

/// Returns the index of the node with the most keys for its weight, and its ratio to the fair
/// share. The first node wins a tie. O(nodes).
#[must_use]
pub fn fullest(comparison: &Comparison, keys: impl Fn(&NodeCounts) -> u64) -> Option<(usize, f64)> {
    let weight = total_weight(comparison);
    let all = comparison.nodes.iter().map(&keys).sum();
    let fair_ratio =
        |(index, node)| Some((index, share(node, keys(node), all, weight).fair_ratio?));
    let max_by_ratio =
        |one: (usize, f64), other: (usize, f64)| if other.1 > one.1 { other } else { one };
    comparison
        .nodes
        .iter()
        .enumerate()
        .filter_map(fair_ratio)
        .reduce(max_by_ratio)
}

fn share(node: &NodeCounts, keys: u64, total: u64, total_weight: u64) -> Share {
    let fair = total as f64 * node.weight as f64 / total_weight as f64;
    Share {
        keys,
        total,
        fair_ratio: (fair > 0.0).then(|| keys as f64 / fair),
    }
}

fn total_weight(comparison: &Comparison) -> u64 {
    comparison.nodes.iter().map(|node| node.weight).sum()
}
