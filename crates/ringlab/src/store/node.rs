//! A cluster node: owns the store's components and routes each input to the right one.
//!
//! Start with [`Node::handle`], which describes how a driver runs a node.

mod anti_entropy;
mod downtime;
mod fork;
mod gossip;
mod hints;
mod identity;
mod options;
mod rejoin;
mod replication;
mod resync;
mod settings;
mod startup;
mod status;
mod tombstone_gc;

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::anti_entropy::AntiEntropyState;
use crate::store::coordinator::{ClusterView, Coordinator, Reply, refuse};
use crate::store::gossip::Gossip;
use crate::store::membership::settings_broadcast::SettingsBroadcast;
use crate::store::membership::{Context, MembershipState};
use crate::store::model::health::Health;
use crate::store::model::settings::{Epoch, Settings, VersionedSettings};
use crate::store::protocol::layout::{Layout, Step};
use crate::store::protocol::message::{
    Command, Effect, Input, Message, NodeState, Options, Random, Refusal, RequestId, TimerId,
};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::Replica;
use crate::store::storage::disk::{Disk, MemoryDisk};
use crate::store::tombstone_gc::Collector;
use crate::time::Instant;

use self::downtime::Downtime;
pub use self::identity::Identity;
pub use self::options::{StartError, StartOptions};
use self::resync::Resync;
pub use self::startup::{NodeResources, OpenError, format};
pub use crate::store::membership::ownership::held_ranges;

/// One node of a cluster, as a deterministic state machine.
///
/// A node stores the keys it owns, coordinates client requests and takes part in membership
/// changes. It has no clock, threads or sockets: a driver passes inputs to [`Node::handle`] and
/// carries out the resulting effects.
///
/// ```
/// use std::sync::Arc;
/// use ringlab::store::protocol::layout::Layout;
/// use ringlab::store::protocol::message::{Command, Effect, Input, Options, Outcome, RequestId};
/// use ringlab::store::node::Node;
/// use ringlab::store::model::pair::Key;
/// use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
/// use ringlab::store::model::settings::Settings;
/// use ringlab::store::storage::Storage;
/// use ringlab::time::Instant;
///
/// let id = NodeId(0);
/// let amber = NodeSpec { id, name: "amber".parse()?, weight: Weight::ONE, zone: Zone::default() };
/// let ring = Arc::new(Ring::with_nodes(8, [amber])?);
/// let settings = Settings::default();
/// let mut node = Node::restored(id, settings, Layout::settled(1, ring, settings.quorum_config()), Storage::default());
///
/// let command = Command::Get { key: Key::new(b"left-pad")? };
/// let mut effects = Vec::new();
/// node.handle(Instant::ZERO, &mut || 0, Input::Start, &mut effects);
/// let (id, options) = (RequestId::default(), Options::default());
/// let request = Input::Request { id, command, options };
/// node.handle(Instant::ZERO, &mut || 0, request, &mut effects);
/// let answered = |effect: &Effect| matches!(effect, Effect::Reply { outcome: Outcome::Values(_), .. });
/// assert!(effects.iter().any(answered), "a single node forms its own quorum");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct Node<D = MemoryDisk> {
    id: NodeId,
    /// The cluster settings. The layout overrides their N, R and W.
    settings: Settings,
    /// The version of `settings`.
    epoch: Epoch,
    membership: MembershipState,
    replica: Replica<D>,
    coordinator: Coordinator,
    gossip: Gossip,
    settings_broadcast: SettingsBroadcast,
    anti_entropy: AntiEntropyState,
    tombstone_gc: Collector,
    resync: Resync,
    /// Present if the node was started by [`Node::create`] or [`Node::recover`].
    options: Option<StartOptions>,
    /// When [`Input::Start`] was handled.
    started_at: Instant,
    /// Present while hints from before the restart may remain.
    downtime: Option<Downtime>,
}

impl<D: Disk> Node<D> {
    fn new(
        id: NodeId,
        adopted: VersionedSettings,
        membership: MembershipState,
        mut replica: Replica<D>,
    ) -> Self {
        let VersionedSettings { epoch, settings } = adopted;
        replica.configure(&settings);
        let mut gossip = Gossip::default();
        gossip.set_epoch(epoch);
        Self {
            id,
            settings,
            epoch,
            membership,
            replica,
            coordinator: Coordinator::default(),
            gossip,
            settings_broadcast: SettingsBroadcast::default(),
            anti_entropy: AntiEntropyState::default(),
            tombstone_gc: Collector::default(),
            resync: Resync::default(),
            options: None,
            started_at: Instant::ZERO,
            downtime: None,
        }
    }

