//! View model of the placement comparison: each node's keys relative to its fair share.

use crate::wire::{Compared, Comparison};

#[cfg(test)]
mod tests;

/// The number of rows shown initially. More would take longer than a frame to render.
pub const ROWS_FIRST: usize = 50;
/// The maximum number of rows shown.
pub const ROWS_MAX: usize = 500;

/// One node's row in the comparison table.
#[derive(Clone, Debug, PartialEq)]
pub struct Row<'a> {
    /// The node's zero-based position in the configuration.
    pub number: usize,
    /// The node's name.
    pub name: &'a str,
    /// The node's share in the imported system.
    pub theirs: Part,
    /// The node's share on Ringlab's ring.
    pub ours: Part,
}

/// A node's share of the keys under one placement.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Part {
    /// The number of keys on the node.
    pub keys: u64,
    /// The total number of keys.
    pub of: u64,
    /// The ratio of `keys` to the node's weighted fair share of the assigned keys, or `None` if
    /// that share is zero.
    pub over: Option<f64>,
}

/// Returns the rows, starting with the imported system's fullest node. Ties keep the
/// configuration's order. O(nodes log nodes).
#[must_use]
pub fn rows(comparison: &Comparison) -> Vec<Row<'_>> {
    let weight = total_weight(comparison);
    let all = comparison.keys + comparison.homeless;
    let nodes = comparison.nodes.iter().enumerate();
    let rows = nodes.map(|(number, node)| Row {
        number,
        name: node.name.as_str(),
        theirs: Part {
            of: all,
            ..part(node, node.theirs, comparison.keys, weight)
        },
        ours: part(node, node.ours, all, weight),
    });
    let mut rows: Vec<Row<'_>> = rows.collect();
    let over = |row: &Row<'_>| row.theirs.over.unwrap_or(-1.0);
    rows.sort_by(|one, other| over(other).total_cmp(&over(one)));
    rows
}

/// Returns the index of the node with the most keys for its weight, and its ratio to the fair
/// share. The first node wins a tie. O(nodes).
#[must_use]
pub fn fullest(comparison: &Comparison, keys: impl Fn(&Compared) -> u64) -> Option<(usize, f64)> {
    let weight = total_weight(comparison);
    let all = comparison.nodes.iter().map(&keys).sum();
    let over = |(number, node)| Some((number, part(node, keys(node), all, weight).over?));
    let fuller = |one: (usize, f64), other: (usize, f64)| if other.1 > one.1 { other } else { one };
    comparison
        .nodes
        .iter()
        .enumerate()
        .filter_map(over)
        .reduce(fuller)
}

fn part(node: &Compared, keys: u64, of: u64, total_weight: u64) -> Part {
    let fair = of as f64 * node.weight as f64 / total_weight as f64;
    Part {
        keys,
        of,
        over: (fair > 0.0).then(|| keys as f64 / fair),
    }
}

fn total_weight(comparison: &Comparison) -> u64 {
    comparison.nodes.iter().map(|node| node.weight).sum()
}
