//! Runs one node on its own thread.
//!
//! Each turn handles the queued jobs and due timers, then starts one sync for all their writes (group
//! commit). Another thread waits for the disk, and writes that arrive meanwhile share the next sync.
//! The messages of a turn reach each peer as one job, and the requests of a job get one reply.

mod event_log;
mod file_check;
mod handle;
mod idle;
mod mailbox;
pub(crate) mod relay;
mod report;
mod reporter;
mod requests;
mod sync_times;
mod timers;
pub(crate) mod transport;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use ringlab_core::internal::api::Watch;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{AdminCommand, Effect, Event, Input, PeerMessage, Request, RequestId};
use ringlab_core::time;
use ringlab_disk::directory::{Directory, StrandedFiles};

use self::file_check::FileCheck;
pub(crate) use self::handle::{AttachedNode, NodeHandle};
use self::idle::IdleNode;
use self::mailbox::Inbox;
pub(crate) use self::mailbox::{Job, Mailbox, REQUEST_BACKLOG_MAX};
pub(crate) use self::relay::ReplyTo;
use self::report::LastTurn;
use self::reporter::Reporter;
use self::requests::Requests;
pub(crate) use self::requests::{Batch, Outcomes};
use self::timers::Timers;
use self::transport::Transport;
use crate::backend::WriteLog;
use crate::clock;

/// How long a turn keeps taking jobs before it syncs.
const BATCH_TIME_MAX: Duration = Duration::from_millis(2);
/// How many requests are collected from separate jobs before the node handles them.
const BATCH_REQUESTS_MAX: usize = 64;
/// The pause after a slice of background work, as a multiple of the slice's duration. If compaction
/// falls behind as a result, the engine makes writes share the work.
const SLICE_REST_FACTOR: u32 = 2;
/// The longest such pause.
const SLICE_REST_MAX: Duration = Duration::from_millis(20);
/// The longest time between turns, so that an idle node does not look stalled.
const IDLE_MAX: Duration = Duration::from_secs(1);

pub(crate) type Node = ringlab_core::store::node::Node<Directory>;

struct Driver {
    node: Node,
    started: Instant,
    rng: ChaCha8Rng,
    timers: Timers,
    requests: Requests,
    /// Requests from consecutive jobs, which the node will get as one input.
    batch: Vec<(RequestId, Request)>,
    reporter: Reporter,
    transport: Arc<dyn Transport>,
    outgoing: BTreeMap<NodeId, Vec<PeerMessage>>,
    /// Empty between inputs, and kept for its capacity.
    effects: Vec<Effect>,
    write_log: WriteLog,
    /// The tokens written in this turn.
    written: Vec<Token>,
    needs_sync: bool,
    /// When the sync that runs in the background began. The next one waits for it.
    syncing_since: Option<Instant>,
    file_check: FileCheck,
    after_verification: Option<Box<dyn FnOnce() + Send + Sync>>,
    is_stopping: bool,
}

