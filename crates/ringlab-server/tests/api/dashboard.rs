//! `/ui` and the overview behind it.

use std::io::read_to_string;

use flate2::read::GzDecoder;
use serde_json::json;

use crate::harness::TestServer;

#[test]
fn a_plain_build_says_how_to_get_the_dashboard() {
    let server = TestServer::new(1);
    for target in ["GET /ui", "GET /ui/"] {
        assert!(server.call(target).text().contains("cargo xtask dist"));
    }
}

#[test]
fn the_files_need_no_token_but_the_data_does() {
    let server = TestServer::with(1, |config| {
        config.token = Some("secret".into());
        config
            .dashboard
            .insert("index.html".into(), b"<head></head>");
        config.dashboard.insert("a/b.wasm".into(), b"\0asm");
    });
    assert_eq!(server.call("GET /ui").header("location"), Some("ui/"));
    assert!(
        server
            .call("GET /ui/")
            .assert(200)
            .text()
            .contains("ringlab-live")
    );
    assert_eq!(
        server.call("GET /ui/a/b.wasm").header("content-type"),
        Some("application/wasm")
    );
    server.call("GET /ui/../v1/admin/overview").assert(404);
    server.call("GET /v1/admin/overview").assert(401);
}

#[test]
fn the_files_are_compressed_on_request_and_can_be_revalidated() {
    let server = TestServer::with(1, |config| {
        config.dashboard.insert("a.js".into(), b"let a;");
        config.dashboard.insert("b.js".into(), b"let b;");
    });
    let get = |path: &str, header: &str| server.send(&format!("GET /ui/{path}"), &[header], "");
    for encodings in ["gzip, deflate, br", "br, GZIP ; q=0.5"] {
        let response = get("a.js", &format!("Accept-Encoding: {encodings}"));
        assert_eq!(response.header("content-encoding"), Some("gzip"));
        assert_eq!(response.header("vary"), Some("Accept-Encoding"));
        let text = read_to_string(GzDecoder::new(&*response.body)).unwrap();
        assert_eq!(text, "let a;");
    }
    for encodings in ["identity", "br, gzip;q=0"] {
        let response = get("a.js", &format!("Accept-Encoding: {encodings}"));
        assert_eq!(response.text(), "let a;");
    }
    let first = server.call("GET /ui/a.js");
    let condition = format!("If-None-Match: {}", first.header("etag").unwrap());
    get("a.js", &condition).assert(304);
    get("b.js", &condition).assert(200);
}

#[test]
fn a_brotli_file_is_preferred_unless_the_server_has_changed_the_original() {
    let server = TestServer::with(1, |config| {
        for (name, contents) in [
            ("a.wasm", "plain"),
            ("a.wasm.br", "brotli"),
            ("index.html", "<head></head>"),
            ("index.html.br", "without the Live view"),
        ] {
            config.dashboard.insert(name.into(), contents.as_bytes());
        }
    });
    let get = |path: &str, encodings: &str| {
        let header = format!("Accept-Encoding: {encodings}");
        server.send(&format!("GET /ui/{path}"), &[&header], "")
    };
    let response = get("a.wasm", "gzip, deflate, br");
    assert_eq!(response.header("content-encoding"), Some("br"));
    assert_eq!(response.header("content-type"), Some("application/wasm"));
    assert_eq!(response.text(), "brotli");
    let response = get("a.wasm", "gzip, br;q=0");
    assert_eq!(response.header("content-encoding"), Some("gzip"));
    assert_eq!(get("a.wasm", "identity").text(), "plain");
    assert!(get("", "br").text().contains("ringlab-live"));
}

#[test]
fn the_overview_counts_only_key_requests() {
    let server = TestServer::new(3);
    server.put("a", "tea").assert(204);
    server.get("missing").assert(404);
    server.call("GET /client/get/a").assert(200);
    server.call("DELETE /coordinator/9").assert(500);
    server.status();
    let overview = server.call("GET /v1/admin/overview").json();
    assert_eq!(
        ["reads", "writes", "errors"].map(|name| &overview["traffic"][name]),
        [2, 1, 0]
    );
    assert_eq!(overview["placement"]["ring"]["members"], json!([1, 2, 3]));
}
