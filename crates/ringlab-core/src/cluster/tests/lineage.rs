//! ETags and contexts in clones and after imports.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, three};
use crate::Cluster;
use crate::kv::{WriteOptions, Written};

#[track_caller]
fn assert_matches_nothing(cluster: &mut Cluster, foreign: &Written) {
    assert_ne!(cluster.read("key").unwrap().etag, foreign.etag);
    let stale = WriteOptions::new().context(foreign.context.clone().unwrap());
    cluster.delete_with("key", stale).unwrap();
    assert!(cluster.get("key").unwrap().is_some());
}

#[test]
fn the_writes_of_clones_are_distinct() {
    for case in ["plain", "restart", "hint"] {
        let builder = three().n(1).setting("strictness", "sloppy");
        let mut original = builder.build().unwrap();
        let owner = original.replicas("key")[0].to_owned();
        if case != "plain" {
            original.crash(&owner).unwrap();
            original.advance(60 * SECOND);
        }
        original.put("key", "ada").unwrap();
        let mut earlier = Vec::new();
        for mut cluster in [original.clone(), original.clone(), original] {
            cluster.put("other", "ada").unwrap();
            if case == "restart" {
                cluster.restart(&owner).unwrap();
                cluster.advance(60 * SECOND);
            }
            let written = cluster.put("key", "grace").unwrap();
            for foreign in &earlier {
                assert_matches_nothing(&mut cluster, foreign);
            }
            earlier.push(written);
        }
    }
}

#[test]
fn an_import_reuses_no_dot_and_is_deterministic() {
    let visits = || {
        let (mut backup, mut earlier) = (None::<String>, Vec::new());
        for visit in 0..6 {
            let mut cluster = three().build().unwrap();
            if let Some(backup) = &backup {
                cluster.import(backup).unwrap();
            }
            let written = cluster.put("key", [visit]).unwrap();
            for foreign in &earlier {
                assert_matches_nothing(&mut cluster, foreign);
            }
            earlier.push(written);
            backup = cluster.export().ok();
        }
        earlier
    };
    assert_eq!(visits(), visits());
}
