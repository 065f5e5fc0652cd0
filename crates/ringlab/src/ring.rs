//! The hash ring: which nodes hold a token. It knows no keys, no data and no moves.
//!
//! Placement is a function of the set of nodes (their names, weights and zones) and of the number
//! of virtual nodes alone: not of ids, of the order in which nodes came, or of the platform.
//!
//! When two nodes have a virtual node at the same token, the one whose name is smaller in byte
//! order comes first and owns the range; the other follows it at once with an empty range, and
//! takes over when the first is gone.

pub mod hash;
pub(crate) mod hash_ring;
pub mod movement;
#[cfg(test)]
pub(crate) mod vectors;

mod bytes;
mod gather;
mod lanes;
mod line;
mod nodes;
mod points;
mod range;
mod ranges;
mod replication;
mod roll;
mod spec;

#[cfg(test)]
pub(crate) mod tests;

use std::fmt;

pub(crate) use nodes::NodePoints;
pub use nodes::{NODE_POINTS_MAX, NODES_MAX};
pub use range::TokenRange;
pub use replication::{PreferenceList, REPLICAS_MAX, Replication, Spread};
pub use spec::{
    NODE_NAME_BYTES_MAX, NodeId, NodeName, NodeSpec, RingError, WEIGHT_MAX, Weight, ZONE_BYTES_MAX,
    Zone,
};

use self::gather::{gather, in_sight};
use self::nodes::{Nodes, Slot, points_of};
use self::points::{Place, Points};
use crate::ring::hash::Token;
use crate::sorted::sort_by_key;

/// Most virtual nodes of a node of weight 1.
pub const VIRTUAL_NODES_MAX: u32 = 4_096;

/// Most virtual nodes on a ring, of all its nodes.
pub const POINTS_MAX: usize = 1 << 24;
/// Tokens that are looked up side by side: as many lines as a core fetches at a time, and more.
const AT_ONCE: usize = 32;

/// Nodes on a circle of tokens: consistent hashing (Karger et al. 1997, "Consistent Hashing and
/// Random Trees") with virtual nodes (Dynamo, SOSP 2007, section 4.2). Two rings are equal
/// when they have the same nodes with the same ids, and the same number of virtual nodes for a node of
/// weight 1.
///
/// Nodes are told by numbers that their owner gives. Whoever has names alone takes a
/// [`HashRing`](crate::HashRing), which has one of these inside.
///
/// ```
/// use ringlab::ring::hash::token;
/// use ringlab::ring::{NodeId, NodeSpec, Replication, Ring, RingError, Spread};
///
/// let node = |id, name: &str| -> Result<NodeSpec, RingError> {
///     Ok(NodeSpec { id: NodeId(id), name: name.parse()?, weight: Default::default(), zone: Default::default() })
/// };
/// let mut ring = Ring::with_nodes(160, [node(1, "amber")?, node(2, "birch")?])?;
/// ring.add(node(3, "cedar")?)?;
///
/// let replication = Replication { n: 2, spread: Spread::Any };
/// let list = ring.preference_list(token(b"a key"), replication);
/// assert_eq!(list.len(), 2);
/// assert_eq!(ring.primary(token(b"a key")), Some(list[0]));
/// # Ok::<(), RingError>(())
/// ```
#[derive(Clone)]
pub struct Ring {
    virtual_nodes: u32,
    nodes: Nodes,
    points: Points,
}

impl Ring {
    /// A ring without nodes, where a node of weight 1 will have `virtual_nodes` virtual nodes.
    /// O(1).
    ///
    /// ```
    /// use ringlab::{ring::hash::Token, ring::Ring};
    /// let ring = Ring::new(160)?;
    /// assert_eq!((ring.is_empty(), ring.primary(Token(7))), (true, None));
    /// assert!(Ring::new(0).is_err());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::VirtualNodes`] unless there are 1 to [`VIRTUAL_NODES_MAX`].
    pub fn new(virtual_nodes: u32) -> Result<Self, RingError> {
        if !(1..=VIRTUAL_NODES_MAX).contains(&virtual_nodes) {
            return Err(RingError::VirtualNodes {
                asked: virtual_nodes,
                limit: VIRTUAL_NODES_MAX,
            });
        }
        Ok(Self {
            virtual_nodes,
            nodes: Nodes::default(),
            points: Points::default(),
        })
    }

