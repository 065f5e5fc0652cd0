//! User-facing text of the faults panel.

use ringlab_sim::engine::protocol::Condition;
use ringlab_sim::engine::protocol::Health;

use crate::ui::text::plural;

/// The panel title.
pub const TITLE: &str = "Faults";
/// Label of the node selector and heading of the node column.
pub const NODE: &str = "Node";
/// Button that suspends a node.
pub const PAUSE: &str = "Pause";
/// Button that resumes a paused node.
pub const RESUME: &str = "Resume";
/// Button that moves a node to the far side of the partition.
pub const CUT_OFF: &str = "Cut off";
/// Button that returns a node to the clients' side of the partition.
pub const RECONNECT: &str = "Reconnect";
/// Button that crashes a node.
pub const CRASH: &str = "Crash";
/// Button that restarts a node from its disk.
pub const RESTART: &str = "Restart";
/// Button that stops a node and erases its disk.
pub const WIPE: &str = "Wipe disk";
/// Button that replaces stopped nodes with new ones.
pub const REPLACE: &str = "Replace";
/// Button that ends all faults.
pub const HEAL: &str = "Heal all";
/// Caption of the table of affected nodes.
pub const AFFECTED: &str = "Nodes in trouble";
/// Column heading: the node's actual condition.
pub const CONDITION: &str = "Condition";
/// Column heading: the node's health as seen by the coordinator.
pub const HEALTH: &str = "Believed";
/// Column heading: the hints stored for other nodes.
pub const HINTS: &str = "Hints";
/// Column heading: the buckets that differed in the latest anti-entropy round.
pub const DIFFERING: &str = "Buckets differing";
/// Explains how faults interact with the rest of the dashboard.
pub const NOTE: &str = "Nodes that are cut off hear only each other; clients and their coordinator stand on the other side. One that crashed keeps what its disk had synced. What a node missed reaches it by hints, while the quorum is sloppy, by the next read of the key, or by anti-entropy, once that is on in the settings. One that never comes back is replaced, which is a membership change. Faults change no ownership and do not travel in a link. Undo and redo start the cluster afresh, and faults end with it, unless what they take back is a setting that is not of the layout.";

/// Returns the label of a condition.
#[must_use]
pub const fn condition(condition: Condition) -> &'static str {
    match condition {
        Condition::Well => "well",
        Condition::Apart => "cut off",
        Condition::Paused => "paused",
        Condition::Crashed => "crashed",
        Condition::Wiped => "wiped",
        Condition::Blank => "blank",
    }
}

/// Explains a condition and how to recover from it. Returns `None` for a healthy node.
#[must_use]
pub const fn advice(condition: Condition) -> Option<&'static str> {
    match condition {
        Condition::Well => None,
        Condition::Apart => Some("cut off: reconnect it, and it catches up"),
        Condition::Paused => Some("paused: resume it, and it catches up"),
        Condition::Crashed => Some(
            "crashed: restart it, and it goes on with what its disk had synced; or replace it, and a new node of its name takes its part",
        ),
        Condition::Wiped => Some(
            "wiped: replace it, and a new node of its name takes its part; or restart it, and it comes back blank",
        ),
        Condition::Blank => Some(
            "blank: it runs and is believed up, but its disk is empty and it answers for nothing until the next change of the layout takes it in again: add a node, enter another weight, or crash it and replace it",
        ),
    }
}

/// Formats the accessible name of the replace button.
#[must_use]
pub fn replace(names: &[String]) -> String {
    format!("Replace {}", names.join(", "))
}

/// Returns the tooltip of the replace button for `down` stopped nodes.
#[must_use]
pub fn replace_note(down: usize) -> &'static str {
    match down {
        0 | 1 => "a new node takes its part; it never comes back",
        _ => {
            "new nodes take the parts of all that are down, as a change waits for each that is not replaced"
        }
    }
}

/// Returns the label of a failure detector state.
#[must_use]
pub const fn health(health: Health) -> &'static str {
    match health {
        Health::Up => "up",
        Health::Suspect => "suspect",
        Health::Down => "down",
    }
}

/// Formats the panel's one-line summary.
#[must_use]
pub fn summary(unhealthy: u64, hints: u64) -> String {
    if unhealthy == 0 && hints == 0 {
        return "none".to_owned();
    }
    let hints = plural(hints, "hint kept", "hints kept");
    if unhealthy == 0 {
        return hints;
    }
    let nodes = plural(unhealthy, "node in trouble", "nodes in trouble");
    format!("{nodes} · {hints}")
}

/// Formats the note below a truncated table.
#[must_use]
pub fn omitted(nodes: u64) -> String {
    format!("and {} more", plural(nodes, "node", "nodes"))
}
