//! Tests that the checks catch bugs injected during a membership change.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{
    Bug, Check, FIRST_JOINER, InjectedBug, Invariant, Setup, TestCluster, assert_caught,
    for_each_seed,
};

const SEEDS: u64 = 30;

/// Runs a buggy cluster under load while three nodes join and one leaves.
fn run_with_bug(bug: Bug, seed: u64) -> TestCluster {
    let mut setup = Setup::new(seed, FIRST_JOINER as usize);
    setup.bug = bug;
    setup.loss = if seed.is_multiple_of(2) { 0 } else { 4 };
    let mut cluster = TestCluster::new(setup);
    let change = MembershipChange {
        add: cluster.new_nodes(&[1_000; 3]),
        remove: vec![NodeId(3)],
        ..MembershipChange::default()
    };
    for _ in 0..40 {
        cluster.submit_random();
    }
    cluster.request_change(NodeId(0), change);
    cluster.run_requests(300);
    cluster.check_final_state();
    cluster
}

fn catches(bug: Bug, check: impl Into<Check>) {
    assert_caught(check, SEEDS, |seed| run_with_bug(bug, seed));
}

#[test]
#[ignore = "nightly: long campaign"]
fn correct_cluster_passes() {
    for_each_seed(SEEDS / 3, |seed| run_with_bug(Bug::None, seed));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_lying_disk() {
    catches(Bug::DiskLies, Invariant::AcknowledgedIsStored);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_skipped_transfer() {
    catches(Bug::NothingCopied, Check::QuorumsCoverWrites);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_unstored_batch() {
    catches(
        Bug::Campaign(InjectedBug::BatchNotStored),
        Check::QuorumsCoverWrites,
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_writes_to_old_owners_only() {
    catches(Bug::OldOwnersOnly, Check::QuorumsCoverWrites);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_transfer_from_wrong_owner() {
    catches(Bug::WrongPairs, Check::QuorumsCoverWrites);
}

#[test]
#[ignore = "nightly: long campaign"]
fn catches_missing_barrier() {
    catches(Bug::NoBarrier, Invariant::NoLostUpdate);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_stage_change_within_request() {
    catches(Bug::StageMoves, Check::OneStagePerRequest);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_deletion_before_retirement() {
    catches(Bug::NoRetirement, Check::DeletedLast);
}

#[test]
fn catches_replication_without_siblings() {
    catches(
        Bug::Campaign(InjectedBug::VersionAlone),
        Invariant::NoLostUpdate,
    );
}
