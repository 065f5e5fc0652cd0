//! Reports on the cost and progress of a membership change.

use std::time::Duration;

use ringlab_core::internal::protocol::Phase;
use ringlab_core::keyspace::{Imbalance, Load};
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::inspection::KeyLoad;
use super::snapshot::UndoAction;

/// A membership change and what it cost.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChangeReport {
    /// The action that caused the change.
    #[serde(rename = "deed")]
    pub action: UndoAction,
    /// When the change started.
    pub began: Instant,
    /// When the old layout was retired; `None` while data still moves.
    pub ended: Option<Instant>,
    /// Total load at the start of the change.
    pub total: Load,
    /// Keys whose primary changed, with their requests and bytes.
    pub moved: Load,
    /// The part of `moved` whose new primary already held a replica.
    pub rerouted: Load,
    /// Copies sent to new owners to restore N replicas. A key counts once per copy.
    pub to_copy: Load,
    /// Copies sent to existing owners, counted like `to_copy`. For example, when fewer than N nodes
    /// remain, a leaving node has no successor and sends to all others, since any of them may have
    /// missed a write.
    pub sent_again: Load,
    /// Total transfer volume, including duplicates. A new owner that is not paired with a departing
    /// one receives the range from every owner, since any of them may have missed a write.
    pub sent: Load,
    /// Keys with no live copy left.
    pub lost: Load,
    /// Possible data loss, or `None` if the change declares no node lost.
    #[serde(rename = "bereft")]
    pub possible_loss: Option<PossibleDataLoss>,
    /// Fraction of the ring whose primary changed.
    pub share_moved: f64,
    /// The load that would move between two perfectly balanced rings, which is the total growth of
    /// fair shares. An imbalanced ring may move less.
    pub balance: Load,
    /// What `hash mod n` would have moved, counted key by key; `None` until all are counted.
    pub modulo: Option<Load>,
    /// Key imbalance before and after.
    pub keys: (Imbalance, Imbalance),
    /// Request imbalance before and after.
    pub requests: (Imbalance, Imbalance),
    /// The node with the most requests after the change.
    pub hottest: Option<Hottest>,
    /// The transfers between pairs of nodes, as (sending node, receiving node, load moved), largest first.
    /// At most `LINKS_MAX` are listed.
    pub links: Vec<(NodeId, NodeId, Load)>,
    /// Number of transfers omitted from `links`.
    pub links_left_out: u32,
}

/// Fractions of the ring that may have lost data because nodes were declared lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PossibleDataLoss {
    /// Fraction that lost all its owners, and therefore all its data.
    pub of_all: f64,
    /// Fraction that lost at least W owners but not all. Writes acknowledged only by those owners
    /// are gone.
    pub of_a_quorum: f64,
}

/// Maximum length of [`ChangeReport::links`].
pub(crate) const LINKS_MAX: usize = 64;

/// The node with the most requests, and its hottest keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hottest {
    /// The node.
    pub node: NodeId,
    /// Its load as primary.
    pub load: Load,
    /// Its hottest keys, most requests first.
    pub keys: Vec<KeyLoad>,
}

/// Progress of the data transfer for a layout change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TransferProgress {
    /// The target layout version.
    pub version: u64,
    /// The current phase.
    pub phase: Phase,
    /// Copies confirmed by their new owners.
    pub copied: Load,
    /// Total load to copy.
    pub planned: Load,
    /// Estimated simulated time until the old layout is retired. Based on the rate so far, or on
    /// the plan if nothing has been copied yet.
    pub remaining: Duration,
    /// Whether progress has stopped for longer than a step should take.
    pub is_stalled: bool,
    /// The unresponsive nodes that a stalled change is waiting for.
    pub waits_for: Vec<NodeId>,
}

/// Confirmed transfer batches between one source and one target.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Flight {
    /// The source node.
    pub from: NodeId,
    /// The target node.
    pub to: NodeId,
    /// Total load of the batches.
    pub load: Load,
    /// A token within the transferred data.
    pub at: Token,
}
