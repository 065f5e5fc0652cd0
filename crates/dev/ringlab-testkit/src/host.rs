//! Where a process runs.

use std::path::Path;
use std::process::Command;

/// Loopback, or a network namespace that the test has created.
#[derive(Clone)]
pub struct Host {
    pub(crate) ip: String,
    namespace: Option<String>,
}

impl Host {
    /// Returns the test's own host.
    pub fn loopback() -> Self {
        Self {
            ip: "127.0.0.1".into(),
            namespace: None,
        }
    }

    /// Describes the namespace that `ip netns` knows by `name`, and that has the address `ip`.
    pub fn in_namespace(name: String, ip: String) -> Self {
        Self {
            ip,
            namespace: Some(name),
        }
    }

    pub(crate) fn command(&self, program: &Path) -> Command {
        let Some(namespace) = &self.namespace else {
            return Command::new(program);
        };
        let mut command = Command::new("ip");
        command.args(["netns", "exec", namespace]).arg(program);
        command
    }
}
