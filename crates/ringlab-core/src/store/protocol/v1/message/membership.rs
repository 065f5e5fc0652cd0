//! Messages that drive a membership change and transfer its data.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::protocol::layout::{
    Change, ChangeError, Lead, MembershipChange, Placement, Stage, Step,
};
use crate::store::storage::Batch;

/// A message of the membership protocol.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum MembershipMessage {
    /// Forwards an operator's change request to the claimant.
    Wanted(Arc<MembershipChange>),
    /// The claimant's rejection of a change request.
    Refused(ChangeError),
    /// Forwards an operator's abort request to the leader, with the nodes declared lost.
    WithdrawWanted(Arc<[NodeId]>),
    /// The leader's instruction to abort the change and write only to the old owners.
    Withdraw(Arc<Change>, Lead),
    /// Announces a takeover to every node. A follower also sends this to a stale leader to report a
    /// newer term.
    Lead(Arc<Change>, Lead),
    /// Accepts a takeover and reports the sender's progress to the new leader.
    Follows {
        /// The change being taken over.
        change: Arc<Change>,
        /// The new leader's term.
        term: u64,
        /// The sender's last completed step, or `None` if it has not seen the change.
        step: Option<Step>,
    },
    /// Sends the committed layout to a lagging node or a non-member.
    InForce {
        /// The layout version.
        version: u64,
        /// The ring and quorum configuration.
        placement: Placement,
        /// The last leader of the change that produced the layout, if known.
        led_by: Option<NodeId>,
    },
    /// The leader's announcement of the next layout. Receivers start writing to both old and new
    /// owners.
    Announce(Arc<Change>),
    /// Acknowledges `Announce` once the sender has no request from an earlier stage in flight.
    ///
    /// It carries the whole change because the sender may have accepted a different one first,
    /// which the leader announced before a restart and then lost from its disk.
    TakenUp(Arc<Change>),
    /// The leader's instruction to advance to a stage.
    Take(Stage),
    /// Acknowledges `Take` once the sender has no request from an earlier stage in flight.
    Taken(Stage),
    /// The leader's instruction to start streaming data to the new owners.
    Stream {
        /// The target layout version.
        version: u64,
    },
    /// A source's acknowledgement of `Stream`.
    Streaming {
        /// The target layout version.
        version: u64,
    },
    /// Notifies the leader that all of a source's batches are acknowledged.
    Streamed {
        /// The target layout version.
        version: u64,
    },
    /// A batch of data from a source to a new owner.
    Batch(Arc<Batch>),
    /// Acknowledges a `Batch` once it is durable.
    BatchStored {
        /// The target layout version.
        version: u64,
        /// The batch's sequence number for this source and target.
        number: u64,
    },
    /// Polls a node for its stage.
    ///
    /// Before planning its first change in a generation, the claimant polls every member that is
    /// not declared lost. A removed node also polls while it holds data for other nodes.
    Inquire {
        /// The sender's process generation.
        life: u64,
        /// The sender's stage.
        stage: Stage,
    },
    /// The response to `Inquire`.
    Known {
        /// The process generation, echoed from the poll.
        life: u64,
        /// The responder's stage, or `None` if it has no layout.
        stage: Option<Stage>,
    },
}
