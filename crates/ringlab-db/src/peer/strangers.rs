//! Notices members of another cluster that dial this process. They do so if it was one of them, lost
//! its disk with the secret, and founded a cluster of its own.
//!
//! Such callers are not authenticated, so this only ever leads to a warning.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use ringlab_core::ring::NodeId;

/// How long the warning outlasts the latest call. A member redials every second.
const MEMORY: Duration = Duration::from_secs(15);
const LOG_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Strangers {
    /// The latest caller's node id and address, and when it called.
    latest: Option<(u32, IpAddr, Instant)>,
    logged: Option<Instant>,
}

impl Strangers {
    /// Records a call from a node with another secret.
    pub(super) fn observe(&mut self, node: NodeId, from: IpAddr) {
        self.latest = Some((node.0, from, Instant::now()));
        if self.logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL)
            && let Some(warning) = self.warning()
        {
            self.logged = Some(Instant::now());
            tracing::warn!("{warning}");
        }
    }

    pub(super) fn warning(&self) -> Option<String> {
        let (node, from, _) = self.latest.filter(|(.., at)| at.elapsed() < MEMORY)?;
        Some(format!(
            "node {node} of ANOTHER CLUSTER is dialling this process from {from}; if this machine \
             lost its disk, it is now serving a second cluster without your data: export any new \
             writes, stop it, empty its data directory, copy the secret from that node and start \
             with --join; otherwise remove this address from the other cluster"
        ))
    }
}
