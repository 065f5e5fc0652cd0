//! Names the node whose weight makes a lookup table too large.

use std::collections::BTreeSet;
use std::sync::Mutex;

use ringlab_core::ring::RingError;

use super::Node;
use crate::placement::PlacementError;

/// How the errors about limits that weights can exceed name them.
const WEIGHTED_LIMITS: [&str; 2] = ["points", "virtual nodes"];
/// Bounds the memory that [`intern`] never frees.
const INTERNED_MAX: usize = 1_024;

/// Adds the heaviest of `nodes` to an error about a limit that their weights exceed.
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
    match error {
        PlacementError::Full { .. } => {
            intern(what).map_or(error, |what| PlacementError::Full { what, limit })
        }
        _ => RingError::Full { what, limit }.into(),
    }
}

/// Gives `text` the lifetime that the public field of [`PlacementError::Full`] requires.
fn intern(text: String) -> Option<&'static str> {
    static INTERNED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut interned = INTERNED.lock().ok()?;
    if !interned.contains(text.as_str()) && interned.len() < INTERNED_MAX {
        interned.insert(text.clone().leak());
    }
    interned.get(text.as_str()).copied()
}
