//! Placement of Apache Cassandra and of ScyllaDB with vnodes: nodes own fixed Murmur3 tokens, and
//! `SimpleStrategy` or `NetworkTopologyStrategy` selects the replicas.

mod murmur;

use std::collections::BTreeSet;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeName;

use super::Placement;
use super::circle::Circle;
use super::distinct::first_distinct;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};

const NAME: &str = "Cassandra";

/// Returns the `Murmur3Partitioner` token of `key`. O(key length).
#[must_use]
pub fn cassandra_token(key: &[u8]) -> i64 {
    murmur::token(key)
}

/// A node as listed by `nodetool ring`. See [`Cassandra::new`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CassandraNode {
    /// The node's address.
    pub name: NodeName,
    /// The datacenter that contains the node.
    pub datacenter: String,
    /// The rack that contains the node.
    pub rack: String,
    /// The tokens that the node owns.
    pub tokens: Vec<i64>,
}

/// The replication strategy of a keyspace.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Cassandra, CassandraNode, CassandraStrategy, Placement};
///
/// let node = |name, datacenter: &str, token| CassandraNode {
///     name,
///     datacenter: datacenter.into(),
///     rack: "r1".into(),
///     tokens: vec![token],
/// };
/// let nodes = [node("a".parse()?, "dc1", -42), node("b".parse()?, "dc2", 42)];
/// let only_dc2 = [("dc2".to_owned(), 1)].into_iter().collect();
/// let cluster = Cassandra::new(&nodes, &CassandraStrategy::NetworkTopology(only_dc2))?;
/// // The first token clockwise is dc1's.
/// assert_eq!(cluster.primary(b"123"), Some(1));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub enum CassandraStrategy {
    /// `SimpleStrategy` with this replication factor: the first distinct nodes clockwise.
    Simple(usize),
    /// `NetworkTopologyStrategy` with a replication factor per datacenter. Prefers distinct racks.
    NetworkTopology(SortedMap<String, usize>),
    /// An explicit replica list for each token in ascending order, as indices into the node list.
    Listed(Vec<Vec<usize>>),
}

/// A datacenter's racks and node count, ignoring nodes without tokens.
struct Datacenter<'a> {
    name: &'a str,
    racks: BTreeSet<&'a str>,
    nodes: usize,
}

/// The replica placement of one Cassandra keyspace. See [`Self::new`].
#[derive(Clone, Debug)]
pub struct Cassandra {
    nodes: Nodes,
    circle: Circle,
    /// Start of each point's replica list in `replicas`, followed by the end of the last list.
    offsets: Vec<u32>,
    replicas: Vec<u16>,
}

impl Cassandra {
    /// Computes the replicas of every token. A node's weight is its token count. O(tokens x nodes).
    ///
    /// ```
    /// # use ringlab_plan as ringlab;
    /// use ringlab::placement::{Cassandra, CassandraNode, CassandraStrategy, Placement};
    /// use ringlab::placement::{PlacementError, cassandra_token};
    /// let node = |name: &str, token| -> Result<_, PlacementError> {
    ///     let (datacenter, rack) = ("dc1".to_owned(), "r1".to_owned());
    ///     Ok(CassandraNode { name: name.parse()?, datacenter, rack, tokens: vec![token] })
    /// };
    /// let nodes = [node("10.0.0.1", 42)?, node("10.0.0.2", i64::MIN)?];
    /// let cluster = Cassandra::new(&nodes, &CassandraStrategy::Simple(1))?;
    /// assert_eq!(cassandra_token(b"123"), -7468325962851647638);
    /// // Clockwise from there, 42 is the next token of a node.
    /// assert_eq!(cluster.primary(b"123"), Some(0));
    /// # Ok::<(), PlacementError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::NameTaken`] for a duplicate name and [`PlacementError::Full`] for
    /// more than 65,535 nodes. Returns [`PlacementError::Topology`] if two nodes share a token, the
    /// strategy names an empty datacenter, or explicit replica lists do not match the tokens and
    /// nodes.
    pub fn new(
        nodes: &[CassandraNode],
        strategy: &CassandraStrategy,
    ) -> Result<Self, PlacementError> {
        let weighted = |node: &CassandraNode| WeightedNode {
            name: node.name.clone(),
            weight: node.tokens.len() as u32,
            id: None,
        };
        let node_list = Nodes::new(nodes.iter().map(weighted))?;
        // `Nodes::new` checked that node indices fit in a u16.
        let node_points = |(index, node): (usize, &CassandraNode)| {
            let point = move |&token: &i64| (unsigned(token), index as u16);
            node.tokens.iter().map(point).collect::<Vec<_>>()
        };
        let circle = Circle::new(nodes.iter().enumerate().flat_map(node_points).collect());
        validate(nodes, strategy, &circle)?;
        let mut cluster = Self {
            nodes: node_list,
            offsets: vec![0],
            replicas: Vec::new(),
            circle,
        };
        let datacenters = cluster.datacenters(nodes);
        for point in 0..cluster.circle.len() {
            let replicas = match strategy {
                CassandraStrategy::Simple(factor) => cluster.simple_replicas(point, *factor),
                CassandraStrategy::NetworkTopology(factors) => datacenters
                    .iter()
                    .filter_map(|dc| Some((dc, *factors.get(dc.name)?)))
                    .flat_map(|(dc, factor)| cluster.datacenter_replicas(point, nodes, dc, factor))
                    .collect(),
                // Node indices fit in a u16.
                CassandraStrategy::Listed(listed) => {
                    listed[point].iter().map(|&node| node as u16).collect()
                }
            };
            cluster.replicas.extend(replicas);
            // There are only a few replicas per token, so the offset fits in a u32.
            cluster.offsets.push(cluster.replicas.len() as u32);
        }
        Ok(cluster)
    }

