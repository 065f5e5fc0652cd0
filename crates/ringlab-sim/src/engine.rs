//! The interactive simulator behind the dashboard and the npm package.
//!
//! An [`Engine`] builds a cluster from a [`ClusterSpec`], applies commands to it and reports
//! snapshots. The types it exchanges with its caller are in [`protocol`].
//!
//! Membership and store settings change through the cluster's own protocols, message by message.
//! Changing the virtual node count or the dataset rebuilds the cluster from a new spec instead, as
//! do most undo and redo steps. A rebuild keeps the stored records, the clients' causal contexts
//! and the injected faults, and is not reported as data movement.

pub mod protocol;

mod changes;
mod checkpoint;
mod embedding;
mod events;
mod stepping;
mod contents;
mod discrepancies;
mod faults;
mod history;
mod inspect;
mod interactive;
mod loss;
mod membership;
mod modulo;
mod picture;
mod primaries;
mod progress;
mod rebuild;
mod records;
mod report;
mod requests;
mod sample;
mod settings;
mod snapshot;
mod subject;
mod table;
mod takeover;
mod trace;
mod undo;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::{NodeId, NodeSpec, Ring};
use ringlab_core::sorted::SortedMap;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;

use self::checkpoint::Checkpoint;
use self::contents::Contents;
use self::faults::Faults;
pub(crate) use self::history::{Before, History, modulo_owners};
pub(crate) use self::interactive::Hidden;
use self::modulo::ModuloCounter;
use self::picture::Bins;
use self::primaries::Primaries;
use self::progress::Progress;
pub use self::requests::ClientId;
use self::settings::SettingsTracker;
use self::takeover::Takeover;
pub(crate) use self::trace::answer_to;
use self::undo::{Direction, Undo};
use crate::engine::protocol::{
    ChangeReport, ClusterSpec, Command, CommandError, Flight, Inspect, PollRequest, Refusal,
    Revisions, Snapshot, Trace, UndoAction,
};
use crate::world::cluster::{Cluster, Node, NodeEvent};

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
/// How long [`Command::Settle`] waits for a wiped node to refill.
const REFILL_TIMEOUT: Duration = Duration::from_secs(60);

/// A simulated cluster driven by [`Command`]s and observed through [`Snapshot`]s.
///
/// A clone continues exactly as the original would.
#[derive(Clone, Debug)]
pub struct Engine {
    /// The spec the cluster will match once the change in progress completes. Its writes are kept
    /// in `contents` instead.
    spec: Arc<ClusterSpec>,
    /// Number of times the cluster has been rebuilt.
    rebuilds: u32,
    /// Number of times the data has been replaced, which invalidates all causal contexts.
    data_generation: u32,
    client_names: BTreeMap<String, ClientId>,
    contents: Contents,
    /// The ring described by the spec, plus the coordinator.
    ring: Arc<Ring>,
    bins: Bins,
    primaries: Primaries,
    /// The ring and its primary loads before the last membership change.
    before: Option<(Arc<Ring>, Primaries)>,
    /// Nodes that the last membership change removed.
    departed: Vec<NodeSpec>,
    cluster: Cluster,
    /// Reusable buffer for the cluster's events.
    event_buffer: Vec<NodeEvent>,
    faults: Faults,
    settings_tracker: SettingsTracker,
    change: Option<ChangeReport>,
    /// Number of layout changes begun. One that takes over a blocked change does not count.
    changes_begun: u32,
    /// The blocked changes that `change` took over, and whose cost it includes.
    merged: Vec<UndoAction>,
    progress: Option<Progress>,
    takeover: Option<Takeover>,
    modulo: Option<ModuloCounter>,
    waiting: VecDeque<Command>,
    requests: u64,
    /// Unanswered requests by number, each with the write it makes, if any.
    pending_requests: SortedMap<u64, Option<(Key, Option<Value>)>>,
    trace: Option<Trace>,
    inspect: Inspect,
    undo: Undo<Checkpoint>,
    revisions: Revisions,
    flights: SortedMap<(NodeId, NodeId), Flight>,
    refusals: Vec<Refusal>,
}

impl Engine {
    /// Builds the cluster described by `spec`. Its nodes start as the server's do, with a present-day
    /// [clock](Self::unix_millis). Takes O(points x replicas + keys of the bins).
    ///
    /// The caller must load or generate `keyspace` from `spec.keys`.
    ///
    /// # Errors
    ///
    /// Returns [`CommandError::Situation`] if the spec fails [`ClusterSpec::check`], or
    /// [`CommandError::Ring`] if its nodes do not form a valid ring.
    pub fn new(mut spec: ClusterSpec, keyspace: Arc<Keyspace>) -> Result<Self, CommandError> {
        spec.check().map_err(CommandError::Situation)?;
        let contents = Contents::new(keyspace, &std::mem::take(&mut spec.writes));
        let spec = Arc::new(spec);
        let ring = rebuild::build_ring(&spec).map_err(CommandError::Ring)?;
        let origin = rebuild::initial_state(&spec, &ring, &contents, contents.to_records());
        let cluster = Cluster::running(origin, Instant::ZERO, spec.seed);
        Ok(Self {
            primaries: Primaries::count(&ring, &contents),
            bins: Bins::new(&ring),
            spec,
            rebuilds: 0,
            data_generation: 0,
            client_names: requests::user_names(),
            contents,
            ring: Arc::new(ring),
            before: None,
            departed: Vec::new(),
            settings_tracker: SettingsTracker::new(&cluster),
            cluster,
            event_buffer: Vec::new(),
            faults: Faults::default(),
            change: None,
            changes_begun: 0,
            merged: Vec::new(),
            progress: None,
            takeover: None,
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
        if let Err(refusal) = self.execute(command) {
            self.refusals.push(refusal);
        }
    }

    pub(crate) fn execute(&mut self, command: Command) -> Result<(), Refusal> {
        let subject = subject::for_command(&command);
        self.try_handle(command).map_err(|reason| Refusal {
            subject: subject::narrow(subject, &reason),
            reason,
        })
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
            Command::Open(spec) => self.open(Arc::unwrap_or_clone(spec)),
            Command::VirtualNodes(virtual_nodes) => self.set_virtual_nodes(virtual_nodes),
            Command::Set(values) if !self.changes_layout(&values) => self.set(&values),
            Command::Request(user, request) => self.submit(user.into(), request),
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
            Command::Undo => self.undo_or_redo(Direction::Back),
            Command::Redo => self.undo_or_redo(Direction::Forward),
            change => self.change_membership(change),
        }
    }

    /// Returns the coordinator's view of the membership.
    pub(crate) fn layout(&self) -> &Layout {
        let layout = self.cluster.node(COORDINATOR).and_then(Node::layout);
        layout.expect("the coordinator is a founding member and never fails")
    }

    fn settle(&mut self) {
        let end = Instant(u64::MAX);
        let began = self.cluster.now();
        let is_done = |engine: &Self| engine.is_settled() || engine.has_stalled_since(began);
        self.run(end, EVENTS_TO_SETTLE_MAX, is_done);
        let deadline = self.cluster.now() + REFILL_TIMEOUT;
        self.run(deadline, EVENTS_TO_SETTLE_MAX, |engine| {
            !engine.is_refilling()
        });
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
