//! Real Valkey, Redis and HAProxy processes for tests. Dropping one kills it.
//!
//! `cargo xtask setup` installs the programs. Everything here panics on failure.

mod cluster;
mod haproxy;
mod host;
mod node;
mod recorded;

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};
use std::{env, thread};

pub use cluster::Cluster;
pub use haproxy::Haproxy;
pub use host::Host;
pub use node::{DURABLE, Node, PASSWORD};
pub use recorded::{RELEASES, fixture, move_recorded_peers, releases_since};

/// Only a broken test waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

/// Finds Valkey's `server` or `cli` program, or else that of Redis.
pub fn program(kind: &str) -> PathBuf {
    find(&format!("valkey-{kind}")).unwrap_or_else(|| tool(&format!("redis-{kind}")))
}

/// Finds a program on `PATH`, or among those that `cargo xtask setup` has installed.
pub fn tool(name: &str) -> PathBuf {
    find(name).unwrap_or_else(|| panic!("this test needs {name}; run `cargo xtask setup`"))
}

fn find(name: &str) -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = env::split_paths(&path).chain(["bin", "valkey/bin"].map(installed));
    let mut files = folders.map(|folder| folder.join(name));
    files.find(|file| file.is_file())
}

/// Returns a path in the directory that `cargo xtask setup` installs to.
fn installed(path: &str) -> PathBuf {
    let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target/tools");
    tools.join(path)
}

/// Returns an unused port. It is below the ephemeral range, so no outgoing connection can take it.
pub fn free_port() -> u16 {
    static NEXT: LazyLock<AtomicU16> = LazyLock::new(|| fastrand::u16(10_000..19_000).into());
    loop {
        let port = NEXT.fetch_add(1, Ordering::Relaxed);
        if TcpListener::bind(("127.0.0.1", port)).is_ok() {
            return port;
        }
    }
}

/// Polls until `condition` holds.
#[track_caller]
pub fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let started = Instant::now();
    while !condition() {
        assert!(
            started.elapsed() < TIMEOUT,
            "timed out waiting until {what}"
        );
        thread::sleep(Duration::from_millis(20));
    }
}
