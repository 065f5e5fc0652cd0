//! Detects duplicate write messages, so that a replica never assigns two dots to one write.
//!
//! A second dot would survive a later write that superseded the first, resurrecting the old value.

use std::collections::{BTreeSet, VecDeque};

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::protocol::RequestId;

/// Number of recent writes remembered per coordinator. It equals the coordinator's limit on
/// in-flight requests.
pub(crate) const DEDUP_WINDOW: usize = 16_384;

/// The IDs of recent writes, by coordinator.
#[derive(Clone, Debug, Default)]
pub(super) struct WriteDedup {
    windows: SortedMap<NodeId, Window>,
}

/// The most recent writes of one coordinator.
#[derive(Clone, Debug, Default)]
struct Window {
    writes: BTreeSet<RequestId>,
    /// Oldest first.
    order: VecDeque<RequestId>,
}

impl WriteDedup {
    /// Estimates the memory that a clone allocates. Ascending IDs leave the tree half full.
    pub(super) fn clone_bytes(&self) -> usize {
        let writes: usize = self.windows.values().map(|window| window.order.len()).sum();
        3 * writes * size_of::<RequestId>()
    }

    /// Drops the windows of coordinators that have left the cluster.
    pub(super) fn retain(&mut self, is_member: impl Fn(NodeId) -> bool) {
        self.windows
            .retain(|&coordinator, _| is_member(coordinator));
    }

    /// Records a write and returns `false` if it repeats one of its coordinator's last `limit` writes.
    /// O(log writes).
    pub(super) fn insert(&mut self, coordinator: NodeId, request: RequestId, limit: usize) -> bool {
        let windows = &mut self.windows;
        let window = windows
            .entry_near(coordinator, coordinator.index())
            .or_default();
        if !window.writes.insert(request) {
            return false;
        }
        window.order.push_back(request);
        // A coordinator has at most `limit` requests in flight, so the oldest write has usually
        // ended.
        if window.order.len() > limit
            && let Some(oldest) = window.order.pop_front()
        {
            window.writes.remove(&oldest);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn keeps_separate_window_per_coordinator() {
        let mut dedup = WriteDedup::default();
        let id = |number| RequestId { number, leg: 0 };
        assert!(dedup.insert(NodeId(1), id(0), DEDUP_WINDOW));
        for number in 0..2 * DEDUP_WINDOW as u64 {
            assert!(dedup.insert(NodeId(2), id(number), DEDUP_WINDOW));
        }
        assert!(
            !dedup.insert(NodeId(1), id(0), DEDUP_WINDOW),
            "another coordinator's writes must not evict it"
        );
        for number in 1..=DEDUP_WINDOW as u64 {
            assert!(dedup.insert(NodeId(1), id(number), DEDUP_WINDOW));
        }
        assert!(dedup.insert(NodeId(1), id(0), DEDUP_WINDOW));
        dedup.retain(|node| node == NodeId(2));
        assert_eq!(
            dedup.windows.len(),
            1,
            "a departed coordinator's window is dropped"
        );
    }
}
