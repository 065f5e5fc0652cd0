//! View model of the faults panel: which nodes are affected and which can be replaced.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::Health;
use ringlab_sim::engine::protocol::{Condition, NodeRow, NodeState, NodeTable};

#[cfg(test)]
mod tests;

/// The maximum number of nodes listed.
pub const TROUBLED_SHOWN_MAX: usize = 50;

/// Returns whether a node has a fault or is suspected of having one.
#[must_use]
pub fn is_troubled(row: &NodeRow) -> bool {
    row.condition != Condition::Well || row.health != Health::Up
}

/// Returns whether a node is unhealthy, stores hints, or differs from its peers.
fn is_told(row: &NodeRow) -> bool {
    is_troubled(row) || row.hints > 0 || row.differing.is_some_and(|buckets| buckets > 0)
}

/// Returns the affected nodes, up to [`AFFECTED_SHOWN_MAX`].
pub fn troubled(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    let rows = table.rows.iter().filter(|row| is_told(row));
    rows.take(TROUBLED_SHOWN_MAX)
}

/// Returns the number of affected nodes that are not listed.
#[must_use]
pub fn left_out(table: &NodeTable) -> u64 {
    let told = table.rows.iter().filter(|row| is_told(row)).count();
    told.saturating_sub(TROUBLED_SHOWN_MAX) as u64
}

/// Returns the number of unhealthy nodes and the total number of hints.
#[must_use]
pub fn counts(table: &NodeTable) -> (u64, u64) {
    let troubled = table.rows.iter().filter(|row| is_troubled(row)).count();
    let hints = table.rows.iter().map(|row| row.hints).sum();
    (troubled as u64, hints)
}

/// Returns the sorted ids of the nodes that actually have a fault.
#[must_use]
pub fn not_well(table: &NodeTable) -> Vec<NodeId> {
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
pub struct Down {
    /// The node ids, sorted.
    pub ids: Vec<NodeId>,
    /// The node names, in the same order.
    pub names: Vec<String>,
}

impl Down {
    /// Collects the replaceable nodes of `table`. O(rows).
    #[must_use]
    pub fn of(table: &NodeTable) -> Self {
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
pub fn there(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    let rows = table.rows.iter();
    rows.filter(|row| row.state != NodeState::Removed)
}

/// Returns the far side of the partition after adding `node` to it or removing `node` from it.
#[must_use]
pub fn apart_with(table: &NodeTable, node: NodeId, is_apart: bool) -> Vec<NodeId> {
    let others = table
        .rows
        .iter()
        .filter(|row| row.is_apart && row.id != node);
    let others = others.map(|row| row.id);
    others.chain(is_apart.then_some(node)).collect()
}
