//! A hook that lets tests make correct nodes behave as if they had a bug.

use std::fmt::Debug;
use std::time::Duration;

use ringlab_core::internal::protocol::{Command, Message, Options};
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, Outcome, RequestId};

use super::Cluster;

/// Rewrites the output of nodes before the cluster acts on it.
pub trait Interceptor: Debug {
    /// Drops, alters or adds to a message before it enters the network.
    fn on_message(&self, cluster: &Cluster, from: NodeId, to: NodeId, message: Message)
    -> Tampered;

    /// Alters the options of a client's request.
    fn on_request(&self, _command: &Command, options: Options) -> Options {
        options
    }

    /// Alters a coordinator's reply to a client.
    fn on_reply(&self, _id: RequestId, outcome: Outcome) -> Outcome {
        outcome
    }

    /// Alters an event before it is recorded.
    fn on_event(&self, _event: &mut Event) {}

    /// Returns whether a listing asks one replica in place of each of the others.
    fn lists_from_one_replica(&self) -> bool {
        false
    }

    /// Returns whether a node without a layout ignores those that it receives.
    fn ignores_first_layouts(&self) -> bool {
        false
    }

    /// Returns whether nodes see a sync complete before the data is reported as durable.
    fn completes_syncs_early(&self) -> bool {
        false
    }
}

/// The result of intercepting a message. The default drops it.
#[derive(Debug, Default)]
pub struct Tampered {
    /// The message to deliver in place of the original, if any.
    pub delivered: Option<Message>,
    /// Additional messages, as `(sender, receiver, message)`.
    pub forged: Vec<(NodeId, NodeId, Message)>,
    /// The number and delay of filler events to schedule, which simulate a growing queue.
    pub waste: Option<(usize, Duration)>,
}
