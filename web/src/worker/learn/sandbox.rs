//! A lesson's own cluster.

use std::sync::Arc;
use std::time::Duration;

use ringlab::keyspace::KeyspaceBuilder;
use ringlab::ring::{NodeId, NodeName};
use ringlab_sim::engine::protocol::{
    Answer, ClusterSpec, Command, Fault, Health, KeySource, NewNode, NodeRow, Request, Setting,
    Trace, User,
};
use ringlab_sim::lab::Lab;
use ringlab_sim::lab::protocol::{Control, Frame, Link, NodeDetails, ReplicaVersions, Watch};

use crate::ownership::spans_of;
use crate::ownership::story::{Order, Story};
use crate::ui::numbers::ratio;
use crate::wire::learn::{Picture, node_name};
use crate::wire::placement::{PlacedNode, Placement};

const SEED: u64 = 1;
/// Long enough for a message and its reply.
pub(super) const TICK: Duration = Duration::from_millis(100);
/// The longest wait for a condition: one simulated minute.
const TICKS_MAX: u32 = 600;

pub(super) struct Setup<'a> {
    /// At most eight.
    pub nodes: usize,
    pub virtual_nodes: u32,
    /// Overrides of the defaults: N = 3, strict quorums of 2, gossip, no anti-entropy.
    pub settings: &'a [(Setting, u64)],
    /// How many keys to preload, named by [`numbered_key`].
    pub keys: u64,
}

pub(super) struct Sandbox(Lab);

impl Sandbox {
    pub(super) fn new(setup: &Setup<'_>) -> Self {
        let mut spec = ClusterSpec::fresh(SEED);
        spec.nodes.truncate(setup.nodes);
        for node in &mut spec.nodes {
            node.name = parsed_name(node.id);
        }
        spec.next_id = setup.nodes as u32 + 1;
        spec.settings.virtual_nodes = setup.virtual_nodes;
        spec.settings.chosen.extend(setup.settings.iter().copied());
        spec.keys = KeySource::Own {
            label: "lesson".to_owned(),
            keys: setup.keys,
        };
        let mut keys = KeyspaceBuilder::new(setup.keys);
        for key in (0..setup.keys).map(numbered_key) {
            keys.push(key.as_bytes(), 1, None)
                .expect("numbered keys are valid");
        }
        let lab = Lab::open(Link::new(spec), Arc::new(keys.finish()));
        Self(lab.expect("every lesson has a valid setup"))
    }

    /// Applies a control without letting time pass.
    pub(super) fn apply(&mut self, control: impl Into<Control>) {
        self.0.control(control);
    }

    /// Runs a command to completion, including the replies that arrive after a quorum.
    pub(super) fn complete(&mut self, command: Command) {
        self.apply(command);
        self.apply(Command::Settle);
        self.run(TICK);
    }

    pub(super) fn run(&mut self, duration: Duration) {
        self.0.advance(duration);
    }

    /// Checks `is_done` after every [`TICK`], and returns the time that passed.
    pub(super) fn run_until(&mut self, mut is_done: impl FnMut(&mut Self) -> bool) -> Duration {
        let ticks = (1..=TICKS_MAX).find(|_| {
            self.run(TICK);
            is_done(self)
        });
        TICK * ticks.unwrap_or(TICKS_MAX)
    }

    /// Crashes a node and waits until that is noticed. Before then, a write forwarded to the node
    /// would time out.
    pub(super) fn crash(&mut self, node: NodeId) {
        self.apply(Fault::Crash(node));
        self.run_until_seen_as(node, Health::Down);
    }

    pub(super) fn restart(&mut self, node: NodeId) {
        self.apply(Fault::Restart(node));
        self.run_until_seen_as(node, Health::Up);
    }

    fn run_until_seen_as(&mut self, node: NodeId, health: Health) {
        self.run_until(|cluster| {
            let is_noticed = cluster
                .rows()
                .iter()
                .any(|row| row.id == node && row.health == health);
            is_noticed
                && cluster
                    .details(node)
                    .seen_by
                    .iter()
                    .all(|&(_, seen)| seen == health)
        });
    }

    pub(super) fn add_nodes(&mut self, count: u32) {
        let first = self.0.spec().next_id;
        let nodes = (first..first + count).map(|id| NewNode {
            name: Some(parsed_name(NodeId(id))),
            ..NewNode::default()
        });
        self.complete(Command::Add(nodes.collect()));
    }

