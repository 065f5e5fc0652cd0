//! The node metadata that results from replaying the journal.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ring::{NodeId, Ring};
use crate::store::model::pair::Key;
use crate::store::model::settings::Adopted;
use crate::store::protocol::layout::{Change, ChangeError, Layout, Lead, Placement, Step};
use crate::store::storage::RangeSet;

use super::{Announced, Entry, KeptHint};

/// The accumulated effect of a sequence of journal entries.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Memory {
    /// The node's process generation.
    pub(crate) life: u64,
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
    pub(crate) led: Option<NodeId>,
    /// Ranges of preloaded rows received during the change in progress.
    pub(crate) received: RangeSet,
    /// Hints by key and intended replica.
    pub(crate) hints: BTreeMap<(Key, NodeId), KeptHint>,
    /// The latest journaled settings, if any.
    pub(crate) settings: Option<Adopted>,
    /// Ranges in which records may have been lost.
    pub(crate) damaged: RangeSet,
    /// The highest layout version for which the node accepted records it does not own yet.
    pub(crate) strays_of: Option<u64>,
}

impl Memory {
    pub(super) fn take(&mut self, entry: Entry) {
        match entry {
            Entry::Life(generation) => self.life = generation,
            Entry::Layout(version, placement) => {
                self.settled = Some((version, placement));
                (self.in_progress, self.lead) = (None, None);
                self.received = RangeSet::default();
            }
            Entry::Lead(lead) => self.lead = Some(lead),
            Entry::EndedBy(leader) => self.ended_by = Some(leader),
            Entry::Announced(announced) => {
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
            Entry::HintGone(hint_key) => {
                self.hints.remove(&hint_key);
            }
            Entry::Damaged(ranges) => self.damaged = self.damaged.union(&ranges),
            Entry::Whole => self.damaged = RangeSet::default(),
            Entry::Settings(settings) => self.settings = Some(settings),
            Entry::Strays(version) => self.strays_of = self.strays_of.max(Some(version)),
        }
    }

    /// Returns a compact sequence of entries for a snapshot of this state.
    pub(crate) fn entries(&self) -> Vec<Entry> {
        let mut entries = vec![Entry::Life(self.life)];
        if let Some((version, placement)) = &self.settled {
            entries.push(Entry::Layout(*version, placement.clone()));
        }
        entries.extend(self.ended_by.map(Entry::EndedBy));
        if let Some((announced, step)) = &self.in_progress {
            entries.push(Entry::Announced(announced.clone()));
            if *step != Step::Announced {
                entries.push(Entry::Step(*step));
            }
            entries.extend(self.lead.clone().map(Entry::Lead));
        }
        if !self.received.is_empty() {
            entries.push(Entry::Received(self.received.clone()));
        }
        let hints = self.hints.iter();
        entries.extend(hints.map(|(hint_key, hint)| Entry::Hint(hint_key.clone(), hint.clone())));
        if !self.damaged.is_empty() {
            entries.push(Entry::Damaged(self.damaged.clone()));
        }
        entries.extend(self.settings.map(Entry::Settings));
        entries.extend(self.strays_of.map(Entry::Strays));
        entries
    }

    /// Rebuilds the layout. Replanning a change in progress takes O(virtual nodes).
    pub(crate) fn layout(&self) -> Result<Option<Layout>, ChangeError> {
        let Some((version, placement)) = &self.settled else {
            return Ok(None);
        };
        let mut layout = Layout::settled(*version, placement.ring.clone(), placement.sizes);
        layout.was_ended_by(self.ended_by);
        if let Some((announced, step)) = &self.in_progress {
            let Announced {
                version,
                leader,
                wanted: request,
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
        let request = &announced.wanted;
        if let Some((version, placement)) = &mut self.settled
            && let Ok(mut ring) = request.applied_to(&placement.ring)
        {
            *version = announced.version;
            if step == Step::Withdrawn {
                let after = std::mem::replace(&mut ring, Ring::clone(&placement.ring));
                ring.keep_ids_of(&after);
            } else {
                placement.sizes = request.sizes.unwrap_or(placement.sizes);
            }
            placement.ring = Arc::new(ring);
        }
        let lead = self.lead.take();
        let leader = lead.map_or(announced.leader, |lead| lead.leader);
        (self.led, self.ended_by) = (Some(leader), Some(leader));
        self.received = RangeSet::default();
    }
}

impl From<&Change> for Announced {
    /// Extracts the inputs of a change. A caller that needs `before` must set it.
    fn from(change: &Change) -> Self {
        Self {
            version: change.version,
            leader: change.leader,
            wanted: change.wanted.clone(),
            before: None,
        }
    }
}
