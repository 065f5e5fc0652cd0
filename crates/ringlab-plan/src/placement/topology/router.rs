//! The behaviour that differs between systems: lookups, failover and the effect of edits.

mod cassandra;
mod client;
mod envoy;
mod general;
mod graphite;
mod haproxy;
mod kafka;
mod key;
mod nginx;
mod redis;
mod replicas;
mod ring;
mod table;
mod twemproxy;

use std::borrow::Cow;
use std::sync::Arc;

use ringlab_core::ring::{Ring, Spread};

pub(crate) use self::cassandra::TokenRouter;
pub(crate) use self::envoy::{Envoy, EnvoyPolicy};
pub(crate) use self::graphite::{Action, Graphite, Rule};
pub(crate) use self::haproxy::{Haproxy, HaproxyHash};
pub(crate) use self::kafka::Kafka;
pub(crate) use self::key::{Case, Dialect, KeyPart, Piece};
pub(crate) use self::nginx::{Nginx, NginxMethod};
pub(crate) use self::redis::SlotRouter;
pub(super) use self::replicas::by_broker;
pub(crate) use self::ring::RingRouter;
pub(crate) use self::twemproxy::Twemproxy;

use super::settings::Settings;
use super::{
    Edit, Failover, Hashed, KeyType, Node, Profile, RangeLayout, Unhashed, WeightRange, invalid,
};
use crate::placement::registry::{Descriptor, Family, Kind, VIRTUAL_NODES};
use crate::placement::system::{Recipe, ketama, proxies};
use crate::placement::{PlacementError, SystemTable, WeightedNode};

pub(crate) type Built = Result<Arc<dyn Router>, PlacementError>;

/// The bytes that are hashed in place of a key, when the modelled system rewrites the key first.
/// For example, Dalli shortens long keys.
#[derive(Debug)]
pub(crate) struct Altered {
    pub(crate) hashed: Vec<u8>,
    /// Why the key is rewritten, as a sentence without a final full stop.
    pub(crate) reason: &'static str,
}

impl Altered {
    fn new(key: &[u8], hashed: Cow<'_, [u8]>, reason: &'static str) -> Option<Self> {
        (*hashed != *key).then(|| Self {
            hashed: hashed.into_owned(),
            reason,
        })
    }
}

/// An immutable lookup structure over a node list. Undocumented methods back those of the same name
/// on [`Topology`](super::Topology).
///
/// Lookups may return nodes that are down. `Topology` filters them according to [`Failover`].
pub(crate) trait Router: Send + Sync {
    fn name(&self) -> &'static str;

    fn description(&self) -> String {
        self.name().to_owned()
    }

    fn algorithm(&self) -> Option<Descriptor> {
        None
    }

    fn family(&self) -> Option<Family> {
        self.algorithm().map(Descriptor::family)
    }

    fn profile(&self) -> Profile {
        Profile::GENERAL
    }

    /// Returns what builds this router again, unless that takes its past edits too.
    fn settings(&self) -> Option<Settings>;

    /// Describes surprises in the current state.
    fn notes(&self) -> Vec<String> {
        Vec::new()
    }

    fn weights(&self) -> Option<WeightRange> {
        self.algorithm()?.weights()
    }

    fn failover(&self) -> Failover;

    /// Returns the number of copies if the system decides it.
    fn replicas(&self) -> Option<usize> {
        None
    }

    /// Applies unless an importer describes the key more exactly.
    fn hashed(&self) -> Hashed {
        Hashed::key(None)
    }

    fn unhashed(&self, _key: &[u8]) -> Option<Unhashed> {
        None
    }

    fn altered(&self, _key: &[u8]) -> Option<Altered> {
        None
    }

    /// Returns the type of the keys, if one was given.
    fn key_type(&self) -> Option<&KeyType> {
        None
    }

    fn replication_factor(&self, _datacenter: Option<&str>) -> Option<usize> {
        None
    }

    /// Returns whether keys are hashed as text only because no type was given.
    fn assumes_text(&self) -> bool {
        false
    }

    /// Returns whether nodes that are down still get requests.
    fn ignores_health(&self) -> bool {
        false
    }

    /// Returns the copies in each datacenter, if the system places them by datacenter.
    fn datacenters(&self) -> &[(String, usize)] {
        &[]
    }

    /// Returns the number of points or buckets, if weights can make it large.
    fn size(&self) -> usize {
        0
    }

    fn owner(&self, key: &[u8]) -> Option<usize>;

