//! The server's overview, converted to one form for both backends.

use ringlab::ring::{NodeId, NodeSpec, RingError};
use serde::Deserialize;

use crate::charts::Transfer;

pub(super) const SLOTS: f64 = 16_384.0;

#[derive(PartialEq)]
pub(super) struct Cluster {
    pub description: String,
    pub ready: bool,
    pub nodes: Vec<Node>,
    pub placement: Placement,
    pub change: Option<Change>,
    /// Shares of the ring or of the slots, between indices into `nodes`.
    pub transfers: Vec<Transfer>,
}

#[derive(Clone, PartialEq, Deserialize)]
pub(super) struct Node {
    pub id: u32,
    pub name: String,
    pub state: String,
    pub weight: f64,
    pub zone: String,
    pub keys: u64,
    pub bytes: u64,
    pub problem: Option<String>,
    #[serde(skip)]
    pub slots: Vec<[u16; 2]>,
}

#[derive(PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Placement {
    Ring {
        members: Vec<u32>,
        virtual_nodes: u32,
        transfers: Vec<RangeTransfer>,
    },
    Slots {
        cluster_nodes: String,
        migrations: Vec<SlotMigration>,
    },
}

#[derive(PartialEq, Deserialize)]
pub(super) struct RangeTransfer {
    from: u32,
    to: u32,
    share: f64,
}

#[derive(PartialEq, Deserialize)]
pub(super) struct SlotMigration {
    from: String,
    to: String,
}

#[derive(PartialEq, Deserialize)]
pub(super) struct Change {
    pub phase: String,
    pub keys_copied: u64,
    pub keys_estimated: u64,
    pub remedy: Option<String>,
}

/// Totals since the server started.
#[derive(Clone, Copy, PartialEq, Deserialize)]
pub(super) struct Counters {
    pub seconds: f64,
    pub reads: u64,
    pub writes: u64,
    pub errors: u64,
}

#[derive(Deserialize)]
pub(super) struct Overview {
    status: Status,
    placement: Placement,
    pub traffic: Counters,
}

#[derive(Deserialize)]
#[serde(tag = "backend", rename_all = "snake_case")]
enum Status {
    Ringlab {
        ready: bool,
        n: u32,
        r: u32,
        w: u32,
        nodes: Vec<Node>,
        change: Option<Change>,
    },
    Valkey {
        ready: bool,
        clustered: bool,
        nodes: Vec<ValkeyNode>,
    },
}

#[derive(Deserialize)]
struct ValkeyNode {
    id: String,
    address: String,
    replica_of: Option<String>,
    slots: Vec<[u16; 2]>,
    keys: u64,
    bytes: u64,
    problem: Option<String>,
}

impl From<Overview> for Cluster {
    fn from(
        Overview {
            status, placement, ..
        }: Overview,
    ) -> Self {
        let transfers = transfers(&status, &placement);
        let (description, ready, nodes, change) = match status {
            Status::Ringlab {
                ready,
                n,
                r,
                w,
                nodes,
                change,
            } => (
                format!("Ringlab's own nodes, with N={n}, R={r} and W={w}."),
                ready,
                nodes,
                change,
            ),
            Status::Valkey {
                ready,
                clustered,
                nodes,
            } => {
                let kind = if clustered { "cluster" } else { "server" };
                let rows = (1..).zip(&nodes).map(|(id, node)| node.to_row(id, &nodes));
                (
                    format!("A gateway to a Valkey or Redis {kind}."),
                    ready,
                    rows.collect(),
                    None,
                )
            }
        };
        Self {
            description,
            ready,
            nodes,
            placement,
            change,
            transfers,
        }
    }
}

fn transfers(status: &Status, placement: &Placement) -> Vec<Transfer> {
    let transfer = |from: Option<usize>, to: Option<usize>, value| {
        Some(Transfer {
            from: from?,
            to: to?,
            value,
        })
    };
    match (status, placement) {
        (Status::Ringlab { nodes, .. }, Placement::Ring { transfers, .. }) => {
            let index = |id| nodes.iter().position(|node| node.id == id);
            transfers
                .iter()
                .filter_map(|range| transfer(index(range.from), index(range.to), range.share))
                .collect()
        }
        (Status::Valkey { nodes, .. }, Placement::Slots { migrations, .. }) => {
            let index = |id: &str| nodes.iter().position(|node| node.id == id);
            migrations
                .iter()
                .filter_map(|slot| transfer(index(&slot.from), index(&slot.to), 1.0 / SLOTS))
                .collect()
        }
        _ => Vec::new(),
    }
}

impl Cluster {
    pub(super) fn is_ringlab(&self) -> bool {
        matches!(self.placement, Placement::Ring { .. })
    }

    /// Returns the nodes that are on the ring or have slots.
    pub(super) fn owners(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| match &self.placement {
            Placement::Ring { members, .. } => members.contains(&node.id),
            Placement::Slots { .. } => !node.slots.is_empty(),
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

impl ValkeyNode {
    fn to_row(&self, id: u32, all: &[Self]) -> Node {
        let primary = all
            .iter()
            .find(|node| self.replica_of.as_ref() == Some(&node.id));
        let slots: usize = self
            .slots
            .iter()
            .map(|&[first, last]| (first..=last).len())
            .sum();
        let primaries = all.iter().filter(|node| !node.slots.is_empty()).count();
        Node {
            id,
            name: self.address.clone(),
            state: match (&self.problem, primary) {
                (Some(_), _) => "down".to_owned(),
                (None, Some(primary)) => format!("replica of {}", primary.address),
                (None, None) => "primary".to_owned(),
            },
            // An even share of the slots is weight 1.
            weight: (100.0 * (slots * primaries) as f64 / SLOTS).round() / 100.0,
            zone: String::new(),
            keys: self.keys,
            bytes: self.bytes,
            problem: self.problem.clone(),
            slots: self.slots.clone(),
        }
    }
}
