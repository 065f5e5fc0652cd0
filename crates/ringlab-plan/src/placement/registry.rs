//! Every placement that can be chosen by name. The planner, the command, the dashboard, the npm
//! package and the shared tests all read this list.
//!
//! Systems that need a file are listed in [`Source`](super::topology::Source) instead, so that a
//! program which only places keys links no parser.
//!
//! ```
//! # use ringlab_plan as ringlab;
//! use ringlab::placement::WeightedNode;
//! use ringlab::placement::registry::Descriptor;
//!
//! let maglev: Descriptor = "maglev".parse()?;
//! let placement = maglev.place(vec![WeightedNode::named("amber")?])?;
//! assert_eq!(placement.primary(b"user:42"), Some(0));
//! # Ok::<(), ringlab::placement::PlacementError>(())
//! ```

use std::fmt;
use std::str::FromStr;

use ringlab_core::ring::WEIGHT_MAX;

use self::Family::{General, Graphite, Kafka, Library, Memcached, Proxy};
use super::system::graphite::Relay;
use super::system::kafka::Partitioner;
use super::system::{HAPROXY_WEIGHT_MAX, memcached};
use super::topology::{Failover, WeightRange};
use super::{Algorithm, Placement, PlacementError, System, TableSize, WeightedNode};

#[rustfmt::skip]
static REGISTRY: &[Descriptor] = &[
    general(Algorithm::Ring, Some(RING_WEIGHTS), "Ringlab's ring, with virtual nodes and zones"),
    general(Algorithm::BoundedLoads { factor: 1_250 }, up_to(WEIGHT_MAX), "a ring that caps each node's current load"),
    general(Algorithm::Partitions, ANY, "65,536 equal partitions that move as units"),
    general(Algorithm::Jump, UNWEIGHTED, "jump hash; only the last node can leave"),
    general(Algorithm::Rendezvous, ANY, "highest random weight; a lookup visits every node"),
    general(Algorithm::Maglev, ANY, "a lookup table of 65,537 entries"),
    general(Algorithm::MultiProbe, ANY, "one point per node, and 21 probes per key"),
    general(Algorithm::Anchor, UNWEIGHTED, "AnchorHash, with a fixed capacity"),
    general(Algorithm::Modulo, UNWEIGHTED, "the hash modulo the node count"),
    system(System::LibmemcachedKetama, Memcached, UNWEIGHTED, "libmemcached's consistent distribution"),
    system(System::LibmemcachedWeighted, Memcached, ANY, "libmemcached's weighted ketama"),
    system(System::Twemproxy, Memcached, ANY, "twemproxy, ketama with fnv1a_64"),
    system(System::TwemproxyMd5, Memcached, ANY, "twemproxy, ketama with md5"),
    system(System::Nginx, Proxy, ANY, "nginx, hash ... consistent"),
    system(System::Haproxy, Proxy, up_to(HAPROXY_WEIGHT_MAX), "HAProxy, hash-type consistent"),
    system(System::HaproxyDjb2, Proxy, up_to(HAPROXY_WEIGHT_MAX), "HAProxy, consistent djb2"),
    system(System::HaproxyDjb2Avalanche, Proxy, up_to(HAPROXY_WEIGHT_MAX), "HAProxy, consistent djb2 avalanche"),
    system(System::EnvoyRingHash { minimum: 1_024 }, Proxy, ANY, "Envoy, RING_HASH"),
    system(System::EnvoyMaglev { size: TableSize::DEFAULT }, Proxy, ANY, "Envoy, MAGLEV"),
    system(System::Hashring, Library, ANY, "npm's hashring"),
    system(System::Uhashring, Library, ANY, "PyPI's uhashring"),
    system(System::UhashringKetama, Library, ANY, "PyPI's uhashring in ketama mode"),
    system(System::Groupcache, Library, UNWEIGHTED, "Go's groupcache"),
    system(System::Stathat, Library, UNWEIGHTED, "Go's stathat/consistent"),
    Descriptor::new("libmemcached-modulo", Memcached, UNWEIGHTED, memcached::libmemcached_modulo, "libmemcached's default distribution").without_failover(),
    Descriptor::new("pymemcache", Memcached, UNWEIGHTED, memcached::pymemcache, "pymemcache's HashClient, with str keys"),
    Descriptor::new("dalli", Memcached, ANY, memcached::dalli, "Ruby's Dalli"),
    Descriptor::new("kafka-java", Kafka, UNWEIGHTED, |nodes| Partitioner::JAVA.place(nodes), "Kafka's Java client, and KafkaJS 2").without_failover(),
    Descriptor::new("kafka-librdkafka", Kafka, UNWEIGHTED, |nodes| Partitioner::LIBRDKAFKA.place(nodes), "librdkafka and the clients built on it").without_failover(),
    Descriptor::new("kafka-sarama", Kafka, UNWEIGHTED, |nodes| Partitioner::SARAMA.place(nodes), "Go's Sarama").without_failover(),
    Descriptor::new("kafka-kafkajs-legacy", Kafka, UNWEIGHTED, |nodes| Partitioner::KAFKAJS_LEGACY.place(nodes), "KafkaJS 1, and its LegacyPartitioner").without_failover(),
    Descriptor::new("carbon_ch", Graphite, UNWEIGHTED, |nodes| Relay::CARBON.place(nodes), "carbon-relay's default hash").without_failover(),
    Descriptor::new("fnv1a_ch", Graphite, UNWEIGHTED, |nodes| Relay::FNV1A.place(nodes), "carbon-relay with fnv1a_ch").without_failover(),
    Descriptor::new("c-relay-carbon_ch", Graphite, UNWEIGHTED, |nodes| Relay::C_CARBON.place(nodes), "carbon-c-relay with carbon_ch").without_failover(),
    Descriptor::new("c-relay-fnv1a_ch", Graphite, UNWEIGHTED, |nodes| Relay::C_FNV1A.place(nodes), "carbon-c-relay with fnv1a_ch").without_failover(),
];

