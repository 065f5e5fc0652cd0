//! MementoHash (Coluzzi et al. 2023, arXiv 2306.09783): jump hash plus a record of removed buckets.

use std::collections::HashMap;

use ringlab::placement::jump_bucket;

use super::slots::Slots;
use super::{Buckets, SplitMix64};

#[derive(Clone)]
pub(super) struct Memento {
    /// Number of jump hash buckets, including removed ones.
    length: u32,
    removed: HashMap<u32, Removal>,
    /// The bucket for the next added node.
    next: u32,
    slots: Slots,
}

/// The record of a removed bucket.
#[derive(Clone, Copy)]
struct Removal {
    /// Number of working buckets after the removal, which is also the replacement bucket.
    remaining: u32,
    /// The previously removed bucket.
    previous: u32,
}

impl Memento {
    fn bucket(&self, hash: u64) -> u32 {
        let remaining = |bucket| self.removed.get(&bucket).map(|removed| removed.remaining);
        let mut bucket = jump_bucket(hash, self.length);
        while let Some(end) = remaining(bucket) {
            bucket = SplitMix64(hash ^ u64::from(bucket)).below(end);
            // Follow replacements for buckets removed no later than this one. The outer loop
            // handles later removals.
            while let Some(other) = remaining(bucket).filter(|&remaining| remaining >= end) {
                bucket = other;
            }
        }
        bucket
    }
}

impl Buckets for Memento {
    fn new(nodes: usize) -> Self {
        let mut memento = Self {
            length: 0,
            removed: HashMap::new(),
            next: 0,
            slots: Slots::default(),
        };
        (0..nodes).for_each(|_| memento.add());
        memento
    }

    fn node(&self, hash: u64) -> usize {
        self.slots.node(self.bucket(hash))
    }

    fn add(&mut self) {
        let bucket = self.next;
        self.slots.add(bucket);
        self.next = match self.removed.remove(&bucket) {
            Some(removed) => removed.previous,
            None => bucket + 1,
        };
        self.length = self.length.max(bucket + 1);
    }

    fn remove(&mut self, index: usize) {
        let bucket = self.slots.remove(index);
        if self.removed.is_empty() && bucket + 1 == self.length {
            self.length = bucket;
        } else {
            let remaining = self.length - self.removed.len() as u32 - 1;
            let previous = self.next;
            self.removed.insert(
                bucket,
                Removal {
                    remaining,
                    previous,
                },
            );
        }
        self.next = bucket;
    }
}
