//! Forwarders to the standard slice sorts, kept for API compatibility.

use std::cmp::Ordering;

/// Sorts `list`. Equal elements may be reordered.
pub fn sort<T: Ord>(list: &mut [T]) {
    list.sort_unstable();
}

/// Sorts `list` by a key, preserving the order of equal elements.
pub fn sort_by_key<T, K: Ord>(list: &mut [T], key: impl Fn(&T) -> K) {
    list.sort_by_key(key);
}

/// Sorts `list` with a comparator, preserving the order of equal elements.
pub fn sort_by<T>(list: &mut [T], order: impl Fn(&T, &T) -> Ordering) {
    list.sort_by(order);
}