/// Other names by which people know a placement: a client's, for its default, and the values of
/// librdkafka's `partitioner` setting.
const ALIASES: [(&str, &str); 10] = [
    ("pylibmc", "libmemcached-modulo"),
    ("libmemcached", "libmemcached-modulo"),
    ("kafkajs", "kafka-java"),
    ("kafka-python", "kafka-java"),
    ("murmur2", "kafka-java"),
    ("murmur2_random", "kafka-java"),
    ("confluent-kafka", "kafka-librdkafka"),
    ("kcat", "kafka-librdkafka"),
    ("consistent_random", "kafka-librdkafka"),
    ("fnv1a_random", "kafka-sarama"),
];

const UNWEIGHTED: Option<WeightRange> = None;
const ANY: Option<WeightRange> = Some(WeightRange::WHOLE);
const RING_WEIGHTS: WeightRange = WeightRange {
    min: 0.001,
    max: WEIGHT_MAX as f64,
    step: 0.001,
};

const fn up_to(max: u32) -> Option<WeightRange> {
    Some(WeightRange::whole_up_to(max))
}

/// Iterates over the placements, general-purpose ones first.
pub fn all() -> impl Iterator<Item = Descriptor> + Clone {
    REGISTRY.iter().copied()
}

/// A placement's name, limits and constructor. Parse a name to get one.
#[derive(Clone, Copy)]
pub struct Descriptor {
    name: &'static str,
    summary: &'static str,
    family: Family,
    weights: Option<WeightRange>,
    failover: Failover,
    build: Build,
}

/// What a placement is used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Family {
    /// A general-purpose algorithm.
    General,
    /// A client or proxy of memcached.
    Memcached,
    /// An HTTP or TCP load balancer.
    Proxy,
    /// Another library's hash ring.
    Library,
    /// A Kafka producer's partitioner. Its nodes are partitions, and records never move.
    Kafka,
    /// A relay of Graphite metrics.
    Graphite,
}

