//! User-facing text of the nodes panel.

use ringlab_sim::engine::protocol::{Condition, NodeState};

use super::model::Column;
use crate::ui::numbers::count;
use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Nodes";
/// Button that adds one node.
pub const ADD: &str = "Add node";
/// Label of the node count field.
pub const HOW_MANY: &str = "Number of nodes";
/// Label of the name field.
pub const NAME: &str = "Name";
/// Placeholder that describes the default name.
pub const NAME_HINT: &str = "next free";
/// Label of the weight field.
pub const WEIGHT: &str = "Weight";
/// Label of the zone field.
pub const ZONE: &str = "Zone";
/// Placeholder that describes the default zone.
pub const ZONE_HINT: &str = "least used";
/// Heading of the column of remove buttons.
pub const REMOVE: &str = "Remove";
/// Legend for the key bars.
pub const LEGEND: &str = "bar: now · outline: before · tick: fair share";

/// Formats the label of the button that adds several nodes.
#[must_use]
pub fn add_many(nodes: u32) -> String {
    format!("Add {}", count(nodes.into()))
}

/// Returns the heading of a column.
#[must_use]
pub const fn column(column: Column) -> &'static str {
    match column {
        Column::Node => "Node",
        Column::Weight => "Weight",
        Column::VirtualNodes => "Virtual",
        Column::Zone => "Zone",
        Column::Keys => "Keys",
        Column::Delta => "Change",
        Column::Bytes => "Bytes",
        Column::Requests => "Requests",
        Column::Share => "Ring",
        Column::Held => "Copies held",
    }
}

/// Returns the tooltip of a column.
#[must_use]
pub const fn column_note(column: Column) -> &'static str {
    match column {
        Column::Node => "Name, and how the node is",
        Column::Weight => {
            "Its part beside the others': 2 takes twice as much as 1, 0 stores nothing"
        }
        Column::VirtualNodes => "Its virtual nodes: places where its ranges end on the ring",
        Column::Zone => "Where it stands: a rack, a data centre; what may fail together",
        Column::Keys => "Keys of which it is the primary, each counted once in the table",
        Column::Delta => "The same against before the last membership change",
        Column::Bytes => "Bytes of the keys of which it is the primary",
        Column::Requests => "Its part of all requests, by the keys of which it is the primary",
        Column::Share => "Its part of the ring",
        Column::Held => "Keys of which it holds a copy, as primary or not",
    }
}

/// Returns the glyph and label of a node's fault, or of its membership state if it is healthy.
#[must_use]
pub const fn state(state: NodeState, condition: Condition) -> (&'static str, &'static str) {
    match condition {
        Condition::Apart => return ("⊘", "cut off"),
        Condition::Paused => return ("‖", "paused"),
        Condition::Crashed => return ("✕", "crashed"),
        Condition::Wiped => return ("∅", "wiped"),
        Condition::Blank => return ("◌", "blank"),
        Condition::Well => {}
    }
    match state {
        NodeState::Joining => ("◐", "joining"),
        NodeState::Live => ("●", "live"),
        NodeState::Leaving => ("◑", "leaving"),
        NodeState::Removed => ("○", "removed"),
    }
}

/// Formats the totals in the panel's footer.
#[must_use]
pub fn summary(nodes: u64, virtual_nodes: u64) -> String {
    let nodes = plural(nodes, "node", "nodes");
    format!(
        "{nodes} · {}",
        plural(virtual_nodes, "virtual node", "virtual nodes")
    )
}

/// Formats the accessible name of a remove button.
#[must_use]
pub fn remove(name: &str) -> String {
    format!("Remove {name}")
}

/// Formats the accessible name of a weight field.
#[must_use]
pub fn weight_of(name: &str) -> String {
    format!("Weight of {name}")
}

/// Formats the accessible name of a zone field.
#[must_use]
pub fn zone_of(name: &str) -> String {
    format!("Zone of {name}")
}

/// Formats the tooltip of a key bar.
#[must_use]
pub fn bar(now: u64, before: Option<&str>, fair: &str) -> String {
    let now = plural(now, "key", "keys");
    match before {
        Some(before) => format!("{now}; {before} before the last change; fair share {fair}"),
        None => format!("{now}; fair share {fair}"),
    }
}
