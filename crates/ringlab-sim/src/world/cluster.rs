//! The simulated cluster: an event loop that feeds inputs to real nodes and applies their effects
//! in simulated time.

mod batches;
mod callers;
mod clients;
mod clocks;
mod copies;
mod disks;
mod held;
mod hosts;
mod faults;
mod founding;
mod interceptor;
mod messages;
mod operator;
mod pauses;
mod preloaded;
mod settings;
mod startup;
mod successor;
mod observation;
pub(crate) mod packet;
mod testing;
mod timers;
mod wall_clocks;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::{AppendId, TimerId};
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Effect, Event, Input, Outcome, PeerMessage, RequestId, Timer};
use ringlab_core::time::Instant;

use crate::world::disk::{DiskOptions, SimulatedDisk};
use crate::world::history::History;
use crate::world::network::{Endpoint, Network, NetworkOptions};
use crate::world::random::SimRng;
use crate::world::schedule::{Schedule, Slot};

use self::batches::{Batches, messages_in};
use self::callers::Callers;
use self::clocks::Clocks;
use self::disks::Disks;
pub(crate) use self::held::HOLD_STEP;
use self::held::Holding;
use self::hosts::Host;
pub use self::interceptor::{Interceptor, Tampered};
use self::operator::Operator;
use self::pauses::Pauses;
use self::preloaded::Preloaded;
use self::timers::Timers;
use self::wall_clocks::WallClocks;
pub(crate) use clients::USERS;
pub use observation::{Detail, Observed};

/// A shared handle to a node's disk, which survives restarts of the node.
pub type NodeDisk = Rc<RefCell<SimulatedDisk>>;

/// A node that runs on a simulated disk.
pub type Node = ringlab_core::store::node::Node<NodeDisk>;

/// Performance characteristics of the simulated hardware.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WorldOptions {
    /// The links between nodes, and between clients and coordinators.
    pub network: NetworkOptions,
    /// The disk of each node.
    pub disk: DiskOptions,
}

/// The initial state of a cluster.
#[derive(Clone, Debug)]
pub struct InitialState {
    /// The ring. One node is started for each of its members.
    pub ring: Ring,
    /// The initial settings of every node.
    pub settings: Settings,
    /// The preloaded dataset.
    pub keyspace: Arc<Keyspace>,
    /// Records written on top of the dataset.
    pub records: Vec<(Key, Siblings)>,
    /// The nodes that clients send requests to.
    pub coordinators: Vec<NodeId>,
}

/// Nodes and clients connected by a simulated network.
///
/// Time advances only in [`step`](Self::step) and [`run`](Self::run), and no fault occurs unless
/// the caller injects it. Output is buffered without limit, so the caller must regularly drain
/// [`take_replies`](Self::take_replies) and
/// [`take_observations`](Self::take_observations).
///
/// A clone has its own disks, and continues exactly as the original would.
#[derive(Clone, Debug)]
pub struct Cluster {
    now: Instant,
    settings: Settings,
    store: LsmSettings,
    /// Boxed to keep entries small, because every input looks up its host.
    hosts: SortedMap<NodeId, Box<Host>>,
    disks: Disks,
    preloaded: Preloaded,
    operator: Operator,
    callers: Callers,
    seed: u64,
    network: Network,
    pauses: Pauses,
    clocks: Clocks,
    wall_clocks: WallClocks,
    /// Present if requests and messages travel in batches.
    batches: Option<Batches>,
    holding: Holding,
    schedule: Schedule<ScheduledEvent>,
    timers: Timers,
    rng: SimRng,
    history: History,
    detail: Detail,
    observations: Vec<Observed>,
    interceptor: Option<Rc<dyn Interceptor>>,
    effects: Vec<Effect>,
}

/// The final outcome of a request made with [`Cluster::submit`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CompletedRequest {
    /// When the client completed the request.
    pub at: Instant,
    /// The request number.
    pub number: u64,
    /// The result of the request, or `None` if it timed out.
    pub outcome: Option<Outcome>,
}

/// An entry in the event queue.
#[derive(Clone, Debug)]
enum ScheduledEvent {
    /// An input reaches a node.
    Input(NodeId, Input),
    /// A coordinator's reply reaches the client.
    Reply { id: RequestId, outcome: Outcome },
    /// The retry backoff of the request with this number expires.
    ClientRetry(u64),
    /// A client stops waiting for a reply.
    ClientTimeout(RequestId),
    /// A node's appends up to this one become durable. Scheduled only for injected bugs.
    Stored(NodeId, AppendId),
    /// The requests that have been collected leave for their coordinator.
    SendBatch,
}

