//! The membership state machine: adds, removes and reweights nodes while the cluster serves
//! requests.
//!
//! The [`layout`](crate::store::protocol::layout) module describes the protocol and why it is safe.
//! In a normal change, `claimant` plans it, `leader` requests each step, `steps` takes that step on
//! every node, and `streaming` moves the data with a [`transfer`]. Failures are handled by `abort`,
//! `takeover`, `poll`, `fencing`, `catch_up`, `forgotten` and `recovery`.

pub(crate) mod claimant;
pub(crate) mod leader;
mod steps;
mod streaming;
mod sweep;
pub(crate) mod transfer;
mod abort;
mod takeover;
pub(crate) mod poll;
mod fencing;
mod catch_up;
mod forgotten;
pub(crate) mod recovery;
pub(crate) mod ownership;
pub(crate) mod settings_broadcast;

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::coordinator::Coordinator;
use crate::store::gossip::Gossip;
use crate::store::model::settings::{Epoch, Settings, VersionedSettings};
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AppendId, Event, MembershipMessage, NodeState};
use crate::store::replica::Replica;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use self::forgotten::ForgottenChangePoll;
use self::leader::Leader;
use self::poll::{SettingsRequest, StagePoll};
use self::settings_broadcast::SettingsBroadcast;
use self::transfer::Transfer;

/// One node's view of the membership, and its progress through the current change.
///
/// Only this type changes the node's layout and lifecycle state. The node passes it membership
/// messages, operator requests and timeouts, and calls [`Self::acknowledge_step`] after every input.
#[derive(Clone, Debug)]
pub(crate) struct MembershipState {
    id: NodeId,
    state: NodeState,
    /// `None` until the change that adds this node is announced.
    layout: Option<Layout>,
    /// The last stage acknowledged. It trails the layout while a step waits for a sync or for older
    /// requests to end.
    acknowledged: Option<Stage>,
    /// The journal append of the last step taken.
    step_append: Option<AppendId>,
    /// Present while this node leads a change.
    leader: Option<Leader>,
    poll: StagePoll,
    /// Peers that a restored layout does not list, and that may have joined since. The next poll asks them.
    unlisted_peers: Vec<NodeId>,
    /// A peer outside the layout that has reported a change which this node does not know, and the version of
    /// that change. Polls ask it until this node has that version.
    peer_ahead: Option<(NodeId, u64)>,
    /// The data that this node streams in the current change.
    transfer: Option<Transfer>,
    /// The ranges of preloaded rows received in the current change.
    received: RangeSet,
    /// The version of the change that a restart or a restore may have interrupted. Its data may
    /// already have been sent.
    interrupted_version: Option<u64>,
    /// Whether this node led the last change, and may have stopped before reporting its end.
    must_report_end: bool,
    /// The latest version for which this node may hold unowned records, either accepted from a
    /// sender with a newer layout or resurrected by corruption.
    unowned_version: Option<u64>,
    /// Present while the announcement of that version is overdue.
    forgotten_change_poll: Option<ForgottenChangePoll>,
    /// The version of a change whose steps or writes this node accepted but no longer has on disk.
    missed_version: Option<u64>,
    /// The latest settled layout that this node has seen without itself, while it had none of its own.
    excluded_version: Option<u64>,
    /// Messages that wait for released ranges to be deleted: the latest of each kind.
    held_messages: Vec<(NodeId, MembershipMessage)>,
}

/// The components of a node that a membership transition acts on, borrowed for one call.
///
/// Methods that need only the replica take it directly.
pub(crate) struct Context<'a, D> {
    /// Journals each step, and stores or deletes the ranges that move.
    pub(crate) replica: &'a mut Replica<D>,
    /// Tracks the requests that must end before a step is acknowledged.
    pub(crate) coordinator: &'a mut Coordinator,
    /// Monitors the current members.
    pub(crate) gossip: &'a mut Gossip,
    /// Sends `settings` to members that may have missed it.
    pub(crate) settings_broadcast: &'a mut SettingsBroadcast,
    pub(crate) settings: &'a Settings,
    /// The version of `settings`.
    pub(crate) epoch: Epoch,
}

impl MembershipState {
    fn new(id: NodeId) -> Self {
        Self {
            id,
            state: NodeState::Joining,
            layout: None,
            acknowledged: None,
            step_append: None,
            leader: None,
            poll: StagePoll::Due,
            unlisted_peers: Vec::new(),
            peer_ahead: None,
            transfer: None,
            received: RangeSet::default(),
            interrupted_version: None,
            must_report_end: false,
            unowned_version: None,
            forgotten_change_poll: None,
            missed_version: None,
            excluded_version: None,
            held_messages: Vec::new(),
        }
    }

    /// Creates the state of a founding member of a cluster.
    pub(crate) fn bootstrap(id: NodeId, layout: Layout) -> Self {
        Self {
            state: NodeState::Live,
            acknowledged: Some(layout.stage()),
            layout: Some(layout),
            // A new node cannot have led an earlier change.
            poll: StagePoll::Done,
            ..Self::new(id)
        }
    }

