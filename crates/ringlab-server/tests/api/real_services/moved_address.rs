//! A gateway that stays with its servers while its address leads elsewhere.

use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::{Duration, Instant};

use ringlab_testkit::{Cluster, Node, free_port};
use serde_json::json;

use super::relay::Relay;
use super::{primary_and_replica, put_if, with_replica};
use crate::harness::TestServer;
use crate::schema::described_status;

const ADVICE: &str = "restart this gateway";
/// Longer than the gateway's timeout for a read, and than its interval between checks of the address.
const STALL: Duration = Duration::from_secs(5);

fn warns(server: &TestServer) -> bool {
    server.status()["warnings"].to_string().contains(ADVICE)
}

#[track_caller]
fn await_warnings(server: &TestServer, count: usize) {
    server.wait_for(|| warns(server) == (count > 0));
    let metrics = server.call("GET /metrics").text();
    let line = format!("\nringlab_warnings {count}\n");
    assert!(metrics.contains(&line), "{metrics}");
}

#[track_caller]
fn assert_never_warns(server: &TestServer) {
    let started = Instant::now();
    while started.elapsed() < STALL {
        assert!(!warns(server));
        thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[ignore = "needs other servers"]
fn the_status_the_metric_and_refused_writes_say_that_the_address_has_moved() {
    let (former, restored) = (Node::start(&[]), Node::start(&[]));
    let (relay, mut server) = Relay::start(&former);
    server.put("a", "1").assert(204);
    await_warnings(&server, 0);
    relay.target.store(restored.port, SeqCst);
    await_warnings(&server, 1);
    assert!(described_status(&server)["warnings"].is_array());
    server.call("GET /readyz").assert(200);

    let unmet = put_if(&server, "a", "If-None-Match: *", "2");
    assert!(!unmet.assert(412).text().contains(ADVICE));
    former.run(("CONFIG", "SET", "min-replicas-to-write", 1));
    let update = json!({"key": "a", "ttl": 60});
    for response in [
        server.put("a", "2"),
        server.put("a?w=2", "2"),
        server.call("DELETE /v1/keys/a"),
        server.post("/v1/increment", &update),
        server.post("/v1/touch", &update),
    ] {
        let message = response.assert(503).text();
        assert!(message.contains(ADVICE), "{message}");
    }

    server.stop();
    server.start();
    server.put("a", "3").assert(204);
    assert_eq!(restored.query::<String>(("GET", "a")), "3");
    await_warnings(&server, 0);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn the_warning_clears_when_the_address_returns_or_the_gateway_moves() {
    let ((primary, replica), other) = (primary_and_replica(), Node::start(&[]));
    let (relay, server) = Relay::start(&primary);
    relay.target.store(replica.port, SeqCst);
    await_warnings(&server, 1);
    relay.target.store(primary.port, SeqCst);
    await_warnings(&server, 0);

    relay.target.store(other.port, SeqCst);
    await_warnings(&server, 1);
    drop(primary);
    server.get("a").assert(404);
    assert!(!warns(&server));
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_failover_behind_a_proxy_that_lags_leaves_no_warning() {
    let (old, new) = primary_and_replica();
    let (relay, server) = Relay::start(&old);
    old.run("FAILOVER");
    server.wait_for(|| old.info("master_link_status") == "up");
    relay.alternate.store(new.port, SeqCst);
    for key in ["a", "b?w=2", "c?w=2"] {
        server.put(key, "tea").assert(204);
    }
    relay.alternate.store(0, SeqCst);
    relay.target.store(new.port, SeqCst);
    assert_never_warns(&server);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_clusters_address_may_lead_to_any_of_its_nodes_but_not_to_another_cluster() {
    let cluster = Cluster::start();
    let (relay, server) = Relay::start(&cluster.nodes[0]);
    relay.target.store(cluster.nodes[4].port, SeqCst);
    assert_never_warns(&server);

    let bus = free_port().to_string();
    let other = Node::start(&["--cluster-enabled", "yes", "--cluster-port", &bus]);
    other.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
    relay.target.store(other.port, SeqCst);
    await_warnings(&server, 1);
    server.put("a", "tea").assert(204);
    assert_eq!(other.query::<u32>("DBSIZE"), 0);
    relay.target.store(cluster.nodes[0].port, SeqCst);
    await_warnings(&server, 0);
}

/// Moves the address away before the gateway has a connection for writes, and calls `stall`. Eight
/// writes of `key` then share the connection for reads, on which gets must go on finding the data.
fn stays_during(primary: Node, key: &str, stall: impl FnOnce(&Node, &Node)) {
    let ((primary, replica), other) = (with_replica(primary), Node::start(&[]));
    let (relay, server) = Relay::start(&primary);
    relay.target.store(other.port, SeqCst);
    // This also loads the script, so that the writes below are short. Valkey 9.1.0 may not resume a
    // blocked connection that has received only a part of its next command.
    server.put("a", "tea").assert(204);
    stall(&primary, &replica);
    thread::scope(|scope| {
        for writer in 0..8 {
            let server = &server;
            scope.spawn(move || server.put(&format!("{writer}{key}"), "jam"));
        }
        let started = Instant::now();
        while started.elapsed() < STALL {
            assert_eq!(server.get("a").assert(200).text(), "tea");
            server.call("GET /readyz/any").assert(200);
            thread::sleep(Duration::from_millis(100));
        }
        replica.signal("CONT");
    });
    server.put(key, "ham").assert(204);
    assert_eq!(other.query::<u32>("DBSIZE"), 0);
}

#[test]
#[ignore = "needs other servers"]
fn waits_for_a_stalled_replica_are_not_taken_for_a_dead_primary() {
    stays_during(Node::start(&[]), "b?w=2", |_, replica| {
        replica.signal("STOP")
    });
}

#[test]
#[ignore = "nightly: needs other servers"]
fn paused_writes_are_not_taken_for_a_dead_primary() {
    for start in [Node::start, Node::start_oldest] {
        stays_during(start(&[]), "b", |primary, _| {
            primary.run(("CLIENT", "PAUSE", STALL.as_millis() as u64, "WRITE"));
        });
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_gateway_that_stays_still_leaves_a_primary_that_goes_silent() {
    let ((primary, _replica), (other, _its_replica)) =
        (primary_and_replica(), primary_and_replica());
    let (relay, server) = Relay::start(&primary);
    relay.target.store(other.port, SeqCst);
    server.put("a?w=2", "tea").assert(204);
    primary.signal("STOP");
    server.wait_for(|| server.get("a").status == 404);
}

#[track_caller]
fn await_refusals(server: &TestServer) {
    server.wait_for(|| server.balancer_checks() == [503; 3]);
    let update = json!({"key": "a", "ttl": 60});
    for response in [
        server.get("a"),
        server.put("a", "jam"),
        server.call("DELETE /v1/keys/a"),
        server.post("/v1/increment", &update),
        server.post("/v1/touch", &update),
        server.call("GET /v1/keys"),
        server.call("GET /v1/admin/export"),
        server.call("GET /readyz"),
    ] {
        let message = response.assert_refused(503, "unavailable");
        assert_eq!(message.matches(ADVICE).count(), 1, "{message}");
    }
    assert_eq!(server.status()["ready"], false);
    await_warnings(server, 1);
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_that_is_left_behind_refuses_until_the_address_returns_or_it_moves() {
    let [former, retired, new] = [(); 3].map(|()| Node::start(&[]));
    let gateways = [&former, &retired].map(Relay::start);
    for (relay, server) in &gateways {
        server.put("a", "tea").assert(204);
        relay.target.store(new.port, SeqCst);
    }
    gateways
        .iter()
        .for_each(|(_, server)| await_refusals(server));

    let [(relay, returned), (_, moved)] = &gateways;
    relay.target.store(former.port, SeqCst);
    drop(retired);
    returned.wait_for(|| returned.get("a").status == 200);
    moved.wait_for(|| moved.get("a").status == 404);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn only_an_address_that_always_leads_to_other_keys_leaves_a_gateway_behind() {
    let (cluster, single) = (Cluster::start(), Node::start(&[]));
    let [removed, other] = [(); 2].map(|()| {
        let bus = free_port().to_string();
        Node::start(&["--cluster-enabled", "yes", "--cluster-port", &bus])
    });
    other.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
    let (primary, replica) = primary_and_replica();
    let divert = |own: &Node, target: &Node| {
        let (relay, server) = Relay::start(own);
        relay.target.store(target.port, SeqCst);
        (relay, server)
    };
    let alternating = divert(&primary, &single);
    alternating.0.alternate.store(primary.port, SeqCst);
    let staying = [
        alternating,
        divert(&primary, &replica),
        divert(&cluster.nodes[0], &removed),
    ];
    thread::sleep(STALL);
    for (_, server) in [&other, &single].map(|target| divert(&cluster.nodes[0], target)) {
        await_refusals(&server);
    }
    for (_, server) in staying {
        server.put("a", "tea").assert(204);
        assert_eq!(server.balancer_checks(), [200; 3]);
    }
}
