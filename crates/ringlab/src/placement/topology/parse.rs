//! Builds a topology from a configuration file, command output or node list.

use std::collections::BTreeSet;

use super::node::list;
use super::router::{SlotRouter, TokenRouter};
use super::{KeyType, Node, Source, Topology};
use crate::placement::import::{
    self, Balancing, ImportError, Imported, NamedConfig, NodeList, Settings, SlotMap,
};
use crate::placement::registry::{self, Descriptor, Family};
use crate::placement::{Algorithm, CassandraStrategy, PlacementError, REDIS_SLOTS};

/// What a file does not say, or what overrides it.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct ParseOptions {
    /// The system, which is otherwise detected.
    pub system: Option<Source>,
    /// The pool, upstream, backend or Envoy cluster. It may be omitted if only one hashes, or only
    /// one hashes consistently.
    pub pool: Option<String>,
    /// The number of copies. For Cassandra it selects `SimpleStrategy`.
    pub replicas: Option<usize>,
    /// The replication factors of Cassandra's `NetworkTopologyStrategy`.
    pub datacenters: Vec<(String, usize)>,
    /// The algorithm for a node list. Defaults to Ringlab's ring.
    pub algorithm: Option<Algorithm>,
    /// Like `algorithm`, for any placement in the registry. It wins if both are set.
    pub placement: Option<Descriptor>,
    /// The type of Cassandra's partition key. Defaults to text.
    pub key_type: Option<KeyType>,
    /// The points per unit of weight, for a node list on Ringlab's ring.
    pub virtual_nodes: Option<u32>,
    /// Accepts, with a warning, a Redis Cluster in which some slots have no master. That is
    /// otherwise an error, because truncated output looks the same.
    pub allow_unassigned_slots: bool,
}

/// The choices that a file leaves open. See [`Topology::inspect`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Contents {
    /// The detected or given system.
    pub system: Source,
    /// Each pool's name, with the reason if it cannot be imported.
    pub pools: Vec<(String, Option<ImportError>)>,
    /// The Cassandra datacenters.
    pub datacenters: Vec<String>,
    /// Whether parsing requires a replication factor.
    pub needs_replicas: bool,
    /// The values that [`ParseOptions::placement`] can take. Empty if the file defines its own.
    pub placements: Vec<&'static str>,
}

