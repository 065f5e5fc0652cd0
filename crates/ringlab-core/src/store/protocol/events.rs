//! Events emitted by a node.
//!
//! The dashboard, the invariant checkers and request traces are built from these events. History
//! digests hash them, so new variants go at the end.

use crate::keyspace::Load;
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::store::model::quorum::Fallback;
use crate::store::model::version::Dot;
use crate::store::protocol::layout::{ChangeError, Step};
use crate::store::protocol::merkle::ScopeMismatch;
use crate::store::protocol::{OutcomeSummary, RequestId, RequestKind};

/// Maximum number of ranges listed in [`Event::RangesLost`]. Its totals always cover all ranges.
pub(crate) const LOST_RANGES_REPORTED_MAX: usize = 256;

/// An observable step taken by a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum Event {
    /// The coordinator received a client request.
    RequestBegan {
        /// The request ID.
        request: RequestId,
        /// The requested operation.
        kind: RequestKind,
        /// The token of the key.
        token: Token,
    },
    /// The coordinator contacted replicas. A write emits this first for the replica that assigns
    /// the dot, then for the others.
    Asked {
        /// The request ID.
        request: RequestId,
        /// The replicas, primary first. Includes old and new owners during a membership change.
        replicas: Vec<NodeId>,
        /// The quorum size, R or W.
        needed: u32,
    },
    /// The coordinator contacted fallbacks for replicas that did not reply in time.
    FallbacksAsked {
        /// The request ID.
        request: RequestId,
        /// Each fallback and the replica it stands in for.
        fallbacks: Vec<Fallback>,
    },
    /// The coordinator extended a slow read to the remaining replicas.
    Hedged {
        /// The request ID.
        request: RequestId,
    },
    /// The coordinator counted a reply towards the quorum.
    Replied {
        /// The request ID.
        request: RequestId,
        /// The node that replied.
        from: NodeId,
        /// Replies counted so far. During a membership change, this refers to the preference list
        /// that is furthest from its quorum.
        counted: u32,
        /// The quorum size.
        needed: u32,
    },
    /// The coordinator received enough replies.
    QuorumReached {
        /// The request ID.
        request: RequestId,
    },
    /// The coordinator received a reply after it had responded to the client.
    RepliedLate {
        /// The request ID.
        request: RequestId,
        /// The node that replied.
        from: NodeId,
    },
    /// The coordinator responded to the client.
    Answered {
        /// The request ID.
        request: RequestId,
        /// A summary of the response.
        outcome: OutcomeSummary,
    },
    /// The coordinator finished a request because every replica replied or the deadline passed.
    Finished {
        /// The request ID.
        request: RequestId,
        /// Replicas that did not reply or returned stale data.
        behind: Vec<NodeId>,
    },
    /// The coordinator sent read repairs.
    Repaired {
        /// The request ID.
        request: RequestId,
        /// The stale replicas.
        replicas: Vec<NodeId>,
    },
    /// A fallback stored a hint.
    HintStored {
        /// The replica that the hint is intended for.
        intended: NodeId,
        /// The total number of hints on this node.
        hints: u64,
    },
    /// A fallback deleted a hint after delivering it or handing it to a successor.
    HintRemoved {
        /// The replica that the hint was intended for.
        intended: NodeId,
        /// The total number of hints left on this node.
        hints: u64,
    },
    /// A fallback dropped expired hints. Anti-entropy must now deliver their writes.
    HintsExpired {
        /// The number of hints dropped.
        expired: u64,
    },
    /// A primary asked all nodes to confirm that old tombstones are safe to purge.
    TombstoneCheckBegan {
        /// The number of tombstones being checked.
        keys: u64,
    },
    /// A replica purged tombstones.
    TombstonesPurged {
        /// The number of tombstones purged.
        keys: u64,
    },
    /// A replica assigned a dot to a write.
    DotAssigned {
        /// The request ID.
        request: RequestId,
        /// The assigned dot.
        dot: Dot,
    },
    /// Last-writer-wins discarded concurrent versions, which may include acknowledged writes.
    ///
    /// A replica emits this when a write replaces versions that the writer had not read. A
    /// coordinator emits it when a read hides versions that the reader's next write will replace.
    Dropped {
        /// The request ID.
        request: RequestId,
        /// The dots of the discarded versions.
        versions: Vec<Dot>,
    },
    /// A replica synced a write and can now acknowledge it.
    Stored {
        /// The request ID.
        request: RequestId,
    },
    /// The disk is full. The node declines writes until space is available.
    DiskFull,
    /// The disk has free space again.
    DiskHasRoom,
    /// A disk error left the stored state uncertain. The node stops serving as a replica until it
    /// restarts.
    DiskFailed {
        /// A description of the error.
        reason: String,
    },
    /// The node detected corrupt or missing data. It does not serve the affected keys until it has
    /// resynced them from other replicas.
    DataLost {
        /// The cause and location.
        cause: String,
        /// The affected share of the ring, in parts per million.
        millionths: u64,
    },
    /// The node finished resyncing all corrupt or missing data.
    Resynced,
    /// The node's membership state changed.
    State(NodeState),
    /// The node completed a step of a membership change.
    StepTaken {
        /// The target layout version.
        version: u64,
        /// The completed step.
        step: Step,
    },
    /// The leader planned and started a membership change.
    ChangeBegan {
        /// The target layout version.
        version: u64,
        /// The preloaded rows to transfer, counted once per copy.
        planned: Load,
    },
    /// The leader started the next phase of a membership change.
    PhaseBegan {
        /// The target layout version.
        version: u64,
        /// The new phase.
        phase: Phase,
    },
    /// The leader found that data may be gone because its owners were declared lost.
    RangesLost {
        /// The layout version that reassigns the ranges.
        version: u64,
        /// The first `LOST_RANGES_REPORTED_MAX` ranges that lost every owner.
        ranges: Vec<TokenRange>,
        /// The share of the ring that lost every owner, in parts per million.
        millionths: u64,
        /// The share of the ring, in parts per million, that still has an owner but lost enough of
        /// them that an acknowledged write may be gone.
        in_doubt: u64,
    },
    /// The leader aborted a membership change, restoring the previous placement.
    ChangeAborted {
        /// The target layout version, which no later change reuses.
        version: u64,
    },
    /// The node took over a change after its leader or other participants were declared lost.
    TookOver {
        /// The target layout version.
        version: u64,
        /// The leadership term. Every takeover increments it, even one by the same leader.
        term: u64,
    },
    /// The leader finished a change. Every node uses the new placement (the old one after an abort)
    /// and has deleted the data it no longer owns.
    ChangeEnded {
        /// The layout version.
        version: u64,
    },
    /// The node applied new settings.
    SettingsAdopted {
        /// The epoch number of the settings.
        epoch: u64,
    },
    /// A request to start or abort a membership change was rejected.
    ChangeRefused {
        /// The reason for the rejection.
        reason: ChangeError,
    },
    /// The leader or a transfer source exhausted its retries. The change stays in progress and all
    /// keys remain available.
    ChangeStuck {
        /// The target layout version.
        version: u64,
        /// The nodes that have not responded.
        waiting: Vec<NodeId>,
    },
    /// A transfer source sent a batch.
    BatchSent {
        /// The new owner.
        to: NodeId,
        /// The size of the batch.
        load: Load,
        /// A token within the batch.
        at: Token,
    },
    /// The new owner acknowledged a batch.
    BatchConfirmed {
        /// The new owner.
        to: NodeId,
        /// The size of the batch.
        load: Load,
        /// A token within the batch.
        at: Token,
    },
    /// The node deleted data that it no longer owns.
    Released {
        /// The layout version that moved the data away.
        version: u64,
        /// The amount of data deleted.
        load: Load,
    },
    /// The node marked a peer as suspect.
    Suspected {
        /// The peer.
        node: NodeId,
        /// The source of the report: this node or the sender of the gossip.
        by: NodeId,
    },
    /// The node marked a suspect or down peer as up.
    Cleared {
        /// The peer.
        node: NodeId,
        /// The source of the report.
        by: NodeId,
    },
    /// The node marked a peer as down. Ownership does not change.
    Down {
        /// The peer.
        node: NodeId,
        /// The source of the report.
        by: NodeId,
    },
    /// The node rejected a message from a non-member.
    Fenced {
        /// The sender.
        node: NodeId,
    },
    /// The node learned that a newer layout exists. This happens briefly during most changes;
    /// otherwise the node has missed a step.
    Behind {
        /// The newer layout version.
        version: u64,
    },
    /// The node started an anti-entropy exchange.
    ExchangeBegan {
        /// The exchange number, unique per initiator.
        number: u64,
        /// The peer.
        with: NodeId,
    },
    /// An anti-entropy exchange started by this node ended.
    ExchangeEnded {
        /// The exchange number.
        number: u64,
        /// The peer.
        with: NodeId,
        /// The result of the exchange.
        end: ExchangeEnd,
        /// Counters for the work done.
        stats: ExchangeStats,
    },
    /// The coordinator finished the read of a [replacing](super::Request::replacing) write, and is
    /// about to write.
    Replacing {
        /// The request ID of the read.
        request: RequestId,
        /// The dots of the versions that the write supersedes.
        versions: Vec<Dot>,
    },
}

