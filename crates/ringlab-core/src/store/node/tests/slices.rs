//! Tests that long storage tasks are correct when they span many inputs, and that no input does
//! more than a bounded amount of disk work.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

mod cluster;

use self::cluster::{CALL_BYTES_MAX, Cluster, MeteredDisk};
use super::*;
use crate::store::model::settings::AntiEntropy;
use crate::store::model::version::{Actor, Dot};
use crate::store::protocol::{ExchangeEnd, SettingsMessage};
use crate::store::storage::{Lsm, LsmSettings, StorageEngine, Work};

/// Enough keys for about three times [`CALL_BYTES_MAX`].
const KEYS: u64 = 8_000;

fn record(counter: u64) -> Siblings {
    let actor = Actor {
        node: NodeId(9),
        since: 1,
    };
    let value = Value::new(&[counter as u8; 400]).unwrap();
    let mut record = Siblings::default();
    record.write(
        Dot { actor, counter },
        VersionVector::default(),
        Some(value),
    );
    record
}

fn records(cluster: &Cluster, id: usize) -> Vec<(Key, Siblings)> {
    let records = cluster.nodes[id].storage().try_records().unwrap();
    assert_eq!(cluster.nodes[id].load().keys, records.len() as u64);
    records
}

/// Returns a cluster whose only member has begun to delete what it gave to a second node.
fn releasing() -> Cluster {
    let mut cluster = Cluster::new(1);
    cluster.join();
    while cluster.nodes[0].load().keys == KEYS {
        cluster.step();
    }
    assert_eq!(
        cluster.nodes[0].layout().unwrap().stage().step,
        Step::Retired
    );
    cluster
}

