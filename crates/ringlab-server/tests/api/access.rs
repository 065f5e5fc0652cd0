//! Tokens, browser checks and TLS.

use std::fs;
use std::io::{Read, Write};
use std::net::Ipv4Addr;

use ringlab_server::Tls;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use crate::client::{Response, head};
use crate::harness::TestServer;

#[test]
fn every_route_requires_its_token() {
    let server = TestServer::with(1, |config| {
        config.token = Some("data".into());
        config.admin_token = Some("admin".into());
        config.read_token = Some("read".into());
    });
    let call = |target: &str, token: &str| {
        server.send(target, &[&format!("authorization: Bearer {token}")], "")
    };
    let document = call("GET /openapi.json", "admin").assert(200).json();
    for (path, item) in document["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let target = format!("{} {}", method.to_uppercase(), path.replace(['{', '}'], ""));
            let is_open = path == "/healthz" || path.starts_with("/readyz");
            let is_admin = operation["tags"][0] == "admin"
                || operation["operationId"]
                    .as_str()
                    .unwrap()
                    .ends_with("_node");
            server.call(&target).assert(if is_open { 200 } else { 401 });
            assert_eq!(call(&target, "dat").status == 401, !is_open, "{target}");
            assert_eq!(call(&target, "data").status == 403, is_admin, "{target}");
            let is_read = path.starts_with("/v1/keys") && ["get", "head"].contains(&&method[..]);
            let is_readers = is_open || is_read || ["/v1/batch", "/v1/watch"].contains(&&path[..]);
            assert_eq!(call(&target, "read").status == 403, !is_readers, "{target}");
        }
    }
    call("PUT /v1/keys/a", "data").assert(204);
    call("GET /v1/admin/status", "admin").assert(200);
    assert!(!format!("{:?}", server.config).contains("admin"));
}

