//! DxHash (Dong, Wang 2021, arXiv 2107.07930), which draws buckets until it finds an occupied one.

use super::slots::Slots;
use super::{Buckets, SplitMix64};

/// Capacity as a multiple of the initial node count, matching Ringlab's anchor. Spare capacity
/// makes lookups slower.
const CAPACITY_FACTOR: usize = 2;
const CAPACITY_MIN: usize = 64;

#[derive(Clone)]
pub(super) struct Dx {
    capacity: u32,
    /// Bitmap of occupied buckets.
    has_node: Vec<u64>,
    /// Stack of vacated buckets, which are reused before fresh ones.
    removed: Vec<u32>,
    slots: Slots,
}

impl Buckets for Dx {
    fn new(nodes: usize) -> Self {
        let capacity = (nodes * CAPACITY_FACTOR).max(CAPACITY_MIN);
        let mut dx = Self {
            capacity: capacity as u32,
            has_node: vec![0; capacity.div_ceil(64)],
            removed: Vec::new(),
            slots: Slots::default(),
        };
        (0..nodes).for_each(|_| dx.add());
        dx
    }

    fn node(&self, hash: u64) -> usize {
        let mut rng = SplitMix64(hash);
        loop {
            let bucket = rng.below(self.capacity);
            if self.has_node[bucket as usize / 64] & bit(bucket) != 0 {
                return self.slots.node(bucket);
            }
        }
    }

    fn add(&mut self) {
        let bucket = self.removed.pop().unwrap_or(self.slots.nodes());
        assert!(bucket < self.capacity, "capacity exceeded");
        self.has_node[bucket as usize / 64] |= bit(bucket);
        self.slots.add(bucket);
    }

    fn remove(&mut self, index: usize) {
        let bucket = self.slots.remove(index);
        self.has_node[bucket as usize / 64] &= !bit(bucket);
        self.removed.push(bucket);
    }
}

/// Returns the mask for `bucket` within its bitmap word.
const fn bit(bucket: u32) -> u64 {
    1 << (bucket % 64)
}
