//! Everything that simulated time changes. A clone of a [`Run`] is a checkpoint.

mod activity;
mod application;
mod backlog;
mod content;
mod copies;
mod gossip_log;
mod histogram;
mod key_chooser;
mod labels;
mod metrics;
mod node_log;
mod read_checker;
mod repairs;
mod rounds;
mod tracer;
mod traffic;
mod users;

use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::protocol::{Message, Probe, Record};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::{Event, Outcome, RequestId};
use ringlab_core::time::Instant;

use self::activity::Activity;
use self::application::Application;
pub(crate) use self::application::Success;
pub(super) use self::backlog::Backlog;
use self::copies::Copies;
use self::gossip_log::GossipLog;
pub(super) use self::labels::{command_label, count, describe, shorten};
use self::metrics::Metrics;
pub(super) use self::metrics::Recording;
pub(super) use self::node_log::Append;
use self::node_log::NodeLogs;
use self::read_checker::ReadChecker;
use self::repairs::Repairs;
pub(super) use self::repairs::{compare_trees, trees};
use self::tracer::Tracer;
pub(super) use self::tracer::to_message;
use self::traffic::Traffic;
use self::users::Users;
use super::protocol::{
    Action, ActionKind, FailedRequest, Fate, HELD_DELAY_SECONDS, LabError, Marker, Moment, Ping,
    Skew, TimedAction, Workload, WrongRead,
};
use super::view::moment;
use crate::engine::protocol::{Command, CommandError, Fault, Refusal, Request, Subject};
use crate::engine::{Before, COORDINATOR, Engine, History};
use crate::world::cluster::Observed;
use crate::world::cluster::packet::Payload;
use crate::world::fault::Fault as WorldFault;
use crate::world::network::{Degradation, Endpoint};

/// How often the read checker drops the writes that it no longer needs.
const FORGET_INTERVAL_MICROS: u64 = 30_000_000;

/// An engine, its background traffic and the instruments that watch them.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) engine: Engine,
    pub(super) history: History,
    traffic: Traffic,
    pub(super) application: Application,
    /// Kept here because a rebuild replaces the network.
    pub(super) degradation: Degradation,
    pub(super) metrics: Metrics,
    pub(super) activity: Activity,
    pub(super) logs: NodeLogs,
    pub(super) gossip: GossipLog,
    pub(super) repairs: Repairs,
    pub(super) tracer: Tracer,
    reads: ReadChecker,
    /// The latest background read that was stale or missing.
    pub(super) wrong_read: Option<Rc<WrongRead>>,
    pub(super) users: Users,
    pub(super) copies: Copies,
    /// The cluster at the start of each round of the latest request, until another kind of action.
    pub(super) moments: Rc<Vec<Moment>>,
    /// The number of actions that were accepted.
    pub(super) actions: u32,
    /// The work that was in progress just before each action of the log.
    pub(super) backlogs: Vec<Backlog>,
    /// The latest crash, and how long the coordinator took to detect it.
    crash: Option<(NodeId, Instant)>,
    pub(super) detection: Option<(NodeId, Duration)>,
    pub(super) last_action: Option<ActionKind>,
    pub(super) last_label: Option<String>,
    /// The latest background request that failed, and how many have.
    pub(super) last_failure: Option<FailedRequest>,
    pub(super) failures: u64,
    /// The background writes that have succeeded since the latest action.
    pub(super) recent_writes: u64,
    /// A reusable buffer.
    observed: Vec<Observed>,
}

/// The reason an action was rejected.
#[derive(Debug)]
pub(super) enum Rejection {
    Engine(Refusal),
    Lab(LabError),
}

