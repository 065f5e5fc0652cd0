//! The runs behind the diagrams in docs/design/store.md. Each shows one mechanism on a small
//! cluster with a fixed seed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::Command;
use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight, Zone};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::{
    AntiEntropy, HintSettings, Setting, Settings, Strictness,
};
use ringlab_core::store::model::version::VersionVector;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Event, Outcome, RequestId};

use super::Diagram;
use crate::world::cluster::{Cluster, Detail, InitialState, Observed};
use crate::world::fault::Fault;
use crate::world::origin::START_TIME;
use crate::world::settings::SMALL_SETTINGS;

/// A diagram's name in the document and the function that records it.
type Recording = (&'static str, fn() -> Diagram);

pub(super) const RECORDINGS: &[Recording] = &[
    ("put", put),
    ("get", get),
    ("sloppy put", sloppy_put),
    ("join", join),
    ("read repair", read_repair),
    ("anti-entropy", anti_entropy),
    ("delete", delete),
];

const SEED: u64 = 1;
/// How long to keep recording after a response, to capture late replies.
const DRAIN_TIME: Duration = Duration::from_millis(20);
/// Maximum simulated time to wait for an expected event.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A cluster whose activity is recorded in a diagram.
struct Recorder {
    cluster: Cluster,
    diagram: Diagram,
    requests: u64,
    /// The client's latest causal context.
    context: VersionVector,
}

impl Recorder {
    fn new(nodes: u32, settings: Settings) -> Self {
        let ring = Ring::with_nodes(8, (0..nodes).map(spec)).unwrap();
        let origin = InitialState {
            ring,
            settings,
            keyspace: Arc::new(KeyspaceBuilder::new(0).finish()),
            records: Vec::new(),
            coordinators: Vec::new(),
        };
        let mut cluster = Cluster::running(origin, START_TIME, SEED);
        cluster.run(DRAIN_TIME);
        cluster.set_detail(Detail::Protocol);
        Self {
            cluster,
            diagram: Diagram::default(),
            requests: 0,
            context: VersionVector::default(),
        }
    }

    /// Discards everything recorded so far.
    fn reset(&mut self) {
        self.cluster.take_observations();
        self.diagram = Diagram::default();
    }

    /// Runs until an observation matches `predicate`.
    fn run_until(&mut self, mut predicate: impl FnMut(&Observed) -> bool) {
        let end = self.cluster.now() + TIMEOUT;
        loop {
            let mut matched = false;
            for observation in self.cluster.take_observations() {
                self.diagram.observe(self.cluster.now(), &observation);
                matched |= predicate(&observation);
            }
            if matched {
                return;
            }
            assert!(self.cluster.step(end), "{}", self.diagram);
        }
    }

    /// Runs for [`DRAIN_TIME`].
    fn drain(&mut self) {
        let end = self.cluster.now() + DRAIN_TIME;
        loop {
            for observation in self.cluster.take_observations() {
                self.diagram.observe(self.cluster.now(), &observation);
            }
            if !self.cluster.step(end) {
                return;
            }
        }
    }

    /// Sends a request to `node` and waits for it to succeed.
    fn request(&mut self, node: NodeId, command: Command) {
        let id = RequestId {
            number: self.requests,
            leg: 0,
        };
        self.requests += 1;
        self.cluster.request(node, id, command);
        let mut read = None;
        self.run_until(|observation| match observation {
            Observed::Received(answered, Outcome::Values(answer) | Outcome::Stored(answer))
                if *answered == id =>
            {
                read = Some(answer.siblings.context());
                true
            }
            _ => false,
        });
        self.context = read.unwrap();
        self.drain();
    }

    fn put(&mut self, node: NodeId, text: &str) {
        let (key, context) = (key(), self.context.clone());
        let value = Value::new(text.as_bytes()).unwrap();
        self.request(
            node,
            Command::Put {
                key,
                context,
                value,
            },
        );
    }

    /// Returns all nodes in the key's preference order: replicas, then fallbacks.
    fn preference_order(&self) -> Vec<NodeId> {
        let node = self.cluster.nodes().next().unwrap();
        let all_nodes = Replication {
            n: self.cluster.nodes().count() as u32,
            spread: Spread::Any,
        };
        let ring = node.layout().unwrap().reads();
        ring.preference_list(key().token(), all_nodes).to_vec()
    }

    /// Returns a node that is not a replica of the key, so that all its requests appear as arrows.
    fn non_replica(&self) -> NodeId {
        *self.preference_order().last().unwrap()
    }

    /// Writes the key while one replica is down, then restarts and returns that replica.
    fn put_with_replica_down(&mut self, text: &str) -> NodeId {
        let stale = self.preference_order()[2];
        self.cluster.inject(Fault::Crash(stale));
        let coordinator = self.non_replica();
        self.put(coordinator, text);
        self.cluster.apply(Fault::Restart(stale)).unwrap();
        self.drain();
        stale
    }
}

fn put() -> Diagram {
    let mut recorder = Recorder::new(5, SMALL_SETTINGS);
    recorder.reset();
    recorder.put(recorder.non_replica(), "42");
    recorder.diagram
}

fn get() -> Diagram {
    let mut recorder = Recorder::new(5, SMALL_SETTINGS);
    recorder.put(recorder.non_replica(), "42");
    recorder.reset();
    recorder.request(recorder.non_replica(), Command::Get { key: key() });
    recorder.diagram
}

fn sloppy_put() -> Diagram {
    let settings = Settings {
        strictness: Strictness::Sloppy,
        w: 3,
        ..SMALL_SETTINGS
    };
    let mut recorder = Recorder::new(5, settings);
    let crashed = recorder.preference_order()[2];
    recorder.reset();
    recorder.cluster.inject(Fault::Crash(crashed));
    recorder.put(recorder.non_replica(), "42");
    recorder.cluster.apply(Fault::Restart(crashed)).unwrap();
    recorder.diagram.note(crashed, "restarts from disk");
    recorder.run_until(|observation| {
        matches!(observation, Observed::Event(_, Event::HintRemoved { .. }))
    });
    recorder.diagram
}

fn join() -> Diagram {
    let settings = Settings {
        replication: Replication {
            n: 2,
            spread: Spread::Any,
        },
        r: 1,
        ..SMALL_SETTINGS
    };
    let mut recorder = Recorder::new(2, settings);
    recorder.put(NodeId(0), "42");
    for name in ["left-pad", "lodash", "react", "express", "chalk"] {
        let command = Command::Put {
            key: Key::new(name.as_bytes()).unwrap(),
            context: VersionVector::default(),
            value: Value::new(b"1").unwrap(),
        };
        recorder.request(NodeId(1), command);
    }
    recorder.reset();
    let change = MembershipChange {
        add: vec![spec(2)],
        ..MembershipChange::default()
    };
    recorder.cluster.admin(NodeId(1), change);
    recorder.run_until(|observation| {
        matches!(observation, Observed::Event(_, Event::ChangeEnded { .. }))
    });
    recorder.diagram
}

fn read_repair() -> Diagram {
    let mut recorder = Recorder::new(5, SMALL_SETTINGS);
    recorder.put_with_replica_down("42");
    recorder.reset();
    recorder.request(recorder.non_replica(), Command::Get { key: key() });
    recorder.diagram
}

fn anti_entropy() -> Diagram {
    let mut recorder = Recorder::new(4, SMALL_SETTINGS);
    recorder.put_with_replica_down("42");
    // Only the restarted replica has a reason to start an exchange within this interval.
    let config = AntiEntropy::new(Duration::from_secs(3_600), 16).unwrap();
    let values: Vec<(Setting, u64)> = AntiEntropy::setting_values(Some(config));
    recorder.cluster.request_settings(NodeId(0), &values);
    let (cluster, end) = (&mut recorder.cluster, START_TIME + TIMEOUT);
    let mut diagram = Diagram::default();
    while cluster.step(end) {
        for observation in cluster.take_observations() {
            if let Observed::Event(_, Event::ExchangeBegan { .. }) = observation {
                diagram = Diagram::default();
            }
            diagram.observe(cluster.now(), &observation);
            if let Observed::Event(_, Event::ExchangeEnded { stats, .. }) = observation
                && stats.sent + stats.received > 0
            {
                return diagram;
            }
        }
    }
    panic!("no exchange repaired the replica");
}

fn delete() -> Diagram {
    let grace = Duration::from_secs(5);
    let settings = Settings {
        tombstone_grace: grace,
        hints: HintSettings::DEFAULT.within(grace),
        ..SMALL_SETTINGS
    };
    let mut recorder = Recorder::new(4, settings);
    recorder.put(recorder.non_replica(), "42");
    recorder.reset();
    let (key, context) = (key(), recorder.context.clone());
    recorder.request(recorder.non_replica(), Command::Delete { key, context });
    let mut purged = BTreeSet::new();
    recorder.run_until(|observation| {
        if let Observed::Event(node, Event::TombstonesPurged { .. }) = observation {
            purged.insert(*node);
        }
        purged.len() == 3
    });
    recorder.diagram
}

fn key() -> Key {
    Key::new(b"left-pad").unwrap()
}

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}
