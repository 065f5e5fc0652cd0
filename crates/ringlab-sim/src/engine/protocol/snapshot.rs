//! Snapshots of an engine's state.

use std::sync::Arc;

use ringlab_core::internal::model::Health;
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::keyspace::{Imbalance, Load};
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, NodeName, Weight, Zone};
use ringlab_core::store::model::settings::Setting;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::change::{ChangeReport, Flight, TransferProgress};
use super::command::{Refusal, Revisions};
use super::fault::Condition;
use super::inspection::Inspection;
use super::settings::CurrentSettings;
use super::trace::Trace;
use crate::spec::ClusterSpec;

/// Above this many virtual nodes the ring is drawn in bins: an arc would be thinner than a pixel.
pub(crate) const ARCS_MAX: usize = 2_500;

/// Maximum number of undo steps.
pub(crate) const UNDO_MAX: usize = 100;

/// An engine's state at one instant. Sections that the caller already has are `None`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Snapshot {
    /// A copy of `PollRequest::number`, so that the caller can match this snapshot to its request.
    pub number: u64,
    /// Simulated time.
    pub now: Instant,
    /// Events so far.
    pub events: u64,
    /// A digest of every event so far: equal seeds and commands give equal digests everywhere.
    pub history: u64,
    /// The revisions of all sections.
    pub revisions: Revisions,
    /// The cluster spec, as stored in a shareable link.
    pub situation: Option<Arc<ClusterSpec>>,
    /// Every node, by id.
    pub nodes: Option<NodeTable>,
    /// The current settings.
    pub settings: Option<CurrentSettings>,
    /// The ring as it is drawn.
    pub ring: Option<RingPicture>,
    /// The last membership change and what it cost.
    pub change: Option<ChangeReport>,
    /// The trace of the latest request.
    pub trace: Option<Trace>,
    /// Details about the selected token or node.
    pub inspection: Option<Inspection>,
    /// The data transfer in progress.
    pub transfer: Option<TransferProgress>,
    /// Number of queued changes.
    pub waiting: u32,
    /// Whether a fault is active or recovery is incomplete, so the caller should keep advancing
    /// time.
    pub is_uneasy: bool,
    /// Batches that arrived since the last snapshot, grouped by source and target.
    pub flights: Vec<Flight>,
    /// Commands rejected since the last snapshot.
    pub refusals: Vec<Refusal>,
    /// The action that undo would revert.
    pub undo: Option<UndoAction>,
    /// The action that redo would reapply.
    pub redo: Option<UndoAction>,
}

/// An action in the undo history.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UndoAction {
    /// Added this many nodes. Includes the name if there was only one.
    Add(u32, Option<NodeName>),
    /// Removed this many nodes. Includes the name if there was only one.
    Remove(u32, Option<NodeName>),
    /// Replaced this many lost nodes. Includes the name if there was only one.
    Replace(u32, Option<NodeName>),
    /// Changed this node's weight.
    Reweight(NodeName),
    /// Changed this node's zone.
    Rezone(NodeName),
    /// Changed one store setting to this value, in the setting's unit.
    Set(Setting, u64),
    /// Changed several settings, the seed or the virtual node count.
    Configure,
    /// Opened a spec with different nodes.
    Open,
    /// Loaded another dataset.
    Load,
    /// Wrote this key.
    Put(Vec<u8>),
    /// Deleted this key.
    Delete(Vec<u8>),
}

/// The data for the dashboard's node table.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeTable {
    /// One row per node, sorted by id.
    pub rows: Vec<NodeRow>,
    /// Total load of all keys.
    pub total: Load,
    /// Imbalance of primary key counts.
    pub keys: Imbalance,
    /// Imbalance of primary request counts.
    pub requests: Imbalance,
    /// The current N, R and W, capped by the number of storage nodes.
    pub effective: (u32, u32, u32),
}

/// One row of the node table.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeRow {
    /// The node's id, which is never reused.
    pub id: NodeId,
    /// The node's name.
    pub name: NodeName,
    /// Membership state.
    pub state: NodeState,
    /// Relative capacity.
    pub weight: Weight,
    /// Failure domain.
    pub zone: Zone,
    /// Number of points on the ring.
    pub virtual_nodes: u32,
    /// Fraction of the ring owned as primary.
    pub share: f64,
    /// Fraction of the ring that the node's weight entitles it to.
    pub fair: f64,
    /// Load of the keys for which the node is the primary.
    pub primary: Load,
    /// Primary load before the last membership change, or `None` for a new node.
    pub before: Option<Load>,
    /// Load of all replicas in the node's store.
    pub held: Load,
    /// The node's actual condition.
    pub condition: Condition,
    /// Whether the node is partitioned from the coordinator, regardless of `condition`.
    pub is_apart: bool,
    /// The node's health according to the coordinator's failure detector.
    pub health: Health,
    /// Number of hints held for unreachable replicas.
    pub hints: u64,
    /// Number of differing buckets in the node's last anti-entropy exchange, if it has had one.
    pub differing: Option<u64>,
}

/// The ring as it is drawn: arcs, or bins where arcs would be thinner than a pixel.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RingPicture {
    /// Points on the ring.
    pub virtual_nodes: u64,
    /// Primary ownership of the ring.
    pub owners: Owners,
    /// Key counts in equal-width bins, clockwise from token 0.
    pub density: Vec<u32>,
}

/// Primary ownership of the ring, clockwise from token 0.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Owners {
    /// Each arc ends at its token (inclusive); the first one begins after the last one's token.
    Arcs(Vec<(Token, NodeId)>),
    /// Equal-width bins, each with its largest owner and that owner's share out of 255.
    Bins(Vec<(NodeId, u8)>),
}
