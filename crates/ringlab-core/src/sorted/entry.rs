//! The entry API of [`SortedMap`].

use super::SortedMap;

/// An occupied or vacant entry in a [`SortedMap`].
#[derive(Debug)]
pub struct Entry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    key: K,
    index: Result<usize, usize>,
}

impl<K: Ord, V> SortedMap<K, V> {
    /// Returns the entry for `key`, for in-place insertion or update.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let mut counts = ringlab::internal::sorted::SortedMap::new();
    /// for name in ["birch", "amber", "birch"] {
    ///     *counts.entry(name).or_insert(0) += 1;
    /// }
    /// assert_eq!((counts["amber"], counts["birch"]), (1, 2));
    /// ```
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let index = self.search(&key);
        Entry {
            map: self,
            key,
            index,
        }
    }

    /// Works like [`Self::entry`], but tries index `guess` before searching.
    pub fn entry_near(&mut self, key: K, guess: usize) -> Entry<'_, K, V> {
        let index = self.search_near(&key, guess);
        Entry {
            map: self,
            key,
            index,
        }
    }
}

impl<'a, K: Ord, V> Entry<'a, K, V> {
    /// Returns the value, first inserting the result of `make` if the entry is vacant.
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        let index = match self.index {
            Ok(index) => index,
            Err(index) => {
                self.map.entries.insert(index, (self.key, make()));
                index
            }
        };
        &mut self.map.entries[index].1
    }

    /// Returns the value, first inserting `value` if the entry is vacant.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// Returns the value, first inserting the default if the entry is vacant.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}
