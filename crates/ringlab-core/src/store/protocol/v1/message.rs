//! The inputs, effects and messages of [`Node::handle`](crate::store::node::Node::handle). New code
//! should use [`Node::step`](crate::store::Node::step) and the types in [`store`](crate::store).

mod anti_entropy;
mod tombstone_gc;
mod membership;
mod outcome;
mod settings;

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::health::GossipUpdate;
use crate::store::model::pair::Key;
use crate::store::model::settings::{Epoch, SettingsChange};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{MembershipChange, Stage};
use crate::time::Instant;

pub use self::anti_entropy::AntiEntropyMessage;
pub use self::membership::MembershipMessage;
pub use self::outcome::{Certainty, Outcome};
pub use self::settings::SettingsMessage;
pub use self::tombstone_gc::TombstoneGcMessage;
#[doc(no_inline)]
pub use crate::store::protocol::event::{
    Event, ExchangeEnd, ExchangeRefusal, ExchangeStats, NodeState, OutcomeSummary, Phase, Refusal,
    RequestId, RequestKind,
};
pub use crate::store::protocol::{
    Answer, AppendId, Command, Difference, ExchangeHeader, HintId, NewVersion, Options, Random,
    Record,
};

/// Identifies one of a node's timers. Setting a pending timer reschedules it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TimerId {
    /// A request's deadline.
    Request(RequestId),
    /// Retransmission of the leader's messages for the current membership step.
    Step,
    /// Retransmission of the transfer batch in flight to the given node.
    Batch(NodeId),
    /// A request's fallback timeout, after which fallbacks stand in for unresponsive replicas.
    Patience(RequestId),
    /// A read's hedge delay, after which the remaining replicas are contacted.
    Hedge(RequestId),
    /// The next round of hint delivery.
    Hints,
    /// The next gossip period.
    Gossip,
    /// The timeout of a direct probe, which triggers indirect probes.
    Probe,
    /// The next anti-entropy exchange.
    AntiEntropy,
    /// The response timeout of the current anti-entropy exchange.
    Exchange,
    /// The next round of tombstone GC.
    Collection,
    /// Retransmission of unacknowledged settings.
    Settings,
    /// Background storage work, or a retry after the disk was full.
    Disk,
    /// The next attempt to resync lost data from other replicas.
    Refetch,
    /// Retransmission of an unanswered stage poll.
    Inquiry,
}

/// An input to a node's state machine.
#[derive(Clone, Debug)]
pub enum Input {
    /// Starts the node. Must be delivered exactly once, before any other input.
    Start,
    /// A message arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// A client asks this node to coordinate.
    Request {
        /// The request ID.
        id: RequestId,
        /// The operation to perform.
        command: Command,
        /// Per-request overrides of cluster settings.
        options: Options,
    },
    /// A timer expired.
    Timer(TimerId),
    /// Makes the node sync its logs, in response to [`Effect::Sync`].
    Sync,
    /// An operator requests a membership change.
    Admin(Arc<MembershipChange>),
    /// An operator aborts the change in progress. The listed nodes are declared lost, so the abort
    /// does not wait for them.
    Withdraw(Arc<[NodeId]>),
    /// An operator declares nodes lost during a change, possibly including its leader. This node
    /// takes over, completing the change if it was committed and aborting it otherwise.
    TakeOver(Arc<[NodeId]>),
    /// An operator changes settings. N, R, W and the spread go through a layout change; all other
    /// settings are broadcast.
    Settings(SettingsChange),
}

/// An action for the driver. Effects must be executed in order.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Send a message to a peer.
    Send {
        /// The recipient, never the node itself.
        to: NodeId,
        /// The message.
        message: Message,
    },
    /// Respond to a client.
    Reply {
        /// The request ID.
        id: RequestId,
        /// The result of the request.
        outcome: Outcome,
    },
    /// Schedule an [`Input::Timer`].
    SetTimer {
        /// The timer to set.
        id: TimerId,
        /// The expiry time.
        at: Instant,
    },
    /// Cancel a timer if it is pending.
    CancelTimer(TimerId),
    /// Reports a log append that is not yet durable. Requires no action.
    Append {
        /// A strictly increasing ID.
        id: AppendId,
        /// The appended record.
        record: Record,
    },
    /// Schedule an [`Input::Sync`]. At most one is outstanding, and it covers all writes made
    /// before it is delivered.
    Sync,
    /// Reports that all appends up to and including this one are durable. Requires no action.
    Stored(AppendId),
    /// Reports an event for dashboards, checkers and traces. Requires no action.
    Observe(Event),
}

