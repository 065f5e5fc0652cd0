//! When deleted and expired keys are purged.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, three};
use crate::Cluster;
use crate::kv::WriteOptions;
use crate::store::model::pair::Key;

/// Counts the nodes that store anything under `key`.
fn records(cluster: &Cluster, key: &str) -> usize {
    let key = Key::new(key.as_bytes()).unwrap();
    let stored = cluster
        .all_nodes()
        .flat_map(|node| node.storage().try_get(&key));
    stored.filter(|record| !record.is_empty()).count()
}

#[test]
fn a_tombstone_stays_only_while_a_crashed_node_has_the_value() {
    let mut cluster = three().build().unwrap();
    cluster.put("deleted", "ada").unwrap();
    let brief = WriteOptions::new().ttl(SECOND);
    cluster.put_with("expired", "ada", brief).unwrap();
    cluster.crash("a").unwrap();
    cluster.put("unseen", "ada").unwrap();
    cluster.delete("unseen").unwrap();
    cluster.delete("deleted").unwrap();
    cluster.advance(60 * SECOND);
    let counts = ["deleted", "expired", "unseen"].map(|key| records(&cluster, key));
    assert_eq!(counts, [3, 0, 0]);
    cluster.set_time(cluster.now() - 60 * SECOND);
    cluster.restart("a").unwrap();
    cluster.advance(60 * SECOND);
    let counts = ["deleted", "expired", "unseen"].map(|key| records(&cluster, key));
    assert_eq!(counts, [0; 3]);
}

#[test]
fn a_hint_on_a_crashed_node_revives_nothing() {
    let builder = three().n(2).w(2).setting("strictness", "sloppy");
    let mut cluster = builder.build().unwrap();
    let owner = cluster.replicas("key")[0].to_owned();
    cluster.crash(&owner).unwrap();
    cluster.advance(60 * SECOND);
    cluster.put("key", "ada").unwrap();
    let fallback = cluster.last_route().unwrap().fallbacks[0].clone();
    cluster.crash(&fallback).unwrap();
    cluster.restart(&owner).unwrap();
    cluster.delete("key").unwrap();
    cluster.advance(60 * SECOND);
    assert_eq!(records(&cluster, "key"), 2);
    cluster.restart(&fallback).unwrap();
    (0..2).for_each(|_| cluster.advance(60 * SECOND));
    assert_eq!(records(&cluster, "key"), 0);
}

#[test]
fn hinted_writes_take_no_time_and_expired_hints_keep_no_tombstone() {
    let builder = three().n(2).w(2).setting("strictness", "sloppy");
    let mut cluster = builder.build().unwrap();
    let owner = cluster.replicas("key")[0].to_owned();
    cluster.put("key", "ada").unwrap();
    cluster.delete("key").unwrap();
    cluster.crash(&owner).unwrap();
    cluster.advance(60 * SECOND);
    let (start, brief) = (cluster.driver.now(), WriteOptions::new().ttl(SECOND));
    cluster.put_with("key", "grace", brief).unwrap();
    assert_eq!(cluster.driver.now(), start);
    cluster.advance(60 * SECOND);
    assert_eq!(records(&cluster, "key"), 0);
    cluster.set_time(cluster.now() - 60 * SECOND);
    cluster.restart(&owner).unwrap();
    assert_eq!(cluster.get("key"), Ok(None));
}