impl Run {
    pub(super) fn new(engine: Engine, workload: Workload, seed: u64) -> Self {
        let mut run = Self {
            traffic: Traffic::new(workload, engine.keyspace().clone(), seed),
            history: History::new(&engine),
            engine,
            application: Application::default(),
            degradation: Degradation::default(),
            metrics: Metrics::default(),
            activity: Activity::default(),
            logs: NodeLogs::default(),
            gossip: GossipLog::default(),
            repairs: Repairs::default(),
            tracer: Tracer::default(),
            reads: ReadChecker::default(),
            wrong_read: None,
            users: Users::default(),
            copies: Copies::default(),
            moments: Rc::default(),
            actions: 0,
            backlogs: Vec::new(),
            crash: None,
            detection: None,
            last_action: None,
            last_label: None,
            last_failure: None,
            failures: 0,
            recent_writes: 0,
            observed: Vec::new(),
        };
        run.observe();
        run.finish_instant();
        run
    }

    pub(super) const fn now(&self) -> Instant {
        self.engine.now()
    }

    pub(super) const fn workload(&self) -> Workload {
        self.traffic.workload()
    }

    /// Returns the key that the workload singles out, if it does.
    pub(super) fn hot_key(&self) -> Option<Key> {
        let Workload {
            rate: 1..,
            skew: Skew::HotKey(1..),
            ..
        } = self.workload()
        else {
            return None;
        };
        self.traffic.keys.hottest()
    }

    pub(super) const fn has_held_messages(&self) -> bool {
        self.engine.cluster().has_held_messages()
    }

    /// Estimates the memory that dropping this copy would free.
    pub(super) fn memory_bytes(&self) -> u64 {
        self.engine.cluster().memory_bytes()
            + self.logs.memory_bytes()
            + self.gossip.memory_bytes()
            + self.reads.memory_bytes()
            + self.application.memory_bytes()
    }

    /// Returns the number of keys whose latest write the read checker remembers.
    #[cfg(test)]
    pub(super) fn checked_keys(&self) -> usize {
        self.reads.len()
    }

    /// Processes the next event and returns `true`. If none is due by `until`, advances the clock
    /// to `until` and returns `false`.
    pub(super) fn step(&mut self, until: Instant) -> bool {
        let (request_at, sample_at) = (self.traffic.next_at(), self.metrics.next_at());
        let call_at = self.application.next_at();
        if !self
            .engine
            .step(until.min(request_at).min(sample_at).min(call_at))
        {
            if self.now() == sample_at {
                self.metrics.close_interval(&self.engine);
                self.engine.refresh_nodes();
                if sample_at.0.is_multiple_of(FORGET_INTERVAL_MICROS) {
                    self.reads.forget_replicated_writes(&self.engine);
                }
            } else if self.now() == request_at {
                if let Some((number, key)) = self.traffic.send_next(self.engine.cluster_mut()) {
                    self.reads.begin_read(number, key, &self.engine);
                }
            } else if self.now() == call_at {
                self.application
                    .deliver_next(&mut self.engine, &mut self.metrics);
            } else {
                return false;
            }
        }
        self.observe();
        true
    }

    /// Processes the remaining events of the current microsecond. Actions are taken only after
    /// this, so their time alone determines their order among the events.
    pub(super) fn finish_instant(&mut self) {
        while self.step(self.now()) {}
    }

    /// Takes an action that has passed [`Action::check`].
    pub(super) fn apply(&mut self, timed: &TimedAction) -> Result<(), Rejection> {
        let action = &timed.action;
        let (label, kind) = describe(action, &self.engine);
        let before = match action {
            Action::Command(command) => Before::command(command, &self.engine),
            _ => Before::default(),
        };
        self.backlogs.push(self.backlog());
        let result = self.dispatch(action);
        if result.is_ok() {
            if let Some(key) = action.requested_key().filter(|_| timed.reserves_key) {
                self.traffic.reserve(key);
            }
            self.history.record_change(&before, &self.engine);
            self.last_label = Some(label.clone());
            (self.last_action, self.recent_writes) = (Some(action.kind()), 0);
            self.actions += 1;
            if action.kind() != ActionKind::Request || action.requested_key().is_some() {
                self.moments = Rc::default();
            }
            if matches!(action, Action::Command(Command::Fault(_))) {
                self.history.record_fault(&label, &before, &self.engine);
                self.gossip.record_faults(&self.engine);
            }
        }
        if let (Ok(()), Some(kind)) = (&result, kind) {
            let at = self.now();
            let marker = Marker { at, kind, label };
            self.application.record_fault(action, &marker);
            self.metrics.mark(marker);
        }
        let degrade = WorldFault::Degrade(self.degradation.clone());
        self.engine.cluster_mut().inject(degrade);
        self.engine.cluster_mut().drop_undeliverable();
        self.observe();
        self.finish_instant();
        result
    }

