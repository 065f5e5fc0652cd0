//! Runs an application's test on a simulated cluster, under faults drawn from a seed.
//!
//! Every call and fault is recorded as an [`Action`], so the [`Link`] of a run replays it in a
//! [`Lab`](super::Lab) without the application.

mod chosen;
mod clients;
mod faults;
mod scheduler;

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::api::ApiResult;
use ringlab_core::internal::model::Health;
use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::NodeName;
use ringlab_core::time::Instant;
use serde::Serialize;

use self::chosen::Choices;
pub(crate) use self::chosen::{ChosenClientFault, ChosenFault};
use self::clients::Clients;
pub use self::faults::FaultKind;
use self::faults::FaultSchedule;
pub use self::scheduler::{Scheduler, Wakeup};
use super::protocol::{
    ACTIONS_MAX, Action, Call, ClientFault, Disconnect, FAILURE_BYTES_MAX, LabError, Link,
    LinkError, Operation, Response, TestFailure, TimedAction, format_digest,
};
use super::run::Rejection;
pub(crate) use super::run::Success;
use super::timeline::Timeline;
use crate::engine::Engine;
use crate::engine::protocol::{ClusterSpec, Command, Fault, KeySource, Setting, SettingError};

/// Lets replicas converge within seconds of a fault.
const REPAIR_SETTINGS: [(Setting, u64); 4] = [
    (Setting::Gossip, 1),
    (Setting::AntiEntropy, 1),
    (Setting::AntiEntropyInterval, 2_000),
    (Setting::BucketCount, 16),
];
/// Few, because building the ring is much of the cost of a short run.
const VIRTUAL_NODES: u32 = 16;

/// The cluster and the faults of a test run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TestOptions {
    /// The cluster, whose seed also decides the faults. Its keys are ignored.
    pub spec: ClusterSpec,
    /// The faults to inject. Calls have varying latency even without any.
    pub faults: Vec<FaultKind>,
    /// Whether to refuse conditional writes, as a cluster of processes does.
    pub processes: bool,
    /// The repair settings that wait for the first fault that the test chooses.
    deferred: Vec<(Setting, u64)>,
}

/// A simulated server that an application sends calls to.
#[derive(Debug)]
pub struct TestRun {
    timeline: Timeline,
    seed: u64,
    faults: FaultSchedule,
    choices: Choices,
    clients: Clients,
    /// The client that a random fault has just crashed.
    crashed: Option<String>,
    deferred_settings: Vec<(Setting, u64)>,
    processes: bool,
    /// The number of responses that the caller has taken.
    taken: usize,
    /// The number of the first call after [`heal`](Self::heal).
    healed_before: u32,
}

/// The reason that a test cannot go on. Each language adds the advice that names its own API.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TestError {
    /// It has asked for something impossible.
    #[error("{0}")]
    Invalid(String),
    /// It waits, but for no call and no timer.
    #[error(
        "The test waits for something that no request or sleep of the simulation will finish. It is \
         either deadlocked or waiting for something outside the simulation"
    )]
    Stuck,
    /// The same, after this client has crashed.
    #[error(
        "The test waits for something that no request or sleep of the simulation will finish. The client \
         {0:?} has crashed, so its requests never end. Start its work as a task of the client, and connect \
         again to use its name after the crash"
    )]
    StuckAfterCrash(String),
    /// It has run for this long.
    #[error("The test did not end within {} ms of virtual time. Look for a loop that never ends", .0.as_millis())]
    TimeLimit(Duration),
    /// Too many timers have fired.
    #[error(
        "The test slept more than 100,000 times, counting its timers. Look for a loop or an interval \
         that never ends, or sleep for longer"
    )]
    Timers,
    /// The run can record no more.
    #[error(
        "The run exceeded its limit of 10,000 requests and faults, or 32 MiB of keys and values. Look \
         for a loop that never ends, or make the test smaller"
    )]
    Full,
}

/// A failed run in the forms that the dashboard opens. A form is absent if the run is too large.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Recording {
    /// The fragment of a link.
    pub fragment: Option<String>,
    /// The text of a file.
    pub file: Option<String>,
    /// The digest of the history.
    pub digest: String,
}

impl From<LabError> for TestError {
    fn from(error: LabError) -> Self {
        match error {
            LabError::LogFull => Self::Full,
            other => Self::Invalid(other.to_string()),
        }
    }
}

