//! Runs the store at the settings of a lesson's dials.

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Answer, Request, Setting, User};
use ringlab_sim::lab::protocol::{Action, KeySample};
use web_sys::File;

use super::sandbox::{Sandbox, Setup, numbered_key};
use crate::ui::numbers::{factor, percent_of, ratio};
use crate::wire::experiment::{Experiment, ExperimentChannel, Outcome, Quorum, Trial};
use crate::wire::learn::node_name;
use crate::wire::placement::{PlacedNode, Placement};
use crate::worker::service::Service;
use crate::worker::start::ONE_COPY;
use crate::worker::state::WorkerState;

/// Few enough for every key to be drawn.
const JOIN_KEYS: u64 = 300;
const TRIALS: u64 = 300;

#[derive(Default)]
pub(crate) struct Experiments;

impl Service for Experiments {
    type Channel = ExperimentChannel;

    fn handle(self: Rc<Self>, _: &Rc<WorkerState>, experiment: Experiment, _: Option<File>) {
        Self::reply(&(experiment, run(experiment)));
    }
}

pub(super) fn run(experiment: Experiment) -> Outcome {
    match experiment {
        Experiment::Join(nodes) => join(nodes),
        Experiment::VirtualNodes(points) => virtual_nodes(points),
        Experiment::Quorum(quorum) => Outcome::Trials(trials(quorum)),
    }
}

fn join(nodes: u32) -> Outcome {
    let mut cluster = Sandbox::new(&Setup {
        nodes: nodes as usize - 1,
        virtual_nodes: 1,
        settings: ONE_COPY,
        keys: JOIN_KEYS,
    });
    cluster.add_nodes(1);
    let ring = cluster.placement();
    let modulo = by_modulo(&ring);
    let [by_modulo, by_ring] = [&modulo, &ring].map(|placement| {
        let keys = placement.sample.keys.iter();
        percent_of(
            keys.filter(|key| key.from != key.to).count() as u64,
            JOIN_KEYS,
        )
    });
    Outcome::Placed(
        format!(
            "When {} joins, {by_modulo} of the keys change primary under modulo, and {by_ring} on the ring. An even share is {}.",
            node_name(NodeId(nodes)),
            percent_of(1, nodes.into())
        ),
        vec![
            (
                format!("Hash mod {} to hash mod {nodes}", nodes - 1),
                modulo,
            ),
            ("The same join on a ring".to_owned(), ring),
        ],
    )
}

/// Places the same keys by remainder. The sample must hold every key.
fn by_modulo(ring: &Placement) -> Placement {
    let mut sample: KeySample = ring.sample.clone();
    let owners = sample.modulo.take().expect("a node has joined");
    for key in &mut sample.keys {
        let owner = |owners: &Vec<NodeId>| owners[(key.token.0 % owners.len() as u64) as usize];
        [key.from, key.to] = owners.each_ref().map(owner);
        key.replicas = vec![key.to];
    }
    let nodes = ring.nodes.iter().zip(1..).map(|(node, id)| {
        let held = sample.keys.iter().filter(|key| key.to == NodeId(id));
        PlacedNode {
            share: ratio(held.count() as u64, sample.total_keys),
            ..node.clone()
        }
    });
    Placement {
        nodes: nodes.collect(),
        sample,
        ..Placement::default()
    }
}

fn virtual_nodes(points: u32) -> Outcome {
    let ring = Sandbox::new(&Setup {
        nodes: 5,
        virtual_nodes: points,
        settings: ONE_COPY,
        keys: 10_000,
    })
    .placement();
    let loads = || ring.nodes.iter().map(|node| node.share / node.fair);
    Outcome::Placed(
        format!(
            "The fullest node holds {} its fair share, and the emptiest {}.",
            factor(loads().fold(0.0, f64::max)),
            factor(loads().fold(f64::MAX, f64::min))
        ),
        vec![("Keys by node".to_owned(), ring)],
    )
}

fn trials(quorum: Quorum) -> Vec<Trial> {
    const NEW: &[u8] = b"new";
    let mut cluster = Sandbox::new(&Setup {
        nodes: 5,
        virtual_nodes: 8,
        settings: &[
            (Setting::N, quorum.n.into()),
            (Setting::R, quorum.r.into()),
            (Setting::W, quorum.w.into()),
            // Lost probes would get nodes declared down, which is another lesson.
            (Setting::Gossip, 0),
        ],
        keys: TRIALS,
    });
    cluster.apply(Action::PacketLoss(quorum.loss_percent));
    let trial = |number| {
        let key = || numbered_key(number).into();
        let put = Request::Put {
            key: key(),
            value: NEW.into(),
        };
        if !matches!(cluster.ask(User::Ada, put), Answer::Stored { .. }) {
            return Trial::Failed;
        }
        match cluster.ask(User::Ben, Request::Get { key: key() }) {
            Answer::Values(values) if values.iter().any(|value| value == NEW) => Trial::Fresh,
            Answer::Values(_) => Trial::Stale,
            _ => Trial::Failed,
        }
    };
    (0..TRIALS).map(trial).collect()
}
