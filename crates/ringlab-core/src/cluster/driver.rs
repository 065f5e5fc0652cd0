//! Runs nodes on one thread, in virtual time, with a network that delivers instantly and in order.
//!
//! This module is public only for the store's own tests and benchmarks. It is not part of the stable
//! API.

mod direct;
mod timers;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

#[cfg(test)]
pub(super) use self::direct::Tampering;
use self::timers::Timers;
use crate::ring::NodeId;
use crate::ring::hash::token;
use crate::sorted::SortedMap;
use crate::store::model::version::ClusterId;
use crate::store::node::StartOptions;
use crate::store::protocol::TimerId;
use crate::store::storage::disk::Disk;
use crate::store::{
    AdminCommand, AdminError, Effect, Event, Input, Node, Outcome, PeerMessage, RequestId, Timer,
};
use crate::time::Instant;

/// The id of every driver's cluster.
pub(crate) const CLUSTER_ID: ClusterId = ClusterId(1);

/// Lets a test watch the nodes' effects, and withhold some. `()` withholds none.
pub trait Interceptor {
    /// Returns whether messages pass between two nodes.
    fn connects(&self, _one: NodeId, _other: NodeId) -> bool {
        true
    }

    /// Returns whether to carry out an effect of `node`.
    fn permits(&mut self, _node: NodeId, _effect: &Effect) -> bool {
        true
    }
}

impl Interceptor for () {}

/// The running nodes, with their pending inputs and timers.
#[derive(Clone, Debug)]
pub struct Driver<D, I = ()> {
    /// Sees every effect first.
    pub interceptor: I,
    nodes: BTreeMap<NodeId, Node<D>>,
    /// The time of the nodes' timers, since the Unix epoch.
    now: Instant,
    /// The time by which values expire, if that does not follow `now`.
    wall_clock: Option<Duration>,
    /// The number of random numbers drawn so far.
    draws: u64,
    last_number: u64,
    inputs: VecDeque<(NodeId, Input)>,
    timers: Timers,
    outcomes: SortedMap<RequestId, Outcome>,
    results: SortedMap<u64, Result<(), AdminError>>,
    /// Empty between inputs, and kept for its capacity.
    effects: Vec<Effect>,
    /// The number of further steps after which a test fails, so that an endless loop does not hang it.
    #[cfg(test)]
    pub(super) steps_left: u64,
    #[cfg(test)]
    pub(super) tampering: Option<Tampering>,
}

impl<D, I: Default> Default for Driver<D, I> {
    fn default() -> Self {
        Self {
            interceptor: I::default(),
            nodes: BTreeMap::new(),
            now: Instant::ZERO,
            wall_clock: None,
            draws: 0,
            last_number: 0,
            inputs: VecDeque::new(),
            timers: Timers::default(),
            outcomes: SortedMap::new(),
            results: SortedMap::new(),
            effects: Vec::new(),
            #[cfg(test)]
            steps_left: u64::MAX,
            #[cfg(test)]
            tampering: None,
        }
    }
}

impl<D: Disk, I: Interceptor> Driver<D, I> {
    /// Returns the virtual time.
    pub const fn now(&self) -> Instant {
        self.now
    }

    /// Returns the time by which values expire, since the Unix epoch.
    pub(super) fn wall_clock(&self) -> Duration {
        self.wall_clock
            .unwrap_or_else(|| self.now.since(Instant::ZERO))
    }

    /// Holds the nodes' wall clocks at `unix_time`, however long they run.
    pub(super) const fn set_wall_clock(&mut self, unix_time: Duration) {
        self.wall_clock = Some(unix_time);
    }

    /// Returns the running nodes.
    pub const fn nodes(&self) -> &BTreeMap<NodeId, Node<D>> {
        &self.nodes
    }

    /// Returns the running nodes, for changes that cause no effects.
    pub fn nodes_mut(&mut self) -> impl Iterator<Item = &mut Node<D>> {
        self.nodes.values_mut()
    }

