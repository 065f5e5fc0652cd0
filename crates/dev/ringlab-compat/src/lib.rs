//! A minimal driver of nodes on real directories.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{
    AdminCommand, AdminError, Effect, Event, Input, Node, Outcome, Request, RequestId, Timer,
};
use ringlab_core::time::Instant;
use ringlab_disk::directory::Directory;

/// Nodes connected by a network without delay, on a virtual clock.
#[derive(Default)]
pub struct Cluster {
    /// The running nodes. Inputs for any other node are dropped.
    pub nodes: BTreeMap<NodeId, Node<Directory>>,
    /// The events that nodes have emitted.
    pub events: Vec<Event>,
    timers: BTreeMap<(NodeId, Timer), Instant>,
    now: Instant,
    next_request: u64,
    last_outcome: Option<Outcome>,
    last_result: Option<Result<(), AdminError>>,
}

impl Cluster {
    /// Starts a node, and connects it to the running ones.
    pub fn add(&mut self, node: Node<Directory>) {
        let id = node.id();
        self.timers.retain(|(owner, _), _| *owner != id);
        let connected = Input::PeerConnected;
        let mut inputs = VecDeque::from([(id, Input::Start)]);
        for &peer in self.nodes.keys() {
            inputs.extend([(id, connected(peer)), (peer, connected(id))]);
        }
        self.nodes.insert(id, node);
        self.drain(inputs);
    }

    /// Returns the virtual time.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Runs a request on `coordinator` and returns its reply, if any.
    pub fn request(&mut self, coordinator: NodeId, request: Request) -> Option<Outcome> {
        self.next_request += 1;
        let id = RequestId {
            number: self.next_request,
            leg: 0,
        };
        self.submit(coordinator, Input::Request { id, request });
        self.last_outcome.take()
    }

    /// Gives an operator's command to `node` and returns its reply, if any.
    pub fn admin(&mut self, node: NodeId, command: AdminCommand) -> Option<Result<(), AdminError>> {
        self.last_result = None;
        let id = Some(0);
        self.submit(node, Input::Admin { id, command });
        self.last_result.take()
    }

    /// Gives `input` to `node` and runs for two virtual seconds, twice the request deadline.
    fn submit(&mut self, node: NodeId, input: Input) {
        self.drain([(node, input)].into());
        self.advance(Duration::from_secs(2));
    }

    /// Advances the clock, firing timers in order.
    pub fn advance(&mut self, duration: Duration) {
        let end = self.now + duration;
        while let Some((&(node, timer), &at)) = self.timers.iter().min_by_key(|(_, at)| **at)
            && at <= end
        {
            self.timers.remove(&(node, timer));
            self.now = at;
            self.drain([(node, Input::Timer(timer))].into());
        }
        self.now = end;
    }

    fn drain(&mut self, mut inputs: VecDeque<(NodeId, Input)>) {
        while let Some((from, input)) = inputs.pop_front() {
            let Some(node) = self.nodes.get_mut(&from) else {
                continue;
            };
            let mut effects = Vec::new();
            node.step(self.now, &mut || 0, input, &mut effects);
            for effect in effects {
                match effect {
                    Effect::Send { to, message } => {
                        inputs.push_back((to, Input::Message { from, message }))
                    }
                    Effect::Sync => inputs.push_back((from, Input::Sync)),
                    Effect::Reply { outcome, .. } => self.last_outcome = Some(outcome),
                    Effect::SetTimer { id, at } => {
                        self.timers.insert((from, id), at);
                    }
                    Effect::CancelTimer(id) => {
                        self.timers.remove(&(from, id));
                    }
                    Effect::Observe(event) => self.events.push(event),
                    Effect::AdminReply { result, .. } => self.last_result = Some(result),
                    _ => {}
                }
            }
        }
    }
}

/// Converts a string to a key. Panics if it is empty or too long.
pub fn key(name: &str) -> Key {
    Key::new(name.as_bytes()).expect("valid key")
}
