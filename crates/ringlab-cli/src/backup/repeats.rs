//! Lets the last record of a key win, even if the server leaves it out because it has expired or is
//! skipped. The server sees to that within a request, but an import makes many.

use std::collections::{HashMap, HashSet};
use std::hash::BuildHasher;

/// Stands for a key, in less memory.
type Fingerprint = [u64; 2];

/// For a file, which is read twice: the position of each key's last record that may be left out. Positions
/// count records, because several can share a line.
#[derive(Default)]
pub(super) struct LastRecords(HashMap<Fingerprint, u64>);

impl LastRecords {
    pub(super) fn insert(&mut self, key: &[u8], position: u64) {
        self.0.insert(fingerprint(self.0.hasher(), key), position);
    }

    /// Returns whether the record at `position` must not be sent, because it could outlive a later one.
    pub(super) fn is_superseded(&self, key: &[u8], position: u64) -> bool {
        let last = self.0.get(&fingerprint(self.0.hasher(), key));
        last.is_some_and(|&last| position < last)
    }
}

/// For a pipe: the keys that have been sent. Such a key is deleted before a record that may be left out.
#[derive(Default)]
pub(super) struct SentKeys(HashSet<Fingerprint>);

impl SentKeys {
    pub(super) fn insert(&mut self, key: &[u8]) {
        self.0.insert(fingerprint(self.0.hasher(), key));
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        self.0.contains(&fingerprint(self.0.hasher(), key))
    }
}

fn fingerprint(hasher: &impl BuildHasher, key: &[u8]) -> Fingerprint {
    [0_u8, 1].map(|half| hasher.hash_one((half, key)))
}