    /// Handles a membership message. If it completes the stage poll that a settings request was
    /// waiting for, returns that request for the caller to retry.
    #[must_use]
    pub(crate) fn handle_message(
        &mut self,
        from: NodeId,
        message: MembershipMessage,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<SettingsRequest> {
        match self.hold_until_swept(from, message, cx.replica, out)? {
            MembershipMessage::ChangeRequest(request) => {
                self.request_change(from, request, cx, out)
            }
            MembershipMessage::Refused(reason) => self.handle_refusal(from, reason, out),
            MembershipMessage::AbortRequest(lost) => self.request_abort(from, lost, out),
            MembershipMessage::Abort(change, lead) => {
                self.handle_abort(from, change, &lead, cx, out);
            }
            MembershipMessage::Takeover(change, lead) => {
                self.handle_leader_claim(from, change, &lead, cx, out)
            }
            MembershipMessage::TakeoverAck { change, term, step } => {
                self.with_leader(out, |leader, out| {
                    leader.handle_follower(from, &change, term, step, out);
                })
            }
            MembershipMessage::Layout {
                version,
                placement,
                led_by,
            } => self.handle_layout(from, version, placement, led_by, cx, out),
            MembershipMessage::Poll { generation, stage } => {
                self.handle_poll(from, generation, stage, out)
            }
            MembershipMessage::PollReply { generation, stage } => {
                // The poll for a forgotten change and the stage poll share this message. Each
                // recognizes its replies by the number in `generation`.
                self.note_peer_ahead(from, stage);
                self.note_denial(from, generation, stage, cx.replica);
                return self.handle_poll_reply(from, generation, stage, cx, out);
            }
            MembershipMessage::Announce(change) => self.handle_announce(from, change, cx, out),
            MembershipMessage::Advance(stage) => self.take_step(from, stage, cx, out),
            MembershipMessage::Stream { version } => {
                self.handle_stream_request(from, version, cx.replica, out)
            }
            MembershipMessage::Batch(batch) => self.handle_batch(from, batch, cx.replica, out),
            MembershipMessage::BatchStored { version, number } => {
                self.handle_batch_ack(from, version, number, cx.replica, out);
            }
            MembershipMessage::AnnounceAck(change) => self.handle_announce_ack(from, &change, out),
            MembershipMessage::AdvanceAck(stage) => self.handle_step_ack(from, stage, out),
            MembershipMessage::Streaming { version } => self.with_leader(out, |leader, out| {
                leader.handle_stream_started(from, version, out);
            }),
            MembershipMessage::Streamed { version } => self.with_leader(out, |leader, out| {
                leader.handle_stream_finished(from, version, out);
            }),
        }
        None
    }

    pub(crate) const fn state(&self) -> NodeState {
        self.state
    }

    pub(crate) const fn layout(&self) -> Option<&Layout> {
        self.layout.as_ref()
    }

    /// Returns the layout if this node is live and no change is in progress.
    pub(crate) fn stable_layout(&self) -> Option<&Layout> {
        let is_live = self.state == NodeState::Live;
        self.layout()
            .filter(|layout| is_live && layout.change().is_none())
    }

    /// Returns whether this node is the only member, and no change is in progress.
    pub(crate) fn is_alone(&self) -> bool {
        self.stable_layout()
            .is_some_and(|layout| layout.reads().len() == 1)
    }

    /// Returns whether a change is in progress that this node is not leading.
    pub(crate) fn is_follower(&self) -> bool {
        self.layout().and_then(Layout::change).is_some() && self.leader.is_none()
    }

    /// Returns the nodes that this node waits for as the leader of a change.
    pub(crate) fn awaited_nodes(&self) -> Vec<NodeId> {
        self.leader.iter().flat_map(Leader::awaited).collect()
    }

    /// Returns the ids of all members in ascending order, including those joining or leaving.
    pub(crate) fn members(&self) -> Arc<[NodeId]> {
        let settled = |layout: &Layout| layout.reads().nodes().map(|node| node.id).collect();
        let layout = self.layout.as_ref();
        let nodes = layout.map(|layout| match layout.change() {
            Some(change) => Arc::clone(&change.nodes),
            None => settled(layout),
        });
        nodes.unwrap_or_default()
    }

    /// Points the failure detector at the current members, if gossip is enabled.
    pub(crate) fn update_gossip_peers(
        &self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if !cx.settings.gossips {
            return;
        }
        let Some(layout) = &self.layout else {
            return;
        };
        let settings = &cx.settings.gossip;
        let nodes = self.members();
        let version = layout.stage().version;
        cx.gossip.set_members(version, nodes, settings, out);
    }

    /// Returns `settings` with N, R, W and the spread taken from the layout.
    pub(crate) fn effective_settings(&self, settings: &Settings) -> Settings {
        let quorum = self.layout().map(|layout| layout.placement().sizes);
        settings.with_quorum_config(quorum.unwrap_or(settings.quorum_config()))
    }

    /// Sends the settings to every member, unless they have never been changed.
    pub(crate) fn broadcast_settings(&self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        self.broadcast_settings_to(&self.members(), cx, out);
    }

    fn broadcast_settings_to(
        &self,
        nodes: &[NodeId],
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if cx.epoch > Epoch::default() {
            let settings = VersionedSettings {
                epoch: cx.epoch,
                settings: self.effective_settings(cx.settings),
            };
            cx.settings_broadcast.start(&settings, nodes, out);
        }
    }

    fn enter_state(&mut self, state: NodeState, out: &mut Outbox<'_>) {
        self.state = state;
        out.observe(Event::State(state));
    }
}
