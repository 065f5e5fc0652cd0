//! The health of a cluster: which parts of the ring can be read and written, how many copies they
//! have, and where data may have been lost.
//!
//! [`Health::assess`] is the only place that decides this. Drivers describe their nodes to it, and
//! present the result.

use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::sorted::{self, SortedMap};
use crate::store::model::quorum::{Quorum, QuorumConfig, State};
use crate::store::model::settings::{Settings, Strictness};
use crate::store::protocol::layout::{Layout, Step};
use crate::store::storage::RangeSet;

/// What a driver knows of one node. The default describes a node that is down, with its data intact.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeHealth {
    /// Whether the node answers a coordinator.
    pub is_up: bool,
    /// Whether the node knows the layout. A node that was wiped or is about to join does not.
    pub has_layout: bool,
    /// Whether the node's disk is full, so that it stores nothing.
    pub is_full: bool,
    /// Whether the node is short of space, so that it stores only deletes.
    pub is_low_on_space: bool,
    /// The ranges in which the node has lost data that it has not restored yet.
    pub missing: RangeSet,
    /// The ranges of its [possible loss](crate::store::Node::possible_loss).
    pub possibly_lost: RangeSet,
}

/// The health of a cluster, as parts of the ring.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// N, R and W in effect, which are lower than the settings if there are fewer than N nodes.
    pub quorum: QuorumConfig,
    /// The fewest complete copies that any range has on nodes that are up.
    pub copies: u32,
    /// Ranges with fewer such copies than the N in effect.
    pub under_replicated: RangeSet,
    /// Ranges with no such copy.
    pub no_replica: RangeSet,
    /// Ranges whose own replicas cannot form a read quorum.
    pub no_read_quorum: RangeSet,
    /// Ranges whose own replicas cannot form a write quorum. During a membership change, a write
    /// needs one in both the old and the new layout.
    pub no_write_quorum: RangeSet,
    /// Ranges in which reads fail, because even with fallback nodes there is no read quorum.
    pub unreadable: RangeSet,
    /// Ranges in which writes fail, because even with fallback nodes there is no write quorum.
    pub unwritable: RangeSet,
    /// Ranges that have a write quorum only with replicas that are short of space, and so refuse puts.
    pub low_on_space: RangeSet,
    /// Ranges in which an acknowledged write may have no complete copy on a node that is up.
    pub at_risk: RangeSet,
    /// The part of `at_risk` in which every copy of such a write may be gone for good, because the
    /// replicas have lost their data or were declared lost. It also has the ranges that were refilled
    /// after such a loss, until an operator accepts it.
    pub possibly_lost: RangeSet,
}

impl NodeHealth {
    /// Describes a member that is up and has nothing wrong with it.
    #[must_use]
    pub fn up() -> Self {
        Self {
            is_up: true,
            has_layout: true,
            ..Self::default()
        }
    }
}

impl Health {
    /// Assesses a cluster, calling `describe` once for each member.
    ///
    /// Takes O(nodes log nodes) if nothing is wrong, and O(ranges log ranges) otherwise. Any node
    /// that is up counts as a fallback, although a coordinator tries only the nearest, and only while
    /// they have room for hints.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::store::model::settings::Settings;
    /// use ringlab::internal::node::{Health, NodeHealth};
    /// use ringlab::store::protocol::layout::Layout;
    /// use ringlab::{HashRing, ring::NodeId};
    ///
    /// let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// let settings = Settings::default();
    /// let layout = Layout::settled(1, ring.into(), settings.quorum_config());
    /// let health = Health::assess(&layout, &settings, |id| match id {
    ///     NodeId(0) => NodeHealth::default(),
    ///     _ => NodeHealth::up(),
    /// });
    /// assert!(health.has_quorums() && health.copies == 2);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn assess(
        layout: &Layout,
        settings: &Settings,
        describe: impl Fn(NodeId) -> NodeHealth,
    ) -> Self {
        let members = Members::new(layout, settings, describe);
        let quorum = layout.placement().effective_quorum();
        let faulty = members.faulty_ranges();
        let select = |applies: &dyn Fn(&RangeHealth) -> bool| -> RangeSet {
            let selected = faulty.iter().filter(|range| applies(range));
            selected.map(|range| range.range).collect()
        };
        let n = quorum.replication.n;
        // The ring is empty on a node that has yet to learn the layout.
        let fewest_holders = match n {
            0 => 1,
            _ => layout.min_copies_in(layout.placement()),
        };
        let copies = faulty.iter().map(|range| range.copies);
        let destroyed = select(&|range| range.destroyed >= fewest_holders);
        let refilled = members.nodes.values().map(|node| &node.possibly_lost);
        Self {
            quorum,
            copies: copies.min().unwrap_or(n),
            under_replicated: select(&|range| range.copies < n),
            no_replica: select(&|range| range.copies == 0),
            no_read_quorum: select(&|range| range.reads != Service::Replicas),
            no_write_quorum: select(&|range| range.writes != Service::Replicas),
            unreadable: select(&|range| range.reads == Service::None),
            unwritable: select(&|range| range.writes == Service::None),
            low_on_space: select(&|range| range.writes != Service::None && !range.has_space),
            at_risk: select(&|range| n - range.copies >= fewest_holders),
            possibly_lost: refilled.fold(destroyed, |all, ranges| all.union(ranges)),
        }
    }

    /// Returns whether the replicas of every key can form a read and a write quorum.
    #[must_use]
    pub fn has_quorums(&self) -> bool {
        self.no_read_quorum.is_empty() && self.no_write_quorum.is_empty()
    }

    /// Returns whether at least some keys can be read. If none can, neither can any be written without a
    /// context, and clients are better off with any other coordinator.
    #[must_use]
    pub fn serves_any_keys(&self) -> bool {
        !self.unreadable.complement().is_empty()
    }
}

