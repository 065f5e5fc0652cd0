//! The sampled keys, and how each one looks.

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::{Token, token};
use ringlab_sim::lab::protocol::{KeySample, KeyState};

use super::scene::{Change, Scene};
use crate::charts::Colour;
use crate::ui::text;

/// A sampled key. It is drawn twice: on the ring at its token, and in its primary's column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dot {
    /// A hash of the key, which identifies it from one sample to the next.
    pub id: u64,
    pub key: Vec<u8>,
    pub token: Token,
    pub from: NodeId,
    pub to: NodeId,
    pub replicas: Vec<NodeId>,
    /// Its replicas before a change that is in progress, if they differ.
    pub former: Vec<NodeId>,
    pub state: KeyState,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Dots {
    pub all: Vec<Dot>,
    /// The number of keys that they stand for, or `None` if there is no sample.
    pub total_keys: Option<u64>,
    /// The tokens of sampled keys that have no copy left.
    pub lost: Vec<Token>,
}

/// How a dot is painted. Dots are drawn in this order, so that later ones are on top.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Look {
    /// The place for a copy that is not there.
    Reserved,
    /// The place that a key has left.
    Vacated,
    /// A key that is not on its primary's disk.
    Missing,
    Faded,
    Plain,
    /// A key of the selected node, highlighted when there are too many nodes to colour keys by owner.
    Selected,
    Moved,
    Flying,
    NoQuorum,
}

impl Dot {
    pub(crate) fn moves(&self) -> bool {
        self.from != self.to
    }

    /// Returns whether its primary has no copy of it.
    pub(crate) const fn is_missing(&self) -> bool {
        !self.state.is_pending && self.state.is_missing_at(0)
    }

    pub(crate) const fn primary(&self) -> NodeId {
        if self.state.is_pending {
            self.from
        } else {
            self.to
        }
    }

    /// Iterates over the places for its copies other than the primary: those after the change, then
    /// those that the change gives up. Each has its node, and whether a copy is there now.
    pub(crate) fn copies(&self) -> impl Iterator<Item = (NodeId, bool)> {
        let kept = self.replicas.get(1..).unwrap_or_default();
        let is_copy = |node| node != self.primary();
        let planned = (kept.iter().zip(1..))
            .map(move |(&node, rank)| (node, is_copy(node) && !self.state.is_missing_at(rank)));
        let former = self.former.iter().skip(1);
        let former = former.filter(|node| self.state.is_on_former && !kept.contains(node));
        planned.chain(former.map(move |&node| (node, is_copy(node))))
    }

    pub(crate) fn name(&self) -> String {
        text::key(&String::from_utf8_lossy(&self.key))
    }
}

impl Dots {
    /// Combines a sample with its keys' `states`. Keys without one are available and in place.
    pub(crate) fn new(sample: &KeySample, states: &[KeyState], change: Change) -> Self {
        let dots = sample.keys.iter().enumerate().map(|(index, key)| {
            let mut dot = Dot {
                id: token(&key.key).0,
                key: key.key.clone(),
                token: key.token,
                from: key.from,
                to: key.to,
                replicas: key.replicas.clone(),
                former: key.former.clone(),
                state: states.get(index).copied().unwrap_or_default(),
            };
            match (change, &sample.modulo) {
                (Change::Hidden, _) => (dot.from, dot.to) = (dot.primary(), dot.primary()),
                (Change::Modulo, Some(owners)) => {
                    [dot.from, dot.to] = owners
                        .each_ref()
                        .map(|owners| owners[(key.token.0 % owners.len() as u64) as usize]);
                    (dot.replicas, dot.state) = (vec![dot.to], KeyState::default());
                }
                (Change::Shown | Change::Modulo, _) => {}
            }
            dot
        });
        Self {
            all: dots.collect(),
            total_keys: Some(sample.total_keys),
            lost: sample.lost.clone(),
        }
    }

    pub(crate) fn count(&self, is_counted: impl Fn(&Dot) -> bool) -> u64 {
        self.all.iter().filter(|dot| is_counted(dot)).count() as u64
    }

    /// Returns whether some dots stand out, so that the others should fade.
    pub(crate) fn has_subject(&self) -> bool {
        self.all
            .iter()
            .any(|dot| dot.moves() || dot.state.lacks_quorum)
    }
}

/// Returns how to paint a dot at rest that belongs to `node`.
pub(crate) fn look(scene: &Scene, dot: &Dot, node: NodeId, has_subject: bool) -> (Look, Colour) {
    let look = match scene.selected {
        _ if dot.state.lacks_quorum && dot.is_missing() => return (Look::Missing, Colour::Bad),
        _ if dot.state.lacks_quorum => return (Look::NoQuorum, Colour::Bad),
        _ if dot.is_missing() => Look::Missing,
        Some(selected) if selected != dot.primary() => Look::Faded,
        _ if dot.moves() => Look::Moved,
        Some(_) if scene.is_crowded() => Look::Selected,
        None if has_subject => Look::Faded,
        _ => Look::Plain,
    };
    (look, scene.colour(node))
}
