//! The interactive simulator behind the dashboard and the npm package.
//!
//! An [`Engine`] builds a cluster from a [`ClusterSpec`], applies commands to it and reports
//! snapshots. The types it exchanges with its caller are in [`protocol`].
//!
//! Membership and store settings change through the cluster's own protocols, message by message.
//! Changing the virtual node count or the dataset rebuilds the cluster from a new spec instead, as
//! do most undo and redo steps. A rebuild is not reported as data movement.

pub mod protocol;

mod events;
mod stepping;
mod contents;
mod faults;
mod inspect;
mod membership;
mod modulo;
mod picture;
mod primaries;
mod progress;
mod rebuild;
mod report;
mod requests;
mod settings;
mod snapshot;
mod subject;
mod table;
mod trace;
mod undo;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use ringlab::keyspace::Keyspace;
use ringlab::ring::{NodeId, NodeSpec, Ring};
use ringlab::sorted::SortedMap;
use ringlab::time::Instant;

use self::contents::Contents;
use self::faults::Faults;
use self::membership::Plan;
use self::modulo::ModuloCounter;
use self::picture::Bins;
use self::primaries::Primaries;
use self::progress::Progress;
use self::report::{Moved, ReplicatedRing, Side, report};
use self::settings::SettingsTracker;
use self::undo::Undo;
use crate::engine::protocol::{
    ChangeReport, ClusterSpec, Command, CommandError, Flight, Inspect, KeySource, PollRequest,
    Refusal, Revisions, Snapshot, Subject, Trace, UndoAction, WAITING_MAX,
};
use crate::spec::Write;
use crate::world::cluster::{Cluster, TimedEvent};

#[cfg(test)]
mod tests;

/// The node that serves clients and leads membership changes. It has weight 0 and owns no keys.
pub const COORDINATOR: NodeId = NodeId(0);
/// The reserved name of the [`COORDINATOR`] node.
pub const COORDINATOR_NAME: &str = "coordinator";
/// Maximum number of events per call, to keep the caller responsive. A call that reaches the limit
/// advances simulated time less than requested.
const EVENTS_PER_CALL_MAX: u32 = 200_000;
/// Number of events between checks of the caller's time budget. In a change involving a thousand
/// nodes, one event can take most of a millisecond.
const EVENTS_PER_TIME_CHECK: u32 = 32;
/// Event limit for [`Command::Settle`], above what the largest change needs.
const EVENTS_TO_SETTLE_MAX: u32 = 50_000_000;
/// Maximum number of datasets kept in memory for undo, including the current one.
const DATASETS_MAX: usize = 2;

/// An undo checkpoint: a cluster spec and its dataset.
#[derive(Clone, Debug)]
struct Checkpoint {
    spec: Arc<ClusterSpec>,
    keyspace: Arc<Keyspace>,
}

/// A simulated cluster driven by [`Command`]s and observed through [`Snapshot`]s.
#[derive(Debug)]
pub struct Engine {
    /// The spec the cluster will match once the change in progress completes.
    spec: Arc<ClusterSpec>,
    /// Number of times the cluster has been rebuilt.
    rebuilds: u32,
    contents: Contents,
    /// The ring described by the spec, plus the coordinator.
    ring: Ring,
    bins: Bins,
    primaries: Primaries,
    /// The ring and its primary loads before the last membership change.
    before: Option<(Ring, Primaries)>,
    /// Nodes that the last membership change removed.
    departed: Vec<NodeSpec>,
    cluster: Cluster,
    /// Reusable buffer for the cluster's events.
    event_buffer: Vec<TimedEvent>,
    faults: Faults,
    settings_tracker: SettingsTracker,
    change: Option<ChangeReport>,
    progress: Option<Progress>,
    modulo: Option<ModuloCounter>,
    waiting: VecDeque<Command>,
    requests: u64,
    /// Unanswered requests by number, each with the write it makes, if any.
    pending_requests: SortedMap<u64, Option<Write>>,
    trace: Option<Trace>,
    inspect: Inspect,
    undo: Undo<Checkpoint>,
    revisions: Revisions,
    flights: SortedMap<(NodeId, NodeId), Flight>,
    refusals: Vec<Refusal>,
}

