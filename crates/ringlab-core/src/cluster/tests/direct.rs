//! The direct path does exactly what messages would have done.

use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::programs::{Program, SETTINGS, programs};
use super::{SECOND, filled, keys, three};
use crate::cluster::driver::Tampering;
use crate::kv::{Condition, ReadOptions, WriteOptions};
use crate::property::{holds, is_broken};
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::store::model::settings::Setting;
use crate::{Cluster, ClusterBuilder};

/// Returns everything that each node holds, whether it is running or not.
fn contents(cluster: &Cluster) -> String {
    let nodes = cluster.all_nodes().map(|node| {
        let hinted = |(key, intended)| (key, intended, node.hinted_versions(key));
        let hints = Vec::from_iter(node.hinted_keys().map(hinted));
        (node.id(), node.storage().try_records(), hints, node.load())
    });
    format!("{:?}", Vec::from_iter(nodes))
}

/// Runs a program with and without the direct path, and compares the clusters after each call.
fn compare(program: &Program, bug: Option<Tampering>) -> Result<(), TestCaseError> {
    let (mut direct, mut messages) = (program.start(), program.start());
    direct.cluster.driver.tampering = bug;
    messages.cluster.driver.tampering = Some(Tampering::Off);
    for (index, call) in program.calls.iter().enumerate() {
        prop_assert_eq!(direct.call(call), messages.call(call), "call {}", index);
        let (direct, messages) = (&direct.cluster, &messages.cluster);
        prop_assert_eq!(direct.last_route(), messages.last_route(), "call {}", index);
        prop_assert_eq!(contents(direct), contents(messages), "call {}", index);
        prop_assert_eq!(direct.driver.now(), messages.driver.now(), "call {}", index);
        prop_assert!(
            !direct.replicas_agree || direct.compare_replicas(),
            "call {}",
            index
        );
    }
    Ok(())
}

#[test]
fn a_few_programs_give_the_same_answers_routes_and_records() {
    holds("cluster::tests::direct", 8, programs(), |program| {
        compare(&program, None)
    });
}

#[test]
#[ignore = "long campaign"]
fn many_programs_give_the_same_answers_routes_and_records() {
    holds("cluster::tests::direct", 1_000, programs(), |program| {
        compare(&program, None)
    });
}

#[test]
#[ignore = "slow"]
fn the_comparison_catches_injected_bugs() {
    for bug in [
        Tampering::TrustsCoordinator,
        Tampering::SkipsReplica(NodeId(2)),
    ] {
        let programs = programs().no_shrink();
        let is_caught = is_broken(1_000, programs, |program| compare(&program, Some(bug)));
        assert!(is_caught, "{bug:?}");
    }
}

#[test]
fn the_programs_vary_every_setting() {
    let varied = SETTINGS.iter().map(|&(name, _)| name);
    let varied = Vec::from_iter(["n", "r", "w"].into_iter().chain(varied));
    assert_eq!(varied, Setting::ALL.map(Setting::name));
}

/// Fails if a usual request sends any message.
#[track_caller]
fn assert_direct(cluster: &mut Cluster) {
    cluster.driver.steps_left = 0;
    for key in keys().iter().step_by(10) {
        let read = cluster.read_with(key, ReadOptions::new().r(3)).unwrap();
        let with_context = WriteOptions::new().context(read.context).w(3);
        cluster.put_with(key, "1", with_context).unwrap();
        cluster.delete(key).unwrap();
        let if_absent = WriteOptions::new().condition(Condition::Absent);
        cluster.put_with(key, "2", if_absent).unwrap();
        cluster.put(key, key).unwrap();
    }
    cluster.driver.steps_left = u64::MAX;
    assert!(cluster.replicas_agree);
}

#[test]
fn requests_are_direct_again_after_a_restart_a_join_and_a_removal() {
    let mut cluster = filled(three().node("d").virtual_nodes(8));
    assert_direct(&mut cluster);
    cluster.crash("a").unwrap();
    keys()
        .iter()
        .for_each(|key| drop(cluster.put(key, "missed").unwrap()));
    cluster.restart("a").unwrap();
    assert_direct(&mut cluster);
    cluster.add("e").unwrap();
    assert_direct(&mut cluster.clone());
    cluster.crash("b").unwrap();
    cluster.remove("b").unwrap();
    assert_direct(&mut cluster);
}

#[test]
fn hints_that_their_replica_has_outrun_do_not_keep_anti_entropy_on() {
    let mut cluster = three()
        .node("d")
        .setting("strictness", "sloppy")
        .build()
        .unwrap();
    let replica = cluster.replicas("k")[1].to_owned();
    cluster.crash(&replica).unwrap();
    cluster.put("k", "1").unwrap();
    assert!(cluster.all_nodes().any(|node| node.hints() > 0));
    assert!(!cluster.replicas_agree);
    cluster.restart(&replica).unwrap();
    assert!(cluster.replicas_agree);
}

/// Returns a cluster in which a replica of `k` has crashed, and whose hints are slow to arrive.
fn with_slow_hints(builder: ClusterBuilder) -> (Cluster, String) {
    let builder = builder.node("d").setting("strictness", "sloppy");
    let mut cluster = builder.setting("hint-interval", "1 min").build().unwrap();
    let replica = cluster.replicas("k")[1].to_owned();
    cluster.put("k", "1").unwrap();
    cluster.crash(&replica).unwrap();
    (cluster, replica)
}

#[test]
fn a_late_hint_brings_back_no_purged_tombstone() {
    let (mut cluster, replica) = with_slow_hints(three());
    cluster.delete("k").unwrap();
    cluster.restart(&replica).unwrap();
    cluster.collect_in(TokenRange::whole(Token(0)));
    cluster.driver.run_for(120 * SECOND);
    assert!(cluster.replicas_agree && cluster.compare_replicas());
    cluster.put("k", "2").unwrap();
}

#[test]
fn a_full_context_still_covers_the_value_of_a_replica_that_has_missed_a_restart() {
    let mut cluster = three().setting("hints-max", 0).build().unwrap();
    let replicas = Vec::from_iter(cluster.replicas("k").into_iter().map(str::to_owned));
    let restart_and_put = |cluster: &mut Cluster, node: &str| {
        cluster.restart(node).unwrap();
        for value in ["1", "2"] {
            cluster.put("k", value).unwrap();
        }
    };
    for _ in 0..60 {
        restart_and_put(&mut cluster, &replicas[0]);
    }
    cluster.crash(&replicas[2]).unwrap();
    for _ in 0..24 {
        restart_and_put(&mut cluster, &replicas[0]);
    }
    cluster.delete("k").unwrap();
    cluster.restart(&replicas[2]).unwrap();
    cluster.crash(&replicas[1]).unwrap();
    assert_eq!(cluster.get("k").unwrap(), None);
}

#[test]
fn a_late_hint_brings_back_no_value_that_a_truncated_context_has_forgotten() {
    let (mut cluster, replica) = with_slow_hints(three().setting("clock-pairs", 2));
    cluster.put("k", "2").unwrap();
    cluster.restart(&replica).unwrap();
    // Each restart gives the coordinator a new actor, and so the context a further entry.
    let coordinator = cluster.replicas("k")[0].to_owned();
    for value in ["3", "4", "5"] {
        cluster.restart(&coordinator).unwrap();
        cluster.put("k", value).unwrap();
    }
    cluster.driver.run_for(120 * SECOND);
    assert!(cluster.replicas_agree && cluster.compare_replicas());
}
