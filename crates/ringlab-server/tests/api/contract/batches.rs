//! `POST /v1/batch`.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::{Case, MIB};
use crate::client::{Response, head};
use crate::harness::{TestServer, statuses};

pub(super) const CASES: &[Case] = &[
    an_operation_waits_for_an_earlier_one_that_did_not_fit,
    reaches_the_keys_that_no_path_can_hold,
    runs_the_operations_on_one_key_in_order,
    an_invalid_operation_fails_alone,
    an_invalid_batch_runs_nothing,
];

fn put(key: &str, value: impl AsRef<[u8]>) -> Value {
    json!({"op": "put", "key": key, "value": BASE64_STANDARD.encode(value)})
}

fn get(key: &str) -> Value {
    json!({"op": "get", "key": key})
}

fn reaches_the_keys_that_no_path_can_hold(server: &TestServer) {
    let typed = json!({"op": "put", "key": "..", "value": "", "content_type": "a/b"});
    let stored = server.batch([put(".", b"\xFF"), typed]);
    assert_eq!(statuses(&stored), [204, 204]);
    assert_eq!(server.list("", 10), ["%2E", "%2E%2E"]);

    let delete = json!({"op": "delete", "key": ".."});
    let results = server.batch([get("%2E"), get(".."), delete, get("..")]);
    assert_eq!(statuses(&results), [200, 200, 204, 404]);
    assert_eq!(results[0]["siblings"][0]["value"], "/w==");
    let siblings = json!([{"content_type": "a/b", "value": ""}]);
    assert_eq!(results[1]["siblings"], siblings);
    assert!(results[3]["context"].is_string() && results[3].get("error").is_none());
}

fn runs_the_operations_on_one_key_in_order(server: &TestServer) {
    // Each of 100 keys gets five puts, and a get after each. The two spellings are one key.
    let pairs = (0..500).flat_map(|n| {
        let key = n % 100;
        [
            put(&format!("k{key}"), n.to_string()),
            get(&format!("%6B{key}")),
        ]
    });
    let results = server.batch(pairs.collect::<Value>());
    assert_eq!(statuses(&results), [204, 200].repeat(500));
    for (n, pair) in results.chunks(2).enumerate() {
        let expected = BASE64_STANDARD.encode(n.to_string());
        assert_eq!(pair[1]["siblings"][0]["value"], expected);
    }
}

fn an_invalid_operation_fails_alone(server: &TestServer) {
    let with = |field: &str, value: Value| {
        let mut operation = put("a", "x");
        operation[field] = value;
        operation
    };
    let mut both_deadlines = with("ttl", json!(1));
    both_deadlines["expires_at_ms"] = json!(1);
    let cases = [
        (with("key", json!("")), "bad_request"),
        (with("key", json!("%")), "bad_request"),
        (with("value", json!("!")), "bad_request"),
        (with("value", Value::Null), "bad_request"),
        (with("op", json!("get")), "bad_request"),
        (with("op", json!("delete")), "bad_request"),
        (with("content_type", json!("a\nb")), "bad_request"),
        (with("ttl", json!(0)), "bad_request"),
        (with("ttl", json!(1_u64 << 32 | 1)), "bad_request"),
        (with("expires_at_ms", json!(u64::MAX)), "bad_request"),
        (both_deadlines, "bad_request"),
        (with("if_match", json!("unquoted")), "bad_request"),
        (put(&"k".repeat(16_385), ""), "key_too_long"),
        (put("a", vec![0; MIB + 1]), "too_large"),
    ];
    let (mut operations, codes): (Vec<_>, Vec<_>) = cases.into_iter().unzip();
    operations.push(put("valid", ""));
    let results = server.batch(operations);
    for (index, code) in codes.into_iter().enumerate() {
        let error = &results[index]["error"];
        assert_eq!(error["code"], code, "{index}: {error}");
        assert_eq!(error["may_be_stored"], false);
    }
    assert_eq!(server.list("", 10), ["valid"]);
}

fn an_invalid_batch_runs_nothing(server: &TestServer) {
    let send = |operations: Vec<Value>| {
        let body = json!({ "operations": operations }).to_string();
        server.send("POST /v1/batch", &[], body)
    };
    send(vec![put("a", ""); 1001]).assert_refused(413, "too_large");
    for invalid in [
        json!({"op": "scan", "key": "a"}),
        json!({"op": "get", "key": "a", "tll": 1}),
    ] {
        send(vec![put("a", ""), invalid]).assert_refused(400, "bad_request");
    }
    let announced = server.open(&head("POST /v1/batch", &[], 16 * MIB + 1));
    Response::read(announced).assert_refused(413, "too_large");
    assert_eq!(send(Vec::new()).assert(200).text(), r#"{"results":[]}"#);
    assert!(server.list("", 10).is_empty());
}

fn an_operation_waits_for_an_earlier_one_that_did_not_fit(server: &TestServer) {
    server.put("large", vec![0; 1 << 20]).assert(204);
    server.put("other", "").assert(204);
    let mut operations = vec![json!({"op": "get", "key": "large"}); 20];
    operations.extend(["large", "other"].map(|key| json!({"op": "delete", "key": key})));
    // In base64, eleven of the values fit in 16 MiB.
    let expected = [vec![200; 11], vec![413; 10], vec![204]].concat();
    assert_eq!(statuses(&server.batch(operations)), expected);
    assert_eq!(server.list("", 10), ["large"]);
}
