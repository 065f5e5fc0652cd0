//! Describes prepared runs: the first visit, and those that the course builds on.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    ClusterSpec, Command, DatasetSpec, KeySource, Request, Setting, Shape, User,
};
use ringlab_sim::internal::lab::protocol::{Action, Link, Skew, TimedAction, Workload};

/// The fragment that starts over with the cluster of a first visit.
pub const NEW: &str = "new";

/// The most copies that the first screen offers.
pub const COPIES_MAX: u32 = 5;

const SEED: u64 = 42;
/// Long enough for a request and its reply.
const ACTION_MS: u64 = 100;

pub(crate) const ONE_COPY: &[(Setting, u64)] = &[(Setting::N, 1), (Setting::R, 1), (Setting::W, 1)];
/// Without gossip, a result does not depend on how long the user takes to think.
pub(crate) const BY_HAND: (Setting, u64) = (Setting::Gossip, 0);

/// A cluster, and the actions that prepare it for the user.
pub struct Setup(pub Link);

impl Setup {
    /// Starts with up to eight nodes, in zones `a`, `b` and `c` by turns, and no keys.
    pub fn new(nodes: u32, virtual_nodes: u32, settings: &[(Setting, u64)]) -> Self {
        let mut spec = ClusterSpec::fresh(SEED);
        spec.nodes.truncate(nodes as usize);
        spec.next_id = nodes + 1;
        for node in &mut spec.nodes {
            node.name = node_name(node.id).parse().expect("the names are valid");
        }
        spec.keys = KeySource::none();
        spec.settings.virtual_nodes = virtual_nodes;
        spec.settings = spec
            .settings
            .with(settings)
            .expect("the settings are valid");
        Self(Link::new(spec))
    }

    /// Adds generated keys, and `rate` requests a second of which half are writes.
    pub fn with_keys(mut self, keys: u32, rate: u32) -> Self {
        self.0.spec.keys = KeySource::Generated(DatasetSpec {
            shape: Shape::Sequential,
            keys,
            seed: 1,
        });
        self.0.workload = Workload::new(rate, 50, Skew::Uniform);
        self
    }

    pub fn then(mut self, action: impl Into<Action>) -> Self {
        self.0.actions.push(TimedAction::new(self.0.at, action));
        self.wait(ACTION_MS)
    }

    pub fn wait(mut self, millis: u64) -> Self {
        self.0.at += Duration::from_millis(millis);
        self
    }
}

/// A name determines a node's place on the ring, and the first five of these are well apart.
/// `node-1` and `node-3` would overlap.
pub(crate) fn node_name(id: NodeId) -> String {
    format!("node{}", id.0)
}

pub fn put(user: User, key: &str, value: &str) -> Command {
    let (key, value) = (key.into(), value.into());
    Command::Request(user, Request::Put { key, value })
}

/// Returns the cluster of a first visit. It keeps one copy of each key, and its quorums are strict: a
/// fallback would answer a get for a crashed node with "not found".
pub fn first_visit() -> Setup {
    let fresh = Link::fresh(SEED);
    let settings = fresh.spec.settings.chosen.iter();
    let settings = settings.map(|(&setting, &value)| (setting, value));
    let strict = settings.filter(|&(setting, _)| setting != Setting::Strictness);
    let mut setup = Setup::new(
        4,
        1,
        &Vec::from_iter(strict.chain(ONE_COPY.iter().copied())),
    );
    (setup.0.spec.keys, setup.0.workload) = (KeySource::small_sample(), fresh.workload);
    setup
}

/// Returns the command that keeps `copies` copies of each key, with a majority for W and the
/// smallest R that overlaps it.
pub fn keep_copies(copies: u32) -> Command {
    let (n, majority) = (u64::from(copies), u64::from(copies / 2 + 1));
    Command::Set(vec![
        (Setting::N, n),
        (Setting::R, n + 1 - majority),
        (Setting::W, majority),
    ])
}
