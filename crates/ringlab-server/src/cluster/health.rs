//! Decides whether the cluster is ready.

use ringlab::store::protocol::NodeState;

use super::Cluster;
use crate::api_error::{ApiResult, Code};

impl Cluster {
    /// Fails unless every key can be read and written.
    pub(super) fn check_cluster_ready(&self) -> ApiResult<()> {
        if let Some(id) = self.local_node() {
            self.check_node_ready()?;
            // A rolling restart stops the next node once this succeeds.
            let view = self.view();
            let is_joining = view
                .reports
                .get(&id)
                .is_some_and(|report| report.state == NodeState::Joining);
            if is_joining || !view.missing(id).is_empty() {
                let message = format!(
                    "node {} is still receiving its data; see /v1/admin/status",
                    id.0
                );
                return Err(Code::Unavailable.error(message));
            }
        }
        if self.view().is_ready() {
            return Ok(());
        }
        Err(Code::Unavailable.error("some keys have no quorum; see /v1/admin/status"))
    }
}
