//! The sampled keys, and how each one looks.

use std::ops::Range;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::{Token, token};
use ringlab_sim::internal::engine::protocol::pair_replicas;
use ringlab_sim::internal::lab::protocol::{KeySample, KeyState, SampledKey};

use super::scene::{Change, Scene};
use crate::charts::Colour;
use crate::format::key_names;

/// A sampled key. It is drawn on the ring at its token, and each of its copies in a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dot {
    /// A hash of the key, which identifies it from one sample to the next.
    pub id: u64,
    pub key: Vec<u8>,
    pub token: Token,
    pub from: NodeId,
    pub to: NodeId,
    pub replicas: Vec<NodeId>,
    pub state: KeyState,
}

/// One copy of a sampled key, and what the change does to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Replica {
    /// The index of its key.
    pub dot: usize,
    /// Its node before the change, unless the change makes it.
    pub from: Option<NodeId>,
    /// Its node after the change, unless the change deletes it.
    pub to: Option<NodeId>,
    /// Whether the change has yet to move, make or delete it.
    pub is_pending: bool,
    /// Whether it should be on a disk that does not have it.
    pub is_missing: bool,
    /// Whether `from` is dead, so that the copy comes from another replica.
    pub is_from_dead: bool,
}

impl Replica {
    /// Returns whether the change puts it on a node that did not have it.
    pub(crate) fn moves(&self) -> bool {
        self.to.is_some() && self.from != self.to
    }

    /// Returns whether its old node is still a member, but does not have it.
    fn is_missing_before(&self, key: &SampledKey, state: KeyState) -> bool {
        let rank = key.former.iter().position(|&node| Some(node) == self.from);
        !self.is_from_dead && rank.is_some_and(|rank| state.is_missing_before(rank))
    }

    /// Returns the node that has it now.
    pub(crate) const fn node(&self) -> Option<NodeId> {
        match self.is_pending {
            true if self.is_from_dead => None,
            true => self.from,
            false => self.to,
        }
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Dots {
    pub all: Vec<Dot>,
    /// The copies of those keys, in the same order.
    pub replicas: Vec<Replica>,
    /// The number of keys that they stand for, or `None` if there is no sample.
    pub total_keys: Option<u64>,
    /// Whether that number is an estimate.
    pub is_estimate: bool,
    /// The tokens of sampled keys that have no copy left.
    pub lost: Vec<Token>,
    /// The lost keys themselves, if they are few.
    pub lost_names: Vec<Vec<u8>>,
    /// The nodes that the change removed while they were down.
    dead: Vec<NodeId>,
    /// The owner of each remainder before and after the change, if the keys are placed by `hash mod n`.
    pub modulo: Option<[Vec<NodeId>; 2]>,
}

/// How a dot is painted. Dots are drawn in this order, so that later ones are on top.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Look {
    /// The place for a copy that is not there.
    Reserved,
    /// The place that a key has left.
    Vacated,
    /// A copy that is not on its node's disk.
    Missing,
    Faded,
    Plain,
    /// A key of the selected node, highlighted when there are too many nodes to colour keys by owner.
    Selected,
    /// A copy that a change has yet to move.
    Waiting,
    Moved,
    Flying,
    /// A key that lacks a quorum only for writes.
    ReadOnly,
    NoQuorum,
}

impl Look {
    /// Returns the value of the `data-look` attribute.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Reserved => "reserved",
            Self::Vacated => "vacated",
            Self::Missing => "missing",
            Self::Faded | Self::Plain | Self::Selected => "still",
            Self::Waiting => "waiting",
            Self::Moved => "moved",
            Self::ReadOnly => "read-only",
            Self::Flying => "flying",
            Self::NoQuorum => "no-quorum",
        }
    }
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

    /// Returns how to paint it if it lacks a quorum.
    pub(super) const fn alarm(&self) -> Option<(Look, Colour)> {
        if self.state.lacks_write_quorum && !self.state.lacks_read_quorum {
            Some((Look::ReadOnly, Colour::Warn))
        } else if self.state.lacks_quorum {
            Some((Look::NoQuorum, Colour::Bad))
        } else {
            None
        }
    }
}

