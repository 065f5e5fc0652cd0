//! The requests that wait for one shard of a cluster take nothing that the other shards need.

use std::net::TcpStream;

use ringlab_server::Config;
use ringlab_testkit::Cluster;
use serde_json::{Value, json};

use super::{begin, volatile};
use crate::client::{Response, head};
use crate::harness::{TestServer, statuses};

const BUFFER_BYTES: usize = 1 << 20;
const LARGE: usize = BUFFER_BYTES / 4;
/// Hash tags of the first primary, which stalls, and of the third.
const STALLED: &str = "%7Bb%7D";
const HEALTHY: &str = "%7Ba%7D";

fn gateway(cluster: &Cluster, configure: impl FnOnce(&mut Config)) -> TestServer {
    cluster.configure("cluster-node-timeout", "600000");
    TestServer::with(1, |config| {
        config.backend = Some(volatile(cluster.url()));
        configure(config);
    })
}

/// Returns a batch with the same operation on `count` keys of one shard.
fn batch(op: &str, tag: &str, count: usize) -> String {
    let operation = |n| match op {
        "put" => json!({"op": op, "key": format!("{tag}{n}"), "value": ""}),
        _ => json!({"op": op, "key": format!("{tag}{n}")}),
    };
    json!({"operations": Value::from_iter((0..count).map(operation))}).to_string()
}

#[track_caller]
fn batch_statuses(response: Response) -> Vec<u64> {
    statuses(response.assert(200).json()["results"].as_array().unwrap())
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_shard_that_loses_its_replica_holds_up_no_other() {
    let cluster = Cluster::start();
    let server = gateway(&cluster, |_| {});
    let put = |tag, n| begin(&server, &format!("PUT /v1/keys/{tag}{n}"), "tea");
    for tag in [STALLED, HEALTHY] {
        server.wait_for(|| server.put(&format!("{tag}?w=2"), "tea").status == 204);
    }
    cluster.nodes[3].signal("STOP");
    let _waiting = Vec::from_iter((0..40).map(|n| put(STALLED, n)));
    server.wait_for(|| server.used("shard_requests") == 40);
    Response::read(put(HEALTHY, 0)).assert(204);
    assert_eq!(server.used("shard_requests"), 40);
}

#[test]
#[ignore = "needs other servers"]
fn a_shard_that_pauses_writes_leaves_slots_memory_and_connections() {
    let cluster = Cluster::start();
    let server = gateway(&cluster, |config| {
        (config.connections_max, config.buffer_bytes_max) = (48, BUFFER_BYTES);
    });
    let put =
        |key: String, bytes| begin(&server, &format!("PUT /v1/keys/{key}"), &"x".repeat(bytes));
    for tag in [STALLED, HEALTHY] {
        server.wait_for(|| server.put(&format!("{tag}?w=2"), "tea").status == 204);
    }
    cluster.nodes[0].run(("CLIENT", "PAUSE", 600_000, "WRITE"));

    let paused_batch = begin(&server, "POST /v1/batch", &batch("put", STALLED, 256));
    let mut puts = Vec::from_iter((0..2).map(|n| put(format!("{STALLED}large{n}"), LARGE)));
    server.wait_for(|| server.used("batch_slots") == 256 && server.used("shard_requests") == 3);
    Response::read(put(format!("{STALLED}large"), LARGE)).assert_refused(503, "overloaded");
    puts.extend((0..32).map(|n| put(format!("{STALLED}{n}?w=2"), 1)));
    puts.push(put(STALLED.to_owned(), 1));
    server.wait_for(|| server.used("shard_requests") == 36);
    server.put(STALLED, "tea").assert_refused(503, "overloaded");

    Response::read(put(format!("{HEALTHY}?w=2"), LARGE)).assert(204);
    let record = json!({"key": HEALTHY, "siblings": [{"value": ""}]});
    server.post("/v1/admin/import", &record).assert(200);
    let mixed = [HEALTHY, STALLED, HEALTHY].map(|key| json!({"op": "delete", "key": key}));
    assert_eq!(statuses(&server.batch(mixed)), [204, 503, 204]);

    // Had a request waited for the paused ones, they would have timed out by now.
    cluster.nodes[0].run(("CLIENT", "UNPAUSE"));
    assert_eq!(batch_statuses(Response::read(paused_batch)), [204; 256]);
    for put in puts {
        Response::read(put).assert(204);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_silent_shard_takes_only_its_own_reads() {
    let cluster = Cluster::start();
    let server = gateway(&cluster, |config| {
        (config.token, config.read_token) = (Some("writer".into()), Some("reader".into()));
    });
    let begin = |token: &str, target: &str, body: &str| -> TcpStream {
        let header = format!("authorization: Bearer {token}");
        server.open(&(head(target, &[&header], body.len()) + body))
    };
    let begin_reads = |tag: &str| {
        let get = |n| begin("reader", &format!("GET /v1/keys/{tag}{n}"), "");
        let mut reads = Vec::from_iter((0..96).map(get));
        reads.push(begin("reader", "POST /v1/batch", &batch("get", tag, 96)));
        reads.push(begin("writer", "POST /v1/batch", &batch("get", tag, 256)));
        for (watch, token) in ["reader", "reader", "reader", "writer"].iter().enumerate() {
            let keys = (0..16).map(|n| json!({"key": format!("{tag}{watch}-{n}")}));
            let body = json!({"keys": Value::from_iter(keys), "wait_ms": 0});
            reads.push(begin(token, "POST /v1/watch", &body.to_string()));
        }
        reads
    };
    let limits = [
        ("read_token_reads", 96),
        ("read_token_batch_slots", 96),
        ("read_batch_slots", 256),
        ("read_token_watch_reads", 48),
        ("watch_reads", 64),
    ];
    let are_full = || limits.iter().all(|&(name, all)| server.used(name) == all);

    cluster.nodes[0].signal("STOP");
    let _waiting = begin_reads(STALLED);
    server.wait_for(are_full);
    for read in begin_reads(HEALTHY) {
        let response = Response::read(read);
        assert!(matches!(response.status, 200 | 404), "{}", response.text());
        assert!(
            !response.text().contains("overloaded"),
            "{}",
            response.text()
        );
    }
    assert!(are_full());
    cluster.nodes[0].signal("CONT");
}