/// A message between nodes.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum Message {
    /// A coordinator's request for a key's versions.
    Read {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The intended replica, if the receiver acts as its fallback.
        place: Option<NodeId>,
    },
    /// A replica's response to `Read`.
    ReadReply {
        /// The request ID.
        request: RequestId,
        /// The replica's versions of the key.
        siblings: Siblings,
    },
    /// A coordinator's request that one replica assign a dot to a write and store it.
    Write {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The version to create.
        write: Arc<NewVersion>,
        /// The intended replica, if the receiver acts as its fallback.
        place: Option<NodeId>,
        /// The receiver's expected process generation. A replica can detect duplicate writes only
        /// within one generation.
        life: u64,
    },
    /// Rejects a `Write` addressed to another generation. Nothing was stored.
    OtherLife {
        /// The request ID.
        request: RequestId,
        /// The replica's current process generation.
        life: u64,
    },
    /// Acknowledges a `Write` once it is durable.
    Written {
        /// The request ID.
        request: RequestId,
        /// All versions of the key, including the new one.
        siblings: Siblings,
    },
    /// A coordinator's request to store versions that already have their dots.
    Replicate {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The versions to merge into the replica's record.
        siblings: Siblings,
        /// The intended replica, if the receiver acts as its fallback.
        place: Option<NodeId>,
    },
    /// Acknowledges a `Replicate` once it is durable.
    Replicated {
        /// The request ID.
        request: RequestId,
    },
    /// Rejects a request because the replica does not own the key, is full, or cannot read it.
    Declined {
        /// The request ID.
        request: RequestId,
    },
    /// Rejects a `Write` that would exceed the sibling limit. Nothing was stored.
    TooManySiblings {
        /// The request ID.
        request: RequestId,
        /// The number of siblings that the write would produce.
        siblings: u32,
        /// The maximum number of siblings.
        limit: u32,
    },
    /// A background read repair, sent by the coordinator to a stale replica.
    Repair {
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The merged result of the read.
        siblings: Siblings,
    },
    /// Delivers a hint to its intended replica or to a successor.
    HandOver {
        /// The hint ID, echoed in the acknowledgement.
        hint: HintId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The versions to merge.
        siblings: Siblings,
        /// The intended replica, if the receiver is a successor that should keep this as a hint.
        place: Option<NodeId>,
        /// The hint's age, so that changing holders does not extend its lifetime.
        age: Duration,
    },
    /// Acknowledges a `HandOver` once it is durable.
    HandedOver {
        /// The delivered hint.
        hint: HintId,
    },
    /// A message of the membership protocol.
    Membership(MembershipMessage),
    /// A failure-detection probe with piggybacked gossip.
    Gossip {
        /// The probe or its acknowledgement.
        probe: Probe,
        /// The sender's layout version; 0 before it has one.
        version: u64,
        /// Whether the sender is waiting for another node to finish the change to `version`.
        waits: bool,
        /// The epoch of the sender's settings.
        epoch: Epoch,
        /// Peer status updates, at most [`UPDATES_PER_MESSAGE_MAX`](crate::store::gossip::UPDATES_PER_MESSAGE_MAX).
        rumours: Vec<GossipUpdate>,
    },
    /// A message of the settings broadcast.
    Settings(SettingsMessage),
    /// An anti-entropy or resync message.
    AntiEntropy(AntiEntropyMessage),
    /// A tombstone GC message.
    Collection(TombstoneGcMessage),
}

/// A SWIM failure-detection message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum Probe {
    /// A ping.
    Ask {
        /// The node that started the probe. Differs from the sender in an indirect probe.
        asker: NodeId,
        /// The probe's sequence number on `asker`.
        number: u64,
    },
    /// A request to ping a node on the sender's behalf (SWIM's ping-req).
    AskFor {
        /// The node to ping.
        node: NodeId,
        /// The probe's sequence number on the sender.
        number: u64,
    },
    /// An acknowledgement, sent directly or relayed.
    Answer {
        /// The node that was pinged.
        node: NodeId,
        /// The node that started the probe.
        asker: NodeId,
        /// The probe's sequence number on `asker`.
        number: u64,
    },
}

impl Message {
    /// Estimates the size on the wire in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        crate::store::protocol::PeerMessage::from(self.clone()).bytes()
    }
}
