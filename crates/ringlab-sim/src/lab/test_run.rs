//! Runs an application's test on a simulated cluster, under faults drawn from a seed.
//!
//! Every call and fault is recorded as an [`Action`], so the [`Link`] of a run replays it in a
//! [`Lab`](super::Lab) without the application.

mod faults;

use std::sync::Arc;

use ringlab_core::internal::model::Health;
use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::time::Instant;

pub use self::faults::FaultKind;
use self::faults::FaultSchedule;
use super::protocol::{
    ACTIONS_MAX, Action, Call, FAILURE_BYTES_MAX, LabError, Link, LinkError, Operation, Response,
    TestFailure, TimedAction,
};
use super::run::Rejection;
use super::timeline::Timeline;
use crate::engine::Engine;
use crate::engine::protocol::{ClusterSpec, Fault, KeySource, Setting};

/// Lets replicas converge within seconds of a fault.
const REPAIR_SETTINGS: [(Setting, u64); 3] = [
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
}

/// A simulated server that an application sends calls to.
#[derive(Debug)]
pub struct TestRun {
    timeline: Timeline,
    faults: FaultSchedule,
    processes: bool,
    /// The number of responses that the caller has taken.
    taken: usize,
    /// The number of the first call after [`heal`](Self::heal).
    healed_before: u32,
}

impl TestOptions {
    /// Describes `nodes` empty nodes with the store's default quorums. Gossip and anti-entropy run
    /// only if a fault can lose messages between nodes, because they make idle time slow to simulate.
    #[must_use]
    pub fn new(seed: u64, nodes: u32, faults: Vec<FaultKind>) -> Self {
        let mut spec = ClusterSpec::with_nodes(seed, nodes);
        spec.settings.virtual_nodes = VIRTUAL_NODES;
        let loses_messages =
            |kind: &FaultKind| !matches!(kind, FaultKind::Delay | FaultKind::Disconnect);
        if faults.iter().any(loses_messages) {
            spec.settings.chosen.extend(REPAIR_SETTINGS);
        } else {
            spec.settings.chosen.insert(Setting::Gossip, 0);
        }
        Self {
            spec,
            faults,
            processes: false,
        }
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
        let nodes = options.spec.nodes.iter().map(|node| node.id).collect();
        let faults = FaultSchedule::new(options.spec.seed, options.faults, nodes);
        let keyspace = Arc::new(KeyspaceBuilder::new(0).finish());
        let timeline = Timeline::new(Link::new(options.spec), keyspace);
        Ok(Self {
            timeline: timeline.map_err(LinkError::Cluster)?.without_checkpoints(),
            faults,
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

    /// Sends a call now, and returns the [number](Response::number) that its response will have.
    ///
    /// # Errors
    ///
    /// Fails if the call exceeds a limit, or with [`LabError::LogFull`] if the run does.
    pub fn send(&mut self, client: &str, operations: Vec<Operation>) -> Result<u32, LabError> {
        let number = self.timeline.run.application.next_number();
        let call = Call {
            client: client.to_owned(),
            operations,
            transit: self.faults.plan_call(self.timeline.now()),
            processes: self.processes,
        };
        self.act(Action::Call(Box::new(call)))?;
        Ok(number)
    }

    /// Runs until a client receives a response, and returns it. If none arrives by `until`, stops
    /// there.
    ///
    /// # Errors
    ///
    /// Fails with [`LabError::LogFull`] if a fault cannot be recorded.
    pub fn advance(&mut self, until: Instant) -> Result<Option<Response>, LabError> {
        let until = until.min(super::protocol::TIME_MAX);
        loop {
            while let Some(fault) = self.faults.pop_due(self.timeline.now()) {
                self.act(fault)?;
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

    /// Ends the faults, and injects no more. [`is_settled`](Self::is_settled) tells when the cluster
    /// has recovered.
    ///
    /// # Errors
    ///
    /// Fails with [`LabError::LogFull`] if this cannot be recorded.
    pub fn heal(&mut self) -> Result<(), LabError> {
        self.healed_before = self.timeline.run.application.next_number();
        if self.faults.stop() {
            self.act(Fault::Heal.into())?;
        }
        Ok(())
    }

    /// Returns whether the calls made before [`heal`](Self::heal) have ended, the nodes
    /// consider each other up, and the replicas of every key agree.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let (application, engine) = (&self.timeline.run.application, self.engine());
        let cluster = engine.cluster();
        let is_up = |id| cluster.nodes().all(|node| node.health(id) == Health::Up);
        let agrees = |key| {
            engine
                .reachable_copies(key)
                .windows(2)
                .all(|pair| pair[0] == pair[1])
        };
        application
            .oldest_open_call()
            .is_none_or(|call| call >= self.healed_before)
            && !cluster.has_messages_in_flight()
            && cluster
                .nodes()
                .all(|node| node.hints() == 0 && is_up(node.id()))
            && application.written_keys().all(agrees)
    }

    /// Returns the link to a run whose test has just failed. It opens paused, at `operation`.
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

    fn act(&mut self, action: Action) -> Result<(), LabError> {
        // The last place in a link is for the failure.
        if self.timeline.branch().actions().len() + 1 >= ACTIONS_MAX {
            return Err(LabError::LogFull);
        }
        match self.timeline.act(action) {
            Err(Rejection::Lab(error)) => Err(error),
            // Faults overlap, so one may not apply: a crashed node cannot be paused.
            Ok(()) | Err(Rejection::Engine(_)) => Ok(()),
        }
    }
}
