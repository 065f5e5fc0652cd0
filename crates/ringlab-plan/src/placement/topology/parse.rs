//! Builds a topology from a configuration file, command output or node list.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

use super::assumptions::JAVA_IS_ASSUMED;
use super::node::list;
use super::overweight::name_heaviest;
use super::router::{Haproxy, Kafka, Proxy, SlotRouter, TokenRouter};
use super::settings::Settings;
use super::{HaproxyVersion, KafkaCluster, KeyType, Node, Source, Topology, slips, unused};
use crate::placement::import::{
    self, Balancing, ImportError, Imported, NamedConfig, NodeList, SlotMap,
};
use crate::placement::registry::{self, Descriptor, Family, Kind};
use crate::placement::{CassandraStrategy, PlacementError, REDIS_SLOTS};

const CASSANDRA_KEY_TYPES: &str = "text, uuid or text,int";
const KAFKA_KEY_TYPES: &str = "string, long or hex";

/// What a file does not say, or what overrides it.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct ParseOptions {
    /// The system, which is otherwise detected.
    pub system: Option<Source>,
    /// The pool, upstream, backend or Envoy cluster. It may be omitted if only one hashes.
    pub pool: Option<String>,
    /// The number of copies.
    pub replicas: Option<usize>,
    /// Confirms that `replicas` is the factor of Cassandra's `SimpleStrategy`. A ring needs this if
    /// `NetworkTopologyStrategy` would choose other replicas.
    pub simple_strategy: bool,
    /// The replication factors of Cassandra's `NetworkTopologyStrategy`.
    pub datacenters: Vec<(String, usize)>,
    /// The algorithm for a node list, which defaults to Ringlab's ring, or the partitioner that a
    /// Kafka topic requires.
    pub algorithm: Option<Descriptor>,
    /// The type of Cassandra's partition key or Kafka's record key, which both require.
    pub key_type: Option<KeyType>,
    /// The release of HAProxy, which `hash-type consistent` and a node list with its algorithms require.
    pub haproxy_version: Option<HaproxyVersion>,
    /// Whether the first line of a node list is a heading. It is required if that line could be one.
    pub topology_header: Option<bool>,
    /// The points per unit of weight, for a node list on Ringlab's ring.
    pub virtual_nodes: Option<u32>,
    /// Accepts, with a warning, a Redis Cluster in which some slots have no master. That is
    /// otherwise an error, because truncated output looks the same.
    pub allow_unassigned_slots: bool,
    /// Keeps every topic of a Kafka cluster, for questions about its brokers. The pool may then be
    /// omitted, but placing keys still needs one: see [`Topology::require_topic`].
    pub all_topics: bool,
    /// Leaves a missing key type or partitioner to the planner, which asks only if its keys depend on
    /// them. Do not look up owners in such a topology yourself: it takes keys for text, and producers
    /// for Java's.
    pub for_planner: bool,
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
    /// The values that [`ParseOptions::algorithm`] can take. Empty if the file defines its own.
    pub placements: Vec<&'static str>,
    /// Examples of [`ParseOptions::key_type`], if the system has key types.
    pub key_types: Option<&'static str>,
    /// The placement algorithm, if the file is a node list that specifies one.
    pub placement: Option<&'static str>,
    /// Whether the topology file specifies a replication factor.
    pub has_replicas: bool,
    /// Whether the file is a node list that specifies the number of virtual nodes.
    pub has_virtual_nodes: bool,
    /// Whether the file is a node list whose first line could be a heading.
    pub may_have_header: bool,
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
        /// `"system"`, `"pool"`, `"replicas"`, `"simple_strategy"`, `"algorithm"`, `"virtual_nodes"`,
        /// `"key_type"`, `"haproxy_version"` or `"topology_header"`.
        option: &'static str,
        /// A description of the problem.
        message: String,
    },
}

/// Ends the message about an option that does not apply, as opposed to one that needs a value.
pub const LEAVE_OUT: &str = "leave this option out";

fn inapplicable(option: &'static str, problem: &str) -> TopologyError {
    bad_option(option, format!("{problem}; {LEAVE_OUT}"))
}

fn bad_option(option: &'static str, message: impl Into<String>) -> TopologyError {
    TopologyError::Option {
        option,
        message: message.into(),
    }
}

impl Topology {
    /// Reads a configuration file, command output or node list, in UTF-8 or in UTF-16 with a byte
    /// order mark.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or truncated, its placement cannot be reproduced exactly, or
    /// an option is missing or does not apply.
    pub fn parse(bytes: &[u8], options: &ParseOptions) -> Result<Self, TopologyError> {
        let topology = Self::import(bytes, options)?;
        if !options.for_planner {
            topology.require_hashing()?;
        }
        Ok(topology)
    }

