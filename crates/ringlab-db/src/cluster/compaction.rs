//! Compactions that an operator requests.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::{NodeId, RingError};
use ringlab_wire::AdminRequest;

use super::status::problem;
use super::{Cluster, Progress, View};
use crate::api_error::{ApiResult, Code};

impl Cluster {
    /// Compacts `node`, or else every node that can, and waits up to `wait` for them to finish.
    pub async fn compact(
        self: &Arc<Self>,
        node: Option<NodeId>,
        wait: Duration,
    ) -> ApiResult<Progress> {
        self.refresh().await;
        let nodes = choose(&self.view(), node)?;
        for &id in &nodes {
            self.administer(AdminRequest::Compact(id)).await?;
        }
        let is_done = |view: &View| {
            let mut reports = nodes.iter().filter_map(|id| view.reports.get(id));
            !reports.any(|report| report.is_running() && report.is_compacting)
        };
        Ok(self.await_done(wait, is_done).await)
    }
}

/// Returns the members that can compact, or only `node`. Fails if there is none.
fn choose(view: &View, node: Option<NodeId>) -> ApiResult<Vec<NodeId>> {
    let mut nodes: Vec<_> = view.members().into_keys().collect();
    if let Some(id) = node {
        if !nodes.contains(&id) {
            return Err(RingError::UnknownNode(id).into());
        }
        nodes = vec![id];
    }
    let first = nodes.first().copied().ok_or_else(super::view::no_node)?;
    let can_compact = |report: &NodeReport| report.is_serving() && !report.is_disk_full;
    nodes.retain(|id| view.reports.get(id).is_some_and(can_compact));
    if nodes.is_empty() {
        let reason = problem(view, first);
        return Err(Code::Unavailable.error(format!(
            "node {} cannot compact: {}",
            first.0,
            reason.as_deref().unwrap_or("it is down or has yet to join")
        )));
    }
    Ok(nodes)
}
