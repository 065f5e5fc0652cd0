//! Recent read latencies, used to choose the replicas and the delay for hedged reads.
//!
//! All arithmetic is on integers so that every platform makes the same decisions.

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::{self, SortedMap};

/// Size of the sliding window for percentiles.
const SAMPLES_MAX: usize = 128;
/// Samples required before a percentile is reported.
const SAMPLES_MIN: usize = 16;
/// Maximum number of nodes with a moving average.
const TRACKED_NODES_MAX: usize = 4_096;
/// A new sample has weight `1 / SMOOTHING`, which gives a half-life of about six replies.
const SMOOTHING: u64 = 8;

/// Latencies of replies to reads.
#[derive(Clone, Debug, Default)]
pub(super) struct Latencies {
    /// The latest samples from all nodes, in microseconds.
    recent: VecDeque<u64>,
    /// A moving mean for each node, in microseconds.
    means: SortedMap<NodeId, u64>,
}

impl Latencies {
    pub(super) fn add(&mut self, node: NodeId, latency: Duration) {
        let latency = latency.as_micros() as u64;
        if self.recent.len() == SAMPLES_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(latency);
        if !self.means.contains_key(&node) && self.means.len() == TRACKED_NODES_MAX {
            self.means.pop_first();
        }
        let mean = self.means.entry(node).or_insert(latency);
        *mean = (*mean * (SMOOTHING - 1) + latency) / SMOOTHING;
    }

    /// Sorts nodes by mean latency. Nodes without samples come first so that they get measured.
    pub(super) fn fastest_first(&self, nodes: &mut [NodeId]) {
        sorted::sort_by_key(nodes, |node| self.means.get(node).copied().unwrap_or(0));
    }

    /// Returns a percentile of recent latencies, or `None` if there are too few samples.
    pub(super) fn percentile(&self, percent: u32) -> Option<Duration> {
        if self.recent.len() < SAMPLES_MIN {
            return None;
        }
        let mut recent: Vec<u64> = self.recent.iter().copied().collect();
        sorted::sort(&mut recent);
        let index = (recent.len() * percent as usize).div_ceil(100).max(1) - 1;
        recent.get(index).copied().map(Duration::from_micros)
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn percentiles_use_recent_samples() {
        let mut latencies = Latencies::default();
        for micros in 0..SAMPLES_MIN as u64 {
            assert_eq!(latencies.percentile(50), None);
            latencies.add(NodeId(1), Duration::from_micros(1_000_000 + micros));
        }
        for micros in 1..=SAMPLES_MAX as u64 {
            latencies.add(NodeId(1), Duration::from_micros(micros));
        }
        let at = |percent| latencies.percentile(percent).unwrap().as_micros();
        assert_eq!((at(1), at(50), at(99)), (2, 64, 127));
    }

    #[test]
    fn sorts_unmeasured_then_fastest_nodes_first() {
        let mut latencies = Latencies::default();
        for (node, millis) in [(1, 30), (2, 10), (3, 20)] {
            latencies.add(NodeId(node), Duration::from_millis(millis));
        }
        let mut nodes = [1, 2, 3, 4].map(NodeId);
        latencies.fastest_first(&mut nodes);
        assert_eq!(nodes, [4, 2, 3, 1].map(NodeId));
        // Recent samples outweigh old ones.
        for _ in 0..20 {
            latencies.add(NodeId(2), Duration::from_millis(50));
        }
        latencies.fastest_first(&mut nodes);
        assert_eq!(nodes, [4, 3, 1, 2].map(NodeId));
    }
}
