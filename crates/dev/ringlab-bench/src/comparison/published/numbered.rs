//! Stateless algorithms over consecutively numbered buckets. Only the last bucket can be removed.

use std::marker::PhantomData;

use super::{Buckets, SplitMix64};

/// A stateless bucket function.
pub(super) trait BucketFn: Clone + Send + Sync + 'static {
    /// Maps `hash` to `0..buckets`. `buckets` must be nonzero.
    fn bucket(hash: u64, buckets: u32) -> u32;
}

#[derive(Clone)]
pub(super) struct Numbered<F> {
    buckets: u32,
    function: PhantomData<F>,
}

impl<F: BucketFn> Buckets for Numbered<F> {
    fn new(nodes: usize) -> Self {
        let (buckets, function) = (nodes as u32, PhantomData);
        Self { buckets, function }
    }

    fn node(&self, hash: u64) -> usize {
        F::bucket(hash, self.buckets) as usize
    }

    fn add(&mut self) {
        self.buckets += 1;
    }

    fn remove(&mut self, index: usize) {
        assert_eq!(
            index + 1,
            self.buckets as usize,
            "only the last node can be removed"
        );
        self.buckets -= 1;
    }
}

/// FlipHash (Masson, Lee 2024, arXiv 2402.17549), using the authors' crate.
#[derive(Clone)]
pub(super) struct Flip;

impl BucketFn for Flip {
    fn bucket(hash: u64, buckets: u32) -> u32 {
        fliphash::fliphash_64(hash, ..=u64::from(buckets - 1)) as u32
    }
}

/// JumpBackHash (Ertl 2024, arXiv 2403.18682), using the `jump-back-hash` crate.
#[derive(Clone)]
pub(super) struct JumpBack;

impl BucketFn for JumpBack {
    fn bucket(hash: u64, buckets: u32) -> u32 {
        jump_back_hash::bucket(&mut SplitMix64(hash), buckets)
    }
}
