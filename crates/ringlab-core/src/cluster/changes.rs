//! Tracks changed keys, for a caller that keeps a copy of each in other storage. The npm package does
//! that with IndexedDB. These methods are not part of the stable API.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

use super::Cluster;
use crate::kv::Code;
use crate::ring::NodeId;
use crate::store::api::ApiResult;
use crate::store::model::pair::Key;
use crate::store::model::version::{Siblings, Version, VersionVector};
#[cfg(feature = "serde")]
use crate::{
    cluster::saved_versions,
    kv::Result,
    store::{api::Content, backup, model::settings::Merge, text::encode_key},
};

/// Stands for the node in the dots of a record that was saved without its versions.
pub(super) const UNVERSIONED: NodeId = NodeId(u32::MAX - 1);

#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    is_tracking: bool,
    /// The keys that may have changed.
    keys: BTreeSet<Key>,
    /// When the values in the caller's copy expire, in Unix milliseconds. Some have since been replaced.
    deadlines: BinaryHeap<Reverse<(u64, Key)>>,
    /// The number of deadlines when those of replaced values were last removed.
    pruned_len: usize,
}

impl Changes {
    #[cfg(feature = "serde")]
    pub(super) const fn is_tracking(&self) -> bool {
        self.is_tracking
    }

    pub(super) fn note(&mut self, key: &Key) {
        if self.is_tracking {
            self.keys.insert(key.clone());
        }
    }

    pub(super) fn add_deadline(&mut self, key: &Key, deadline: u64) {
        self.deadlines.push(Reverse((deadline, key.clone())));
    }

    /// Like [`Self::add_deadline`], for a key that has no other, and so gives no reason to prune.
    #[cfg(feature = "serde")]
    pub(super) fn add_first_deadline(&mut self, key: &Key, deadline: u64) {
        self.add_deadline(key, deadline);
        self.pruned_len += 1;
    }
}

#[doc(hidden)]
impl Cluster {
    /// Starts or stops tracking, and forgets the changes so far.
    pub fn track_changes(&mut self, is_on: bool) {
        self.changes = Changes {
            is_tracking: is_on,
            ..Changes::default()
        };
    }

    /// Returns whether `take_changes` has anything to return.
    #[must_use]
    pub fn has_changes(&self) -> bool {
        !self.changes.keys.is_empty()
    }

    /// Returns each key that may have changed since the last call, percent-encoded, and the record to
    /// save unless it is missing. The record merges all copies, so this needs no quorum.
    #[cfg(feature = "serde")]
    pub fn take_changes(&mut self) -> Result<Vec<(String, Option<Vec<u8>>)>> {
        let mut changes = Vec::new();
        for key in &Vec::from_iter(self.changes.keys.iter().cloned()) {
            let mut record = self.merge_copies(key);
            record.expire(self.unix_millis());
            if self.settings.merge == Merge::LastWriterWins {
                record = record.last_writer_wins();
            }
            let mut saved = None;
            let presentation = self.presentation();
            if let Some(entry) = presentation.entry(key, record.clone(), Content::Values)? {
                let line = saved.insert(backup::saved_record(&entry)?);
                saved_versions::append(line, &record, &entry.objects)?;
            }
            changes.push((encode_key(key.bytes()), saved));
            if let Some(deadline) = record.next_expiry() {
                self.changes.add_deadline(key, deadline);
            }
        }
        self.changes.keys.clear();
        Ok(changes)
    }

    /// Counts each expiry as a change. The caller's copy would otherwise revive the value, if it were
    /// loaded after the clock has gone back.
    pub(super) fn note_expiries(&mut self) {
        let now = self.unix_millis();
        let mut current = Vec::new();
        let prunes = self.changes.deadlines.len() > 2 * self.changes.pruned_len;
        while (self.changes.deadlines.peek()).is_some_and(|Reverse((at, _))| prunes || *at <= now)
            && let Some(Reverse(entry)) = self.changes.deadlines.pop()
        {
            let record = self.merge_copies(&entry.1);
            if record
                .values()
                .any(|value| value.expires_at() == Some(entry.0))
                && current.last() != Some(&entry)
            {
                current.push(entry);
            }
        }
        if prunes {
            self.changes.pruned_len = current.len();
        }
        for (deadline, key) in current {
            if deadline <= now {
                self.changes.note(&key);
            } else {
                self.changes.add_deadline(&key, deadline);
            }
        }
    }

    /// Refuses a delete whose context misses a value that was saved without its version. Loading has given
    /// that value a new dot, so the delete would leave it even if its client has read it.
    pub(super) fn check_delete(&self, key: &Key, context: &VersionVector) -> ApiResult<()> {
        if !self.changes.is_tracking || context.is_empty() {
            return Ok(());
        }
        let record = self.merge_copies(key);
        let is_missed = |version: &Version| {
            version.dot.actor.node == UNVERSIONED
                && version.value.is_some()
                && !context.includes(version.dot)
        };
        if !record.versions().iter().any(is_missed) {
            return Ok(());
        }
        Err(Code::PreconditionFailed.error(
            "the context does not cover the key's value, which an older release has saved; read \
             the key again",
        ))
    }

    fn merge_copies(&self, key: &Key) -> Siblings {
        let mut record = Siblings::default();
        for node in self.all_nodes() {
            let stored = node.storage().try_get(key);
            record.join(&stored.expect("a disk in memory cannot fail"));
            record.join(&node.hinted_versions(key));
        }
        record
    }
}