    /// Lists the datacenters in order of their lowest token.
    fn datacenters<'a>(&self, nodes: &'a [CassandraNode]) -> Vec<Datacenter<'a>> {
        let mut datacenters = Vec::<Datacenter<'_>>::new();
        let mut visited = vec![false; nodes.len()];
        for point in 0..self.circle.len() {
            let node = self.circle.owner(point);
            if std::mem::replace(&mut visited[node], true) {
                continue;
            }
            let name = nodes[node].datacenter.as_str();
            let index = datacenters.iter().position(|known| known.name == name);
            let index = index.unwrap_or_else(|| {
                let (racks, nodes) = (BTreeSet::new(), 0);
                datacenters.push(Datacenter { name, racks, nodes });
                datacenters.len() - 1
            });
            datacenters[index].racks.insert(&nodes[node].rack);
            datacenters[index].nodes += 1;
        }
        datacenters
    }

    /// Returns the first `factor` distinct nodes clockwise from `point`.
    fn simple_replicas(&self, point: usize, factor: usize) -> Vec<u16> {
        let mut owners = vec![0; factor.min(self.nodes.len())];
        let found = first_distinct(self.circle.clockwise(point), owners.len(), &mut owners);
        // Node indices fit in a u16.
        owners[..found].iter().map(|&node| node as u16).collect()
    }

    /// Selects `factor` replicas in one datacenter. A node whose rack already has a replica is
    /// skipped until every rack has one; the skipped nodes then take priority.
    fn datacenter_replicas(
        &self,
        point: usize,
        nodes: &[CassandraNode],
        datacenter: &Datacenter<'_>,
        factor: usize,
    ) -> Vec<u16> {
        let (mut visited, mut used_racks) = (BTreeSet::new(), BTreeSet::new());
        let (mut chosen, mut skipped) = (Vec::new(), Vec::new());
        for node in self.circle.clockwise(point) {
            if chosen.len() >= factor || visited.len() == datacenter.nodes {
                break;
            }
            if nodes[node].datacenter != datacenter.name || !visited.insert(node) {
                continue;
            }
            let racks = datacenter.racks.len();
            if used_racks.len() < racks && !used_racks.insert(nodes[node].rack.as_str()) {
                // Node indices fit in a u16.
                skipped.push(node as u16);
                continue;
            }
            chosen.push(node as u16);
            if used_racks.len() == racks {
                chosen.append(&mut skipped);
            }
        }
        chosen.truncate(factor);
        chosen
    }

    fn replicas(&self, key: &[u8]) -> &[u16] {
        let point = self.circle.at_or_after(unsigned(cassandra_token(key)));
        point.map_or(&[], |point| self.replicas_at(point))
    }

    /// Returns the replicas of the range that ends at the `point`th lowest token.
    pub(super) fn replicas_at(&self, point: usize) -> &[u16] {
        let (start, end) = (self.offsets[point], self.offsets[point + 1]);
        &self.replicas[start as usize..end as usize]
    }

    /// Returns the owner of the key's token range: the first of its replicas clockwise.
    ///
    /// [`Placement::primary`] follows the drivers instead, which list one datacenter's replicas
    /// first for every key.
    #[must_use]
    pub fn range_owner(&self, key: &[u8]) -> Option<usize> {
        self.range_owner_at(self.circle.at_or_after(unsigned(cassandra_token(key)))?)
    }

    pub(super) fn range_owner_at(&self, point: usize) -> Option<usize> {
        let replicas = self.replicas_at(point);
        let mut clockwise = self.circle.clockwise(point);
        clockwise.find(|&node| replicas.contains(&(node as u16)))
    }
}

/// Maps a signed token to `u64`, preserving order.
pub(super) const fn unsigned(token: i64) -> u64 {
    (token as u64) ^ (1 << 63)
}

fn validate(
    nodes: &[CassandraNode],
    strategy: &CassandraStrategy,
    circle: &Circle,
) -> Result<(), PlacementError> {
    if let Some(point) = circle.first_duplicate() {
        let (one, other) = (circle.owner(point), circle.owner(point + 1));
        let token = unsigned(0) ^ circle.point(point);
        let message = format!(
            "{} and {} both have token {}",
            nodes[one].name, nodes[other].name, token as i64
        );
        return Err(PlacementError::Topology(message));
    }
    if let CassandraStrategy::NetworkTopology(factors) = strategy {
        let known = |name: &&String| nodes.iter().any(|node| node.datacenter == **name);
        if let Some(name) = factors.keys().find(|name| !known(name)) {
            let message = format!("no node is in datacenter {name:?}");
            return Err(PlacementError::Topology(message));
        }
    }
    if let CassandraStrategy::Listed(listed) = strategy
        && (listed.len() != circle.len()
            || listed.iter().flatten().any(|&node| node >= nodes.len()))
    {
        let tokens = circle.len();
        let message = format!(
            "replicas must be listed for each of the {tokens} tokens, and only on these nodes"
        );
        return Err(PlacementError::Topology(message));
    }
    Ok(())
}

pub(super) const FIXED_TOPOLOGY: PlacementError = PlacementError::Unable {
    algorithm: NAME,
    what: "change nodes: they choose their own tokens, so import the updated ring instead",
};

impl Placement for Cassandra {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.replicas(key).first().map(|&node| node.into())
    }

    /// Selects the strategy's replicas, grouped by datacenter as the drivers order them. O(n).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let replicas = self.replicas(key);
        let candidates = replicas.iter().map(|&node| node.into());
        first_distinct(candidates, replicas.len(), owners)
    }

    fn add(&mut self, _: WeightedNode) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn remove(&mut self, _: &str) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn reweight(&mut self, _: &str, _: u32) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
