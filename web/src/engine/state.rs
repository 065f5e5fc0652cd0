//! The dashboard's read-only copy of the engine's state: the latest revision of each snapshot
//! section, and the status of loads.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{
    ChangeReport, ClusterSpec, CurrentSettings, HistoryEntry, Inspection, NodeTable, Snapshot,
    Subject, Trace, TransferProgress,
};
use ringlab_sim::internal::lab::protocol::{
    Action, BranchId, Control, Frame, KeySample, Moment, Ownership, PastChange, Series,
};
use yew::{AttrValue, Reducible};

use crate::format::text::reason;
use crate::wire::{DownloadError, LoadOutcome, LoadingState};

mod refusals;
mod pending;
mod section;
mod step;
#[cfg(test)]
mod tests;

pub use pending::PendingEdits;
pub use refusals::Refusals;
pub use section::Section;

/// The number of commands sent so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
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
    /// The digest of the event history.
    pub digest: u64,
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The settings that the nodes currently use.
    pub settings: Section<CurrentSettings>,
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
    /// The number of commands sent. Forms clear their errors when it changes.
    pub sent: CommandCount,
    /// Whether the user has acted on this run since it was opened.
    pub has_acted: bool,
    /// Whether they have sent it any control, such as a move on the timeline.
    pub has_sent: bool,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<LoadOutcome>>,
    /// The number of key loads that have ended, successfully or not.
    pub load_count: u32,
    /// The parts of the latest frame that have no field of their own here.
    pub frame: Rc<Frame>,
    /// The ring's points and the ranges that last moved.
    pub ownership: Section<Ownership>,
    /// The keys that the ring draws.
    pub sample: Section<KeySample>,
    /// The layouts and faults up to now, oldest first.
    pub layouts: Section<Vec<Arc<HistoryEntry>>>,
    /// The entry of `layouts` that was last watched.
    pub past_change: Section<PastChange>,
    /// The cluster at the start of each round of the latest request.
    pub moments: Section<Vec<Moment>>,
    /// The step of that request which this state describes, unless it is the present.
    step: Option<usize>,
    /// The current branch's metrics.
    pub series: Section<Series>,
    /// The overlaid branch's metrics.
    pub overlay: Section<Series>,
    overlay_branch: Option<BranchId>,
    /// The time that the user asked for, until it is reached.
    pub seek_target: Option<Instant>,
    /// The speed that the simulation reaches, if that falls short of the chosen one.
    pub speed_reached: Option<f64>,
    /// The reason the latest control was rejected.
    pub error: Option<AttrValue>,
    // The number of the poll that carries the latest control.
    awaited: u64,
    // Incremented by every update that `Throttled` lets through.
    refreshes: u64,
    /// The reason the worker failed, if it has.
    pub stopped: Option<Rc<str>>,
}

/// The state as a property that changes at once after a user's action, but only a few times a second
/// while the simulation runs.
#[derive(Clone)]
pub struct Throttled(pub Rc<EngineState>);

impl PartialEq for Throttled {
    fn eq(&self, other: &Self) -> bool {
        (self.refreshes, self.step) == (other.refreshes, other.step)
    }
}

impl std::ops::Deref for Throttled {
    type Target = EngineState;

    fn deref(&self) -> &EngineState {
        &self.0
    }
}

/// An event that updates [`EngineState`].
#[derive(Debug)]
pub enum EngineUpdate {
    /// A new cluster was opened, and its revisions start over.
    Opened,
    /// The worker replied to a poll.
    Frame {
        /// The reply.
        frame: Box<Frame>,
        /// Whether [`Throttled`] lets it through.
        refresh: bool,
    },
    /// The user chose a branch to overlay.
    Overlay(Option<BranchId>),
    /// A command was queued for the poll with this number. Clears earlier refusals.
    Sent(Control, u64),
    /// The rules of the challenge kept a command from being sent.
    Forbidden,
    /// The user edited a subject. Clears its refusal.
    Edited(Subject),
    /// A key load made progress.
    Loading(LoadingState),
    /// A key load ended.
    Loaded(LoadOutcome),
    /// The simulation fell short of the chosen speed, or no longer does.
    SpeedReached(Option<f64>),
    /// The worker failed.
    Stopped(String),
}

