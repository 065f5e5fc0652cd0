//! What a driver passes to a node.

use std::time::Duration;

use crate::ring::NodeId;

use super::{AdminCommand, PeerMessage, Request, RequestId, Timer};

/// An input to [`Node::step`](crate::store::Node::step).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Input {
    /// Starts the node. Must be delivered exactly once, before any other input.
    Start,
    /// A message arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: PeerMessage,
    },
    /// A client asks this node to coordinate a request.
    Request {
        /// The ID that the reply will carry.
        id: RequestId,
        /// The request.
        request: Request,
    },
    /// A timer expired.
    Timer(Timer),
    /// Makes the node sync its logs, in response to [`Effect::Sync`](super::Effect::Sync).
    Sync,
    /// An operator's command.
    Admin {
        /// The ID that the [reply](super::Effect::AdminReply) will carry. With `None`, the command is
        /// tried once and only events show its result.
        id: Option<u64>,
        /// The command.
        command: AdminCommand,
    },
    /// Reports that a peer has connected. It may have restarted, so the node asks again what the peer
    /// remembers of its checkpoints, which is how it detects that its own disk is an older copy.
    PeerConnected(NodeId),
    /// Reports a peer that the driver knows of, but has not reached.
    PeerUnreached(NodeId),
    /// Reports a peer's wall clock, so that one wrong clock cannot expire values early. Until then,
    /// it is assumed to equal this node's.
    PeerClock {
        /// The peer.
        peer: NodeId,
        /// Its time since the Unix epoch. `None` says that a reading will follow, and leaves any
        /// earlier one in effect.
        unix_time: Option<Duration>,
    },
    /// Like [`Input::Sync`], but lets the node sync in the background if it only has ordinary
    /// writes to commit. It then emits [`Effect::SyncStarted`](super::Effect::SyncStarted). While one sync
    /// runs, this input blocks like `Sync`.
    StartSync,
    /// Makes the node wait for its background sync, and acknowledge the writes that it covers. If the
    /// commit has a second file to sync, the node emits `SyncStarted` again.
    FinishSync,
    /// Several [requests](Self::Request), handled in order. Each has its own quorum and reply, but
    /// they share a timer for their deadline.
    Requests(Vec<(RequestId, Request)>),
    /// Several [messages](Self::Message) from one peer, handled in order. The writes that they let
    /// proceed share a timer for their deadline.
    Messages {
        /// The sender.
        from: NodeId,
        /// The messages.
        messages: Vec<PeerMessage>,
    },
}

/// A random number source, seeded by the driver. Implemented for every `FnMut() -> u64`.
pub trait Random {
    /// Returns a uniformly distributed `u64`.
    fn next_u64(&mut self) -> u64;
}

impl<F: FnMut() -> u64> Random for F {
    fn next_u64(&mut self) -> u64 {
        self()
    }
}
