//! Lowers the resource limits of a running server, then restores them.

use std::net::TcpStream;

use rustix::process::{Resource, Rlimit, getrlimit, prlimit};

use crate::support::{Http, Server, wait_until};

/// Sets the server's soft limit while `action` runs.
fn with_limit<T>(server: &Server, resource: Resource, limit: u64, action: impl FnOnce() -> T) -> T {
    let lowered = Rlimit {
        current: Some(limit),
        ..getrlimit(resource)
    };
    let previous = prlimit(Some(server.pid()), resource, lowered).unwrap();
    let result = action();
    prlimit(Some(server.pid()), resource, previous).unwrap();
    result
}

fn value() -> String {
    "x".repeat(2000)
}

/// Writes numbered keys until one is refused, and returns how many were stored.
fn write_until_refused(http: &Http) -> u32 {
    for number in 0..1000 {
        let (status, body) = http
            .send("PUT", &format!("/v1/keys/{number}"), &value())
            .unwrap();
        if status != 204 {
            assert!(
                [503, 507].contains(&status) && body.contains("may_be_stored"),
                "{status} {body}"
            );
            assert_ne!(number, 0);
            return number;
        }
    }
    panic!("the limit was never reached");
}

fn assert_recovers(mut server: Server, stored: u32) {
    let http = server.http();
    wait_until("writes resume", || {
        http.status("PUT", &format!("/v1/keys/{stored}"), &value()) == Some(204)
    });
    server.settle();
    server.restart();
    let contents = server.contents();
    for number in 0..=stored {
        assert_eq!(contents[&number.to_string()], [value()]);
    }
}

/// A file size limit cuts a write short as a full disk does, and needs no privileges.
#[test]
fn a_full_disk_refuses_writes_and_serves_reads() {
    for nodes in ["--nodes=1", "--nodes=3"] {
        let server = Server::start(&[nodes, "--client-timeout=600"]);
        let http = server.http();
        let stored = with_limit(&server, Resource::Fsize, 50_000, || {
            let stored = write_until_refused(&http);
            wait_until("the cause is reported", || {
                http.status("PUT", "/v1/keys/more", &value()) == Some(507)
            });
            assert_eq!(http.send("GET", "/v1/keys/0", ""), Some((200, value())));
            stored
        });
        assert_recovers(server, stored);
    }
}

#[test]
fn running_out_of_descriptors_is_temporary() {
    let server = Server::start(&[
        "--set=memtable-bytes=16384,log-segment-bytes=16384",
        "--client-timeout=600",
    ]);
    let http = server.http();
    // Opens the connection and the logs while that is still possible.
    assert_eq!(http.status("PUT", "/v1/keys/first?w=3", "value"), Some(204));
    let stored = with_limit(&server, Resource::Nofile, 3, || {
        let _waiting = TcpStream::connect(server.url.trim_start_matches("http://")).unwrap();
        wait_until("accept fails", || server.log().contains("cannot accept"));
        write_until_refused(&http)
    });
    assert_recovers(server, stored);
}
