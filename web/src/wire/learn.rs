//! The Learn view's messages. The page sends the choices made so far, and the worker replays them.

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Condition, Health};
use ringlab_sim::lab::protocol::Sequence;
use serde::{Deserialize, Serialize};

use super::Channel;
use super::placement::Placement;
use crate::ownership::story::Story;

pub(crate) struct LearnChannel;

impl Channel for LearnChannel {
    const NAME: &str = "learn";
    type Request = Attempt;
    type Reply = Step;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Lesson {
    Ring,
    VirtualNodes,
    Quorums,
    Siblings,
    Hints,
    Gossip,
    Merkle,
    HotKey,
}

impl Lesson {
    pub(crate) const ALL: [Self; 8] = [
        Self::Ring,
        Self::VirtualNodes,
        Self::Quorums,
        Self::Siblings,
        Self::Hints,
        Self::Gossip,
        Self::Merkle,
        Self::HotKey,
    ];

    /// Returns the number of actions that complete the lesson.
    pub(crate) const fn steps(self) -> usize {
        match self {
            Self::Ring | Self::VirtualNodes => 2,
            Self::Hints | Self::Merkle | Self::HotKey => 3,
            Self::Siblings | Self::Gossip => 4,
            Self::Quorums => 5,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Attempt {
    pub lesson: Lesson,
    /// For each step taken, an index into its [`Prompt::actions`].
    pub choices: Vec<usize>,
}

/// Where an attempt has got to.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Step {
    pub attempt: Attempt,
    /// What the last action did.
    pub result: String,
    pub pictures: Vec<Picture>,
    /// What to do next, or `None` if the lesson is complete.
    pub prompt: Option<Prompt>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Prompt {
    pub text: String,
    pub actions: Vec<String>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Picture {
    Ring {
        title: String,
        placement: Placement,
    },
    /// A request on the ring, and the nodes that are down.
    Journey {
        placement: Placement,
        down: Vec<NodeId>,
        story: Story,
    },
    Contents {
        title: String,
        nodes: Vec<NodeContents>,
    },
    Bars {
        title: String,
        counts: Vec<(NodeId, u64)>,
        before: Vec<(NodeId, u64)>,
    },
    Request {
        sequence: Sequence,
        coordinator: NodeId,
        nodes: Vec<NodeId>,
    },
    PeerViews {
        title: String,
        elapsed: Duration,
        peers: Vec<PeerView>,
        events: Vec<(Duration, String)>,
    },
    Tree {
        leaves: u32,
        fan_out: u32,
        differing: Vec<u32>,
    },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct NodeContents {
    pub node: NodeId,
    pub condition: Condition,
    pub items: Vec<Item>,
}

/// A key or value on a node.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Item {
    pub text: String,
    pub mark: Option<Mark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Mark {
    MovedFrom(NodeId),
    HintFor(NodeId),
    Stale,
    Missing,
    Sibling,
}

/// What one peer has believed about a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct PeerView {
    pub peer: NodeId,
    /// Each belief and when it began, oldest first.
    pub changes: Vec<(Duration, Health)>,
}

impl PeerView {
    pub(crate) fn current(&self) -> Health {
        self.changes
            .last()
            .map_or(Health::Up, |&(_, health)| health)
    }
}

/// Names a lesson's node: `node-a` for id 1, up to `node-z`. Letters set these nodes apart from
/// those of the user's cluster.
pub(crate) fn node_name(node: NodeId) -> String {
    format!("node-{}", char::from(b'a' - 1 + node.0 as u8))
}