impl Engine {
    /// Builds the cluster described by `spec`.
    ///
    /// The caller must load or generate `keyspace` from `spec.keys`. Takes O(points x replicas +
    /// keys of the bins).
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::Situation`] if the spec fails [`ClusterSpec::check`], or
    /// [`CommandError::Ring`] if its nodes do not form a valid ring.
    pub fn new(spec: ClusterSpec, keyspace: Arc<Keyspace>) -> Result<Self, CommandError> {
        spec.check().map_err(CommandError::Situation)?;
        let spec = Arc::new(spec);
        let contents = Contents::new(keyspace, &spec.writes);
        let ring = rebuild::build_ring(&spec).map_err(CommandError::Ring)?;
        let cluster = rebuild::build_cluster(&spec, &ring, &contents, Instant::ZERO);
        Ok(Self {
            primaries: Primaries::count(&ring, &contents),
            bins: Bins::new(&ring),
            spec,
            rebuilds: 0,
            contents,
            ring,
            before: None,
            departed: Vec::new(),
            settings_tracker: SettingsTracker::new(&cluster),
            cluster,
            event_buffer: Vec::new(),
            faults: Faults::default(),
            change: None,
            progress: None,
            modulo: None,
            waiting: VecDeque::new(),
            requests: 0,
            pending_requests: SortedMap::new(),
            trace: None,
            inspect: Inspect::Nothing,
            undo: Undo::default(),
            revisions: Revisions {
                situation: 1,
                nodes: 1,
                settings: 1,
                ring: 1,
                change: 1,
                trace: 1,
                inspection: 1,
            },
            flights: SortedMap::new(),
            refusals: Vec::new(),
        })
    }

    /// Applies the commands in `poll`, advances simulated time and returns the changed sections.
    ///
    /// `has_time` is called periodically. If it returns `false`, the simulation stops early and
    /// [`Snapshot::now`] shows how far it got.
    pub fn poll(&mut self, poll: PollRequest, has_time: impl FnMut() -> bool) -> Snapshot {
        for command in poll.commands {
            self.handle(command);
        }
        self.advance_while(poll.advance, has_time);
        Snapshot {
            number: poll.number,
            ..self.snapshot(poll.seen)
        }
    }

    /// Applies a command. If it is rejected, the reason appears in the next snapshot or call to
    /// [`take_refusals`](Self::take_refusals).
    pub fn handle(&mut self, command: Command) {
        let subject = subject::for_command(&command);
        if let Err(reason) = self.try_handle(command) {
            let subject = subject::narrow(subject, &reason);
            self.refusals.push(Refusal { subject, reason });
        }
    }

    /// Replaces the dataset and rebuilds the cluster, without reporting data movement.
    ///
    /// Client writes are discarded with the old dataset. Undo restores both.
    pub fn load(&mut self, keys: KeySource, keyspace: Arc<Keyspace>) {
        let before = self.checkpoint();
        let spec = ClusterSpec {
            keys,
            writes: Vec::new(),
            ..ClusterSpec::clone(&self.spec)
        };
        let state = Checkpoint {
            spec: Arc::new(spec),
            keyspace,
        };
        if let Err(reason) = self.open(state) {
            return self.refusals.push(Refusal {
                subject: Subject::Situation,
                reason,
            });
        }
        self.undo.record(UndoAction::Load, before);
        self.evict_old_datasets();
        self.begin_next();
    }

    /// Advances simulated time by `duration`, or less if the per-call event limit is reached.
    pub fn advance(&mut self, duration: Duration) {
        self.advance_while(duration, || true);
    }

    fn advance_while(&mut self, duration: Duration, mut has_time: impl FnMut() -> bool) {
        let until = self.cluster.now() + duration;
        for _ in 0..EVENTS_PER_CALL_MAX / EVENTS_PER_TIME_CHECK {
            if self.run(until, EVENTS_PER_TIME_CHECK, |_| false) || !has_time() {
                break;
            }
        }
        self.count_modulo(modulo::ROWS_PER_CALL);
    }

    /// Returns whether all layout changes and client requests have completed.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.progress.is_none() && self.waiting.is_empty() && self.pending_requests.is_empty()
    }

    fn try_handle(&mut self, command: Command) -> Result<(), CommandError> {
        match command {
            Command::Open(spec) => {
                if spec.keys != self.spec.keys {
                    return Err(CommandError::OtherKeys);
                }
                let action = if spec.nodes == self.spec.nodes {
                    UndoAction::Configure
                } else {
                    UndoAction::Open
                };
                self.rebuild(action, spec)
            }
            Command::VirtualNodes(virtual_nodes) => self.set_virtual_nodes(virtual_nodes),
            Command::Set(values) if !self.changes_layout(&values) => self.set(&values),
            Command::Request(user, request) => self.request(user, request),
            Command::Inspect(target) => {
                self.inspect = target;
                self.revisions.inspection += 1;
                Ok(())
            }
            Command::Fault(fault) => self.apply_fault(fault),
            Command::Settle => {
                self.settle();
                Ok(())
            }
            Command::Undo => self.undo_or_redo(Undo::undo),
            Command::Redo => self.undo_or_redo(Undo::redo),
            change => self.change_membership(change),
        }
    }

    fn change_membership(&mut self, command: Command) -> Result<(), CommandError> {
        let plan = membership::plan(&self.spec, &command).transpose()?;
        match plan {
            Some(plan) => {
                self.check_lost(&plan.change.lost)?;
                if self.progress.is_none() {
                    self.begin(plan);
                    return Ok(());
                }
            }
            None if self.has_queue() => {}
            None => return Ok(()),
        }
        if self.waiting.len() == WAITING_MAX {
            return Err(CommandError::TooManyWaiting);
        }
        self.waiting.push_back(command);
        Ok(())
    }

    /// Returns whether a new change would queue behind other waiting changes. If so, a command that
    /// is a no-op now may have an effect by the time it runs.
    pub(super) fn has_queue(&self) -> bool {
        self.progress.is_some() && !self.waiting.is_empty()
    }

    /// Starts the next queued change unless one is in progress.
    fn begin_next(&mut self) {
        while self.progress.is_none() {
            let Some(command) = self.waiting.pop_front() else {
                return;
            };
            // Validate the command again: the cluster may have changed since it was queued.
            self.handle(command);
        }
    }

    /// Submits a planned change to the cluster and computes its cost.
    fn begin(&mut self, plan: Plan) {
        let Ok(ring) = plan.change.applied_to(&self.ring) else {
            debug_assert!(false, "the plan was validated against this ring");
            return;
        };
        let before = ReplicatedRing {
            ring: &self.ring,
            quorum: self.spec.settings.quorum_config(),
        };
        let after = ReplicatedRing {
            ring: &ring,
            quorum: plan.next.settings.quorum_config(),
        };
        let lost = plan.change.lost.clone();
        let moved = Moved::between(before, after, |node| !lost.contains(&node));
        let primaries = self
            .primaries
            .after(moved.movement.primaries(), &ring, &self.contents);
        let before = Side {
            ring: &self.ring,
            primaries: &self.primaries,
        };
        let after = Side {
            ring: &ring,
            primaries: &primaries,
        };
        let modulo = ModuloCounter::between(&self.ring, &ring);
        let began = self.cluster.now();
        self.change = Some(report(
            plan.action.clone(),
            began,
            before,
            after,
            &moved,
            &self.contents,
        ));
        self.undo.record(plan.action, self.checkpoint());
        self.bins = self.bins.after(moved.movement.primaries(), &ring);
        let ring = std::mem::replace(&mut self.ring, ring);
        let primaries = std::mem::replace(&mut self.primaries, primaries);
        if plan.values.is_empty() {
            self.departed = membership::departed_nodes(&self.spec.nodes, &plan.next.nodes);
            self.before = Some((ring, primaries));
        }
        self.spec = Arc::new(plan.next);
        self.progress = Some(Progress::begin(began));
        self.modulo = Some(modulo);
        if plan.values.is_empty() {
            self.cluster.admin(COORDINATOR, plan.change);
        } else {
            self.cluster.request_settings(COORDINATOR, &plan.values);
        }
        for node in lost {
            self.cluster.destroy(node);
        }
        self.apply_partition();
        self.settings_tracker.refresh(&self.cluster);
        self.bump_all_revisions();
    }

    fn set_virtual_nodes(&mut self, virtual_nodes: u32) -> Result<(), CommandError> {
        if virtual_nodes == self.spec.settings.virtual_nodes {
            return Ok(());
        }
        let mut spec = ClusterSpec::clone(&self.spec);
        spec.settings.virtual_nodes = virtual_nodes;
        self.rebuild(UndoAction::Configure, Arc::new(spec))
    }

    fn settle(&mut self) {
        let end = Instant(u64::MAX);
        let began = self.cluster.now();
        let is_done = |engine: &Self| engine.is_settled() || engine.has_stalled_since(began);
        self.run(end, EVENTS_TO_SETTLE_MAX, is_done);
        self.count_modulo(u32::MAX);
    }

    fn has_stalled_since(&self, began: Instant) -> bool {
        let progress = self.progress.as_ref();
        progress.is_some_and(|progress| progress.has_stalled_since(began, self.cluster.now()))
    }

    fn count_modulo(&mut self, rows: u32) {
        let Some(modulo) = &mut self.modulo else {
            return;
        };
        if let Some(moved) = modulo.count(&self.contents, rows) {
            self.modulo = None;
            self.revisions.change += 1;
            if let Some(change) = &mut self.change {
                change.modulo = Some(moved);
            }
        }
    }

    fn undo_or_redo(
        &mut self,
        step: impl FnOnce(&mut Undo<Checkpoint>, Checkpoint) -> Result<Checkpoint, Checkpoint>,
    ) -> Result<(), CommandError> {
        let current = self.checkpoint();
        match step(&mut self.undo, current) {
            Ok(state) if self.try_restore_settings(&state) => Ok(()),
            Ok(state) => {
                self.open(state)?;
                // Starting a queued change would record a new action and clear the redo stack.
                self.waiting.clear();
                Ok(())
            }
            Err(_) => Err(CommandError::NothingToUndo),
        }
    }

    fn rebuild(&mut self, action: UndoAction, spec: Arc<ClusterSpec>) -> Result<(), CommandError> {
        let before = self.checkpoint();
        self.open(Checkpoint {
            spec,
            keyspace: before.keyspace.clone(),
        })?;
        self.undo.record(action, before);
        self.begin_next();
        Ok(())
    }

    /// Rebuilds the cluster from a checkpoint, preserving simulated time and the history digest.
    ///
    /// Queued changes are kept unless the nodes differ. On error the engine is unchanged.
    fn open(&mut self, state: Checkpoint) -> Result<(), CommandError> {
        let Checkpoint { spec, keyspace } = state;
        spec.check().map_err(CommandError::Situation)?;
        let ring = rebuild::build_ring(&spec).map_err(CommandError::Ring)?;
        self.contents = Contents::new(keyspace, &spec.writes);
        let history = self.cluster.history();
        self.cluster = rebuild::build_cluster(&spec, &ring, &self.contents, self.cluster.now());
        self.cluster.continue_history(history);
        self.rebuilds += 1;
        self.faults = Faults::default();
        self.settings_tracker = SettingsTracker::new(&self.cluster);
        self.primaries = Primaries::count(&ring, &self.contents);
        self.bins = Bins::new(&ring);
        if spec.nodes != self.spec.nodes {
            self.waiting.clear();
        }
        (self.ring, self.spec) = (ring, spec);
        (self.before, self.change, self.progress, self.trace) = (None, None, None, None);
        self.modulo = None;
        self.departed.clear();
        self.pending_requests.clear();
        self.flights.clear();
        self.bump_all_revisions();
        Ok(())
    }

    fn checkpoint(&self) -> Checkpoint {
        Checkpoint {
            spec: self.spec.clone(),
            keyspace: self.contents.keyspace().clone(),
        }
    }

    /// Drops the checkpoints that would keep more than [`DATASETS_MAX`] datasets in memory.
    fn evict_old_datasets(&mut self) {
        let current = self.contents.keyspace().clone();
        let mut kept = vec![current];
        self.undo.retain_recent(|state| {
            if !kept
                .iter()
                .any(|keyspace| Arc::ptr_eq(keyspace, &state.keyspace))
            {
                kept.push(state.keyspace.clone());
            }
            kept.len() <= DATASETS_MAX
        });
    }

    /// Processes up to `max_events` events. Returns `true` if it stopped because `is_done` held or
    /// no event was due by `until`.
    fn run(&mut self, until: Instant, max_events: u32, is_done: impl Fn(&Self) -> bool) -> bool {
        for _ in 0..max_events {
            if is_done(self) || !self.cluster.step(until) {
                return true;
            }
            self.process_events();
        }
        false
    }

    fn bump_all_revisions(&mut self) {
        let Revisions {
            situation: spec,
            nodes,
            settings,
            ring,
            change,
            trace,
            inspection,
        } = &mut self.revisions;
        for revision in [spec, nodes, settings, ring, change, trace, inspection] {
            *revision += 1;
        }
    }
}
