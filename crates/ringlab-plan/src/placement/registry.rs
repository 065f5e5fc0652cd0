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

use ringlab_core::ring::{NODES_MAX, WEIGHT_MAX};

use self::Family::{General, Graphite, Kafka, Library, Memcached, Proxy};
use super::system::graphite::Relay;
use super::system::kafka::Partitioner;
use super::system::{HAPROXY_WEIGHT_MAX, memcached};
use super::topology::{Failover, WeightRange};
use super::{
    Anchor, BoundedLoads, Compatible, Jump, Maglev, Modulo, MultiProbe, Partitions, Placement,
    PlacementError, Rendezvous, System, TableSize, VirtualNodes, WeightedNode,
};

/// Virtual nodes per unit of weight.
pub(crate) const VIRTUAL_NODES: u32 = 160;
/// The number of partitions, enough for a thousand nodes.
pub(super) const PARTITIONS: u32 = 1 << 16;
/// AnchorHash capacity as a multiple of the initial node count. Spare capacity lets nodes join
/// later but adds lookup steps.
const ANCHOR_CAPACITY_FACTOR: u32 = 2;
/// Minimum AnchorHash capacity.
const ANCHOR_CAPACITY_MIN: u32 = 64;

#[rustfmt::skip]
static REGISTRY: &[Descriptor] = &[
    Descriptor::RING,
    // The factor follows the documentation of HAProxy and Envoy.
    Descriptor::bounded_loads(1_250),
    general("partitions", Kind::Partitions, ANY, "65,536 equal partitions that move as units"),
    general("jump", Kind::Jump, UNWEIGHTED, "jump hash; only the last node can leave"),
    general("rendezvous", Kind::Rendezvous, ANY, "highest random weight; a lookup visits every node"),
    general("maglev", Kind::Maglev, ANY, "a lookup table of 65,537 entries"),
    general("multi-probe", Kind::MultiProbe, ANY, "one point per node, and 21 probes per key"),
    general("anchor", Kind::Anchor, UNWEIGHTED, "AnchorHash, with a fixed capacity"),
    general("modulo", Kind::Modulo, UNWEIGHTED, "the hash modulo the node count"),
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
    kind: Kind,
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

/// How a placement is built. The planner draws and edits some kinds in their own way.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    Ring,
    BoundedLoads { factor: u32 },
    Partitions,
    Jump,
    Rendezvous,
    Maglev,
    MultiProbe,
    Anchor,
    Modulo,
    System(System),
    Other(Place),
}

type Place = fn(Vec<WeightedNode>) -> Placed;
pub(crate) type Placed = Result<Box<dyn Placement>, PlacementError>;

const fn general(
    name: &'static str,
    kind: Kind,
    weights: Option<WeightRange>,
    summary: &'static str,
) -> Descriptor {
    Descriptor {
        name,
        summary,
        family: General,
        weights,
        failover: Failover::NextNode,
        kind,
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
        ..general(system.name(), Kind::System(system), weights, summary)
    }
}

impl Descriptor {
    /// Ringlab's ring, with 160 virtual nodes per unit of weight.
    pub const RING: Self = general(
        "ring",
        Kind::Ring,
        Some(RING_WEIGHTS),
        "Ringlab's ring, with virtual nodes and zones",
    );

    /// Describes [`BoundedLoads`] with a limit of `factor` thousandths of the mean load.
    #[must_use]
    pub const fn bounded_loads(factor: u32) -> Self {
        general(
            "bounded-loads",
            Kind::BoundedLoads { factor },
            up_to(WEIGHT_MAX),
            "a ring that caps each node's current load",
        )
    }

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
            kind: Kind::Other(place),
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

    /// Returns the system with its parameters, if the placement is a [`Compatible`] one.
    #[must_use]
    pub const fn system(self) -> Option<System> {
        match self.kind {
            Kind::System(system) => Some(system),
            _ => None,
        }
    }

    pub(crate) const fn kind(self) -> Kind {
        self.kind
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
        Ok(match self.kind {
            Kind::Ring => Box::new(VirtualNodes::new(VIRTUAL_NODES, nodes)?),
            Kind::BoundedLoads { factor } => {
                Box::new(BoundedLoads::new(factor, VIRTUAL_NODES, nodes)?)
            }
            Kind::Partitions => Box::new(Partitions::new(PARTITIONS, nodes)?),
            Kind::Jump => Box::new(Jump::new(nodes)?),
            Kind::Rendezvous => Box::new(Rendezvous::new(nodes)?),
            Kind::Maglev => Box::new(Maglev::new(nodes)?),
            Kind::MultiProbe => Box::new(MultiProbe::new(nodes)?),
            Kind::Anchor => {
                let capacity = (nodes.len() as u32)
                    .saturating_mul(ANCHOR_CAPACITY_FACTOR)
                    .clamp(ANCHOR_CAPACITY_MIN, NODES_MAX as u32);
                Box::new(Anchor::new(capacity, nodes)?)
            }
            Kind::Modulo => Box::new(Modulo::new(nodes)?),
            Kind::System(system) => Box::new(Compatible::with_settings(system, nodes)?),
            Kind::Other(place) => place(nodes)?,
        })
    }
}

/// Keeps the system's parameters, such as a table size.
impl From<System> for Descriptor {
    fn from(system: System) -> Self {
        Self {
            kind: Kind::System(system),
            ..system.name().parse().expect("every system is registered")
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
        match (self.kind, other.kind) {
            (Kind::BoundedLoads { factor }, Kind::BoundedLoads { factor: other }) => {
                factor == other
            }
            _ => self.name == other.name && self.system() == other.system(),
        }
    }
}

impl Eq for Descriptor {}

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
