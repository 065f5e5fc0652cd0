//! What moves the clock, and what a step back does.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, assert_fails, three};
use crate::Cluster;
use crate::cluster::clock::Clock;
use crate::kv::{Code, WriteOptions};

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

/// Moves the system's clock, as the cluster sees it, without telling the nodes.
#[cfg(any(feature = "js", not(target_arch = "wasm32")))]
fn idle_for(cluster: &mut Cluster, seconds: u32) {
    let Clock::System { lead } = &mut cluster.clock else {
        panic!("the cluster follows the system's clock");
    };
    *lead += seconds * SECOND;
}

#[cfg(any(feature = "js", not(target_arch = "wasm32")))]
#[test]
fn by_default_a_value_expires_between_calls() {
    let mut cluster = Cluster::builder().node("a").build().unwrap();
    let for_an_hour = WriteOptions::new().ttl(3600 * SECOND);
    cluster.put_with("session", "ada", for_an_hour).unwrap();
    cluster.advance(1800 * SECOND);
    #[cfg(feature = "serde")]
    {
        let (backup, mut other) = (cluster.export().unwrap(), cluster.clone());
        let replace = crate::cluster::ImportOptions::new().replace(true);
        other.import_with(&backup, replace).unwrap();
        assert_eq!(other.get("session"), Ok(Some("ada".into())));
        idle_for(&mut other, 1800);
        assert!(!other.export().unwrap().contains("session"));
        assert_eq!(other.import_with(&backup, replace).unwrap().expired, 1);
    }
    assert_eq!(cluster.list("").unwrap(), ["session"]);
    idle_for(&mut cluster, 1800);
    assert!(cluster.list("").unwrap().is_empty() && cluster.keys_on("a").unwrap().is_empty());
    assert_eq!(cluster.get("session"), Ok(None));

    let time = cluster.now();
    cluster.set_time(time);
    assert!(matches!(cluster.clock, Clock::Virtual));
}

#[test]
fn without_a_clock_a_lifetime_is_refused_until_a_time_is_given() {
    let mut cluster = three().build().unwrap();
    cluster.clock = Clock::Missing;
    cluster.put("key", "ada").unwrap();
    let deadline = cluster.now() + SECOND;
    let options = WriteOptions::new();
    for options in [options.clone().ttl(SECOND), options.expires_at(deadline)] {
        assert_fails(
            cluster.put_with("key", "ben", options),
            Code::Unsupported,
            "`set_time`",
        );
    }
    assert_fails(
        cluster.touch("key", SECOND),
        Code::Unsupported,
        "`set_time`",
    );
    cluster.set_time(deadline);
    assert_eq!(cluster.touch("key", SECOND), Ok(Some(deadline + SECOND)));
}
