//! Sets of token ranges.

use std::fmt;
use std::sync::Arc;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::sorted;

/// A set of tokens, stored as sorted, disjoint ranges.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::hash::Token;
/// use ringlab::ring::TokenRange;
/// use ringlab::store::storage::RangeSet;
/// let range = |after, to| TokenRange { after: Token(after), to: Token(to) };
/// let set = RangeSet::from_iter([range(10, 20), range(u64::MAX - 5, 3), range(20, 30)]);
/// assert!(set.contains(Token(0)) && set.contains(Token(30)) && !set.contains(Token(10)));
/// assert_eq!(set.width(), 9 + 20);
/// ```
#[derive(Clone, Default, PartialEq, Eq)]
pub struct RangeSet {
    /// Inclusive `(first, last)` pairs that never overlap, touch or wrap around token 0.
    spans: Arc<[(u64, u64)]>,
}

impl RangeSet {
    /// Returns whether the set contains `token`. O(log ranges).
    #[must_use]
    pub fn contains(&self, token: Token) -> bool {
        let after = self.spans.partition_point(|span| span.0 <= token.0);
        after > 0 && token.0 <= self.spans[after - 1].1
    }

    /// Returns whether the set contains all of `range`. O(log ranges).
    #[must_use]
    pub fn covers(&self, range: TokenRange) -> bool {
        self.within(range) == Self::from(range)
    }

    /// Returns the ranges in ascending order. A range that wraps around token 0 is split in two.
    pub fn ranges(&self) -> impl Iterator<Item = TokenRange> {
        self.spans.iter().map(|&(first, last)| TokenRange {
            after: Token(first.wrapping_sub(1)),
            to: Token(last),
        })
    }

    /// Returns the lowest token, if any. O(1).
    #[must_use]
    pub fn first(&self) -> Option<Token> {
        self.spans.first().map(|span| Token(span.0))
    }

    /// Returns whether the set has no tokens.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.spans.is_empty()
    }

    /// Returns the number of tokens.
    #[must_use]
    pub fn width(&self) -> u128 {
        self.spans
            .iter()
            .map(|&(first, last)| u128::from(last - first) + 1)
            .sum()
    }

    /// Returns the tokens in either set. O(ranges of both).
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        let mut spans = Vec::with_capacity(self.spans.len() + other.spans.len());
        spans.extend_from_slice(&self.spans);
        spans.extend_from_slice(&other.spans);
        Self::merged(spans)
    }

    /// Returns the tokens in both sets. O(ranges of both).
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        let (mut left, mut right) = (self.spans.iter().peekable(), other.spans.iter().peekable());
        let mut spans = Vec::new();
        while let (Some(a), Some(b)) = (left.peek(), right.peek()) {
            let (first, last) = (a.0.max(b.0), a.1.min(b.1));
            if first <= last {
                spans.push((first, last));
            }
            // The span that ends first cannot overlap any later span.
            if a.1 < b.1 {
                left.next();
            } else {
                right.next();
            }
        }
        Self {
            spans: spans.into(),
        }
    }

    /// Returns the part of the set within `range`. O(log ranges + ranges in the result).
    #[must_use]
    pub fn within(&self, range: TokenRange) -> Self {
        let mut spans = Vec::new();
        for &(first, last) in &*Self::from(range).spans {
            let begin = self.spans.partition_point(|span| span.1 < first);
            let overlapping = self.spans[begin..].iter().take_while(|span| span.0 <= last);
            spans.extend(overlapping.map(|span| (span.0.max(first), span.1.min(last))));
        }
        Self {
            spans: spans.into(),
        }
    }

    /// Returns the tokens that are not in the set. O(ranges).
    #[must_use]
    pub fn complement(&self) -> Self {
        let mut spans = Vec::with_capacity(self.spans.len() + 1);
        let mut next = Some(0);
        for &(first, last) in &*self.spans {
            if let Some(next) = next
                && next < first
            {
                spans.push((next, first - 1));
            }
            next = last.checked_add(1);
        }
        spans.extend(next.map(|next| (next, u64::MAX)));
        Self {
            spans: spans.into(),
        }
    }

    /// Returns the tokens in this set that are not in `other`. O(ranges of both).
    #[must_use]
    pub fn difference(&self, other: &Self) -> Self {
        self.intersection(&other.complement())
    }

    /// Returns the tokens that are in at least `times` of the `sets`.
    #[must_use]
    pub(crate) fn in_at_least(times: u32, sets: impl IntoIterator<Item = Self>) -> Self {
        // `at_least[count]` has the tokens that are in at least `count` of the sets so far.
        let mut at_least = vec![Self::default(); times as usize + 1];
        at_least[0] = Self::default().complement();
        for set in sets {
            // Counting down keeps a set from being counted twice.
            for count in (1..at_least.len()).rev() {
                at_least[count] = at_least[count].union(&at_least[count - 1].intersection(&set));
            }
        }
        at_least.pop().unwrap_or_default()
    }

    /// Returns whether the set has every token.
    pub(crate) fn is_everything(&self) -> bool {
        self.width() > u128::from(u64::MAX)
    }

    /// Sorts `spans` and merges those that overlap or touch. O(n log n).
    fn merged(mut spans: Vec<(u64, u64)>) -> Self {
        // The stable sort merges presorted runs, which keeps `union` linear.
        sorted::sort_by_key(&mut spans, |span| span.0);
        spans.dedup_by(|next, kept| {
            let touches = next.0 <= kept.1.saturating_add(1);
            if touches {
                kept.1 = kept.1.max(next.1);
            }
            touches
        });
        Self {
            spans: spans.into(),
        }
    }
}

impl FromIterator<TokenRange> for RangeSet {
    fn from_iter<I: IntoIterator<Item = TokenRange>>(ranges: I) -> Self {
        let mut spans = Vec::new();
        for range in ranges {
            let (first, last) = (range.after.0.wrapping_add(1), range.to.0);
            if first <= last {
                spans.push((first, last));
            } else {
                // The range wraps around token 0.
                spans.push((first, u64::MAX));
                spans.push((0, last));
            }
        }
        Self::merged(spans)
    }
}

impl From<TokenRange> for RangeSet {
    fn from(range: TokenRange) -> Self {
        Self::from_iter([range])
    }
}

impl fmt::Debug for RangeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(&*self.spans).finish()
    }
}

#[cfg(test)]
mod tests;
