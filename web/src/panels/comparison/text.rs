//! User-facing text of the placement comparison.

use crate::ui::numbers::{count, factor, percent_of};
use crate::ui::text::plural;
use crate::wire::{Moved, SystemText};

/// Heading of the columns for Ringlab's ring.
pub const OURS: &str = "Ringlab's ring";
/// Heading of the node column.
pub const NODE: &str = "Node";
/// Column headings for each placement: the key count and its ratio to the fair share.
pub const COLUMNS: [&str; 2] = ["Keys", "× fair"];
/// Label of the drop-down that selects the node to remove.
pub const LEAVING: &str = "Node that goes";
/// The option that removes the fullest node.
pub const FULLEST: &str = "the fullest";
/// Accessible name of the progress bar.
pub const PLACED: &str = "Keys placed";
/// Label of the cancel button.
pub const STOP: &str = "Stop";
/// Label of the button that restarts a cancelled comparison.
pub const COUNT: &str = "Count again";
/// Shown after the user cancels.
pub const STOPPED: &str = "Stopped before all keys were placed.";
/// Placeholder for the ratio of a node whose fair share is zero.
pub const NONE: &str = "–";

/// Returns the name of the system that uses `config_format`.
#[must_use]
pub const fn system(whose: SystemText) -> &'static str {
    match whose {
        SystemText::Twemproxy => "twemproxy",
        SystemText::Nginx => "nginx",
        SystemText::Haproxy => "HAProxy",
        SystemText::RedisNodes | SystemText::RedisGroups => "Redis Cluster",
        SystemText::Cassandra | SystemText::CassandraRanges => "Cassandra",
    }
}

/// Formats the section title.
#[must_use]
pub fn title(whose: SystemText) -> String {
    format!("How {} itself places these keys", system(whose))
}

/// Explains how the system places keys and what the comparison leaves out.
#[must_use]
pub const fn note(whose: SystemText) -> &'static str {
    match whose {
        SystemText::Nginx => {
            "Right to the bit as hash … consistent does it; a key stands for the value that is hashed. Primaries only: what is tried when a node does not answer is not counted. Fair is by weight."
        }
        SystemText::Haproxy => {
            "Right to the bit by hash-type consistent and the hash function of this backend; a key stands for the value that balance takes. Ids are hashed, not names: where the text states none, those after a node that goes become smaller by one. Primaries only. Fair is by weight."
        }
        SystemText::Twemproxy => {
            "Right to the bit by ketama and the hash of this pool. Primaries only: nodes that are ejected are not counted. Fair is by weight."
        }
        SystemText::RedisNodes | SystemText::RedisGroups => {
            "By CRC16 and the slots as they are told; of a key with braces what stands in the first pair counts. Primaries only. Fair is by slots."
        }
        SystemText::Cassandra | SystemText::CassandraRanges => {
            "By Murmur3 and the tokens as they are told, of all datacenters together; a key stands for the key of a row, one column of text. Primaries only: further copies go by a keyspace's strategy. Fair is by the number of tokens."
        }
    }
}

/// Formats the progress message.
#[must_use]
pub fn counting(done: u64, total: u64) -> String {
    format!("Placing keys: {}", percent_of(done, total))
}

/// Describes the fullest node of each placement, given its name and its ratio to the fair share.
#[must_use]
pub fn fullest(whose: SystemText, theirs: (&str, f64), ours: (&str, f64)) -> String {
    format!(
        "{}: {} is fullest with {} × its fair share. {OURS}: {}, {} ×.",
        system(whose),
        theirs.0,
        factor(theirs.1),
        ours.0,
        factor(ours.1),
    )
}

/// Describes the keys that move when `leaving` is removed, out of `keys` in total.
///
/// `in_system` is `None` if the system's operators reassign keys manually. The node's own `held`
/// keys are then given as a lower bound.
#[must_use]
pub fn removal(
    whose: SystemText,
    leaving: &str,
    keys: u64,
    held: u64,
    theirs: Option<Moved>,
    ours: Moved,
) -> String {
    let system = system(whose);
    let theirs = match theirs {
        Some(moved) => format!("{system} moves {}", moves(moved, keys)),
        None => format!(
            "{system} moves its {} ({}) at least: operators say to which nodes, and what else",
            plural(held, "key", "keys"),
            percent_of(held, keys),
        ),
    };
    format!(
        "Without {leaving}, {theirs}. {OURS} moves {}.",
        moves(ours, keys)
    )
}

fn moves(moved: Moved, of: u64) -> String {
    let needless = match moved.needless {
        0 => "none needlessly".to_owned(),
        needless => format!(
            "{} of them needlessly, between nodes that stay",
            count(needless)
        ),
    };
    let keys = plural(moved.keys, "key", "keys");
    format!("{keys} ({}), {needless}", percent_of(moved.keys, of))
}

/// Reports keys that fall in unassigned slots.
#[must_use]
pub fn homeless(keys: u64) -> String {
    let lie = if keys == 1 { "lies" } else { "lie" };
    format!(
        "{} {lie} in slots that no node has.",
        plural(keys, "key", "keys")
    )
}

/// Formats the table caption for screen readers.
#[must_use]
pub fn caption(whose: SystemText) -> String {
    format!("Keys of each node, by {} and by {OURS}", system(whose))
}

/// Formats the note below a truncated table.
#[must_use]
pub fn cut(shown: usize, nodes: usize) -> String {
    format!(
        "The {} fullest of {} nodes.",
        count(shown as u64),
        count(nodes as u64)
    )
}

/// Formats the label of the button that shows more rows.
#[must_use]
pub fn more(nodes: usize) -> String {
    format!("Show {}", count(nodes as u64))
}

/// Formats the error for nodes that cannot form a placement.
#[must_use]
pub fn refused(why: &str) -> String {
    format!("It cannot be placed: {why}.")
}
