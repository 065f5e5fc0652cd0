//! User-facing text of the configuration import.

use crate::panels::comparison::text::system;
use crate::ui::text::plural;
use crate::wire::{CONFIG_BYTES_MAX, ConfigError, ConfigFormat};

/// Title of the collapsible section.
pub const TITLE: &str = "Nodes from a configuration";
/// Description of the accepted formats.
pub const FORMATS: &str = "nginx (upstream with hash … consistent), HAProxy (backend with hash-type consistent), twemproxy (YAML), Redis Cluster (CLUSTER NODES, CLUSTER SHARDS) or Cassandra (nodetool ring, nodetool describering). Read in this tab, never uploaded.";
/// Label of the text area.
pub const TEXT: &str = "Text of the configuration";
/// Button that opens the file dialog.
pub const PICK: &str = "Open a file";
/// Label of the cluster selector.
pub const WHICH: &str = "Which one";
/// Button that applies the imported nodes.
pub const REPLACE: &str = "Replace the ring's nodes";
/// Explains what applying the nodes changes and what it keeps.
pub const NOTE: &str = "They take the place of the nodes that stand; keys and settings stay. Keys are then placed by Ringlab's ring, not as that system places them.";
/// Shown once the nodes have been applied.
pub const REPLACED: &str = "These nodes are the ring's.";

/// Returns a suffix that names the command whose output has this format, if there is one.
const fn source_command(config_format: ConfigFormat) -> &'static str {
    match config_format {
        ConfigFormat::Twemproxy | ConfigFormat::Nginx | ConfigFormat::Haproxy => "",
        ConfigFormat::RedisNodes => ", CLUSTER NODES",
        ConfigFormat::RedisGroups => ", CLUSTER SHARDS",
        ConfigFormat::Cassandra => ", nodetool ring",
        ConfigFormat::CassandraRanges => ", nodetool describering",
    }
}

/// Describes a parsed cluster.
#[must_use]
pub fn found(config_format: ConfigFormat, name: &str, nodes: usize) -> String {
    let nodes = plural(nodes as u64, "node", "nodes");
    let weighting = match config_format {
        ConfigFormat::Twemproxy | ConfigFormat::Nginx | ConfigFormat::Haproxy => "",
        ConfigFormat::RedisNodes | ConfigFormat::RedisGroups => {
            ", the masters, weighed by their slots"
        }
        ConfigFormat::Cassandra | ConfigFormat::CassandraRanges => {
            ", weighed by their tokens, with racks as zones"
        }
    };
    let name = if name.is_empty() {
        String::new()
    } else {
        format!(" {name}")
    };
    let (system, source_command) = (system(config_format), source_command(config_format));
    format!("{system}{source_command}{name}: {nodes}{weighting}.")
}

/// Formats a parse error with its position.
#[must_use]
pub fn error_message(ConfigError { line, column, what }: &ConfigError) -> String {
    format!("Line {line}, column {column}: {what}.")
}

/// Stands in for the file name in errors about pasted text.
pub const THE_TEXT: &str = "The text";

/// Formats the placeholder for text that was parsed but is too long to display.
#[must_use]
pub fn hidden_lines(lines: usize) -> String {
    let lines = plural(lines as u64, "line", "lines");
    format!("Read: {lines}, too long to show. What you type or paste here takes its place.")
}

/// Formats the error for input that exceeds the size limit.
#[must_use]
pub fn too_large(name: &str) -> String {
    let max = CONFIG_BYTES_MAX >> 20;
    format!("{name} has more than {max} MiB, the most that is read: is it a configuration?")
}

/// Formats the error for an unreadable file.
#[must_use]
pub fn unreadable(file: &str) -> String {
    format!("{file} cannot be read: it may have been moved or changed.")
}
