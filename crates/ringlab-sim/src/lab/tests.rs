//! Helpers for tests that drive a lab through controls and frames.

mod determinism;
#[path = "../../../ringlab-core/tests/it/determinism_lints.rs"]
mod determinism_lints;
mod faults;
mod health;
mod held;
mod history;
mod inspection;
mod links;
mod loads;
mod loss;
mod mechanisms;
mod reads;
mod sample;
mod settings;
mod test_run;
mod timeline;
mod touches;
mod undo;
mod user_keys;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::token;
use ringlab_core::time::Instant;

use super::protocol::*;
use super::*;
use crate::engine::protocol::{Fault, KeySource, NewNode, Request, Setting, User};

const KEYS: u32 = 500;
const SECOND: Duration = Duration::from_secs(1);

/// Builds keys `key-0`, `key-1` and so on, where key k has k requests.
pub(super) fn keyspace(keys: u32) -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(keys.into());
    for number in 0..keys {
        builder
            .push(format!("key-{number}").as_bytes(), number.into(), None)
            .unwrap();
    }
    Arc::new(builder.finish())
}

/// Returns the default start with a smaller ring, and half of the requests writes.
fn start(rate: u32, settings: &[(Setting, u64)]) -> Link {
    let mut link = Link::fresh(7);
    link.spec.settings = link.spec.settings.with(settings).unwrap();
    link.spec.settings.virtual_nodes = 8;
    link.workload = Workload::new(rate, 50, Skew::Uniform);
    link
}

fn open(link: Link) -> Lab {
    Lab::open(link, keyspace(KEYS)).unwrap()
}

fn lab(rate: u32) -> Lab {
    open(start(rate, &[]))
}

/// Returns a lab without hints or anti-entropy, in which replicas stay stale.
fn strict_lab(rate: u32) -> Lab {
    open(start(
        rate,
        &[(Setting::Strictness, 0), (Setting::AntiEntropy, 0)],
    ))
}

fn at(seconds: u32) -> Instant {
    Instant::ZERO + seconds * SECOND
}

fn add_node() -> Command {
    Command::Add(vec![NewNode::default()])
}

fn get(user: User, key: &str) -> Command {
    Command::Request(user, Request::Get { key: key.into() })
}

fn put(user: User, key: &str, value: &str) -> Command {
    Command::Request(
        user,
        Request::Put {
            key: key.into(),
            value: value.into(),
        },
    )
}

impl Lab {
    /// Applies a control, runs for some seconds and returns a full frame.
    fn then(&mut self, control: impl Into<Control>, seconds: u32) -> Frame {
        self.control(control);
        self.wait(seconds)
    }

    fn wait(&mut self, seconds: u32) -> Frame {
        self.advance(seconds * SECOND);
        self.frame(&Watch::default())
    }

    fn details(&mut self, node: NodeId) -> NodeDetails {
        self.frame(&Watch {
            node: Some(node),
            merkle: true,
            ..Watch::default()
        })
        .node
        .unwrap()
    }

    fn owners(&self, key: &str) -> Vec<NodeId> {
        self.engine()
            .layout()
            .placement()
            .replicas(token(key.as_bytes()))
            .to_vec()
    }
}

impl Frame {
    fn total(&self, metric: impl Fn(&Sample) -> u64) -> u64 {
        self.series
            .as_ref()
            .unwrap()
            .samples
            .iter()
            .map(metric)
            .sum()
    }

    fn last_sample(&self) -> &Sample {
        self.series.as_ref().unwrap().samples.last().unwrap()
    }
}
