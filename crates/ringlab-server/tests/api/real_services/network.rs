//! A gateway behind a stable address, such as a DNS name, a virtual IP or a NAT.

use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::Duration;

use super::put_if;
use super::relay::Relay;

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
fn replaces_idle_connections_that_are_dropped_silently() {
    let (primary, _replica) = super::primary_and_replica();
    let (relay, server) = Relay::start(&primary);
    for key in ["a?w=1", "a"] {
        server.put(key, "tea").assert(204);
        // The gateway tests a connection that has been idle for over a second.
        thread::sleep(Duration::from_millis(1100));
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
    for key in ["a?w=1", "b"] {
        let condition = server.put(key, "tea").assert(204).if_match();
        relay.loses_next_reply.store(true, SeqCst);
        let lost = put_if(&server, key, &condition, "jam");
        assert!(matches!(lost.status, 503 | 504), "{lost:?}");
        assert_eq!(lost.json()["error"]["may_be_stored"], true);
        assert_eq!(server.get(key).text(), "jam");
        put_if(&server, key, &condition, "ham").assert_refused(412, "precondition_failed");
    }
}
