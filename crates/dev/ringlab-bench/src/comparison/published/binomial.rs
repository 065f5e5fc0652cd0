//! BinomialHash (Coluzzi et al. 2024, arXiv 2406.19836). Buckets form a binary tree in level order,
//! and a hash that lands past the last bucket is redrawn.

use super::SplitMix64;
use super::numbered::BucketFn;

/// Redraws before falling back to the smaller tree. More tries improve balance.
const TRIES: usize = 4;

#[derive(Clone)]
pub(super) struct Binomial;

impl BucketFn for Binomial {
    fn bucket(hash: u64, buckets: u32) -> u32 {
        let tree_size = buckets.next_power_of_two();
        let bucket = within_level(hash, tree_size);
        if bucket < buckets {
            return bucket;
        }
        // A draw below `smaller` falls back to the smaller tree, which is complete.
        let smaller = tree_size / 2;
        let mut rng = SplitMix64(hash);
        (0..TRIES)
            .map(|_| rng.draw() as u32 % tree_size)
            .take_while(|&bucket| bucket >= smaller)
            .find(|&bucket| bucket < buckets)
            .unwrap_or_else(|| within_level(hash, smaller))
    }
}

/// Maps `hash` into a complete tree; `buckets` must be a power of two.
///
/// The low bits select the level. A separate draw selects the position within it, so that a new
/// bucket does not take all its keys from one existing bucket.
fn within_level(hash: u64, buckets: u32) -> u32 {
    let bucket = hash as u32 % buckets;
    if bucket < 2 {
        return bucket;
    }
    let level = 1 << bucket.ilog2();
    level + SplitMix64(hash ^ u64::from(level)).draw() as u32 % level
}