impl WorldOptions {
    /// A single data centre with solid-state disks.
    pub const DATA_CENTRE: Self = Self {
        network: NetworkOptions::DATA_CENTRE,
        disk: DiskOptions::SOLID_STATE,
    };
}

impl Cluster {
    /// Processes the next event that is due by `until` and returns `true`. If there is none,
    /// advances the time to `until` and returns `false`.
    pub fn step(&mut self, until: Instant) -> bool {
        loop {
            if self.is_timer_due(until) {
                self.fire_timer();
                return true;
            }
            let Some((at, event)) = self.schedule.pop_until(until) else {
                self.now = self.now.max(until);
                return false;
            };
            self.now = at;
            // The timeout of a completed request does not count as a step.
            if !matches!(event, ScheduledEvent::ClientTimeout(id) if !self.is_awaited(id)) {
                self.dispatch(event);
                return true;
            }
        }
    }

    fn dispatch(&mut self, event: ScheduledEvent) {
        match event {
            ScheduledEvent::Input(node, input) => self.handle(node, input),
            ScheduledEvent::Reply { id, outcome } => self.handle_reply(id, outcome),
            ScheduledEvent::ClientRetry(number) => self.retry_request(number),
            ScheduledEvent::ClientTimeout(id) => self.notify_client(id, None),
            ScheduledEvent::Stored(node, last) => self.mark_durable(node, last),
            ScheduledEvent::SendBatch => self.send_batched_requests(),
        }
    }

    /// Runs the cluster for `duration` of simulated time.
    pub fn run(&mut self, duration: Duration) {
        let until = self.now + duration;
        while self.step(until) {}
    }

    /// Returns the simulated time.
    #[must_use]
    pub const fn now(&self) -> Instant {
        self.now
    }