    /// Processes one input and appends the resulting effects to `out`.
    ///
    /// # Driver obligations
    ///
    /// - Pass [`Input::Start`] once, before any other input, each time a node is created or opened.
    /// - Never let `now` go backwards, and supply uniformly distributed numbers through `rng`.
    /// - Carry out the effects in order. This method does not clear `out`.
    /// - Deliver each [`Effect::Send`] to its recipient as an [`Input::Message`]. Messages may be
    ///   lost, delayed, reordered or duplicated, but their contents and sender are trusted. Never
    ///   resend one after reconnecting: a write that arrives both before and after its recipient
    ///   restarts can be stored twice, and so outlive its deletion.
    /// - Return each [`Effect::Reply`] to the client that made the request.
    /// - Pass [`Input::Timer`] when a timer from [`Effect::SetTimer`] expires. Setting the same
    ///   timer again replaces its deadline, and [`Effect::CancelTimer`] removes it.
    /// - Answer each [`Effect::Sync`] with [`Input::Sync`]. Writes are not acknowledged until then.
    ///   Handling other inputs first lets their writes share one sync.
    ///
    /// [`Effect::Append`], [`Effect::Stored`] and [`Effect::Observe`] are informational.
    ///
    /// # Blocking
    ///
    /// This method calls the [`Disk`] synchronously. Any input may read or write files,
    /// [`Input::Sync`] waits for them to become durable, and [`TimerId::Disk`] runs one slice of
    /// background work, such as compaction or building a Merkle tree. With a real disk, run the node
    /// on a dedicated thread, not on an async executor.
    ///
    /// Storage errors are reported as events and through [`Node::is_storage_healthy`].
    pub fn handle(
        &mut self,
        now: Instant,
        rng: &mut dyn Random,
        input: Input,
        out: &mut Vec<Effect>,
    ) {
        let out = &mut Outbox::new(self.id, now, rng, out);
        self.dispatch(input, out);
        self.finish_input(out);
    }

    /// Handles the loopback messages, acknowledgements and storage errors that an input caused.
    fn finish_input(&mut self, out: &mut Outbox<'_>) {
        loop {
            while let Some(message) = out.next_loopback() {
                self.receive(self.id, message, out);
            }
            // If this node is the leader, its own acknowledgement may start the next step.
            if !self.with_membership(|membership, cx| membership.acknowledge_step(cx, out)) {
                break;
            }
        }
        self.replica.handle_storage_errors(out);
    }

    /// Converts `now` to the time since the Unix epoch, if the driver supplied that at startup.
    fn unix_time(&self, now: Instant) -> Option<Duration> {
        let at_start = self.options.as_ref()?.unix_time;
        Some(at_start.saturating_add(now.since(self.started_at)))
    }

