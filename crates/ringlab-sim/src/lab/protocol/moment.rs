//! The cluster as a request found it, so that each of the request's steps can be drawn as it was.

use std::sync::Arc;

use ringlab_core::ring::NodeId;
use serde::{Deserialize, Serialize};

use super::{
    ClusterHealth, KeyReplicas, KeySample, KeyState, Ownership, ReplicaVersions, SampledKey,
};
use crate::engine::protocol::{ChangeReport, HistoryEntry, NodeTable, TransferProgress};

/// What a picture shows of the cluster when a [`Round`](super::Round) of a user's request begins.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Moment {
    /// The node table.
    pub nodes: NodeTable,
    /// The report on the latest layout change.
    pub change: Option<ChangeReport>,
    /// The progress of that change, unless it had ended.
    pub transfer: Option<TransferProgress>,
    /// The ring, if a queued change can have replaced it since.
    pub ownership: Option<Ownership>,
    /// The id of the history's latest entry.
    pub last_entry: u32,
    /// The entry of the change in progress. The history counts it again if a write adds or deletes a key.
    #[doc(hidden)]
    #[serde(default)]
    pub running_change: Option<Arc<HistoryEntry>>,
    /// A summary of availability.
    pub health: ClusterHealth,
    /// The nodes that hold hints, and how many each holds.
    pub hints: Vec<(NodeId, u64)>,
    /// The sampled keys.
    pub sample: KeySample,
    /// The state of each of them.
    pub key_states: Vec<KeyState>,
    /// The copies of the requested key.
    pub copies: KeyReplicas,
    /// Whether the requested key is counted among the cluster's keys.
    pub has_key: bool,
    /// The requested key, which the sample may lack.
    pub(crate) key: (SampledKey, KeyState),
}

impl Moment {
    /// Applies the part of a write that has reached the nodes of `stored`, which are some of
    /// [`Frame::stored`](super::Frame::stored).
    ///
    /// As in a frame, the key exists from its first copy on a replica until its last is deleted. A
    /// hint adds it only if the write `is_acknowledged` in the end.
    pub fn apply_write(&mut self, stored: &[&ReplicaVersions], is_acknowledged: bool) {
        let copies = &self.copies.replicas;
        let is_new = |copy: &&ReplicaVersions| {
            let old = copies.iter().find(|old| old.has_place_of(copy));
            old.map_or(&[][..], |old| &old.versions) != copy.versions
        };
        let changed = Vec::from_iter(stored.iter().copied().filter(is_new));
        if changed.is_empty() {
            return;
        }
        for old in &mut self.copies.replicas {
            old.is_stale = true;
        }
        let is_put = changed.iter().any(|copy| copy.has_value() && !copy.is_hint);
        let is_hinted = changed.iter().any(|copy| copy.has_value() && copy.is_hint);
        for copy in changed {
            self.replace_copy(copy);
        }
        let copies = &self.copies.replicas;
        let missing = |nodes: &[NodeId]| {
            nodes.iter().rev().fold(0, |bits, &node| {
                let mut own = copies.iter().filter(|it| it.node == node && !it.is_hint);
                bits << 1 | u16::from(!own.any(ReplicaVersions::has_value))
            })
        };
        let (key, state) = &mut self.key;
        (state.missing, state.missing_before) = (missing(&key.replicas), missing(&key.former));
        let has_key = if self.has_key {
            copies.iter().any(ReplicaVersions::has_value)
        } else {
            is_put || is_hinted && is_acknowledged
        };
        // A deleted key is in the sample too, while a disk holds it.
        let sampled = self.sample.keys.iter().position(|it| it.key == key.key);
        if let Some(index) = sampled {
            self.sample.keys[index].clone_from(key);
            self.key_states[index] = *state;
        }
        if has_key != self.has_key {
            self.add_or_delete_key(sampled);
        }
    }

    fn replace_copy(&mut self, copy: &ReplicaVersions) {
        let copies = &mut self.copies.replicas;
        let old = match copies.iter_mut().find(|old| old.has_place_of(copy)) {
            Some(old) => Some(std::mem::replace(old, copy.clone())),
            None => {
                copies.push(copy.clone());
                None
            }
        };
        if !copy.is_hint {
            let had_value = old.is_some_and(|old| old.has_value());
            for row in self.nodes.rows.iter_mut().filter(|it| it.id == copy.node) {
                row.held.keys =
                    (row.held.keys + u64::from(copy.has_value())).saturating_sub(had_value.into());
            }
        } else if old.is_none() {
            match self.hints.iter_mut().find(|it| it.0 == copy.node) {
                Some((_, hints)) => *hints += 1,
                None => self.hints.push((copy.node, 1)),
            }
        }
    }

    /// `sampled` is the key's index in the sample.
    fn add_or_delete_key(&mut self, sampled: Option<usize>) {
        self.has_key = !self.has_key;
        let ((key, state), sample) = (&self.key, &mut self.sample);
        let is_complete = sample.total_keys <= sample.keys.len() as u64;
        match sampled {
            Some(index) if !self.has_key => {
                sample.keys.remove(index);
                self.key_states.remove(index);
            }
            None if self.has_key && is_complete => {
                sample.keys.push(key.clone());
                self.key_states.push(*state);
                sample.lost.retain(|&token| token != key.token);
                sample.lost_names.retain(|name| *name != key.key);
            }
            _ => {}
        }
        let difference = if self.has_key { 1 } else { -1 };
        let count = |keys: &mut u64| *keys = keys.saturating_add_signed(difference);
        count(&mut sample.total_keys);
        count(&mut self.nodes.total.keys);
        count(&mut self.health.keys);
        for row in &mut self.nodes.rows {
            if row.id == key.to {
                count(&mut row.primary.keys);
            }
            if let Some(before) = row.before.as_mut().filter(|_| row.id == key.from) {
                count(&mut before.keys);
            }
        }
    }
}