/// The result of an anti-entropy exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ExchangeEnd {
    /// The replicas reconciled every difference that the exchange found.
    Done,
    /// The replicas cannot be compared at present.
    Refused(ExchangeRefusal),
    /// A response timed out. A later exchange finds the remaining differences.
    Late,
}

/// The reason an anti-entropy exchange cannot proceed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ExchangeRefusal {
    /// A membership change is in progress, or one of the nodes is not live.
    Moving,
    /// Anti-entropy is disabled on one of the nodes.
    Off,
    /// A storage read failed, or the Merkle tree has to be rebuilt first.
    Unreadable,
    /// The Merkle trees have different scopes.
    Trees(ScopeMismatch),
    /// The initiator's anti-entropy settings changed during the exchange.
    Reconfigured,
}

/// The initiator's counters for one anti-entropy exchange.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ExchangeStats {
    /// Requests sent.
    pub asked: u64,
    /// Merkle tree digests sent.
    pub digests: u64,
    /// Buckets (leaves) compared.
    pub compared: u64,
    /// Buckets that differ.
    pub differing: u64,
    /// Key digests sent for the differing buckets.
    pub keys: u64,
    /// Records received.
    pub received: u64,
    /// Records sent.
    pub sent: u64,
}

/// A node's membership state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum NodeState {
    /// The node is receiving its ranges and does not serve reads yet.
    #[default]
    Joining,
    /// The node serves the ranges it owns.
    Live,
    /// The node still serves requests while it transfers its data away.
    Leaving,
    /// The node has left. It holds only data that it has yet to deliver to other nodes.
    Removed,
}

/// A phase of a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Phase {
    /// Nodes learn the next layout and begin to write to old and new owners.
    Announce,
    /// Old owners stream data to the new owners.
    Transfer,
    /// Reads switch to the new owners.
    Commit,
    /// The old layout is retired, then old owners delete what they no longer own.
    Retire,
}