impl Driver {
    fn new(node: Node, seed: u64, reporter: Reporter, transport: Arc<dyn Transport>) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        Self {
            node,
            started: Instant::now(),
            requests: Requests::new(rng.next_u64()),
            batch: Vec::new(),
            rng,
            timers: Timers::default(),
            reporter,
            transport,
            outgoing: BTreeMap::new(),
            effects: Vec::new(),
            write_log: WriteLog::new(),
            written: Vec::new(),
            needs_sync: false,
            syncing_since: None,
            file_check: FileCheck::new(),
            after_verification: None,
            is_stopping: false,
        }
    }

    /// Runs until the node is stopped or its disk fails. Returns the files that a restart would miss.
    fn run(mut self: Box<Self>, inbox: &Inbox, idle: &IdleNode) -> Option<StrandedFiles> {
        let _span = tracing::error_span!("node", id = self.node.id().0).entered();
        self.read_wall_clock();
        self.handle(Input::Start);
        self.commit();
        while !self.is_stopping && !self.reporter.has_failed() {
            let timeout = self.time_to_wait();
            let first;
            (self, first) = idle.lend(self, || inbox.receive(timeout));
            self.take_jobs(first, inbox);
            self.fire_timers();
            if self.file_check.is_due() || self.is_stopping {
                self.check_files();
            }
            self.commit();
        }
        self.node.storage().engine().disk().stranded_files()
    }

    fn check_files(&mut self) {
        if let Err(error) = self.node.storage().engine().disk().check_in_place() {
            let reason = error.to_string();
            self.reporter.observe(Event::DiskFailed { reason });
        } else if self.file_check.run(&self.node) {
            // This flushes the memtable and rewrites the journal, so that neither log is needed.
            let command = AdminCommand::Compact;
            self.handle(Input::Admin { id: None, command });
        }
    }

    fn now(&self) -> time::Instant {
        time::Instant::ZERO + self.started.elapsed()
    }

    fn read_wall_clock(&mut self) {
        // This is the node's own reading, which it compares with those of its peers.
        let unix_time = clock::local_time();
        self.node.set_wall_clock(self.now(), unix_time);
    }

    fn time_to_wait(&mut self) -> Duration {
        match self.timers.next_deadline() {
            _ if self.needs_sync && self.syncing_since.is_none() => Duration::ZERO,
            Some(deadline) => deadline.since(self.now()).min(IDLE_MAX),
            None => IDLE_MAX,
        }
    }

    fn take_jobs(&mut self, first: Option<Job>, inbox: &Inbox) {
        self.read_wall_clock();
        let Some(first) = first else {
            return;
        };
        let started = Instant::now();
        self.run_job(first);
        while started.elapsed() < BATCH_TIME_MAX
            && let Some(job) = inbox.try_receive()
        {
            self.run_job(job);
        }
        self.handle_batch();
    }

    fn handle_batch(&mut self) {
        if !self.batch.is_empty() {
            let requests = std::mem::take(&mut self.batch);
            self.handle(Input::Requests(requests));
        }
    }

    fn run_job(&mut self, job: Job) {
        if self.batch.len() >= BATCH_REQUESTS_MAX || !matches!(job, Job::Requests(..)) {
            self.handle_batch();
        }
        match job {
            Job::Messages { from, messages } => self.handle(Input::Messages { from, messages }),
            Job::Requests(_, reply) if reply.is_closed() => {}
            Job::Requests(requests, reply) => {
                self.batch.extend(self.requests.add_client(requests, reply));
            }
            Job::Admin(command, reply) => {
                // A repair must not vouch for files that are gone.
                self.check_files();
                let id = Some(self.requests.add_operator(reply));
                self.handle(Input::Admin { id, command });
            }
            Job::Input(input) => self.handle(input),
            Job::Synced => {
                self.syncing_since = None;
                self.handle(Input::FinishSync);
                if self.syncing_since.is_none() {
                    self.reporter.finish_sync();
                }
            }
            Job::Inspect(inspect) => inspect(&self.node),
            Job::Stop => self.is_stopping = true,
        }
    }

    /// Fires the timers that were due on entry, so background work gets one slice per turn.
    fn fire_timers(&mut self) {
        let now = self.now();
        while let Some(timer) = self.timers.pop_before(now) {
            let started = Instant::now();
            self.handle(Input::Timer(timer));
            if timer.is_background_work() {
                // A request takes several turns, and would otherwise wait for a slice in each.
                let rest = (SLICE_REST_FACTOR * started.elapsed()).min(SLICE_REST_MAX);
                self.timers.postpone(timer, self.now() + rest);
            }
        }
    }

    fn commit(&mut self) {
        let is_due = match self.syncing_since {
            Some(_) => self.is_stopping,
            None => self.needs_sync,
        };
        if is_due {
            self.needs_sync = false;
            self.reporter.start_sync(&self.node);
            // A failed request is explained from the report, so that goes first.
            self.publish(false);
            // Peers can work on these while this node waits for its disk.
            self.flush();
            // A node that is stopping cannot wait for the end of a background sync.
            self.handle(if self.is_stopping {
                Input::Sync
            } else {
                Input::StartSync
            });
            if self.syncing_since.is_none() {
                self.reporter.finish_sync();
            }
            self.write_log.append(&self.written);
            self.written.clear();
        }
        self.publish(!self.needs_sync);
        if !self.needs_sync {
            // An operator reads the report next, so it must show the effect.
            self.requests.reply_to_operators();
            let is_verified = |_: &mut _| {
                let is_durable = !self.reporter.has_failed() && !self.node.is_disk_full();
                is_durable && !self.node.is_verifying()
            };
            if let Some(action) = self.after_verification.take_if(is_verified) {
                action();
            }
        }
        self.flush();
    }

    fn publish(&mut self, is_synced: bool) {
        let unix_millis = self.node.expiry_clock(self.now());
        self.reporter.set_expiry_clock(unix_millis);
        self.reporter.note_progress(&self.node, self.syncing_since);
        self.reporter.publish(&self.node, is_synced);
    }

    fn handle(&mut self, input: Input) {
        self.node.step(
            self.now(),
            &mut || self.rng.next_u64(),
            input,
            &mut self.effects,
        );
        self.apply_effects();
    }

    fn apply_effects(&mut self) {
        for effect in self.effects.drain(..) {
            match effect {
                Effect::Send { to, message } => self.outgoing.entry(to).or_default().push(message),
                Effect::Reply { id, outcome } => {
                    self.reporter.count_outcome(&outcome);
                    self.requests.queue_outcome(id, outcome);
                }
                Effect::AdminReply { id, result } => self.requests.queue_result(id, result),
                Effect::SetTimer { id, at } => self.timers.set(id, at),
                Effect::CancelTimer(id) => self.timers.cancel(id),
                Effect::Append { record, .. } => {
                    let keys = Watch::keys_written(&record);
                    self.written.extend(keys.map(Key::token));
                }
                Effect::Sync => self.needs_sync = true,
                Effect::SyncStarted => self.syncing_since = Some(Instant::now()),
                Effect::Observe(event) => self.reporter.observe(event),
                _ => {}
            }
        }
    }

    fn flush(&mut self) {
        while let Some((to, messages)) = self.outgoing.pop_first() {
            let rejections = messages
                .iter()
                .filter_map(|message| self.node.rejection_of(message));
            let rejections: Vec<_> = rejections.collect();
            if !self.transport.send(self.node.id(), to, messages) {
                let (from, messages) = (to, rejections);
                self.handle(Input::Messages { from, messages });
            }
        }
        self.requests.reply_to_clients();
    }
}