    fn require_hashing(&self) -> Result<(), TopologyError> {
        let types = if self.is_kafka() {
            KAFKA_KEY_TYPES
        } else {
            CASSANDRA_KEY_TYPES
        };
        if self.assumes_partitioner() {
            let mut message = "a key's partition depends on the producer's partitioner, such as java or librdkafka".to_owned();
            if self.assumes_text() {
                message += &format!(", and on the key type, such as {types}");
            }
            Err(bad_option("algorithm", message))
        } else if self.assumes_text() {
            let message = format!("a key's owner depends on its type, such as {types}");
            Err(bad_option("key_type", message))
        } else {
            Ok(())
        }
    }

    fn import(bytes: &[u8], options: &ParseOptions) -> Result<Self, TopologyError> {
        let (system, imported) = read(bytes, options.system)?;
        options.check(system)?;
        match imported {
            Imported::Nodes(list) => Self::from_list(list, options),
            Imported::Pools(pools) => {
                let mut pool = Self::from_pools(pools, options)?.replicated(options.replicas)?;
                pool.warnings.extend(unused::replicas_of_proxy(&pool));
                Ok(pool)
            }
            Imported::Kafka(topics, cluster) => {
                Self::from_topics(topics, cluster, options)?.replicated(options.replicas)
            }
            Imported::Redis(map) => Self::from_slots(map, options)?.replicated(options.replicas),
            Imported::Cassandra(ring) => {
                let strategy = options.strategy(&ring.nodes, ring.listed)?;
                Ok(Self {
                    warnings: ring.warnings,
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
            key_types: match system {
                Source::Cassandra => Some(CASSANDRA_KEY_TYPES),
                Source::Kafka => Some(KAFKA_KEY_TYPES),
                _ => None,
            },
            placement: None,
            has_replicas: matches!(system, Source::Redis | Source::Kafka | Source::Graphite),
            has_virtual_nodes: false,
            may_have_header: false,
        };
        match imported {
            Imported::Pools(pools) | Imported::Kafka(pools, _) => {
                contents.pools = pools
                    .into_iter()
                    .map(|pool| (pool.name.clone(), pool.into_config().err()))
                    .collect()
            }
            Imported::Cassandra(ring) => {
                contents.datacenters = datacenters(&ring.nodes).into_iter().cloned().collect();
                contents.needs_replicas = ring.listed.is_none();
                contents.has_replicas = ring.listed.is_some();
            }
            Imported::Nodes(list) => {
                contents.placement = list.placement.map(Descriptor::name);
                contents.has_replicas = list.replicas.is_some();
                contents.has_virtual_nodes = list.virtual_nodes.is_some();
                contents.may_have_header = list.possible_heading().is_some();
            }
            Imported::Redis(_) => {}
        }
        Ok(contents)
    }

    /// Checks that the topology is one Kafka topic, or no Kafka topic at all.
    ///
    /// # Errors
    ///
    /// Fails if it was parsed with [`ParseOptions::all_topics`], and no topic was the obvious choice.
    pub fn require_topic(&self) -> Result<(), TopologyError> {
        if !self.lacks_topic {
            return Ok(());
        }
        let topics = list(self.topics());
        Err(bad_option(
            "pool",
            format!("a topic name is required; choose one of: {topics}"),
        ))
    }

    fn from_pools(
        mut pools: Vec<NamedConfig>,
        options: &ParseOptions,
    ) -> Result<Self, TopologyError> {
        let pool = pools.remove(choose(&pools, options.pool.as_deref(), "pool")?);
        let name = pool.name.clone();
        let mut config = pool.into_config()?;
        if let Settings::Proxy(Proxy::Haproxy(haproxy)) = &mut config.settings {
            options.set_release(haproxy)?;
        }
        Ok(Self {
            pool: Some(name),
            hashed: config.hashed,
            warnings: config.warnings,
            ..Self::build(config.nodes, |nodes| {
                let router = config.settings.build(nodes);
                router.map_err(|error| name_heaviest(error, nodes))
            })?
        })
    }

    fn from_topics(
        mut topics: Vec<NamedConfig>,
        cluster: KafkaCluster,
        options: &ParseOptions,
    ) -> Result<Self, TopologyError> {
        topics.sort_by_key(|topic| topic.balancing);
        let chosen = choose(&topics, options.pool.as_deref(), "topic");
        let lacks_topic = chosen.is_err() && options.all_topics && options.pool.is_none();
        let topic = topics.remove(if lacks_topic { 0 } else { chosen? });
        let name = topic.name.clone();
        let mut config = topic.into_config()?;
        let mut warnings = config.warnings.clone();
        if !lacks_topic && options.pool.is_none() && !topics.is_empty() {
            config.warnings.push(format!(
                "keys are placed in topic {name:?}; the file also has: {}",
                list(topics.iter().map(|topic| &topic.name))
            ));
        }
        let mut other_topics = Vec::new();
        for topic in topics.into_iter().filter(|_| options.all_topics) {
            let name = topic.name.clone();
            let mut other = topic.into_config()?;
            other.warnings.retain(|warning| !warnings.contains(warning));
            warnings.extend(other.warnings);
            let partitions = other
                .nodes
                .into_iter()
                .filter_map(|node| Some(*node.brokers?));
            other_topics.push((name, partitions.collect()));
        }
        if matches!(&config.settings, Settings::Kafka(kafka) if kafka.is_internal()) {
            config.warnings.push(format!(
                "brokers write {name} themselves, and place an id by its Java hashCode; no \
                 partitioner or key type applies"
            ));
        } else {
            config.settings = Settings::Kafka(options.producer(options.algorithm)?);
            if options.algorithm.is_none() && !lacks_topic {
                config.warnings.push(JAVA_IS_ASSUMED.to_owned());
            }
        }
        Ok(Self {
            pool: Some(name),
            lacks_topic,
            kafka: Arc::new(KafkaCluster {
                other_topics,
                warnings,
                ..cluster
            }),
            warnings: config.warnings,
            ..Self::build(config.nodes, |nodes| config.settings.build(nodes))?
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

    fn from_list(mut list: NodeList, options: &ParseOptions) -> Result<Self, TopologyError> {
        match (options.topology_header, list.possible_heading()) {
            (None, Some(first)) => {
                let message = format!("the first line, {first:?}, could be a heading or a node");
                return Err(bad_option("topology_header", message));
            }
            (Some(true), _) => list.skip_heading(),
            _ => {}
        }
        let placement = options
            .algorithm
            .or(list.placement)
            .unwrap_or(Descriptor::RING);
        let nodes = list.nodes.clone();
        let topology = match (
            placement.kind(),
            options.virtual_nodes.or(list.virtual_nodes),
        ) {
            (Kind::Ring, Some(count)) => Self::with_virtual_nodes(count, nodes),
            _ if options.virtual_nodes.is_some() => {
                return Err(inapplicable(
                    "virtual_nodes",
                    "only the ring algorithm has virtual nodes",
                ));
            }
            _ if placement.family() == Family::Kafka => {
                let kafka = options.producer(Some(placement))?;
                Self::build(nodes, |nodes| kafka.build(nodes))
            }
            _ => Self::new(placement, nodes),
        };
        let mut topology = topology.map_err(|error| name_heaviest(error, &list.nodes))?;
        if let Some(Settings::Proxy(Proxy::Haproxy(mut haproxy))) = topology.router.settings() {
            options.set_release(&mut haproxy)?;
            let settings = Settings::Proxy(Proxy::Haproxy(haproxy));
            topology.router = settings.build(&topology.nodes)?;
        } else if options.haproxy_version.is_some() {
            let problem = format!("the algorithm {placement} is not HAProxy's");
            return Err(inapplicable("haproxy_version", &problem));
        }
        if options.key_type.is_some() && placement.family() != Family::Kafka {
            return Err(inapplicable("key_type", "a node list has no key types"));
        }
        let warnings = [
            overridden("algorithm", list.placement, options.algorithm),
            overridden("replicas", list.replicas, options.replicas),
            overridden("virtual nodes", list.virtual_nodes, options.virtual_nodes),
            (list.virtual_nodes.is_some() && topology.ring().is_none())
                .then(|| format!("ignored virtual_nodes, because {placement} has no such setting")),
        ];
        let mut topology = Self {
            warnings: list
                .warnings
                .into_iter()
                .chain(warnings.into_iter().flatten())
                .collect(),
            ..topology
        }
        .replicated(options.replicas.or(list.replicas))?;
        topology.warnings.extend(unused::in_list(&topology));
        topology.warnings.extend(slips::among(&topology.nodes));
        Ok(topology)
    }

    fn replicated(mut self, replicas: Option<usize>) -> Result<Self, TopologyError> {
        match replicas.map(|replicas| self.set_replicas(replicas)) {
            Some(Err(error @ PlacementError::Unable { .. })) => {
                Err(inapplicable("replicas", &error.to_string()))
            }
            Some(Err(error)) => Err(bad_option("replicas", error.to_string())),
            _ => Ok(self),
        }
    }
}

/// Warns if an option replaces what a node list says.
fn overridden<T: PartialEq + Display>(
    setting: &str,
    listed: Option<T>,
    given: Option<T>,
) -> Option<String> {
    let (listed, given) = listed
        .zip(given)
        .filter(|(listed, given)| listed != given)?;
    Some(format!(
        "used {given} for the {setting}, although the file says {listed}"
    ))
}

impl ParseOptions {
    /// Gives a backend the ring points of the chosen release.
    fn set_release(&self, haproxy: &mut Haproxy) -> Result<(), TopologyError> {
        if haproxy.is_consistent && self.haproxy_version.is_none() {
            let message = format!(
                "with hash-type consistent, HAProxy {} place keys differently from other \
                 releases, so give the version that `haproxy -v` prints",
                HaproxyVersion::HASHING
            );
            return Err(bad_option("haproxy_version", message));
        }
        haproxy.hashes_ids = self.haproxy_version.is_some_and(|it| it.hashes_ids);
        Ok(())
    }

    /// Returns the settings of a Kafka producer, which is Java's by default.
    fn producer(&self, partitioner: Option<Descriptor>) -> Result<Kafka, TopologyError> {
        let is_assumed = partitioner.is_none();
        let partitioner = partitioner.map_or_else(|| "kafka-java".parse(), Ok)?;
        let kafka = Kafka::new(partitioner, self.key_type.as_ref())
            .map_err(|error| bad_option("key_type", error.to_string()))?;
        Ok(Kafka {
            is_assumed,
            ..kafka
        })
    }

    /// Rejects options that would have no effect.
    fn check(&self, system: Source) -> Result<(), TopologyError> {
        let is_foreign = self.algorithm.is_some_and(|entry| !accepts(system, entry));
        let (option, problem) = match system {
            Source::Redis | Source::Cassandra | Source::Nodes if self.pool.is_some() => {
                ("pool", "has no pools")
            }
            Source::Kafka if is_foreign => {
                let names = registry::all().filter(|&entry| accepts(system, entry));
                let names = list(names.map(Descriptor::name));
                return Err(bad_option(
                    "algorithm",
                    format!("a Kafka topic needs one of Kafka's partitioners: {names}"),
                ));
            }
            _ if is_foreign => ("algorithm", "defines its own algorithm"),
            _ if system != Source::Nodes && self.virtual_nodes.is_some() => {
                ("virtual_nodes", "defines its own algorithm")
            }
            _ if !matches!(system, Source::Cassandra | Source::Kafka | Source::Nodes)
                && self.key_type.is_some() =>
            {
                ("key_type", "has no key types")
            }
            _ if system != Source::Cassandra && !self.datacenters.is_empty() => {
                ("replicas", "has no datacenters")
            }
            _ if system != Source::Cassandra && self.simple_strategy => {
                ("simple_strategy", "has no keyspaces")
            }
            _ if !matches!(system, Source::Haproxy | Source::Nodes)
                && self.haproxy_version.is_some() =>
            {
                ("haproxy_version", "is not a configuration of HAProxy")
            }
            _ if system != Source::Nodes && self.topology_header.is_some() => {
                ("topology_header", "is not a node list")
            }
            _ => return Ok(()),
        };
        Err(inapplicable(
            option,
            &format!("this {system} topology {problem}"),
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
            (Some(_), ..) => return Err(inapplicable("replicas", "`nodetool describering` already lists the replicas")),
            (None, Some(factor), []) => {
                if !self.simple_strategy {
                    require_strategy(nodes, factor)?;
                }
                return Ok(CassandraStrategy::Simple(factor));
            }
            (None, None, []) => "`nodetool ring` omits the keyspace's replication factor: give one per datacenter, or for SimpleStrategy one in total".to_owned(),
            (None, Some(_), _) => "give a replication factor in total or per datacenter, not both".to_owned(),
            (None, None, _) if self.simple_strategy => return Err(inapplicable("simple_strategy", "SimpleStrategy has no factors by datacenter")),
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

/// Asks for the keyspace's strategy, unless both put `factor` replicas on the same nodes.
fn require_strategy(nodes: &[Node], factor: usize) -> Result<(), TopologyError> {
    let racks = BTreeSet::from_iter(nodes.iter().map(|node| &node.zone)).len();
    let ignores_racks = racks == 1 || racks == nodes.len() || !(2..nodes.len()).contains(&factor);
    let names = datacenters(nodes);
    if names.len() <= 1 && ignores_racks {
        return Ok(());
    }
    let factors = Vec::from_iter(names.iter().map(|name| format!("{name}={factor}")));
    Err(bad_option(
        "simple_strategy",
        format!(
            "this ring's replicas depend on the keyspace's strategy: for NetworkTopologyStrategy, \
             give the replicas by datacenter, as in {}, or else confirm SimpleStrategy",
            factors.join(",")
        ),
    ))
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
fn choose(pools: &[NamedConfig], wanted: Option<&str>, noun: &str) -> Result<usize, TopologyError> {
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
        (_, None) => format!("a {noun} name is required"),
        ([], Some(name)) => format!("no {noun} is named {name:?}"),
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
