//! A cluster node: owns the store's components and routes each input to the right one.
//!
//! Start with [`Node::step`], which describes how a driver runs a node.

mod admin;
mod anti_entropy;
mod clock;
mod commit;
mod direct;
mod downtime;
mod expiry;
mod fork;
mod gossip;
mod hints;
pub(crate) mod identity;
mod in_memory;
mod options;
mod recovery;
mod rejoin;
pub(crate) mod repair;
mod replication;
mod requests;
mod settings;
pub(crate) mod space;
mod startup;
mod status;
#[cfg(test)]
pub(crate) mod testing;
mod tombstone_gc;

use crate::ring::NodeId;
use crate::sorted::{SortedMap, SortedSet};
use crate::store::anti_entropy::{AntiEntropyState, SharedRanges};
use crate::store::coordinator::{ClusterView, Coordinator, Reply};
use crate::store::gossip::Gossip;
use crate::store::membership::settings_broadcast::SettingsBroadcast;
use crate::store::membership::{Context, MembershipState};
use crate::store::model::health::Health;
use crate::store::model::settings::{Epoch, Settings, VersionedSettings};
use crate::store::protocol::layout::Layout;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Effect, Input, Message, NodeState, Random, Refusal, TimerId};
use crate::store::recovery::{Recovery, Run};
use crate::store::replica::Replica;
use crate::store::storage::disk::{Disk, MemoryDisk};
use crate::store::tombstone_gc::Collector;
use crate::time::Instant;

use self::admin::PendingCommand;
use self::clock::Reading;
use self::downtime::Downtime;
pub(crate) use self::identity::Identity;
pub(crate) use self::in_memory::MemoryNode;
pub use self::options::{StartError, StartOptions};
use self::repair::Repair;
pub(crate) use self::repair::RepairStatus;
pub(crate) use self::space::DiskUsage;
pub use self::startup::NodeResources;
pub use self::startup::OpenError;
pub(crate) use crate::store::membership::ownership::held_ranges;

/// One node of a cluster, as a deterministic state machine.
///
/// A node stores the keys it owns, coordinates client requests and takes part in membership
/// changes. It has no clock, threads or sockets: a driver passes inputs to [`Node::step`] and
/// carries out the resulting effects.
///
/// ```
/// # use ringlab_core as ringlab;
/// use std::time::Duration;
/// use ringlab::store::model::{pair::Key, settings::Settings, version::ClusterId};
/// use ringlab::store::node::{NodeResources, StartOptions};
/// use ringlab::store::protocol::layout::Layout;
/// use ringlab::store::storage::disk::MemoryDisk;
/// use ringlab::store::{Effect, Input, Node, Outcome, Request, RequestId};
/// use ringlab::{HashRing, ring::NodeId, time::Instant};
///
/// let ring = HashRing::builder().nodes(["amber"]).build()?.ring().clone();
/// let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.quorum_config());
/// let options = StartOptions::new(NodeId(0), ClusterId(7), Duration::ZERO, 0);
/// let resources = NodeResources::new(MemoryDisk::default());
/// let mut node = Node::create(&options, Settings::DEFAULT, layout, resources)?;
///
/// let id = RequestId::default();
/// let request = Request::get(Key::new(b"left-pad")?);
/// let mut effects = Vec::new();
/// for input in [Input::Start, Input::Request { id, request }] {
///     node.step(Instant::ZERO, &mut || 0, input, &mut effects);
/// }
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
    /// The peers that the driver has reported, whether or not the layout lists them.
    reported_peers: SortedSet<NodeId>,
    /// The operator's command that awaits its reply.
    pending_command: Option<PendingCommand>,
    membership: MembershipState,
    replica: Replica<D>,
    coordinator: Coordinator,
    gossip: Gossip,
    settings_broadcast: SettingsBroadcast,
    anti_entropy: AntiEntropyState,
    shared_ranges: SharedRanges,
    tombstone_gc: Collector,
    recovery: Recovery,
    repair: Repair,
    options: StartOptions,
    /// When [`Input::Start`] was handled.
    started_at: Instant,
    /// The last arguments of [`Node::set_wall_clock`].
    wall_clock: Option<Reading>,
    /// The last reading of each peer's wall clock, or `None` while the driver waits for the first.
    peer_clocks: SortedMap<NodeId, Option<Reading>>,
    /// Present while hints from before the restart may remain.
    downtime: Option<Downtime>,
    /// See [`Node::set_replicas_agree`].
    replicas_agree: bool,
}

