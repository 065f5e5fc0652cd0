//! Three real nodes that carry out one request at a time. Only their records tell two states apart.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ringlab_core::HashRing;
use ringlab_core::internal::protocol::Message;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::{ClusterId, Siblings};
use ringlab_core::store::node::{Node, NodeResources, StartOptions};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::storage::disk::MemoryDisk;
use ringlab_core::store::{Effect, Input, Outcome, Request, RequestId};
use ringlab_core::time::Instant;

pub(super) const KEY: &[u8] = b"key";

/// The nodes that a request reaches. The first one coordinates it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reach {
    pub(super) nodes: &'static [usize],
    /// Whether the others only answer reads.
    pub(super) loses_copies: bool,
}

#[derive(Clone)]
pub(super) struct Replicas {
    /// Behind a mutex because the checker needs states to be `Sync`.
    nodes: Arc<Mutex<[Node; 3]>>,
    requests: u64,
    pub(super) records: [Siblings; 3],
}

impl Reach {
    pub(super) const ALL: Self = Self {
        nodes: &[0, 1, 2],
        loses_copies: false,
    };

    pub(super) fn each() -> impl Iterator<Item = Self> {
        let sets: [&[usize]; 7] = [&[0], &[1], &[2], &[0, 1], &[1, 2], &[2, 0], &[0, 1, 2]];
        let both = |nodes| {
            [false, true].map(|loses_copies| Self {
                nodes,
                loses_copies,
            })
        };
        let each = sets.into_iter().flat_map(both);
        each.filter(|reach| reach.nodes.len() > 1 || !reach.loses_copies)
    }

    fn delivers(self, to: usize, message: &Message) -> bool {
        let is_copy = matches!(message, Message::Replicate { .. } | Message::Repair { .. });
        self.nodes.contains(&to) && !(is_copy && self.loses_copies)
    }
}

impl Replicas {
    pub(super) fn new() -> Self {
        let ring = HashRing::builder().nodes(["a", "b", "c"]).build().unwrap();
        let settings = Settings::default();
        let layout = Layout::settled(1, ring.ring().clone().into(), settings.quorum_config());
        let node = |id| {
            let options = StartOptions::new(NodeId(id), ClusterId(1), Duration::ZERO, 0);
            let resources = NodeResources::new(MemoryDisk::default());
            Node::create(&options, settings, layout.clone(), resources).unwrap()
        };
        Self {
            nodes: Arc::new(Mutex::new([0, 1, 2].map(node))),
            requests: 0,
            records: Default::default(),
        }
    }

    /// Runs a request until no message is left. A node that it does not reach declines. Returns `None`
    /// if the request would time out.
    pub(super) fn run(
        &mut self,
        request: Request,
        reach: Reach,
        unix_time: Duration,
    ) -> Option<Outcome> {
        let mut nodes = self.nodes.lock().unwrap().clone();
        self.requests += 1;
        let id = RequestId {
            number: self.requests,
            leg: 0,
        };
        let mut inputs = VecDeque::from([(reach.nodes[0], Input::Request { id, request })]);
        let mut reply = None;
        while let Some((index, input)) = inputs.pop_front() {
            let (node, mut effects) = (&mut nodes[index], Vec::new());
            node.set_wall_clock(Instant::ZERO, unix_time);
            node.step(Instant::ZERO, &mut || 0, input, &mut effects);
            for effect in effects {
                match effect {
                    Effect::Sync => inputs.push_front((index, Input::Sync)),
                    Effect::Reply { outcome, .. } => reply = Some(outcome),
                    Effect::Send { to, message } => {
                        if reach.delivers(to.0 as usize, message.contents()) {
                            let from = node.id();
                            inputs.push_back((to.0 as usize, Input::Message { from, message }));
                        } else if let Some(message) = node.rejection_of(&message) {
                            inputs.push_back((index, Input::Message { from: to, message }));
                        }
                    }
                    _ => {}
                }
            }
        }
        let key = Key::new(KEY).unwrap();
        self.records = nodes.each_ref().map(|node| node.cell(&key).unwrap());
        self.nodes = Arc::new(Mutex::new(nodes));
        reply
    }

    pub(super) fn highest_epochs(&self, reach: Reach) -> [Option<u32>; 3] {
        let nodes = self.nodes.lock().unwrap();
        [0, 1, 2].map(|index| {
            nodes[index]
                .highest_epoch()
                .filter(|_| reach.nodes.contains(&index))
        })
    }

    pub(super) fn merged(&self, order: [usize; 3]) -> Siblings {
        let mut merged = Siblings::default();
        for index in order {
            merged.join(&self.records[index]);
        }
        merged
    }

    pub(super) fn merge_in_any_order(&self) -> bool {
        let others = [[0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];
        let merged = self.merged([0, 1, 2]);
        others.into_iter().all(|order| self.merged(order) == merged)
    }
}

impl fmt::Debug for Replicas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.records.fmt(f)
    }
}