    /// Drops what the next frame would animate or report as news.
    pub(super) fn discard_output(&mut self) {
        self.engine.discard_output();
        self.activity.take_samples();
    }

    fn dispatch(&mut self, action: &Action) -> Result<(), Rejection> {
        match *action {
            Action::Command(ref command @ Command::Request(..)) => self.request(command, false)?,
            Action::Command(ref command) => self.command(command)?,
            Action::Hold(user, ref request) => {
                self.request(&Command::Request(user, request.clone()), true)?
            }
            Action::Decide(id, fate) => {
                let delay = match fate {
                    Fate::Deliver => Some(Duration::ZERO),
                    Fate::Delay => Some(Duration::from_secs(HELD_DELAY_SECONDS)),
                    Fate::Drop => None,
                };
                if !self.engine.release_message(id, delay) {
                    return Err(LabError::NotHeld.into());
                }
            }
            Action::Release => self.engine.cluster_mut().release_all(),
            Action::Set(ref name, value) => {
                let setting = Setting::from_name(name).map_err(LabError::from)?;
                self.command(&Command::Set(vec![(setting, value)]))?;
            }
            Action::Call(ref call) => self.application.send(call, self.engine.now()),
            Action::Client(ref client, fault) => {
                (self.application).inject(client, fault, self.engine.now(), &mut self.metrics)
            }
            Action::Abandon(call) => {
                (self.application).abandon(call, self.engine.now(), &mut self.metrics)
            }
            Action::Fail(ref failure) => self.application.record_failure(failure, &self.engine),
            Action::Workload(workload) => {
                self.traffic.set_workload(workload, self.now());
                self.activity.reset_served();
            }
            Action::PacketLoss(percent) => self.degradation.loss_percent = percent,
            Action::Delay(ms) => self.degradation.delay_ms = ms,
            Action::AcceptLoss => {
                self.engine.accept_loss();
                self.reads.forget_lost_writes(&self.engine);
            }
            Action::Slow(node, ms) => {
                self.check_target(node)?;
                self.degradation.slow.insert(node, ms);
                self.degradation.slow.retain(|_, ms| *ms > 0);
            }
            Action::Cut(from, to) => {
                let link = (self.check_target(from)?, self.check_target(to)?);
                self.degradation.cuts.insert(link);
            }
        }
        Ok(())
    }

    fn check_target(&self, node: NodeId) -> Result<NodeId, Refusal> {
        self.engine.check_target(node).map_err(|reason| Refusal {
            subject: Subject::Fault,
            reason,
        })
    }

    /// Sends a user's request, and follows it.
    fn request(&mut self, command: &Command, is_held: bool) -> Result<(), Refusal> {
        self.engine.execute(command.clone())?;
        self.tracer = Tracer::new(self.engine.trace());
        if let Some(trace) = self.engine.trace()
            && let Ok(key) = Key::new(trace.request.key())
        {
            let (id, is_write) = (trace.id, !matches!(trace.request, Request::Get { .. }));
            self.copies.follow(key.clone(), &self.engine);
            (self.users).record_request((trace, key), self.actions, is_held, &self.engine);
            if is_held {
                self.engine.cluster_mut().hold_request(id, is_write);
            }
        }
        Ok(())
    }

