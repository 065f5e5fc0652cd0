//! A map in ring order that is divided into small B-trees by the leading bits of the token.
//!
//! Tokens are uniform, so a lookup reads about one B-tree node instead of one on each of five levels.
//! Unlike a hash table, it stays logarithmic if a client chooses keys with nearly equal tokens.

use std::collections::{BTreeMap, btree_map};
use std::ops::Bound;
use std::{fmt, slice};

use crate::ring::hash::Token;
use crate::store::model::pair::Key;

/// The mean number of entries per shard at which the shards are split. A B-tree node holds 11.
const SHARD_ENTRIES_MAX: usize = 12;
/// Bounds the pause of a split. A full memtable of the default size has about this many shards.
const SHARDS_MAX: usize = 1 << 13;

#[derive(Clone)]
pub(super) struct ShardedMap<V> {
    /// Each covers an equal part of the ring. There are none before the first insertion.
    shards: Vec<BTreeMap<Key, V>>,
    len: usize,
    /// The shards before this one are empty.
    first: usize,
}

/// An iterator over the entries between two bounds.
pub(super) struct Range<'a, V> {
    current: btree_map::Range<'a, Key, V>,
    whole_shards: slice::Iter<'a, BTreeMap<Key, V>>,
    last: Option<btree_map::Range<'a, Key, V>>,
}

impl<V> ShardedMap<V> {
    pub(super) const fn len(&self) -> usize {
        self.len
    }

    pub(super) fn get(&self, key: &Key) -> Option<&V> {
        self.shards.get(self.shard_of(key.token()))?.get(key)
    }

    /// Inserts or replaces the value of `key`. Returns the value that it replaces.
    pub(super) fn insert(&mut self, key: &Key, value: V) -> Option<V> {
        if self.len >= SHARD_ENTRIES_MAX * self.shards.len() && self.shards.len() < SHARDS_MAX {
            self.split();
        }
        let shard = self.shard_of(key.token());
        self.first = self.first.min(shard);
        let replaced = self.shards[shard].insert(key.clone(), value);
        self.len += usize::from(replaced.is_none());
        replaced
    }

    pub(super) fn pop_first(&mut self) -> Option<(Key, V)> {
        loop {
            if let Some(entry) = self.shards.get_mut(self.first)?.pop_first() {
                self.len -= 1;
                return Some(entry);
            }
            // Free the shard's root now, so that dropping the map is quick.
            self.shards[self.first].clear();
            self.first += 1;
        }
    }

    /// Returns the entries between the bounds, of which `start` must not be the higher.
    pub(super) fn range(&self, start: Bound<&Key>, end: Bound<&Key>) -> Range<'_, V> {
        let shard_or = |bound: Bound<&Key>, unbounded| match bound {
            Bound::Included(key) | Bound::Excluded(key) => self.shard_of(key.token()),
            Bound::Unbounded => self.shard_of(Token(unbounded)),
        };
        let shards = self
            .shards
            .get(shard_or(start, 0)..=shard_or(end, u64::MAX));
        let (current, whole_shards, last) = match shards.unwrap_or_default() {
            [] => (Default::default(), &[][..], None),
            [only] => (only.range::<Key, _>((start, end)), &[][..], None),
            [first, between @ .., last] => (
                first.range::<Key, _>((start, Bound::Unbounded)),
                between,
                Some(last.range::<Key, _>((Bound::Unbounded, end))),
            ),
        };
        Range {
            current,
            whole_shards: whole_shards.iter(),
            last,
        }
    }

    pub(super) fn iter(&self) -> Range<'_, V> {
        self.range(Bound::Unbounded, Bound::Unbounded)
    }

    fn shard_of(&self, token: Token) -> usize {
        (((token.0 >> 32) * self.shards.len() as u64) >> 32) as usize
    }

    /// Doubles the number of shards. O(shards).
    fn split(&mut self) {
        let old = std::mem::take(&mut self.shards);
        let Some(half_width) = (1_u64 << 63).checked_div(old.len() as u64) else {
            return self.shards.push(BTreeMap::new());
        };
        self.shards.reserve_exact(2 * old.len());
        for (index, mut lower) in (0..).zip(old) {
            let middle = Key::lowest_at(Token((2 * index + 1) * half_width));
            let upper = lower.split_off(&middle);
            self.shards.extend([lower, upper]);
        }
    }
}

impl<V> Default for ShardedMap<V> {
    fn default() -> Self {
        Self {
            shards: Vec::new(),
            len: 0,
            first: 0,
        }
    }
}

impl<V: fmt::Debug> fmt::Debug for ShardedMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<V> Clone for Range<'_, V> {
    fn clone(&self) -> Self {
        Self {
            current: self.current.clone(),
            whole_shards: self.whole_shards.clone(),
            last: self.last.clone(),
        }
    }
}

impl<'a, V> Iterator for Range<'a, V> {
    type Item = (&'a Key, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(entry) = self.current.next() {
                return Some(entry);
            }
            self.current = match self.whole_shards.next() {
                Some(shard) => shard.range::<Key, _>((Bound::<&Key>::Unbounded, Bound::Unbounded)),
                None => self.last.take()?,
            };
        }
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn behaves_like_one_tree_through_splits_and_removals() {
        let key = |number: u32| Key::new(&number.to_le_bytes()).unwrap();
        let (mut map, mut model) = (ShardedMap::default(), BTreeMap::new());
        assert_eq!((map.get(&key(0)), map.iter().next()), (None, None));
        for step in 0..1_500 {
            let written = key(step % 1_000);
            assert_eq!(map.insert(&written, step), model.insert(written, step));
            if step % 5 == 0 {
                assert_eq!(map.pop_first(), model.pop_first());
            }
            let mut ends = [key(step / 2), key(step + 1)];
            assert_eq!(map.get(&ends[0]), model.get(&ends[0]));
            ends.sort();
            let (start, end) = (Bound::Excluded(&ends[0]), Bound::Included(&ends[1]));
            assert!(map.range(start, end).eq(model.range((start, end))));
        }
        assert!(map.shards.len() >= 64);
        assert!(map.len() == model.len() && map.iter().eq(&model));
    }
}
