//! Handles `ringlab repair`: has nodes reconcile their data with their peers, and waits for them.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::ring::{NodeId, RingError};
use ringlab_wire::AdminRequest;

use super::status::problem;
use super::{Cluster, Progress, View};
use crate::api_error::{ApiResult, Code};

impl Cluster {
    /// Repairs `node`, or else every running node, and waits up to `wait` for them to finish.
    pub async fn repair(
        self: &Arc<Self>,
        node: Option<NodeId>,
        wait: Duration,
    ) -> ApiResult<Progress> {
        self.refresh().await;
        let nodes = choose(&self.view(), node)?;
        for &id in &nodes {
            self.administer(AdminRequest::Repair(id)).await?;
        }
        let progress = |view: &View, id| view.reports.get(id)?.repair.clone();
        let view = self.view();
        let requested = |id| Some((id, progress(&view, id)?.requested_at));
        let requested: Vec<_> = nodes.iter().filter_map(requested).collect();
        let is_done = |view: &View| {
            requested.iter().all(|&(id, at)| {
                progress(view, id).is_some_and(|repair| repair.completed_through >= at)
            })
        };
        Ok(self.await_done(wait, is_done).await)
    }
}

/// Returns `node`, or else the members that can repair. Fails if there is none.
fn choose(view: &View, node: Option<NodeId>) -> ApiResult<Vec<NodeId>> {
    view.check_settled()?;
    let members = view.members();
    if let Some(id) = node.filter(|id| !members.contains_key(id)) {
        return Err(RingError::UnknownNode(id).into());
    }
    let is_chosen = |id: &NodeId| node.is_none_or(|node| node == *id);
    let able: Vec<_> = view.serving().map(|(id, _)| id).filter(is_chosen).collect();
    let Some(id) = members
        .into_keys()
        .find(is_chosen)
        .filter(|_| able.is_empty())
    else {
        return Ok(able);
    };
    let reason = problem(view, id);
    let reason = reason.as_deref().unwrap_or("it is down or has yet to join");
    Err(Code::Unavailable.error(format!("node {} cannot repair: {reason}", id.0)))
}
