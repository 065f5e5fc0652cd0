//! The dashboard's read-only copy of the engine's state: the latest revision of each snapshot
//! section, and the status of loads and imports.

use std::rc::Rc;
use std::sync::Arc;

use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{
    ChangeReport, Command, Deed, Flight, Inspection, NodeTable, Revisions, RingPicture,
    SettingsInForce, Situation, Snapshot, Subject, Trace, TransferProgress,
};
use yew::Reducible;

use crate::wire::{Comparing, Comparison, LoadingState, Report, TopologyRead};

mod refusals;
mod pending;
#[cfg(test)]
mod tests;

pub use pending::Wanted;
pub use refusals::Refusals;

/// One section of a snapshot. Sections are compared by revision, because comparing their contents
/// on every frame would be too slow.
#[derive(Debug)]
pub struct Section<T> {
    revision: u64,
    // Distinguishes clusters, since revisions restart with each `Open`.
    world: u32,
    content: Option<Rc<T>>,
}

/// The number of commands sent so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sent(u64);

/// Everything that the worker has reported to the dashboard.
#[derive(Clone, Debug, Default)]
pub struct Held {
    /// Incremented each time a cluster is opened; 0 before the first.
    pub world: u32,
    /// The number of the latest snapshot.
    pub number: u64,
    /// The current simulated time.
    pub now: Instant,
    /// The number of events simulated so far.
    pub events: u64,
    /// The digest of the event history.
    pub history: u64,
    /// The current cluster spec.
    pub situation: Section<Arc<Situation>>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The settings that the nodes currently use.
    pub settings: Section<SettingsInForce>,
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
    pub sent: Sent,
    /// Edits that the engine has not applied yet.
    pub wanted: Wanted,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
    /// The action that undo would revert.
    pub undo: Option<Deed>,
    /// The action that redo would reapply.
    pub redo: Option<Deed>,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<Report>>,
    /// The number of key loads that have ended, successfully or not.
    pub loadings: u32,
    /// The result of parsing the latest imported configuration.
    pub topology: Rc<TopologyRead>,
    /// The number of configurations parsed so far.
    pub reads: u32,
    /// The status of the comparison with the imported system.
    pub comparing: Comparing,
    /// The latest finished comparison.
    pub comparison: Option<Rc<Comparison>>,
    /// The reason the worker failed, if it has.
    pub stopped: Option<Rc<str>>,
}

/// An event that updates [`EngineState`].
#[derive(Debug)]
pub enum News {
    /// A new cluster was opened, and its revisions start over.
    Opened,
    /// The worker replied to a poll.
    Snapshot(Box<Snapshot>),
    /// A command was queued for the poll with this number. Clears earlier refusals.
    Sent(Command, u64),
    /// The user edited a subject. Clears its refusal.
    Edited(Subject),
    /// A key load made progress.
    Loading(LoadingState),
    /// A key load ended.
    Loaded(Report),
    /// An imported configuration was parsed.
    Topology(TopologyRead),
    /// The status of the placement comparison changed.
    Comparing(Comparing),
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

    fn renew(&mut self, world: u32, revision: u64, content: Option<T>) {
        if (world, revision) != (self.world, self.revision) {
            *self = Self {
                revision,
                world,
                content: content.map(Rc::new),
            };
        }
    }
}

impl<T> Clone for Section<T> {
    fn clone(&self) -> Self {
        Self {
            revision: self.revision,
            world: self.world,
            content: self.content.clone(),
        }
    }
}

impl<T> Default for Section<T> {
    fn default() -> Self {
        Self {
            revision: 0,
            world: 0,
            content: None,
        }
    }
}

impl<T> PartialEq for Section<T> {
    fn eq(&self, other: &Self) -> bool {
        (self.world, self.revision) == (other.world, other.revision)
    }
}

impl Held {
    /// Returns the revision of each stored section.
    #[must_use]
    pub const fn seen(&self) -> Revisions {
        Revisions {
            situation: self.situation.revision,
            nodes: self.nodes.revision,
            settings: self.settings.revision,
            ring: self.ring.revision,
            change: self.change.revision,
            trace: self.trace.revision,
            inspection: self.inspection.revision,
        }
    }

    /// Drops the report of a failed or cancelled load once the user has moved on.
    fn forget_failure(&mut self) {
        let report = self.report.take();
        self.report = report.filter(|report| matches!(**report, Report::Loaded(_)));
    }

    fn absorb(&mut self, snapshot: Snapshot) {
        let (world, revisions) = (self.world, snapshot.revisions);
        self.wanted = self.wanted.after(&snapshot);
        self.number = snapshot.number;
        self.now = snapshot.now;
        self.events = snapshot.events;
        self.history = snapshot.history;
        self.situation
            .renew(world, revisions.situation, snapshot.situation);
        self.nodes.renew(world, revisions.nodes, snapshot.nodes);
        self.settings
            .renew(world, revisions.settings, snapshot.settings);
        self.ring.renew(world, revisions.ring, snapshot.ring);
        self.change.renew(world, revisions.change, snapshot.change);
        self.trace.renew(world, revisions.trace, snapshot.trace);
        self.inspection
            .renew(world, revisions.inspection, snapshot.inspection);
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

impl Reducible for Held {
    type Action = News;

    fn reduce(self: Rc<Self>, news: News) -> Rc<Self> {
        let obsolete = match &news {
            News::Edited(subject) => self.refusals.why(subject).is_none(),
            _ => false,
        };
        if obsolete {
            // Returning the same `Rc` makes Yew skip the render.
            return self;
        }
        let mut held = (*self).clone();
        match news {
            News::Opened => {
                // Load reports and imports do not depend on the cluster, so keep them.
                held = Self {
                    world: held.world + 1,
                    report: held.report,
                    loadings: held.loadings,
                    sent: held.sent,
                    topology: held.topology,
                    reads: held.reads,
                    comparing: held.comparing,
                    comparison: held.comparison,
                    ..Self::default()
                };
            }
            News::Snapshot(snapshot) => held.absorb(*snapshot),
            News::Sent(command, number) => {
                held.wanted = held.wanted.with(&command, number);
                held.sent.0 += 1;
                held.refusals = Refusals::default();
                held.forget_failure();
            }
            News::Edited(subject) => held.refusals = held.refusals.without(&subject),
            News::Loading(loading) => {
                held.loading = Some(loading);
                held.forget_failure();
            }
            News::Loaded(report) => {
                held.loading = None;
                held.refusals = Refusals::default();
                held.report = Some(Rc::new(report));
                held.loadings += 1;
            }
            News::Topology(read) => {
                held.topology = Rc::new(read);
                held.reads += 1;
                (held.comparing, held.comparison) = (Comparing::Nothing, None);
            }
            News::Comparing(comparing) => {
                match &comparing {
                    Comparing::Counted(comparison) => held.comparison = Some(comparison.clone()),
                    // The previous result may have been computed for different keys.
                    Comparing::Nothing | Comparing::Refused(_) | Comparing::Cancelled => {
                        held.comparison = None;
                    }
                    Comparing::Counting { .. } => {}
                }
                held.comparing = comparing;
            }
            // Keep the first error, which is the root cause.
            News::Stopped(reason) => {
                held.stopped.get_or_insert_with(|| reason.into());
            }
        }
        Rc::new(held)
    }
}