    /// A ring of many nodes at once, in any order of ids. O(virtual nodes of all).
    ///
    /// ```
    /// use ringlab::{HashRing, ring::{NodeId, Ring, RingError}};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let nodes: Vec<_> = ring.ring().nodes().cloned().collect();
    /// assert_eq!(&Ring::with_nodes(160, nodes.clone())?, ring.ring());
    /// let twice = Ring::with_nodes(160, [nodes.clone(), nodes].concat());
    /// assert_eq!(twice, Err(RingError::IdTaken(NodeId(0))));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Self::new`] and [`Self::add`]; [`RingError::IdTaken`] when two nodes have one id.
    pub fn with_nodes(
        virtual_nodes: u32,
        nodes: impl IntoIterator<Item = NodeSpec>,
    ) -> Result<Self, RingError> {
        Self::with_all(virtual_nodes, nodes.into_iter().collect())
    }

    fn with_all(virtual_nodes: u32, mut nodes: Vec<NodeSpec>) -> Result<Self, RingError> {
        let mut ring = Self::new(virtual_nodes)?;
        sort_by_key(&mut nodes, |node| node.id);
        let mut room = POINTS_MAX;
        for node in nodes {
            ring.nodes.check(&node)?;
            let points = points_of(node.weight, virtual_nodes)?;
            room = remaining_room(room, points)?;
            ring.nodes.insert(node, points);
        }
        ring.points = Points::build(&ring.nodes);
        Ok(ring)
    }

    /// Puts a node on the ring. O(its virtual nodes) on average, in place.
    ///
    /// ```
    /// use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
    /// let (id, name) = (NodeId(7), "amber".parse()?);
    /// let mut ring = Ring::new(160)?;
    /// ring.add(NodeSpec { id, name, weight: Weight::ONE, zone: Zone::default() })?;
    /// assert_eq!(ring.virtual_nodes_of(id), 160);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::IdTaken`] unless its id is higher than every id the ring was ever given,
    /// [`RingError::NameTaken`], and [`RingError::Full`] above [`NODES_MAX`], [`NODE_POINTS_MAX`]
    /// or [`POINTS_MAX`]. Nothing has changed then.
    pub fn add(&mut self, node: NodeSpec) -> Result<(), RingError> {
        self.nodes.check(&node)?;
        let points = points_of(node.weight, self.virtual_nodes)?;
        remaining_room(POINTS_MAX - self.points.len(), points)?;
        let slot = self.nodes.insert(node, points);
        self.points.insert(&self.nodes, slot, 0, points);
        Ok(())
    }

    /// Takes a node off the ring and returns it. O(its virtual nodes) on average, in place.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::{NodeId, RingError}};
    /// let mut ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// assert_eq!(ring.remove(NodeId(0))?.name.as_str(), "amber");
    /// assert_eq!(ring.remove(NodeId(0)), Err(RingError::UnknownNode(NodeId(0))));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::UnknownNode`].
    pub fn remove(&mut self, id: NodeId) -> Result<NodeSpec, RingError> {
        let slot = self.known(id)?;
        let points = self.nodes.points(slot);
        self.points.remove(&self.nodes, slot, 0, points);
        let node = self.nodes.remove(slot);
        self.points.shrink(&self.nodes);
        Ok(node)
    }

    /// Gives a node another weight: virtual nodes are added to or taken from those it has.
    /// O(their number) on average, in place.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::{NodeId, Weight}};
    /// let mut ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// ring.reweight(NodeId(0), "1.5".parse()?)?;
    /// assert_eq!(ring.virtual_nodes_of(NodeId(0)), 240);
    /// ring.reweight(NodeId(0), Weight::ZERO)?;
    /// assert_eq!((ring.len(), ring.storage_nodes()), (2, 1));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::UnknownNode`], and [`RingError::Full`] above [`NODE_POINTS_MAX`] or
    /// [`POINTS_MAX`].
    pub fn reweight(&mut self, id: NodeId, weight: Weight) -> Result<(), RingError> {
        let slot = self.known(id)?;
        let before = self.nodes.points(slot);
        let after = points_of(weight, self.virtual_nodes)?;
        remaining_room(POINTS_MAX - self.points.len(), after.saturating_sub(before))?;
        if after < before {
            self.points.remove(&self.nodes, slot, after, before);
        }
        self.nodes.reweight(slot, weight, after);
        if before < after {
            self.points.insert(&self.nodes, slot, before, after);
        }
        self.points.shrink(&self.nodes);
        Ok(())
    }

