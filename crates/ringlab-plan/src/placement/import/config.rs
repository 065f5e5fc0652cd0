//! What the parsers of pools produce.

use super::words::Word;
use super::{ImportError, Position};
pub(super) use crate::placement::topology::settings::Settings;
use crate::placement::topology::{Hashed, Node};

/// A pool, upstream, backend or Envoy cluster, whether or not it can be placed.
pub(crate) struct NamedConfig {
    pub(crate) name: String,
    pub(crate) balancing: Balancing,
    pub(crate) config: Result<Config, ImportError>,
    position: Position,
}

/// How a pool picks servers. If no pool is named, the earliest kind is preferred.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Balancing {
    Hashed,
    /// A Kafka topic that the brokers write themselves.
    Internal,
    Other,
}

pub(crate) struct Config {
    pub(crate) settings: Settings,
    /// What is hashed, unless the router can tell.
    pub(crate) hashed: Option<Hashed>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) warnings: Vec<String>,
}

impl NamedConfig {
    pub(super) fn new(
        name: Word<'_>,
        balancing: Balancing,
        config: Result<Config, ImportError>,
    ) -> Self {
        let Word { text, line, column } = name;
        Self {
            name: text.to_owned(),
            balancing,
            config,
            position: Position { line, column },
        }
    }

    /// Returns the configuration, which must have a server.
    pub(crate) fn into_config(self) -> Result<Config, ImportError> {
        let config = self.config?;
        if config.nodes.is_empty() {
            return Err(ImportError::new(
                self.position,
                format!("pool {:?} has no servers", self.name),
            ));
        }
        Ok(config)
    }
}