    /// Iterates over the nodes in id order, including crashed ones. A removed node disappears once
    /// no other node depends on it.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.hosts.values().map(|host| &host.node)
    }

    /// Returns the node with the given id.
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        self.hosts.get(&id).map(|host| &host.node)
    }

    /// Returns the number of pending events and timers.
    #[must_use]
    pub fn pending_events(&self) -> usize {
        self.schedule.len() + self.timers.len()
    }

    /// Returns whether a request or message is in flight, ignoring periodic background traffic.
    #[must_use]
    pub fn has_messages_in_flight(&self) -> bool {
        self.schedule.events().any(|(_, event)| match event {
            ScheduledEvent::Input(_, Input::Request { .. } | Input::Requests(_))
            | ScheduledEvent::SendBatch => true,
            ScheduledEvent::Input(_, input) => messages_in(input)
                .is_some_and(|(_, messages)| !messages.iter().all(PeerMessage::is_periodic)),
            _ => false,
        })
    }

    /// Returns when the last message that is currently in flight will arrive.
    #[must_use]
    pub fn last_arrival(&self) -> Instant {
        let arrival = |(at, event): (_, &_)| match event {
            ScheduledEvent::Input(_, input) => messages_in(input).map(|_| at),
            _ => None,
        };
        let arrivals = self.schedule.events().filter_map(arrival);
        arrivals.max().unwrap_or(self.now)
    }

    /// Returns when the last pending failure detector timer will fire. This can be late for a node
    /// whose clock was ahead and has been reset.
    #[must_use]
    pub fn last_probe_deadline(&self) -> Instant {
        let is_detector_timer =
            |timer: Timer| matches!(timer.id(), TimerId::Gossip | TimerId::Probe);
        self.timers.last(is_detector_timer).unwrap_or(self.now)
    }

    /// Returns the digest of all events so far.
    #[must_use]
    pub const fn history(&self) -> History {
        self.history
    }

    /// Continues the digest of an earlier cluster.
    pub const fn continue_history(&mut self, history: History) {
        self.history = history;
    }

    /// Takes the requests that clients have completed since the last call.
    pub fn take_replies(&mut self) -> Vec<CompletedRequest> {
        self.callers.take_completed()
    }

    /// Returns the time on a node's own clock.
    fn local_time(&self, node: NodeId) -> Instant {
        self.clocks.read(node, self.now)
    }

    fn handle(&mut self, id: NodeId, input: Input) {
        let now = self.local_time(id);
        // A server reads the wall clock as it runs, so a pause before its start does not set it back.
        let epoch = matches!(input, Input::Start).then(|| self.wall_time(id, Instant::ZERO));
        // Inputs for a removed or crashed node are dropped.
        let host = self.hosts.get_mut_near(&id, id.index());
        let Some(host) = host.filter(|host| !host.is_down) else {
            return;
        };
        if let Some(epoch) = epoch {
            host.node.set_wall_clock(Instant::ZERO, epoch);
        }
        if self.pauses.contains(id) {
            return self.pauses.queue(id, input);
        }
        if host.node.layout().is_none()
            && self.detail == Detail::Protocol
            && let Some(version) = messages::layout_version(&input)
        {
            self.observations
                .push(Observed::LayoutReceived(id, version));
            if self
                .interceptor
                .as_ref()
                .is_some_and(|bug| bug.ignores_first_layouts())
            {
                return;
            }
        }
        let mut effects = std::mem::take(&mut self.effects);
        host.node.step(now, &mut self.rng, input, &mut effects);
        if let Some(command) = self.operator.command_for(&host.node) {
            let accept = Input::Admin { id: None, command };
            host.node.step(now, &mut self.rng, accept, &mut effects);
        }
        let loses_power = host.disk.borrow().is_off();
        if loses_power {
            // Nothing leaves a node that has lost power, but its events are still recorded.
            effects.retain(|effect| matches!(effect, Effect::Observe(_)));
        }
        self.holding.inspect(&effects);
        for effect in effects.drain(..) {
            self.apply_effect(id, effect);
        }
        self.effects = effects;
        self.send_batched_messages(id);
        if loses_power {
            self.crash(id);
        }
    }

    fn apply_effect(&mut self, node: NodeId, effect: Effect) {
        match effect {
            Effect::Send { to, message } => self.send(node, to, message),
            Effect::Reply { id, outcome } => self.send_reply(node, id, outcome),
            Effect::SetTimer { id, at } => self.set_timer(node, id, at),
            Effect::CancelTimer(id) => self.timers.cancel(node, id),
            Effect::Append { id, record } => self.handle_append(node, id, record),
            Effect::Sync => self.sync(node),
            Effect::SyncStarted => self.schedule_sync_end(node),
            Effect::Stored(last) => self.handle_stored(node, last),
            Effect::Observe(event) => self.observe(node, event),
            // The simulated operator asks for no replies.
            _ => {}
        }
    }

    /// Hands `event` to the network, unless it is to be held.
    fn transmit(&mut self, link: (Endpoint, Endpoint), bytes: u64, event: ScheduledEvent) {
        match self.holder_of(link.1, &event) {
            Some(request) => self.hold(request, link, bytes, event),
            None => self.transmit_after(Duration::ZERO, link, bytes, event),
        }
    }

    /// Schedules `event` once for each copy that the network delivers.
    fn transmit_after(
        &mut self,
        delay: Duration,
        link: (Endpoint, Endpoint),
        bytes: u64,
        event: ScheduledEvent,
    ) {
        let arrivals = self
            .network
            .arrivals(link, bytes, self.now + delay, &mut self.rng);
        self.record_packet(link, arrivals[0], &event);
        match arrivals {
            [None, None] => {}
            [Some(at), None] | [None, Some(at)] => self.schedule.push(at, event),
            [Some(at), Some(later)] => {
                self.schedule.push(at, event.clone());
                self.schedule.push(later, event);
            }
        }
    }

    fn set_timer(&mut self, node: NodeId, id: Timer, at: Instant) {
        let due = self
            .schedule
            .reserve_slot(self.clocks.due(node, at, self.now));
        self.timers.set(node, id, due, at);
    }

    /// Returns whether the next event is a timer that is due by `until`.
    fn is_timer_due(&self, until: Instant) -> bool {
        let comes_first = |due: &Slot| self.schedule.next().is_none_or(|other| *due < other);
        let next = self.timers.next().filter(comes_first);
        next.is_some_and(|due| due.at <= until)
    }

    fn fire_timer(&mut self) {
        if let Some((due, node, id)) = self.timers.pop() {
            self.now = due.at;
            self.handle(node, Input::Timer(id));
        }
    }

    fn observe(&mut self, node: NodeId, mut event: Event) {
        self.history.push(self.now, node, &event);
        if let Some(interceptor) = &self.interceptor {
            interceptor.on_event(&mut event);
        }
        if matches!(event, Event::ChangeEnded { .. }) {
            self.shut_down_removed();
        }
        self.observations.push(Observed::Event(node, event));
    }
}

#[cfg(test)]
mod tests;
