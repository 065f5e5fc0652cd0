//! `?ttl=` and deadlines.

use std::time::SystemTime;

use serde_json::json;

use super::{Case, clear};
use crate::harness::{TestServer, statuses};

const DAY_MS: u64 = 86_400_000;

pub(super) const CASES: &[Case] = &[
    an_expired_key_is_missing_everywhere,
    each_put_sets_or_clears_the_deadline,
    rejects_an_invalid_ttl,
    a_batch_can_keep_a_deadline,
    a_backup_keeps_deadlines,
    an_import_drops_expired_values_and_merges_equal_ones,
];

fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

fn an_expired_key_is_missing_everywhere(server: &TestServer) {
    server.put("a", "older").assert(204);
    let written = server.put("a?ttl=1", "x").assert(204);
    server.wait_for(|| server.get("a").status == 404);
    server.call("GET /client/get/a").assert(404);
    assert!(server.list("", 10).is_empty());
    let backup = server.call("GET /v1/admin/export").assert(200).text();
    assert!(backup.ends_with("\"keys\":0}\n"), "{backup}");
    let put = |condition: &str| server.send("PUT /v1/keys/a", &[condition], "y");
    put(&written.if_match()).assert(412);
    put("if-none-match: *").assert(204);
    assert_eq!(server.get("a").assert(200).expires_at(), None);
}

fn each_put_sets_or_clears_the_deadline(server: &TestServer) {
    for days in [3650, 1] {
        let before = now();
        let target = format!("a?ttl={}", days * 86_400);
        server.put(&target, "x").assert(204);
        let start = server.get("a").assert(200).expires_at().unwrap() - days * DAY_MS;
        // The store's clock and this one may differ a little.
        assert!(
            (before - 60_000..now() + 60_000).contains(&start),
            "{start}"
        );
    }
    assert_eq!(server.call("GET /client/get/a").text(), "x");
    server.put("a", "x").assert(204);
    assert_eq!(server.get("a").assert(200).expires_at(), None);
}

fn rejects_an_invalid_ttl(server: &TestServer) {
    for ttl in ["", "0", "-1", "1.5", "1s", "315360001"] {
        let response = server.put(&format!("a?ttl={ttl}"), "x");
        response.assert_refused(400, "bad_request");
    }
    for method in ["GET", "DELETE"] {
        let response = server.call(&format!("{method} /v1/keys/a?ttl=1"));
        response.assert_refused(400, "bad_request");
    }
    server.get("a").assert(404);
}

fn a_batch_can_keep_a_deadline(server: &TestServer) {
    let get = json!({"op": "get", "key": "a"});
    let results = server.batch(json!([{"op": "put", "key": "a", "value": "", "ttl": 86_400}, get]));
    let deadline = results[1]["siblings"][0]["expires_at_ms"].as_u64().unwrap();
    assert_eq!(server.get("a").expires_at(), Some(deadline));

    let put = |at| json!({"op": "put", "key": "a", "value": "eA==", "expires_at_ms": at, "if_match": "*"});
    let results = server.batch(json!([put(deadline), get, put(0), get]));
    assert_eq!(statuses(&results), [204, 200, 204, 404]);
    assert_eq!(results[1]["siblings"][0]["expires_at_ms"], deadline);
}

fn a_backup_keeps_deadlines(server: &TestServer) {
    server.put("a?ttl=86400", "x").assert(204);
    server.put("b", "x").assert(204);
    let deadline = server.get("a").expires_at().unwrap();
    let backup = server.call("GET /v1/admin/export").assert(200).text();
    clear(server);
    server.put("b?ttl=86400", "y").assert(204);
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_eq!(server.get("a").assert(200).expires_at(), Some(deadline));
    assert_eq!(server.get("b").assert(200).expires_at(), None);
}

fn an_import_drops_expired_values_and_merges_equal_ones(server: &TestServer) {
    let until = |deadline: u64| json!({"value": "eA==", "expires_at_ms": deadline});
    let (sooner, later) = (now() + DAY_MS, 253_402_300_799_999);
    let records = [
        json!({"key": "expired", "siblings": [until(1)]}),
        json!({"key": "missing", "siblings": [until(1)]}),
        json!({"key": "partly", "siblings": [until(1), {"value": "eQ=="}]}),
        json!({"key": "equal", "siblings": [until(later), until(sooner)]}),
        json!({"key": "forever", "siblings": [until(sooner), {"value": "eA=="}]}),
    ];
    server.put("expired", "older").assert(204);
    let backup = records.map(|record| record.to_string()).join("\n");
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_eq!(server.get("expired").assert(200).text(), "older");
    server.get("missing").assert(404);
    assert_eq!(server.get("partly").assert(200).text(), "y");
    assert_eq!(server.get("equal").assert(200).expires_at(), Some(later));
    assert_eq!(server.get("forever").assert(200).expires_at(), None);
}
