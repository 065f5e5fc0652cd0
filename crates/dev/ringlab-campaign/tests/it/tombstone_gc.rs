//! Tests that tombstones are purged exactly when no node holds another version of their key.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{AntiEntropy, Strictness};
use ringlab_core::store::{Event, Outcome, Request};

use crate::harness::{
    Bug, CLIENTS, InjectedBug, Node, PRELOADED, Setup, TestCluster, for_each_seed, key, value,
};

/// Much longer than a request, but short enough to simulate.
const GRACE: Duration = Duration::from_secs(20);
/// Just below the grace period.
const HINT_LIFETIME: Duration = Duration::from_millis(19_900);
/// The grace period plus enough GC rounds to visit every record.
const PURGE_TIME: Duration = Duration::from_secs(60);
const REQUEST_TIME: Duration = Duration::from_secs(5);
/// Long enough for failure detection to converge.
const DETECTION_TIME: Duration = Duration::from_secs(12);

fn setup(seed: u64) -> Setup {
    Setup {
        tombstone_grace: GRACE,
        hint_lifetime: HINT_LIFETIME,
        ..Setup::new(seed, 6)
    }
}

/// Returns a key outside the preloaded dataset.
fn new_key() -> Key {
    key(PRELOADED + 5)
}

fn execute(cluster: &mut TestCluster, request: Request) -> Outcome {
    let number = cluster.submit(0, request);
    cluster.run_for(REQUEST_TIME);
    cluster.outcomes[&number].clone()
}

fn put_and_delete(cluster: &mut TestCluster, key: &Key) {
    execute(cluster, Request::put(key.clone(), value(1)));
    let deleted = execute(cluster, Request::delete(key.clone()));
    assert!(matches!(deleted, Outcome::Stored(_)), "{deleted:?}");
}

/// Counts the nodes that hold a value or tombstone for `key`.
fn nodes_with_record(cluster: &TestCluster, key: &Key) -> usize {
    let has = |node: &&Node| !node.cell(key).unwrap().is_empty();
    cluster.nodes().filter(has).count()
}

fn values(cluster: &TestCluster, key: &Key) -> usize {
    let has = |node: &&Node| node.cell(key).unwrap().values().next().is_some();
    cluster.nodes().filter(has).count()
}

