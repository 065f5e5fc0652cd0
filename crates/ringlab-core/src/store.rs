//! The replicated key-value store.
//!
//! A request travels from a [`Client`] to a *coordinator*, which uses the [ring](crate::ring) to
//! pick the key's *replicas* and waits for a quorum. A [`Node`] hosts a coordinator and a replica, and
//! runs the background protocols: membership, gossip, anti-entropy, recovery and tombstone GC.
//!
//! These all build on [`model`] (keys, versions and settings), [`storage`] (the LSM tree) and
//! [`protocol`] (inputs, effects and messages).
//!
//! To run a node, start at [`Node::step`]. To send it requests, start at [`Client::next`].

mod client;
pub(crate) mod coordinator;
pub(crate) mod replica;
pub mod node;
pub(crate) mod membership;
mod recovery;
pub(crate) mod gossip;
pub(crate) mod health;
mod anti_entropy;
pub(crate) mod tombstone_gc;
pub mod model;
pub mod storage;
pub mod protocol;
pub(crate) mod sequencer;
pub(crate) mod api;
pub(crate) mod supervision;
pub(crate) mod offline;
// The attribute `doc(hidden)` exempts what `internal` exports from the lints on public documentation.
#[doc(hidden)]
pub(crate) mod text;
#[cfg(feature = "serde")]
#[doc(hidden)]
pub(crate) mod backup;

pub use self::api::ApiError;
pub use self::client::{Client, Fitness, Next};
pub use self::model::condition::{Condition, ETag};
pub use self::node::Node;
pub use self::protocol::admin::{AdminCommand, AdminError};
pub use self::protocol::effect::Effect;
pub use self::protocol::events::Event;
pub use self::protocol::input::{Input, Random};
pub use self::protocol::messages::PeerMessage;
pub use self::protocol::outcome::{Answer, Outcome, Refusal};
pub use self::protocol::request::{Request, RequestId};
pub use self::protocol::timer::Timer;
pub(crate) use self::sequencer::Attempt;
pub use self::sequencer::{Sequencer, next_epoch};