    /// Moves a node to another zone; no token changes hands. O(log nodes).
    ///
    /// ```
    /// use ringlab::{HashRing, ring::NodeId};
    /// let mut ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// ring.rezone(NodeId(0), "eu-1".parse()?)?;
    /// assert_eq!(ring.node(NodeId(0)).expect("it is there").zone.as_str(), "eu-1");
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::UnknownNode`].
    pub fn rezone(&mut self, id: NodeId, zone: Zone) -> Result<(), RingError> {
        let slot = self.known(id)?;
        self.nodes.rezone(slot, zone);
        Ok(())
    }

    /// The node that owns a token: the first virtual node at or after it, clockwise. `None` on a
    /// ring where nobody stores. O(1) on average.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::hash::token};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let id = ring.ring().primary(token(b"user:42")).expect("there are nodes");
    /// assert_eq!(ring.name(id), ring.primary("user:42"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    #[inline]
    pub fn primary(&self, token: Token) -> Option<NodeId> {
        let owner = self.points.owners(token).first();
        match owner.and_then(|&slot| self.nodes.id(slot)) {
            Some(id) => Some(id),
            None => self.primary_exactly(token),
        }
    }

    /// [`Self::primary`], and all that the ring was told of that node. O(1) on average.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::hash::token};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let owner = ring.ring().owner(token(b"user:42")).expect("there are nodes");
    /// assert_eq!(Some(owner.id), ring.ring().primary(token(b"user:42")));
    /// assert_eq!(Some(owner.name.as_str()), ring.primary("user:42"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    #[inline]
    pub fn owner(&self, token: Token) -> Option<&NodeSpec> {
        let slot = self.points.owners(token).first();
        let in_line = slot.and_then(|&slot| self.nodes.get(slot));
        in_line.or_else(|| self.node(self.primary_exactly(token)?))
    }

    /// [`Self::primary`] of each of many tokens, into `owners`, as many as both have; how many those
    /// are, none on a ring where nobody stores. Where the ring does not fit a cache this is quicker
    /// than one after the other, for what lies in memory is fetched side by side. O(1) on average
    /// for each.
    ///
    /// ```
    /// use ringlab::ring::hash::token;
    /// use ringlab::ring::{NodeId, NodeSpec, Ring, RingError};
    ///
    /// let amber = NodeSpec { id: NodeId(7), name: "amber".parse()?, weight: Default::default(), zone: Default::default() };
    /// let ring = Ring::with_nodes(160, [amber])?;
    /// let tokens = ["user:1", "user:2"].map(|key| token(key.as_bytes()));
    /// let mut owners = [NodeId(0); 2];
    /// assert_eq!(ring.primaries(&tokens, &mut owners), 2);
    /// assert_eq!(owners, [NodeId(7); 2]);
    /// # Ok::<(), RingError>(())
    /// ```
    #[inline]
    pub fn primaries(&self, tokens: &[Token], owners: &mut [NodeId]) -> usize {
        let wanted = tokens.len().min(owners.len());
        for (tokens, owners) in tokens[..wanted]
            .chunks(AT_ONCE)
            .zip(owners.chunks_mut(AT_ONCE))
        {
            self.points.touch_owners(tokens);
            for (&token, owner) in tokens.iter().zip(owners) {
                match self.primary(token) {
                    Some(id) => *owner = id,
                    None => return 0,
                }
            }
        }
        wanted
    }