impl EngineState {
    /// Returns whether the user's latest action has yet to take effect.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        self.number < self.awaited.max(1) || self.frame.seeking.is_some()
    }

    /// Returns whether the run stands before the end of its branch.
    pub(crate) fn is_rewound(&self) -> bool {
        self.now < self.frame.end && self.frame.seeking.is_none()
    }

    /// Returns the entries of [`Self::layouts`].
    pub(crate) fn entries(&self) -> &[Arc<HistoryEntry>] {
        self.layouts.get().map_or(&[], Vec::as_slice)
    }

    /// Drops the report of a failed or cancelled load once the user has moved on. A failed download
    /// stays, because it can be retried.
    fn clear_failure(&mut self) {
        let report = self.report.take();
        self.report = report.filter(|report| {
            matches!(
                **report,
                LoadOutcome::Loaded(_) | LoadOutcome::NotDownloaded(_)
            )
        });
    }

    /// Returns why the latest load could not download its sample, unless another load is running.
    #[must_use]
    pub fn download_error(&self) -> Option<&DownloadError> {
        match (self.report.as_deref(), &self.loading) {
            (Some(LoadOutcome::NotDownloaded(error)), None) => Some(error),
            _ => None,
        }
    }

    fn record_sent(&mut self, control: &Control, number: u64) {
        match control {
            Control::Act(Action::Command(command)) | Control::Amend(Action::Command(command)) => {
                self.pending = self.pending.with(command, number)
            }
            Control::Undo { .. } | Control::UndoFrom(_) => self.pending = PendingEdits::default(),
            Control::Seek(target) => self.seek_target = Some(*target),
            _ => {}
        }
        self.awaited = number;
        self.sent.0 += 1;
        self.has_sent = true;
        self.has_acted |= matches!(control, Control::Act(_));
        self.refusals = Refusals::default();
        self.error = None;
        self.clear_failure();
    }

    fn apply_frame(&mut self, mut frame: Frame) {
        self.apply_snapshot(std::mem::take(&mut frame.snapshot));
        let (generation, number) = (self.generation, self.number);
        self.ownership
            .replace(generation, number, frame.ownership.take());
        self.sample.replace(generation, number, frame.sample.take());
        self.moments
            .replace(generation, number, frame.moments.take());
        self.series.replace(generation, number, frame.series.take());
        let layouts = frame
            .history
            .take()
            .map(|update| update.applied_to(self.entries()));
        self.layouts.replace(generation, number, layouts);
        self.past_change
            .replace(generation, number, frame.past_change.take());
        let overlay = frame
            .overlay
            .take()
            .filter(|series| Some(series.branch) == self.overlay_branch);
        self.overlay.replace(generation, number, overlay);
        if let Some(error) = frame.errors.last() {
            self.error = Some(reason(error).into());
        }
        self.frame = Rc::new(frame);
        if !self.is_busy() {
            self.seek_target = None;
        }
    }

    fn apply_snapshot(&mut self, snapshot: Snapshot) {
        let (generation, revisions) = (self.generation, snapshot.revisions);
        self.pending = self.pending.after(&snapshot);
        self.number = snapshot.number;
        self.now = snapshot.now;
        self.digest = snapshot.history;
        self.spec
            .update(generation, revisions.situation, snapshot.situation);
        self.nodes
            .update(generation, revisions.nodes, snapshot.nodes);
        self.settings
            .update(generation, revisions.settings, snapshot.settings);
        self.change
            .update(generation, revisions.change, snapshot.change);
        self.trace
            .update(generation, revisions.trace, snapshot.trace);
        self.inspection
            .update(generation, revisions.inspection, snapshot.inspection);
        self.transfer = snapshot.transfer;
        if snapshot.waiting < std::mem::replace(&mut self.waiting, snapshot.waiting) {
            self.refusals = self.refusals.without_full_queue();
        }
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
        if !matches!(update, EngineUpdate::Frame { refresh: false, .. }) {
            state.refreshes += 1;
        }
        match update {
            EngineUpdate::Opened => {
                // Load reports do not depend on the cluster, so keep them. But retrying an earlier
                // download would replace this cluster.
                state
                    .report
                    .take_if(|report| matches!(**report, LoadOutcome::NotDownloaded(_)));
                state = Self {
                    generation: state.generation + 1,
                    report: state.report,
                    load_count: state.load_count,
                    sent: state.sent,
                    refreshes: state.refreshes,
                    ..Self::default()
                };
            }
            EngineUpdate::Frame { frame, .. } => state.apply_frame(*frame),
            EngineUpdate::Overlay(branch) => {
                (state.overlay_branch, state.overlay) = (branch, Section::default())
            }
            EngineUpdate::SpeedReached(speed) => state.speed_reached = speed,
            EngineUpdate::Sent(control, number) => state.record_sent(&control, number),
            EngineUpdate::Forbidden => {
                state.error = Some("The rules of this challenge do not allow that.".into())
            }
            EngineUpdate::Edited(subject) => state.refusals = state.refusals.without(&subject),
            EngineUpdate::Loading(loading) => {
                state.loading = Some(loading);
                state.clear_failure();
            }
            EngineUpdate::Loaded(report) => {
                (state.loading, state.error) = (None, None);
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