    /// Iterates over the inputs that have yet to be handled.
    pub fn queued_inputs(&self) -> impl Iterator<Item = &Input> {
        self.inputs.iter().map(|(_, input)| input)
    }

    /// Iterates over the timers that are set.
    pub fn timers(&self) -> impl Iterator<Item = (NodeId, Timer)> {
        self.timers.iter()
    }

    /// Returns the options with which to create or recover node `id` now.
    pub fn start_options(&mut self, id: NodeId) -> StartOptions {
        let unix_time = self.now.since(Instant::ZERO);
        StartOptions::new(id, CLUSTER_ID, unix_time, draw(&mut self.draws))
    }

    /// Starts nodes, each in place of any that has its id. None runs until all can receive messages.
    pub fn start(&mut self, nodes: impl IntoIterator<Item = Node<D>>) {
        let mut ids = Vec::new();
        for node in nodes {
            ids.push(node.id());
            self.stop(node.id());
            self.nodes.insert(node.id(), node);
        }
        for id in ids {
            self.step(id, Input::Start);
            self.connect(id);
        }
    }

    /// Stops a node at once, and returns it if it was running.
    pub fn stop(&mut self, id: NodeId) -> Option<Node<D>> {
        self.timers.cancel_all(id);
        self.inputs.retain(|&(node, _)| node != id);
        self.nodes.remove(&id)
    }

    /// Returns a number that no request or command has had.
    pub const fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    /// Queues an input behind those that are pending.
    pub fn send(&mut self, to: NodeId, input: Input) {
        self.inputs.push_back((to, input));
    }

    /// Runs until request `id` has its reply. Returns `None` if that takes longer than `timeout`.
    pub fn await_outcome(&mut self, id: RequestId, timeout: Duration) -> Option<Outcome> {
        self.run_until(timeout, |driver| driver.outcomes.remove(&id))
    }

    /// Submits a command, and runs until its reply or the `timeout`.
    ///
    /// # Errors
    ///
    /// Fails if the command does.
    pub fn administer(
        &mut self,
        node: NodeId,
        command: AdminCommand,
        timeout: Duration,
    ) -> Option<Result<(), AdminError>> {
        let number = self.next_number();
        let id = Some(number);
        self.send(node, Input::Admin { id, command });
        self.run_until(timeout, |driver| driver.results.remove(&number))
    }

    /// Handles all inputs and timers for `duration`. With zero, runs until the nodes are idle.
    pub fn run_for(&mut self, duration: Duration) {
        self.run_until(duration, |_| None::<()>);
    }

    /// Moves the clock at once, as if all nodes had been suspended, and then fires the overdue timers.
    pub fn skip(&mut self, duration: Duration) {
        self.now += duration;
        self.run_for(Duration::ZERO);
    }

    /// Handles one input at a time until there is a `result`, or `timeout` has passed.
    pub fn run_until<T>(
        &mut self,
        timeout: Duration,
        mut result: impl FnMut(&mut Self) -> Option<T>,
    ) -> Option<T> {
        let end = self.now + timeout;
        loop {
            if let Some(result) = result(self) {
                return Some(result);
            }
            if !self.handle_next(end) {
                self.now = end;
                return None;
            }
        }
    }

    /// Handles the next input, or else the next timer that is due by `end`. Returns whether there was
    /// one.
    pub fn handle_next(&mut self, end: Instant) -> bool {
        if let Some((id, input)) = self.inputs.pop_front() {
            self.step(id, input);
        } else if let Some((at, id, timer)) = self.timers.pop_due(end) {
            self.now = self.now.max(at);
            self.step(id, Input::Timer(timer));
        } else {
            return false;
        }
        true
    }

