//! Remembers which keys existed when a history entry was recorded, so that a key that is put later is not
//! shown as moved.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::storage::RangeSet;

use crate::engine::contents::Contents;

/// A snapshot of which keys exist.
///
/// The cluster starts with a known set of preloaded keys. To stay small, a snapshot stores only the changes
/// to that set.
#[derive(Debug)]
pub(crate) struct KeySet {
    /// The net change in the number of keys at each token: positive if a put created a key, and negative if a
    /// preloaded key was deleted. Tokens without a change are left out.
    added: SortedMap<Token, i64>,
    /// The token ranges whose preloaded keys no longer exist, because every copy of them was destroyed.
    lost: RangeSet,
}

impl KeySet {
    /// Takes a snapshot of the keys in `contents`. Its cost grows with the number of keys that clients have written.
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

    /// Returns whether `key` existed when the snapshot was taken. `token` is the key's hash.
    pub(crate) fn contains(&self, key: &[u8], token: Token, preloaded: &Keyspace) -> bool {
        match self.added.get(&token) {
            Some(&count) => count > 0,
            None => preloaded.find(key).is_some() && !self.lost.contains(token),
        }
    }
}
