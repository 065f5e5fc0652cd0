//! Clusters whose nodes announce names or unreachable addresses, or hand an address on.

use std::num::NonZeroU32;
use std::sync::atomic::Ordering::SeqCst;

use ringlab::placement::redis_slot;
use ringlab_server::valkey::{Options, Survey};
use ringlab_testkit::{Node, free_port, wait_until};

use super::acl::{assert_nothing_denied, create_documented_user};
use super::relay::Relay;
use super::{begin, gateway};
use crate::client::Response;
use crate::harness::TestServer;

/// A loopback address on which no node listens.
const UNREACHABLE_IP: &str = "127.0.0.2";
const ENDPOINT_TYPE: &str = "cluster-preferred-endpoint-type";
const CLIENT_IP: &str = "cluster-announce-client-ipv4";
const HOSTNAME: &str = "cluster-announce-hostname";

/// Starts two nodes that know each other, and gives the first the slots up to `last_slot` and the
/// second any others. Returns `None` if the server lacks one of the `settings`, as Redis does.
fn pair(last_slot: u16, settings: &[(&str, &str)]) -> Option<[Node; 2]> {
    let buses = [free_port(), free_port()].map(|port| port.to_string());
    let start = |bus| Node::start(&["--cluster-enabled", "yes", "--cluster-port", bus]);
    let nodes = buses.each_ref().map(|bus| start(bus));
    for (index, node) in nodes.iter().enumerate() {
        node.run(("CLUSTER", "SET-CONFIG-EPOCH", index + 1));
        for setting in settings {
            node.try_query::<()>(("CONFIG", "SET", setting))?;
        }
    }
    let [first, second] = &nodes;
    first.run(("CLUSTER", "ADDSLOTSRANGE", 0, last_slot));
    if last_slot < 16_383 {
        second.run(("CLUSTER", "ADDSLOTSRANGE", last_slot + 1, 16_383));
    }
    first.run(("CLUSTER", "MEET", "127.0.0.1", second.port, &buses[1]));
    await_description(&nodes, |text| text.matches("master").count() == 2);
    wait_until("the cluster is up", || {
        let state = |node: &Node| node.query::<String>(("CLUSTER", "INFO"));
        nodes.iter().all(|node| state(node).contains("state:ok"))
    });
    Some(nodes)
}

fn await_description(nodes: &[Node], condition: impl Fn(&str) -> bool) {
    let agrees = |node: &Node| condition(&node.query::<String>(("CLUSTER", "NODES")));
    wait_until("the nodes agree", || nodes.iter().all(agrees));
}

