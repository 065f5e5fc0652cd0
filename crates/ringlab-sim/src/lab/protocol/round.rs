//! What a coordinator did for a request: which nodes it asked, and what came of that.

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use serde::{Deserialize, Serialize};

use crate::engine::protocol::Condition;

/// One quorum read or write. A put that has no causal context takes two rounds, and reads first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Round {
    /// Whether it writes.
    pub is_write: bool,
    /// The node that runs it.
    pub coordinator: NodeId,
    /// The key's token.
    pub token: Token,
    /// The key's replicas when the round began, primary first.
    pub replicas: Vec<NodeId>,
    /// The replicas and other contacted nodes that had a fault at the time.
    pub faulty: Vec<(NodeId, Condition)>,
    /// The size of the quorum, or 0 if no node was contacted.
    pub needed: u32,
    /// The messages to replicas and fallbacks, in the order they were sent.
    pub contacts: Vec<Contact>,
    /// How it ended, once it has.
    pub end: Option<RoundEnd>,
    /// The virtual node at which a walk from the key meets each of `replicas`. Empty unless a change in
    /// progress gives the key other replicas, so that the latest ring does not lead to these.
    #[serde(default)]
    pub former_points: Vec<Token>,
    /// The nodes that become the key's replicas once they have joined.
    #[serde(default)]
    pub joining: Vec<NodeId>,
    /// The faulty node that was asked for the write's version because the coordinator had not detected
    /// its fault, if the write could have done without that node.
    #[doc(hidden)]
    #[serde(default)]
    pub undetected: Option<NodeId>,
}

/// A message from the coordinator to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Contact {
    /// The recipient.
    pub node: NodeId,
    /// What the message asks for.
    pub purpose: ContactPurpose,
    /// What has come of it so far.
    pub result: ContactResult,
}

/// What a coordinator asks of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ContactPurpose {
    /// To return its versions of the key.
    Read,
    /// To assign a version to the write, and store it.
    Write,
    /// To store the version that another node assigned.
    Replicate,
    /// To stand in for this replica.
    Fallback(NodeId),
    /// To store the versions that a read found it to lack.
    Repair,
}

/// What the coordinator has heard from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ContactResult {
    /// Nothing so far.
    Pending,
    /// Nothing, because the node is down or the network dropped the message or its reply.
    Lost,
    /// The node cannot serve the request.
    Declined,
    /// Its reply counted towards the quorum.
    Counted,
    /// Its reply came after the round was decided.
    Late,
}

/// The result of a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RoundEnd {
    /// Enough nodes answered.
    Quorum,
    /// Too few nodes answered in time.
    NoQuorum,
    /// The coordinator did not try, because it believed too many replicas to be down.
    KnownDown,
    /// The request was refused for this reason.
    Refused(String),
}