fn assert_join_ends(cluster: &mut Cluster) {
    cluster.run_until(|event| *event == Event::ChangeEnded { version: 2 });
    let (old, new) = (records(cluster, 0), records(cluster, 1));
    let ring = ring(2);
    assert!(
        old.iter()
            .all(|(key, _)| ring.primary(key.token()) == Some(NodeId(0)))
    );
    assert_eq!((old.len() + new.len()) as u64, KEYS);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn release_reports_the_load_of_all_slices() {
    let mut cluster = releasing();
    assert_join_ends(&mut cluster);
    let load = cluster.nodes[1].load();
    assert!(
        cluster
            .events
            .contains(&Event::Released { version: 2, load })
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn release_resumes_after_a_crash() {
    let mut cluster = releasing();
    cluster.handle(0, Input::Sync);
    cluster.step();
    cluster.restart(0);
    assert_join_ends(&mut cluster);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn settled_layout_from_a_peer_waits_for_the_release() {
    let mut cluster = releasing();
    let placement = cluster.nodes[1].layout().unwrap().placement().clone();
    let settled = MembershipMessage::Layout {
        version: 2,
        placement,
        led_by: Some(NodeId(1)),
    };
    cluster.handle(0, from(1, Message::Membership(settled)));
    assert!(cluster.nodes[0].layout().unwrap().change().is_some());
    while cluster.nodes[0].layout().unwrap().change().is_some() {
        cluster.step();
    }
    assert_eq!(
        records(&cluster, 0).len() as u64,
        KEYS - cluster.nodes[1].load().keys
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn regained_range_has_only_the_new_copy() {
    let mut cluster = releasing();
    let (deleted, _) = records(&cluster, 1).remove(0);
    assert_eq!(cluster.nodes[0].cell(&deleted), Some(Siblings::default()));
    cluster.store(0, deleted.clone(), record(2));
    assert_eq!(cluster.nodes[0].cell(&deleted), Some(record(2)));
    assert_join_ends(&mut cluster);
    let leave = MembershipChange {
        remove: vec![NodeId(1)],
        ..MembershipChange::default()
    };
    cluster.handle(0, admin(AdminCommand::Change(Arc::new(leave))));
    cluster.run_until(|event| *event == Event::ChangeEnded { version: 3 });
    assert!(records(&cluster, 1).is_empty());
    cluster.restart(0);
    assert_eq!(records(&cluster, 0).len() as u64, KEYS);
    assert_eq!(cluster.nodes[0].cell(&deleted), Some(record(1)));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn trees_built_under_writes_find_exactly_the_difference() {
    let mut cluster = Cluster::new(2);
    let values = AntiEntropy::setting_values(Some(AntiEntropy::DEFAULT));
    let enabled = cluster.nodes[0]
        .versioned_settings()
        .next((NodeId(0), 0), &values);
    let adopt = Message::Settings(SettingsMessage::Update(Box::new(enabled.unwrap())));
    cluster.handle(0, from(1, adopt.clone()));
    cluster.handle(1, from(0, adopt));
    cluster.store(1, key(KEYS), record(1));
    cluster.handle(0, Input::Timer(Timer(TimerId::AntiEntropy)));
    let has_ended = |event: &Event| matches!(event, Event::ExchangeEnded { .. });
    for number in 0..40 {
        cluster.store(0, key(number), record(2));
        cluster.store(1, key(number), record(2));
        cluster.step();
    }
    assert!(cluster.nodes[1].replica.is_building_tree(NodeId(0)));
    let Event::ExchangeEnded { end, stats, .. } = cluster.run_until(has_ended) else {
        unreachable!()
    };
    assert_eq!((end, stats.differing), (ExchangeEnd::Done, 1));
    assert_eq!(records(&cluster, 0), records(&cluster, 1));
}

/// The tombstone scan finds the first corrupt block, and the rewrite finds the second.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn corrupt_table_is_rewritten_and_resynced() {
    for crashes in [false, true] {
        let mut cluster = Cluster::new(2);
        let files = &mut cluster.disk(0).files;
        let mut names = files.list().unwrap().into_iter();
        let table = names.find(|name| name.ends_with(".table")).unwrap();
        for offset in [1_500_000, 2_500_000] {
            files.file_mut(&table).unwrap()[offset] ^= 1;
        }
        cluster.run_until(|event| matches!(event, Event::DataLost { .. }));
        for number in KEYS..KEYS + 10 {
            cluster.store(0, key(number), record(2));
            cluster.store(1, key(number), record(2));
            cluster.step();
        }
        assert!(cluster.nodes[0].storage().engine().is_salvaging());
        if crashes {
            cluster.restart(0);
        }
        cluster.run_until(|event| *event == Event::Resynced);
        while cluster.nodes[0].storage().is_recounting() {
            cluster.step();
        }
        assert_eq!(records(&cluster, 0), records(&cluster, 1));
        assert_eq!(cluster.nodes[0].storage().engine().scrub(), Ok(Vec::new()));
    }
}

#[test]
fn writes_share_the_work_when_no_timer_fires() {
    let settings = LsmSettings {
        memtable_bytes: 2 << 20,
        ..LsmSettings::DEFAULT
    };
    let mut lsm = Lsm::open(MeteredDisk::default(), settings).unwrap();
    let record = Siblings::preloaded(Value::new(&[1; 10_000]).unwrap());
    let mut urgency = None;
    for number in 0..1_000 {
        lsm.put(&key(number), &record).unwrap();
        assert!(lsm.disk_mut().bytes.take() <= CALL_BYTES_MAX);
        urgency = urgency.max(lsm.urgency());
    }
    assert!(urgency > Some(4));
    while lsm.work(1 << 16).unwrap() == Work::More {
        assert!(lsm.disk_mut().bytes.take() <= CALL_BYTES_MAX);
    }
    assert_eq!(
        (lsm.urgency(), lsm.tables(), lsm.stats().records),
        (None, 1, 1_000)
    );
    assert_eq!(
        lsm.disk_mut().list().unwrap().len(),
        5,
        "a manifest, a log, the counts, and a table with its key file"
    );
}