impl<D: Disk> Node<D> {
    fn new(
        options: &StartOptions,
        adopted: VersionedSettings,
        membership: MembershipState,
        mut replica: Replica<D>,
    ) -> Self {
        let VersionedSettings { epoch, settings } = adopted;
        replica.configure(&settings);
        let mut gossip = Gossip::default();
        gossip.set_epoch(epoch);
        let mut recovery = Recovery::default();
        recovery.set_run(Run {
            id: options.entropy,
            peers: options.peers.clone(),
            is_stale: options.stale,
        });
        Self {
            id: options.node,
            settings,
            epoch,
            reported_peers: SortedSet::new(),
            pending_command: None,
            membership,
            replica,
            coordinator: Coordinator::default(),
            gossip,
            settings_broadcast: SettingsBroadcast::default(),
            anti_entropy: AntiEntropyState::default(),
            shared_ranges: SharedRanges::default(),
            tombstone_gc: Collector::default(),
            recovery,
            repair: Repair::default(),
            options: options.clone(),
            started_at: Instant::ZERO,
            wall_clock: None,
            peer_clocks: SortedMap::new(),
            downtime: None,
            replicas_agree: false,
        }
    }

    /// Processes one input and appends the resulting effects to `out`.
    ///
    /// # Driver obligations
    ///
    /// - Pass [`Input::Start`] once, before any other input, each time a node is created or opened.
    /// - Never let `now` go backwards, and supply uniformly distributed numbers through `rng`.
    /// - Carry out the effects in order. This method does not clear `out`.
    /// - Deliver each [`Effect::Send`] to its recipient as an [`Input::Message`], **at most once**.
    ///   Messages may be lost, delayed or reordered, but their contents and sender are trusted. Never
    ///   resend one after reconnecting, and never pass a request twice. A node ignores most duplicates,
    ///   but forgets them when it restarts: a write that arrives both before and after that can be
    ///   stored twice, and so outlive its deletion.
    /// - Report each new connection to a peer as [`Input::PeerConnected`].
    /// - If peers have clocks of their own, report them regularly as [`Input::PeerClock`].
    /// - Return each [`Effect::Reply`] to the client that made the request, and each
    ///   [`Effect::AdminReply`] to the operator.
    /// - Pass [`Input::Timer`] when a timer from [`Effect::SetTimer`] expires. Setting the same
    ///   timer again replaces its deadline, and [`Effect::CancelTimer`] removes it.
    /// - Answer each [`Effect::Sync`] with [`Input::Sync`]. Writes are not acknowledged until then.
    ///   Handling other inputs first lets their writes share one sync. To keep the node
    ///   responsive during the sync, answer with [`Input::StartSync`] instead.
    ///
    /// [`Effect::Append`], [`Effect::Stored`] and [`Effect::Observe`] are informational. The example
    /// `own_driver` of the crate `ringlab` is a complete driver of three nodes.
    ///
    /// # Batches
    ///
    /// For throughput, pass many requests as one [`Input::Requests`], and deliver all that a step
    /// sends to one peer as one [`Input::Messages`]. Each stage of the batch then takes one
    /// delivery per replica, one timer and one sync.
    ///
    /// # Blocking
    ///
    /// This method calls the [`Disk`] synchronously. Any input may read or write files,
    /// [`Input::Sync`] waits for them to become durable, and a timer may run one slice of
    /// [background work](crate::store::Timer::is_background_work), such as compaction. With a real
    /// disk, run the node on a dedicated thread, not on an async executor.
    ///
    /// Storage errors are reported as events and through [`Node::is_storage_healthy`].
    pub fn step(
        &mut self,
        now: Instant,
        rng: &mut dyn Random,
        input: Input,
        out: &mut Vec<Effect>,
    ) {
        let out = &mut Outbox::new(self.id, now, rng, out);
        out.traces_requests = self.options.traces_requests;
        self.handle_input(input, out);
    }

