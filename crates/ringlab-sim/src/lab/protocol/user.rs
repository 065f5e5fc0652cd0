//! The requests that users have sent, and the messages that are held for them.

use ringlab_core::ring::NodeId;
use serde::{Deserialize, Serialize};

use super::Party;
use crate::engine::protocol::{Answer, Request, User};

/// The number of users' requests that a run remembers.
pub const USER_REQUESTS_MAX: usize = 64;
/// How much later a [delayed](Fate::Delay) message arrives, in seconds. That is after the default
/// deadline of its request, and before its client gives up.
pub const HELD_DELAY_SECONDS: u64 = 2;

/// A user's get, put or delete. Its key and values are cut to 256 bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserRequest {
    /// Its [`Trace::id`](crate::engine::protocol::Trace::id).
    pub id: u64,
    /// The number of actions before it.
    pub action: u32,
    /// The sender.
    pub user: User,
    /// What was asked.
    pub request: Request,
    /// Whether it was sent with [`Action::Hold`](super::Action::Hold).
    pub is_held: bool,
    /// R or W, or 0 until the coordinator has asked a replica.
    pub needed: u32,
    /// The nodes whose replies the coordinator has counted.
    pub counted: Vec<NodeId>,
    /// The nodes to which it has sent a read repair.
    pub repaired: Vec<NodeId>,
    /// The result, once the client has one.
    pub answer: Option<Answer>,
    /// The number of actions before that result.
    pub answered: Option<u32>,
    /// Whether it is a get that missed a write which was acknowledged before it began.
    pub is_stale: bool,
}

/// A message that waits for [`Action::Decide`](super::Action::Decide).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HeldMessage {
    /// Identifies it within the run.
    pub id: u32,
    /// The [`UserRequest::id`] of its request.
    pub request: u64,
    /// The sender.
    pub from: Party,
    /// The recipient.
    pub to: Party,
    /// Whether it answers an earlier message.
    pub is_reply: bool,
    /// A short description, such as `replicate` or `stored`.
    pub label: String,
}

/// What a user does with a held message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Fate {
    /// Hands it to the network, whose faults still apply.
    Deliver,
    /// The same, but it arrives [`HELD_DELAY_SECONDS`] later.
    Delay,
    /// Discards it.
    Drop,
}
