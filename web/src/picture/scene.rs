//! What the picture shows, apart from its size.

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_sim::internal::engine::protocol::{KeyLoad, NAMED_KEYS_MAX};
use ringlab_sim::internal::lab::protocol::Ownership;

use super::dots::Dots;
use super::window::Window;
use crate::charts::Colour;
use crate::format::numbers::{count, percent};
use crate::format::text::{self, plural};
use crate::spans::{Span, position, spans_from_points};

/// With more nodes than this, a column has too few dots to show its height.
pub(crate) const COLUMNS_MAX: usize = 24;
/// The most virtual nodes that are each marked on the rim.
const MARKERS_MAX: usize = 40;

/// A column of the picture. It leaves out the counters that traffic changes, to avoid redraws.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Node {
    pub id: NodeId,
    pub name: String,
    /// The few characters on its badge.
    pub tag: String,
    /// A word such as `crashed` or `joining`, unless the node is simply up.
    pub status: Option<&'static str>,
    pub presence: Presence,
    /// The fraction of all copies that it holds now.
    pub share: f64,
    /// The fraction that its weight calls for.
    pub fair: f64,
    /// The fraction that its part of the ring would give it, if the keys are too few to show that.
    pub ring_share: Option<f64>,
    pub keys: Keys,
    /// Its zone, if zones are to be drawn.
    pub zone: Option<String>,
}

/// The copies on a node, for a picture that [shows counts](Scene::shows_counts).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Keys {
    pub count: u64,
    /// What the last change added to the count.
    pub gained: i64,
    /// The keys whose primary it is, if that is known.
    pub primaries: Option<u64>,
    /// Whether that change added or removed the node.
    pub has_come_or_gone: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    Up,
    Down,
    /// Running, on the far side of a partition.
    Partitioned,
    /// Removed by the last change, and drawn to show where its keys came from.
    Removed,
}

impl Node {
    pub(crate) fn title(&self) -> String {
        self.status.map_or_else(
            || self.name.clone(),
            |status| format!("{} ({status})", self.name),
        )
    }

    pub(crate) const fn is_unreachable(&self) -> bool {
        matches!(self.presence, Presence::Down | Presence::Partitioned)
    }

    /// Returns the number that identifies the node in a [`Span`].
    pub(crate) const fn owner(&self) -> usize {
        self.id.0 as usize
    }
}

/// A marked token and the nodes that store it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Pin {
    pub token: Token,
    pub replicas: Vec<NodeId>,
    /// Where the walk meets each replica, if they are those from before the change that the ring shows.
    pub former_points: Vec<Token>,
    /// The key that hashes to it, if the user named one.
    pub key: Option<String>,
}

/// A key that the user has stored.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct UserKey {
    pub name: String,
    pub token: Token,
}

/// The number of keys in view, and the most requested of them.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct KeysInView {
    pub total_keys: u64,
    pub keys: Vec<KeyLoad>,
}

/// The ring's ranges. A span's owner is a node id.
#[derive(Debug, Default)]
pub(crate) struct Ranges {
    pub all: Vec<Span>,
    pub changed: Vec<Span>,
    /// The positions of the virtual nodes that the last change removed.
    pub removed: Vec<(f64, NodeId)>,
}

impl Ranges {
    pub(crate) fn new(ring: &Ownership) -> Self {
        let mut changed = Vec::new();
        for (range, _, to) in &ring.changed {
            let span = Span {
                start: position(range.after),
                end: position(range.to),
                owner: to.0 as usize,
            };
            if range.after < range.to {
                changed.push(span);
            } else {
                changed.extend([Span { end: 1.0, ..span }, Span { start: 0.0, ..span }]);
            }
        }
        sorted::sort_by(&mut changed, |one, other| one.start.total_cmp(&other.start));
        let points = ring
            .points
            .iter()
            .map(|&(token, node)| (position(token), node.0 as usize));
        let is_point = |token| {
            ring.points
                .binary_search_by_key(&token, |point| point.0)
                .is_ok()
        };
        let removed = ring.changed.iter().filter(|moved| !is_point(moved.0.to));
        Self {
            all: spans_from_points(points),
            changed,
            removed: removed
                .map(|&(range, from, _)| (position(range.to), from))
                .collect(),
        }
    }

    /// Iterates clockwise over the virtual nodes, once round from `start`. A position that comes
    /// after the top of the ring is greater than 1.
    pub(crate) fn points_from(&self, start: f64) -> impl Iterator<Item = (f64, NodeId)> {
        // The last span ends at the top of the ring, where there is no point.
        let points = &self.all[..self.all.len().saturating_sub(1)];
        let (before, after) = points.split_at(points.partition_point(|span| span.end < start));
        let turn = |turns: f64| move |span: &Span| (span.end + turns, NodeId(span.owner as u32));
        let wrapped = before.iter().map(turn(1.0));
        after.iter().map(turn(0.0)).chain(wrapped)
    }
}