/// Checks that a gateway reaches both shards at `host`, also while a slot moves, and that a survey does.
fn assert_reaches(host: &str, settings: &[(&str, &str)]) {
    let Some(nodes) = pair(8191, settings) else {
        return;
    };
    let announced = settings.iter().filter(|(name, _)| *name != ENDPOINT_TYPE);
    for (_, value) in announced {
        await_description(&nodes, |text| text.matches(value).count() == 2);
    }
    let urls = nodes.each_ref().map(create_documented_user);
    let server = gateway(urls[0].clone());
    for address in server.nodes("address") {
        assert!(address.as_str().unwrap().starts_with(host), "{address}");
    }
    server.fill(20, "tea");
    assert_eq!(server.list("", 100).len(), 20);
    let options = Options::new(&urls[0]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let survey = runtime.block_on(Survey::start(&options, NonZeroU32::MAX));
    assert_eq!(survey.unwrap().estimated_keys(), 20);

    let ([source, target], slot) = (&nodes, redis_slot(b"b"));
    target.run(("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id()));
    source.run(("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id()));
    server.put("b", "jam").assert(204);
    assert_eq!(target.query::<u32>(("CLUSTER", "COUNTKEYSINSLOT", slot)), 1);
    nodes.iter().for_each(assert_nothing_denied);
}

#[test]
#[ignore = "needs other servers"]
fn uses_the_hostnames_that_a_cluster_prefers() {
    let named = [(HOSTNAME, "localhost"), (ENDPOINT_TYPE, "hostname")];
    assert_reaches("localhost", &named);
    let behind_nat = [&named[..], &[(CLIENT_IP, UNREACHABLE_IP)]].concat();
    assert_reaches("localhost", &behind_nat);
}

#[test]
#[ignore = "needs other servers"]
fn uses_ip_addresses_unless_the_cluster_prefers_names_that_work() {
    assert_reaches("127.0.0.1", &[(HOSTNAME, "localhost")]);
    assert_reaches("127.0.0.1", &[(ENDPOINT_TYPE, "hostname")]);
    // This name resolves without a name server, to an address that refuses connections.
    let unreachable = [(HOSTNAME, "127.3"), (ENDPOINT_TYPE, "hostname")];
    assert_reaches("127.0.0.1", &unreachable);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn uses_the_host_of_the_url_if_the_cluster_has_unknown_endpoints() {
    let unknown = (ENDPOINT_TYPE, "unknown-endpoint");
    assert_reaches("127.0.0.1", &[unknown]);
    assert_reaches("127.0.0.1", &[unknown, (CLIENT_IP, UNREACHABLE_IP)]);
}

/// Gives both nodes the address of a relay, which leads to the first. Then calls `hand_over`, which must
/// give the second all slots, and leads the relay there.
fn replace_primary(
    prepare: impl FnOnce(&[Node; 2]),
    hand_over: impl FnOnce(&[Node; 2]),
) -> Option<([Node; 2], TestServer)> {
    let nodes = pair(16_383, &[])?;
    prepare(&nodes);
    let (relay, url) = Relay::listen(&nodes[0]);
    let (_, port) = url.rsplit_once(':').unwrap();
    for node in &nodes {
        node.try_query::<()>(("CONFIG", "SET", "cluster-announce-client-port", port))?;
    }
    await_description(&nodes, |text| {
        text.matches(&format!(":{port}@")).count() == 2
    });
    let server = gateway(url.clone());
    server.put("a", "tea").assert(204);
    server.call("DELETE /v1/keys/a").assert(204);
    hand_over(&nodes);
    nodes[1].run(("SET", "a", "jam"));
    relay.target.store(nodes[1].port, SeqCst);
    Some((nodes, server))
}

#[test]
#[ignore = "needs other servers"]
fn reconnects_to_a_replica_that_has_taken_over_its_primarys_address() {
    let replicate = |[former, new]: &[Node; 2]| {
        new.run(("CLUSTER", "REPLICATE", former.id()));
        wait_until("the replica is in sync", || {
            former.info("slave0").contains("state=online") && new.info("master_link_status") == "up"
        });
    };
    let fail_over = |[former, new]: &[Node; 2]| {
        new.run(("CLUSTER", "FAILOVER"));
        wait_until("the roles have changed", || former.info("role") == "slave");
    };
    for sends_request in [false, true] {
        let Some((_nodes, server)) = replace_primary(replicate, fail_over) else {
            return;
        };
        if !sends_request {
            // A load balancer sends nothing to a gateway that fails its checks.
            server.wait_for(|| server.nodes("keys").contains(&1.into()));
            server.wait_for(|| server.balancer_checks() == [200; 3]);
        }
        assert_eq!(server.get("a").assert(200).text(), "jam");
        server.put("a", "ham").assert(204);
        assert!(server.status()["warnings"].is_null());
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn reconnects_to_a_primary_that_has_taken_over_the_slots_and_the_address() {
    let move_slots = |[former, new]: &[Node; 2]| {
        former.run(("CONFIG", "SET", "cluster-allow-replica-migration", "no"));
        new.run(("CLUSTER", "DELSLOTSRANGE", 0, 16_383));
        new.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
        wait_until("the slots have moved", || {
            let state = new.query::<String>(("CLUSTER", "INFO"));
            former.try_query::<()>(("GET", "a")).is_none() && state.contains("state:ok")
        });
    };
    let Some((_nodes, server)) = replace_primary(|_| {}, move_slots) else {
        return;
    };
    server.wait_for(|| server.list("", 10) == ["a"]);
    server.put("a", "ham").assert(204);
}

#[test]
#[ignore = "needs other servers"]
fn another_server_at_a_nodes_address_is_not_taken_for_it() {
    let bus = free_port().to_string();
    let other_cluster = Node::start(&["--cluster-enabled", "yes", "--cluster-port", &bus]);
    other_cluster.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
    for stranger in [Node::start(&[]), other_cluster] {
        let nodes = pair(8191, &[]).unwrap();
        let (relay, url) = Relay::listen(&nodes[0]);
        let (_, port) = url.rsplit_once(':').unwrap();
        let setting = ("CONFIG", "SET", "cluster-announce-client-port", port);
        if nodes[0].try_query::<()>(setting).is_none() {
            return;
        }
        await_description(&nodes, |text| text.contains(&format!(":{port}@")));
        let server = gateway(nodes[1].url());
        server.put("b", "tea").assert(204);

        relay.target.store(stranger.port, SeqCst);
        relay.close_connections();
        let get = begin(&server, "GET /v1/keys/b", "");
        server.wait_for(|| format!("{:?}", server.nodes("problem")).contains("another server"));
        let put = begin(&server, "PUT /v1/keys/%7Bb%7D2", "jam");
        server.call("GET /readyz").assert(503);
        server.put("a", "ham").assert(204);

        relay.target.store(nodes[0].port, SeqCst);
        assert_eq!(Response::read(get).assert(200).text(), "tea");
        Response::read(put).assert(204);
        assert_eq!(stranger.query::<u32>("DBSIZE"), 0);
    }
}
