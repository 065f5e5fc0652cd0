//! What the picture of the cluster is drawn from, grouped by subject.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{ChangeReport, Inspection, UndoAction};
use ringlab_sim::internal::lab::protocol::{KeySample, KeyState, KeyWindow, Ownership, SampledKey};

use crate::engine::state::{EngineState, Section};
use crate::history::Change;
use crate::picture::scene::Scene;
use crate::picture::{Envelope, Node, NodeCards, Pin, Tally, UserKey};
use crate::request::Player;
use crate::state::{Focus, Panel, ViewState};
use crate::views::cluster::history::pending;
use crate::views::cluster::key_form::tally;
use crate::views::cluster::nodes::current::shows_old_owners;
use crate::views::cluster::{FrameProps, held};

/// The ring, its nodes and their keys.
#[derive(Clone, PartialEq)]
pub(super) struct Cluster {
    pub ring: Section<Ownership>,
    /// The members and the nodes that the last change removed, in id order.
    pub nodes: Rc<Vec<Node>>,
    pub sample: Section<KeySample>,
    pub key_states: Rc<Vec<KeyState>>,
    /// The keys in the range that the picture is zoomed to.
    pub keys: Option<KeyWindow>,
    /// The keys that the user has stored, the latest first.
    pub user_keys: Rc<Vec<UserKey>>,
    /// The requests for all keys, by the key set's counts.
    pub requests: u64,
    /// The most keys to draw by name.
    pub names_max: u64,
    pub is_sloppy: bool,
}

/// What the nodes' disks hold.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Disks {
    /// The key that `cards` are about.
    pub followed: Option<String>,
    pub cards: Rc<Vec<NodeCards>>,
    /// Whether the cards take the place of the columns.
    pub has_large_cards: bool,
    /// The number of hints that each node holds.
    pub hints: Vec<(NodeId, u64)>,
}

impl Disks {
    pub(super) fn clear(&mut self) {
        *self = Self {
            has_large_cards: self.has_large_cards,
            ..Self::default()
        };
    }
}

/// What the ring panel shows of the latest layout change, such as a node joining or leaving.
#[derive(Clone, PartialEq)]
pub(super) struct LastChange {
    /// When it began, if it moves copies between nodes.
    pub began: Option<Instant>,
    pub is_running: bool,
    /// Whether to keep every copy on its old node.
    pub shows_old_owners: bool,
    /// An earlier change to draw in place of the present.
    pub past: Option<Scene>,
}

impl LastChange {
    pub(super) fn new(state: &EngineState, past: Option<Scene>) -> Self {
        let moving = state.change.get().filter(|change| moves_copies(change));
        Self {
            began: moving.map(|change| change.began),
            is_running: state.transfer.is_some(),
            shows_old_owners: shows_old_owners(state),
            past,
        }
    }
}

fn moves_copies(change: &ChangeReport) -> bool {
    // A setting such as N can add copies, and move none.
    let is_of_nodes = !matches!(change.action, UndoAction::Set(..) | UndoAction::Configure);
    change.share_moved > 0.0 || (is_of_nodes && change.to_copy.keys > 0)
}

/// The request that is being played or held.
#[derive(Clone, PartialEq)]
pub(super) struct RequestInView {
    pub player: Option<Player>,
    /// The answers that the coordinator has counted.
    pub tally: Option<Tally>,
    /// The messages that are held.
    pub envelopes: Vec<Envelope>,
}

impl RequestInView {
    pub(super) fn new(frame: &FrameProps, player: Option<&Player>) -> Self {
        let FrameProps { state, view, .. } = frame;
        let tally = if shows_own_request(frame, player) {
            tally(state, view, player)
        } else {
            None
        };
        Self {
            player: player.cloned(),
            tally,
            envelopes: held::envelopes(&state.frame, view),
        }
    }

    pub(super) fn clear_messages(&mut self) {
        self.tally = None;
        self.envelopes.clear();
    }
}

/// Returns whether the picture shows a request of the user's. The Test tab plays an application's.
pub(super) fn shows_own_request(frame: &FrameProps, player: Option<&Player>) -> bool {
    let is_playing = player.is_some() && !frame.view.shows(Panel::Test);
    is_playing || held::is_shown(&frame.state.frame)
}

/// The selected node, range or key, and what the engine says about it.
#[derive(Clone, PartialEq)]
pub(super) struct Selection {
    pub focus: Focus,
    /// The key that the user is typing in the request form.
    pub typed: Option<Vec<u8>>,
    pub inspection: Section<Inspection>,
    /// The selected key, which the sample may lack.
    pub key: Option<(SampledKey, KeyState)>,
    /// The mark at the selected token.
    pub pin: Option<Pin>,
    /// What the last change did to the selected key, such as `moved from node4 to node5`.
    pub last_move: Option<String>,
}

impl Selection {
    pub(super) fn new(state: &EngineState, view: &ViewState) -> Self {
        Self {
            focus: view.focus,
            typed: view.typed.clone(),
            inspection: state.inspection.clone(),
            key: state.frame.inspected.clone(),
            pin: pin(state, view.focus),
            last_move: last_move(state, view.focus),
        }
    }
}

fn pin(state: &EngineState, focus: Focus) -> Option<Pin> {
    match (focus, state.inspection.get()?) {
        (Focus::Token(_), Inspection::Range { token, owners, .. }) => Some(Pin {
            token: *token,
            replicas: owners.clone(),
            former_points: Vec::new(),
            key: None,
        }),
        _ => None,
    }
}

/// Says what the last change did to the selected key, if it moved one copy of it.
fn last_move(state: &EngineState, focus: Focus) -> Option<String> {
    let Focus::Token(token) = focus else {
        return None;
    };
    let mut keys = state.sample.get()?.keys.iter().zip(&state.frame.key_states);
    // The key may have moved although its change is not over.
    let is_waiting = keys.any(|(key, state)| key.token == token && state.is_on_former);
    let pending = if is_waiting { pending(state) } else { None };
    Change::last_of_layout(state.entries())?.move_of(token, pending)
}