    /// Lends the other components to the membership state machine for one call.
    fn with_membership<T>(
        &mut self,
        call: impl FnOnce(&mut MembershipState, &mut Context<'_, D>) -> T,
    ) -> T {
        let mut cx = Context {
            replica: &mut self.replica,
            coordinator: &mut self.coordinator,
            gossip: &mut self.gossip,
            settings_broadcast: &mut self.settings_broadcast,
            settings: &self.settings,
            epoch: self.epoch,
        };
        call(&mut self.membership, &mut cx)
    }

    fn dispatch(&mut self, input: Input, out: &mut Outbox<'_>) {
        match input {
            Input::Message { from, message } => self.receive(from, message, out),
            Input::Request {
                id,
                command,
                options,
            } => self.coordinate(id, command, options, out),
            Input::Sync => self.sync(out),
            Input::Timer(timer) => self.handle_timeout(timer, out),
            Input::Start => self.start(out),
            Input::Settings(change) => self.request_settings(self.id, change, out),
            Input::Admin(change) => self.with_membership(|membership, cx| {
                membership.request_change(out.id, change, cx, out)
            }),
            Input::Withdraw(lost) => self.membership.request_abort(self.id, lost, out),
            Input::TakeOver(lost) => self.membership.take_over(&lost, out),
        }
    }

    /// Dispatches an expired timer. Few timers expire in a healthy cluster, so `#[cold]` keeps this
    /// code out of the request path.
    #[cold]
    fn handle_timeout(&mut self, timer: TimerId, out: &mut Outbox<'_>) {
        match timer {
            TimerId::Hedge(id) => self.coordinator.handle_hedge_timeout(id, out),
            TimerId::Request(id) => self.coordinator.handle_deadline(id, out),
            TimerId::Patience(id) => {
                if let Some(layout) = self.membership.layout() {
                    let view = ClusterView {
                        layout,
                        settings: &self.settings,
                        health: &|node| health(&self.gossip, layout, self.id, node),
                    };
                    self.coordinator.handle_fallback_timeout(id, view, out);
                }
            }
            TimerId::Hints => self.deliver_hints(out),
            TimerId::Step => self.membership.handle_step_timeout(out),
            TimerId::Batch(target) => {
                self.membership
                    .handle_batch_timeout(target, &mut self.replica, out)
            }
            TimerId::Gossip | TimerId::Probe => self.handle_gossip_timeout(timer, out),
            TimerId::AntiEntropy => self.start_exchange(out),
            TimerId::Exchange => self.anti_entropy.handle_timeout(out),
            TimerId::Collection => self.run_tombstone_gc(out),
            TimerId::Settings => self.handle_broadcast_timeout(out),
            TimerId::Inquiry => {
                let ready = self.with_membership(|membership, cx| membership.poll_peers(cx, out));
                self.resume_settings_request(ready, out);
            }
            TimerId::Disk => self.run_background_work(out),
            TimerId::Refetch => self.handle_resync_timeout(out),
        }
    }

    /// Runs one slice of each unfinished background task.
    fn run_background_work(&mut self, out: &mut Outbox<'_>) {
        self.replica.run_background_work(out);
        self.resume_exchanges(out);
        for (from, message) in self.membership.take_held_messages() {
            self.receive(from, Message::Membership(message), out);
        }
    }

    fn receive(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        match message {
            Message::ReadReply { request, siblings } | Message::Written { request, siblings } => {
                let reply = Reply::Record(siblings);
                self.coordinator.handle_reply(from, request, reply, out);
            }
            Message::Replicated { request } => {
                self.coordinator
                    .handle_reply(from, request, Reply::Stored, out);
            }
            Message::TooManySiblings {
                request,
                siblings,
                limit,
            } => {
                let refusal = Refusal::TooManySiblings { siblings, limit };
                let reply = Reply::Refused(refusal);
                self.coordinator.handle_reply(from, request, reply, out);
            }
            Message::Declined { request } => {
                self.coordinator
                    .handle_reply(from, request, Reply::Declined, out);
            }
            Message::OtherLife { request, life } => {
                self.coordinator
                    .handle_generation_mismatch(from, request, life, out);
            }
            Message::Read { .. }
            | Message::Write { .. }
            | Message::Replicate { .. }
            | Message::Repair { .. }
            | Message::HandOver { .. }
            | Message::HandedOver { .. } => self.receive_as_replica(from, message, out),
            Message::Membership(_)
            | Message::Gossip { .. }
            | Message::Settings(_)
            | Message::AntiEntropy(_)
            | Message::Collection(_) => self.receive_background(from, message, out),
        }
    }

    /// Dispatches a message of one of the background protocols.
    #[cold]
    fn receive_background(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        match message {
            Message::Membership(message) => {
                self.rejoin_if_listed(&message, out);
                self.record_confirmation(from, &message);
                let ready = self.with_membership(|membership, cx| {
                    membership.handle_message(from, message, cx, out)
                });
                self.resume_settings_request(ready, out);
            }
            Message::Gossip {
                probe,
                version,
                waits,
                epoch,
                rumours,
            } => {
                self.send_newer_settings(from, epoch, out);
                self.receive_gossip(from, probe, version, waits, rumours, out);
            }
            Message::Settings(message) => self.receive_settings(from, message, out),
            Message::AntiEntropy(message) => self.receive_anti_entropy(from, message, out),
            Message::Collection(message) => self.receive_tombstone_gc(from, message, out),
            // `receive` handles the request messages.
            _ => {}
        }
    }

    /// Starts coordinating a client request, or refuses it if this node is not a member.
    fn coordinate(
        &mut self,
        id: RequestId,
        command: Command,
        options: Options,
        out: &mut Outbox<'_>,
    ) {
        let is_draining = |layout: &Layout| {
            // A departing node must drain its requests before it can leave. At `Released` its peers
            // already reject it, although it is not `Removed` until that step is synced.
            let is_ending = matches!(
                layout.stage().step,
                Step::Retired | Step::Withdrawn | Step::Released
            );
            is_ending && layout.reads().node(self.id).is_none()
        };
        match self.membership.layout() {
            Some(layout)
                if self.membership.state() != NodeState::Removed && !is_draining(layout) =>
            {
                let durable = self.membership.durable_layout(layout, &self.replica);
                let view = ClusterView {
                    layout: durable.as_ref().unwrap_or(layout),
                    settings: &self.settings,
                    health: &|node| health(&self.gossip, layout, self.id, node),
                };
                self.coordinator.begin(id, command, options, view, out);
            }
            _ => refuse(id, Refusal::NotInCluster, out),
        }
    }
}

/// Returns the health of `node` as seen from `local`. A node declared lost counts as down.
fn health(gossip: &Gossip, layout: &Layout, local: NodeId, node: NodeId) -> Health {
    if node == local {
        Health::Up
    } else if layout.has_lost(node) {
        Health::Down
    } else {
        gossip.health(node)
    }
}

#[cfg(test)]
mod tests;
