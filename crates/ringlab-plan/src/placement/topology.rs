//! A cluster as its operator describes it: the nodes, and the system that places keys on them.
//!
//! [`Topology`] holds the nodes and applies [`Edit`]s. Everything specific to one system is behind
//! the `Router` trait. See `docs/reference/topologies.md` for the supported files and settings.

mod assumptions;
mod brokers;
mod edit;
mod haproxy_version;
pub(crate) mod hashed;
mod incomplete;
pub(crate) mod key_type;
mod layout;
mod node;
mod overweight;
pub(crate) mod parse;
mod processes;
mod profile;
pub(super) mod router;
#[cfg(feature = "serde")]
mod saved;
pub(crate) mod server_line;
pub(super) mod settings;
mod slips;
mod unused;
mod variants;

use std::fmt;
use std::net::Ipv4Addr;
use std::sync::Arc;

use ringlab_core::ring::{REPLICAS_MAX, Replication, Ring, Spread};

pub use self::brokers::Brokers;
pub(crate) use self::brokers::{KafkaCluster, Partition};
pub use self::edit::Edit;
pub use self::haproxy_version::HaproxyVersion;
pub use self::hashed::{Hashed, KeyKind, LogField, Unhashed};
pub use self::key_type::KeyType;
pub use self::layout::{LayoutKind, OwnedRange, RangeLayout};
pub(crate) use self::node::list;
pub use self::node::{Node, Role, WeightRange};
pub use self::parse::{Contents, ParseOptions, TopologyError};
pub(crate) use self::processes::Process;
pub use self::profile::Profile;
pub(crate) use self::profile::software;
pub(crate) use self::router::{Altered, Kafka};
pub use super::import::{ImportError, Source};

use self::router::{Graphite, RingRouter, Router};
use self::settings::Settings;
use super::nodes::Nodes;
use super::registry::{Descriptor, Family, Kind};
use super::{Placement, PlacementError, WeightedNode};

/// Any placement, Ringlab's or imported, with its nodes. Clones share the lookup tables.
///
/// Lookups identify a node by its index in [`Self::nodes`].
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::topology::{Edit, ParseOptions, Topology};
///
/// let config = "upstream cache { hash $request_uri consistent; server a:80; server b:80; }";
/// let before = Topology::parse(config.as_bytes(), &ParseOptions::default())?;
/// let mut after = before.clone();
/// after.apply(&[Edit::Add(before.new_node("c:80 weight=2")?)])?;
/// // A key stays where it is or moves to the new server.
/// let owner = after.owner(b"/logo.png");
/// assert!(owner == before.owner(b"/logo.png") || owner == Some(after.find("c:80")?));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
pub struct Topology {
    nodes: Vec<Node>,
    /// The same nodes as [`Placement`] presents them, indexed by name.
    weighted: Nodes,
    /// The number of nodes that lookups must pass over.
    down_count: usize,
    router: Arc<dyn Router>,
    /// The number of copies, unless the router dictates it.
    replicas: usize,
    pool: Option<String>,
    /// Whether the pool stands in for several Kafka topics, because none was chosen.
    lacks_topic: bool,
    kafka: Arc<KafkaCluster>,
    /// The importer's description of the key, if it has one.
    hashed: Option<Hashed>,
    warnings: Vec<String>,
}

/// What happens to the keys of a node that is down but still configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Failover {
    /// Nothing moves, and the surviving copies serve the key.
    Replicas,
    /// Requests for the node's keys fail.
    Unavailable,
    /// Only the node's keys move, each to the first live node of [`Topology::fallbacks`].
    NextNode,
    /// The table is rebuilt without the node, which can move other nodes' keys too.
    Rehash,
}