    fn command(&mut self, command: &Command) -> Result<(), Refusal> {
        let rebuilds = self.engine.rebuilds();
        self.engine.execute(command.clone())?;
        // A fault or a rebuild changes the disks without writing to them.
        self.engine.review_discrepancies();
        if self.engine.rebuilds() != rebuilds {
            self.history
                .record_rebuild(*command == Command::Undo, &self.engine);
            self.traffic.abandon_requests();
            self.users.abandon_requests();
            self.application.abandon_requests(&mut self.engine);
            // The rebuild gave every replica all that remained, so no earlier write can be missed.
            (self.logs, self.tracer, self.reads) = Default::default();
            (self.gossip, self.repairs) = Default::default();
            self.gossip.record_faults(&self.engine);
            // A later node may reuse the id of one that the rebuild removed.
            let cluster = self.engine.cluster();
            self.degradation
                .retain_nodes(|node| cluster.node(node).is_some());
        }
        match command {
            Command::Fault(Fault::Heal) | Command::Open(_) => {
                self.degradation = Degradation::default()
            }
            Command::VirtualNodes(_) => self.activity.reset_served(),
            Command::Fault(Fault::Wipe(node)) => self.logs.retain(|other| other != *node),
            Command::Fault(Fault::Crash(node)) => {
                (self.crash, self.detection) = (Some((*node, self.now())), None)
            }
            _ => {}
        }
        Ok(())
    }

    /// Passes the latest activity to the traffic and the instruments.
    fn observe(&mut self) {
        let now = self.now();
        self.engine.take_observations(&mut self.observed);
        self.observe_disks();
        self.history.observe(&self.engine);
        self.tracer.observe(&self.observed, &self.engine);
        for entry in &self.observed {
            if let Observed::Event(_, Event::DotAssigned { dot, request }) = entry {
                let user = self.users.request(request.number).map(|it| it.user);
                self.copies.record_write(*dot, user, &self.observed);
            }
        }
        self.recount_change();
        self.follow_request();
        let has_finished = self.application.observe(&self.observed, &mut self.engine);
        let mut buffer = std::mem::take(&mut self.observed);
        for observation in buffer.drain(..) {
            match observation {
                Observed::Transmitted(packet) => {
                    if let (Endpoint::Node(from), Endpoint::Node(to), Payload::Message(message)) =
                        (packet.from, packet.to, &packet.payload)
                    {
                        self.metrics.count_message(message);
                        self.activity.record_message(from, to, message);
                        self.repairs.record_message(from, to, message, &self.engine);
                        if let Message::Gossip {
                            probe: Probe::Ping { .. },
                            ..
                        } = message
                        {
                            let cluster = self.engine.cluster();
                            let is_unanswered = packet.arrives.is_none()
                                || !cluster.is_up(to)
                                || cluster.is_paused(to);
                            self.gossip.record_ping(Ping {
                                at: now,
                                from,
                                to,
                                is_unanswered,
                            });
                        }
                    }
                    self.reads.record_packet(now, packet);
                }
                Observed::Completed(id, outcome) => self.handle_reply(id, outcome),
                Observed::Answered(number, outcome) => {
                    self.users
                        .record_answer(number, outcome.as_ref(), self.actions)
                }
                Observed::Appended(node, _, record) => self.logs.record_append(node, now, record),
                Observed::Event(_, Event::BatchConfirmed { load, .. }) => {
                    self.metrics.count_moved(load.bytes)
                }
                Observed::Event(_, Event::ChangeEnded { .. }) => {
                    self.logs
                        .retain(|node| self.engine.cluster().node(node).is_some());
                }
                Observed::Event(node, event) => {
                    if let (COORDINATOR, Event::Down { node, .. }) = (node, &event)
                        && let Some((node, at)) = self.crash.take_if(|crash| crash.0 == *node)
                    {
                        self.detection = Some((node, now.since(at)));
                    }
                    self.users.record_event(&event);
                    self.gossip.record_event(node, now, &event);
                    self.repairs.record_event(node, now, &event, &self.engine);
                    self.logs.record_event(node, now, event);
                }
                _ => {}
            }
        }
        self.observed = buffer;
        if has_finished {
            // Operations that were waiting have been sent, and their traces must have this time.
            self.observe();
        }
    }