impl Dots {
    /// Combines a sample with its keys' `states`. Keys without one are available and in place.
    pub(crate) fn new(sample: &KeySample, states: &[KeyState], change: Change) -> Self {
        let mut dots = Self {
            total_keys: Some(sample.total_keys),
            lost: sample.lost.clone(),
            lost_names: sample.lost_names.clone(),
            dead: sample.dead.clone(),
            modulo: sample.modulo.clone().filter(|_| change == Change::Modulo),
            ..Self::default()
        };
        for (index, key) in sample.keys.iter().enumerate() {
            match (change, &sample.modulo) {
                (Change::Modulo, Some(owners)) => {
                    dots.push(&by_modulo(key, owners), KeyState::default(), change)
                }
                _ => dots.push(key, states.get(index).copied().unwrap_or_default(), change),
            }
        }
        dots
    }

    /// Shows a change that is over, and only each key's primary in the columns.
    pub(crate) fn of_primaries(sample: &KeySample) -> Self {
        let mut dots = Self::new(sample, &[], Change::Shown);
        dots.replicas = dots.all.iter().enumerate().map(only_copy).collect();
        dots
    }

    /// Like [`new`](Self::new), but if it `shows_old_owners`, every copy stays on its old node while that
    /// serves it. A copy on a new node serves no reads until then, and replaces no old one.
    pub(crate) fn of_cluster(
        sample: &KeySample,
        states: &[KeyState],
        change: Change,
        shows_old_owners: bool,
    ) -> Self {
        if !shows_old_owners {
            return Self::new(sample, states, change);
        }
        let mut dots = Self::new(sample, states, Change::Shown);
        for dot in &mut dots.all {
            dot.state.is_pending |= dot.moves() && dot.state.is_on_former;
        }
        for replica in &mut dots.replicas {
            let (key, state) = (&sample.keys[replica.dot], dots.all[replica.dot].state);
            if replica.from != replica.to && state.is_on_former {
                replica.is_pending = true;
                replica.is_missing = replica.is_missing_before(key, state);
            }
        }
        dots
    }

    fn push(&mut self, key: &SampledKey, state: KeyState, change: Change) {
        let mut dot = Dot {
            id: token(&key.key).0,
            key: key.key.clone(),
            token: key.token,
            from: key.from,
            to: key.to,
            replicas: key.replicas.clone(),
            state,
        };
        if change == Change::Hidden {
            (dot.from, dot.to) = (dot.primary(), dot.primary());
        }
        if former(key).len().max(key.replicas.len()) <= 1 {
            self.replicas.push(Replica {
                is_from_dead: dot.moves() && self.dead.contains(&dot.from),
                ..only_copy((self.all.len(), &dot))
            });
            return self.all.push(dot);
        }
        for (rank, [from, to]) in pair_replicas(former(key), &key.replicas).enumerate() {
            let is_absent = to.is_none() || state.is_missing_at(rank);
            let is_from_dead = from != to && from.is_some_and(|node| self.dead.contains(&node));
            let is_pending = from != to && state.is_on_former && is_absent;
            let mut replica = Replica {
                dot: self.all.len(),
                from,
                to,
                is_pending,
                is_missing: is_absent,
                is_from_dead,
            };
            if is_pending {
                replica.is_missing = replica.is_missing_before(key, state);
            }
            // A copy that is still to be made keeps its place, so that it can be seen to arrive.
            if change == Change::Hidden && !(is_pending && replica.node().is_none()) {
                (replica.from, replica.to) = (replica.node(), replica.node());
                replica.is_from_dead = false;
            }
            self.replicas
                .extend(replica.from.or(replica.to).map(|_| replica));
        }
        self.all.push(dot);
    }

