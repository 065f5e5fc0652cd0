//! Tests of how servers recover: on disks that are nearly full, and from damage to two nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::internal::storage::StorageEngine;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Outcome, Random, Request, RequestId};
use ringlab_core::time::Instant;

use super::{Cluster, Detail, InitialState, Observed, WorldOptions};
use crate::world::disk::LogLoss;
use crate::world::fault::{DiskFault, Fault};
use crate::world::random::SimRng;
use crate::world::settings::SMALL_SETTINGS;

const KEYS: u64 = 800;
const VALUE_BYTES: usize = 4_000;
/// The size of a disk that the values fill to 80%.
const CAPACITY_BYTES: u64 = KEYS * VALUE_BYTES as u64 * 5 / 4;
const RECOVERY_TIME: Duration = Duration::from_secs(90);
const VICTIM: NodeId = NodeId(2);
const DELETED_LOG: LogLoss = LogLoss {
    suffix: ".wal",
    kept_quarters: None,
};

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

fn key(number: u64) -> Key {
    Key::new(format!("key-{number}").as_bytes()).unwrap()
}

fn servers(nodes: u32, keys: u64, seed: u64) -> Cluster {
    let record = Siblings::preloaded(Value::new(&[7; VALUE_BYTES]).unwrap());
    let origin = InitialState {
        ring: Ring::with_nodes(8, (0..nodes).map(spec)).unwrap(),
        settings: Settings {
            gossips: true,
            ..SMALL_SETTINGS
        },
        keyspace: Default::default(),
        records: (0..keys)
            .map(|number| (key(number), record.clone()))
            .collect(),
        coordinators: Vec::new(),
    };
    let world = WorldOptions::DATA_CENTRE;
    let mut cluster = Cluster::like_server(origin, world, Instant::ZERO, seed, u64::MAX);
    cluster.run(Duration::from_secs(1));
    cluster
}

fn set_capacity(cluster: &mut Cluster, node: NodeId, bytes: u64) {
    cluster.inject(Fault::Disk(node, DiskFault::Capacity(bytes)));
}

fn wipe_and_start(cluster: &mut Cluster, capacity_bytes: u64) {
    cluster.wipe(VICTIM);
    set_capacity(cluster, VICTIM, capacity_bytes);
    cluster.recover(VICTIM).unwrap();
}

/// Checks that a node gets all keys without filling its disk, and in at most `writes_max` writes.
#[track_caller]
fn assert_fills(cluster: &mut Cluster, id: NodeId, writes_max: u64) {
    cluster.run(RECOVERY_TIME);
    let node = cluster.node(id).unwrap();
    assert!(node.state() == NodeState::Live && node.is_storage_healthy());
    assert_eq!(node.load().keys, KEYS);
    let writes = node.storage().engine().durable().0;
    assert!(writes <= writes_max, "{writes} writes");
    assert_eq!(cluster.disk(id).unwrap().borrow().fault_counts().full, 0);
}

#[test]
fn a_refill_and_a_restore_fit_on_a_disk_that_is_80_percent_full() {
    let mut cluster = servers(3, KEYS, 1);
    wipe_and_start(&mut cluster, CAPACITY_BYTES);
    assert_fills(&mut cluster, VICTIM, KEYS);
    let copy = cluster.disk(VICTIM).unwrap().borrow().clone();
    cluster.restore(VICTIM, &copy, true);
    cluster.recover(VICTIM).unwrap();
    assert_fills(&mut cluster, VICTIM, 0);
}

