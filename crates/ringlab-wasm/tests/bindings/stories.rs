//! The store's main uses, on the core's `Cluster`.

use std::time::{Duration, UNIX_EPOCH};

use ringlab_core::Cluster;
use ringlab_core::kv::{Code, WriteOptions};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

fn three_nodes() -> Cluster {
    Cluster::builder().nodes(["a", "b", "c"]).build().unwrap()
}

#[test]
fn a_get_returns_the_latest_put_until_a_delete() {
    let mut cluster = three_nodes();
    cluster.put("cart", "tea").unwrap();
    cluster.put("cart", "milk").unwrap();
    assert_eq!(cluster.get("cart").unwrap(), Some("milk".into()));
    cluster.delete("cart").unwrap();
    assert_eq!(cluster.get("cart").unwrap(), None);
}

#[test]
fn a_join_moves_keys_only_to_the_new_node() {
    let mut cluster = three_nodes();
    let keys = Vec::from_iter((0..100).map(|id| format!("user:{id}")));
    for key in &keys {
        cluster.put(key, key.clone()).unwrap();
    }
    let moved = cluster.add("d").unwrap();

    let on_joiner = |key: &&String| cluster.ring().primary(key) == Some("d");
    assert!(moved.keys > 0);
    assert_eq!(moved.keys, keys.iter().filter(on_joiner).count() as u64);
    assert_eq!(moved.copies, cluster.keys_on("d").unwrap().len() as u64);
    assert!(cluster.last_moves().all(|copy| copy.to == Some("d")));
    for key in keys {
        assert_eq!(cluster.get(&key).unwrap(), Some(key.into()));
    }
}

#[test]
fn a_key_is_available_after_one_crash_but_not_after_two() {
    let mut cluster = three_nodes();
    cluster.crash("a").unwrap();
    cluster.put("cart", "tea").unwrap();
    cluster.crash("b").unwrap();
    let error = cluster.get("cart").unwrap_err();
    assert_eq!(error.code(), Code::QuorumUnreachable);
    cluster.restart("a").unwrap();
    assert_eq!(cluster.get("cart").unwrap(), Some("tea".into()));
}

#[test]
fn concurrent_writes_are_siblings_until_a_reader_merges_them() {
    let mut cluster = three_nodes();
    let after_read = WriteOptions::new().context(cluster.read("cart").unwrap().context);
    cluster.put_with("cart", "tea", after_read.clone()).unwrap();
    cluster.put_with("cart", "milk", after_read).unwrap();
    let siblings = cluster.read("cart").unwrap();
    assert_eq!(siblings.values.len(), 2);

    let merging = WriteOptions::new().context(siblings.context);
    cluster.put_with("cart", "both", merging).unwrap();
    assert_eq!(cluster.get("cart").unwrap(), Some("both".into()));
}

#[test]
fn a_value_expires_at_its_deadline() {
    let start = UNIX_EPOCH + Duration::from_secs(1_800_000_000);
    let builder = Cluster::builder().nodes(["a", "b", "c"]);
    let mut cluster = builder.start_time(start).build().unwrap();
    let for_a_minute = WriteOptions::new().ttl(Duration::from_secs(60));
    cluster.put_with("session", "ada", for_a_minute).unwrap();
    cluster.advance(Duration::from_secs(59));
    assert_eq!(cluster.get("session").unwrap(), Some("ada".into()));
    cluster.advance(Duration::from_secs(1));
    assert_eq!(cluster.get("session").unwrap(), None);
}
