//! Lowers the resource limits of a running server, then restores them.

use std::net::TcpStream;

use rustix::process::{Resource, Rlimit, getrlimit, prlimit};

use crate::support::{Http, KillOnDrop, Server, wait_until};

/// Sets the server's soft limit while `action` runs.
pub(crate) fn with_limit<T>(
    server: &Server,
    resource: Resource,
    limit: u64,
    action: impl FnOnce() -> T,
) -> T {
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

/// Starts a server with a short deadline, because the write that hits a limit waits for it.
fn start(option: &str) -> Server {
    let server = Server::start(&[option, "--client-timeout=600"]);
    server.ok(&["put", "first", "value", "-w3"]);
    server.ok(&["settings", "request-deadline=500ms"]);
    server
}

/// Writes numbered keys until the server answers 507, and returns how many were stored.
fn write_until_refused(http: &Http) -> u32 {
    let mut stored = 0;
    wait_until("writes are refused", || {
        let (status, body) = http
            .send("PUT", &format!("/v1/keys/{stored}"), &value())
            .unwrap();
        match status {
            204 => stored += 1,
            503 | 504 | 507 => assert!(body.contains("may_be_stored"), "{body}"),
            _ => panic!("{status} {body}"),
        }
        status == 507
    });
    stored
}

fn assert_recovers(mut server: Server, stored: u32) {
    let http = server.http();
    wait_until("writes resume", || {
        http.status("PUT", &format!("/v1/keys/{stored}"), &value()) == Some(204)
    });
    server.restart();
    server.ok(&["settings", "request-deadline=20s"]);
    let contents = server.contents();
    for number in 0..=stored {
        assert_eq!(contents[&number.to_string()], [value()]);
    }
}

/// A file size limit cuts a write short as a full disk does, and needs no privileges.
#[test]
#[ignore = "slow"]
fn a_full_disk_refuses_writes_and_serves_reads() {
    for nodes in ["--nodes=1", "--nodes=3"] {
        let server = start(nodes);
        let http = server.http();
        let stored = with_limit(&server, Resource::Fsize, 50_000, || {
            let stored = write_until_refused(&http);
            wait_until("a read succeeds", || {
                http.send("GET", "/v1/keys/first", "") == Some((200, "value".into()))
            });
            stored
        });
        assert_recovers(server, stored);
    }
}

#[test]
#[ignore = "nightly: slow"]
fn running_out_of_descriptors_is_temporary() {
    let server = start("--set=memtable-bytes=16384,log-segment-bytes=16384");
    let http = server.http();
    // Opens the connection while that is still possible.
    assert_eq!(http.status("GET", "/healthz", ""), Some(200));
    let stored = with_limit(&server, Resource::Nofile, 3, || {
        let _waiting = TcpStream::connect(server.url.trim_start_matches("http://")).unwrap();
        wait_until("accept fails", || server.log().contains("cannot accept"));
        write_until_refused(&http)
    });
    assert_recovers(server, stored);
}

#[test]
#[ignore = "nightly: slow"]
fn a_start_without_enough_descriptors_says_so() {
    let mut server = Server::start(&["--nodes=1"]);
    let expected = server.fill(0..10, "value");
    server.stop();
    let mut node_failures = 0;
    for limit in 8..40 {
        let script = format!("ulimit -n {limit} && exec ringlab serve --http-threads=1");
        let mut command = server.command("sh");
        command
            .args(["-c", &script])
            .stdout(std::process::Stdio::null());
        command.stderr(std::fs::File::create(server.path("errors")).unwrap());
        let mut process = KillOnDrop(command.spawn().unwrap());
        let errors = || std::fs::read_to_string(server.path("errors")).unwrap_or_default();
        wait_until("the process exits or serves", || {
            process.0.try_wait().unwrap().is_some() || errors().contains("opened the cluster")
        });
        drop(process);
        let errors = errors();
        assert!(
            !errors.contains("full") && !errors.contains("chown"),
            "{errors}"
        );
        node_failures += u32::from(errors.contains("raise the limit on file descriptors"));
        if errors.contains("opened the cluster") {
            break;
        }
    }
    assert!(node_failures > 0);
    server.restart();
    assert_eq!(server.contents(), expected);
}
