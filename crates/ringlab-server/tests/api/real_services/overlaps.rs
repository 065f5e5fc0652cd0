//! Runs every pair of operations on Ringlab's nodes and on Valkey, and compares what clients see.
//!
//! Each request is atomic, so two operations overlap when both read the key before either writes.

use std::time::UNIX_EPOCH;

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_testkit::Node;
use serde_json::{Value, json};

use super::gateway;
use crate::harness::TestServer;

/// Lifetimes are whole days, so that the time which the test takes is lost in rounding.
const DAY: u64 = 86_400;

#[derive(Clone, Copy, Debug)]
enum Operation {
    Put,
    Create,
    /// Writes back the deadline that it has read, as the JavaScript client's `update` does.
    Update,
    Delete,
    DeleteUnchanged,
    Increment,
    Extend,
    Shorten,
}

impl Operation {
    const ALL: [Self; 8] = [
        Self::Put,
        Self::Create,
        Self::Update,
        Self::Delete,
        Self::DeleteUnchanged,
        Self::Increment,
        Self::Extend,
        Self::Shorten,
    ];

    /// Writes after `read`, and returns the status. Each `turn` has its own values and lifetimes.
    fn run(self, server: &TestServer, read: &Value, turn: u64) -> Value {
        let value = BASE64_STANDARD.encode((100 * turn).to_string());
        let write = |operation: Value| server.batch([operation])[0]["status"].take();
        let post = |path, days| {
            json!(
                server
                    .post(path, &json!({"key": "a", "ttl": days * DAY}))
                    .status
            )
        };
        match self {
            Self::Put => write(json!({
                "op": "put", "key": "a", "value": value, "ttl": 20 * DAY, "content_type": "a/b",
            })),
            Self::Create => {
                write(json!({"op": "put", "key": "a", "value": value, "if_none_match": "*"}))
            }
            Self::Update => write(json!({
                "op": "put", "key": "a", "value": value, "if_match": read["etag"],
                "expires_at_ms": read["siblings"][0]["expires_at_ms"],
            })),
            Self::Delete => write(json!({"op": "delete", "key": "a"})),
            Self::DeleteUnchanged => {
                write(json!({"op": "delete", "key": "a", "if_match": read["etag"]}))
            }
            Self::Increment => post("/v1/increment", 30),
            Self::Extend => post("/v1/touch", 40 + turn),
            Self::Shorten => post("/v1/touch", turn),
        }
    }
}

fn describe(read: &Value) -> Value {
    let sibling = &read["siblings"][0];
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    let days = |deadline: u64| (deadline / 1000 - now + DAY / 2) / DAY;
    json!({"value": sibling["value"], "days": sibling["expires_at_ms"].as_u64().map(days)})
}

/// Returns, for each operation, its status, the key afterwards and what a watch reports.
fn observe(server: &TestServer, first_put: &Value, pair: [Operation; 2]) -> Vec<Value> {
    let get = json!({"op": "get", "key": "a"});
    let start = server.batch(json!([{"op": "delete", "key": "a"}, first_put, get]));
    assert_eq!(start[1]["etag"], start[2]["etag"]);
    let mut current = start[2].clone();
    let step = |(operation, turn): (Operation, u64)| {
        let status = operation.run(server, &start[2], turn);
        let before = std::mem::replace(&mut current, server.batch([get.clone()]).remove(0));
        let after = before["etag"].as_str().unwrap_or("none");
        let wait = if current["etag"] == before["etag"] {
            0
        } else {
            55_000
        };
        let watch = json!({"keys": [{"key": "a", "after": after}], "wait_ms": wait});
        let watched = server.post("/v1/watch", &watch).assert(200).json();
        json!([
            status,
            describe(&current),
            watched["changes"].get(0).map(describe)
        ])
    };
    pair.into_iter().zip(1..).map(step).collect()
}

#[test]
#[ignore = "nightly: needs other servers"]
fn overlapping_operations_end_alike_on_both_backends() {
    let node = Node::start(&[]);
    let servers = [TestServer::new(1), gateway(node.url())];
    // Either a content type or a condition gives a value a stored ETag. The others are plain.
    for (content_type, condition, ttl) in [
        ("text/plain", None, Some(10 * DAY)),
        ("", Some("*"), None),
        ("", None, Some(10 * DAY)),
        ("", None, None),
    ] {
        let put = json!({
            "op": "put", "key": "a", "value": BASE64_STANDARD.encode("7"), "ttl": ttl,
            "content_type": content_type, "if_none_match": condition,
        });
        for first in Operation::ALL {
            for second in Operation::ALL {
                let [own, valkey] = servers
                    .each_ref()
                    .map(|server| observe(server, &put, [first, second]));
                assert_eq!(valkey, own, "{first:?} and {second:?} after {put}");
            }
        }
    }
}