/// Compares by identity, since there can be a million spans.
impl PartialEq for Ranges {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

/// What the picture says about the last change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Change {
    #[default]
    Hidden,
    Shown,
    /// The same change, had the keys been placed by `hash mod n`.
    Modulo,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Scene {
    pub ranges: Rc<Ranges>,
    /// In id order.
    pub nodes: Rc<Vec<Node>>,
    pub dots: Rc<Dots>,
    pub window: Window,
    pub selected: Option<NodeId>,
    pub change: Change,
    /// How often the user has asked to see the change again.
    pub replays: u32,
    pub keys: Option<KeysInView>,
    pub pin: Option<Pin>,
    pub reduced_motion: bool,
    /// Whether positions are Ringlab's tokens, so that each range ends at a virtual node.
    pub has_tokens: bool,
    /// Whether other nodes stand in for replicas that cannot be reached.
    pub is_sloppy: bool,
    /// Whether a control covers the top right corner.
    pub has_corner_control: bool,
    /// Whether to write the number of keys above each column.
    pub shows_counts: bool,
    /// Whether to draw the user, the client and the coordinator.
    pub has_actors: bool,
    /// Whether large cards take the place of the columns, so that no copies are drawn as dots or names.
    pub has_large_cards: bool,
    /// The key that the cards are about.
    pub followed: Option<String>,
    /// The latest first.
    pub user_keys: Rc<Vec<UserKey>>,
    /// The most keys to draw by name, if that is more than [`NAMED_KEYS_MAX`].
    pub names_max: u64,
    /// The fewest dots that a column has room for. Pictures that agree on it have one scale.
    pub capacity: usize,
}

impl Scene {
    /// Returns whether the placement has ranges to draw a rim for.
    pub(crate) fn has_ring(&self) -> bool {
        self.change != Change::Modulo && !self.ranges.all.is_empty()
    }

    /// Returns whether the columns have more than each key's primary.
    pub(crate) fn has_copies(&self) -> bool {
        !self.has_large_cards && self.has_replicas()
    }

    /// Returns whether keys have several copies.
    pub(crate) fn has_replicas(&self) -> bool {
        self.dots.replicas.len() > self.dots.all.len()
    }

    /// Returns whether each column shows its node's share of the ring behind its keys.
    pub(crate) fn has_ring_shares(&self) -> bool {
        self.has_ring()
            && !self.has_large_cards
            && !self.is_crowded()
            && !self.dots.all.is_empty()
            && self.nodes.iter().any(|node| node.ring_share.is_some())
    }

    /// Returns whether the keys are drawn by name. That takes few keys, and columns to put them in.
    pub(crate) fn has_names(&self) -> bool {
        let keys = self.dots.all.len() as u64;
        keys <= NAMED_KEYS_MAX.max(self.names_max)
            && self.dots.keys().next().is_some()
            && self.dots.total_keys.is_some_and(|total| total <= keys)
            && !self.has_large_cards
    }

    /// Writes a key for a sentence. If it is long and one of few, the name keeps what tells it from the others.
    pub(crate) fn name_of(&self, key: &[u8]) -> String {
        let name = text::key(&String::from_utf8_lossy(key));
        match self.dots.keys().position(|other| other == key) {
            Some(index) if self.has_names() && name.as_bytes() != key => {
                self.dots.names(&|_| true).swap_remove(index)
            }
            _ => name,
        }
    }

    /// Describes what a node holds.
    pub(crate) fn load_of(&self, node: &Node) -> String {
        let whole = if self.has_copies() {
            "all copies"
        } else {
            "the keys"
        };
        let share = format!("{} of {whole}", percent(node.share));
        let ring_share = node.ring_share.filter(|_| self.has_ring_shares());
        let ring_share = ring_share.map(|share| format!(", with {} of the ring", percent(share)));
        let ring_share = ring_share.unwrap_or_default();
        match node.keys.primaries.filter(|_| self.has_copies()) {
            _ if !self.shows_counts => share,
            Some(primaries) => format!(
                "{share} ({}){ring_share}, and is the primary of {}",
                count(node.keys.count),
                plural(primaries, "key", "keys")
            ),
            None => format!("{share} ({}){ring_share}", count(node.keys.count)),
        }
    }