    /// Fires the next timer that is due by `end`, for a request that nothing else can advance. Returns
    /// whether there was one. If `is_hurried`, the request's own timers come first, and take no time.
    pub(super) fn fire_for_request(&mut self, is_hurried: bool, end: Instant) -> bool {
        let own = is_hurried.then(|| self.timers.pop_of_request()).flatten();
        let Some((at, id, timer)) = own.or_else(|| self.timers.pop_due(end)) else {
            return false;
        };
        if own.is_none() {
            self.now = self.now.max(at);
        }
        self.collect_effects(id, Input::Timer(timer));
        let has_asked_more_nodes = self.effects.iter().any(asks_more_nodes);
        self.carry_out_effects(id);
        // A fallback timeout that has found nobody to ask sets its timer again, in case a node
        // comes back. No node does during a call, and a hurried request would fire that timer
        // forever instead of reaching its deadline.
        if matches!(timer.0, TimerId::Fallback(_)) && !has_asked_more_nodes {
            self.timers.cancel(id, timer);
        }
        true
    }

    /// Passes an input to a node at once, if that is running, and carries out the effects.
    pub fn step(&mut self, id: NodeId, input: Input) {
        self.collect_effects(id, input);
        self.carry_out_effects(id);
    }

    /// Passes an input to a node, if that is running, and leaves its effects in `self.effects`.
    fn collect_effects(&mut self, id: NodeId, input: Input) {
        let Some(node) = self.nodes.get_mut(&id) else {
            return;
        };
        #[cfg(test)]
        {
            self.steps_left = self.steps_left.checked_sub(1).expect("too many steps");
        }
        if let Some(unix_time) = self.wall_clock {
            node.set_wall_clock(self.now, unix_time);
        }
        let mut rng = || draw(&mut self.draws);
        node.step(self.now, &mut rng, input, &mut self.effects);
    }

    fn carry_out_effects(&mut self, id: NodeId) {
        let mut effects = std::mem::take(&mut self.effects);
        for effect in effects.drain(..) {
            if self.interceptor.permits(id, &effect) {
                self.carry_out(id, effect);
            }
        }
        self.effects = effects;
    }

    fn carry_out(&mut self, node: NodeId, effect: Effect) {
        match effect {
            Effect::Send { to, message } => self.transmit(node, to, message),
            Effect::Reply { id, outcome } => drop(self.outcomes.insert(id, outcome)),
            Effect::AdminReply { id, result } => drop(self.results.insert(id, result)),
            Effect::SetTimer { id, at } => self.timers.set(node, id, at),
            Effect::CancelTimer(timer) => self.timers.cancel(node, timer),
            Effect::Sync => self.send(node, Input::Sync),
            _ => {}
        }
    }

    fn transmit(&mut self, from: NodeId, to: NodeId, message: PeerMessage) {
        if !self.interceptor.connects(from, to) {
            return;
        }
        let delivery = match self.nodes.get(&to) {
            Some(_) => Some((from, to, message)),
            // As in the server, a request need not wait for a node that is known to be stopped.
            None => (self.nodes[&from].rejection_of(&message)).map(|reply| (to, from, reply)),
        };
        if let Some((from, to, message)) = delivery {
            self.send(to, Input::Message { from, message });
        }
    }

    /// Tells a node that has just started and each of its peers whether they reach each other.
    fn connect(&mut self, id: NodeId) {
        for &other in self.nodes.keys().filter(|&&other| other != id) {
            for (node, peer) in [(id, other), (other, id)] {
                let input = if self.interceptor.connects(node, peer) {
                    Input::PeerConnected(peer)
                } else {
                    Input::PeerUnreached(peer)
                };
                self.inputs.push_back((node, input));
            }
        }
    }
}

/// Returns whether `effect` reports that a coordinator has sent its request to further nodes.
const fn asks_more_nodes(effect: &Effect) -> bool {
    matches!(
        effect,
        Effect::Observe(Event::FallbacksAsked { .. } | Event::Hedged { .. })
    )
}

fn draw(draws: &mut u64) -> u64 {
    *draws += 1;
    token(&draws.to_le_bytes()).0
}
