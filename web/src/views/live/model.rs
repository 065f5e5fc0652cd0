//! The server's overview, converted to one form for both backends.

use ringlab_client::{
    ChangeStatus, Health, NodeStatus, Overview, Placement, Plan, StoreStatus, ValkeyNode,
    ValkeyStatus,
};
use ringlab_core::ring::{NodeId, NodeSpec, RingError};
use ringlab_sim::internal::engine::protocol::Condition;

use crate::charts::Transfer;

pub(super) const SLOTS: f64 = 16_384.0;

#[derive(Clone, PartialEq)]
pub(super) struct Cluster {
    pub description: String,
    /// Whether some keys lack a quorum, refuse puts or may have lost writes.
    pub is_failing: bool,
    /// The ascending parts of the ring or of the slots that lack a quorum, as fractions of the whole.
    pub no_quorum: Vec<[f64; 2]>,
    /// N, R and W in effect.
    pub quorum: (u32, u32, u32),
    /// The shares of the ring that are unreadable, unwritable and under-replicated.
    pub affected: [f64; 3],
    /// What is wrong with the cluster as a whole, most serious first.
    pub problems: Vec<String>,
    pub nodes: Vec<Node>,
    /// The setting `n`, or 0 for Valkey.
    pub replicas: u32,
    /// The addresses of the processes that wait to become nodes.
    pub standby: Vec<String>,
    pub placement: Placement,
    pub change: Option<ChangeStatus>,
    /// Shares of the ring or of the slots, between indices into `nodes`.
    pub transfers: Vec<Transfer>,
}

/// A node of either backend.
#[derive(Clone, PartialEq)]
pub(super) struct Node {
    pub id: u32,
    pub name: String,
    pub state: String,
    pub weight: f64,
    pub zone: String,
    pub keys: u64,
    pub bytes: u64,
    pub problem: Option<String>,
    pub slots: Vec<[u16; 2]>,
}

impl Cluster {
    /// Combines the server's answers. A gateway reports no `health`.
    pub(super) fn new(overview: Overview, health: Option<Health>) -> Self {
        let Overview {
            status, placement, ..
        } = overview;
        let health = health.unwrap_or_default();
        let transfers = transfers(&status, &placement);
        let (replicas, standby) = match &status {
            StoreStatus::Ringlab(status) => (status.n, status.standby.clone()),
            StoreStatus::Valkey(_) => (0, Vec::new()),
        };
        let (description, is_failing, nodes, change): (_, _, Vec<Node>, _) = match status {
            StoreStatus::Ringlab(status) => (
                format!(
                    "Ringlab's own nodes, with N={}, R={} and W={} in effect.",
                    health.n, health.r, health.w
                ),
                !health.ready || health.low_on_space + health.possibly_lost > 0.0,
                status.nodes.into_iter().map(Node::from).collect(),
                status.change,
            ),
            StoreStatus::Valkey(status) => {
                let kind = if status.clustered {
                    "cluster"
                } else {
                    "server"
                };
                let rows = (1..)
                    .zip(&status.nodes)
                    .map(|(id, node)| Node::from_valkey(id, node, &status));
                (
                    format!("A gateway to a Valkey or Redis {kind}."),
                    !status.ready,
                    rows.collect(),
                    None,
                )
            }
        };
        let down = nodes.iter().filter(|node| node.problem.is_some());
        let slots = down.flat_map(|node| &node.slots);
        let mut no_quorum = health.no_quorum_ranges;
        no_quorum.extend(
            slots.map(|&[first, last]| [first, last + 1].map(|slot| f64::from(slot) / SLOTS)),
        );
        no_quorum.sort_by(|one, other| one[0].total_cmp(&other[0]));
        Self {
            description,
            is_failing,
            no_quorum,
            quorum: (health.n, health.r, health.w),
            affected: [
                health.unreadable,
                health.unwritable,
                health.under_replicated,
            ],
            problems: health.problems,
            nodes,
            replicas,
            standby,
            placement,
            change,
            transfers,
        }
    }
}