    /// Keeps the engine's keys in step with what the disks hold.
    fn observe_disks(&mut self) {
        for entry in &self.observed {
            match entry {
                Observed::Appended(_, _, Record::Write(key, record)) => {
                    self.engine.observe_write(key, record);
                }
                Observed::Appended(_, _, Record::Merge(records)) => {
                    for (key, record) in &**records {
                        self.engine.observe_write(key, record);
                    }
                }
                // A step of a change can give keys other replicas.
                Observed::Appended(COORDINATOR, _, Record::Step(_))
                | Observed::Event(_, Event::ChangeEnded { .. } | Event::Resynced) => {
                    self.engine.review_discrepancies();
                }
                _ => {}
            }
        }
    }

    /// Counts the running layout change's keys again, if any were put or deleted before it moved them.
    fn recount_change(&mut self) {
        // An application's calls are too many to count all keys again for each.
        if !self.engine.is_changing() || self.last_action == Some(ActionKind::Other) {
            return;
        }
        let change = self.history.latest_change();
        let total = self.engine.total_keys();
        if change.is_none_or(|change| change.total() == total) {
            return;
        }
        // A write that went to the old owners can be stored just after reads have switched.
        let round = self.tracer.sequence().and_then(|it| it.rounds.last());
        let is_on_old_owners = round.is_some_and(|it| it.is_write && !it.former_points.is_empty());
        if is_on_old_owners || !self.engine.has_switched_reads() {
            self.history.recount_change(&self.engine);
        }
    }

    /// Records what is needed to draw the latest request step by step.
    fn follow_request(&mut self) {
        if self.last_action != Some(ActionKind::Request) {
            return;
        }
        for &node in self.tracer.reached() {
            self.copies.record_visit(node, &self.engine);
        }
        let rounds = self.tracer.sequence().map_or(0, |it| it.rounds.len());
        if self.moments.len() < rounds
            && let Some(moment) = moment::record(self)
        {
            Rc::make_mut(&mut self.moments).resize(rounds, moment);
        }
    }

    fn handle_reply(&mut self, id: RequestId, outcome: Outcome) {
        let wrong = self.reads.end_read(id, &outcome, &self.engine);
        match (&outcome, self.traffic.key_of(id)) {
            (Outcome::Values(_), Some(_)) => self.metrics.count_read(wrong.as_ref()),
            (Outcome::Stored(answer), Some(key)) => {
                self.reads.record_write(key, answer, self.engine.now());
                self.engine.recover_key(key);
                self.recent_writes += 1;
            }
            (_, Some(key)) => {
                let replicas = self.engine.layout().placement().replicas(key.token());
                let replicas = replicas.iter().copied();
                self.failures += 1;
                self.last_failure = Some(FailedRequest {
                    is_write: id.leg > 0,
                    is_refused: matches!(outcome, Outcome::Refused(_)),
                    unavailable: replicas
                        .filter(|&node| !self.engine.node_health(node).is_up)
                        .collect(),
                });
            }
            _ => {}
        }
        if let Some(wrong) = wrong {
            self.wrong_read = Some(Rc::new(wrong));
        }
        let cluster = self.engine.cluster_mut();
        if let Some((request, latency)) = self.traffic.handle_reply(id, outcome, cluster) {
            self.metrics.count_request(request.ok, latency);
            self.activity.record_request(request);
        }
    }
}

impl Rejection {
    /// Returns whether the action can be left out of the log. A failed restart touches the disk.
    pub(super) const fn had_no_effect(&self) -> bool {
        !matches!(
            self,
            Self::Engine(Refusal {
                reason: CommandError::CannotRestart(..),
                ..
            })
        )
    }
}

impl From<Refusal> for Rejection {
    fn from(refusal: Refusal) -> Self {
        Self::Engine(refusal)
    }
}

impl From<LabError> for Rejection {
    fn from(error: LabError) -> Self {
        Self::Lab(error)
    }
}
