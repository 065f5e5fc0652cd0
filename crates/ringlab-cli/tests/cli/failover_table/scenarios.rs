//! Takes a gateway with the default settings through partitions, crashes and failovers on separate hosts.
//! No scenario may lose an acknowledged write, and those of routine work may fail no request.
//!
//! With `--nocapture`, each prints its longest stall.

use super::hosts::Hosts;
use crate::network::Network;
use crate::support::wait_until;

const AROUND_HOST_1: &[(u32, u32)] = &[(1, 2), (1, 3)];

#[derive(Clone, Copy)]
enum Setup {
    Sentinel { replicas: u32 },
    Cluster { replicas: u32 },
}

#[derive(PartialEq)]
enum Requests {
    AllSucceed,
    MayFail,
}

const SENTINEL: Setup = Setup::Sentinel { replicas: 2 };
const CLUSTER: Setup = Setup::Cluster { replicas: 1 };

fn check(setup: Setup, requests: Requests, fault: impl FnOnce(&mut Hosts<'_>)) {
    Network::run(|network| {
        let mut hosts = match setup {
            Setup::Sentinel { replicas } => Hosts::with_sentinel(network, replicas),
            Setup::Cluster { replicas } => Hosts::with_cluster(network, replicas),
        };
        fault(&mut hosts);
        let counts = hosts.finish();
        println!("{counts:?}");
        assert_eq!(counts.lost_writes, 0);
        if requests == Requests::AllSucceed {
            assert_eq!(counts.failed_writes + counts.failed_reads, 0);
        }
    });
}

fn begin_failover(hosts: &Hosts<'_>, options: &[&str]) {
    let command = ("SENTINEL", "FAILOVER", "main", options);
    wait_until("Sentinel begins the failover", || {
        hosts.sentinels[2].try_query::<()>(command).is_some()
    });
}

fn isolate_primary(hosts: &mut Hosts<'_>) {
    hosts.cut(AROUND_HOST_1, || {
        hosts.await_promotion();
        hosts.settle();
    });
    hosts.await_demotion();
}

/// Checks that writes go on without node 1 after `fault`, and that the status names it.
fn check_lost_replica(setup: Setup, fault: impl FnOnce(&mut Hosts<'_>)) {
    check(setup, Requests::AllSucceed, |hosts| {
        fault(hosts);
        hosts.settle();
        let status = hosts.gateway.ok(&["status"]);
        let warning = format!("do not wait for its replica {}", hosts.nodes[1].address());
        assert!(status.contains(&warning), "{status}");
        hosts.nodes[1].restart();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn sentinel_fails_over_with_two_replicas() {
    check(SENTINEL, Requests::MayFail, |hosts| {
        begin_failover(hosts, &[]);
        hosts.await_demotion();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn sentinel_fails_over_with_three_replicas() {
    check(
        Setup::Sentinel { replicas: 3 },
        Requests::MayFail,
        |hosts| {
            begin_failover(hosts, &[]);
            hosts.await_demotion();
        },
    );
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn sentinel_coordinates_a_failover() {
    check(SENTINEL, Requests::MayFail, |hosts| {
        begin_failover(hosts, &["COORDINATED"]);
        hosts.await_demotion();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_gateway_starts_while_sentinel_fails_over() {
    check(SENTINEL, Requests::MayFail, |hosts| {
        begin_failover(hosts, &[]);
        hosts.await_promotion();
        hosts.write_beside_first_node();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn the_primary_is_isolated() {
    check(SENTINEL, Requests::MayFail, isolate_primary);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn the_primary_is_isolated_with_one_of_two_replicas() {
    check(SENTINEL, Requests::AllSucceed, |hosts| {
        // This outlasts the 30 seconds after which the lone Sentinel wants to fail over.
        hosts.cut(&[(1, 3), (2, 3)], || (0..3).for_each(|_| hosts.settle()));
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn the_primary_reboots_after_a_failover_beside_a_new_gateway() {
    check(SENTINEL, Requests::MayFail, |hosts| {
        hosts.nodes[0].signal("KILL");
        hosts.await_promotion();
        hosts.settle();
        hosts.nodes[0].restart();
        hosts.write_beside_first_node();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn the_primary_is_killed_and_restarts_at_once() {
    check(SENTINEL, Requests::MayFail, |hosts| {
        hosts.nodes[0].restart()
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn one_of_two_replicas_stops() {
    check_lost_replica(SENTINEL, |hosts| hosts.nodes[1].signal("TERM"));
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn one_of_two_replicas_freezes() {
    check_lost_replica(SENTINEL, |hosts| hosts.nodes[1].signal("STOP"));
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn one_of_two_replicas_lags() {
    // It goes on reporting its offset, but applies no writes.
    check_lost_replica(SENTINEL, |hosts| {
        hosts.nodes[1].run(("CLIENT", "PAUSE", 600_000, "WRITE"));
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn one_of_two_replicas_never_finishes_its_sync() {
    check_lost_replica(SENTINEL, |hosts| {
        hosts.nodes[0].run(("CONFIG", "SET", "rdb-key-save-delay", 600_000_000));
        hosts.nodes[1].restart();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_only_replica_is_killed() {
    check_lost_replica(CLUSTER, |hosts| hosts.nodes[1].signal("KILL"));
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_only_replica_is_cut_off_from_its_primary_alone() {
    check(CLUSTER, Requests::AllSucceed, |hosts| {
        hosts.cut(&[(1, 2)], || (0..2).for_each(|_| hosts.settle()));
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_primary_is_isolated() {
    check(CLUSTER, Requests::MayFail, isolate_primary);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_primary_is_isolated_with_one_of_two_replicas() {
    let setup = Setup::Cluster { replicas: 2 };
    check(setup, Requests::MayFail, isolate_primary);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_primary_is_killed() {
    check(CLUSTER, Requests::MayFail, |hosts| {
        hosts.nodes[0].signal("KILL");
        hosts.await_promotion();
    });
}

fn check_cluster_failover(options: &[&str]) {
    check(CLUSTER, Requests::AllSucceed, |hosts| {
        hosts.nodes[1].run(("CLUSTER", "FAILOVER", options));
        hosts.await_demotion();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_cluster_fails_over() {
    check_cluster_failover(&[]);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_cluster_fails_over_by_force() {
    check_cluster_failover(&["FORCE"]);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask failovers`"]
fn a_clusters_replica_takes_over() {
    check_cluster_failover(&["TAKEOVER"]);
}