/// Why a file does not yield a topology.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TopologyError {
    /// The text is malformed or uses a setting that cannot be reproduced.
    #[error(transparent)]
    Text(#[from] ImportError),
    /// The nodes cannot be placed.
    #[error(transparent)]
    Placement(#[from] PlacementError),
    /// An option is missing or does not fit the file.
    #[error("{message}")]
    Option {
        /// `"system"`, `"pool"`, `"replicas"`, `"algorithm"` or `"key_type"`.
        option: &'static str,
        /// A description of the problem.
        message: String,
    },
}

fn bad_option(option: &'static str, message: impl Into<String>) -> TopologyError {
    TopologyError::Option {
        option,
        message: message.into(),
    }
}

impl Topology {
    /// Reads a configuration file, command output or node list in UTF-8 or UTF-16.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or truncated, its placement cannot be reproduced exactly, or
    /// an option is missing or does not apply.
    pub fn parse(bytes: &[u8], options: &ParseOptions) -> Result<Self, TopologyError> {
        let (system, imported) = read(bytes, options.system)?;
        options.check(system)?;
        match imported {
            Imported::Nodes(list) => Self::from_list(list, options),
            Imported::Pools(pools) => {
                Self::from_pools(pools, options)?.replicated(options.replicas)
            }
            Imported::Redis(map) => Self::from_slots(map, options)?.replicated(options.replicas),
            Imported::Cassandra(ring) => {
                let strategy = options.strategy(&ring.nodes, ring.listed)?;
                let mut warnings = ring.warnings;
                warnings.extend(simple_strategy_warning(&ring.nodes, &strategy));
                Ok(Self {
                    warnings,
                    ..Self::build(ring.nodes, |nodes| {
                        TokenRouter::build(nodes, strategy, options.key_type.clone())
                    })?
                })
            }
        }
    }

    /// Lists a file's pools and datacenters, so that a user can choose the [`ParseOptions`].
    ///
    /// # Errors
    ///
    /// Fails if the system is not recognised or the text as a whole is malformed.
    pub fn inspect(bytes: &[u8], system: Option<Source>) -> Result<Contents, TopologyError> {
        let (system, imported) = read(bytes, system)?;
        let mut contents = Contents {
            system,
            pools: Vec::new(),
            datacenters: Vec::new(),
            needs_replicas: false,
            placements: registry::all()
                .filter(|&entry| accepts(system, entry))
                .map(Descriptor::name)
                .collect(),
        };
        match imported {
            Imported::Pools(pools) => {
                contents.pools = pools
                    .into_iter()
                    .map(|pool| (pool.name.clone(), pool.into_config().err()))
                    .collect()
            }
            Imported::Cassandra(ring) => {
                contents.datacenters = datacenters(&ring.nodes).into_iter().cloned().collect();
                contents.needs_replicas = ring.listed.is_none();
            }
            Imported::Redis(_) | Imported::Nodes(_) => {}
        }
        Ok(contents)
    }

    fn from_pools(
        mut pools: Vec<NamedConfig>,
        options: &ParseOptions,
    ) -> Result<Self, TopologyError> {
        let wanted = options.pool.as_deref();
        let pool = pools.remove(choose(&pools, wanted)?);
        let name = pool.name.clone();
        let mut config = pool.into_config()?;
        pools.retain(|other| other.balancing != Balancing::Other);
        if wanted.is_none() && !pools.is_empty() {
            config.warnings.push(format!(
                "chose pool {name:?}; the file also has: {}",
                list(pools.iter().map(|pool| &pool.name))
            ));
        }
        let topology = match config.settings {
            Settings::Proxy(proxy) => Self::build(config.nodes, |nodes| proxy.build(nodes))?,
            Settings::Graphite(graphite) => {
                Self::build(config.nodes, |nodes| graphite.build(nodes))?
            }
            Settings::Kafka => {
                if options.chosen().is_none() {
                    config.warnings.push(
                        "the producers choose the partitioner, and Java's is assumed".to_owned(),
                    );
                }
                Self::with_placement(
                    options.chosen().map_or_else(|| "kafka-java".parse(), Ok)?,
                    config.nodes,
                )?
            }
        };
        Ok(Self {
            pool: Some(name),
            hashed: config.hashed,
            warnings: config.warnings,
            ..topology
        })
    }

    fn from_slots(map: SlotMap, options: &ParseOptions) -> Result<Self, TopologyError> {
        let SlotMap {
            shards,
            mut warnings,
            unassigned,
        } = map;
        match unassigned {
            Some(error) if options.allow_unassigned_slots => warnings.push(error.to_string()),
            Some(error) => return Err(error.into()),
            None => {}
        }
        let mut owners = vec![None; REDIS_SLOTS.into()];
        for shard in &shards {
            for slot in shard.slots.iter().cloned().flatten() {
                owners[usize::from(slot)] = Some(shard.nodes[0].name.as_str());
            }
        }
        let nodes = shards
            .iter()
            .flat_map(|shard| shard.nodes.clone())
            .collect();
        Ok(Self {
            warnings,
            ..Self::build(nodes, |nodes| SlotRouter::build(nodes, &owners))?
        })
    }

    fn from_list(list: NodeList, options: &ParseOptions) -> Result<Self, TopologyError> {
        let placement = options
            .chosen()
            .or(list.placement)
            .unwrap_or(Algorithm::Ring.into());
        let topology = match (
            placement.algorithm(),
            options.virtual_nodes.or(list.virtual_nodes),
        ) {
            (Some(Algorithm::Ring), Some(count)) => Self::with_virtual_nodes(count, list.nodes)?,
            _ if options.virtual_nodes.is_some() => {
                return Err(bad_option(
                    "algorithm",
                    "only the ring algorithm has virtual nodes",
                ));
            }
            _ => Self::with_placement(placement, list.nodes)?,
        };
        Self {
            warnings: list.warnings,
            ..topology
        }
        .replicated(options.replicas.or(list.replicas))
    }

    fn replicated(mut self, replicas: Option<usize>) -> Result<Self, TopologyError> {
        if let Some(replicas) = replicas {
            self.set_replicas(replicas)
                .map_err(|error| bad_option("replicas", error.to_string()))?;
        }
        Ok(self)
    }
}

impl ParseOptions {
    fn chosen(&self) -> Option<Descriptor> {
        self.placement.or(self.algorithm.map(Descriptor::from))
    }

    /// Rejects options that would have no effect.
    fn check(&self, system: Source) -> Result<(), TopologyError> {
        let (option, problem) = match system {
            Source::Redis | Source::Cassandra | Source::Nodes if self.pool.is_some() => {
                ("pool", "has no pools")
            }
            Source::Kafka if self.chosen().is_some_and(|entry| !accepts(system, entry)) => {
                ("algorithm", "needs one of Kafka's partitioners")
            }
            _ if self.chosen().is_some_and(|entry| !accepts(system, entry))
                || system != Source::Nodes && self.virtual_nodes.is_some() =>
            {
                ("algorithm", "defines its own algorithm")
            }
            _ if system != Source::Cassandra && self.key_type.is_some() => {
                ("key_type", "has no key types")
            }
            _ if system != Source::Cassandra && !self.datacenters.is_empty() => {
                ("replicas", "has no datacenters")
            }
            _ => return Ok(()),
        };
        Err(bad_option(
            option,
            format!("this {system} topology {problem}"),
        ))
    }

    fn strategy(
        &self,
        nodes: &[Node],
        listed: Option<CassandraStrategy>,
    ) -> Result<CassandraStrategy, TopologyError> {
        let known = datacenters(nodes);
        let problem = match (listed, self.replicas, &self.datacenters[..]) {
            (Some(listed), None, []) => return Ok(listed),
            (Some(_), ..) => return Err(bad_option("replicas", "`nodetool describering` already lists the replicas")),
            (None, Some(factor), []) => return Ok(CassandraStrategy::Simple(factor)),
            (None, None, []) => "`nodetool ring` omits the keyspace's replication factor: give one in total, or one per datacenter".to_owned(),
            (None, Some(_), _) => "give a replication factor in total or per datacenter, not both".to_owned(),
            (None, None, factors) => match factors.iter().find(|(name, _)| !known.contains(name)) {
                Some((name, _)) => format!("no datacenter is named {name:?}"),
                None => return Ok(CassandraStrategy::NetworkTopology(factors.iter().cloned().collect())),
            },
        };
        Err(bad_option(
            "replicas",
            format!("{problem}; the datacenters are: {}", list(known)),
        ))
    }
}

/// Returns whether a file of this system can be used with `placement`.
fn accepts(system: Source, placement: Descriptor) -> bool {
    system == Source::Nodes || system == Source::Kafka && placement.family() == Family::Kafka
}

fn simple_strategy_warning(nodes: &[Node], strategy: &CassandraStrategy) -> Option<String> {
    let &CassandraStrategy::Simple(factor) = strategy else {
        return None;
    };
    let racks: BTreeSet<_> = nodes
        .iter()
        .map(|node| (&node.datacenter, &node.zone))
        .collect();
    let factors: Vec<_> = datacenters(nodes)
        .into_iter()
        .map(|name| format!("{name}={factor}"))
        .collect();
    (racks.len() > 1).then(|| format!("a single replication factor means SimpleStrategy, which ignores this ring's {} racks; for NetworkTopologyStrategy, give the replicas by datacenter, as in {}", racks.len(), factors.join(",")))
}

fn datacenters(nodes: &[Node]) -> BTreeSet<&String> {
    nodes
        .iter()
        .filter_map(|node| node.datacenter.as_ref())
        .collect()
}

fn read(bytes: &[u8], system: Option<Source>) -> Result<(Source, Imported), TopologyError> {
    let text = import::decode(bytes)?;
    let text = import::embedded(&text, system).unwrap_or(text);
    let unknown = || {
        bad_option(
            "system",
            format!(
                "the format is not recognised: expected one of {}",
                Source::names()
            ),
        )
    };
    let system = system
        .or_else(|| Source::detect(&text))
        .ok_or_else(unknown)?;
    Ok((system, import::read(&text, system)?))
}

/// Returns the index of the wanted pool, or else of the only one of the preferred kind.
fn choose(pools: &[NamedConfig], wanted: Option<&str>) -> Result<usize, TopologyError> {
    let preferred = pools.iter().map(|pool| pool.balancing).min();
    let none_hashes = preferred == Some(Balancing::Other);
    let fits = |pool: &NamedConfig| {
        wanted.map_or(Some(pool.balancing) == preferred, |name| name == pool.name)
    };
    let matches: Vec<_> = (0..pools.len())
        .filter(|&index| fits(&pools[index]))
        .collect();
    let problem = match (&matches[..], wanted) {
        ([only], _) => return Ok(*only),
        // Its error says why it cannot be placed.
        ([first, ..], None) if none_hashes => return Ok(*first),
        (_, None) => "a pool name is required".to_owned(),
        ([], Some(name)) => format!("no pool is named {name:?}"),
        (_, Some(name)) => {
            return Err(bad_option(
                "pool",
                format!("several pools are named {name:?}: keep only one in the file"),
            ));
        }
    };
    let choices = pools
        .iter()
        .filter(|pool| none_hashes || pool.balancing != Balancing::Other);
    Err(bad_option(
        "pool",
        format!(
            "{problem}; choose one of: {}",
            list(choices.map(|pool| &pool.name))
        ),
    ))
}
