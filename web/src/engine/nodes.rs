//! Looks up nodes in the table that the engine reports.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{NodeRow, NodeState, NodeTable};

use super::state::EngineState;

/// Gives the name of a node.
pub(crate) type Names<'a> = &'a dyn Fn(NodeId) -> String;

/// Looks up the row of `node`. O(log rows).
#[must_use]
pub fn row_of(table: &NodeTable, node: NodeId) -> Option<&NodeRow> {
    let index = table.rows.binary_search_by_key(&node, |row| row.id).ok()?;
    table.rows.get(index)
}

/// What a node is called that left before the history begins.
pub(crate) const FORMER_NODE: &str = "a former node";

/// Returns the name of `node`, also if it has left. If another has taken the name, it is `the old node2`.
#[must_use]
pub fn name_of(state: &EngineState, node: NodeId) -> String {
    let table = state.nodes.get();
    if let Some(row) = table.and_then(|table| row_of(table, node)) {
        return row.name.to_string();
    }
    let mut entries = state.entries().iter().rev();
    let Some(member) = entries.find_map(|entry| Some(&entry.members[entry.index_of(node)?])) else {
        return FORMER_NODE.to_owned();
    };
    if table.is_some_and(|table| table.rows.iter().any(|row| row.name == member.name)) {
        format!("the old {}", member.name)
    } else {
        member.name.to_string()
    }
}

/// Returns the nodes that have not been removed.
pub fn present(table: &NodeTable) -> impl Iterator<Item = &NodeRow> {
    table
        .rows
        .iter()
        .filter(|row| row.state != NodeState::Removed)
}