/// The health of a range whose tokens all have the same replicas, in the same state.
struct RangeHealth {
    range: TokenRange,
    /// The replicas that are up and have the range's data.
    copies: u32,
    /// The replicas that have lost the range's data.
    destroyed: u32,
    reads: Service,
    writes: Service,
    has_space: bool,
}

/// Who can answer a request.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Service {
    Replicas,
    Fallbacks,
    None,
}

/// The nodes that requests go to.
struct Members<'a> {
    layout: &'a Layout,
    nodes: SortedMap<NodeId, NodeHealth>,
    /// The nodes that can stand in for a replica. There are none unless quorums are sloppy.
    fallbacks: Vec<NodeId>,
}

impl<'a> Members<'a> {
    fn new(
        layout: &'a Layout,
        settings: &Settings,
        describe: impl Fn(NodeId) -> NodeHealth,
    ) -> Self {
        let (placement, other) = layout.writes();
        let others = other.into_iter().flat_map(|other| other.ring.nodes());
        let others = others.filter(|node| placement.ring.node(node.id).is_none());
        let health = |id| {
            if !layout.has_lost(id) {
                return describe(id);
            }
            NodeHealth {
                missing: RangeSet::default().complement(),
                ..NodeHealth::default()
            }
        };
        let members = placement.ring.nodes().chain(others);
        let nodes: SortedMap<_, _> = members.map(|node| (node.id, health(node.id))).collect();
        // A node that is joining or leaving declines to be a fallback.
        let stays = |id| {
            layout.change().is_none_or(|change| {
                change.before.ring.node(id).is_some() && change.after.ring.node(id).is_some()
            })
        };
        let is_sloppy = settings.strictness == Strictness::Sloppy;
        let fallbacks = nodes.iter().filter_map(|(&id, node)| {
            let is_on_ring = placement.ring.virtual_nodes_of(id) > 0;
            (is_sloppy && is_on_ring && stays(id) && node.is_up && node.has_layout).then_some(id)
        });
        Self {
            layout,
            fallbacks: fallbacks.collect(),
            nodes,
        }
    }

    /// Assesses the ranges in which a replica has a fault.
    fn faulty_ranges(&self) -> Vec<RangeHealth> {
        let (placement, other) = self.layout.writes();
        let up = NodeHealth::up();
        if placement.ring.point_count() > 0 && self.nodes.values().all(|node| *node == up) {
            return Vec::new();
        }
        let placements = [placement].into_iter().chain(other);
        let points = placements.flat_map(|placement| placement.ring.points());
        let missing = self.nodes.values().flat_map(|node| node.missing.ranges());
        // The ring is cut wherever a key's replicas or their damage can change, so that one token
        // stands for each piece.
        let mut ends: Vec<Token> = points
            .map(|(token, _)| token)
            .chain(missing.flat_map(|range| [range.after, range.to]))
            .chain([Token(u64::MAX)])
            .collect();
        sorted::sort(&mut ends);
        ends.dedup();
        let starts = [Token(u64::MAX)].into_iter().chain(ends.iter().copied());
        let ranges = starts
            .zip(&ends)
            .map(|(after, &to)| TokenRange { after, to });
        ranges
            .filter_map(|range| self.assess_range(range, &up))
            .collect()
    }

