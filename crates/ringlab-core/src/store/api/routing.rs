//! Decides which node coordinates a request, and how many requests run at once.

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::protocol::layout::Placement;

/// Maximum number of requests in the nodes at once, which bounds the records they hold in memory.
/// It leaves room for single requests beside those of batches and imports.
pub const REQUESTS_MAX: usize = 384;

/// Returns how many writes of a batch count as one request towards [`REQUESTS_MAX`], if no record that
/// they read or write exceeds `record_bytes`.
#[must_use]
pub const fn writes_per_slot(record_bytes: u64) -> usize {
    const SMALL_RECORD_BYTES: u64 = 16 << 10;
    if record_bytes <= SMALL_RECORD_BYTES {
        8
    } else {
        1
    }
}

/// Picks the first healthy replica of `token`, or else one of the driver's `nodes`. A node is healthy
/// if it [is fit](crate::store::supervision::NodeSummary::is_fit_to_coordinate). Another is picked only if
/// no healthy one is serving.
///
/// Besides saving a hop, this gives all writes of a key one coordinator that stores it. That is why
/// racing [replacing](crate::store::Request::replacing) writes leave no siblings.
pub fn pick_coordinator(
    placement: &Placement,
    token: Token,
    nodes: impl Iterator<Item = NodeId> + Clone,
    is_serving: impl Fn(NodeId) -> bool,
    is_healthy: impl Fn(NodeId) -> bool,
) -> Option<NodeId> {
    let replicas = placement.replicas(token);
    let candidates = replicas.iter().copied().chain(nodes);
    let mut serving = candidates.filter(|&id| is_serving(id));
    let healthy = serving.clone().find(|&id| is_healthy(id));
    healthy.or_else(|| serving.next())
}
