//! Parsers that extract nodes, weights and the placement algorithm from other systems'
//! configuration files and command output.
//!
//! A setting whose placement cannot be reproduced exactly is rejected, never approximated.
//!
//! [`Topology::parse`](super::Topology::parse) runs them.

mod cassandra;
mod cassandra_ranges;
mod format;
mod haproxy;
mod nginx;
mod redis;
mod config;
mod embedded;
mod envoy;
mod graphite;
mod kafka;
mod twemproxy;
mod words;
mod yaml;
mod text;
mod source;
mod node_list;

#[cfg(test)]
mod tests;

pub(crate) use self::config::{Balancing, NamedConfig};
pub(crate) use self::embedded::embedded;
use self::format::Format;
pub(crate) use self::node_list::NodeList;
pub(crate) use self::redis::SlotMap;
pub use self::source::Source;
pub(crate) use self::text::decode;

use super::topology::KafkaCluster;

/// Maximum input size in bytes.
pub const IMPORT_BYTES_MAX: usize = 16 << 20;

/// The contents of a file.
pub(crate) enum Imported {
    Pools(Vec<NamedConfig>),
    /// The topics, and the brokers.
    Kafka(Vec<NamedConfig>, KafkaCluster),
    Redis(SlotMap),
    Cassandra(cassandra::TokenRing),
    Nodes(NodeList),
}

/// Parses text that [`decode`] returned.
pub(crate) fn read(text: &str, source: Source) -> Result<Imported, ImportError> {
    Ok(match source {
        Source::Twemproxy => Imported::Pools(twemproxy::read(text)?),
        Source::Nginx => Imported::Pools(nginx::read(text)?),
        Source::Haproxy => Imported::Pools(haproxy::read(text)?),
        Source::Envoy => Imported::Pools(envoy::read(text)?),
        Source::Graphite => Imported::Pools(graphite::read(text)?),
        Source::Kafka => kafka::read(text)?,
        Source::Redis => Imported::Redis(redis::read(text)?),
        Source::Cassandra if text.contains("TokenRange") => {
            Imported::Cassandra(cassandra_ranges::read(text)?)
        }
        Source::Cassandra => Imported::Cassandra(cassandra::read(text)?),
        Source::Nodes => Imported::Nodes(node_list::read(text)?),
    })
}

/// A syntax error or unsupported setting, with its position in the input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {what}")]
pub struct ImportError {
    /// The 1-based line number.
    pub line: usize,
    /// The 1-based column, counted in characters.
    pub column: usize,
    /// A description of the problem.
    pub what: String,
}

impl ImportError {
    fn new(position: Position, message: impl Into<String>) -> Self {
        Self {
            line: position.line,
            column: position.column,
            what: message.into(),
        }
    }
}

/// A 1-based line and column in the input.
#[derive(Clone, Copy)]
struct Position {
    line: usize,
    column: usize,
}

impl Position {
    /// The start of the input, also used for errors about the input as a whole.
    const START: Self = Self { line: 1, column: 1 };
}

fn check_size(bytes: usize) -> Result<(), ImportError> {
    if bytes > IMPORT_BYTES_MAX {
        let message = format!(
            "the input has {bytes} bytes; the limit is {IMPORT_BYTES_MAX}, so pass only the part that \
             lists the nodes"
        );
        return Err(ImportError::new(Position::START, message));
    }
    Ok(())
}
