//! View model of the faults panel: which nodes are affected and which can be replaced.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::Health;
use ringlab_sim::engine::protocol::{Condition, NodeRow, NodeState, NodeTable};

#[cfg(test)]
mod tests;

/// The maximum number of nodes listed.
pub const AFFECTED_SHOWN_MAX: usize = 50;

/// Returns whether a node has a fault or is suspected of having one.
#[must_use]
pub fn is_unhealthy(row: &NodeRow) -> bool {
    row.condition != Condition::Well || row.health != Health::Up
}

/// Returns whether a node is unhealthy, stores hints, or differs from its peers.
fn is_affected(row: &NodeRow) -> bool {
    is_unhealthy(row) || row.hints > 0 || row.differing.is_some_and(|buckets| buckets > 0)
}

/// Returns the affected nodes, up to [`AFFECTED_SHOWN_MAX`].
pub fn affected(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    let rows = table.rows.iter().filter(|row| is_affected(row));
    rows.take(AFFECTED_SHOWN_MAX)
}

/// Returns the number of affected nodes that are not listed.
#[must_use]
pub fn omitted(table: &NodeTable) -> u64 {
    let total = table.rows.iter().filter(|row| is_affected(row)).count();
    total.saturating_sub(AFFECTED_SHOWN_MAX) as u64
}

/// Returns the number of unhealthy nodes and the total number of hints.
#[must_use]
pub fn counts(table: &NodeTable) -> (u64, u64) {
    let unhealthy = table.rows.iter().filter(|row| is_unhealthy(row)).count();
    let hints = table.rows.iter().map(|row| row.hints).sum();
    (unhealthy as u64, hints)
}

/// Returns the sorted ids of the nodes that actually have a fault.
#[must_use]
pub fn faulty_nodes(table: &NodeTable) -> Vec<NodeId> {
    let rows = table.rows.iter();
    let rows = rows.filter(|row| row.condition != Condition::Well);
    rows.map(|row| row.id).collect()
}

/// Returns whether a node has stopped and can be restarted.
#[must_use]
pub const fn is_down(row: &NodeRow) -> bool {
    matches!(row.condition, Condition::Crashed | Condition::Wiped)
}

/// Returns whether a node can be replaced. A leaving node cannot, as it has no ranges to pass on.
#[must_use]
pub fn is_replaceable(row: &NodeRow) -> bool {
    is_down(row) && row.state != NodeState::Leaving
}

/// The stopped nodes that can be replaced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replaceable {
    /// The node ids, sorted.
    pub ids: Vec<NodeId>,
    /// The node names, in the same order.
    pub names: Vec<String>,
}

impl Replaceable {
    /// Collects the replaceable nodes of `table`. O(rows).
    #[must_use]
    pub fn new(table: &NodeTable) -> Self {
        let rows = || table.rows.iter().filter(|row| is_replaceable(row));
        Self {
            ids: rows().map(|row| row.id).collect(),
            names: rows().map(|row| row.name.to_string()).collect(),
        }
    }
}

/// Returns the distinct conditions of the nodes, in order of first appearance.
#[must_use]
pub fn conditions(table: &NodeTable) -> Vec<Condition> {
    let mut found = Vec::new();
    for row in &table.rows {
        if !found.contains(&row.condition) {
            found.push(row.condition);
        }
    }
    found
}

/// Returns the nodes that a fault can be injected into.
pub fn fault_targets(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    let rows = table.rows.iter();
    rows.filter(|row| row.state != NodeState::Removed)
}

/// Returns the far side of the partition after adding `node` to it or removing `node` from it.
#[must_use]
pub fn partition_with(table: &NodeTable, node: NodeId, is_apart: bool) -> Vec<NodeId> {
    let others = table
        .rows
        .iter()
        .filter(|row| row.is_apart && row.id != node);
    let others = others.map(|row| row.id);
    others.chain(is_apart.then_some(node)).collect()
}
