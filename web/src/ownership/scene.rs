//! What the picture shows, apart from its size.

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab_sim::engine::protocol::KeyLoad;
use ringlab_sim::lab::protocol::{KeyWindow, Ownership};

use super::window::Window;
use crate::charts::band::{COLOURS_MAX, Detail};
use crate::charts::{Colour, Span, position, spans_from_points};
use crate::ui::numbers::percent;
use crate::ui::palette::ColourScheme;
use crate::ui::text::plural;

/// A member of the cluster. It leaves out the counters that traffic changes, to avoid redraws.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Node {
    pub id: NodeId,
    pub name: String,
    /// A word such as `crashed` or `joining`, unless the node is simply up.
    pub status: Option<&'static str>,
    pub is_down: bool,
    /// The fraction of the ring that it owns as primary.
    pub share: f64,
    /// The keys that it owns as primary.
    pub keys: u64,
    pub keys_before: Option<u64>,
    pub fair_keys: f64,
}

impl Node {
    pub(super) fn title(&self) -> String {
        self.status.map_or_else(
            || self.name.clone(),
            |status| format!("{} ({status})", self.name),
        )
    }

    pub(super) fn load(&self) -> String {
        format!(
            "{}, {} of the ring",
            plural(self.keys, "key", "keys"),
            percent(self.share)
        )
    }

    /// Returns the number that identifies the node in a [`Span`].
    pub(super) const fn owner(&self) -> usize {
        self.id.0 as usize
    }
}

/// A marked token and the nodes that store it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Pin {
    pub token: Token,
    pub replicas: Vec<NodeId>,
}

/// The ring's ranges. A span's owner is a node id.
#[derive(Debug, Default)]
pub(super) struct Ranges {
    pub all: Vec<Span>,
    pub changed: Vec<Span>,
    pub virtual_nodes: u64,
}

impl Ranges {
    pub(super) fn new(ring: &Ownership) -> Self {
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
        changed.sort_by(|one, other| one.start.total_cmp(&other.start));
        let points = ring
            .points
            .iter()
            .map(|&(token, node)| (position(token), node.0 as usize));
        Self {
            all: spans_from_points(points),
            changed,
            virtual_nodes: ring.points.len() as u64,
        }
    }
}

/// Compares by identity, since there can be a million spans.
impl PartialEq for Ranges {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Scene {
    pub ranges: Rc<Ranges>,
    pub nodes: Rc<Vec<Node>>,
    pub window: Window,
    pub selected: Option<NodeId>,
    pub shows_change: bool,
    pub transfers: Vec<(NodeId, NodeId)>,
    pub keys: Option<KeyWindow>,
    pub pin: Option<Pin>,
    pub scheme: ColourScheme,
}

impl Scene {
    pub(super) fn index_of(&self, id: NodeId) -> Option<usize> {
        self.nodes.binary_search_by_key(&id, |node| node.id).ok()
    }

    pub(super) fn node(&self, id: NodeId) -> Option<&Node> {
        self.nodes.get(self.index_of(id)?)
    }

    pub(super) fn owner_of(&self, span: &Span) -> Option<&Node> {
        self.node(NodeId(span.owner as u32))
    }

    pub(super) fn owner_at(&self, token: Token) -> Option<&Node> {
        let spans = &self.ranges.all;
        self.owner_of(spans.get(spans.partition_point(|span| span.end < position(token)))?)
    }

    pub(super) fn key_count(&self) -> u64 {
        self.nodes.iter().map(|node| node.keys).sum()
    }

    /// Returns whether there are too many nodes to tell apart by colour.
    pub(super) fn is_crowded(&self) -> bool {
        self.nodes.len() > COLOURS_MAX
    }

    pub(super) fn fullest(&self) -> Option<&Node> {
        self.nodes.iter().max_by_key(|node| node.keys)
    }

    /// Returns the keys in view, most requested first, once they are few enough to be all known.
    pub(super) fn named_keys(&self) -> Option<&[KeyLoad]> {
        let window = self.keys.as_ref()?;
        (window.total_keys <= window.keys.len() as u64).then_some(&window.keys)
    }

    pub(super) fn colour(&self, id: NodeId, detail: Detail) -> Colour {
        let is_plain = self.is_crowded() && detail != Detail::Solid;
        match self.node(id) {
            Some(node) if node.is_down && is_plain => Colour::Bad,
            _ if is_plain => Colour::Accent,
            Some(node) if node.is_down => Colour::Muted,
            _ => Colour::Node(id),
        }
    }

    /// Chooses which of the `visible` ranges to highlight, and says what they are.
    pub(super) fn highlight(
        &self,
        visible: &[Span],
        detail: Detail,
    ) -> Option<(Vec<Span>, String)> {
        let owned_by = |owners: &[usize]| {
            visible
                .iter()
                .filter(|span| owners.binary_search(&span.owner).is_ok())
                .copied()
                .collect()
        };
        if let Some(node) = self.selected.and_then(|id| self.node(id)) {
            return Some((
                owned_by(&[node.owner()]),
                format!("the ranges of {}", node.name),
            ));
        }
        if self.shows_change && !self.ranges.changed.is_empty() {
            return Some((
                self.window.clip(&self.ranges.changed).into(),
                "the ranges that changed owner".to_owned(),
            ));
        }
        if detail != Detail::Highlights {
            return None;
        }
        let down: Vec<_> = self
            .nodes
            .iter()
            .filter(|node| node.is_down)
            .map(Node::owner)
            .collect();
        if !down.is_empty() {
            return Some((
                owned_by(&down),
                "the ranges whose primary is down".to_owned(),
            ));
        }
        let fullest = self.fullest()?;
        Some((
            owned_by(&[fullest.owner()]),
            format!("the ranges of {}, the fullest", fullest.name),
        ))
    }
}