#[test]
fn the_replacement_of_a_lost_node_fits_on_a_disk_that_is_80_percent_full() {
    let mut cluster = servers(3, KEYS, 1);
    let new = spec(3);
    cluster.destroy(VICTIM);
    cluster.start_joining_node(new.id);
    set_capacity(&mut cluster, new.id, CAPACITY_BYTES);
    cluster.replace(NodeId(0), VICTIM, new.clone());
    assert_fills(&mut cluster, new.id, KEYS);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_refill_waits_at_the_reserve_and_continues_once_there_is_room() {
    let mut cluster = servers(3, KEYS, 1);
    wipe_and_start(&mut cluster, CAPACITY_BYTES / 2);
    cluster.run(RECOVERY_TIME);
    assert!(cluster.node(VICTIM).unwrap().is_low_on_space());
    set_capacity(&mut cluster, VICTIM, CAPACITY_BYTES);
    assert_fills(&mut cluster, VICTIM, KEYS);
}

fn request(cluster: &mut Cluster, coordinator: NodeId, request: Request) -> Outcome {
    let (number, leg) = (cluster.now().0, 0);
    cluster.set_detail(Detail::Packets);
    cluster.take_observations();
    cluster.send_direct(coordinator, RequestId { number, leg }, request);
    loop {
        cluster.run(Duration::from_millis(10));
        for observation in cluster.take_observations() {
            if let Observed::Completed(_, outcome) = observation {
                return outcome;
            }
        }
    }
}

/// Puts or deletes some keys through node 0, and records what they hold afterwards.
fn write_randomly(
    cluster: &mut Cluster,
    rng: &mut SimRng,
    model: &mut BTreeMap<Key, Option<Value>>,
) {
    for _ in 0..30 {
        let (key, draw) = (key(rng.next_u64() % 30), rng.next_u64());
        let value = (!draw.is_multiple_of(3)).then(|| Value::new(&draw.to_le_bytes()).unwrap());
        let write = match value.clone() {
            Some(value) => Request::put(key.clone(), value),
            None => Request::delete(key.clone()),
        };
        let outcome = request(cluster, NodeId(0), write.replacing());
        assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
        model.insert(key, value);
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn damage_to_two_nodes_is_reported_for_the_keys_that_they_share_and_spares_the_others() {
    for seed in 0..20 {
        let (mut cluster, mut rng) = (servers(5, 0, seed), SimRng::new(seed));
        let (first, mut model) = (rng.next_u64() % 5, BTreeMap::new());
        let victims = [first, first + 1 + rng.next_u64() % 4].map(|id| NodeId(id as u32 % 5));
        write_randomly(&mut cluster, &mut rng, &mut model);
        let copies = victims.map(|id| cluster.disk(id).unwrap().borrow().clone());
        let stale = NodeId(1 + rng.next_u64() as u32 % 4);
        cluster.crash(stale);
        cluster.run(Duration::from_secs(30));
        write_randomly(&mut cluster, &mut rng, &mut model);
        for (id, copy) in victims.into_iter().zip(&copies) {
            match rng.next_u64() % 3 {
                // After a power failure, a node may not notice that its log is gone.
                0 if id != stale => cluster.inject(Fault::LoseLog(id, DELETED_LOG)),
                1 => cluster.restore(id, copy, true),
                _ => cluster.wipe(id),
            }
        }
        for id in victims.into_iter().chain([stale]) {
            cluster.recover(id).unwrap();
        }
        cluster.run(RECOVERY_TIME);
        for (key, value) in model {
            let layout = cluster.node(stale).unwrap().layout().unwrap();
            let replicas = layout.placement().replicas(key.token());
            let is_shared = victims.iter().all(|id| replicas.contains(id));
            let is_reported = cluster
                .nodes()
                .filter_map(|node| node.possible_loss())
                .any(|loss| loss.ranges.contains(key.token()));
            assert_eq!(is_reported, is_shared, "seed {seed}, {key:?}");
            let Outcome::Values(read) = request(&mut cluster, stale, Request::get(key.clone()))
            else {
                panic!("seed {seed}: cannot read {key:?}");
            };
            assert!(
                is_reported || read.siblings.values().eq(&value),
                "seed {seed}, {key:?}"
            );
        }
    }
}
