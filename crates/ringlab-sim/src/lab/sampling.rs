//! Picks the few hundred keys that stand for a whole key set in a picture.
//!
//! A plain random sample of that size would misstate a node's share by about 10%, which is more
//! than the imbalance that it is meant to show. This one is stratified by old and new primary. Each
//! stratum takes its keys in a fixed order, so most of the sample survives a change.

use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;

use super::protocol::SampledKey;

/// The size of a sample, unless there are fewer keys.
pub const SAMPLE_KEYS: usize = 600;
/// The most rows that are examined.
const CANDIDATES_MAX: u32 = 1 << 16;
/// With more primaries than this, each has too few keys in the sample to be a stratum.
const STRATIFIED_NODES_MAX: usize = 100;

/// Returns the distance between the rows to examine in a key set of `keys` keys.
#[must_use]
pub fn stride(keys: u32) -> usize {
    keys.div_ceil(CANDIDATES_MAX).max(1) as usize
}

/// Returns the ascending indices of up to [`SAMPLE_KEYS`] candidates. The share of them that
/// changes primary is that of all candidates, to the nearest key.
///
/// Where it has a choice, it also spreads the tokens evenly over the remainders by each of
/// `divisors`, so that the same sample is fair to `hash mod n`.
///
/// # Panics
///
/// Panics if a divisor is 0.
#[must_use]
pub fn select(candidates: &[SampledKey], divisors: &[usize]) -> Vec<usize> {
    let size = SAMPLE_KEYS.min(candidates.len());
    let mut primaries = SortedSet::new();
    let is_crowded = candidates
        .iter()
        .any(|key| primaries.insert(key.to) && primaries.len() > STRATIFIED_NODES_MAX);
    let stratum = |key: &SampledKey| Stratum {
        moves: key.from != key.to,
        primaries: (!is_crowded).then_some((key.to, key.from)),
    };
    let mut quotas = apportion(candidates.iter().map(stratum), size);
    let mut order: Vec<_> = (0..candidates.len()).collect();
    order.sort_by_cached_key(|&index| rank(candidates[index].token));

    let mut tallies: Vec<_> = divisors.iter().map(|&divisor| vec![0; divisor]).collect();
    let mut chosen = SortedSet::new();
    for must_be_even in [true, false] {
        for &index in &order {
            if chosen.len() == size {
                break;
            }
            let key = &candidates[index];
            let remainder = |tally: &[usize]| (key.token.0 % tally.len() as u64) as usize;
            let has_room = |tally: &Vec<_>| tally[remainder(tally)] < size.div_ceil(tally.len());
            let quota = quotas.entry(stratum(key)).or_default();
            if *quota > 0 && (!must_be_even || tallies.iter().all(has_room)) && chosen.insert(index)
            {
                *quota -= 1;
                for tally in &mut tallies {
                    let remainder = remainder(tally);
                    tally[remainder] += 1;
                }
            }
        }
    }
    chosen.into_iter().collect()
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Stratum {
    moves: bool,
    /// The new primary and the old one.
    primaries: Option<(NodeId, NodeId)>,
}

/// Divides `size` among strata in proportion to their members. Rounding the running total keeps
/// every run of adjacent strata within one of its exact share.
fn apportion(members: impl Iterator<Item = Stratum>, size: usize) -> SortedMap<Stratum, usize> {
    let mut quotas = SortedMap::new();
    for stratum in members {
        *quotas.entry(stratum).or_default() += 1;
    }
    let total = quotas.values().sum::<usize>() as u64;
    let (mut seen, mut given) = (0, 0);
    for quota in quotas.values_mut() {
        seen += *quota as u64;
        let due = ((seen * size as u64 + total / 2) / total) as usize;
        *quota = due - given;
        given = due;
    }
    quotas
}

/// Orders tokens independently of their place on the ring.
const fn rank(token: Token) -> u32 {
    token.0 as u32
}
