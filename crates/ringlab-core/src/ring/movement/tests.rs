//! Generators of random ring changes, shared by the movement tests.

mod amounts;
mod exact;
mod near;

use proptest::prelude::*;

use super::*;
use crate::ring::tests::{NodeParams, named, node_params, specs};
use crate::ring::{NodeSpec, Spread, Weight, Zone};

const ANY: Spread = Spread::Any;

/// A liveness predicate under which no node is dead.
fn all_alive(_: NodeId) -> bool {
    true
}

/// A change to one node of the old ring.
#[derive(Clone, Copy, Debug)]
enum NodeChange {
    Keep,
    Remove,
    Reweight(u32),
    Rezone(u8),
    /// The node leaves and rejoins with the same name and a new id.
    Rejoin,
}

/// An initial set of nodes and the changes that produce a second ring.
#[derive(Clone, Debug)]
struct Change {
    before: Vec<NodeParams>,
    node_changes: Vec<NodeChange>,
    joining: Vec<NodeParams>,
    virtual_nodes: u32,
}

/// Generates changes that affect each node with probability 5 / (`keep_weight` + 5).
fn changes(nodes: usize, virtual_nodes: u32, keep_weight: u32) -> impl Strategy<Value = Change> {
    let node_change = prop_oneof![
        keep_weight => Just(NodeChange::Keep),
        2 => Just(NodeChange::Remove),
        1 => (0_u32..3_000).prop_map(NodeChange::Reweight),
        1 => (0_u8..4).prop_map(NodeChange::Rezone),
        1 => Just(NodeChange::Rejoin),
    ];
    let joining = prop::collection::btree_map(200_u32..400, (1_u32..3_000, 0_u8..4), 0..3);
    let node_changes = prop::collection::vec(node_change, nodes);
    (node_params(nodes), node_changes, joining, 1..=virtual_nodes).prop_map(
        |(before, node_changes, joining, virtual_nodes)| Change {
            before,
            node_changes,
            joining: joining
                .into_iter()
                .map(|(name, (weight, zone))| (name, weight, zone))
                .collect(),
            virtual_nodes,
        },
    )
}

impl Change {
    fn rings(&self) -> (Ring, Ring) {
        let before = specs(1, &self.before);
        let mut after: Vec<NodeSpec> = specs(500, &self.joining);
        for (node, node_change) in before.iter().zip(&self.node_changes) {
            let mut node = node.clone();
            match *node_change {
                NodeChange::Keep => {}
                NodeChange::Remove => continue,
                NodeChange::Reweight(weight) => {
                    node.weight = Weight::from_thousandths(weight).unwrap()
                }
                NodeChange::Rezone(zone) => node.zone = zone.to_string().parse::<Zone>().unwrap(),
                NodeChange::Rejoin => node.id = NodeId(node.id.0 + 1_000),
            }
            after.push(node);
        }
        let ring = |nodes| Ring::with_nodes(self.virtual_nodes, nodes).unwrap();
        (ring(before), ring(after))
    }
}
