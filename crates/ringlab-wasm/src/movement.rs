//! Bindings for the data movement between two rings.
//!
//! Results are flattened rows. Each starts with a token range `(after, to]`, followed by node IDs.

use ringlab_core::ring::movement;
use ringlab_core::ring::{NodeId, Replication, Ring, TokenRange};
use wasm_bindgen::prelude::*;

/// The ownership changes between two rings, using the first ring's node IDs.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Movement(pub(crate) movement::Movement);

#[wasm_bindgen]
impl Movement {
    /// Returns the ranges that change primary, as `[after, to, old primary, new primary]`.
    #[must_use]
    pub fn primaries(&self) -> Vec<u64> {
        let mut rows = Vec::new();
        for row in self.0.primaries() {
            push(&mut rows, row.range, &[row.from, row.to]);
        }
        rows
    }

    /// Returns the required transfers, as `[after, to, source, target]`.
    #[must_use]
    pub fn copies(&self) -> Vec<u64> {
        let mut rows = Vec::new();
        for row in self.0.copies() {
            push(&mut rows, row.range, &[row.from, row.to]);
        }
        rows
    }

    /// Returns the ranges that nodes gain, as `[after, to, node]`.
    #[must_use]
    pub fn gains(&self) -> Vec<u64> {
        let mut rows = Vec::new();
        for row in self.0.gains() {
            push(&mut rows, row.range, &[row.node]);
        }
        rows
    }

    /// Returns the ranges that nodes give up, as `[after, to, node]`.
    #[must_use]
    pub fn drops(&self) -> Vec<u64> {
        let mut rows = Vec::new();
        for row in self.0.drops() {
            push(&mut rows, row.range, &[row.node]);
        }
        rows
    }

    /// Returns the ranges whose new primary already has the data, as `[after, to]`.
    #[must_use]
    pub fn rerouted(&self) -> Vec<u64> {
        ranges(self.0.rerouted())
    }

    /// Returns the ranges whose new primary needs a copy first, as `[after, to]`.
    #[must_use]
    #[wasm_bindgen(js_name = toCopy)]
    pub fn to_copy(&self) -> Vec<u64> {
        ranges(self.0.to_copy())
    }

    /// Returns the ranges without a surviving replica, as `[after, to]`.
    #[must_use]
    pub fn lost(&self) -> Vec<u64> {
        ranges(self.0.lost())
    }

    /// Returns four fractions of the ring: ranges that change primary, the rerouted and the copied
    /// part of those, and lost ranges.
    #[must_use]
    pub fn shares(&self) -> Vec<f64> {
        vec![
            TokenRange::share_of(self.0.moved_width()),
            TokenRange::share_of(self.0.rerouted_width()),
            TokenRange::share_of(self.0.to_copy_width()),
            TokenRange::share_of(self.0.lost_width()),
        ]
    }
}

impl Movement {
    pub(crate) fn between(
        before: &Ring,
        after: &Ring,
        replication: Replication,
        dead: &[u32],
    ) -> Self {
        let alive = |node: NodeId| !dead.contains(&node.0);
        let (before, after) = ((before, replication), (after, replication));
        Self(movement::Movement::between(before, after, alive))
    }
}

fn ranges(ranges: &[TokenRange]) -> Vec<u64> {
    let mut rows = Vec::new();
    for &range in ranges {
        push(&mut rows, range, &[]);
    }
    rows
}

fn push(rows: &mut Vec<u64>, range: TokenRange, nodes: &[NodeId]) {
    rows.extend_from_slice(&[range.after.0, range.to.0]);
    for &NodeId(node) in nodes {
        rows.push(node.into());
    }
}
