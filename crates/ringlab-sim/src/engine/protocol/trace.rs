//! Step-by-step traces of client requests.

use ringlab_core::internal::model::Fallback;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::Refusal;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::command::{Request, User};

/// The path of one request through the client, coordinator and replicas.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Trace {
    /// The request's sequence number in this run.
    pub id: u64,
    /// The user who sent the request.
    pub user: User,
    /// The requested operation.
    pub request: Request,
    /// The key's token.
    pub token: Token,
    /// The coordinating node.
    pub coordinator: NodeId,
    /// The steps so far, in chronological order.
    pub steps: Vec<Step>,
    /// The result, or `None` while the request is pending.
    pub answer: Option<Answer>,
    /// Fallbacks whose replies were counted. Non-empty if the quorum was sloppy.
    pub fallbacks: Vec<Fallback>,
}

/// One step of a request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    /// The time of the step.
    pub at: Instant,
    /// The kind of step.
    pub what: StepKind,
}

/// What happened in a step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StepKind {
    /// The coordinator received the request. A put starts with a read if the client has no causal
    /// context for the key.
    Coordinate {
        /// Whether this is a read, either for a get or to fetch a context.
        read: bool,
    },
    /// The coordinator sent the request to nodes on the preference list.
    Ask {
        /// The recipients, primary first. Includes old and new owners during a layout change.
        replicas: Vec<NodeId>,
        /// The quorum size, R or W.
        needed: u32,
    },
    /// A replica answered.
    Reply {
        /// The responding node.
        from: NodeId,
        /// Replies counted so far.
        counted: u32,
        /// The quorum size.
        needed: u32,
    },
    /// Some replicas timed out, and the coordinator contacted these fallbacks instead.
    Fallbacks(Vec<Fallback>),
    /// The first replicas were slow, and the coordinator sent the read to the rest.
    Hedge,
    /// The quorum was reached.
    Quorum,
    /// A replica's reply came after the quorum.
    Late {
        /// The responding node.
        from: NodeId,
    },
    /// Last-writer-wins discarded this many concurrent values, or hid them from the reader.
    Dropped(usize),
    /// Read repair was sent to these stale replicas.
    Repaired(Vec<NodeId>),
    /// The client received the result.
    Answer,
}

/// The result of a request, as seen by the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// W replicas stored the write.
    Stored {
        /// Number of concurrent values kept as siblings.
        beside: u32,
    },
    /// The key's values: none if it is absent, several if it has siblings.
    Values(Vec<Vec<u8>>),
    /// Too few replicas answered in time.
    QuorumUnreachable {
        /// Replies that were needed.
        needed: u32,
        /// Replies received.
        answered: u32,
    },
    /// The request was rejected without being attempted.
    Refused(Refusal),
    /// The client timed out.
    NoAnswer,
}
