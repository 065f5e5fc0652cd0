//! Slice sorts that share their code in WebAssembly.
//!
//! Each element type and closure instantiates the standard sort again, at 4 to 12 kB a copy. In
//! WebAssembly these functions instead have one instance sort the indices through a `dyn`
//! comparison, which is slower: call the slice's own methods for long lists on a hot path. Native
//! code sorts directly.

use std::cmp::Ordering;

const SHARES_CODE: bool = cfg!(target_family = "wasm");

/// Sorts `list`. Equal elements may be reordered.
pub fn sort<T: Ord>(list: &mut [T]) {
    if SHARES_CODE {
        sort_through_indices(list, T::cmp);
    } else {
        list.sort_unstable();
    }
}

/// Sorts `list` by a key, preserving the order of equal elements.
pub fn sort_by_key<T, K: Ord>(list: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(list, |one, other| key(one).cmp(&key(other)));
}

/// Sorts `list` with a comparator, preserving the order of equal elements.
pub fn sort_by<T>(list: &mut [T], order: impl Fn(&T, &T) -> Ordering) {
    if SHARES_CODE {
        sort_through_indices(list, order);
    } else {
        list.sort_by(order);
    }
}

/// Collects a `BTreeMap` or a `BTreeSet`, whose own `collect` instantiates a sort.
pub fn collect_tree<T, C>(items: impl Iterator<Item = T>) -> C
where
    C: Default + Extend<T> + FromIterator<T>,
{
    if SHARES_CODE {
        let mut tree = C::default();
        tree.extend(items);
        tree
    } else {
        items.collect()
    }
}

fn sort_through_indices<T>(list: &mut [T], order: impl Fn(&T, &T) -> Ordering) {
    let indices = sorted_indices(list.len(), &|one, other| order(&list[one], &list[other]));
    if let Some(indices) = indices {
        permute(indices, &mut |one, other| list.swap(one, other));
    }
}

/// Returns `0..len` in stable sorted order, or `None`, without allocating, if it is in order already.
#[inline(never)]
fn sorted_indices(len: usize, order: &dyn Fn(usize, usize) -> Ordering) -> Option<Vec<usize>> {
    if (1..len).all(|index| order(index - 1, index).is_le()) {
        return None;
    }
    let mut indices: Vec<usize> = (0..len).collect();
    indices.sort_by(|&one, &other| order(one, other));
    Some(indices)
}

/// Moves the element at `sources[i]` to `i`, one cycle of the permutation at a time.
#[inline(never)]
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut target = start;
        loop {
            let source = std::mem::replace(&mut sources[target], target);
            if source == start {
                break;
            }
            swap(target, source);
            target = source;
        }
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn sorting_through_indices_equals_the_standard_stable_sort() {
        for len in 0..200_u64 {
            let key = |index: u64| seahash::hash(&(len << 32 | index).to_le_bytes()) % 10;
            let mut list: Vec<_> = (0..len).map(|index| (key(index), index)).collect();
            let mut expected = list.clone();
            expected.sort_by_key(|&(key, _)| key);
            // The second pass finds the list sorted.
            for _ in 0..2 {
                sort_through_indices(&mut list, |one, other| one.0.cmp(&other.0));
                assert_eq!(list, expected);
            }
        }
    }
}