    /// Counts the votes that a coordinator would get. Returns `None` if all replicas are `up`.
    fn assess_range(&self, range: TokenRange, up: &NodeHealth) -> Option<RangeHealth> {
        let (placement, other) = self.layout.writes();
        let replicas = placement.replicas(range.to);
        let other = other.map(|other| (other.sizes.w, other.replicas(range.to)));
        let others = other.iter().flat_map(|(_, others)| others.iter());
        let mut voters = replicas.iter().chain(others);
        if !replicas.is_empty() && voters.all(|&id| self.node(id) == up) {
            return None;
        }

        let has_lost = |id| self.node(id).missing.contains(range.to);
        let can_read = |id| self.can_read(id, range.to);
        let count = |applies: &dyn Fn(NodeId) -> bool| {
            replicas.iter().filter(|&&id| applies(id)).count() as u32
        };
        let read_quorum = Quorum::new(placement.sizes.r, &replicas);
        let write_quorum = match &other {
            Some((w, others)) => Quorum::joint((placement.sizes.w, &replicas), (*w, others)),
            None => Quorum::new(placement.sizes.w, &replicas),
        };
        let writes = |has_room: &dyn Fn(NodeId) -> bool| {
            self.write_service(write_quorum.clone(), &replicas, range.to, has_room)
        };
        // A node that is short of space still stores deletes, but no puts.
        let stores_deletes = |id| !self.node(id).is_full;
        let stores_puts = |id| stores_deletes(id) && !self.node(id).is_low_on_space;
        Some(RangeHealth {
            range,
            copies: count(&can_read),
            destroyed: count(&has_lost),
            reads: self.service(read_quorum, &can_read, &|_| true),
            writes: writes(&stores_deletes),
            has_space: writes(&stores_puts) != Service::None,
        })
    }

    /// Returns whether a node answers reads at `token` from complete data.
    fn can_read(&self, id: NodeId, token: Token) -> bool {
        let node = self.node(id);
        node.is_up && node.has_layout && !node.missing.contains(token)
    }

    /// Returns who can serve a write at `token`. Besides its `quorum`, a write needs a node to
    /// assign its dot.
    fn write_service(
        &self,
        quorum: Quorum,
        replicas: &[NodeId],
        token: Token,
        has_room: &dyn Fn(NodeId) -> bool,
    ) -> Service {
        let stores = |id| self.accepts_copies(id) && has_room(id);
        let service = self.service(quorum, &stores, has_room);
        let has_issuer = replicas
            .iter()
            .any(|&id| self.can_read(id, token) && has_room(id));
        if has_issuer || service == Service::None {
            return service;
        }
        // A coordinator asks a fallback for the dot only if every replica is down.
        let are_all_down = replicas.iter().all(|&id| !self.node(id).is_up);
        if are_all_down && !self.fallbacks.is_empty() {
            Service::Fallbacks
        } else {
            Service::None
        }
    }

    /// Returns whether a node stores what a coordinator sends it, which it does even while it resyncs.
    fn accepts_copies(&self, id: NodeId) -> bool {
        let node = self.node(id);
        node.is_up && (node.has_layout || self.layout.stage().step == Step::Announced)
    }

    /// Collects the votes of the replicas that answer, and then of a fallback for each of the others.
    fn service(
        &self,
        mut quorum: Quorum,
        answers: &dyn Fn(NodeId) -> bool,
        can_stand_in: &dyn Fn(NodeId) -> bool,
    ) -> Service {
        for id in quorum.replicas().collect::<Vec<_>>() {
            quorum.vote(id, answers(id));
        }
        if quorum.state() == State::Reached {
            return Service::Replicas;
        }
        let mut fallbacks = self.fallbacks.iter().copied();
        for replica in quorum.unacked_replicas().collect::<Vec<_>>() {
            if let Some(id) = fallbacks.find(|&id| !quorum.has_voter(id) && can_stand_in(id)) {
                quorum.add_fallback(replica, id);
                quorum.vote(id, true);
            }
        }
        match quorum.state() {
            State::Reached => Service::Fallbacks,
            State::Pending | State::Impossible => Service::None,
        }
    }

    fn node(&self, id: NodeId) -> &NodeHealth {
        self.nodes.get(&id).expect("every replica is a member")
    }
}

#[cfg(test)]
mod tests;