    /// Lists distinct nodes in the order in which a client would try them.
    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize;

    /// Lists the nodes that hold copies, owner first.
    fn copies(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.preference(key, nodes)
    }

    fn layout(&self) -> Option<RangeLayout>;

    fn position(&self, key: &[u8]) -> Option<u64>;

    fn slots(&self) -> Option<&[Option<u16>]> {
        None
    }

    fn ring(&self) -> Option<&Ring> {
        None
    }

    /// Builds the router for `nodes`, which are the result of `edits`.
    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built;

    /// Parses a node with the system's syntax and defaults.
    fn parse_node(&self, description: &str) -> Result<Node, String> {
        Node::parse(description, 1.0)
    }

    fn random_tokens(&self, _name: &str, _count: usize) -> Vec<i128> {
        Vec::new()
    }

    /// Returns the attributes that `node` must have to join, each with a hint about its values.
    fn missing(&self, _node: &Node, _members: &[Node]) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Checks and completes a node that is about to join, and that misses no attribute.
    fn admit(&self, node: &mut Node, _members: &[Node]) -> Result<(), PlacementError> {
        if node.tokens.is_empty() {
            return Ok(());
        }
        Err(invalid(format!(
            "{} does not take tokens: only Cassandra does",
            self.name()
        )))
    }

    /// Describes a side effect of the edit that an operator might not expect.
    fn warning(&self, _edit: &Edit, _members: &[Node]) -> Option<String> {
        None
    }

    /// Fails if ownership is assigned by an operator instead of following from names and weights.
    fn check_automatic(&self) -> Result<(), PlacementError> {
        Ok(())
    }
}

/// A proxy's placement settings, as read from its configuration.
#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum Proxy {
    Twemproxy(Twemproxy),
    Nginx(Nginx),
    Haproxy(Haproxy),
    Envoy(Envoy),
}

impl Proxy {
    pub(super) fn build(&self, nodes: &[Node]) -> Built {
        match self {
            Self::Twemproxy(settings) => settings.build(nodes),
            Self::Nginx(settings) => settings.build(nodes),
            Self::Haproxy(settings) => settings.build(nodes),
            Self::Envoy(settings) => settings.build(nodes),
        }
    }

    /// Builds only the hash table, for a proxy that hashes consistently and has every node in service.
    pub(crate) fn table(&self, nodes: &[WeightedNode]) -> Result<SystemTable, PlacementError> {
        let ring = match self {
            Self::Twemproxy(settings) => settings.ring(&ketama::hashed_names(nodes)?),
            Self::Nginx(_) => proxies::nginx(nodes),
            Self::Haproxy(settings) => settings.ring(nodes),
            Self::Envoy(settings) => return settings.policy.table(nodes),
        };
        ring.map(SystemTable::Points)
    }
}

/// Builds the router of a registered placement.
pub(super) fn for_descriptor(descriptor: Descriptor, nodes: &[Node]) -> Built {
    match descriptor.kind() {
        Kind::Ring => RingRouter::build(VIRTUAL_NODES, Spread::Zones, nodes),
        Kind::System(system) => match system.recipe() {
            Recipe::Ring(_) => client::build(system, nodes),
            Recipe::Proxy(proxy) => proxy.build(nodes),
        },
        _ if descriptor.family() == Family::Kafka => Kafka::new(descriptor, None)?.build(nodes),
        _ if descriptor.family() == Family::Graphite => Graphite::new(descriptor).build(nodes),
        _ => general::build(descriptor, nodes),
    }
}

/// Copies as many `nodes` as fit into `buffer` and returns the count.
#[inline]
pub(super) fn fill(buffer: &mut [usize], nodes: impl IntoIterator<Item = usize>) -> usize {
    let mut count = 0;
    for (entry, node) in buffer.iter_mut().zip(nodes) {
        *entry = node;
        count += 1;
    }
    count
}

/// Returns the indices of the nodes that pass `test`.
fn select(nodes: &[Node], test: impl Fn(&Node) -> bool) -> Vec<usize> {
    (0..nodes.len())
        .filter(|&index| test(&nodes[index]))
        .collect()
}

/// Rejects backups and replicas, for systems that have neither.
fn require_active(algorithm: &'static str, nodes: &[Node]) -> Result<(), PlacementError> {
    if nodes.iter().all(|node| node.role == super::Role::Active) {
        return Ok(());
    }
    Err(PlacementError::Unable {
        algorithm,
        what: "have backup or replica nodes",
    })
}
