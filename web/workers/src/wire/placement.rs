//! A placement of keys that does not come from the simulated cluster, as the ring draws it.

use ringlab_sim::internal::lab::protocol::KeySample;
use serde::{Deserialize, Serialize};

use crate::spans::Span;

/// Samples and spans refer to the node at index `i` by the id `i + 1`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Placement {
    pub nodes: Vec<PlacedNode>,
    /// The ranges after the change. Empty if the algorithm has none.
    pub ranges: Vec<Span>,
    /// The ranges that change primary.
    pub changed: Vec<Span>,
    pub sample: KeySample,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlacedNode {
    pub name: String,
    /// The fraction of the keys for which it is the primary.
    pub share: f64,
    /// The fraction that its weight calls for.
    pub fair: f64,
}
