//! Looks up nodes in the table that the engine reports.

use ringlab_core::ring::NodeId;
use ringlab_sim::engine::protocol::{NodeRow, NodeState, NodeTable};

/// Looks up the row of `node`. O(log rows).
#[must_use]
pub fn row_of(table: &NodeTable, node: NodeId) -> Option<&NodeRow> {
    let index = table.rows.binary_search_by_key(&node, |row| row.id).ok()?;
    table.rows.get(index)
}

/// Returns the name of `node`, or its id if it is no longer in the table.
#[must_use]
pub fn name_of(table: &NodeTable, node: NodeId) -> String {
    row_of(table, node).map_or_else(|| format!("#{}", node.0), |row| row.name.to_string())
}

/// Returns the nodes that have not been removed.
pub fn present(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    table
        .rows
        .iter()
        .filter(|row| row.state != NodeState::Removed)
}