#[derive(Clone, Copy)]
enum Build {
    Algorithm(Algorithm),
    Function(Place),
}

type Place = fn(Vec<WeightedNode>) -> Placed;
pub(crate) type Placed = Result<Box<dyn Placement>, PlacementError>;

const fn general(
    algorithm: Algorithm,
    weights: Option<WeightRange>,
    summary: &'static str,
) -> Descriptor {
    Descriptor {
        name: algorithm.name(),
        summary,
        family: General,
        weights,
        failover: Failover::NextNode,
        build: Build::Algorithm(algorithm),
    }
}

const fn system(
    system: System,
    family: Family,
    weights: Option<WeightRange>,
    summary: &'static str,
) -> Descriptor {
    Descriptor {
        family,
        ..general(Algorithm::Compatible(system), weights, summary)
    }
}

impl Descriptor {
    /// Describes a placement in which the keys of a node that is down go to their next owners.
    const fn new(
        name: &'static str,
        family: Family,
        weights: Option<WeightRange>,
        place: Place,
        summary: &'static str,
    ) -> Self {
        Self {
            name,
            summary,
            family,
            weights,
            failover: Failover::NextNode,
            build: Build::Function(place),
        }
    }

    /// Marks a placement in which requests for a node that is down fail or wait.
    const fn without_failover(self) -> Self {
        Self {
            failover: Failover::Unavailable,
            ..self
        }
    }

    /// Returns the name that [`FromStr`] accepts.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.name
    }

    /// Iterates over the other names that [`FromStr`] accepts. A Kafka partitioner may also go
    /// without its prefix.
    pub fn aliases(self) -> impl Iterator<Item = &'static str> {
        let aliases = ALIASES.iter().filter(move |(_, name)| *name == self.name);
        aliases.map(|(alias, _)| *alias)
    }

    /// Describes the placement in one line.
    #[must_use]
    pub const fn summary(self) -> &'static str {
        self.summary
    }

    /// Returns what the placement is used for.
    #[must_use]
    pub const fn family(self) -> Family {
        self.family
    }

    /// Returns the weights that a topology accepts, or `None` if every node must have weight 1.
    #[must_use]
    pub const fn weights(self) -> Option<WeightRange> {
        self.weights
    }

    /// Returns the [`Algorithm`], if that enum can name this placement.
    #[must_use]
    pub const fn algorithm(self) -> Option<Algorithm> {
        match self.build {
            Build::Algorithm(algorithm) => Some(algorithm),
            Build::Function(_) => None,
        }
    }

    /// Applies unless the placement has a router of its own.
    pub(super) const fn failover(self) -> Failover {
        self.failover
    }

    /// Builds the placement over `nodes`.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn place(self, nodes: Vec<WeightedNode>) -> Result<Box<dyn Placement>, PlacementError> {
        match self.build {
            Build::Algorithm(algorithm) => algorithm.place(nodes),
            Build::Function(place) => place(nodes),
        }
    }
}

/// Keeps the algorithm's parameters, such as a table size.
impl From<Algorithm> for Descriptor {
    fn from(algorithm: Algorithm) -> Self {
        let entry = algorithm.name().parse();
        Self {
            build: Build::Algorithm(algorithm),
            ..entry.expect("every algorithm is registered")
        }
    }
}

impl FromStr for Descriptor {
    type Err = PlacementError;

    fn from_str(name: &str) -> Result<Self, PlacementError> {
        let alias = ALIASES.iter().find(|(alias, _)| *alias == name);
        let wanted = alias.map_or(name, |(_, registered)| registered);
        let found = all().find(|entry| {
            entry.name == wanted || entry.name.strip_prefix("kafka-") == Some(wanted)
        });
        found.ok_or_else(|| PlacementError::UnknownAlgorithm(name.to_owned()))
    }
}

impl PartialEq for Descriptor {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name && self.algorithm() == other.algorithm()
    }
}

impl fmt::Display for Descriptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl fmt::Debug for Descriptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Descriptor").field(&self.name).finish()
    }
}