fn transfers(status: &StoreStatus, placement: &Placement) -> Vec<Transfer> {
    let transfer = |from: Option<usize>, to: Option<usize>, value| {
        Some(Transfer {
            from: from?,
            to: to?,
            value,
        })
    };
    match (status, placement) {
        (StoreStatus::Ringlab(status), Placement::Ring(ring)) => {
            let index = |id| status.nodes.iter().position(|node| node.id == id);
            ring.transfers
                .iter()
                .filter_map(|range| transfer(index(range.from), index(range.to), range.share))
                .collect()
        }
        (StoreStatus::Valkey(status), Placement::Slots(slots)) => {
            let index = |id: &str| status.nodes.iter().position(|node| node.id == id);
            slots
                .migrations
                .iter()
                .filter_map(|slot| transfer(index(&slot.from), index(&slot.to), 1.0 / SLOTS))
                .collect()
        }
        _ => Vec::new(),
    }
}

impl Cluster {
    /// Returns what can still be shown once the server has stopped answering.
    pub(super) fn without_states(&self) -> Self {
        let mut cluster = self.clone();
        for node in &mut cluster.nodes {
            (node.state, node.problem) = ("unknown".to_owned(), None);
        }
        cluster.standby.clear();
        cluster.no_quorum.clear();
        cluster
    }

    /// Returns how many copies of each key are kept now, and how many after `plan`.
    pub(super) fn copies(&self, plan: &Plan, added_weight: f64) -> (u32, u32) {
        let storing = || self.owners().filter(|node| node.weight > 0.0);
        let stays =
            |node: &&Node| !plan.removed.contains(&node.id) && !plan.lost.contains(&node.id);
        let added = if added_weight > 0.0 {
            plan.added.len()
        } else {
            0
        };
        let limit = |nodes: usize| self.replicas.min(nodes as u32);
        (
            limit(storing().count()),
            limit(storing().filter(stays).count() + added),
        )
    }

    /// Iterates over the members that are down, and that `plan` would wait for.
    pub(super) fn blockers(&self, plan: &Plan) -> impl Iterator<Item = &Node> {
        let down = self
            .owners()
            .filter(|node| node.condition() == Condition::Crashed);
        down.filter(|node| !plan.lost.contains(&node.id))
    }

    pub(super) fn is_ringlab(&self) -> bool {
        matches!(self.placement, Placement::Ring(_))
    }

    /// Returns the nodes that are on the ring or have slots.
    pub(super) fn owners(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| match &self.placement {
            Placement::Ring(ring) => ring.members.contains(&node.id),
            Placement::Slots(_) => !node.slots.is_empty(),
        })
    }

    pub(super) fn node_specs(&self) -> Result<Vec<NodeSpec>, RingError> {
        let spec = |node: &Node| {
            Ok(NodeSpec {
                id: NodeId(node.id),
                name: node.name.parse()?,
                weight: node.weight.try_into()?,
                zone: node.zone.parse()?,
            })
        };
        self.owners().map(spec).collect()
    }
}

impl From<NodeStatus> for Node {
    fn from(node: NodeStatus) -> Self {
        Self {
            id: node.id,
            name: node.name,
            state: node.state.to_string(),
            weight: node.weight,
            zone: node.zone,
            keys: node.keys,
            bytes: node.bytes,
            problem: node.problem,
            slots: Vec::new(),
        }
    }
}

impl Node {
    /// Returns the node's state in the simulator's terms.
    pub(super) fn condition(&self) -> Condition {
        match self.state.as_str() {
            "down" => Condition::Crashed,
            "recovering" => Condition::Blank,
            _ => Condition::Well,
        }
    }

    fn from_valkey(id: u32, node: &ValkeyNode, status: &ValkeyStatus) -> Self {
        let primaries = status.nodes.iter().filter(|node| !node.slots.is_empty());
        Self {
            id,
            name: node.address.clone(),
            state: match (&node.problem, status.primary_of(node)) {
                (Some(_), _) => "down".to_owned(),
                (None, Some(primary)) => format!("replica of {}", primary.address),
                (None, None) => "primary".to_owned(),
            },
            // An even share of the slots is weight 1.
            weight: (100.0 * (node.slot_count() * primaries.count()) as f64 / SLOTS).round()
                / 100.0,
            zone: String::new(),
            keys: node.keys,
            bytes: node.bytes,
            problem: node.problem.clone(),
            slots: node.slots.clone(),
        }
    }
}
