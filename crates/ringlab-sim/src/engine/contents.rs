//! The cluster's logical contents, independent of which nodes store them.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use ringlab::keyspace::{Keyspace, Load};
use ringlab::ring::TokenRange;
use ringlab::ring::hash::{Token, token};
use ringlab::sorted::SortedMap;

use crate::spec::Write;

/// A preloaded dataset with an overlay of client writes.
#[derive(Clone, Debug)]
pub(super) struct Contents {
    keyspace: Arc<Keyspace>,
    written: BTreeMap<Token, SortedMap<Arc<[u8]>, OverlayEntry>>,
    writes: usize,
}

/// A written key's value, its load, and the load of the preloaded row that it shadows.
#[derive(Clone, Debug)]
struct OverlayEntry {
    value: Option<Arc<[u8]>>,
    added: Load,
    shadowed: Load,
}

impl Contents {
    pub(super) fn new(keyspace: Arc<Keyspace>, writes: &[Write]) -> Self {
        let mut contents = Self {
            keyspace,
            written: BTreeMap::new(),
            writes: 0,
        };
        for (key, value) in writes {
            contents.write(key, value.as_ref());
        }
        contents
    }

    pub(super) fn keyspace(&self) -> &Arc<Keyspace> {
        &self.keyspace
    }

    /// Records a write, or a delete if `value` is `None`.
    pub(super) fn write(&mut self, key: &Arc<[u8]>, value: Option<&Arc<[u8]>>) {
        let row = self.keyspace.find(key);
        let shadowed = row.map_or(Load::default(), |row| self.keyspace.load_of(row));
        let added = value.map_or(Load::default(), |value| Load {
            keys: 1,
            requests: shadowed.requests,
            bytes: (key.len() + value.len()) as u64,
        });
        let written = OverlayEntry {
            value: value.cloned(),
            added,
            shadowed,
        };
        let at_token = self.written.entry(token(key)).or_default();
        if at_token.insert(key.clone(), written).is_none() {
            self.writes += 1;
        }
    }

    /// Returns the number of distinct keys written or deleted.
    pub(super) const fn writes_len(&self) -> usize {
        self.writes
    }

    /// Returns whether `key` was written or deleted.
    pub(super) fn is_written(&self, key: &[u8]) -> bool {
        self.entry(key).is_some()
    }

    /// Returns whether the last write to `key` was a delete.
    pub(super) fn is_deleted(&self, key: &[u8]) -> bool {
        self.entry(key)
            .is_some_and(|written| written.value.is_none())
    }

    /// Returns the last write to each key, in token order.
    pub(super) fn writes(&self) -> Vec<Write> {
        let keys = self.written.values().flatten();
        keys.map(|(key, written)| (key.clone(), written.value.clone()))
            .collect()
    }

    /// Returns the load of all keys.
    pub(super) fn total(&self) -> Load {
        self.written
            .values()
            .flat_map(SortedMap::values)
            .fold(self.keyspace.total(), OverlayEntry::apply)
    }

    /// Returns the load of the keys in `range`, in O(log keys + written keys in the range).
    pub(super) fn load(&self, range: TokenRange) -> Load {
        let preloaded = self.keyspace.load(range);
        let apply = |load, bounds| {
            let keys = self.written.range(bounds);
            keys.flat_map(|(_, keys)| keys.values())
                .fold(load, OverlayEntry::apply)
        };
        if range.after < range.to {
            return apply(preloaded, (Excluded(range.after), Included(range.to)));
        }
        let before_wrap = apply(preloaded, (Excluded(range.after), Unbounded));
        apply(before_wrap, (Unbounded, Included(range.to)))
    }

    /// Calls `visit` with the token, added load and shadowed load of each written key.
    pub(super) fn for_each_write(&self, visit: &mut dyn FnMut(Token, Load, Load)) {
        for (&token, keys) in &self.written {
            for written in keys.values() {
                visit(token, written.added, written.shadowed);
            }
        }
    }

    fn entry(&self, key: &[u8]) -> Option<&OverlayEntry> {
        self.written.get(&token(key))?.get(key)
    }
}

impl OverlayEntry {
    fn apply(load: Load, written: &Self) -> Load {
        load + written.added - written.shadowed
    }
}
