//! The gateway, on real Valkey or Redis processes.

mod cluster;
mod single;

use ringlab_server::valkey::Options;

use crate::harness::TestServer;

fn gateway(url: String) -> TestServer {
    TestServer::with(1, |config| config.backend = Some(Options::new(url)))
}
