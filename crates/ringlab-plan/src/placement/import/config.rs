//! What the parsers of pools produce, and its conversion to the narrower [`Pool`].

use super::words::Word;
use super::{ImportError, Pool, Pools, Position};
use crate::placement::WeightedNode;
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
    Consistent,
    Hashed,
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

    fn into_pool(self) -> Result<Pool, ImportError> {
        let message = "this importer does not support the pool's settings: use Topology::parse";
        self.config?
            .pool()
            .ok_or_else(|| ImportError::new(self.position, message))
    }
}

impl Config {
    /// Returns the equivalent pool, in which servers that are out of service have weight 0.
    fn pool(&self) -> Option<Pool> {
        let Settings::Proxy(proxy) = &self.settings else {
            return None;
        };
        let needs_backups = !self.nodes.iter().any(Node::is_serving);
        let convert = |node: &Node| {
            if needs_backups && node.is_standing_by() {
                return None;
            }
            let weight = if node.is_serving() {
                node.weight as u32
            } else {
                0
            };
            Some(WeightedNode {
                weight,
                ..node.rounded().ok()?
            })
        };
        Some(Pool {
            system: proxy.system()?,
            nodes: self.nodes.iter().map(convert).collect::<Option<_>>()?,
        })
    }
}

/// Converts the pools that hash consistently. If there are none, explains why the first does not.
pub(super) fn consistent_pools(mut configs: Vec<NamedConfig>) -> Result<Pools, ImportError> {
    configs.sort_by_key(|config| config.balancing);
    let mut pools = Vec::new();
    for config in configs {
        if config.balancing == Balancing::Consistent {
            pools.push((config.name.clone(), config.into_pool()));
        } else if pools.is_empty() {
            config.into_pool()?;
        }
    }
    Ok(pools)
}
