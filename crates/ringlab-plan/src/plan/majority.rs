//! What systems need in order to serve: a majority of a key's copies, or in Redis Cluster a majority
//! of the masters and one for every slot.

use crate::placement::topology::{Node, Role, Topology};

/// Returns the most copies of a key.
pub(super) fn copies(topology: &Topology) -> usize {
    topology.replicas().min(topology.nodes().len()).max(1)
}

/// Returns the count that a quorum is a part of. In Cassandra that is the replication factor, even
/// if there are too few nodes for so many `copies`.
pub(super) fn quorum_base(topology: &Topology, copies: usize, datacenter: Option<&str>) -> usize {
    let factor = topology.replication_factor(datacenter);
    factor.map_or(copies, |factor| factor.max(copies))
}

/// Returns the copies that a request needs by default, given its [`quorum_base`].
pub(super) fn default_quorum(topology: &Topology, base: usize) -> usize {
    if topology.profile().needs_majority {
        base / 2 + 1
    } else {
        1
    }
}

/// The reason that a Redis Cluster serves no key at all.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stoppage {
    /// Most masters are down, so no replica can be elected.
    Majority,
    /// Some slot has no master, and `cluster-require-full-coverage` is on by default.
    Coverage,
}

impl Stoppage {
    /// Completes a sentence whose subject is the cause.
    pub(super) const fn predicate(self) -> &'static str {
        match self {
            Self::Majority => "stops the whole cluster, which needs a majority of its masters",
            Self::Coverage => {
                "stops the whole cluster, which by default needs a master for every slot"
            }
        }
    }
}

/// The Redis masters that have slots, and so a vote. Other systems have none.
pub(super) struct Masters {
    has_vote: Vec<bool>,
    live: usize,
    majority: usize,
    /// For each node, the index of its master, or else its own.
    shard: Vec<usize>,
    /// For each master with slots, the live nodes that serve them or can take over.
    servers: Vec<Vec<usize>>,
    is_covered: bool,
}

impl Masters {
    pub(super) fn new(topology: &Topology) -> Self {
        let (nodes, slots) = (topology.nodes(), topology.slots().unwrap_or_default());
        let mut has_vote = vec![false; nodes.len()];
        for &master in slots.iter().flatten() {
            has_vote[usize::from(master)] = true;
        }
        let shard_of = |(index, node): (usize, &Node)| match &node.role {
            Role::Replica { of } => topology.find(of).unwrap_or(index),
            _ => index,
        };
        let shard: Vec<_> = nodes.iter().enumerate().map(shard_of).collect();
        let mut servers = vec![Vec::new(); nodes.len()];
        for (index, node) in nodes.iter().enumerate() {
            if has_vote[shard[index]] && node.is_live() && !node.no_failover {
                servers[shard[index]].push(index);
            }
        }
        let voters = (0..nodes.len()).filter(|&node| has_vote[node]);
        Self {
            live: voters.clone().filter(|&node| nodes[node].is_live()).count(),
            majority: topology
                .slots()
                .map_or(0, |_| voters.clone().count() / 2 + 1),
            is_covered: !slots.contains(&None)
                && voters.clone().all(|node| !servers[node].is_empty()),
            has_vote,
            shard,
            servers,
        }
    }

    /// Returns why the cluster stops when these live nodes fail together, if it does. `down` is in
    /// ascending order.
    pub(super) fn stoppage(&self, down: &[usize]) -> Option<Stoppage> {
        let voters = self.live - down.iter().filter(|&&node| self.has_vote[node]).count();
        let loses_shard = |&node: &usize| {
            let master = self.shard[node];
            let is_down = |server: &usize| down.binary_search(server).is_ok();
            self.has_vote[master] && self.servers[master].iter().all(is_down)
        };
        if voters < self.majority {
            Some(Stoppage::Majority)
        } else {
            (!self.is_covered || down.iter().any(loses_shard)).then_some(Stoppage::Coverage)
        }
    }
}