impl Topology {
    /// Places one copy of each key on `nodes`.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn new(algorithm: Descriptor, nodes: Vec<Node>) -> Result<Self, PlacementError> {
        Self::build(nodes, |nodes| router::for_descriptor(algorithm, nodes))
    }

    /// Creates Ringlab's ring with `virtual_nodes` points per unit of weight.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn with_virtual_nodes(
        virtual_nodes: u32,
        nodes: Vec<Node>,
    ) -> Result<Self, PlacementError> {
        Self::build(nodes, |nodes| {
            RingRouter::build(virtual_nodes, Spread::Zones, nodes)
        })
    }

    /// Wraps a store's ring. Nodes keep the order of [`Ring::nodes`].
    #[must_use]
    pub fn from_ring(ring: Ring, replication: Replication) -> Self {
        let nodes = ring.nodes().map(Node::from).collect();
        let router = RingRouter::new(ring, replication.spread);
        let topology = Self::build(nodes, |_| Ok(Arc::new(router)));
        Self {
            replicas: replication.replica_count().max(1),
            ..topology.expect("a ring's nodes are valid and uniquely named")
        }
    }

    /// Checks the names and the node limit, on which routers rely, then builds the router.
    fn build(
        nodes: Vec<Node>,
        router: impl FnOnce(&[Node]) -> router::Built,
    ) -> Result<Self, PlacementError> {
        let weighted: Result<Vec<_>, _> = nodes.iter().map(Node::rounded).collect();
        let weighted = Nodes::new(weighted?)?;
        let router = router(&nodes)?;
        Ok(Self {
            weighted,
            down_count: avoided(&nodes, &*router),
            router,
            nodes,
            replicas: 1,
            pool: None,
            lacks_topic: false,
            kafka: Arc::default(),
            hashed: None,
            warnings: Vec::new(),
        })
    }

    /// Keeps each key on its first `replicas` nodes. Ringlab's ring prefers distinct zones.
    ///
    /// # Errors
    ///
    /// Fails unless the count is 1 to [`REPLICAS_MAX`], and for Redis and Cassandra, which define
    /// their own replicas.
    pub fn set_replicas(&mut self, replicas: usize) -> Result<(), PlacementError> {
        if self.router.replicas().is_some() {
            return Err(self.unable("change the replica count: its topology defines the replicas"));
        }
        if !(1..=REPLICAS_MAX).contains(&replicas) {
            return Err(invalid(format!(
                "expected 1 to {REPLICAS_MAX} replicas, found {replicas}"
            )));
        }
        self.replicas = replicas;
        Ok(())
    }

    /// Returns the name of the algorithm or system, such as `"ring"` or `"nginx"`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.router.name()
    }

    /// Names the system and the settings that affect placement.
    #[must_use]
    pub fn description(&self) -> String {
        self.router.description()
    }

    /// Returns the name of the imported pool, upstream, backend or Envoy cluster.
    #[must_use]
    pub fn pool(&self) -> Option<&str> {
        self.pool.as_deref()
    }

    /// Returns the assumptions and surprises from importing and editing. Show them to the user.
    #[must_use]
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns the warnings, and any surprises in the current state.
    pub(crate) fn notes(&self) -> Vec<String> {
        let mut notes = [self.warnings.clone(), self.router.notes()].concat();
        notes.extend(self.about_shared_processes());
        if let Some(algorithm) = self.algorithm()
            && matches!(algorithm.kind(), Kind::Anchor | Kind::Partitions)
        {
            notes.push(format!(
                "The owners under {algorithm} depend on the order of past changes. These results hold \
                 only for a placement that was created with the listed nodes, in that order."
            ));
        }
        notes
    }

    /// Returns the system's terms and abilities.
    #[must_use]
    pub fn profile(&self) -> Profile {
        self.router.profile()
    }

    /// Returns what the system hashes.
    #[must_use]
    pub fn hashed(&self) -> Hashed {
        self.hashed.clone().unwrap_or_else(|| self.router.hashed())
    }

    /// Returns the reason if `key` is not hashed, and so has no owner.
    #[must_use]
    pub fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.router.unhashed(key)
    }

    /// Returns the form in which `key` is hashed, if the system changes it first.
    pub(crate) fn altered(&self, key: &[u8]) -> Option<Altered> {
        self.router.altered(key)
    }

    /// Names the types that `key` seems to have, if it is hashed as text only for want of a type.
    pub(crate) fn suspected_type(&self, key: &[u8]) -> Option<&'static str> {
        self.assumes_text().then(|| KeyType::guess(key))?
    }

    /// Returns a key of the kind that the system hashes, different for each value of `random`.
    pub(crate) fn random_key(&self, random: u64) -> String {
        if let Some(key_type) = self.router.key_type() {
            return key_type.random_key(random);
        }
        let text = format!("k{random:x}");
        if self.family() == Some(Family::Graphite) {
            format!("{}{text}", Graphite::RANDOM_KEY_PREFIX)
        } else if self.unhashed(text.as_bytes()).is_none() {
            text
        } else if self.unhashed(b"0").is_none() {
            (random as i32).to_string()
        } else {
            Ipv4Addr::from(random as u32).to_string()
        }
    }

    /// Returns tokens for a new Cassandra node, which follow from its name. Other systems have none.
    pub(crate) fn random_tokens(&self, name: &str, count: usize) -> Vec<i128> {
        self.router.random_tokens(name, count)
    }

    /// Returns what identifies the machine behind a node, whatever the node is called.
    pub(crate) fn identity(&self, node: &Node) -> String {
        match self.family() {
            Some(Family::Graphite) => Graphite::identity(&node.name),
            _ => node.endpoint().to_owned(),
        }
    }

    /// Returns how keys become partitions, if this is a Kafka topic.
    pub(crate) fn kafka_settings(&self) -> Option<Kafka> {
        match self.router.settings() {
            Some(Settings::Kafka(kafka)) => Some(kafka),
            _ => None,
        }
    }

    /// Returns the same servers as another client would place keys on them.
    pub(crate) fn under(&self, client: Descriptor) -> Result<Self, PlacementError> {
        if let Some(kafka) = self.kafka_settings() {
            let kafka = Kafka::new(client, kafka.key_type.as_ref())?;
            return Self::build(self.nodes.clone(), |nodes| kafka.build(nodes));
        }
        let is_member = |node: &&Node| node.role == Role::Active && node.weight > 0.0;
        let mut nodes: Vec<_> = self.nodes.iter().filter(is_member).cloned().collect();
        let are_equal = nodes.array_windows().all(|[a, b]| a.weight == b.weight);
        for node in &mut nodes {
            // Other software does not know the names in this one's configuration.
            if self.pool.is_some() && software(client.name()) != software(self.name()) {
                node.name = node.endpoint().to_owned();
            }
            if are_equal && client.weights().is_none() {
                node.weight = 1.0;
            }
        }
        Self::new(client, nodes)
    }

    /// Returns the copies in each datacenter that has some, if Cassandra places them by datacenter.
    #[must_use]
    pub fn datacenters(&self) -> &[(String, usize)] {
        self.router.datacenters()
    }

    /// Returns whether this is a Kafka topic, whose nodes are partitions.
    #[must_use]
    pub fn is_kafka(&self) -> bool {
        self.family() == Some(Family::Kafka)
    }

    /// Returns Cassandra's replication factor in one datacenter, or else in all. It sets the size of
    /// a quorum even if there are too few nodes for that many copies.
    pub(crate) fn replication_factor(&self, datacenter: Option<&str>) -> Option<usize> {
        self.router.replication_factor(datacenter)
    }

    /// Returns this Kafka topic with its brokers as the nodes, and in-sync replicas as the copies.
    /// A partition whose brokers are unknown has no copy.
    pub(crate) fn by_broker(&self) -> Result<Self, PlacementError> {
        let (brokers, router) = router::by_broker(self);
        Ok(Self {
            warnings: self.warnings.clone(),
            ..Self::build(brokers, |_| Ok(router))?
        })
    }

    pub(crate) fn family(&self) -> Option<Family> {
        self.router.family()
    }

    /// Returns the number of points or buckets, if weights can make it large.
    pub(crate) fn size(&self) -> usize {
        self.router.size()
    }

    /// Returns the registry's entry for the placement, unless its settings go beyond one.
    #[must_use]
    pub fn algorithm(&self) -> Option<Descriptor> {
        self.router.algorithm()
    }

    /// Returns the nodes in index order. Removing a node shifts all later indices down.
    #[must_use]
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Finds a node by its name, or else by its address, host or id.
    ///
    /// # Errors
    ///
    /// Fails with a list of candidates unless exactly one node matches.
    pub fn find(&self, name: &str) -> Result<usize, PlacementError> {
        let by_name = self.weighted.position(name);
        by_name.or_else(|_| node::find(&self.nodes, name))
    }

    /// Returns the largest number of copies of any key.
    #[must_use]
    pub fn replicas(&self) -> usize {
        self.router.replicas().unwrap_or(self.replicas)
    }

    /// Returns the accepted weights, or `None` if weights do not affect placement.
    #[must_use]
    pub fn weights(&self) -> Option<WeightRange> {
        self.router.weights()
    }

    /// Returns the node that serves `key`, if any. For Cassandra this is the range's owner.
    /// Only Envoy, in panic mode, picks a node that is down.
    #[must_use]
    #[inline]
    pub fn owner(&self, key: &[u8]) -> Option<usize> {
        let owner = self.router.owner(key)?;
        if self.down_count == 0 || !self.nodes[owner].is_down {
            return Some(owner);
        }
        let mut next = [0];
        (self.fallbacks(key, &mut next) > 0).then_some(next[0])
    }

    /// Fills `owners` with the live nodes that have a copy of `key`, [`Self::owner`] first, and
    /// returns how many were written.
    #[inline]
    pub fn owners(&self, key: &[u8], owners: &mut [usize]) -> usize {
        match self.replicas() {
            1 => router::fill(owners, self.owner(key)),
            replicas => self.live(owners, replicas, |all| self.router.copies(key, all)),
        }
    }

    /// Returns how the system treats a node that is down.
    #[must_use]
    pub fn failover(&self) -> Failover {
        match self.replicas {
            1 => self.router.failover(),
            _ => Failover::Replicas,
        }
    }

    /// Fills `nodes` with the key's owner, followed by each node that serves it when all before are
    /// down, and returns the count. With [`Failover::Rehash`] there is no such order, so only the
    /// owner is listed.
    pub fn fallbacks(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        match self.failover() {
            Failover::Replicas => {
                self.live(nodes, self.replicas(), |all| self.router.copies(key, all))
            }
            Failover::NextNode => {
                self.live(nodes, usize::MAX, |all| self.router.preference(key, all))
            }
            Failover::Unavailable | Failover::Rehash => {
                self.live(nodes, 1, |all| router::fill(all, self.router.owner(key)))
            }
        }
    }

    /// Fills `nodes` with the live ones among the first `limit` results of `lookup`.
    #[inline]
    fn live(
        &self,
        nodes: &mut [usize],
        limit: usize,
        lookup: impl Fn(&mut [usize]) -> usize,
    ) -> usize {
        let needed = (nodes.len() + self.down_count).min(limit);
        if self.down_count == 0 {
            return lookup(&mut nodes[..needed]);
        }
        let (mut stack, mut heap) = ([0; 16], Vec::new());
        let all = stack.get_mut(..needed).unwrap_or_else(|| {
            heap.resize(needed, 0);
            &mut heap
        });
        let found = lookup(all);
        let candidates = all[..found].iter().copied();
        router::fill(nodes, candidates.filter(|&node| !self.nodes[node].is_down))
    }

    /// Returns the topology during an outage of `nodes`. Indices stay the same.
    ///
    /// # Errors
    ///
    /// Fails if an index is out of range.
    pub fn with_down(&self, nodes: &[usize]) -> Result<Self, PlacementError> {
        let mut outage = self.clone();
        for &index in nodes {
            let missing = || invalid(format!("no node has index {index}"));
            let node = outage.nodes.get_mut(index).ok_or_else(missing)?;
            node.is_down = true;
        }
        if self.failover() == Failover::Rehash {
            outage.router = self.router.rebuilt(&outage.nodes, &[])?;
        }
        outage.down_count = avoided(&outage.nodes, &*outage.router);
        Ok(outage)
    }

    /// Returns the system's own ring, slots or buckets, or `None` if it has no such table. A node
    /// that is down may keep its ranges, although [`Self::owner`] passes over it.
    #[must_use]
    pub fn layout(&self) -> Option<RangeLayout> {
        self.router.layout()
    }

    /// Returns the position of `key` in [`Self::layout`].
    #[must_use]
    pub fn position(&self, key: &[u8]) -> Option<u64> {
        self.router.position(key)
    }

    /// Returns the master of each slot if this is a Redis Cluster.
    #[must_use]
    pub fn slots(&self) -> Option<&[Option<u16>]> {
        self.router.slots()
    }

    /// Returns the ring if this is Ringlab's own.
    #[must_use]
    pub fn ring(&self) -> Option<&Ring> {
        self.router.ring()
    }

    fn unable(&self, what: &'static str) -> PlacementError {
        let algorithm = self.name();
        PlacementError::Unable { algorithm, what }
    }

    /// Resolves a name for [`Placement`], whose callers expect `UnknownNode`.
    fn changeable(&self, name: &str) -> Result<String, PlacementError> {
        self.router.check_automatic()?;
        let unknown = |_| PlacementError::UnknownNode(name.to_owned());
        Ok(self.nodes[self.find(name).map_err(unknown)?].name.clone())
    }
}

fn avoided(nodes: &[Node], router: &dyn Router) -> usize {
    if router.ignores_health() {
        0
    } else {
        nodes.iter().filter(|node| node.is_down).count()
    }
}

fn invalid(message: impl Into<String>) -> PlacementError {
    PlacementError::Topology(message.into())
}

/// Weights are rounded up, and Cassandra's replicas are in the drivers' order.
impl Placement for Topology {
    fn nodes(&self) -> &[WeightedNode] {
        self.weighted.as_slice()
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        let mut first = [0];
        (self.first(key, &mut first) > 0).then_some(first[0])
    }

    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        self.live(owners, usize::MAX, |all| self.router.preference(key, all))
    }

    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.router.check_automatic()?;
        let node = Node::from(&node);
        if let Some(port) = self.missing_port(&node) {
            return Err(invalid(port));
        }
        self.edit_member(Edit::Add(node))
    }

    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        self.edit_member(Edit::Remove(self.changeable(name)?))
    }

    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.edit_member(Edit::Reweight(self.changeable(name)?, weight.into()))
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}

impl fmt::Debug for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Topology")
            .field("system", &self.description())
            .field("nodes", &self.nodes)
            .finish_non_exhaustive()
    }
}
