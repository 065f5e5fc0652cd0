//! The interactive simulator behind the dashboard and the npm package.
//!
//! An [`Engine`] builds a cluster from a [`ClusterSpec`], applies commands to it and reports
//! snapshots. The types it exchanges with its caller are in [`protocol`].
//!
//! Membership and store settings change through the cluster's own protocols, message by message.
//! Changing the virtual node count or the dataset rebuilds the cluster from a new spec instead, as
//! do most undo and redo steps. A rebuild keeps the stored records, the clients' causal contexts
//! and the injected faults, and is not reported as data movement.

pub(crate) mod protocol;

mod active_change;
mod change_queue;
mod changes;
mod checkpoint;
mod embedding;
mod events;
mod stepping;
mod contents;
mod discrepancies;
mod faults;
mod history;
mod inbox;
mod inspect;
mod interactive;
mod last_change;
mod loss;
mod membership;
mod modulo;
mod output;
mod picture;
mod primaries;
mod progress;
mod rebuild;
mod records;
mod report;
mod request_log;
mod requests;
mod rings;
mod sample;
mod settings;
mod snapshot;
mod subject;
mod table;
mod takeover;
mod trace;
mod undo;

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;

use self::active_change::ActiveChange;
use self::change_queue::ChangeQueue;
use self::checkpoint::Checkpoint;
use self::contents::Contents;
use self::faults::Faults;
pub(crate) use self::history::{Before, History, modulo_owners};
use self::inbox::Inbox;
pub(crate) use self::interactive::Hidden;
use self::last_change::LastChange;
use self::output::Output;
use self::request_log::RequestLog;
pub use self::requests::ClientId;
use self::rings::Rings;
use self::settings::SettingsTracker;
pub(crate) use self::trace::answer_to;
use self::undo::{Direction, Undo};
use crate::engine::protocol::{
    ClusterSpec, Command, CommandError, Inspect, PollRequest, Refusal, Revisions, Snapshot,
};
use crate::world::cluster::{Cluster, Node};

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
    client_names: SortedMap<String, ClientId>,
    contents: Contents,
    rings: Rings,
    cluster: Cluster,
    inbox: Inbox,
    faults: Faults,
    settings_tracker: SettingsTracker,
    active_change: ActiveChange,
    last_change: LastChange,
    queue: ChangeQueue,
    requests: RequestLog,
    inspect: Inspect,
    undo: Undo<Checkpoint>,
    revisions: Revisions,
    output: Output,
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
            rings: Rings::new(Arc::new(ring), &contents),
            spec,
            rebuilds: 0,
            data_generation: 0,
            client_names: requests::user_names(),
            contents,
            settings_tracker: SettingsTracker::new(&cluster),
            cluster,
            inbox: Inbox::default(),
            faults: Faults::default(),
            active_change: ActiveChange::default(),
            last_change: LastChange::default(),
            queue: ChangeQueue::default(),
            requests: RequestLog::default(),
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
            output: Output::default(),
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
            self.output.add_refusal(refusal);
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
        !self.is_changing() && self.queue.is_empty() && !self.has_pending_requests()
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
        let progress = self.active_change.progress();
        progress.is_some_and(|progress| progress.has_stalled_since(began, self.cluster.now()))
    }

    fn count_modulo(&mut self, rows: u32) {
        if self.last_change.count_modulo(&self.contents, rows) {
            self.revisions.change += 1;
        }
    }

    /// Processes up to `max_events` events. Returns `true` if it stopped because `is_done` held or
    /// no event was due by `until`.
    fn run(&mut self, until: Instant, max_events: u32, is_done: impl Fn(&Self) -> bool) -> bool {
        for _ in 0..max_events {
            self.inbox.collect(&mut self.cluster);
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
