//! `--cors-origin`.

use crate::client::Response;
use crate::harness::TestServer;

const APP: &str = "https://app.test";
const ALLOWED_ORIGIN: &str = "access-control-allow-origin";

fn call(server: &TestServer, target: &str, origin: &str, headers: &[&str]) -> Response {
    let origin = format!("origin: {origin}");
    server.send(target, &[headers, &[&origin]].concat(), "")
}

fn preflight(server: &TestServer, path: &str, origin: &str) -> Response {
    let headers = [
        "access-control-request-method: PUT",
        "access-control-request-headers: authorization,if-match",
    ];
    call(server, &format!("OPTIONS {path}"), origin, &headers)
}

#[test]
fn is_off_by_default() {
    let server = TestServer::new(1);
    let refused = preflight(&server, "/v1/keys/a", APP);
    assert_eq!(refused.header(ALLOWED_ORIGIN), None);
    let message = refused.assert_refused(403, "forbidden");
    assert!(message.contains("--cors-origin"), "{message}");
    assert_eq!(server.get("a").header("vary"), None);
}

#[test]
fn a_listed_origin_may_use_keys_and_nothing_else() {
    let server = TestServer::with(1, |config| {
        config.cors_origins = vec!["https://App.test".into()]
    });
    for path in ["/v1/keys", "/v1/keys/a/b", "/v1/batch"] {
        let granted = preflight(&server, path, APP).assert(204);
        assert_eq!(granted.header(ALLOWED_ORIGIN), Some(APP));
        let headers = granted.header("access-control-allow-headers");
        assert_eq!(headers, Some("authorization,if-match"));
    }
    call(&server, "PUT /v1/keys/a", APP, &[]).assert(204);
    let read = call(&server, "GET /v1/keys/a", APP, &[]).assert(200);
    assert_eq!(read.header(ALLOWED_ORIGIN), Some(APP));
    let exposed = read.header("access-control-expose-headers").unwrap();
    assert!(exposed.contains("ETag") && exposed.contains("Ringlab-Context"));
    // Browsers apply this only to requests without CORS, such as those of <img> and <script>.
    let embedding = read.header("cross-origin-resource-policy");
    assert_eq!(embedding, Some("same-origin"));
    assert_eq!(server.get("a").header("vary"), Some("Origin"));

    for (target, origin) in [
        ("DELETE /v1/keys/a", "https://app.test:8443"),
        ("DELETE /v1/keys/a", "http://app.test"),
        ("DELETE /v1/keys/a", "null"),
        ("GET /v1/admin/export", APP),
        ("POST /coordinator/node", APP),
        ("GET /metrics", APP),
    ] {
        let path = target.split_once(' ').unwrap().1;
        for refused in [
            call(&server, target, origin, &[]),
            preflight(&server, path, origin),
        ] {
            assert_eq!(refused.assert(403).header(ALLOWED_ORIGIN), None);
        }
    }
    call(&server, "GET /v1/keys/a", APP, &["host: app.test"]).assert(403);
}

#[test]
fn any_origin_needs_a_token_except_for_its_preflight() {
    let mut server = TestServer::stopped(1);
    server.config.cors_origins = vec!["*".into()];
    server.assert_cannot_start("set `Config::token`");
    server.config.token = Some("data".into());
    server.start();
    preflight(&server, "/v1/keys/a", APP).assert(204);
    let refused = call(&server, "PUT /v1/keys/a", APP, &[]).assert(401);
    assert_eq!(refused.header(ALLOWED_ORIGIN), Some(APP));
    let token = ["authorization: Bearer data"];
    call(&server, "PUT /v1/keys/a", APP, &token).assert(204);
    call(&server, "GET /v1/admin/status", APP, &token).assert(403);
}

#[test]
fn an_origin_that_could_never_match_is_refused() {
    let mut server = TestServer::stopped(1);
    for origin in [
        "",
        "null",
        "app.test",
        "https://app.test/",
        "https://app.test:443",
        "https://app.test:x",
        "https://*.app.test",
        "https://me@app.test",
    ] {
        server.config.cors_origins = vec![origin.into()];
        server.assert_cannot_start("is not an origin");
    }
    let valid = ["http://[::1]:5173", "tauri://localhost", APP];
    server.config.cors_origins = valid.map(String::from).into();
    server.start();
    preflight(&server, "/v1/batch", valid[0]).assert(204);
}