    pub(crate) fn index_of(&self, id: NodeId) -> Option<usize> {
        self.nodes.binary_search_by_key(&id, |node| node.id).ok()
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&Node> {
        self.nodes.get(self.index_of(id)?)
    }

    pub(crate) fn owner_of(&self, span: &Span) -> Option<&Node> {
        self.node(NodeId(span.owner as u32))
    }

    pub(crate) fn owner_at(&self, token: Token) -> Option<&Node> {
        let spans = &self.ranges.all;
        self.owner_of(spans.get(spans.partition_point(|span| span.end < position(token)))?)
    }

    pub(crate) fn count(&self, presence: Presence) -> u64 {
        let nodes = self.nodes.iter().filter(|node| node.presence == presence);
        nodes.count() as u64
    }

    pub(crate) fn members(&self) -> u64 {
        self.nodes.len() as u64 - self.count(Presence::Removed)
    }

    /// Returns whether nodes are drawn as bars in one colour, instead of as columns of dots.
    pub(crate) fn is_crowded(&self) -> bool {
        self.nodes.len() > COLUMNS_MAX
    }

    /// Returns whether the virtual nodes are few enough to mark each one on the rim.
    pub(crate) fn has_markers(&self) -> bool {
        let is_ring = self.has_tokens && self.change != Change::Modulo && self.window.is_whole();
        is_ring && !self.is_crowded() && self.ranges.all.len() <= MARKERS_MAX + 1
    }

    /// Returns a node's share of the keys under the placement that is shown.
    pub(crate) fn share_of(&self, node: &Node) -> f64 {
        match self.change {
            Change::Modulo => node.fair,
            Change::Hidden | Change::Shown => node.share,
        }
    }

    /// Returns whether a node is selected, has a status, or came or went in the last change.
    pub(crate) fn is_notable(&self, node: &Node) -> bool {
        node.status.is_some() || node.keys.has_come_or_gone || self.selected == Some(node.id)
    }

    /// Returns the one node to single out among many.
    pub(crate) fn subject(&self) -> Option<&Node> {
        let mut newest_first = self.nodes.iter().rev();
        let selected = self.selected.and_then(|id| self.node(id));
        selected.or_else(|| newest_first.find(|node| self.is_notable(node)))
    }

    /// Returns the node with the most keys for its weight.
    pub(crate) fn fullest(&self) -> Option<&Node> {
        let load = |node: &Node| node.share / node.fair;
        let members = self.nodes.iter().filter(|node| node.fair > 0.0);
        members.max_by(|one, other| load(one).total_cmp(&load(other)))
    }

    /// Returns the keys in view, most requested first, once they are few enough to be all known.
    pub(crate) fn named_keys(&self) -> Option<&[KeyLoad]> {
        let window = self.keys.as_ref()?;
        (window.total_keys <= window.keys.len() as u64).then_some(&window.keys)
    }

    /// Returns the colour of a node's ranges.
    pub(crate) fn range_colour(&self, id: NodeId) -> Colour {
        match self.node(id) {
            Some(node) if node.is_unreachable() => Colour::Muted,
            _ => Colour::Node(id),
        }
    }

    /// Returns the colour of a node's keys.
    pub(crate) fn colour(&self, id: NodeId) -> Colour {
        match self.node(id) {
            Some(node) if node.is_unreachable() => Colour::Muted,
            _ if self.is_crowded() && self.named_keys().is_none() => Colour::Accent,
            _ => Colour::Node(id),
        }
    }

    /// Chooses which of the `visible` ranges to highlight.
    pub(crate) fn highlight(&self, visible: &[Span]) -> Option<Vec<Span>> {
        let owned_by = |is_wanted: &dyn Fn(&Node) -> bool| {
            let wanted = self.nodes.iter().filter(|node| is_wanted(node));
            let owners: Vec<_> = wanted.map(Node::owner).collect();
            let owned = |span: &&Span| owners.binary_search(&span.owner).is_ok();
            visible.iter().filter(owned).copied().collect()
        };
        if self.change == Change::Modulo {
            None
        } else if let Some(selected) = self.selected {
            Some(owned_by(&|node| node.id == selected))
        } else if self.change == Change::Shown && !self.ranges.changed.is_empty() {
            Some(self.window.clip(&self.ranges.changed).into())
        } else if self.is_crowded() && self.named_keys().is_none() {
            self.nodes
                .iter()
                .any(Node::is_unreachable)
                .then(|| owned_by(&Node::is_unreachable))
        } else {
            None
        }
    }
}

/// Leaves out the removed nodes that no dot comes from.
pub(crate) fn drawn_nodes(nodes: &[Node], dots: &Dots) -> Rc<Vec<Node>> {
    let is_drawn = |node: &&Node| {
        node.presence != Presence::Removed
            || dots.replicas.iter().any(|it| it.from == Some(node.id))
    };
    Rc::new(nodes.iter().filter(is_drawn).cloned().collect())
}
