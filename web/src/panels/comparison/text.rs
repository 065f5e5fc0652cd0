//! User-facing text of the placement comparison.

use crate::ui::numbers::{count, factor, percent_of};
use crate::ui::text::plural;
use crate::wire::{ConfigFormat, Moved};

/// Heading of the columns for Ringlab's ring.
pub const RING_NAME: &str = "Ringlab's ring";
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
pub const fn system(config_format: ConfigFormat) -> &'static str {
    match config_format {
        ConfigFormat::Twemproxy => "twemproxy",
        ConfigFormat::Nginx => "nginx",
        ConfigFormat::Haproxy => "HAProxy",
        ConfigFormat::RedisNodes | ConfigFormat::RedisGroups => "Redis Cluster",
        ConfigFormat::Cassandra | ConfigFormat::CassandraRanges => "Cassandra",
    }
}

/// Formats the section title.
#[must_use]
pub fn title(config_format: ConfigFormat) -> String {
    format!("How {} itself places these keys", system(config_format))
}

/// Explains how the system places keys and what the comparison leaves out.
#[must_use]
pub const fn note(config_format: ConfigFormat) -> &'static str {
    match config_format {
        ConfigFormat::Nginx => {
            "Right to the bit as hash … consistent does it; a key stands for the value that is hashed. Primaries only: what is tried when a node does not answer is not counted. Fair is by weight."
        }
        ConfigFormat::Haproxy => {
            "Right to the bit by hash-type consistent and the hash function of this backend; a key stands for the value that balance takes. Ids are hashed, not names: where the text states none, those after a node that goes become smaller by one. Primaries only. Fair is by weight."
        }
        ConfigFormat::Twemproxy => {
            "Right to the bit by ketama and the hash of this pool. Primaries only: nodes that are ejected are not counted. Fair is by weight."
        }
        ConfigFormat::RedisNodes | ConfigFormat::RedisGroups => {
            "By CRC16 and the slots as they are told; of a key with braces what stands in the first pair counts. Primaries only. Fair is by slots."
        }
        ConfigFormat::Cassandra | ConfigFormat::CassandraRanges => {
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
pub fn fullest(
    config_format: ConfigFormat,
    in_system: (&str, f64),
    on_ring: (&str, f64),
) -> String {
    format!(
        "{}: {} is fullest with {} × its fair share. {RING_NAME}: {}, {} ×.",
        system(config_format),
        in_system.0,
        factor(in_system.1),
        on_ring.0,
        factor(on_ring.1),
    )
}

/// Describes the keys that move when `leaving` is removed, out of `keys` in total.
///
/// `in_system` is `None` if the system's operators reassign keys manually. The node's own `held`
/// keys are then given as a lower bound.
#[must_use]
pub fn removal(
    config_format: ConfigFormat,
    leaving: &str,
    keys: u64,
    held: u64,
    in_system: Option<Moved>,
    on_ring: Moved,
) -> String {
    let system = system(config_format);
    let in_system = match in_system {
        Some(moved) => format!("{system} moves {}", moves(moved, keys)),
        None => format!(
            "{system} moves its {} ({}) at least: operators say to which nodes, and what else",
            plural(held, "key", "keys"),
            percent_of(held, keys),
        ),
    };
    format!(
        "Without {leaving}, {in_system}. {RING_NAME} moves {}.",
        moves(on_ring, keys)
    )
}

fn moves(moved: Moved, total: u64) -> String {
    let needless = match moved.needless {
        0 => "none needlessly".to_owned(),
        needless => format!(
            "{} of them needlessly, between nodes that stay",
            count(needless)
        ),
    };
    let keys = plural(moved.keys, "key", "keys");
    format!("{keys} ({}), {needless}", percent_of(moved.keys, total))
}

/// Reports keys that fall in unassigned slots.
#[must_use]
pub fn unassigned(keys: u64) -> String {
    let verb = if keys == 1 { "lies" } else { "lie" };
    format!(
        "{} {verb} in slots that no node has.",
        plural(keys, "key", "keys")
    )
}

/// Formats the table caption for screen readers.
#[must_use]
pub fn caption(config_format: ConfigFormat) -> String {
    format!(
        "Keys of each node, by {} and by {RING_NAME}",
        system(config_format)
    )
}

/// Formats the note below a truncated table.
#[must_use]
pub fn truncated(shown: usize, nodes: usize) -> String {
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
pub fn refused(reason: &str) -> String {
    format!("It cannot be placed: {reason}.")
}