impl TestOptions {
    /// Describes `nodes` empty nodes with the store's default quorums. Gossip and anti-entropy run
    /// only once a fault can lose messages between nodes, because they make idle time slow to simulate.
    #[must_use]
    pub fn new(seed: u64, nodes: u32, faults: Vec<FaultKind>) -> Self {
        let mut spec = ClusterSpec::with_nodes(seed, nodes);
        spec.settings.virtual_nodes = VIRTUAL_NODES;
        let loses_messages = |kind: &FaultKind| {
            matches!(
                kind,
                FaultKind::Loss | FaultKind::Partition | FaultKind::Crash
            )
        };
        let mut deferred = REPAIR_SETTINGS.to_vec();
        if faults.iter().any(loses_messages) {
            spec.settings.chosen.extend(deferred.drain(..));
        } else {
            spec.settings.chosen.insert(Setting::Gossip, 0);
        }
        Self {
            spec,
            faults,
            processes: false,
            deferred,
        }
    }

    /// Applies the test's own settings, which nothing overrides later.
    ///
    /// # Errors
    ///
    /// Fails if a value is out of range or conflicts with another setting.
    pub fn configure(&mut self, values: &[(Setting, u64)]) -> Result<(), SettingError> {
        self.spec.settings = self.spec.settings.with(values)?;
        self.deferred
            .retain(|(setting, _)| values.iter().all(|(own, _)| own != setting));
        Ok(())
    }
}

impl TestRun {
    /// Starts an empty cluster at time zero.
    ///
    /// # Errors
    ///
    /// Fails if the spec is invalid.
    pub fn new(mut options: TestOptions) -> Result<Self, LinkError> {
        options.spec.keys = KeySource::none();
        let (seed, choices) = (options.spec.seed, Choices::new(&options.spec));
        let keyspace = Arc::new(KeyspaceBuilder::new(0).finish());
        let timeline = Timeline::new(Link::new(options.spec), keyspace);
        Ok(Self {
            timeline: timeline.map_err(LinkError::Cluster)?.without_checkpoints(),
            seed,
            faults: FaultSchedule::new(seed, options.faults),
            choices,
            clients: Clients::default(),
            crashed: None,
            deferred_settings: options.deferred,
            processes: options.processes,
            taken: 0,
            healed_before: 0,
        })
    }

    /// Returns the engine at the current time.
    #[must_use]
    pub const fn engine(&self) -> &Engine {
        &self.timeline.run.engine
    }

    /// Makes a client's name known, so that the test can choose faults for it.
    pub fn connect(&mut self, client: &str) {
        self.clients.connect(client);
    }

    /// Notes that a client has started a task. Until [all have ended](Self::end_task), it may crash at random.
    pub fn begin_task(&mut self, client: &str) {
        self.clients.count_tasks(client, 1);
    }

    /// Notes that a client's task has ended, or has been stopped.
    pub fn end_task(&mut self, client: &str) {
        self.clients.count_tasks(client, -1);
    }

    /// Sends a call now, and returns the [number](Response::number) that its response will have.
    ///
    /// # Errors
    ///
    /// Fails if the call exceeds a limit, or with [`LabError::LogFull`] if the run does.
    pub fn send(&mut self, client: &str, operations: Vec<Operation>) -> Result<u32, LabError> {
        let number = self.timeline.run.application.next_number();
        let may_crash = Some(client).filter(|client| self.clients.has_tasks(client));
        let call = Call {
            client: client.to_owned(),
            operations,
            transit: self.faults.plan_call(may_crash, &self.timeline.run.engine),
            processes: self.processes,
        };
        self.act(Action::Call(Box::new(call)))?;
        Ok(number)
    }

    /// Runs until a client receives a response, and returns it. If none arrives by `until`, stops
    /// there. It also stops when a client crashes.
    ///
    /// # Errors
    ///
    /// Fails with [`LabError::LogFull`] if a fault cannot be recorded.
    pub fn advance(&mut self, until: Instant) -> Result<Option<Response>, LabError> {
        let until = until.min(super::protocol::TIME_MAX);
        loop {
            while let Some(fault) = self.faults.pop_due(self.timeline.now()) {
                if let Action::Client(client, _) = &fault {
                    if self.clients.has_tasks(client) {
                        self.crashed = Some(client.clone());
                        return self.act(fault).map(|()| None);
                    }
                } else if !self.choices.overrides(&fault) {
                    self.act(fault)?;
                }
            }
            let response = self.timeline.run.application.response(self.taken);
            if response.is_some() || self.timeline.now() >= until {
                self.taken += usize::from(response.is_some());
                return Ok(response);
            }
            let limit = self.faults.next_at().map_or(until, |at| at.min(until));
            let taken = self.taken;
            self.timeline.advance(limit, &mut || true, |run| {
                run.application.ended_calls() > taken
            });
        }
    }

    /// Returns what the client of an ended call has received for one of its operations.
    pub(crate) fn outcome(&self, number: u32) -> Result<ApiResult<Success>, Disconnect> {
        self.timeline.run.application.outcome(number, self.engine())
    }

    /// Returns the name of the node that [`ChosenFault::Add`] adds next.
    #[must_use]
    pub fn next_node(&self) -> NodeName {
        self.choices.next_node()
    }

