//! Derives a sequence of hashes from a key's hash, for algorithms that probe more than once.

use ringlab_core::internal::ring::mix;

use super::distinct::first_distinct;

/// The SplitMix64 increment, an odd number.
const GAMMA: u64 = 0x9e37_79b9_7f4a_7c15;
/// Draws per requested owner before falling back to index order. The fallback is only reached when
/// nearly all nodes are requested.
const TRIES: usize = 64;

/// Maps `hash` proportionally onto `0..bound`. Returns 0 if `bound` is 0.
#[inline]
pub(super) const fn scale(hash: u64, bound: u64) -> usize {
    ((hash as u128 * bound as u128) >> 64) as usize
}

/// Returns the hash at `index` in the sequence. Index 0 is `hash` itself.
#[inline]
pub(super) const fn draw(hash: u64, index: u64) -> u64 {
    if index == 0 {
        hash
    } else {
        mix(hash.wrapping_add(index.wrapping_mul(GAMMA)))
    }
}

/// Fills `owners` with distinct nodes by applying `owner` to successive draws, and returns the
/// count. This provides replicas for algorithms that define only a primary.
pub(super) fn first_by_draws(
    hash: u64,
    nodes: usize,
    owners: &mut [usize],
    owner: impl Fn(u64) -> usize,
) -> usize {
    let tries = (TRIES * owners.len().min(nodes)) as u64;
    let drawn = (0..tries).map(|index| owner(draw(hash, index)));
    first_distinct(drawn.chain(0..nodes), nodes, owners)
}
