//! The simulated operator, who turns script steps into membership and settings requests.

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::{NodeId, NodeSpec, Weight, Zone};
use ringlab_core::store::AdminCommand;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::fault::NodeIndex;
use crate::script::MembershipAction;
use crate::trial::SIBLING_BYTES_LIMIT;
use ringlab_sim::internal::world::cluster::{Cluster, Node};
use ringlab_sim::internal::world::origin::node_spec;

/// The most nodes in a run, including those that have left.
const NODES_MAX: u32 = 24;

pub(super) struct Operator {
    /// The id of the next node.
    next_id: u32,
    /// Nodes whose removal has been requested.
    removed: Vec<NodeId>,
    /// The number of zones that new nodes are spread over, or 0 for none.
    zones: u32,
}

impl Operator {
    pub(super) const fn new(nodes: u32, zones: u32) -> Self {
        Self {
            next_id: nodes,
            removed: Vec::new(),
            zones,
        }
    }

    /// Submits a scripted membership action to a live node.
    pub(super) fn request_change(&mut self, action: MembershipAction, cluster: &mut Cluster) {
        let nodes: Vec<NodeId> = cluster.nodes().filter(is_live).map(Node::id).collect();
        if nodes.is_empty() {
            return;
        }
        let node = |index: NodeIndex| nodes[index.0 as usize % nodes.len()];
        let contact = |index: NodeIndex| nodes[(index.0 as usize + 1) % nodes.len()];
        match action {
            MembershipAction::Join { nodes, weight } => {
                let add = (0..nodes).filter_map(|_| self.new_node(weight)).collect();
                let change = MembershipChange {
                    add,
                    ..MembershipChange::default()
                };
                cluster.admin(contact(NodeIndex(self.next_id)), change);
            }
            MembershipAction::Leave(index) => {
                cluster.admin(contact(index), self.removal(node(index)))
            }
            MembershipAction::Replace(index) => {
                let add = self.new_node(1_000).into_iter().collect();
                let change = MembershipChange {
                    add,
                    ..self.removal(node(index))
                };
                cluster.admin(contact(index), change);
            }
            MembershipAction::Reweigh(index, weight) => {
                let reweight = vec![(node(index), weight_of(weight))];
                let change = MembershipChange {
                    reweight,
                    ..MembershipChange::default()
                };
                cluster.admin(contact(index), change);
            }
            MembershipAction::AddAgain(index) => {
                cluster.admin(contact(index), addition(node(index)))
            }
            MembershipAction::Rejoin => {
                if let Some(&id) = self.removed.last()
                    && cluster.node(id).is_none()
                {
                    cluster.admin(nodes[0], addition(id));
                }
            }
            MembershipAction::Withdraw => cluster.abort_change(nodes[0], &[]),
            MembershipAction::LeadOn(index) => cluster.take_over(node(index), &[]),
            MembershipAction::Two(index) => {
                let add = self.new_node(1_000).into_iter().collect();
                let addition = MembershipChange {
                    add,
                    ..MembershipChange::default()
                };
                cluster.admin(node(index), addition);
                cluster.admin(contact(index), self.removal(node(index)));
            }
        }
    }

    /// Asks a live node to move to another zone.
    pub(super) fn request_rezone(&self, index: NodeIndex, number: u32, cluster: &mut Cluster) {
        let nodes: Vec<NodeId> = cluster.nodes().filter(is_live).map(Node::id).collect();
        if let Some(index) = (index.0 as usize).checked_rem(nodes.len()) {
            let change = MembershipChange {
                rezone: vec![(nodes[index], zone(number))],
                ..MembershipChange::default()
            };
            cluster.admin(nodes[index], change);
        }
    }

    /// Submits new settings to the first live node.
    pub(super) fn request_settings(&mut self, values: &[(Setting, u64)], cluster: &mut Cluster) {
        let contact = cluster.nodes().find(is_live).map(Node::id);
        if let Some(contact) = contact {
            cluster.request_settings(contact, values);
        }
    }

    /// Asks the first live node to limit the size of siblings.
    pub(super) fn limit_sibling_bytes(&self, cluster: &mut Cluster) {
        let contact = cluster.nodes().find(is_live).map(Node::id);
        if let Some(contact) = contact {
            let change = [(Setting::SiblingBytesMax, SIBLING_BYTES_LIMIT)];
            cluster.command(contact, AdminCommand::Configure(change.into()));
        }
    }

    /// Returns whether the removal of `node` was ever requested.
    pub(super) fn is_removal_requested(&self, node: NodeId) -> bool {
        self.removed.contains(&node)
    }

    pub(super) const fn next_id(&self) -> NodeId {
        NodeId(self.next_id)
    }

    /// Describes a new node with an ID that is no lower than [`Self::next_id`].
    pub(super) fn new_node_from(&mut self, NodeId(id): NodeId) -> Option<NodeSpec> {
        self.next_id = id;
        self.new_node(1_000)
    }

    pub(super) fn new_node(&mut self, weight: u32) -> Option<NodeSpec> {
        let id = self.next_id;
        self.next_id = (id + 1).min(NODES_MAX);
        (id < NODES_MAX).then(|| self.node_spec(id, weight_of(weight)))
    }

    /// Describes a new node. Nodes take turns among the zones.
    pub(super) fn node_spec(&self, id: u32, weight: Weight) -> NodeSpec {
        NodeSpec {
            zone: id.checked_rem(self.zones).map(zone).unwrap_or_default(),
            ..node_spec(id, weight)
        }
    }

    fn removal(&mut self, node: NodeId) -> MembershipChange {
        self.removed.push(node);
        MembershipChange {
            remove: vec![node],
            ..MembershipChange::default()
        }
    }
}

fn is_live(node: &&Node) -> bool {
    matches!(node.state(), NodeState::Live | NodeState::Leaving)
}

fn addition(id: NodeId) -> MembershipChange {
    MembershipChange {
        add: vec![node_spec(id.0, Weight::ONE)],
        ..MembershipChange::default()
    }
}

fn zone(number: u32) -> Zone {
    format!("zone-{number}").parse().expect("valid zone name")
}

fn weight_of(thousandths: u32) -> Weight {
    Weight::from_thousandths(thousandths).expect("scripts use valid weights")
}
