//! A minimal cluster driver on real directories, shared by the fixture writer and the tests.
//!
//! This crate deliberately uses only the names released in 1719b52, so it compiles against that
//! revision as well as the current one.

#![allow(deprecated, reason = "exercises the released API")]

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab::message::{Command, Effect, Event, Input, Options, Outcome, RequestId, TimerId};
use ringlab::node::Node;
use ringlab::pair::Key;
use ringlab::ring::NodeId;
use ringlab::time::Instant;
use ringlab::version::Siblings;
use ringlab_disk::directory::Directory;

/// Nodes connected by a network without delay, on a virtual clock.
pub struct Cluster {
    /// The running nodes. Inputs for any other node are dropped.
    pub nodes: BTreeMap<NodeId, Node<Directory>>,
    /// The events that nodes have emitted.
    pub events: Vec<Event>,
    timers: BTreeMap<(NodeId, TimerId), Instant>,
    now: Instant,
    next_request: u64,
    last_outcome: Option<Outcome>,
}

impl Cluster {
    /// Starts the nodes.
    pub fn start(nodes: Vec<Node<Directory>>) -> Self {
        let inputs = nodes.iter().map(|node| (node.id(), Input::Start)).collect();
        let mut cluster = Self {
            nodes: nodes.into_iter().map(|node| (node.id(), node)).collect(),
            events: Vec::new(),
            timers: BTreeMap::new(),
            now: Instant::ZERO,
            next_request: 0,
            last_outcome: None,
        };
        cluster.drain(inputs);
        cluster
    }

    /// Starts one more node.
    pub fn add(&mut self, node: Node<Directory>) {
        let id = node.id();
        self.timers.retain(|(owner, _), _| *owner != id);
        self.nodes.insert(id, node);
        self.drain([(id, Input::Start)].into());
    }

    /// Returns the virtual time.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Submits `input` to node 1.
    pub fn submit(&mut self, input: Input) {
        self.submit_to(NodeId(1), input);
    }

    /// Gives `input` to `node` and runs for two virtual seconds, twice the request deadline.
    pub fn submit_to(&mut self, node: NodeId, input: Input) {
        self.drain([(node, input)].into());
        self.advance(Duration::from_secs(2));
    }

    /// Runs a command and returns the key's siblings. Panics if the request fails.
    pub fn request(&mut self, command: Command) -> Siblings {
        match self.request_via(NodeId(1), command) {
            Some(Outcome::Stored(answer) | Outcome::Values(answer)) => answer.siblings,
            other => panic!("request failed: {other:?}"),
        }
    }

    /// Runs a command on `coordinator` and returns its reply, if any.
    pub fn request_via(&mut self, coordinator: NodeId, command: Command) -> Option<Outcome> {
        self.next_request += 1;
        let id = RequestId {
            number: self.next_request,
            leg: 0,
        };
        let options = Options::default();
        self.submit_to(
            coordinator,
            Input::Request {
                id,
                command,
                options,
            },
        );
        self.last_outcome.take()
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
            node.handle(self.now, &mut || 0, input, &mut effects);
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
                    Effect::Append { .. } | Effect::Stored(_) => {}
                }
            }
        }
    }
}

/// Converts a string to a key. Panics if it is empty or too long.
pub fn key(name: &str) -> Key {
    Key::new(name.as_bytes()).expect("valid key")
}
