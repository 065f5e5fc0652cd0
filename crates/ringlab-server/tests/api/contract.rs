//! The behaviour that every backend shares.

mod batches;
mod conditions;
mod counters;
mod expiry;
mod ordering;
mod watches;

use std::collections::BTreeSet;
use std::thread;

use ringlab::placement::redis_slot;
use ringlab_core::ring::hash::token;
use serde_json::json;

use crate::client::{Response, head};
use crate::harness::TestServer;

const JSON: &[&str] = &["content-type: application/json"];
const MIB: usize = 1 << 20;

type Case = fn(&TestServer);

#[test]
#[ignore = "slow"]
fn ringlab_meets_the_contract() {
    for nodes in [1, 5] {
        check(&TestServer::new(nodes));
    }
}

/// Runs every case, emptying the store after each.
pub(crate) fn check(server: &TestServer) {
    let basics: &[Case] = &[
        stores_any_bytes_under_any_key,
        keeps_the_content_type_but_prevents_rendering,
        racing_writes_without_a_context_leave_one_value,
        rejects_invalid_requests_without_writing,
        writes_by_post_take_the_key_from_the_query,
        no_response_may_be_cached,
        health_checks_may_use_options,
        lists_each_live_key_once,
        lists_values_with_their_keys,
        classic_values_overwrite_and_keep_their_text,
        answers_with_the_original_status_codes,
        accepts_input_up_to_each_limit,
        rejects_a_damaged_backup,
        a_prefix_is_not_a_pattern,
        a_backup_restores_every_key,
        a_sample_covers_the_whole_key_space,
    ];
    let cases = [
        basics,
        batches::CASES,
        conditions::CASES,
        counters::CASES,
        expiry::CASES,
        ordering::CASES,
        watches::CASES,
    ];
    for case in cases.concat() {
        case(server);
        clear(server);
    }
}

fn clear(server: &TestServer) {
    for key in server.list("", 1000) {
        server.call(&format!("DELETE /v1/keys/{key}")).assert(204);
    }
}

fn stores_any_bytes_under_any_key(server: &TestServer) {
    let keys = ["%00%FF%25", "%2B%20", "a//b/"];
    for (key, value) in keys.into_iter().zip([&b""[..], b"\xF5RL\x09", b"\0\xFF"]) {
        server.get(key).assert_refused(404, "not_found");
        server.put(key, "old").assert(204);
        server.put(key, value).assert(204);
        assert_eq!(server.get(key).assert(200).body, value);
    }
    assert_eq!(server.list("", 10), keys);
    assert_eq!(server.list("%00%FF", 10), [keys[0]]);
    server.call("DELETE /v1/keys/a%2F%2Fb%2F").assert(204);
    server.get("a//b/").assert(404);

    // Clients resolve dot segments before they send a path, so a listed key must have none.
    for (key, listed) in [
        ("tmp/../keep", "tmp%2F..%2Fkeep"),
        ("../admin/nodes/1", "..%2Fadmin%2Fnodes%2F1"),
        ("a/.", "a%2F."),
        ("..", "%2E%2E"),
        ("a/..b/.c", "a/..b/.c"),
    ] {
        server.put(key, key).assert(204);
        assert_eq!(server.list(key, 10), [listed]);
        assert_eq!(server.get(listed).assert(200).text(), key);
        server
            .call(&format!("DELETE /v1/keys/{listed}"))
            .assert(204);
    }
}

fn keeps_the_content_type_but_prevents_rendering(server: &TestServer) {
    server
        .send("PUT /v1/keys/page", &["content-type: text/html"], "<p>")
        .assert(204);
    let head = server.call("HEAD /v1/keys/page").assert(200);
    assert_eq!(head.text(), "");
    assert_eq!(head.header("content-length"), Some("3"));
    assert_eq!(head.header("content-type"), Some("text/html"));
    assert_eq!(head.header("content-disposition"), Some("attachment"));
    assert_eq!(head.header("x-content-type-options"), Some("nosniff"));
    let classic = server.call("GET /client/get/page");
    assert_eq!(
        classic.header("content-type"),
        Some("text/plain; charset=utf-8")
    );
}

fn racing_writes_without_a_context_leave_one_value(server: &TestServer) {
    for _ in 0..20 {
        thread::scope(|scope| {
            for writer in 0..16 {
                scope.spawn(move || server.put("hot", [writer]).assert(204));
            }
        });
        server.get("hot").assert(200);
    }
}