    /// The nodes that hold a token: the first `n` distinct ones clockwise, spread as asked; fewer
    /// when the ring has fewer that store. O(n) on average, without allocation; where the next one has to
    /// be a light node, or one of a rare zone with [`Spread::Zones`], as far as that one is.
    ///
    /// ```
    /// use ringlab::{HashRing, Node, ring::hash::token, ring::{Replication, Spread}};
    /// let nodes = [("amber", "eu"), ("birch", "eu"), ("cedar", "us")];
    /// let nodes = nodes.map(|(name, zone)| Node::named(name).zone(zone));
    /// let ring = HashRing::builder().nodes(nodes).build()?;
    /// let over_zones = Replication { n: 2, spread: Spread::Zones };
    /// let list = ring.ring().preference_list(token(b"user:42"), over_zones);
    /// assert!(list.contains(&ring.id("cedar")?));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    // Each crate that inlines it has 8 kB of its own: too much where they are downloaded.
    #[cfg_attr(not(target_family = "wasm"), inline)]
    pub fn preference_list(&self, token: Token, replication: Replication) -> PreferenceList {
        let wanted = replication.nodes_wanted().min(self.storage_nodes());
        in_sight(&self.nodes, &self.points, token, wanted, replication.spread)
            .unwrap_or_else(|| self.preference_list_exactly(token, wanted, replication.spread))
    }

    /// Ids that another ring has given are given here, too.
    pub(crate) fn keep_ids_of(&mut self, other: &Self) {
        self.nodes.raise_highest(other.nodes.highest());
    }

    /// Whether points of different nodes share a token.
    pub(crate) fn has_collisions(&self) -> bool {
        self.points.shadowed() > 0
    }

    /// In how many zones there are nodes that store.
    pub(crate) fn storage_zones(&self) -> usize {
        self.nodes.storage_zones()
    }

    /// How many nodes, the first in order of id, have the same points on both rings; perhaps more
    /// have. O(nodes), fast.
    pub(crate) fn same_points(&self, other: &Self) -> usize {
        self.nodes.same_points(&other.nodes)
    }

    /// Of each node but the first `seen` what its points follow from, in order of id.
    #[inline]
    pub(crate) fn node_points(&self, seen: usize) -> impl Iterator<Item = NodePoints> + Clone {
        self.nodes.node_points(seen)
    }

    fn known(&self, id: NodeId) -> Result<Slot, RingError> {
        self.nodes.slot(id).ok_or(RingError::UnknownNode(id))
    }

    /// The way for the few tokens whose remainder is that of a point, or whose line is overfull.
    #[cold]
    #[inline(never)]
    fn primary_exactly(&self, token: Token) -> Option<NodeId> {
        self.owner_at(self.points.locate(&self.nodes, token))
    }

    fn owner_at(&self, place: Place) -> Option<NodeId> {
        let in_line = self.points.owners_at(place).first();
        let known = in_line.and_then(|&slot| self.nodes.id(slot));
        known.or_else(|| {
            let point = self.points.clockwise(place).next()?;
            self.nodes.id(point.slot)
        })
    }

    #[cold]
    #[inline(never)]
    fn preference_list_exactly(&self, token: Token, n: usize, spread: Spread) -> PreferenceList {
        let place = self.points.locate(&self.nodes, token);
        let in_line = self.points.owners_at(place).iter().copied();
        let around = || self.points.clockwise(place).map(|point| point.slot);
        gather(&self.nodes, n, spread, in_line)
            .or_else(|| gather(&self.nodes, n, spread, around()))
            .expect("once around all nodes that store are met")
    }
}

impl PartialEq for Ring {
    fn eq(&self, other: &Self) -> bool {
        self.virtual_nodes == other.virtual_nodes && self.nodes().eq(other.nodes())
    }
}

impl Eq for Ring {}

impl fmt::Debug for Ring {
    /// The nodes only: they tell the placement, and its points are many.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ring")
            .field("virtual_nodes", &self.virtual_nodes)
            .field("nodes", &self.nodes().collect::<Vec<_>>())
            .finish()
    }
}

/// What is left of the room for points once a node takes its own.
fn remaining_room(room: usize, points: u32) -> Result<usize, RingError> {
    room.checked_sub(points as usize)
        .ok_or_else(|| RingError::Full {
            what: "virtual nodes".to_owned(),
            limit: POINTS_MAX as u64,
        })
}
