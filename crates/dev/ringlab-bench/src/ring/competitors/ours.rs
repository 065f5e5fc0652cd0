//! Adapters for Ringlab's ring.

use ringlab::ring::hash::{Token, token};
use ringlab::ring::movement::{Movement, primary_moves};
use ringlab::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight, Zone};

use super::{Competitor, Keys, Metric, Plan, VIRTUAL_NODES, dependent_lookup};

pub(crate) const THREE_REPLICAS: Replication = Replication {
    n: 3,
    spread: Spread::Any,
};

/// Keys per batched lookup.
const BATCH_SIZE: usize = 32;

pub(crate) struct Ringlab {
    ring: Ring,
    next_id: u32,
}

impl Ringlab {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        Self::with_virtual_nodes(nodes, VIRTUAL_NODES)
    }

    /// Builds a ring with a custom number of virtual nodes per node.
    pub(crate) fn with_virtual_nodes(nodes: &[&'static str], virtual_nodes: usize) -> Self {
        let specs = (1..).zip(nodes).map(|(id, name)| spec(id, name));
        let ring = Ring::with_nodes(virtual_nodes as u32, specs);
        Self {
            ring: ring.expect("the benchmark's nodes are valid"),
            next_id: nodes.len() as u32 + 1,
        }
    }

    /// Returns copies of the ring before and after adding a node.
    pub(crate) fn with_one_more(&self, name: &'static str) -> (Ring, Ring) {
        let mut after = self.ring.clone();
        let added = after.add(spec(self.next_id, name));
        added.expect("the node is new");
        (self.ring.clone(), after)
    }

    pub(crate) fn ring(&self) -> &Ring {
        &self.ring
    }

    /// Forced inline, because the compiler may not inline it into both lookup loops.
    #[inline(always)]
    fn primary_id(&self, key: &str) -> usize {
        let id = self.ring.primary(token(key.as_bytes()));
        id.expect("the ring has nodes").0 as usize
    }
}

/// Plans movement for three replicas and returns the number of copies and primary changes.
fn replica_moves(before: &Ring, after: &Ring) -> usize {
    let movement = Movement::between((before, THREE_REPLICAS), (after, THREE_REPLICAS), |_| true);
    movement.copies().len() + movement.primaries().len()
}

impl Competitor for Ringlab {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.iter().map(|key| self.primary_id(key)).sum()
    }

    fn dependent_lookup(&self, keys: Keys<'_>) -> Option<usize> {
        Some(dependent_lookup(keys, |key| self.primary_id(key)))
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        let owner = self.ring.owner(token(key.as_bytes()))?;
        Some(owner.name.as_str())
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let sum = keys.iter().fold(0, |sum, key| {
            let list = self
                .ring
                .preference_list(token(key.as_bytes()), THREE_REPLICAS);
            sum + list.iter().map(|id| id.0 as usize).sum::<usize>()
        });
        Some(sum)
    }

    fn add(&mut self, name: &'static str) -> bool {
        let added = self.ring.add(spec(self.next_id, name));
        added.expect("the node is new");
        self.next_id += 1;
        true
    }

    fn remove(&mut self, _name: &'static str) {
        let removed = self.ring.remove(NodeId(self.next_id - 1));
        removed.expect("the node was added");
    }

    fn plans(&self, name: &'static str) -> Vec<(Metric, Plan<'_>)> {
        let primaries = |before: &Ring, after: &Ring| primary_moves(before, after).len();
        let joining = |plan: fn(&Ring, &Ring) -> usize| -> Plan<'_> {
            let (without, with) = self.with_one_more(name);
            Box::new(move || plan(&without, &with))
        };
        let leaving = |plan: fn(&Ring, &Ring) -> usize| -> Plan<'_> {
            let (without, with) = self.with_one_more(name);
            Box::new(move || plan(&with, &without))
        };
        vec![
            (Metric::PlanJoin, joining(primaries)),
            (Metric::PlanJoinReplicas, joining(replica_moves)),
            (Metric::PlanLeave, leaving(primaries)),
            (Metric::PlanLeaveReplicas, leaving(replica_moves)),
        ]
    }
}

/// Ringlab's ring with batched lookups.
pub(crate) struct RinglabBatched(pub(crate) Ringlab);

impl Competitor for RinglabBatched {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let mut tokens = [Token(0); BATCH_SIZE];
        let mut owners = [NodeId(0); BATCH_SIZE];
        let mut sum = 0;
        for keys in keys.chunks(BATCH_SIZE) {
            for (slot, key) in tokens.iter_mut().zip(keys) {
                *slot = token(key.as_bytes());
            }
            let found = self.0.ring.primaries(&tokens[..keys.len()], &mut owners);
            sum += owners[..found]
                .iter()
                .map(|id| id.0 as usize)
                .sum::<usize>();
        }
        sum
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.owner(key)
    }
}

fn spec(id: u32, name: &str) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: name.parse().expect("the benchmark's names are valid"),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}