fn rejects_invalid_requests_without_writing(server: &TestServer) {
    for key in ["", "a?w=0", "a?r=x", "a?w=1&w=2", "a?tll=1", "a%", "a%zz"] {
        server.put(key, "x").assert_refused(400, "bad_request");
    }
    let long_type = format!("content-type: {}", "x".repeat(256));
    for header in [&long_type, "content-type: é", "content-encoding: gzip"] {
        server
            .send("PUT /v1/keys/a", &[header], "x")
            .assert_refused(400, "bad_request");
    }
    for query in ["limit=0", "cursor=x"] {
        server
            .call(&format!("GET /v1/keys?{query}"))
            .assert_refused(400, "bad_request");
    }
    let post = server.call("POST /v1/keys/a");
    assert!(post.header("allow").unwrap().contains("PUT"));
    post.assert_refused(405, "method_not_allowed");
    assert!(server.list("", 10).is_empty());
}

fn writes_by_post_take_the_key_from_the_query(server: &TestServer) {
    let post = |query: &str, headers: &[&str], body| {
        server.send(&format!("POST /v1/keys?{query}"), headers, body)
    };
    let written = post("op=put&key=a%2F..%2Fb&ttl=600", JSON, "1").assert(204);
    let read = server.get("a%2F..%2Fb").assert(200);
    assert_eq!(read.header("content-type"), Some("application/json"));
    assert_eq!(read.if_match(), written.if_match());
    assert!(read.expires_at().is_some());
    post("op=put&key=a%2F..%2Fb", &["if-none-match: *"], "2").assert(412);
    for query in ["op=put", "key=a", "op=get&key=a", "op=put&key="] {
        post(query, &[], "").assert_refused(400, "bad_request");
    }
    post("op=delete&key=a%2F..%2Fb", &[&written.if_match()], "").assert(204);
    assert!(server.list("", 10).is_empty());
}

fn no_response_may_be_cached(server: &TestServer) {
    server.put("a", "1").assert(204);
    for path in [
        "/v1/keys/a",
        "/v1/keys/b",
        "/v1/keys",
        "/client/get/a",
        "/readyz",
        "/other",
    ] {
        let response = server.call(&format!("GET {path}"));
        assert_eq!(response.header("cache-control"), Some("no-store"), "{path}");
    }
}

fn health_checks_may_use_options(server: &TestServer) {
    for path in [
        "/",
        "*",
        "/healthz",
        "/readyz",
        "/readyz/node",
        "/readyz/any",
    ] {
        let status = server.call(&format!("OPTIONS {path}")).status;
        assert!((200..300).contains(&status), "{path}: {status}");
    }
}

fn lists_values_with_their_keys(server: &TestServer) {
    let written = server.send("PUT /v1/keys/a", JSON, "tea").assert(204);
    let page_at = |cursor: &str| {
        let target = format!("GET /v1/keys?values&cursor={cursor}");
        server.call(&target).assert(200).json()
    };
    // A page can be empty, as when a busy gateway runs out of time before it reaches the key.
    let mut page = page_at("");
    while page["keys"] == json!([]) {
        page = page_at(page["cursor"].as_str().expect("the key is listed"));
    }
    assert_eq!(page["keys"], json!(["a"]));
    assert_eq!(page["values"][0]["etag"].as_str(), written.header("etag"));
    let siblings = json!([{"content_type": "application/json", "value": "dGVh"}]);
    assert_eq!(page["values"][0]["siblings"], siblings);
}

fn lists_each_live_key_once(server: &TestServer) {
    // Each node holds several slices.
    server.fill(120, &"x".repeat(8000));
    server.call("DELETE /v1/keys/k11").assert(204);
    let mut expected: Vec<_> = (0..120)
        .filter(|&n| n != 11)
        .map(|n| format!("k{n}"))
        .collect();
    expected.sort();
    assert_eq!(server.list("", 1000), expected);
    assert_eq!(server.list("", 17), expected);
    expected.retain(|key| key.starts_with("k11"));
    assert_eq!(server.list("k11", 3), expected);
}

