//! View model of the node table: sorting, bar scales, the visible window and node lookups.

use std::cmp::Ordering;

use ringlab_core::internal::sorted;
use ringlab_core::keyspace::Load;
use ringlab_sim::internal::engine::protocol::{
    Condition, NodeRow, NodeState, NodeTable, fair_shares,
};
use serde::{Deserialize, Serialize};

pub use crate::ui::tags::tag;

#[cfg(test)]
mod tests;

/// The height of a row in CSS pixels. Must match `--row` in `nodes.css`.
pub const ROW_HEIGHT: f64 = 28.0;
/// The height of the heading row in CSS pixels. Must match `--head` in `tokens.css`.
pub const HEAD_HEIGHT: f64 = 30.0;
/// Extra rows rendered on each side of the viewport, so that fast scrolling shows no gap.
const OVERSCAN_ROWS: usize = 6;

/// A sortable column.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Column {
    /// The node, in order of joining.
    #[default]
    Node,
    /// The node's fault or membership state.
    Status,
    /// The node's weight.
    Weight,
    /// The number of virtual nodes.
    VirtualNodes,
    /// The zone's name.
    Zone,
    /// The keys for which the node is the primary.
    Keys,
    /// The keys gained or lost in the latest change.
    Delta,
    /// The size of the keys for which the node is the primary.
    Bytes,
    /// The requests to the keys for which the node is the primary.
    Requests,
    /// The node's share of the ring.
    Share,
    /// The keys that the node stores, including replicas.
    Held,
}

/// The sort order of the table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The column to sort by.
    pub column: Column,
    /// Whether the largest value comes first.
    pub descending: bool,
}

/// The reference values that the table's bars are scaled to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Scale {
    /// The largest current, previous or fair key count of any node.
    pub keys: u64,
    /// The load of the whole cluster.
    pub total: Load,
    /// Whether there are previous counts to compare with.
    pub is_changed: bool,
}

/// The range of rows to render.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Window {
    /// The index of the first row.
    pub first: usize,
    /// The index after the last row.
    pub end: usize,
}

impl Order {
    /// Returns the order after a click on a heading. The current column is reversed; a new one
    /// starts descending if it is numeric and ascending otherwise.
    #[must_use]
    pub const fn clicked(self, column: Column) -> Self {
        if self.column as u8 == column as u8 {
            return Self {
                descending: !self.descending,
                ..self
            };
        }
        let descending = !matches!(column, Column::Node | Column::Zone);
        Self { column, descending }
    }

    /// Returns the indices of `rows` in this order, breaking ties by id. O(rows log rows).
    #[must_use]
    pub fn sorted_indices(self, rows: &[NodeRow]) -> Vec<usize> {
        let mut indices: Vec<usize> = (0..rows.len()).collect();
        sorted::sort_by(&mut indices, |&one, &other| {
            let order = compare(self.column, &rows[one], &rows[other]);
            let order = if self.descending {
                order.reverse()
            } else {
                order
            };
            order.then(rows[one].id.cmp(&rows[other].id))
        });
        indices
    }
}

impl Scale {
    /// Computes the scale of `table`. O(rows).
    #[must_use]
    pub fn new(table: &NodeTable) -> Self {
        let keys = |row: &NodeRow| {
            let before = row.before.map_or(0, |before| before.keys);
            row.primary
                .keys
                .max(before)
                .max(fair_keys(row, table.total.keys))
        };
        Self {
            keys: table.rows.iter().map(keys).max().unwrap_or(0).max(1),
            total: table.total,
            is_changed: table.rows.iter().any(|row| row.before.is_some()),
        }
    }
}

impl Window {
    /// Computes the window for a viewport of `height` pixels, scrolled down by `scrolled` pixels.
    #[must_use]
    pub fn new(rows: usize, scrolled: f64, height: f64) -> Self {
        let first = (scrolled.max(0.0) / ROW_HEIGHT) as usize;
        let visible = (height.max(0.0) / ROW_HEIGHT).ceil() as usize + 1;
        let first = first.min(rows);
        Self {
            first: first.saturating_sub(OVERSCAN_ROWS),
            end: (first + visible + OVERSCAN_ROWS).min(rows),
        }
    }
}

/// Returns a node's weighted fair share of `total` keys, rounded for display.
#[must_use]
pub fn fair_keys(row: &NodeRow, total: u64) -> u64 {
    (row.fair * total as f64).round() as u64
}

/// Returns each row's fair share of all copies.
pub(crate) fn fair_held(table: &NodeTable) -> Vec<f64> {
    fair_shares(
        &Vec::from_iter(table.rows.iter().map(|row| row.fair)),
        table.effective.0,
    )
}

fn compare(column: Column, one: &NodeRow, other: &NodeRow) -> Ordering {
    match column {
        Column::Node => one.id.cmp(&other.id),
        Column::Status => severity(one).cmp(&severity(other)),
        Column::Weight => one.weight.cmp(&other.weight),
        Column::VirtualNodes => one.virtual_nodes.cmp(&other.virtual_nodes),
        Column::Zone => one.zone.cmp(&other.zone),
        Column::Keys => one.primary.keys.cmp(&other.primary.keys),
        Column::Delta => delta(one).cmp(&delta(other)),
        Column::Bytes => one.primary.bytes.cmp(&other.primary.bytes),
        Column::Requests => one.primary.requests.cmp(&other.primary.requests),
        Column::Share => one.share.total_cmp(&other.share),
        Column::Held => one.held.keys.cmp(&other.held.keys),
    }
}

fn delta(row: &NodeRow) -> i128 {
    let before = row.before.map_or(0, |before| before.keys);
    i128::from(row.primary.keys) - i128::from(before)
}

fn severity(row: &NodeRow) -> (bool, bool) {
    (
        row.condition != Condition::Well,
        row.state != NodeState::Live,
    )
}
