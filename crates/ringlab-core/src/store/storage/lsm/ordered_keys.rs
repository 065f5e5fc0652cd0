//! The keys of an engine in memory, in byte order, and whether each has a value.
//!
//! The first ordered listing builds this index. Clones share it, whichever of them builds it, and each
//! keeps its own first changes apart.

use std::collections::{BTreeMap, btree_map};
use std::sync::{Arc, OnceLock};

use super::key_index::InlineKey;
use crate::sorted::collect_tree;

/// The number of changed keys at which a clone stops sharing.
const CHANGES_MAX: usize = 256;

type Keys = BTreeMap<InlineKey, bool>;

#[derive(Clone, Debug, Default)]
pub(super) struct OrderedKeys {
    shared: Arc<OnceLock<Keys>>,
    /// Overrides `shared`.
    changes: Keys,
    /// What `shared` has, or will have, for the keys in `changes`.
    originals: Vec<(InlineKey, bool)>,
}

impl OrderedKeys {
    /// Records a write. `had_value` is `None` if the key is new.
    pub(super) fn insert(&mut self, key: &[u8], had_value: Option<bool>, has_value: bool) {
        // Most overwrites get here, and leave the index as it is.
        if had_value == Some(has_value) {
            return;
        }
        // Changing a shared index would copy all of it, which a few writes do not justify.
        if Arc::strong_count(&self.shared) > 1 && self.changes.len() < CHANGES_MAX {
            if self.changes.insert(key.into(), has_value).is_none() {
                self.originals
                    .extend(had_value.map(|had| (key.into(), had)));
            }
            return;
        }
        // An index that has not been built needs no update, since it will be built from the
        // memtable.
        if let Some(keys) = Arc::make_mut(&mut self.shared).get_mut() {
            for (key, &has_value) in &self.changes {
                keys.insert(key.clone(), has_value);
            }
            keys.insert(key.into(), has_value);
        }
        if !self.changes.is_empty() {
            self.changes.clear();
            self.originals.clear();
        }
    }

    /// Records that a key is gone. While clones share the index, it stays as a key without a value.
    pub(super) fn remove(&mut self, key: &[u8], had_value: bool) {
        self.insert(key, Some(had_value), false);
        if let Some(keys) = Arc::get_mut(&mut self.shared).and_then(OnceLock::get_mut) {
            keys.remove(key);
        }
    }

    /// Returns the index as two maps, of which the first overrides the second. If it has to be built,
    /// `entries` supplies all keys of the memtable.
    pub(super) fn layers(&self, entries: impl Iterator<Item = (InlineKey, bool)>) -> [&Keys; 2] {
        let shared = self.shared.get_or_init(|| {
            let unchanged = entries.filter(|(key, _)| !self.changes.contains_key(key));
            collect_tree(unchanged.chain(self.originals.iter().cloned()))
        });
        [&self.changes, shared]
    }
}

/// Merges a range of each of the [layers](OrderedKeys::layers) into the keys that have a value.
pub(super) fn live_keys(
    mut layers: [btree_map::Range<'_, InlineKey, bool>; 2],
    reverse: bool,
) -> impl Iterator<Item = &[u8]> {
    let mut advance = move |layer: usize| match reverse {
        true => layers[layer].next_back(),
        false => layers[layer].next(),
    };
    let (mut changed, mut shared) = (advance(0), advance(1));
    std::iter::from_fn(move || {
        loop {
            let is_shared_first = match (changed, shared) {
                (Some((one, _)), Some((other, _))) if one == other => {
                    shared = advance(1);
                    false
                }
                (Some((one, _)), Some((other, _))) => (other < one) != reverse,
                (changed, _) => changed.is_none(),
            };
            let (key, &has_value) = match is_shared_first {
                true => std::mem::replace(&mut shared, advance(1))?,
                false => std::mem::replace(&mut changed, advance(0))?,
            };
            if has_value {
                return Some(&key[..]);
            }
        }
    })
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    fn write((index, model): &mut (OrderedKeys, Keys), keys: usize, period: usize) {
        for number in 0..keys {
            let key = &number.to_le_bytes()[..];
            let has_value = number % period == 0;
            index.insert(key, model.insert(key.into(), has_value), has_value);
        }
    }

    #[test]
    fn clones_sort_once_and_see_only_their_own_changes() {
        let mut original = Default::default();
        write(&mut original, 10, 2);
        let mut clones = [0; 3].map(|_| original.clone());
        let mut sorted = 0;
        for (clone, keys) in clones.iter_mut().zip([20, 0, 2 * CHANGES_MAX]) {
            write(clone, keys, 3);
            write(clone, keys, 5);
            let (index, model) = clone;
            let [changes, shared] =
                index.layers(model.clone().into_iter().inspect(|_| sorted += 1));
            assert_eq!(
                Keys::from_iter(shared.clone().into_iter().chain(changes.clone())),
                *model
            );
        }
        assert_eq!(sorted, 20);
    }
}