fn classic_values_overwrite_and_keep_their_text(server: &TestServer) {
    for (json, text, content_type) in [
        (r#""1.50""#, "1.50", "text/plain"),
        (r#""""#, "", "text/plain"),
        ("1.50", "1.50", "text/plain"),
        (r#"{"b":1,"a":2}"#, r#"{"b":1,"a":2}"#, "application/json"),
    ] {
        server
            .send(
                "POST /client/put/a%2Fb",
                JSON,
                format!(r#"{{"value": {json}}}"#),
            )
            .assert(201);
        let read = server.call("GET /client/get/a%2Fb").assert(200);
        assert_eq!(read.text(), text);
        assert!(
            read.header("content-type")
                .unwrap()
                .starts_with(content_type)
        );
    }
    server
        .send("POST /coordinator/form", &[], "x=1&value=a+b%21")
        .assert(201);
    assert_eq!(server.call("GET /coordinator/form").text(), "a b!");
}

fn answers_with_the_original_status_codes(server: &TestServer) {
    assert_eq!(server.call("GET /").assert(200).text(), "Hello World!");
    for target in ["GET /client/get/a", "PUT /client/put/a", "GET /other"] {
        let body = server.call(target).assert(404).text();
        assert_eq!(body, r#"{"statusCode":404,"message":"Not Found"}"#);
    }
    assert_eq!(server.call("GET /coordinator/node").assert(200).text(), "");
    server.send("POST /client/put/a", JSON, "{").assert(400);
    server.send("POST /client/put/a", JSON, "{}").assert(400);
    server
        .send("POST /client/put/a", JSON, " ".repeat(103_000))
        .assert(413);
}

fn accepts_input_up_to_each_limit(server: &TestServer) {
    let key = "%FF".repeat(16 << 10);
    server.put(&key, vec![7; MIB]).assert(204);
    assert_eq!(server.get(&key).body.len(), MIB);
    server
        .put(&(key + "x"), "")
        .assert_refused(414, "key_too_long");
    let announced = server.open(&head("PUT /v1/keys/a", &[], MIB + 1));
    let message = Response::read(announced).assert_refused(413, "too_large");
    assert!(
        message.contains(&format!("exceeds {MIB} bytes; send less")),
        "{message}"
    );

    let chunked = "PUT /v1/keys/a HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n";
    Response::read(server.open(&format!("{chunked}200000\r\n{}", "x".repeat(MIB + 1)))).assert(413);
    Response::read(server.open(&format!("{chunked}zz\r\n"))).assert(400);
    Response::read(server.open("not http\r\n\r\n")).assert(400);
    server.get("a").assert(404);
}

fn rejects_a_damaged_backup(server: &TestServer) {
    let header = r#"{"format":"ringlab-export","version":1}"#;
    let record = r#"{"key":"a","siblings":[{"value":""}]}"#;
    for (last, reason) in [
        ("", "truncated"),
        (r#"{"end":true,"keys":2}"#, "should have 2 keys"),
        (r#"{"key":"b","sib"#, "line 3"),
        (r#"{"key":"b","siblings":[{"value":"!"}]}"#, "base64"),
        (
            r#"{"key":"b","siblings":[{"value":"","content_type":"a\nb"}]}"#,
            "content type",
        ),
        (
            r#"{"key":"b","siblings":[{"value":"","ttl":1}]}"#,
            "unknown field",
        ),
        (r#"{"key":"","siblings":[{"value":""}]}"#, "key is empty"),
        (r#"{"format":"ringlab-export","version":2}"#, "version 2"),
    ] {
        let response = server.send(
            "POST /v1/admin/import",
            &[],
            [header, record, last].join("\n"),
        );
        let message = response.assert_refused(400, "bad_request");
        assert!(message.contains(reason), "{message}");
    }
}

fn a_prefix_is_not_a_pattern(server: &TestServer) {
    let keys = ["%2A", "%3F", "%5Ba%5D", "%5C", "a"];
    for key in keys {
        server.put(key, key).assert(204);
    }
    for key in keys {
        let listed = server.list(key, 1);
        assert_eq!(listed.len(), 1, "{listed:?}");
        assert_eq!(server.get(&listed[0]).text(), key);
    }
}

fn a_backup_restores_every_key(server: &TestServer) {
    server.fill(250, "tea");
    server.send("PUT /v1/keys/%FF", JSON, "").assert(204);
    let backup = server.call("GET /v1/admin/export").assert(200).text();
    clear(server);
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    server.assert_filled(250, "tea");
    assert_eq!(
        server.get("%FF").assert(200).header("content-type"),
        Some("application/json")
    );
}

fn a_sample_covers_the_whole_key_space(server: &TestServer) {
    let sample = |limit: u32| -> Vec<Vec<u8>> {
        let sample = server
            .call(&format!("GET /v1/admin/sample?limit={limit}"))
            .assert(200)
            .json();
        let rows = sample["keys"].as_array().unwrap();
        assert!(rows.iter().all(|row| row["bytes"].as_u64() >= Some(5)));
        rows.iter()
            .map(|row| row["key"].as_str().unwrap().into())
            .collect()
    };
    assert!(sample(10).is_empty());
    server.fill(400, "tea");
    assert_eq!(sample(1000).len(), 400);
    let keys = sample(100);
    assert!((50..=100).contains(&keys.len()), "{}", keys.len());
    let quarters = |of: fn(&Vec<u8>) -> u64| keys.iter().map(of).collect::<BTreeSet<_>>().len();
    assert_eq!(quarters(|key| token(key).0 >> 62), 4);
    assert_eq!(quarters(|key| u64::from(redis_slot(key) >> 12)), 4);
}
