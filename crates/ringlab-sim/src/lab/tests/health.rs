//! Compares the reported health with what requests really get.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeMap;

use ringlab_core::internal::protocol::Command as StoreCommand;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::{Outcome, RequestId};

use super::*;
use crate::engine::COORDINATOR;
use crate::world::cluster::Observed;
use crate::world::random::SimRng;

const SEEDS: u64 = 80;
const PROBED_KEYS: u64 = 24;

fn small_lab(seed: u64, nodes: u32, settings: &[(Setting, u64)]) -> Lab {
    let mut link = Link::new(ClusterSpec::with_nodes(seed, nodes));
    link.spec.settings = link.spec.settings.with(settings).unwrap();
    link.spec.settings.virtual_nodes = 2;
    open(link)
}

/// Returns a cluster with random quorums and faults, which may block a membership change.
fn troubled_lab(seed: u64) -> Lab {
    let mut rng = SimRng::new(seed);
    let (nodes, n) = (1 + rng.up_to(5), 1 + rng.up_to(3));
    let settings = [
        (Setting::N, n),
        (Setting::R, 1 + rng.up_to(n - 1)),
        (Setting::W, 1 + rng.up_to(n - 1)),
        (Setting::Strictness, rng.up_to(1)),
    ];
    let mut lab = small_lab(
        seed,
        nodes,
        &settings.map(|(name, value)| (name, value.into())),
    );
    match rng.up_to(3) {
        0 => lab.control(add_node()),
        1 => lab.control(Command::Remove(vec![NodeId(1)])),
        _ => {}
    }
    lab.advance(Duration::from_micros(rng.up_to(6_000).into()));
    for _ in 0..=rng.up_to(2) {
        let node = NodeId(1 + rng.up_to(nodes));
        match rng.up_to(4) {
            0 => lab.control(Fault::Pause(node)),
            1 => lab.control(Fault::Partition(vec![node])),
            2 => {
                lab.control(Fault::Wipe(node));
                lab.control(Fault::Restart(node));
            }
            _ => lab.control(Fault::Crash(node)),
        }
    }
    // Long enough for the failure detector to agree with the faults.
    lab.advance(30 * SECOND);
    lab
}

/// Sends the commands together, and returns whether each one succeeded.
fn probe(engine: &Engine, commands: impl Iterator<Item = StoreCommand>) -> Vec<bool> {
    let mut cluster = engine.cluster().clone();
    for (number, command) in (0..).zip(commands) {
        cluster.request(COORDINATOR, RequestId { number, leg: 0 }, command);
    }
    cluster.run(3 * SECOND);
    let observed = cluster.take_observations();
    let outcomes = observed.into_iter().filter_map(|entry| match entry {
        Observed::Completed(id, outcome) => Some((
            id,
            matches!(outcome, Outcome::Values(_) | Outcome::Stored(_)),
        )),
        _ => None,
    });
    outcomes.collect::<BTreeMap<_, _>>().into_values().collect()
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn requests_fail_exactly_where_health_says_they_do() {
    let keys = || (0..PROBED_KEYS).map(|key| Key::new(format!("key-{key}").as_bytes()).unwrap());
    let (mut failing, mut blocked, mut on_fallbacks) = (0, 0, 0);
    for seed in 0..SEEDS {
        let lab = troubled_lab(seed);
        let (engine, health) = (lab.engine(), lab.engine().health());
        let reads = probe(engine, keys().map(|key| StoreCommand::Get { key }));
        let writes = probe(
            engine,
            keys().map(|key| StoreCommand::Put {
                key,
                context: Default::default(),
                value: Value::new(b"new").unwrap(),
            }),
        );
        for (got, fails) in [(reads, &health.unreadable), (writes, &health.unwritable)] {
            let expected: Vec<bool> = keys().map(|key| !fails.contains(key.token())).collect();
            assert_eq!(got, expected, "seed {seed}: {health:?}");
        }
        failing += u32::from(!health.unreadable.is_empty());
        blocked += u32::from(engine.layout().writes().1.is_some());
        on_fallbacks += u32::from(health.unwritable != health.no_write_quorum);
    }
    assert!(
        failing.min(blocked).min(on_fallbacks) >= 5,
        "the seeds must cover each case: {failing}, {blocked}, {on_fallbacks}"
    );
}

#[test]
fn a_joiner_that_dies_leaves_a_single_node_without_a_write_quorum() {
    let mut lab = small_lab(1, 1, &[]);
    lab.control(add_node());
    let health = lab.then(Fault::Crash(NodeId(2)), 1).health;
    assert_eq!(health.below_read_quorum, 0);
    assert_eq!(
        [health.below_write_quorum, health.unavailable],
        [u64::from(KEYS); 2]
    );
}

#[test]
fn a_cluster_that_shrinks_below_n_reports_its_replicas() {
    let mut lab = small_lab(1, 3, &[]);
    assert_eq!(lab.wait(0).health.replicas_limit, None);
    let frame = lab.then(Command::Remove(vec![NodeId(2), NodeId(3)]), 1);
    assert_eq!(frame.health.replicas_limit, Some(1));
}

#[test]
fn a_restarted_node_counts_once_it_has_checked_its_disk() {
    let mut lab = small_lab(1, 3, &[]);
    lab.control(Fault::Crash(NodeId(1)));
    lab.control(Fault::Crash(NodeId(2)));
    let health = lab.then(Fault::Restart(NodeId(1)), 1).health;
    assert_eq!(
        (health.starting, health.unavailable),
        (vec![NodeId(1)], u64::from(KEYS))
    );
    let health = lab.wait(2).health;
    assert_eq!((health.starting, health.unavailable), (vec![], 0));
}
