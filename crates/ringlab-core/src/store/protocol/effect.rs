//! What a node asks of its driver.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::Batch;
use crate::time::Instant;

use super::layout::Stage;
use super::{AdminError, Event, Outcome, PeerMessage, RequestId, Timer};

/// An action for the driver. Effects must be executed in order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Effect {
    /// Send a message to a peer.
    Send {
        /// The recipient, never the node itself.
        to: NodeId,
        /// The message.
        message: PeerMessage,
    },
    /// Respond to a client.
    Reply {
        /// The request ID.
        id: RequestId,
        /// The result of the request.
        outcome: Outcome,
    },
    /// Schedule an [`Input::Timer`](super::Input::Timer), replacing the timer's earlier deadline.
    SetTimer {
        /// The timer to set.
        id: Timer,
        /// The expiry time.
        at: Instant,
    },
    /// Cancel a timer if it is pending.
    CancelTimer(Timer),
    /// Reports a log append that is not yet durable. Requires no action.
    #[doc(hidden)]
    Append {
        /// A strictly increasing ID.
        id: AppendId,
        /// The appended record.
        record: Record,
    },
    /// Schedule an [`Input::Sync`](super::Input::Sync). At most one is outstanding, and it covers
    /// all writes made before it is delivered.
    Sync,
    /// Reports that all appends up to and including this one are durable. Requires no action.
    #[doc(hidden)]
    Stored(AppendId),
    /// Reports an event for dashboards, checkers and traces. Requires no action.
    Observe(Event),
    /// Respond to an operator.
    AdminReply {
        /// The ID of the command.
        id: u64,
        /// Success means that the effect is on this node's disk.
        result: Result<(), AdminError>,
    },
    /// Reports that a sync runs in the background. Pass [`Input::FinishSync`](super::Input::FinishSync)
    /// when the disk has completed it.
    SyncStarted,
}

/// Identifies a log append. [`Effect::Stored`] reports when it is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AppendId(pub u64);

/// The contents of a log append.
#[derive(Clone, Debug)]
pub enum Record {
    /// A key with all its siblings.
    Write(Key, Siblings),
    /// A hint for an unreachable replica.
    Hint((Key, NodeId), Siblings),
    /// The removal of a delivered or expired hint.
    HintGone((Key, NodeId)),
    /// Tombstones to purge, each only if it is unchanged.
    Forgotten(Arc<[(Key, Siblings)]>),
    /// Records from another replica, to be merged with the local ones.
    Merge(Arc<[(Key, Siblings)]>),
    /// Preloaded rows and records transferred from an old owner.
    Batch(Arc<Batch>),
    /// The node took a step of a membership change.
    Step(Stage),
    /// The deletion of all ranges that the node does not own in this layout version.
    Released(u64),
}
