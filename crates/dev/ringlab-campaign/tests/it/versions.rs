//! Tests of concurrent writes with last-writer-wins, truncated contexts and sibling limits.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::protocol::Options;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Merge, Setting};
use ringlab_core::store::{Event, Outcome, Refusal, Request};

use crate::harness::{Invariant, Setup, TestCluster, assert_caught, for_each_seed, key, value};

const SEEDS: u64 = 8;

/// Runs a workload whose writes request last-writer-wins.
fn last_writer_wins(seed: u64, is_counted: bool) -> TestCluster {
    let mut setup = Setup::new(seed, 5);
    setup.loss = if seed.is_multiple_of(2) { 0 } else { 6 };
    let mut cluster = TestCluster::new(setup);
    if is_counted {
        cluster.checks.allow_settings(&[(Setting::Merge, 1)]);
    }
    cluster.filter.write_options.set(Options {
        merge: Some(Merge::LastWriterWins),
        ..Options::default()
    });
    cluster.run_requests(600);
    cluster.check_final_state();
    cluster
}

fn dropped(cluster: &TestCluster) -> usize {
    let dropped = cluster.events.iter().map(|(_, event)| match event {
        Event::Dropped { versions, .. } => versions.len(),
        _ => 0,
    });
    dropped.sum()
}

#[test]
#[ignore = "long campaign"]
fn last_writer_wins_reports_every_dropped_write() {
    for_each_seed(SEEDS, |seed| {
        let cluster = last_writer_wins(seed, true);
        assert!(dropped(&cluster) > 0, "no writes conflicted");
        cluster
    });
    // Ignoring the reports must make the dropped writes look lost.
    assert_caught(Invariant::NoLostUpdate, SEEDS, |seed| {
        last_writer_wins(seed, false)
    });
}

#[test]
#[ignore = "long campaign"]
fn changing_context_limit_loses_no_writes() {
    for_each_seed(SEEDS, |seed| {
        let mut setup = Setup::new(seed, 6);
        setup.loss = if seed.is_multiple_of(2) { 0 } else { 6 };
        let mut cluster = TestCluster::new(setup);
        for pairs in [2, 50, 3, 2] {
            cluster.request_settings(NodeId(0), &[(Setting::ClockPairs, pairs)]);
            cluster.run_requests(150);
        }
        cluster.check_final_state();
        cluster
    });
}

#[test]
fn sibling_limit_rejects_concurrent_write() {
    let mut cluster = TestCluster::new(Setup::new(4, 5));
    cluster.request_settings(NodeId(1), &[(Setting::SiblingsMax, 1)]);
    cluster.run_until_idle();
    cluster.checks.allow_refusals = true;
    for client in 0..2 {
        cluster.submit(client, Request::get(key(3)));
    }
    cluster.run_until_idle();
    // Both clients have read the preloaded value, so the second write would add a sibling.
    let mut put = |client: usize| {
        let put = cluster.submit(client, Request::put(key(3), value(client as u64)));
        cluster.run_until_idle();
        cluster.outcomes[&put].clone()
    };
    assert!(matches!(put(0), Outcome::Stored(_)));
    let refusal = Refusal::TooManySiblings {
        siblings: 2,
        limit: 1,
    };
    assert_eq!(put(1), Outcome::Refused(refusal));
    // A client that reads first can still write.
    let read = cluster.submit(2, Request::get(key(3)));
    cluster.run_until_idle();
    assert!(
        matches!(&cluster.outcomes[&read], Outcome::Values(answer) if answer.siblings.versions().len() == 1)
    );
    let put = cluster.submit(2, Request::put(key(3), value(9)));
    cluster.run_until_idle();
    assert!(matches!(cluster.outcomes[&put], Outcome::Stored(_)));
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}
