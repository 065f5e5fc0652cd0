//! Listings in byte order.

use serde_json::json;

use super::Case;
use crate::harness::TestServer;

pub(super) const CASES: &[Case] = &[
    keys_come_in_byte_order_between_the_bounds,
    a_later_page_lacks_deleted_keys_and_needs_the_same_prefix,
    a_small_limit_passes_over_expired_keys,
];

fn keys_come_in_byte_order_between_the_bounds(server: &TestServer) {
    let keys = [
        "%00", "a", "a%00", "a/1", "a/10", "a/2", "a%FF", "b", "%FF", "%FF%FF",
    ];
    for key in keys.iter().rev() {
        server.put(key, "").assert(204);
    }
    for (query, expected) in [
        ("ordered", &keys[..]),
        ("ordered&prefix=a", &keys[1..7]),
        ("ordered&prefix=%FF", &keys[8..]),
        ("start=a/1&end=a/2", &keys[3..5]),
        ("prefix=a/&start=a&end=z", &keys[3..6]),
        ("start=b&end=a", &[]),
        ("values&end=a/", &keys[..3]),
    ] {
        for limit in [1, 3, 100] {
            assert_eq!(server.list_in_order(query, limit), expected, "{query}");
            let mut reversed = server.list_in_order(&format!("{query}&reverse"), limit);
            reversed.reverse();
            assert_eq!(reversed, expected, "{query}");
        }
    }
}

fn a_later_page_lacks_deleted_keys_and_needs_the_same_prefix(server: &TestServer) {
    server.fill(5, "");
    let mut page = json!({"keys": [], "cursor": ""});
    let target = |prefix: &str, page: &serde_json::Value| {
        let cursor = page["cursor"].as_str().unwrap();
        format!("GET /v1/keys?ordered&limit=2&prefix={prefix}&cursor={cursor}")
    };
    let next = |page: &mut serde_json::Value| {
        *page = server.call(&target("k", page)).assert(200).json();
        // On a busy machine, a page may end before it has a key.
        page["keys"] != json!([])
    };
    while !next(&mut page) {}
    assert_eq!(page["keys"], json!(["k0", "k1"]));
    let refused = server.call(&target("j", &page));
    assert!(
        refused
            .assert_refused(400, "bad_request")
            .contains("prefix")
    );
    server.call("DELETE /v1/keys/k2").assert(204);
    while !next(&mut page) {}
    assert_eq!(page["keys"][0], "k3");
}

fn a_small_limit_passes_over_expired_keys(server: &TestServer) {
    let put = |n: u32| {
        let deadline = (n % 20 != 19).then_some(1);
        json!({"op": "put", "key": format!("k{n:02}"), "value": "", "expires_at_ms": deadline})
    };
    server.batch(Vec::from_iter((0..70).map(put)));
    assert_eq!(server.list_in_order("ordered", 1), ["k19", "k39", "k59"]);
    assert_eq!(
        server.list_in_order("reverse&values", 2),
        ["k59", "k39", "k19"]
    );
}
