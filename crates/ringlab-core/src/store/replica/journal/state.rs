//! The node metadata that results from replaying the journal.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::ring::{NodeId, Ring};
use crate::store::model::pair::Key;
use crate::store::model::settings::VersionedSettings;
use crate::store::protocol::layout::{Change, ChangeError, Layout, Lead, Placement, Step};
use crate::store::storage::RangeSet;

use super::{Announced, CheckpointState, Entry, StoredHint};

/// The accumulated effect of a sequence of journal entries.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RecoveredState {
    /// The node's process generation.
    pub(crate) generation: u64,
    /// The committed layout, excluding any change in progress.
    settled: Option<(u64, Placement)>,
    /// The change in progress and its last completed step.
    in_progress: Option<(Announced, Step)>,
    /// The latest takeover of that change, if any.
    lead: Option<Lead>,
    /// The leader of the change that produced the committed layout.
    ended_by: Option<NodeId>,
    /// The leader of the last change completed during replay. If it is this node, the end of the
    /// change may not have been announced.
    pub(crate) last_leader: Option<NodeId>,
    /// Ranges of preloaded rows received during the change in progress.
    pub(crate) received: RangeSet,
    /// Hints by key and intended replica.
    pub(crate) hints: BTreeMap<(Key, NodeId), StoredHint>,
    /// The Unix time up to which the ages of the hints have been counted.
    pub(crate) heartbeat: Option<Duration>,
    pub(crate) checkpoints: CheckpointState,
    /// The latest journaled settings, if any.
    pub(crate) settings: Option<VersionedSettings>,
    /// Ranges in which records may have been lost.
    pub(crate) corrupt_ranges: RangeSet,
    /// The highest layout version for which the node accepted records it does not own yet.
    pub(crate) unowned_version: Option<u64>,
    /// Names the file that has lost synced entries, if any.
    pub(crate) lost_entries: Option<String>,
}

impl RecoveredState {
    pub(super) fn apply(&mut self, entry: Entry) {
        match entry {
            Entry::Generation(generation) => self.generation = generation,
            Entry::Layout(version, placement) => {
                // A settled layout ends any change that was in progress.
                self.settled = Some((version, placement));
                self.in_progress = None;
                self.lead = None;
                self.received = RangeSet::default();
            }
            Entry::Lead(lead) => self.lead = Some(lead),
            Entry::EndedBy(leader) => self.ended_by = Some(leader),
            Entry::Announced(announced) => {
                // The node had no layout or an outdated one, so the entry brings its own starting
                // point.
                if let Some(before) = &announced.before {
                    self.settled = Some((announced.version - 1, before.clone()));
                    self.received = RangeSet::default();
                }
                self.in_progress = Some((announced, Step::Announced));
                self.lead = None;
            }
            Entry::Step(Step::Released) => self.complete_change(),
            Entry::Step(step) => {
                if let Some((_, current_step)) = &mut self.in_progress {
                    *current_step = step;
                }
            }
            Entry::Received(ranges) => self.received = self.received.union(&ranges),
            Entry::Hint(hint_key, hint) => {
                self.hints.insert(hint_key, hint);
            }
            Entry::HintRemoved(hint_key) => {
                self.hints.remove(&hint_key);
            }
            Entry::Corrupt(ranges) => self.corrupt_ranges = self.corrupt_ranges.union(&ranges),
            Entry::Heartbeat(time) => self.heartbeat = Some(time),
            Entry::Checkpoint(entry) => self.checkpoints.apply(entry),
            Entry::Resynced => self.corrupt_ranges = RangeSet::default(),
            Entry::Settings(settings) => self.settings = Some(settings),
            Entry::UnownedRecords(version) => {
                self.unowned_version = self.unowned_version.max(Some(version))
            }
        }
    }

    /// Returns whether the layout has one member, and no change is in progress.
    pub(super) fn has_one_member(&self) -> bool {
        let is_single = |(_, placement): &(_, Placement)| placement.ring.len() == 1;
        self.in_progress.is_none() && self.settled.as_ref().is_some_and(is_single)
    }

    /// Returns a compact sequence of entries for a snapshot of this state.
    pub(crate) fn entries(&self) -> Vec<Entry> {
        let mut entries = vec![Entry::Generation(self.generation)];
        if let Some((version, placement)) = &self.settled {
            entries.push(Entry::Layout(*version, placement.clone()));
        }
        entries.extend(self.ended_by.map(Entry::EndedBy));
        if let Some((announced, step)) = &self.in_progress {
            entries.push(Entry::Announced(announced.clone()));
            // The entry above already implies the first step.
            if *step != Step::Announced {
                entries.push(Entry::Step(*step));
            }
            // This must follow the announcement, whose replay clears the lead.
            entries.extend(self.lead.clone().map(Entry::Lead));
        }
        if !self.received.is_empty() {
            entries.push(Entry::Received(self.received.clone()));
        }
        let hints = self.hints.iter();
        entries.extend(hints.map(|(hint_key, hint)| Entry::Hint(hint_key.clone(), hint.clone())));
        if !self.corrupt_ranges.is_empty() {
            entries.push(Entry::Corrupt(self.corrupt_ranges.clone()));
        }
        entries.extend(self.settings.map(Entry::Settings));
        entries.extend(self.unowned_version.map(Entry::UnownedRecords));
        entries.extend(self.heartbeat.map(Entry::Heartbeat));
        entries.extend(self.checkpoints.entries());
        entries
    }

    /// Rebuilds the layout. Replanning a change in progress takes O(virtual nodes).
    pub(crate) fn layout(&self) -> Result<Option<Layout>, ChangeError> {
        let Some((version, placement)) = &self.settled else {
            return Ok(None);
        };
        let mut layout = Layout::settled(*version, placement.ring.clone(), placement.sizes);
        layout.set_ended_by(self.ended_by);
        if let Some((announced, step)) = &self.in_progress {
            let Announced {
                version,
                leader,
                request,
                ..
            } = announced;
            let change = Change::plan(*version, *leader, placement.clone(), request)?;
            layout.announce(Arc::new(change));
            if let Some(lead) = &self.lead {
                layout.follow(lead);
            }
            if *step > Step::Announced {
                layout.take(*step);
            }
        }
        Ok(Some(layout))
    }

    fn complete_change(&mut self) {
        let Some((announced, step)) = self.in_progress.take() else {
            return;
        };
        let request = &announced.request;
        if let Some((version, placement)) = &mut self.settled
            && let Ok(mut ring) = request.applied_to(&placement.ring)
        {
            *version = announced.version;
            if step == Step::Withdrawn {
                // An aborted change keeps the old ring, but its node ids must never be given out
                // again.
                let after = std::mem::replace(&mut ring, Ring::clone(&placement.ring));
                ring.reserve_ids_of(&after);
            } else {
                placement.sizes = request.sizes.unwrap_or(placement.sizes);
            }
            placement.ring = Arc::new(ring);
        }
        let lead = self.lead.take();
        let leader = lead.map_or(announced.leader, |lead| lead.leader);
        self.last_leader = Some(leader);
        self.ended_by = Some(leader);
        self.received = RangeSet::default();
    }
}

impl From<&Change> for Announced {
    /// Extracts the inputs of a change. A caller that needs `before` must set it.
    fn from(change: &Change) -> Self {
        Self {
            version: change.version,
            leader: change.leader,
            request: change.wanted.clone(),
            before: None,
        }
    }
}
