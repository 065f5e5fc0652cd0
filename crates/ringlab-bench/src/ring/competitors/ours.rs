//! Ringlab's ring.

use ringlab::ring::hash::{Token, token};
use ringlab::ring::movement::{Movement, primary_moves};
use ringlab::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight, Zone};

use super::{Keys, Plan, Quantity, Rival, VIRTUAL_NODES, in_turn};

pub(crate) const THREE: Replication = Replication {
    n: 3,
    spread: Spread::Any,
};

/// Keys that are hashed before they are looked up together.
const AT_ONCE: usize = 32;

pub(crate) struct Ours {
    ring: Ring,
    next_id: u32,
}

impl Ours {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        Self::of(nodes, VIRTUAL_NODES)
    }

    /// Of another number of virtual nodes.
    pub(crate) fn of(nodes: &[&'static str], virtual_nodes: usize) -> Self {
        let specs = (1..).zip(nodes).map(|(id, name)| spec(id, name));
        let ring = Ring::with_nodes(virtual_nodes as u32, specs);
        Self {
            ring: ring.expect("the benchmark's nodes are valid"),
            next_id: nodes.len() as u32 + 1,
        }
    }

    /// Two rings: this one, and the same with one more node.
    pub(crate) fn with_one_more(&self, name: &'static str) -> (Ring, Ring) {
        let mut after = self.ring.clone();
        let added = after.add(spec(self.next_id, name));
        added.expect("the node is new");
        (self.ring.clone(), after)
    }

    pub(crate) fn ring(&self) -> &Ring {
        &self.ring
    }

    /// A part of the loops over keys, though there are two.
    #[inline(always)]
    fn number(&self, key: &str) -> usize {
        let id = self.ring.primary(token(key.as_bytes()));
        id.expect("the ring has nodes").0 as usize
    }
}

/// The number of ranges with another primary, and of copies to send, for the first three nodes.
fn replica_moves(before: &Ring, after: &Ring) -> usize {
    let movement = Movement::between((before, THREE), (after, THREE), |_| true);
    movement.copies().len() + movement.primaries().len()
}

impl Rival for Ours {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.text.iter().map(|key| self.number(key)).sum()
    }

    fn in_turn(&self, keys: Keys<'_>) -> Option<usize> {
        Some(in_turn(keys, |key| self.number(key)))
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        let owner = self.ring.owner(token(key.as_bytes()))?;
        Some(owner.name.as_str())
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let sum = keys.text.iter().fold(0, |sum, key| {
            let list = self.ring.preference_list(token(key.as_bytes()), THREE);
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

    fn plans(&self, name: &'static str) -> Vec<(Quantity, Plan<'_>)> {
        let primaries = |before: &Ring, after: &Ring| primary_moves(before, after).len();
        let joining = |tell: fn(&Ring, &Ring) -> usize| -> Plan<'_> {
            let (without, with) = self.with_one_more(name);
            Box::new(move || tell(&without, &with))
        };
        let leaving = |tell: fn(&Ring, &Ring) -> usize| -> Plan<'_> {
            let (without, with) = self.with_one_more(name);
            Box::new(move || tell(&with, &without))
        };
        let new = spec(self.next_id, name);
        let try_to_add = move || {
            let mut after = self.ring.clone();
            after.add(new.clone()).expect("the node is new");
            primaries(&self.ring, &after)
        };
        let try_to_remove = move || {
            let mut after = self.ring.clone();
            after.remove(NodeId(1)).expect("it is the first node");
            primaries(&self.ring, &after)
        };
        vec![
            (Quantity::TryingToAdd, Box::new(try_to_add)),
            (Quantity::TryingToRemove, Box::new(try_to_remove)),
            (Quantity::Joining, joining(primaries)),
            (Quantity::JoiningOfThree, joining(replica_moves)),
            (Quantity::Leaving, leaving(primaries)),
            (Quantity::LeavingOfThree, leaving(replica_moves)),
        ]
    }
}

/// Ours, with several keys looked up at once.
pub(crate) struct OursAtOnce(pub(crate) Ours);

impl Rival for OursAtOnce {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let mut tokens = [Token(0); AT_ONCE];
        let mut owners = [NodeId(0); AT_ONCE];
        let mut sum = 0;
        for keys in keys.text.chunks(AT_ONCE) {
            for (token_of, key) in tokens.iter_mut().zip(keys) {
                *token_of = token(key.as_bytes());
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
