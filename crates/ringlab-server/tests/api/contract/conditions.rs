//! `ETag`, `If-Match` and `If-None-Match`.

use std::thread;

use serde_json::json;

use super::{Case, JSON};
use crate::client::Response;
use crate::harness::{TestServer, statuses};

const ABSENT: &str = "if-none-match: *";
const EXISTS: &str = "if-match: *";

pub(super) const CASES: &[Case] = &[
    a_write_needs_the_current_tag,
    a_star_tests_whether_the_key_exists,
    if_match_takes_lists_but_no_weak_tags,
    a_read_with_the_current_tag_is_not_modified,
    a_tag_survives_a_compressing_proxy,
    every_route_takes_conditions,
    a_batch_takes_conditions,
    racing_increments_lose_nothing,
];

fn put(server: &TestServer, condition: &str, value: &str) -> Response {
    server.send("PUT /v1/keys/a", &[condition], value)
}

fn delete(server: &TestServer, condition: &str) -> Response {
    server.send("DELETE /v1/keys/a", &[condition], "")
}

#[track_caller]
fn assert_failed(response: Response) {
    response.assert_refused(412, "precondition_failed");
}

fn a_write_needs_the_current_tag(server: &TestServer) {
    let first = server.put("a", "1").assert(204).if_match();
    assert_eq!(server.get("a").if_match(), first);
    // The bytes stay the same, but the tag is used up.
    let second = put(server, &first, "1").assert(204).if_match();
    assert_failed(put(server, &first, "2"));
    assert_failed(delete(server, &first));
    assert_eq!(server.get("a").if_match(), second);

    let plain = server.send("PUT /v1/keys/a", JSON, "3").assert(204);
    assert_failed(put(server, &second, "4"));
    let deleted = delete(server, &plain.if_match()).assert(204);
    assert_eq!(deleted.header("etag"), None);
    assert_failed(put(server, &plain.if_match(), "5"));
    assert_eq!(server.get("a").assert(404).header("etag"), None);
}

fn a_star_tests_whether_the_key_exists(server: &TestServer) {
    assert_failed(put(server, EXISTS, "1"));
    assert_failed(delete(server, EXISTS));
    put(server, ABSENT, "").assert(204);
    assert_failed(put(server, ABSENT, "2"));
    assert_failed(delete(server, ABSENT));
    put(server, EXISTS, "3").assert(204);
    delete(server, EXISTS).assert(204);
    put(server, ABSENT, "4").assert(204);
    assert_eq!(server.get("a").text(), "4");
}

fn if_match_takes_lists_but_no_weak_tags(server: &TestServer) {
    let written = server.put("a", "1").assert(204);
    let (etag, current) = (written.header("etag").unwrap(), written.if_match());
    assert_failed(put(server, &format!("if-match: W/{etag}"), "2"));
    assert_failed(put(server, r#"if-match: "foreign", """#, "2"));
    for headers in [
        &["if-match: unquoted"][..],
        &[&current, &server.get("a").context()],
    ] {
        let response = server.send("PUT /v1/keys/a", headers, "2");
        response.assert_refused(400, "bad_request");
    }
    assert_failed(put(
        server,
        &format!(r#"if-none-match: "a", W/{etag}"#),
        "2",
    ));
    assert_failed(server.send("PUT /v1/keys/a", &[&current, ABSENT], "2"));
    let lines = [r#"if-match: "a,b""#, &format!(r#"{current}, W/"c""#)];
    server.send("PUT /v1/keys/a", &lines, "2").assert(204);
    let changed = [EXISTS, &format!("if-none-match: {etag}")];
    server.send("PUT /v1/keys/a", &changed, "3").assert(204);
    assert_failed(server.send("PUT /v1/keys/b", &changed, "3"));
}

fn a_read_with_the_current_tag_is_not_modified(server: &TestServer) {
    let get = |condition: &str| server.send("GET /v1/keys/a", &[condition], "");
    let written = server.put("a", "1").assert(204);
    let cached = format!("if-none-match: W/{}", written.header("etag").unwrap());
    let unchanged = get(&cached).assert(304);
    assert_eq!(unchanged.if_match(), written.if_match());
    assert_eq!(unchanged.text(), "");
    server.put("a", "2").assert(204);
    for condition in [&cached, EXISTS, "if-none-match: !"] {
        assert_eq!(get(condition).assert(200).text(), "2");
    }
    get(ABSENT).assert(304);
    assert_failed(get(&written.if_match()));
    server.send("GET /v1/keys/b", &[EXISTS], "").assert(404);
}

fn a_tag_survives_a_compressing_proxy(server: &TestServer) {
    let written = server.put("a", "1").assert(204);
    let etag = written.header("etag").unwrap();
    assert_eq!(server.get("a").header("ringlab-etag"), Some(etag));
    let rewritten = format!("if-match: {}-gzip\"", etag.strip_suffix('"').unwrap());
    put(server, &rewritten, "2").assert(204);
    assert_failed(put(server, &rewritten, "3"));
}

fn every_route_takes_conditions(server: &TestServer) {
    let classic = |condition: &str| server.send("POST /client/put/a", &[condition], "value=1");
    classic(ABSENT).assert(201);
    classic(ABSENT).assert(412);
    let read = server.call("GET /client/get/a");
    classic(&read.if_match()).assert(201);
    classic(&read.if_match()).assert(412);

    let delete = json!({"operations": [{"op": "delete", "key": "a"}]}).to_string();
    assert_failed(server.send("POST /v1/batch", &[EXISTS], delete));
    assert_failed(server.send("GET /v1/keys", &[&read.if_match()], ""));
    for method in ["GET", "HEAD"] {
        let unchanged = server.send(&format!("{method} /v1/keys"), &[ABSENT], "");
        assert_eq!(unchanged.assert(304).header("content-length"), None);
    }
    server.get("a").assert(200);
}

fn a_batch_takes_conditions(server: &TestServer) {
    let create = json!({"op": "put", "key": "a", "value": "", "if_none_match": "*"});
    let results = server.batch(json!([create, create, {"op": "get", "key": "a"}]));
    assert_eq!(statuses(&results), [204, 412, 200]);
    assert_eq!(results[1]["error"]["code"], "precondition_failed");
    let etag = &results[0]["etag"];
    assert_eq!(results[2]["etag"], *etag);
    assert_eq!(server.get("a").header("etag"), etag.as_str());
    let delete = json!({"op": "delete", "key": "a", "if_match": etag});
    assert_eq!(statuses(&server.batch(json!([delete, delete]))), [204, 412]);
}

fn racing_increments_lose_nothing(server: &TestServer) {
    let increment = || loop {
        let read = server.get("a").assert(200);
        let next = read.text().parse::<u32>().unwrap() + 1;
        let write = put(server, &read.if_match(), &next.to_string());
        if write.status == 204 {
            break;
        }
        assert_failed(write);
    };
    server.put("a", "0").assert(204);
    thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| (0..5).for_each(|_| increment()));
        }
    });
    assert_eq!(server.get("a").text(), "40");
}
