//! Remembers which keys existed at an entry of the history, so that a key that is put later is not
//! shown as moved.

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::Token;
use ringlab_core::sorted::SortedMap;
use ringlab_core::store::storage::RangeSet;

use crate::engine::contents::Contents;

/// The keys that existed at one time, as their difference from the preloaded ones.
#[derive(Debug)]
pub(crate) struct KeySet {
    /// The number of keys that writes had added at each token. It is negative after a delete, and never zero.
    added: SortedMap<Token, i64>,
    /// The ranges whose preloaded keys had been lost.
    lost: RangeSet,
}

impl KeySet {
    /// Takes O(written keys).
    pub(super) fn of(contents: &Contents) -> Self {
        let mut added = SortedMap::<Token, i64>::new();
        contents.for_each_write(&mut |token, new, replaced| {
            if new.keys != replaced.keys {
                *added.entry(token).or_default() += new.keys as i64 - replaced.keys as i64;
            }
        });
        added.retain(|_, count| *count != 0);
        let lost = contents.lost().clone();
        Self { added, lost }
    }

    /// Returns whether `key`, which is at `token`, existed.
    pub(crate) fn contains(&self, key: &[u8], token: Token, preloaded: &Keyspace) -> bool {
        match self.added.get(&token) {
            Some(&count) => count > 0,
            None => preloaded.find(key).is_some() && !self.lost.contains(token),
        }
    }
}
