//! Each test gives the replicas that are in sync at each second, and gets the number that writes wait
//! for. A write is acknowledged only where the second is no higher than the first.

use super::*;

/// Stands for a second in which the primary does not answer.
const SILENT: u32 = u32::MAX;

fn run(
    required: &mut RequiredReplicas,
    in_sync: &[u32],
    deployment: impl Fn(Instant, Instant) -> Deployment,
) -> Vec<u32> {
    let start = Instant::now();
    let step = |(second, &in_sync)| {
        let at = start + Duration::from_secs(second);
        match in_sync {
            SILENT => required.miss_observation(),
            _ => required.observe(Observation {
                at,
                in_sync,
                proven: in_sync,
                deployment: deployment(start, at),
            }),
        }
        required.get()
    };
    (0..).zip(in_sync).map(step).collect()
}

fn standalone(mut required: RequiredReplicas, in_sync: &[u32]) -> Vec<u32> {
    run(&mut required, in_sync, |_, _| Deployment::Standalone)
}

/// The primary hears from the others until the given second.
fn cluster(count: u32, heard_until: u64, needs_replica: bool, in_sync: &[u32]) -> Vec<u32> {
    run(&mut RequiredReplicas::new(count), in_sync, |start, at| {
        Deployment::Cluster {
            majority_seen_at: Some(at.min(start + Duration::from_secs(heard_until))),
            needs_replica,
        }
    })
}

const fn replicas(count: u32) -> RequiredReplicas {
    RequiredReplicas::new(count)
}

#[test]
fn a_sentinel_failover_takes_the_majority_before_the_delay_ends() {
    assert_eq!(standalone(replicas(2), &[1, 1, 0, 0, 0, 0, 0, 0]), [2; 8]);
    // Sentinel moves three replicas one at a time, so the last may stay for long.
    assert_eq!(standalone(replicas(3), &[2, 2, 1, 1, 1, 1, 1, 1]), [3; 8]);
}

#[test]
fn a_new_primary_needs_one_replica_and_then_each_that_follows_it() {
    let promoted = replicas(3).for_new_primary();
    assert_eq!(standalone(promoted, &[0, 0, 1, 1, 2]), [1, 1, 1, 1, 2]);
    assert_eq!(standalone(replicas(0).for_new_primary(), &[0, 0]), [0, 0]);
}

#[test]
fn a_gateway_that_starts_during_a_failover_acknowledges_nothing() {
    let starting = RequiredReplicas::expecting_unseen(1);
    assert_eq!(standalone(starting, &[1, 1, 0, 0, 0, 0, 0, 0]), [2; 8]);
}

#[test]
fn a_gateway_that_starts_at_any_other_time_waits_once() {
    let starting = RequiredReplicas::expecting_unseen;
    assert_eq!(standalone(starting(1), &[1; 6]), [2, 2, 2, 2, 1, 1]);
    // The replica that it has never seen does not count against the majority.
    assert_eq!(standalone(starting(2), &[1; 6]), [3, 3, 3, 3, 1, 1]);
}

#[test]
fn an_isolated_primary_acknowledges_nothing_for_any_time() {
    assert_eq!(standalone(replicas(2), &[0; 1000]), [2; 1000]);
    assert_eq!(standalone(replicas(1), &[0; 1000]), [1; 1000]);
}

#[test]
fn a_primary_that_reboots_after_a_failover_acknowledges_nothing() {
    let rebooted = replicas(2).for_new_primary();
    assert_eq!(standalone(rebooted, &[0; 60]), [1; 60]);
}

#[test]
fn a_primary_that_restarts_at_once_writes_as_soon_as_a_replica_returns() {
    let restarted = replicas(2).for_new_primary();
    assert_eq!(standalone(restarted, &[0, 1, 2]), [1, 1, 2]);
}

/// To the primary, it is all the same whether the replica has stopped, frozen, fallen behind, or is on
/// the other side of a partition.
#[test]
fn writes_go_on_without_one_of_two_replicas_until_it_returns() {
    let required = standalone(replicas(2), &[1, 1, 1, 1, 1, 1, 2]);
    assert_eq!(required, [2, 2, 2, 2, 1, 1, 2]);
}

#[test]
fn a_replica_that_never_finishes_its_sync_is_never_awaited() {
    let (mut required, at) = (replicas(0), Instant::now());
    required.observe(Observation {
        at,
        in_sync: 1,
        proven: 0,
        deployment: Deployment::Standalone,
    });
    assert_eq!(required.get(), 0);
}

#[test]
fn the_timer_restarts_when_the_replica_returns() {
    let required = standalone(replicas(2), &[1, 1, 1, 2, 1, 1, 1, 1, 1]);
    assert_eq!(required, [2, 2, 2, 2, 2, 2, 2, 2, 1]);
}

#[test]
fn the_timer_pauses_without_a_majority_or_an_answer() {
    for gap in [0, SILENT] {
        let required = standalone(replicas(2), &[1, 1, 1, gap, gap, gap, 1, 1, 1]);
        assert_eq!(required, [2, 2, 2, 2, 2, 2, 2, 2, 1]);
    }
}

#[test]
fn one_late_report_drops_no_healthy_replica() {
    let required = standalone(replicas(4), &[3, 3, 3, 3, 2]);
    assert_eq!(required, [4, 4, 4, 4, 3]);
}

#[test]
fn a_clusters_primary_goes_on_without_its_only_replica() {
    assert_eq!(cluster(1, 60, false, &[0; 6]), [1, 1, 1, 1, 0, 0]);
}

#[test]
fn a_clusters_primary_with_a_minimum_never_writes_alone() {
    assert_eq!(cluster(1, 60, true, &[0; 20]), [1; 20]);
    assert_eq!(cluster(2, 60, true, &[1; 6]), [2, 2, 2, 2, 1, 1]);
}

#[test]
fn a_clusters_isolated_primary_acknowledges_nothing() {
    assert_eq!(cluster(1, 0, false, &[0; 60]), [1; 60]);
    assert_eq!(cluster(2, 0, false, &[1; 60]), [2; 60]);
}

/// After `CLUSTER FAILOVER` the former primary follows at once. One that was killed does not.
#[test]
fn a_clusters_new_primary_waits_for_the_former_one_only_briefly() {
    let promoted = replicas(1).for_new_primary().get();
    assert_eq!(cluster(promoted, 60, false, &[0, 1, 1]), [1; 3]);
    assert_eq!(cluster(promoted, 60, false, &[0; 5]), [1, 1, 1, 1, 0]);
}
