//! Maps tokens to Merkle buckets by concatenating ranges and splitting them into equal widths.
//!
//! Bucketing by offset instead of by a token's low bits keeps each bucket's records contiguous in
//! storage, which is sorted by token.

use std::sync::Arc;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::settings::BucketCount;
use crate::store::storage::RangeSet;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Buckets {
    ranges: RangeSet,
    /// Each range with its start offset in the concatenation.
    offsets: Arc<[(u128, TokenRange)]>,
    width: u128,
    count: BucketCount,
}

impl Buckets {
    pub(super) fn new(ranges: RangeSet, count: BucketCount) -> Self {
        let mut width = 0;
        let offsets = ranges.ranges().map(|range| {
            let start = width;
            width += range.width();
            (start, range)
        });
        Self {
            offsets: offsets.collect(),
            width,
            ranges,
            count,
        }
    }

    pub(super) const fn ranges(&self) -> &RangeSet {
        &self.ranges
    }

    /// Returns the bucket of `token`, or `None` if it is outside the ranges. O(log ranges).
    pub(super) fn bucket_of(&self, token: Token) -> Option<u32> {
        let index = self.offsets.partition_point(|(_, range)| range.to < token);
        let &(start, range) = self.offsets.get(index).filter(|(_, r)| r.contains(token))?;
        let first = Token(range.after.0.wrapping_add(1));
        let offset = start + u128::from(first.distance_to(token));
        Some(((offset << self.count.exponent()) / self.width) as u32)
    }

    /// Returns the tokens covered by `buckets`. O(buckets x log ranges + ranges returned).
    pub(super) fn tokens(&self, buckets: &[u32]) -> RangeSet {
        let ranges = buckets.iter().flat_map(|&bucket| self.tokens_of(bucket));
        ranges.collect()
    }

    fn tokens_of(&self, bucket: u32) -> impl Iterator<Item = TokenRange> {
        let count = u128::from(self.count.get());
        // The smallest offset that maps to the bucket.
        let bucket_start = |bucket: u128| (bucket * self.width).div_ceil(count);
        let (from, to) = (
            bucket_start(bucket.into()),
            bucket_start(u128::from(bucket) + 1),
        );
        let index = self
            .offsets
            .partition_point(|(start, range)| start + range.width() <= from);
        let overlapping = self.offsets[index..]
            .iter()
            .take_while(move |(start, _)| *start < to);
        overlapping
            .filter(move |_| from < to)
            .map(move |&(start, range)| subrange(range, from.max(start) - start, to - start))
    }
}

/// Returns the part of `range` at offsets `from..to`, clamped to its end.
fn subrange(range: TokenRange, from: u128, to: u128) -> TokenRange {
    let token_at = |offset: u128| Token(range.after.0.wrapping_add(offset as u64));
    TokenRange {
        after: token_at(from),
        to: token_at(to.min(range.width())),
    }
}
