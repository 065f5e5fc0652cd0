//! A run of sorted keys with prefix compression, as in LevelDB's blocks.
//!
//! Each entry is the length of the prefix that its key shares with the previous key, and then the
//! rest of the key.

use std::ops::Range;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::codec::{Reader, write_bytes, write_varint};

use super::{InlineKey, boundary, common_prefix};

/// The number of keys at which a block is split.
const KEYS_MAX: usize = 64;

#[derive(Clone, Debug)]
pub(super) struct Block {
    entries: Arc<[u8]>,
    len: usize,
}

struct Entry<'a> {
    /// Where the entry is in its block.
    bytes: Range<usize>,
    shared: usize,
    rest: &'a [u8],
}

impl Block {
    /// The number of keys in each block of a new index, which leaves room for insertions.
    pub(super) const KEYS_AT_START: usize = KEYS_MAX * 3 / 4;

    /// Encodes `keys`, which must be sorted and distinct.
    pub(super) fn new(keys: &[impl AsRef<[u8]>]) -> Self {
        let (mut entries, mut previous) = (Vec::new(), &[][..]);
        for key in keys.iter().map(AsRef::as_ref) {
            let shared = common_prefix(previous, key);
            write_entry(&mut entries, shared, &key[shared..]);
            previous = key;
        }
        Self {
            entries: entries.into(),
            len: keys.len(),
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(super) fn keys(&self) -> Vec<InlineKey> {
        let mut keys: Vec<InlineKey> = Vec::with_capacity(self.len);
        for entry in self.entries_from(0) {
            let prefix = keys.last().map_or(&[][..], |last| &last[..entry.shared]);
            let mut key = InlineKey::from_slice(prefix);
            key.extend_from_slice(entry.rest);
            keys.push(key);
        }
        keys
    }

    pub(super) fn insert(&mut self, key: &[u8]) {
        let (shared, next) = self.seek(key);
        let (rest, end) = (&key[shared..], self.entries.len());
        let mut new = Vec::with_capacity(2 * key.len());
        write_entry(&mut new, shared, rest);
        let replaced = match next {
            None => end..end,
            Some(next) if next.shared < shared => next.bytes.start..next.bytes.start,
            Some(next) if next.rest == rest => return,
            Some(next) => {
                let more = common_prefix(rest, next.rest);
                write_entry(&mut new, shared + more, &next.rest[more..]);
                next.bytes
            }
        };
        self.replace(replaced, &new);
        self.len += 1;
    }

    pub(super) fn remove(&mut self, key: &[u8]) {
        let (shared, found) = self.seek(key);
        let is_key = |entry: &Entry<'_>| entry.shared == shared && *entry.rest == key[shared..];
        let Some(mut replaced) = found.filter(is_key).map(|entry| entry.bytes) else {
            return;
        };
        let mut new = Vec::new();
        let next = self.entries_from(replaced.end).next();
        if let Some(next) = next.filter(|next| next.shared > shared) {
            let rest = [&key[shared..next.shared], next.rest].concat();
            write_entry(&mut new, shared, &rest);
            replaced.end = next.bytes.end;
        }
        self.replace(replaced, &new);
        self.len -= 1;
    }

    /// Moves the upper half of a full block to a new one, and returns that with its lower bound.
    pub(super) fn split_if_full(&mut self) -> Option<(Vec<u8>, Self)> {
        if self.len < KEYS_MAX {
            return None;
        }
        let keys = self.keys();
        let (lower, upper) = keys.split_at(KEYS_MAX / 2);
        *self = Self::new(lower);
        Some((boundary(lower.last()?, upper.first()?), Self::new(upper)))
    }

    /// Finds the first entry that is not below `key`. Also returns the length of the prefix that
    /// `key` shares with the entry before that one.
    fn seek(&self, key: &[u8]) -> (usize, Option<Entry<'_>>) {
        let mut shared = 0;
        for entry in self.entries_from(0) {
            // An entry that shares more with the previous key than `key` does is also below `key`.
            if entry.shared > shared {
                continue;
            }
            if entry.shared < shared || *entry.rest >= key[shared..] {
                return (shared, Some(entry));
            }
            shared += common_prefix(entry.rest, &key[shared..]);
        }
        (shared, None)
    }

    fn entries_from(&self, offset: usize) -> impl Iterator<Item = Entry<'_>> {
        let mut reader = Reader::new(&self.entries[offset..]);
        std::iter::from_fn(move || {
            let start = self.entries.len() - reader.rest().len();
            let (shared, rest) = (reader.varint().ok()? as usize, reader.bytes().ok()?);
            Some(Entry {
                bytes: start..self.entries.len() - reader.rest().len(),
                shared,
                rest,
            })
        })
    }

    fn replace(&mut self, old: Range<usize>, new: &[u8]) {
        let mut entries = SmallVec::<[u8; 1024]>::from_slice(&self.entries[..old.start]);
        entries.extend_from_slice(new);
        entries.extend_from_slice(&self.entries[old.end..]);
        self.entries = entries[..].into();
    }
}

fn write_entry(out: &mut Vec<u8>, shared: usize, rest: &[u8]) {
    write_varint(out, shared as u64);
    write_bytes(out, rest);
}