    /// Injects a fault now. No random fault ends it.
    ///
    /// # Errors
    ///
    /// Fails if the fault is impossible, or the run cannot record it.
    pub fn inject(&mut self, fault: &ChosenFault) -> Result<(), TestError> {
        let action = self.choices.choose(fault, &self.timeline.run.engine)?;
        let settings = std::mem::take(&mut self.deferred_settings);
        if !settings.is_empty() {
            self.act(Command::Set(settings).into())?;
        }
        self.try_act(action).map_err(|rejection| match rejection {
            Rejection::Lab(error) => error.into(),
            Rejection::Engine(refusal) => TestError::Invalid(refusal.reason.to_string()),
        })
    }

    fn inject_client(&mut self, client: &str, fault: ChosenClientFault) -> Result<(), TestError> {
        let fault = match fault {
            ChosenClientFault::Crash => self.faults.client_crash(),
            ChosenClientFault::Disconnect => ClientFault::Disconnect,
            ChosenClientFault::Delay(ms) => ClientFault::Delay(ms),
            ChosenClientFault::Reconnect => ClientFault::Reconnect,
        };
        self.clients.choose(client, fault)?;
        Ok(self.act(Action::Client(client.to_owned(), fault))?)
    }

    /// Records that a client has stopped waiting for a call. It is routine to end a watch so.
    fn abandon(&mut self, call: u32) -> Result<(), LabError> {
        match self.timeline.run.application.awaits_request(call) {
            true => self.act(Action::Abandon(call)),
            false => Ok(()),
        }
    }

    fn client_of(&self, call: u32) -> &str {
        self.timeline.run.application.client_of(call)
    }

    /// Ends the faults, and draws no more. [`is_settled`](Self::is_settled) tells when the cluster
    /// has recovered.
    ///
    /// # Errors
    ///
    /// Fails with [`LabError::LogFull`] if this cannot be recorded.
    pub fn heal(&mut self) -> Result<(), LabError> {
        self.healed_before = self.timeline.run.application.next_number();
        if self.faults.stop() | self.choices.heal() {
            self.act(Fault::Heal.into())?;
        }
        for client in self.clients.heal() {
            self.act(Action::Client(client, ClientFault::Reconnect))?;
        }
        Ok(())
    }

    /// Returns whether the calls made before [`heal`](Self::heal) and the changes of the nodes have ended,
    /// the nodes serve requests and consider each other up, and the replicas of every key agree.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let (application, engine) = (&self.timeline.run.application, self.engine());
        let cluster = engine.cluster();
        // A node that has just restarted serves no reads until it has checked its disk with its peers.
        let is_up = |id| {
            engine.node_health(id).is_up
                && cluster.nodes().all(|node| node.health(id) == Health::Up)
        };
        let agrees = |key| {
            engine
                .reachable_copies(key)
                .windows(2)
                .all(|pair| pair[0] == pair[1])
        };
        application
            .oldest_open_call()
            .is_none_or(|call| call >= self.healed_before)
            && engine.is_settled()
            && !cluster.has_messages_in_flight()
            && cluster
                .nodes()
                .all(|node| node.hints() == 0 && is_up(node.id()))
            && application.written_keys().all(agrees)
    }

    /// Returns the link to a run whose test has just failed. It opens paused.
    #[must_use]
    pub fn failure_link(&self, operation: Option<u32>, message: &str) -> Link {
        let failure = TestFailure {
            operation,
            message: message[..message.floor_char_boundary(FAILURE_BYTES_MAX)].to_owned(),
            digest: self.engine().history().digest(),
        };
        let mut link = self.timeline.link();
        link.actions
            .push(TimedAction::new(link.at, Action::Fail(failure)));
        link.paused = true;
        link
    }

    /// Encodes the [link](Self::failure_link) to a run whose test has just failed.
    #[must_use]
    pub fn record(&self, operation: Option<u32>, message: &str) -> Recording {
        let link = self.failure_link(operation, message);
        let fragment = link.to_fragment().ok();
        Recording {
            file: fragment.clone().or_else(|| link.to_file().ok()),
            fragment,
            digest: format_digest(self.engine().history().digest()),
        }
    }

    fn act(&mut self, action: Action) -> Result<(), LabError> {
        match self.try_act(action) {
            Err(Rejection::Lab(error)) => Err(error),
            // Faults overlap, so one may not apply: a crashed node cannot be paused.
            Ok(()) | Err(Rejection::Engine(_)) => Ok(()),
        }
    }

    fn try_act(&mut self, action: Action) -> Result<(), Rejection> {
        // The last place in a link is for the failure.
        if self.timeline.branch().actions().len() + 1 >= ACTIONS_MAX {
            return Err(LabError::LogFull.into());
        }
        self.timeline.act(action)
    }
}