#[test]
fn the_read_token_runs_only_batches_of_gets() {
    let mut server = TestServer::stopped(1);
    server.config.read_token = Some("read".into());
    server.assert_cannot_start("needs `Config::token`");
    server.config.token = Some("read".into());
    server.assert_cannot_start("must differ");
    server.config.token = Some("data".into());
    server.start();
    let batch = |operation: &str| {
        let body = format!(r#"{{"operations":[{{"op":"get","key":"a"}},{{{operation}}}]}}"#);
        server.send("POST /v1/batch", &["authorization: Bearer read"], body)
    };
    batch(r#""op":"put","key":"a","value":"""#).assert_refused(403, "forbidden");
    batch(r#""op":"delete","key":"a""#).assert_refused(403, "forbidden");
    let read = batch(r#""op":"get","key":"b""#).assert(200).json();
    assert_eq!(read["results"][0]["status"], 404);
}

#[test]
fn a_public_address_needs_a_token() {
    let mut server = TestServer::stopped(1);
    server.config.listen.set_ip(Ipv4Addr::UNSPECIFIED.into());
    server.config.admin_token = Some("admin".into());
    server.assert_cannot_start("set a token");
    server.config.token = Some(String::new());
    server.assert_cannot_start("a token must be");
    assert!(!server.config.data.exists());
}

#[test]
fn a_public_address_needs_tls_or_consent_to_plain_http() {
    let mut server = TestServer::stopped(1);
    server.config.token = Some("data".into());
    // This mistake is found after those of access, and before the address is bound.
    server.config.connections_max = 0;
    for address in ["0.0.0.0:0", "[::]:0", "192.0.2.1:0", "[::ffff:192.0.2.1]:0"] {
        server.config.listen = address.parse().unwrap();
        server.assert_cannot_start("set `Config::tls`, or listen on 127.0.0.1");
        server.assert_cannot_start("`Config::plain_http`");
    }
    server.config.plain_http = true;
    server.assert_cannot_start("connection limit");
    server.config.token = None;
    server.assert_cannot_start("set a token");

    server.config.token = Some("data".into());
    server.config.plain_http = false;
    server.config.tls = Some(Tls::new("cert.pem", "key.pem"));
    server.assert_cannot_start("connection limit");
    server.config.tls = None;
    for address in ["127.0.0.2:0", "[::1]:0", "[::ffff:127.0.0.1]:0"] {
        server.config.listen = address.parse().unwrap();
        server.assert_cannot_start("connection limit");
    }
}

#[test]
fn foreign_pages_cannot_write() {
    let server = TestServer::with(1, |config| config.allowed_hosts.push("store.test".into()));
    for (host, origin, status) in [
        ("localhost:3000", "http://other.test", 403),
        ("localhost:3000", "http://localhost:8080", 403),
        ("localhost:3000", "null", 403),
        ("localhost.other.test", "http://localhost.other.test", 403),
        ("localhost:3000", "http://localhost:3000", 201),
        ("[::1]:3000", "http://[::1]:3000", 201),
        ("store.test", "https://store.test", 201),
    ] {
        let (host, origin) = (format!("host: {host}"), format!("origin: {origin}"));
        server
            .send("POST /client/put/a", &[&host, &origin], "value=x")
            .assert(status);
    }
}

#[test]
fn serves_https_and_stops_without_waiting_for_a_handshake() {
    let mut server = TestServer::stopped(1);
    let identity = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let [certificate, key] = ["cert.pem", "key.pem"].map(|name| server.scratch.path().join(name));
    server.config.tls = Some(Tls::new(&certificate, &key));
    fs::write(certificate, identity.cert.pem()).unwrap();
    server.assert_cannot_start("key.pem");
    fs::write(key, identity.signing_key.serialize_pem()).unwrap();
    // Both outlast the time for which a test's socket waits.
    server.config.client_timeout *= 2;
    server.config.shutdown_timeout *= 2;
    server.start();
    let mut silent = server.open("");

    let mut roots = RootCertStore::empty();
    roots.add(identity.cert.der().clone()).unwrap();
    #[allow(deprecated, reason = "ring is the only provider in this build")]
    let config = ClientConfig::builder()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let client = ClientConnection::new(config.into(), "localhost".try_into().unwrap()).unwrap();
    let mut stream = StreamOwned::new(client, server.open(""));
    stream
        .write_all(head("PUT /v1/keys/a", &[], 0).as_bytes())
        .unwrap();
    Response::read(stream).assert(204);

    server.begin_shutdown();
    assert_eq!(silent.read(&mut [0]).unwrap(), 0);
}

#[test]
fn an_old_token_has_the_rights_of_its_successor_until_it_is_removed() {
    let mut server = TestServer::stopped(1);
    let rights = |server: &TestServer, token: &str| {
        let header = format!("authorization: Bearer {token}");
        ["GET /v1/keys", "PUT /v1/keys/a", "GET /v1/admin/status"]
            .map(|target| server.send(target, &[&header], "").status)
    };
    server.config.old_token = Some("old-data".into());
    server.assert_cannot_start("`Config::old_token` needs `Config::token`");
    server.config.token = Some("data".into());
    server.config.read_token = Some("read".into());
    server.config.old_read_token = Some("old-data".into());
    server.assert_cannot_start("must differ");
    server.config.old_read_token = Some("old-read".into());
    server.start();
    assert_eq!(rights(&server, "old-data"), [200, 204, 200]);

    server.config.admin_token = Some("admin".into());
    server.config.old_admin_token = Some("old-admin".into());
    server.restart_without(&[]);
    for (token, expected) in [
        ("read", [200, 403, 403]),
        ("data", [200, 204, 403]),
        ("admin", [200, 204, 200]),
    ] {
        assert_eq!(rights(&server, token), expected);
        assert_eq!(rights(&server, &format!("old-{token}")), expected);
    }
    server.config.old_token = None;
    server.restart_without(&[]);
    assert_eq!(rights(&server, "old-data"), [401; 3]);
}
