//! Names a node's condition, and finds the faults that cause and end it.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Condition, Fault, NodeRow, NodeState, NodeTable};
use ringlab_sim::internal::lab::protocol::{Frame, Impairments};

use crate::ui::widgets::Tone;

#[cfg(test)]
mod tests;

/// Returns the label and tone of a node's fault, or else of its membership state.
pub(super) fn status(row: &NodeRow, frame: &Frame) -> (&'static str, Tone) {
    match (row.condition, row.state) {
        _ if is_dead(frame, row.id) => ("dead", Tone::Bad),
        (_, NodeState::Removed) => ("removed", Tone::Neutral),
        (Condition::Apart, _) => ("partitioned", Tone::Warn),
        (Condition::Paused, _) => ("paused", Tone::Warn),
        (Condition::Crashed, _) => ("crashed", Tone::Bad),
        (Condition::Wiped, _) => ("wiped", Tone::Bad),
        (Condition::Blank, _) => ("refilling", Tone::Bad),
        (_, NodeState::Joining) => ("joining", Tone::Neutral),
        _ if is_leaving(row) => ("leaving", Tone::Neutral),
        _ if delay_of(&frame.impairments, row.id) > 0 => ("slow", Tone::Warn),
        _ => ("up", Tone::Good),
    }
}

/// Returns whether a node was removed or replaced while down, and the change is not yet committed.
pub(super) fn is_dead(frame: &Frame, node: NodeId) -> bool {
    frame.health.dead.iter().any(|(dead, _)| *dead == node)
}

/// Returns whether there is a fault for [`Fault::Heal`] to end. A node that is refilling needs no help.
pub(super) fn can_heal(frame: &Frame) -> bool {
    let mut down = frame.health.down.iter();
    frame.impairments != Impairments::default()
        || down.any(|(_, condition)| *condition != Condition::Blank)
}

/// Explains a condition and how to recover from it.
pub(super) const fn advice(condition: Condition) -> &'static str {
    match condition {
        Condition::Well => "Inject a fault, then watch the headline and the charts.",
        Condition::Apart => "It can reach only other partitioned nodes. Reconnect it to catch up.",
        Condition::Paused => "Its messages are queued until you resume it.",
        Condition::Crashed => "Restart it from its disk, or replace it with a new node.",
        Condition::Wiped => {
            "Its disk is empty. Restart or replace it to copy what other replicas have."
        }
        Condition::Blank => "It serves no reads until every other replica has sent it their data.",
    }
}

/// Returns the delay of a slow node in milliseconds, or 0.
pub(super) fn delay_of(impairments: &Impairments, node: NodeId) -> u32 {
    let slow = impairments.slow.iter().find(|(slow, _)| *slow == node);
    slow.map_or(0, |(_, delay)| *delay)
}

/// Returns whether a node is being removed, even if the announcement has yet to reach it.
pub(super) fn is_leaving(row: &NodeRow) -> bool {
    row.state == NodeState::Leaving || (row.fair == 0.0 && row.weight.thousandths() > 0)
}

/// Returns whether a node has stopped and can be restarted.
pub(super) const fn is_stopped(row: &NodeRow) -> bool {
    matches!(row.condition, Condition::Crashed | Condition::Wiped)
}

/// Returns the label and fault of the button that crashes a running node or restarts a stopped one.
pub(super) const fn crash_or_restart(row: &NodeRow) -> (&'static str, Fault) {
    if is_stopped(row) {
        ("Restart", Fault::Restart(row.id))
    } else {
        ("Crash", Fault::Crash(row.id))
    }
}

/// Returns the label and fault of the button that cuts a node off or reconnects it.
pub(super) fn partition_or_reconnect(table: &NodeTable, row: &NodeRow) -> (&'static str, Fault) {
    let label = if row.is_apart {
        "Reconnect"
    } else {
        "Partition"
    };
    (
        label,
        Fault::Partition(partition_with(table, row.id, !row.is_apart)),
    )
}

/// Returns the label and fault of the button that wipes a node's disk, unless that is empty.
pub(super) fn wipe(row: &NodeRow) -> Option<(&'static str, Fault)> {
    (row.condition != Condition::Wiped).then_some(("Wipe disk", Fault::Wipe(row.id)))
}

/// Returns `node` and the stopped nodes to replace with it, which would otherwise block the change.
pub(super) fn replaced_with(table: &NodeTable, node: NodeId) -> Vec<NodeId> {
    let members = table
        .rows
        .iter()
        .filter(|row| matches!(row.state, NodeState::Live | NodeState::Joining));
    members
        .filter(|row| row.id == node || is_stopped(row))
        .map(|row| row.id)
        .collect()
}

/// Returns the far side of the partition after adding `node` to it or removing `node` from it.
fn partition_with(table: &NodeTable, node: NodeId, is_apart: bool) -> Vec<NodeId> {
    let others = table
        .rows
        .iter()
        .filter(|row| row.is_apart && row.id != node);
    others
        .map(|row| row.id)
        .chain(is_apart.then_some(node))
        .collect()
}