    /// Iterates over the stored keys, and then the lost ones that have names.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.all
            .iter()
            .map(|dot| &dot.key)
            .chain(&self.lost_names)
            .map(Vec::as_slice)
    }

    /// Returns a distinct name that `fits` for each of the [keys](Self::keys). O(keys²).
    pub(super) fn names(&self, fits: &dyn Fn(&str) -> bool) -> Vec<String> {
        key_names::distinct(&Vec::from_iter(self.keys()), fits)
    }

    pub(crate) fn count(&self, is_counted: impl Fn(&Replica) -> bool) -> u64 {
        self.replicas.iter().filter(|it| is_counted(it)).count() as u64
    }

    pub(crate) fn is_primary(&self, replica: &Replica) -> bool {
        replica.node() == Some(self.all[replica.dot].primary())
    }

    /// Returns the indices of all copies of the same key as the one at `index`.
    pub(super) fn siblings(&self, index: usize) -> Range<usize> {
        let (before, after) = self.replicas.split_at(index);
        let is_same = |other: &&Replica| other.dot == after[0].dot;
        index - before.iter().rev().take_while(is_same).count()
            ..index + after.iter().take_while(is_same).count()
    }

    /// Returns the copy that the one at `index` is made from when it arrives. That is itself if its old
    /// node hands it over. Otherwise every replica that `can_send` its copy does, and the key picks one.
    pub(crate) fn source(&self, index: usize, can_send: &dyn Fn(usize) -> bool) -> Option<usize> {
        let has_data = |it: &Replica| it.from.is_some() && !it.is_from_dead;
        let replica = &self.replicas[index];
        if replica.moves() && has_data(replica) {
            return Some(index);
        }
        let is_sender = |&other: &usize| {
            let sibling = &self.replicas[other];
            // A copy that has been deleted counts as missing too.
            let was_there = !sibling.is_missing || sibling.node().is_none();
            other != index && has_data(sibling) && was_there && can_send(other)
        };
        let senders = self.siblings(index).filter(is_sender);
        let choice = (self.all[replica.dot].id >> 16) as usize;
        senders.clone().nth(choice.checked_rem(senders.count())?)
    }

    /// Returns whether some dots stand out, so that the others should fade.
    pub(crate) fn has_subject(&self) -> bool {
        self.replicas
            .iter()
            .any(|it| it.moves() && it.node().is_some())
            || self.all.iter().any(|dot| dot.state.lacks_quorum)
    }
}

fn only_copy((index, dot): (usize, &Dot)) -> Replica {
    Replica {
        dot: index,
        from: Some(dot.from),
        to: Some(dot.to),
        is_pending: dot.state.is_pending,
        is_missing: dot.is_missing(),
        is_from_dead: false,
    }
}

fn former(key: &SampledKey) -> &[NodeId] {
    if key.former.is_empty() {
        &key.replicas
    } else {
        &key.former
    }
}

/// Places a key on the owner of its remainder, and its other copies on the next owners.
fn by_modulo(key: &SampledKey, [old, new]: &[Vec<NodeId>; 2]) -> SampledKey {
    let replicas = |owners: &[NodeId], copies: usize| {
        let first = (key.token.0 % owners.len() as u64) as usize;
        Vec::from_iter((0..copies.max(1)).map(|rank| owners[(first + rank) % owners.len()]))
    };
    let mut placed = key.clone();
    placed.former = replicas(old, former(key).len());
    placed.replicas = replicas(new, key.replicas.len());
    (placed.from, placed.to) = (placed.former[0], placed.replicas[0]);
    placed
}

/// Returns how to paint a copy at rest, in the colour of `node`.
pub(crate) fn look(
    scene: &Scene,
    replica: &Replica,
    node: NodeId,
    has_subject: bool,
) -> (Look, Colour) {
    if let Some((look, colour)) = scene.dots.all[replica.dot].alarm() {
        return (
            if replica.is_missing {
                Look::Missing
            } else {
                look
            },
            colour,
        );
    }
    let look = match scene.selected {
        _ if replica.is_missing => Look::Missing,
        Some(selected) if Some(selected) != replica.node() => Look::Faded,
        _ if replica.moves() && replica.is_pending => Look::Waiting,
        _ if replica.moves() => Look::Moved,
        Some(_) if scene.is_crowded() => Look::Selected,
        None if has_subject => Look::Faded,
        _ => Look::Plain,
    };
    (look, scene.colour(node))
}
