//! A Valkey that accepts no more connections.

use std::fs;

use redis::{Connection, cmd};
use ringlab_server::valkey::Options;
use ringlab_testkit::{Node, free_port};

use super::gateway;
use crate::harness::TestServer;

const CAUSE: &str = "has reached maxclients; raise";

fn run(connection: &mut Connection, words: &str) {
    let words = Vec::from_iter(words.split(' '));
    cmd(words[0]).arg(&words[1..]).exec(connection).unwrap();
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_that_cannot_start_names_maxclients() {
    let mut server = TestServer::stopped(1);
    let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let [cert, key] =
        ["cert.pem", "key.pem"].map(|name| format!("{}/{name}", server.scratch.path().display()));
    fs::write(&cert, identity.cert.pem()).unwrap();
    fs::write(&key, identity.signing_key.serialize_pem()).unwrap();
    let port = free_port().to_string();
    let settings = [
        ["--tls-port", &port],
        ["--tls-cert-file", &cert],
        ["--tls-key-file", &key],
        ["--tls-auth-clients", "no"],
    ];
    let node = Node::start(settings.as_flattened());
    let mut admin = node.connection();
    run(&mut admin, "ACL SETUSER default nopass");
    run(&mut admin, "CONFIG SET maxclients 1");

    for url in [node.url(), format!("redis://{}", node.address())] {
        server.config.backend = Some(Options::new(url));
        server.assert_cannot_start(CAUSE);
    }
    let options = Options::new(format!("rediss://127.0.0.1:{port}"));
    server.config.backend.insert(options).ca_certificate = Some(cert.into());
    server.assert_cannot_start("maxclients");
}

#[test]
#[ignore = "needs other servers"]
fn requests_and_the_status_name_maxclients() {
    let node = Node::start(&[]);
    node.run(("SET", "a", "tea"));
    let server = gateway(node.url());
    let mut admin = node.connection();
    run(&mut admin, "CONFIG SET maxclients 1");

    // Only the connection for reads is open so far.
    let message = server.put("a", "jam").assert_refused(503, "unavailable");
    assert!(message.contains(CAUSE), "{message}");
    assert_eq!(server.get("a").assert(200).text(), "tea");

    run(&mut admin, "CLIENT KILL TYPE normal");
    server.wait_for(|| server.nodes("problem")[0].to_string().contains(CAUSE));
    let listing = server.call("GET /v1/keys");
    let message = listing.assert_refused(503, "unavailable");
    assert!(message.contains(CAUSE), "{message}");

    run(&mut admin, "CONFIG SET maxclients 100");
    server.put("a", "jam").assert(204);
}
