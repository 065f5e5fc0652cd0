//! Chooses the nodes that carry out a repair or a compaction for an operator.

use ringlab_core::internal::api::Surface;
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::{NodeId, RingError};

use super::View;
use super::status::problem;
use crate::api_error::{ApiResult, Code};

/// Returns `node`, or else the members that can repair. Fails if there is none.
pub(super) fn for_repair(view: &View, node: Option<NodeId>) -> ApiResult<Vec<NodeId>> {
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
    let reason = problem(view, id, Surface::Http);
    let reason = reason.as_deref().unwrap_or("it is down or has yet to join");
    Err(Code::Unavailable.error(format!("node {} cannot repair: {reason}", id.0)))
}

/// Returns the members that can compact, or only `node`. Fails if there is none.
pub(super) fn for_compaction(view: &View, node: Option<NodeId>) -> ApiResult<Vec<NodeId>> {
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
        let reason = problem(view, first, Surface::Http);
        return Err(Code::Unavailable.error(format!(
            "node {} cannot compact: {}",
            first.0,
            reason.as_deref().unwrap_or("it is down or has yet to join")
        )));
    }
    Ok(nodes)
}