fn repair(cluster: &mut TestCluster) {
    let every_second = AntiEntropy::new(Duration::from_secs(1), 64).unwrap();
    cluster.repair(every_second, 30);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn purged_key_can_be_rewritten() {
    for_each_seed(10, |seed| {
        let mut cluster = TestCluster::new(setup(seed));
        let key = new_key();
        put_and_delete(&mut cluster, &key);
        assert_eq!(nodes_with_record(&cluster, &key), 3);
        cluster.run_for(PURGE_TIME);
        assert_eq!(nodes_with_record(&cluster, &key), 0);
        let began =
            |(_, event): &(NodeId, Event)| matches!(event, Event::TombstoneCheckBegan { .. });
        assert!(cluster.events.iter().any(began));

        execute(&mut cluster, Request::put(key.clone(), value(2)));
        assert_eq!(values(&cluster, &key), 3);
        let record = cluster.node(cluster.owners(&key)[0]).cell(&key).unwrap();
        assert_eq!(
            record.versions().len(),
            1,
            "the purged tombstone is not a sibling"
        );
        cluster
    });
}

#[test]
fn keeps_tombstone_over_preloaded_row() {
    let mut cluster = TestCluster::new(setup(1));
    let loaded = key(41);
    let deleted = execute(&mut cluster, Request::delete(loaded.clone()));
    assert!(matches!(deleted, Outcome::Stored(_)), "{deleted:?}");
    cluster.run_for(PURGE_TIME);
    assert_eq!(
        (
            nodes_with_record(&cluster, &loaded),
            values(&cluster, &loaded)
        ),
        (3, 0)
    );
}

/// Deletes a key while one replica, which keeps the value, is isolated.
fn with_isolated_replica(bug: Bug) -> (TestCluster, Key) {
    let mut setup = setup(3);
    setup.bug = bug;
    let mut cluster = TestCluster::new(setup);
    let key = new_key();
    execute(&mut cluster, Request::put(key.clone(), value(1)));
    let isolated = cluster.owners(&key)[2];
    cluster.isolate(&[isolated]);
    let deleted = execute(&mut cluster, Request::delete(key.clone()));
    assert!(matches!(deleted, Outcome::Stored(_)), "{deleted:?}");
    cluster.run_for(PURGE_TIME);
    (cluster, key)
}

#[test]
fn waits_for_unreachable_replica() {
    let (mut cluster, key) = with_isolated_replica(Bug::None);
    assert_eq!(
        nodes_with_record(&cluster, &key),
        3,
        "two tombstones, one value"
    );
    cluster.heal();
    cluster.run_for(PURGE_TIME);
    assert_eq!(
        nodes_with_record(&cluster, &key),
        3,
        "one replica still has the value"
    );
    repair(&mut cluster);
    assert_eq!(values(&cluster, &key), 0, "a deletion is not undone");
    cluster.run_for(PURGE_TIME);
    assert_eq!(nodes_with_record(&cluster, &key), 0);
}

#[test]
fn catches_purge_despite_stale_replica() {
    let mut buggy = setup(3);
    buggy.bug = Bug::Campaign(InjectedBug::NothingElseSaid);
    let mut cluster = TestCluster::new(buggy);
    let key = new_key();
    execute(&mut cluster, Request::put(key.clone(), value(1)));
    let behind = cluster.owners(&key)[2];
    cluster.isolate(&[behind]);
    execute(&mut cluster, Request::delete(key.clone()));
    cluster.heal();
    cluster.run_for(PURGE_TIME);
    repair(&mut cluster);
    assert!(
        values(&cluster, &key) > 0,
        "the bug should resurrect the value"
    );
}

/// Returns a cluster with sloppy quorums in which hints cannot be delivered.
fn with_hints(seed: u64) -> TestCluster {
    let cluster = TestCluster::new(Setup {
        strictness: Strictness::Sloppy,
        ..setup(seed)
    });
    cluster.filter.drop_hints.set(true);
    cluster
}

fn hints(cluster: &TestCluster) -> usize {
    cluster.nodes().map(Node::hints).sum()
}

#[test]
fn waits_for_pending_hint() {
    let mut cluster = with_hints(4);
    let key = new_key();
    put_and_delete(&mut cluster, &key);
    let owners = cluster.owners(&key);
    cluster.isolate(&owners);
    cluster.run_for(DETECTION_TIME);
    let stored = cluster.submit(1, Request::put(key.clone(), value(2)));
    cluster.run_for(REQUEST_TIME);
    let outcome = &cluster.outcomes[&stored];
    assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
    assert!(hints(&cluster) > 0);
    cluster.heal();
    // The tombstones are past their grace period, but the hints have not expired.
    cluster.run_for(GRACE / 2);
    assert_eq!(
        (nodes_with_record(&cluster, &key), values(&cluster, &key)),
        (3, 0)
    );
    assert!(hints(&cluster) > 0, "fallbacks still keep a value");
    cluster.filter.drop_hints.set(false);
    cluster.run_for(REQUEST_TIME);
    assert_eq!((hints(&cluster), values(&cluster, &key)), (0, 3));
}

#[test]
fn hint_expires_before_purge() {
    let mut cluster = with_hints(4);
    let key = new_key();
    let isolated = cluster.owners(&key)[1];
    cluster.isolate(&[isolated]);
    execute(&mut cluster, Request::put(key.clone(), value(1)));
    assert!(hints(&cluster) > 0);
    cluster.heal();
    execute(&mut cluster, Request::delete(key.clone()));
    cluster.run_for(GRACE);
    assert_eq!(hints(&cluster), 0);
    let expired = |(_, event): &(NodeId, Event)| matches!(event, Event::HintsExpired { .. });
    assert!(cluster.events.iter().any(expired), "expiry is reported");
    cluster.run_for(PURGE_TIME);
    cluster.filter.drop_hints.set(false);
    cluster.run_for(PURGE_TIME);
    assert_eq!(
        nodes_with_record(&cluster, &key),
        0,
        "the key stays deleted"
    );
}

/// Crashes a hint holder before the key is deleted, and restarts it after the grace period.
fn with_late_holder(bug: Bug) -> (TestCluster, Key) {
    let mut cluster = TestCluster::new(Setup {
        strictness: Strictness::Sloppy,
        bug,
        ..setup(4)
    });
    let key = new_key();
    let isolated = cluster.owners(&key)[1];
    cluster.isolate(&[isolated]);
    execute(&mut cluster, Request::put(key.clone(), value(1)));
    let holder = cluster.nodes().find(|node| node.hints() > 0).unwrap();
    let holder = holder.id();
    cluster.crash(holder);
    cluster.heal();
    cluster.run_for(DETECTION_TIME);
    // Retry, because the client may pick the crashed holder as its coordinator.
    let mut tries = (0..CLIENTS).map(|_| execute(&mut cluster, Request::delete(key.clone())));
    assert!(tries.any(|outcome| matches!(outcome, Outcome::Stored(_))));
    cluster.run_for(PURGE_TIME);
    cluster.restart(holder);
    assert!(
        hints(&cluster) > 0,
        "the hint outlives its lifetime on disk"
    );
    cluster.run_for(DETECTION_TIME);
    (cluster, key)
}

#[test]
fn late_hint_does_not_resurrect_value() {
    let (cluster, key) = with_late_holder(Bug::None);
    assert_eq!((hints(&cluster), values(&cluster, &key)), (0, 0));
}

#[test]
fn catches_purge_despite_offline_hint() {
    let (cluster, key) = with_late_holder(Bug::Campaign(InjectedBug::NothingElseSaid));
    assert!(
        values(&cluster, &key) > 0,
        "the bug should resurrect the value"
    );
}
