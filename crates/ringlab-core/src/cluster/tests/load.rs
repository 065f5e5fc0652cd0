//! Records that are stored directly on their replicas, and the changes that a saved store takes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, assert_fails, assert_intact, filled, keys, three};
use crate::kv::{Code, WriteOptions};

#[test]
fn imported_keys_replace_the_old_on_their_replicas_and_survive_a_restart() {
    let builder = three().virtual_nodes(4).n(2);
    let backup = filled(builder.clone()).export().unwrap();
    for (name, value) in [("merge", "last-writer-wins"), ("memtable-bytes", "4 KiB")] {
        let mut cluster = builder.clone().setting(name, value).build().unwrap();
        cluster.put(&keys()[0], "old").unwrap();
        cluster.import(&backup).unwrap();
        cluster.restart_all(&["a", "b", "c"]).unwrap();
        assert_intact(&mut cluster);
    }
}

#[test]
fn a_loaded_record_ignores_limits_refuses_an_old_context_and_reports_its_expiry() {
    let mut before = three().build().unwrap();
    before.track_changes(true);
    let old = WriteOptions::new().context(before.put("cart", "").unwrap().context.unwrap());
    for (value, ttl) in [([1; 99], SECOND), ([2; 99], 2 * SECOND)] {
        before
            .put_with("cart", value, old.clone().ttl(ttl))
            .unwrap();
    }
    let (key, line) = before.take_changes().unwrap().remove(0);

    let limited = three()
        .setting("siblings-max", 1)
        .setting("value-bytes-max", "20 B");
    let mut cluster = limited.build().unwrap();
    cluster.reseed(1);
    cluster.track_changes(true);
    cluster.load_record(&key, &line.unwrap()).unwrap();
    assert_fails(
        cluster.delete_with("cart", old),
        Code::PreconditionFailed,
        "read the key again",
    );
    for values in [2, 1] {
        assert_eq!(cluster.read("cart").unwrap().values.len(), values);
        assert!(!cluster.has_changes());
        cluster.advance(SECOND);
        assert_eq!(cluster.take_changes().unwrap()[0].1.is_some(), values == 2);
    }
}
