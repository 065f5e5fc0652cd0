//! What one stopped node's disk holds, and for which ranges it can vouch.

use std::collections::BTreeMap;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::membership::ownership::owned_ranges;
use crate::store::model::pair::Key;
use crate::store::model::settings::VersionedSettings;
use crate::store::model::version::{ClusterId, Siblings};
use crate::store::node::{Identity, StartError};
use crate::store::protocol::layout::Layout;
use crate::store::recovery::stored_possible_loss;
use crate::store::replica::Watermarks;
use crate::store::replica::journal::{Journal, RecoveredState};
use crate::store::storage::disk::Disk;
use crate::store::storage::{OfflineStore, RangeSet};

use super::Source;

pub(super) struct StoppedReplica<'a, D> {
    pub(super) node: Option<NodeId>,
    pub(super) cluster: Option<ClusterId>,
    pub(super) layout: Option<Layout>,
    pub(super) settings: Option<VersionedSettings>,
    pub(super) store: OfflineStore<'a, D>,
    /// The writes that the node holds for other nodes.
    pub(super) hints: BTreeMap<Key, Siblings>,
    pub(super) possibly_lost: RangeSet,
    /// Whether the node has followed the cluster up to the latest layout.
    pub(super) is_current: bool,
    /// The ranges that the node had yet to resync when it stopped.
    incomplete: RangeSet,
    /// The ranges of which it has a complete copy, unless its files turn out to be damaged.
    held: RangeSet,
    problems: Vec<String>,
}

impl<'a, D: Disk> StoppedReplica<'a, D> {
    /// Reads the disk's metadata. Fails only if it has a newer format.
    pub(super) fn open(source: &'a Source<D>, salvage: bool) -> Result<Self, StartError> {
        let disk = &source.disk;
        let mut problems = Vec::new();
        let identity = match Identity::read(disk) {
            Err(error @ StartError::NewerFormat(_)) => return Err(error),
            read => or_note(read, &mut problems),
        };
        let journal = or_note(Journal::read(disk), &mut problems);
        let state = journal.map_or_else(RecoveredState::default, |(_, state)| state);
        let layout = or_note(state.layout(), &mut problems);
        let watermarks = or_note(Watermarks::read(disk), &mut problems);
        if watermarks.is_none() {
            problems.extend(Watermarks::describe_damage(disk).unwrap_or_default());
        }
        let possibly_lost = or_note(stored_possible_loss(disk), &mut problems);
        let node = identity.map(|identity| identity.node).or(source.node);
        let problem = if source.is_stale {
            Some("it is an older copy than the rest of its data directory")
        } else if node.is_none() {
            Some("it does not record its node's id; name it node-ID")
        } else if layout.is_none() {
            Some("it has no record of the cluster's members")
        } else if !state.corrupt_ranges.is_empty() {
            Some("the node was still restoring damaged or missing data")
        } else {
            None
        };
        problems.extend(problem.map(str::to_owned));
        let mut hints = BTreeMap::<Key, Siblings>::new();
        for ((key, _), hint) in state.hints {
            hints.entry(key).or_default().join(&hint.siblings);
        }
        Ok(Self {
            node,
            cluster: identity.and_then(|identity| identity.cluster),
            layout,
            settings: state.settings,
            store: OfflineStore::open(disk, watermarks.map(|marks| marks.wal), salvage),
            hints,
            possibly_lost: possibly_lost.map(|loss| loss.ranges).unwrap_or_default(),
            is_current: false,
            incomplete: match source.is_stale {
                true => RangeSet::default().complement(),
                false => state.corrupt_ranges,
            },
            held: RangeSet::default(),
            problems,
        })
    }

    /// Works out which ranges it holds under the `latest` layout of any node.
    pub(super) fn compare_with(&mut self, latest: &Layout) {
        let Some((id, own)) = self.node.zip(self.layout.as_ref()) else {
            return;
        };
        let placement = latest.placement();
        // The participants of a change are at most one step apart.
        let is_same_change = own.stage().version == latest.stage().version;
        if !latest.has(id) {
            let problem = format!("node {} is no longer a member", id.0);
            self.problems.push(problem);
        } else if is_same_change || own.placement() == placement {
            let owned = owned_ranges(id, placement);
            let owned = owned.intersection(&owned_ranges(id, own.placement()));
            self.is_current = true;
            self.held = owned.difference(&self.incomplete);
        } else {
            let problem = "it is from before a membership change that other nodes have seen";
            self.problems.push(problem.to_owned());
        }
    }

    pub(super) fn next_key(&self) -> Option<&Key> {
        let hint = self.hints.keys().next();
        self.store.next_key().into_iter().chain(hint).min()
    }

    pub(super) fn is_complete_at(&self, token: Token) -> bool {
        self.held.contains(token) && !self.store.damaged.contains(token)
    }

    pub(super) fn complete_ranges(&self) -> RangeSet {
        self.held.difference(&self.store.damaged)
    }

    pub(super) fn problems(&self) -> impl Iterator<Item = &String> {
        self.problems.iter().chain(&self.store.problems)
    }
}

/// Adds an error to `problems`, and goes on as if nothing was stored.
fn or_note<T>(read: Result<Option<T>, impl ToString>, problems: &mut Vec<String>) -> Option<T> {
    read.unwrap_or_else(|error| {
        problems.push(error.to_string());
        None
    })
}
