//! The released binary that a test starts from, and what it can do.

use std::env;
use std::path::PathBuf;
use std::process::Command;

use crate::support::Server;

pub(super) struct Release {
    pub(super) program: PathBuf,
    pub(super) features: Features,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Features {
    /// Conditional writes and deadlines, which both came in 0.1.2.
    pub(super) has_conditions: bool,
    pub(super) has_counters: bool,
}

impl Release {
    /// Goes by the binary's help, because the early releases all report the same version.
    pub(super) fn from_environment() -> Self {
        let program = PathBuf::from(env::var_os("RINGLAB_RELEASED_BINARY").unwrap());
        let takes_ttl = |subcommand| {
            let help = Command::new(&program).args([subcommand, "--help"]).output();
            String::from_utf8_lossy(&help.unwrap().stdout).contains("--ttl")
        };
        let features = Features {
            has_conditions: takes_ttl("put"),
            has_counters: takes_ttl("increment"),
        };
        Self { program, features }
    }

    /// Prepares a server without starting it.
    pub(super) fn server(&self, args: &[&str]) -> Server {
        let mut server = Server::new(args);
        server.program.clone_from(&self.program);
        server
    }
}
