//! A gateway behind a stable address, such as a DNS name, a virtual IP or a NAT.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU16, AtomicU32};
use std::thread;

use ringlab_testkit::Node;

use super::{gateway, put_if};
use crate::harness::TestServer;

#[derive(Default)]
struct Relay {
    /// The port that new connections lead to, or 0 to leave them unanswered.
    target: AtomicU16,
    /// Raising this makes the open connections lose their data, without closing them.
    epoch: AtomicU32,
    /// Set to deliver the next script but lose its connection's replies.
    loses_next_reply: AtomicBool,
}

impl Relay {
    /// Returns a relay to `node`, and a gateway that goes through it.
    fn start(node: &Node) -> (Arc<Self>, TestServer) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let relay = Arc::new(Self::default());
        relay.target.store(node.port, SeqCst);
        let shared = relay.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let relay = shared.clone();
                thread::spawn(move || relay.forward(&client));
            }
        });
        (
            relay,
            gateway(node.url().replace(&node.address(), &address)),
        )
    }

    fn forward(&self, mut client: &TcpStream) -> io::Result<()> {
        let epoch = self.epoch.load(SeqCst);
        let server = &match self.target.load(SeqCst) {
            0 => return io::copy(&mut client, &mut io::sink()).map(drop),
            port => TcpStream::connect(("127.0.0.1", port))?,
        };
        let loses_replies = AtomicBool::new(false);
        let copy = |is_reply: bool, mut from: &TcpStream, mut to: &TcpStream| {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                let bytes = &buffer[..length];
                let is_script = bytes.windows(4).any(|word| word == b"EVAL");
                if !is_reply && is_script && self.loses_next_reply.swap(false, SeqCst) {
                    loses_replies.store(true, SeqCst);
                }
                let is_lost = is_reply && loses_replies.load(SeqCst);
                if self.epoch.load(SeqCst) == epoch && !is_lost {
                    to.write_all(bytes)?;
                }
            }
            to.shutdown(Shutdown::Both)
        };
        thread::scope(|scope| {
            scope.spawn(|| copy(true, server, client));
            copy(false, client, server)
        })
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn follows_an_address_to_the_promoted_replica() {
    let (old, new) = super::primary_and_replica();
    let (relay, server) = Relay::start(&old);
    server.put("a?w=2", "tea").assert(204);
    old.run("FAILOVER");
    server.wait_for(|| old.info("master_link_status") == "up");
    server.wait_for(|| server.call("GET /readyz").status == 503);
    relay.target.store(new.port, SeqCst);
    server.put("a", "jam").assert(204);
    server.wait_for(|| server.put("b?w=2", "ham").status == 204);
    assert_eq!(new.query::<String>(("GET", "a")), "jam");
    server.wait_for(|| server.call("GET /readyz").status == 200);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn follows_an_address_away_from_a_primary_that_keeps_running() {
    let (old, new) = (Node::start(&[]), Node::start(&[]));
    new.run(("SET", "a", "tea"));
    let (relay, server) = Relay::start(&old);
    server.get("a").assert(404);
    relay.target.store(new.port, SeqCst);
    server.wait_for(|| server.get("a").status == 200);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn replaces_connections_that_are_dropped_silently() {
    let (primary, _replica) = super::primary_and_replica();
    let (relay, server) = Relay::start(&primary);
    for key in ["a", "a?w=2"] {
        server.put(key, "tea").assert(204);
        relay.epoch.fetch_add(1, SeqCst);
        server.put(key, "jam").assert(204);
    }

    relay.target.store(0, SeqCst);
    relay.epoch.fetch_add(1, SeqCst);
    server.wait_for(|| server.call("GET /readyz").status == 503);
    relay.target.store(primary.port, SeqCst);
    server.wait_for(|| server.call("GET /readyz").status == 200);
    assert_eq!(server.get("a").assert(200).text(), "jam");
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_conditional_write_that_loses_its_reply_may_be_stored() {
    let (primary, _replica) = super::primary_and_replica();
    let (relay, server) = Relay::start(&primary);
    for key in ["a", "b?w=2"] {
        let condition = server.put(key, "tea").assert(204).if_match();
        relay.loses_next_reply.store(true, SeqCst);
        let lost = put_if(&server, key, &condition, "jam");
        assert!(matches!(lost.status, 503 | 504), "{lost:?}");
        assert_eq!(lost.json()["error"]["may_be_stored"], true);
        assert_eq!(server.get(key).text(), "jam");
        put_if(&server, key, &condition, "ham").assert_refused(412, "precondition_failed");
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_plain_write_that_is_applied_twice_does_not_restore_an_etag() {
    let node = Node::start(&[]);
    let ((relay, server), direct) = (Relay::start(&node), gateway(node.url()));
    let put = || server.send("PUT /v1/keys/a", &["content-type: text/plain"], "tea");
    direct.put("a", "old").assert(204);
    relay.loses_next_reply.store(true, SeqCst);
    // The second attempt cannot connect until the first one's value has been read.
    relay.target.store(0, SeqCst);
    let first = thread::scope(|scope| {
        scope.spawn(|| put().assert(204));
        direct.wait_for(|| direct.get("a").text() == "tea");
        let first = direct.get("a");
        relay.target.store(node.port, SeqCst);
        first
    });
    put_if(&direct, "a", &first.if_match(), "jam").assert(412);
}
