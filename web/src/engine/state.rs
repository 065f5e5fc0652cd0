//! The dashboard's read-only copy of the engine's state: the latest revision of each snapshot
//! section, and the status of loads.

use std::rc::Rc;
use std::sync::Arc;

use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{
    ChangeReport, ClusterSpec, Command, CurrentSettings, Flight, Inspection, NodeTable, Revisions,
    RingPicture, Snapshot, Subject, Trace, TransferProgress, UndoAction,
};
use yew::Reducible;

use crate::wire::{LoadOutcome, LoadingState};

mod refusals;
mod pending;
#[cfg(test)]
mod tests;

pub use pending::PendingEdits;
pub use refusals::Refusals;

/// One section of a snapshot. Sections are compared by revision, because comparing their contents
/// on every frame would be too slow.
#[derive(Debug)]
pub struct Section<T> {
    revision: u64,
    // Distinguishes clusters, since revisions restart with each `Open`.
    generation: u32,
    content: Option<Rc<T>>,
}

/// The number of commands sent so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CommandCount(u64);

/// Everything that the worker has reported to the dashboard.
#[derive(Clone, Debug, Default)]
pub struct EngineState {
    /// Incremented each time a cluster is opened; 0 before the first.
    pub generation: u32,
    /// The number of the latest snapshot.
    pub number: u64,
    /// The current simulated time.
    pub now: Instant,
    /// The number of events simulated so far.
    pub events: u64,
    /// The digest of the event history.
    pub history: u64,
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The settings that the nodes currently use.
    pub settings: Section<CurrentSettings>,
    /// Range ownership and key density, for drawing.
    pub ring: Section<RingPicture>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
    /// The trace of the latest request.
    pub trace: Section<Trace>,
    /// Details of the inspected range or node.
    pub inspection: Section<Inspection>,
    /// The data transfer in progress.
    pub transfer: Option<TransferProgress>,
    /// The number of queued layout changes.
    pub waiting: u32,
    /// The transfer batches reported by the latest snapshot.
    pub flights: Rc<Vec<Flight>>,
    /// The number of commands sent. Forms clear their errors when it changes.
    pub sent: CommandCount,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
    /// The action that undo would revert.
    pub undo: Option<UndoAction>,
    /// The action that redo would reapply.
    pub redo: Option<UndoAction>,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<LoadOutcome>>,
    /// The number of key loads that have ended, successfully or not.
    pub load_count: u32,
    /// The reason the worker failed, if it has.
    pub stopped: Option<Rc<str>>,
}

/// An event that updates [`EngineState`].
#[derive(Debug)]
pub enum EngineUpdate {
    /// A new cluster was opened, and its revisions start over.
    Opened,
    /// The worker replied to a poll.
    Snapshot(Box<Snapshot>),
    /// A command was queued for the poll with this number. Clears earlier refusals.
    CommandSent(Command, u64),
    /// The user edited a subject. Clears its refusal.
    Edited(Subject),
    /// A key load made progress.
    Loading(LoadingState),
    /// A key load ended.
    Loaded(LoadOutcome),
    /// The worker failed.
    Stopped(String),
}

impl<T> Section<T> {
    /// Returns the content, if there is any.
    #[must_use]
    pub fn get(&self) -> Option<&T> {
        self.content.as_deref()
    }

    /// Returns the revision.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    fn update(&mut self, generation: u32, revision: u64, content: Option<T>) {
        if (generation, revision) != (self.generation, self.revision) {
            *self = Self {
                revision,
                generation,
                content: content.map(Rc::new),
            };
        }
    }
}

impl<T> Clone for Section<T> {
    fn clone(&self) -> Self {
        Self {
            revision: self.revision,
            generation: self.generation,
            content: self.content.clone(),
        }
    }
}

impl<T> Default for Section<T> {
    fn default() -> Self {
        Self {
            revision: 0,
            generation: 0,
            content: None,
        }
    }
}

impl<T> PartialEq for Section<T> {
    fn eq(&self, other: &Self) -> bool {
        (self.generation, self.revision) == (other.generation, other.revision)
    }
}

impl EngineState {
    /// Returns the revision of each stored section.
    #[must_use]
    pub const fn seen(&self) -> Revisions {
        Revisions {
            situation: self.spec.revision,
            nodes: self.nodes.revision,
            settings: self.settings.revision,
            ring: self.ring.revision,
            change: self.change.revision,
            trace: self.trace.revision,
            inspection: self.inspection.revision,
        }
    }

    /// Drops the report of a failed or cancelled load once the user has moved on.
    fn clear_failure(&mut self) {
        let report = self.report.take();
        self.report = report.filter(|report| matches!(**report, LoadOutcome::Loaded(_)));
    }

    fn apply_snapshot(&mut self, snapshot: Snapshot) {
        let (generation, revisions) = (self.generation, snapshot.revisions);
        self.pending = self.pending.after(&snapshot);
        self.number = snapshot.number;
        self.now = snapshot.now;
        self.events = snapshot.events;
        self.history = snapshot.history;
        self.spec
            .update(generation, revisions.situation, snapshot.situation);
        self.nodes
            .update(generation, revisions.nodes, snapshot.nodes);
        self.settings
            .update(generation, revisions.settings, snapshot.settings);
        self.ring.update(generation, revisions.ring, snapshot.ring);
        self.change
            .update(generation, revisions.change, snapshot.change);
        self.trace
            .update(generation, revisions.trace, snapshot.trace);
        self.inspection
            .update(generation, revisions.inspection, snapshot.inspection);
        self.transfer = snapshot.transfer;
        self.waiting = snapshot.waiting;
        self.undo = snapshot.undo;
        self.redo = snapshot.redo;
        self.flights = Rc::new(snapshot.flights);
        if !snapshot.refusals.is_empty() {
            self.refusals = snapshot.refusals.into();
        }
    }
}

impl Reducible for EngineState {
    type Action = EngineUpdate;

    fn reduce(self: Rc<Self>, update: EngineUpdate) -> Rc<Self> {
        let is_no_op = match &update {
            EngineUpdate::Edited(subject) => self.refusals.reason(subject).is_none(),
            _ => false,
        };
        if is_no_op {
            // Returning the same `Rc` makes Yew skip the render.
            return self;
        }
        let mut state = (*self).clone();
        match update {
            EngineUpdate::Opened => {
                // Load reports do not depend on the cluster, so keep them.
                state = Self {
                    generation: state.generation + 1,
                    report: state.report,
                    load_count: state.load_count,
                    sent: state.sent,
                    ..Self::default()
                };
            }
            EngineUpdate::Snapshot(snapshot) => state.apply_snapshot(*snapshot),
            EngineUpdate::CommandSent(command, number) => {
                state.pending = state.pending.with(&command, number);
                state.sent.0 += 1;
                state.refusals = Refusals::default();
                state.clear_failure();
            }
            EngineUpdate::Edited(subject) => state.refusals = state.refusals.without(&subject),
            EngineUpdate::Loading(loading) => {
                state.loading = Some(loading);
                state.clear_failure();
            }
            EngineUpdate::Loaded(report) => {
                state.loading = None;
                state.refusals = Refusals::default();
                state.report = Some(Rc::new(report));
                state.load_count += 1;
            }
            // Keep the first error, which is the root cause.
            EngineUpdate::Stopped(reason) => {
                state.stopped.get_or_insert_with(|| reason.into());
            }
        }
        Rc::new(state)
    }
}
