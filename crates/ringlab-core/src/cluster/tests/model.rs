//! Compares a cluster with a map, while its nodes come, go, crash and restart.

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::Cluster;
use crate::kv::{Bytes, Code, Result};
use crate::property::holds;
use crate::ring::TokenRange;
use crate::ring::hash::Token;

const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const KEYS: u8 = 12;

#[derive(Clone, Debug)]
enum Step {
    Write(u8, Option<u8>),
    Add(&'static str),
    Remove(&'static str),
    Crash(&'static str),
    Restart(&'static str),
    Advance(u64),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let name = || prop::sample::select(&NAMES[..]);
    let write = (0..KEYS, prop::option::weighted(0.8, any::<u8>()));
    let step = prop_oneof![
        8 => write.prop_map(|(key, value)| Step::Write(key, value)),
        2 => name().prop_map(Step::Add),
        2 => name().prop_map(Step::Remove),
        2 => name().prop_map(Step::Crash),
        4 => name().prop_map(Step::Restart),
        1 => prop::sample::select(&[1, 30, 1_000_000][..]).prop_map(Step::Advance),
    ];
    prop::collection::vec(step, 0..50)
}

fn has_majority(cluster: &Cluster, key: u8) -> bool {
    let replicas = cluster.replicas([key]);
    let running = replicas.iter().filter(|name| cluster.is_running(name));
    // With fewer nodes than N, the quorums are those of N, capped at the number of nodes.
    running.count() >= replicas.len().min(2)
}

/// Checks that a change fails only for a reason that the caller can see.
fn check_change<T>(result: Result<T>, before: &Cluster) -> Result<(), TestCaseError> {
    let is_whole = before.ring().names().all(|name| before.is_running(name));
    match result.as_ref().map_err(|error| error.code()) {
        Ok(_) | Err(Code::NotFound | Code::Conflict) => {}
        Err(Code::ChangeBlocked) if !is_whole => {}
        Err(_) => prop_assert!(false, "{:?}", result.err()),
    }
    Ok(())
}

#[test]
#[ignore = "long campaign"]
fn a_key_is_available_and_current_whenever_a_majority_of_its_replicas_runs() {
    holds("cluster::tests::model", 40, steps(), |steps| {
        let builder = super::builder().nodes(NAMES[..4].iter().copied());
        let mut cluster = builder.virtual_nodes(4).build()?;
        let mut model = BTreeMap::new();
        for step in steps {
            let before = cluster.clone();
            match step {
                Step::Write(key, value) => {
                    let result = match value {
                        Some(value) => cluster.put([key], [value]),
                        None => cluster.delete([key]),
                    };
                    prop_assert_eq!(result.is_ok(), has_majority(&cluster, key), "{:?}", result);
                    if result.is_ok() {
                        model.insert(key, value.map(|value| Bytes::from(vec![value])));
                    }
                }
                Step::Add(name) => check_change(cluster.add(name), &before)?,
                Step::Remove(name) => check_change(cluster.remove(name), &before)?,
                Step::Crash(name) => check_change(cluster.crash(name), &before)?,
                Step::Restart(name) => check_change(cluster.restart(name), &before)?,
                Step::Advance(seconds) => cluster.advance(Duration::from_secs(seconds)),
            }
            if !matches!(step, Step::Advance(_)) {
                prop_assert_eq!(cluster.now(), before.now());
                let waited = cluster.driver.now() - before.driver.now();
                prop_assert!(waited < Duration::from_secs(60), "{:?}: {:?}", step, waited);
            }
            cluster.collect_in(TokenRange::whole(Token(0)));
            // Reads repair replicas, so they go to a copy.
            let mut copy = cluster.clone();
            for key in 0..KEYS {
                let expected = model.get(&key).cloned().flatten();
                let expected = has_majority(&copy, key).then_some(expected);
                let found = copy.get([key]);
                prop_assert_eq!(found.clone().ok(), expected, "{:?}: {:?}", step, found);
            }
        }
        Ok(())
    });
}
