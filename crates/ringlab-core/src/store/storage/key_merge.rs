//! A k-way merge of sorted keys. It merges the tables of a node, the runs of a sort, and the replicas of a
//! listing.

use std::cmp::Ordering;
use std::convert::Infallible;

use super::KeyRange;
use super::key_range::common_prefix;

/// How many bytes of a key its abbreviation holds. The eighth byte holds the length.
const ABBREVIATED_BYTES: usize = 7;

/// A position in a sequence of distinct, sorted keys.
pub(crate) trait KeySource {
    /// Returns the key at the position, or `None` at the end.
    fn key(&self) -> Option<&[u8]>;
}

/// A [`KeySource`] made of an iterator over keys, each with an item of type `T`.
pub(crate) struct Lookahead<'a, T, I> {
    pub(crate) current: Option<(&'a [u8], T)>,
    rest: I,
}

#[derive(Clone, Debug)]
pub(crate) struct KeyMerge<S> {
    sources: Vec<S>,
    /// One for each source that has a key left. The last comes first in the merge.
    heads: Vec<Head>,
    /// The length of the prefix that all keys share.
    shared: usize,
    reverse: bool,
}

#[derive(Clone, Copy, Debug)]
struct Head {
    /// Orders most keys without reading them, like the abbreviated keys of PostgreSQL's sorts.
    abbreviation: u64,
    source: usize,
}

impl<S: KeySource> KeyMerge<S> {
    /// Starts a merge of `sources`, whose keys lie in `range` and come in its direction.
    pub(crate) fn new(sources: Vec<S>, range: &KeyRange) -> Self {
        let end = range.end.as_deref().unwrap_or_default();
        let mut merge = Self {
            heads: Vec::with_capacity(sources.len()),
            sources,
            shared: common_prefix(&range.start, end),
            reverse: range.reverse,
        };
        (0..merge.sources.len()).for_each(|source| merge.insert(source));
        merge
    }

    /// Returns the first source that has the next key, with its position among the sources.
    #[inline]
    pub(crate) fn first(&self) -> Option<(usize, &S)> {
        let source = self.heads.last()?.source;
        Some((source, &self.sources[source]))
    }

    /// Returns every source that has the next key, like [`Self::first`].
    #[inline]
    pub(crate) fn holders(&self) -> impl Iterator<Item = (usize, &S)> {
        let heads = self.heads.iter().rev().take(self.count_holders());
        heads.map(|head| (head.source, &self.sources[head.source]))
    }

    /// Moves past the next key, by calling `step` on each source that has it.
    #[inline]
    pub(crate) fn advance<E>(
        &mut self,
        mut step: impl FnMut(&mut S) -> Result<(), E>,
    ) -> Result<(), E> {
        for _ in 0..self.count_holders() {
            if let Some(Head { source, .. }) = self.heads.pop() {
                step(&mut self.sources[source])?;
                self.insert(source);
            }
        }
        Ok(())
    }

    #[inline]
    fn count_holders(&self) -> usize {
        let Some((&first, others)) = self.heads.split_last() else {
            return 0;
        };
        let is_same = |&&other: &&Head| self.compare(other, first).is_eq();
        1 + others.iter().rev().take_while(is_same).count()
    }

    #[inline]
    fn insert(&mut self, source: usize) {
        let Some(key) = self.sources[source].key() else {
            return;
        };
        let abbreviation = abbreviate(key.get(self.shared..).unwrap_or_default());
        let new = Head {
            abbreviation,
            source,
        };
        // The largest source usually has the next key again, so the search starts at that end.
        let mut place = self.heads.len();
        self.heads.push(new);
        while let Some(&head) = self.heads[..place].last()
            && self
                .compare(head, new)
                .then(head.source.cmp(&source))
                .is_lt()
        {
            self.heads.swap(place - 1, place);
            place -= 1;
        }
    }

    /// Compares two keys by their place in the merge.
    #[inline]
    fn compare(&self, one: Head, other: Head) -> Ordering {
        let mut order = one.abbreviation.cmp(&other.abbreviation);
        let is_truncated = usize::from(one.abbreviation as u8) > ABBREVIATED_BYTES;
        if order.is_eq() && is_truncated {
            let key = |head: Head| self.sources[head.source].key();
            order = key(one).cmp(&key(other));
        }
        if self.reverse { order.reverse() } else { order }
    }
}

impl<'a, T, I: Iterator<Item = (&'a [u8], T)>> KeyMerge<Lookahead<'a, T, I>> {
    /// Like [`Self::advance`], for sources that cannot fail.
    #[inline]
    pub(crate) fn skip(&mut self) {
        let Ok(()) = self.advance(|source| {
            source.advance();
            Ok::<_, Infallible>(())
        });
    }
}

impl<'a, T, I: Iterator<Item = (&'a [u8], T)>> Lookahead<'a, T, I> {
    pub(crate) fn new(mut rest: I) -> Self {
        let current = rest.next();
        Self { current, rest }
    }

    #[inline]
    pub(crate) fn advance(&mut self) {
        self.current = self.rest.next();
    }
}

impl<T, I> KeySource for Lookahead<'_, T, I> {
    #[inline]
    fn key(&self) -> Option<&[u8]> {
        self.current.as_ref().map(|&(key, _)| key)
    }
}

/// Packs the first bytes, padded with zeros, and the length, which tells padding from real zeros.
#[inline]
fn abbreviate(bytes: &[u8]) -> u64 {
    let length = bytes.len().min(ABBREVIATED_BYTES + 1) as u64;
    let first = bytes.iter().take(ABBREVIATED_BYTES).enumerate();
    first.fold(length, |packed, (index, &byte)| {
        packed | u64::from(byte) << (8 * (ABBREVIATED_BYTES - index))
    })
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::property::holds;

    #[test]
    fn a_merge_is_a_sort_of_all_keys() {
        // Mostly zeros, so that keys differ only in their length or beyond their abbreviation.
        let key = || vec(prop_oneof![9 => Just(0), 1 => Just(255u8)], 0..12);
        let inputs = (
            vec(btree_set(key(), 0..20), 0..5),
            key(),
            key(),
            any::<bool>(),
        );
        holds(
            "storage::key_merge",
            200,
            inputs,
            |(sets, start, end, reverse)| {
                let end = (start < end).then_some(end);
                let range = KeyRange {
                    start,
                    end,
                    reverse,
                };
                let mut sorted = Vec::new();
                for (source, set) in sets.iter().enumerate() {
                    let keys = set.iter().filter(|key| range.contains(key));
                    sorted.extend(keys.map(|key| (&key[..], source)));
                }
                sorted.sort_by(|a, b| if reverse { b.0.cmp(a.0) } else { a.0.cmp(b.0) });
                let source =
                    |id| Lookahead::new(sorted.iter().copied().filter(move |it| it.1 == id));
                let mut merge = KeyMerge::new((0..sets.len()).map(source).collect(), &range);
                for group in sorted.chunk_by(|a, b| a.0 == b.0) {
                    let holders = Vec::from_iter(merge.holders().flat_map(|(_, it)| it.current));
                    prop_assert_eq!(holders, group);
                    merge.skip();
                }
                prop_assert!(merge.first().is_none());
                Ok(())
            },
        );
    }
}
