//! Tracks changed keys, for a caller that keeps a copy of each in other storage. The npm package does
//! that with IndexedDB. These methods are not part of the stable API.

use std::collections::BTreeSet;

use super::Cluster;
use crate::store::model::pair::Key;
#[cfg(feature = "serde")]
use crate::{
    kv::Result,
    store::{api::Content, backup, model::version::Siblings, text::encode_key},
};

/// The keys that may have changed, if they are being tracked.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes(Option<BTreeSet<Key>>);

impl Changes {
    pub(super) fn note(&mut self, key: &Key) {
        if let Some(keys) = &mut self.0 {
            keys.insert(key.clone());
        }
    }
}

#[doc(hidden)]
impl Cluster {
    /// Starts or stops tracking, and forgets the changes so far.
    pub fn track_changes(&mut self, is_on: bool) {
        self.changes.0 = is_on.then(BTreeSet::new);
    }

    /// Returns each key that may have changed since the last call, percent-encoded, and its line of a
    /// backup unless it is missing. The line merges all copies, so this needs no quorum.
    #[cfg(feature = "serde")]
    pub fn take_changes(&mut self) -> Result<Vec<(String, Option<Vec<u8>>)>> {
        let mut changes = Vec::new();
        for key in self.changes.0.iter().flatten() {
            let mut record = Siblings::default();
            for node in self.all_nodes() {
                let stored = node.storage().try_get(key);
                record.join(&stored.expect("a disk in memory cannot fail"));
                record.join(&node.hinted_versions(key));
            }
            let entry = self.presentation().entry(key, record, Content::Values)?;
            let line = entry.as_ref().map(backup::record).transpose()?;
            changes.push((encode_key(key.bytes()), line));
        }
        self.track_changes(self.changes.0.is_some());
        Ok(changes)
    }
}
