//! What moves the clock, and what a step back does.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, three};
use crate::kv::WriteOptions;

#[test]
fn only_the_caller_uses_up_a_lifetime() {
    let builder = three().setting("merge", "last-writer-wins");
    let mut cluster = builder.virtual_nodes(4).build().unwrap();
    let start = cluster.now();
    let brief = WriteOptions::new().ttl(SECOND);
    cluster.put_with("before", "ada", brief.clone()).unwrap();
    cluster.crash_all(&["a", "b", "c"]).unwrap();
    cluster.restart("a").unwrap();
    cluster.restart_all(&["b", "c", "b"]).unwrap();
    cluster.add("d").unwrap();
    cluster.remove("a").unwrap();
    cluster.put_with("after", "ada", brief).unwrap();
    assert_eq!(cluster.now(), start);
    for key in ["before", "after"] {
        let found = cluster.read(key).unwrap();
        assert_eq!(found.values[0].expires_at, Some(start + SECOND));
    }
    cluster.advance(SECOND);
    assert_eq!(cluster.get("before"), Ok(None));
}

#[test]
fn a_step_back_revives_nothing_wherever_the_only_copy_is() {
    for place in ["running node", "crashed node", "hint"] {
        let builder = three().n(1).setting("strictness", "sloppy");
        let mut cluster = builder.virtual_nodes(4).build().unwrap();
        let owner = cluster.replicas("expired")[0].to_owned();
        if place == "hint" {
            cluster.crash(&owner).unwrap();
            cluster.advance(30 * SECOND);
        }
        let start = cluster.now();
        for (key, ttl) in [("expired", SECOND), ("live", 2 * SECOND)] {
            cluster
                .put_with(key, "ada", WriteOptions::new().ttl(ttl))
                .unwrap();
        }
        if place == "crashed node" {
            cluster.crash(&owner).unwrap();
        }
        cluster.advance(SECOND);
        cluster.set_time(start - 60 * SECOND);
        cluster.restart_all(&["a", "b", "c"]).unwrap();
        cluster.advance(60 * SECOND);
        assert_eq!(cluster.list("").unwrap(), ["live"], "{place}");
        cluster.advance(2 * SECOND);
        assert_eq!(cluster.get("live"), Ok(None), "{place}");
    }
}
