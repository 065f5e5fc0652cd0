//! An HAProxy process.

use std::fs::{self, File};
use std::process::{Child, Command};

use tempfile::TempDir;

use crate::{PASSWORD, free_port, tool, wait_until};

/// An HAProxy that passes one port on to some others.
pub struct Haproxy {
    port: u16,
    child: Child,
    directory: TempDir,
}

impl Haproxy {
    /// Starts HAProxy with one `listen` section, and waits for each server's first health check.
    ///
    /// The section's `bind` and `server` lines are replaced with a free port on loopback, and with
    /// `servers`. It may refer to the nodes' password as `$VALKEY_PASSWORD`.
    pub fn start(section: &str, servers: &[String]) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let port = free_port();
        let mut config = "global\n  maxconn 500\n  nbthread 1\n".to_owned();
        for line in section.lines() {
            if !matches!(line.split_whitespace().next(), Some("bind" | "server")) {
                config += &format!("{line}\n");
            }
        }
        config += &format!("  option log-health-checks\n  bind 127.0.0.1:{port}\n");
        for server in servers {
            config += &format!("  server {server} {server}\n");
        }
        fs::write(directory.path().join("config"), config).expect("a configuration file");
        let child = Command::new(tool("haproxy"))
            .args(["-db", "-f", "config"])
            .env("VALKEY_PASSWORD", PASSWORD)
            .current_dir(&directory)
            .stderr(File::create(directory.path().join("log")).expect("a log file"))
            .spawn()
            .expect("HAProxy starts");
        let mut proxy = Self {
            port,
            child,
            directory,
        };
        wait_until("HAProxy has checked its servers", || {
            let (status, log) = (proxy.child.try_wait(), proxy.log());
            assert!(matches!(status, Ok(None)), "HAProxy has ended: {log}");
            let is_checked =
                |server| ["succeeded", "failed"].map(|result| format!("/{server} {result}"));
            let mut lines = servers.iter().map(is_checked);
            lines.all(|results| results.iter().any(|result| log.contains(result)))
        });
        proxy
    }

    /// Returns the host and port for clients.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Returns how often `server` has come back after it was marked down.
    pub fn returns_of(&self, server: &str) -> usize {
        self.log().matches(&format!("/{server} is UP")).count()
    }

    fn log(&self) -> String {
        fs::read_to_string(self.directory.path().join("log")).expect("the log is readable")
    }
}

impl Drop for Haproxy {
    fn drop(&mut self) {
        // These fail only if the process is already gone.
        self.child.kill().and_then(|()| self.child.wait()).ok();
    }
}
