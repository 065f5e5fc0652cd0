//! The limits on the work that this process gives its nodes.

use ringlab_core::internal::api::REQUESTS_MAX;
use ringlab_core::internal::node::REQUESTS_IN_FLIGHT_MAX;

use super::Cluster;
use crate::backend::{Limit, Refusals, Usage};
use crate::driver::REQUEST_BACKLOG_MAX;

/// Maximum number of pages read at once, so that scans cannot crowd out other requests.
const SCANS_MAX: usize = 4;

pub(super) struct Limits {
    pub(super) operations: Limit,
    pub(super) scans: Limit,
    /// The nodes enforce these two. Their refusals are counted here, to outlast a node's restart.
    pub(super) node_queues: Refusals,
    pub(super) node_requests: Refusals,
}

impl Default for Limits {
    fn default() -> Self {
        let busy = "too many requests; try again later";
        Self {
            operations: Limit::new("operations", REQUESTS_MAX, busy),
            scans: Limit::new("scans", SCANS_MAX, busy),
            node_queues: Refusals::default(),
            node_requests: Refusals::default(),
        }
    }
}

impl Cluster {
    pub(super) fn limit_usage(&self) -> Vec<Usage> {
        let (limits, state) = (&self.limits, self.state());
        let backlogs = state.nodes.values().map(|node| node.mailbox().backlog());
        let backlog = Some(backlogs.max().unwrap_or(0) as usize);
        let mut usage = vec![
            limits.operations.usage(),
            limits.scans.usage(),
            limits
                .node_queues
                .usage("node_queue_bytes", backlog, REQUEST_BACKLOG_MAX as usize),
            limits
                .node_requests
                .usage("node_requests", None, REQUESTS_IN_FLIGHT_MAX),
        ];
        usage.extend(self.peers.is_none().then(|| self.write_order.usage()));
        usage.extend(self.peers.as_ref().map(|peers| peers.network.usage()));
        usage
    }
}
