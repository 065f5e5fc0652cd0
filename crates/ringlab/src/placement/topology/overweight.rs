//! Names the node whose weight makes a lookup table too large.

use super::Node;
use crate::placement::PlacementError;
use crate::ring::RingError;

/// How the errors about limits that weights can exceed name them.
const WEIGHTED_LIMITS: [&str; 2] = ["points", "virtual nodes"];

/// Adds the heaviest of `nodes` to an error about a limit that their weights exceed. The result is
/// a [`RingError`], because [`PlacementError::Full`] can hold only a fixed text.
pub(super) fn name_heaviest(error: PlacementError, nodes: &[Node]) -> PlacementError {
    // The first of equals is named.
    let weighted = nodes.iter().rev().filter(|node| node.weight > 1.0);
    let Some(Node { name, weight, .. }) = weighted.max_by(|a, b| a.weight.total_cmp(&b.weight))
    else {
        return error;
    };
    let (what, limit) = match &error {
        PlacementError::Full { what, limit } => (*what, *limit),
        PlacementError::Name(RingError::Full { what, limit }) => (what.as_str(), *limit),
        PlacementError::Name(RingError::Weight(_)) => {
            return RingError::Weight(format!("{name}={weight}")).into();
        }
        _ => return error,
    };
    if !WEIGHTED_LIMITS.iter().any(|start| what.starts_with(start)) {
        return error;
    }
    let what = format!("{what} ({name} has the highest weight, {weight}; scale the weights down)");
    RingError::Full { what, limit }.into()
}