    fn handle_input(&mut self, input: Input, out: &mut Outbox<'_>) {
        match input {
            Input::Requests(requests) => {
                // The requests that start within a batch share one deadline timer.
                out.is_batch = requests.len() > 1;
                for (id, request) in requests {
                    self.handle_single(Input::Request { id, request }, out);
                }
            }
            Input::Messages { from, messages } => {
                out.is_batch = messages.len() > 1;
                for message in messages {
                    self.handle_single(Input::Message { from, message }, out);
                }
            }
            input => self.handle_single(input, out),
        }
    }

    fn handle_single(&mut self, input: Input, out: &mut Outbox<'_>) {
        // Until its peers have confirmed that its disk is not an older copy, the node holds most
        // inputs back. It could otherwise answer with values that have since been replaced or
        // deleted.
        if !self.is_verifying() {
            self.dispatch(input, out);
        } else if let Some(input) = self.with_recovery(out, |recovery, cx, out| {
            recovery.hold_while_verifying(input, cx, out)
        }) {
            self.dispatch(input, out);
        }
        // This input may have started or ended the verification. A node that is still verifying
        // must not acknowledge a membership step that it has read from its disk.
        if !self.is_verifying() {
            self.finish_input(out);
        }
    }

    /// Handles the loopback messages, acknowledgements and storage errors that an input caused.
    fn finish_input(&mut self, out: &mut Outbox<'_>) {
        debug_assert!(
            !self.replica.is_in_memory() || !self.replica.damage().needs_resync(),
            "a node in memory loses no records, and so never resyncs"
        );
        if !self.replica.is_in_memory() && self.replica.read_failure().is_some() {
            self.with_recovery(out, |recovery, cx, out| recovery.retry_read(cx, out));
        }
        loop {
            // A coordinator that is also a replica sends messages to itself. They never reach the
            // driver.
            while let Some(message) = out.next_loopback() {
                self.receive(self.id, message, out);
            }
            // A replacing request has finished its read. Its write may send further loopback
            // messages.
            if let Some(write) = out.next_write() {
                self.start_write(write, out);
                continue;
            }
            // If this node is the leader, its own acknowledgement may start the next step.
            if !self.with_membership(|membership, cx| membership.acknowledge_step(cx, out)) {
                break;
            }
        }
        // The loop may have queued storage errors and missed writes, so these steps come after it.
        self.replica.handle_storage_errors(out);
        if self.replica.take_new_corrupt_file() {
            self.with_recovery(out, |recovery, cx, out| recovery.distrust_values(cx, out));
        }
        self.note_missed_writes(out);
        self.recovery
            .schedule_checkpoint(self.replica.appends(), out);
        self.advance_command(out);
        self.replica.set_alone(self.membership.is_alone());
        self.replica
            .run_upkeep(self.state() == NodeState::Joining, out);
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
            Input::Message { from, message } => self.receive(from, message.0, out),
            Input::Request { id, request } => self.start_request(id, request, out),
            Input::Requests(_) | Input::Messages { .. } => self.handle_input(input, out),
            Input::Sync => self.sync(out),
            Input::StartSync => self.start_sync(out),
            Input::FinishSync => self.finish_sync(out),
            Input::Timer(timer) => self.handle_timeout(timer.0, out),
            Input::Start => self.verify_and_start(out),
            Input::Admin { id, command } => self.administer(id, command, out),
            Input::PeerConnected(peer) => {
                self.reported_peers.insert(peer);
                // The peer may have restarted, and lost what this node had told it.
                self.with_recovery(out, |recovery, cx, out| {
                    recovery.requery_witness(peer, cx, out)
                });
                self.recovery.share_possible_loss(peer, out);
            }
            Input::PeerUnreached(peer) => drop(self.reported_peers.insert(peer)),
            Input::PeerClock { peer, unix_time } => self.set_peer_clock(peer, unix_time, out.now),
        }
    }

    /// Dispatches an expired timer. Few timers expire in a healthy cluster, so `#[cold]` keeps this
    /// code out of the request path.
    #[cold]
    fn handle_timeout(&mut self, timer: TimerId, out: &mut Outbox<'_>) {
        match timer {
            TimerId::Hedge(id) => self.coordinator.handle_hedge_timeout(id, out),
            TimerId::Request(id) => self.coordinator.handle_deadline(id, out),
            TimerId::SharedDeadline(at) => self.coordinator.handle_shared_deadline(at, out),
            TimerId::Fallback(id) => {
                if let Some(layout) = self.membership.layout() {
                    let view = ClusterView {
                        layout,
                        may_have_missed_commit: self
                            .recovery
                            .may_have_missed_commit(layout.stage(), &self.replica),
                        settings: &self.settings,
                        unix_millis: self.expiry_clock(out.now),
                        health: &|node| health(&self.gossip, layout, self.id, node),
                    };
                    self.coordinator.handle_fallback_timeout(id, view, out);
                }
            }
            TimerId::Hints => self.deliver_hints(out),
            TimerId::Step => {
                // Repeating the request does not help if a node has left for good, or has been
                // restored and has forgotten the change.
                self.with_membership(|membership, cx| membership.skip_departed(cx, out));
                self.membership.remind_followers(out);
                self.membership.handle_step_timeout(out);
            }
            TimerId::Batch(target) => {
                self.membership
                    .handle_batch_timeout(target, &mut self.replica, out)
            }
            TimerId::Gossip | TimerId::Probe => self.handle_gossip_timeout(timer, out),
            TimerId::AntiEntropy => self.start_exchange(out),
            TimerId::Exchange => self.handle_exchange_timeout(out),
            TimerId::Repair => self.handle_repair_timeout(out),
            TimerId::LossLog => {
                self.with_recovery(out, |recovery, cx, out| recovery.gossip_loss_log(cx, out))
            }
            TimerId::Checkpoint => self.with_recovery(out, |recovery, cx, out| {
                recovery.handle_checkpoint_timeout(cx, out)
            }),
            TimerId::TombstoneGc => self.run_tombstone_gc(out),
            TimerId::Settings => self.handle_broadcast_timeout(out),
            TimerId::Poll => {
                let ready = self.with_membership(|membership, cx| membership.poll_peers(cx, out));
                self.resume_settings_request(ready, out);
            }
            TimerId::Announcement => self.membership.handle_announcement_timeout(out),
            TimerId::Admin => self.handle_command_timeout(out),
            TimerId::Disk => self.run_background_work(out),
            TimerId::Resync => {
                self.with_recovery(out, |recovery, cx, out| {
                    recovery.handle_resync_timeout(cx, out)
                });
                // A node without a layout cannot resync yet, so it uses the same timer to ask for
                // one.
                self.poll_for_layout(out);
            }
            // Any input retries a failed read when that is due.
            TimerId::ReadRetry => {}
        }
    }

    /// Runs one slice of each unfinished background task.
    fn run_background_work(&mut self, out: &mut Outbox<'_>) {
        self.replica.run_background_work(out);
        self.resume_exchanges(out);
        self.with_recovery(out, |recovery, cx, out| recovery.continue_scrub(cx, out));
        // These messages wait for released ranges to be deleted. Handling one deletes the next
        // slice.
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
            Message::SiblingsTooLarge {
                request,
                bytes,
                limit,
                ..
            } => {
                let reply = Reply::Refused(Refusal::SiblingsTooLarge { bytes, limit });
                self.coordinator.handle_reply(from, request, reply, out);
            }
            Message::Declined { request } => {
                self.coordinator
                    .handle_reply(from, request, Reply::Declined, out);
            }
            Message::WrongGeneration {
                request,
                generation,
            } => {
                self.coordinator
                    .handle_generation_mismatch(from, request, generation, out);
            }
            Message::Read { .. }
            | Message::Write { .. }
            | Message::Replicate { .. }
            | Message::Repair { .. }
            | Message::Hint { .. }
            | Message::HintStored { .. } => self.receive_as_replica(from, message, out),
            Message::Membership(_)
            | Message::Gossip { .. }
            | Message::Settings(_)
            | Message::AntiEntropy(_)
            | Message::Checkpoint { .. }
            | Message::CheckpointReply { .. }
            | Message::MissedWrites { .. }
            | Message::MissedWritesAck { .. }
            | Message::LossLog { .. }
            | Message::TombstoneGc(_) => self.receive_background(from, message, out),
        }
    }

    /// Dispatches a message of one of the background protocols.
    #[cold]
    fn receive_background(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        match message {
            Message::Membership(message) => {
                // Replies to polls also answer questions that rejoining, hint delivery and resync
                // have asked, so these see the message before the membership state machine consumes
                // it.
                self.rejoin_if_listed(&message, out);
                self.record_confirmation(from, &message);
                self.with_recovery(out, |recovery, cx, out| {
                    recovery.confirm_source(from, &message, cx, out)
                });
                self.with_membership(|membership, cx| {
                    membership.handle_forgotten_change(from, &message, cx, out)
                });
                let ready = self.with_membership(|membership, cx| {
                    membership.handle_message(from, message, cx, out)
                });
                // The message may have revealed that this node is the leader of a change, or
                // that the change which it is taking over has ended. No other node would finish
                // either.
                self.membership.resume_forgotten_lead(out);
                self.with_membership(|membership, cx| membership.finish_ended_change(cx, out));
                // If the message has committed the removal of dead nodes, their last copies are now
                // gone.
                self.with_recovery(out, |recovery, cx, out| recovery.report_lost_nodes(cx, out));
                self.resume_settings_request(ready, out);
            }
            Message::Gossip {
                probe,
                version,
                is_waiting,
                epoch,
                updates,
            } => {
                // Every probe carries its sender's epoch, so a node that missed a broadcast catches
                // up.
                self.send_newer_settings(from, epoch, out);
                self.receive_gossip(from, probe, version, is_waiting, updates, out);
            }
            Message::Settings(message) => self.receive_settings(from, message, out),
            Message::AntiEntropy(message) => self.receive_anti_entropy(from, message, out),
            Message::TombstoneGc(message) => self.receive_tombstone_gc(from, message, out),
            Message::Checkpoint { run, latest } => self.with_recovery(out, |recovery, cx, out| {
                recovery.witness(from, run, latest, cx, out)
            }),
            Message::CheckpointReply { run, remembered } => {
                self.with_recovery(out, |recovery, cx, out| {
                    recovery.handle_checkpoint_reply(from, run, remembered, cx, out)
                })
            }
            Message::MissedWrites { number } => self.handle_missed_writes(from, number, out),
            Message::MissedWritesAck { number } => self.handle_missed_writes_ack(from, number),
            Message::LossLog { log, is_reply } => self.with_recovery(out, |recovery, cx, out| {
                recovery.receive_loss_log(from, &log, is_reply, cx, out)
            }),
            // `receive` handles the request messages.
            _ => {}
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
