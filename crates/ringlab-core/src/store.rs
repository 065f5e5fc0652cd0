//! The replicated key-value store.
//!
//! A request travels from a [`Client`] to a [`coordinator`], which uses the [ring](crate::ring) to
//! pick each [`replica`] and waits for a quorum. A [`node`] hosts a coordinator and a replica, and
//! runs the background protocols: [`membership`], [`gossip`], anti-entropy, recovery and [`tombstone_gc`].
//!
//! `Cluster` and the server build their requests with `api`, which is hidden because it is not stable.
//!
//! These all build on [`model`] (keys, versions and settings), [`storage`] (the LSM tree) and
//! [`protocol`] (inputs, effects and messages).
//!
//! To run a node, start at [`Node::step`]. To send it requests, start at [`Client::next`].

mod client;
pub mod coordinator;
pub mod replica;
pub mod node;
pub mod membership;
mod recovery;
pub mod gossip;
pub mod health;
mod anti_entropy;
pub mod tombstone_gc;
pub mod model;
pub mod storage;
pub mod protocol;
mod sequencer;
#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod supervision;
#[doc(hidden)]
pub mod offline;
#[doc(hidden)]
pub mod text;
#[cfg(feature = "serde")]
#[doc(hidden)]
pub mod backup;

#[doc(inline)]
pub use self::api::ApiError;
pub use self::client::{Client, Fitness, Next};
pub use self::model::condition::{Condition, ETag};
pub use self::node::Node;
pub use self::protocol::{
    AdminCommand, AdminError, Answer, Effect, Event, Input, Outcome, PeerMessage, Random, Refusal,
    Request, RequestId, Timer,
};
pub use self::sequencer::{Attempt, Sequencer, next_epoch};