    pub(super) fn put(&mut self, user: User, key: &str, value: &str) -> Answer {
        let (key, value) = (key.into(), value.into());
        self.request(user, Request::Put { key, value })
    }

    pub(super) fn get(&mut self, user: User, key: &str) -> Answer {
        self.request(user, Request::Get { key: key.into() })
    }

    fn request(&mut self, user: User, request: Request) -> Answer {
        self.complete(Command::Request(user, request));
        // Read repair waits for the replicas that never answer.
        self.run(Duration::from_millis(
            self.0.spec().settings.get(Setting::RequestDeadline),
        ));
        self.trace().answer.clone().unwrap_or(Answer::NoAnswer)
    }

    /// Runs only until the client has its answer, while other replicas may still be writing.
    pub(super) fn ask(&mut self, user: User, request: Request) -> Answer {
        self.apply(Command::Request(user, request));
        self.apply(Command::Settle);
        self.run(Duration::ZERO);
        self.trace().answer.clone().unwrap_or(Answer::NoAnswer)
    }

    pub(super) fn trace(&self) -> &Trace {
        self.0.engine().trace().expect("a request has been sent")
    }

    /// Returns the messages of the latest request.
    pub(super) fn messages(&mut self) -> Picture {
        Picture::Request {
            sequence: self.frame().sequence.expect("a request has been sent"),
            coordinator: self.trace().coordinator,
            nodes: self.nodes(),
        }
    }

    pub(super) fn frame(&mut self) -> Frame {
        self.0.frame(&Watch::default())
    }

    pub(super) fn nodes(&self) -> Vec<NodeId> {
        self.0.spec().nodes.iter().map(|node| node.id).collect()
    }

    pub(super) fn rows(&mut self) -> Vec<NodeRow> {
        self.frame()
            .snapshot
            .nodes
            .expect("the frame is complete")
            .rows
    }

    /// Returns the ring, a sample of the keys, and what the last change did to both.
    pub(super) fn placement(&mut self) -> Placement {
        let mut watch = Watch::default();
        watch.sample = true;
        let frame = self.0.frame(&watch);
        let (sample, ring) = frame
            .sample
            .zip(frame.ownership)
            .expect("the frame is complete");
        let nodes = self.rows().into_iter().map(|row| PlacedNode {
            name: row.name.to_string(),
            share: ratio(row.primary.keys, sample.total_keys),
            fair: row.fair,
        });
        let (ranges, changed) = spans_of(&ring);
        Placement {
            nodes: nodes.collect(),
            ranges,
            changed,
            sample,
        }
    }

    /// Returns the latest request as it travels on the ring.
    pub(super) fn journey(&mut self) -> Picture {
        let frame = self.frame();
        let Trace { user, request, .. } = self.trace();
        let order = Order::new(&format!("{user:?}"), request);
        let story = frame
            .sequence
            .and_then(|sequence| Story::new(&order, &sequence, &node_name));
        Picture::Journey {
            placement: self.placement(),
            down: frame.health.down.iter().map(|&(node, _)| node).collect(),
            story: story.expect("the request has reached the coordinator"),
        }
    }

    /// Returns a key's replicas in preference order, then its hints.
    pub(super) fn copies(&mut self, key: &str) -> Vec<ReplicaVersions> {
        let mut watch = Watch::default();
        watch.key = Some(key.into());
        self.0.frame(&watch).key.expect("the key is valid").replicas
    }

    pub(super) fn details(&mut self, node: NodeId) -> NodeDetails {
        let mut watch = Watch::default();
        watch.node = Some(node);
        self.0.frame(&watch).node.expect("the node exists")
    }

    /// Returns the leaves in which a node's Merkle tree differs from its first peer's.
    pub(super) fn differing_leaves(&mut self, node: NodeId) -> Vec<u32> {
        let mut watch = Watch::default();
        (watch.node, watch.merkle) = (Some(node), true);
        // The lab reuses an old comparison until two frames show that time has stopped.
        self.0.frame(&watch);
        let mut details = self.0.frame(&watch).node.expect("the node exists");
        details.merkle.remove(0).differing
    }
}

pub(super) fn numbered_key(number: u64) -> String {
    format!("key-{number}")
}

pub(super) fn crash_label(node: NodeId) -> String {
    format!("Crash {}", node_name(node))
}

fn parsed_name(node: NodeId) -> NodeName {
    node_name(node).parse().expect("`node-x` is a valid name")
}
