//! The timers of a node.

use crate::ring::NodeId;
use crate::time::Instant;

use super::RequestId;

/// One of a node's timers. Drivers use it as a key without looking inside.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timer(pub(crate) TimerId);

impl Timer {
    /// Returns what the timer is for. Not part of the stable API.
    #[doc(hidden)]
    #[must_use]
    pub const fn id(self) -> TimerId {
        self.0
    }

    /// Returns whether the timer runs a slice of storage work, which a driver may postpone in favour
    /// of requests.
    #[must_use]
    pub const fn is_background_work(self) -> bool {
        matches!(self.0, TimerId::Disk)
    }
}

#[doc(hidden)]
impl From<TimerId> for Timer {
    fn from(id: TimerId) -> Self {
        Self(id)
    }
}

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
    Fallback(RequestId),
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
    TombstoneGc,
    /// Retransmission of unacknowledged settings.
    Settings,
    /// Background storage work, or a retry after the disk was full.
    Disk,
    /// The next attempt to resync lost data from other replicas.
    Resync,
    /// Retransmission of an unanswered stage poll.
    Poll,
    /// The retry or the deadline of an operator's command.
    Admin,
    /// The next checkpoint, or a retransmission to witnesses.
    Checkpoint,
    /// The next attempt to repair, or to report missed writes.
    Repair,
    /// The next exchange of the reports of possible data loss.
    LossLog,
    /// The deadline of all requests from batches that expire at this time.
    SharedDeadline(Instant),
    /// The next attempt to read a file that has failed.
    ReadRetry,
    /// The wait for the announcement of a change for which this node has accepted a write.
    Announcement,
}
