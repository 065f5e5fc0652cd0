//! A thin wrapper over `BTreeSet`, kept for API compatibility.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::fmt;

/// An ordered set backed by a [`BTreeSet`].
#[derive(Clone)]
pub struct LongSet<T> {
    values: BTreeSet<T>,
}

impl<T> LongSet<T> {
    /// Creates an empty set.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            values: BTreeSet::new(),
        }
    }

    /// Removes all values.
    pub fn clear(&mut self) {
        self.values.clear();
    }

    /// Iterates over the values in order.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.values.iter()
    }
}

impl<T: Ord> LongSet<T> {
    /// Returns whether the set contains `value`.
    #[must_use]
    pub fn contains<Q: Ord + ?Sized>(&self, value: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.values.contains(value)
    }

    /// Inserts a value and returns whether it was new.
    pub fn insert(&mut self, value: T) -> bool {
        self.values.insert(value)
    }

    /// Removes a value and returns whether it was present.
    pub fn remove<Q: Ord + ?Sized>(&mut self, value: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.values.remove(value)
    }
}

// Preserves the released bound: `BTreeSet` would require `T: RefUnwindSafe`.
impl<T: std::panic::UnwindSafe> std::panic::UnwindSafe for LongSet<T> {}

impl<T> Default for LongSet<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: fmt::Debug> fmt::Debug for LongSet<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}
