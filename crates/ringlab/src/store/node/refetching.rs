//! A node's part in mending what its disk lost, some of it or all: it fetches what other replicas
//! have of these tokens, and answers for them again when each of them has told. It knows not what
//! was lost.

use std::collections::VecDeque;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::anti_entropy;
use crate::store::protocol::layout::{Layout, Placement, Stage, Step};
use crate::store::protocol::message::{Comparison, Message, NodeState, TimerId};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::REFETCH_PATIENCE;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::opening::{may_hold, owned};
use super::{Node, held_ranges};

/// What is yet to be fetched.
#[derive(Clone, Debug, Default)]
pub(super) struct Refetch {
    /// What it is for: in which stage, in which life. When either changes, all is fetched anew: with each
    /// damage that is found a life begins.
    of: Option<(Stage, u64)>,
    /// Who has what of it; the first was asked.
    left: VecDeque<Source>,
    /// The last question; none of an earlier life has its number.
    number: u64,
}

#[derive(Clone, Debug)]
struct Source {
    node: NodeId,
    /// What it has not told yet.
    tokens: RangeSet,
    /// The question that it has not answered, if there is one: that is asked again as it was.
    asked: Option<u64>,
}

impl<D: Disk> Node<D> {
    /// It is in this placement and knows nothing of it: its disk was wiped. It lives again, as one
    /// that has lost all it owned.
    pub(super) fn begin_anew(&mut self, placement: &Placement, out: &mut Outbox<'_>) {
        let why = "the disk is empty: all that it had is gone";
        self.lose_all(placement, why, out);
    }

    /// It is in this placement, which came about with its consent, and it does not know how: its disk
    /// has forgotten what it had said that it stored, and who knows what else. It lives again, as one
    /// that has lost all it owned; whatever it still has comes beside what others have.
    pub(super) fn has_forgotten(&mut self, placement: &Placement, out: &mut Outbox<'_>) {
        self.lead_no_more(out);
        (self.transfer, self.step) = (None, None);
        self.received = RangeSet::default();
        let why = "the disk has forgotten a layout: all that it had is in doubt";
        self.lose_all(placement, why, out);
    }

    /// This was copied to it in a change that is over. What it does not hold of it, its disk has
    /// forgotten, though it had said that it was stored. Told by the rows that it holds: so only with
    /// a population, and not of what an opening in the middle of the change takes for held.
    pub(super) fn miss_copies(&mut self, copied: &RangeSet, out: &mut Outbox<'_>) {
        if self.storage().keyspace().is_none() {
            return;
        }
        let missing = copied.difference(self.storage().held());
        self.copy_again(&missing, out);
    }

    /// It has forgotten what was copied to it of these tokens: it holds their rows again, and fetches the
    /// rest.
    pub(super) fn copy_again(&mut self, copied: &RangeSet, out: &mut Outbox<'_>) {
        if !copied.is_empty() {
            self.holds(copied);
            self.replica.has_forgotten_copies(copied, out);
        }
    }

    fn lose_all(&mut self, placement: &Placement, why: &str, out: &mut Outbox<'_>) {
        let owned = owned(self.id, placement);
        self.replica.begin_anew(&owned, why, out);
        // Where damage keeps it from that, it does so once it is whole.
        self.holds(&owned);
        // A disk that forgot who the node was may still have cells, and not that they were deleted. What
        // goes with them of a change that is yet to be heard of is copied again.
        self.forgotten = self.forgotten.max(self.strays_of);
        self.keep_only(&owned);
        self.enter(NodeState::Live, out);
    }

    /// Holds the rows of the loaded population that have these tokens; whether it could.
    fn holds(&mut self, tokens: &RangeSet) -> bool {
        self.storage().keyspace().cloned().is_none_or(|keyspace| {
            let held = self.replica.storage_mut().try_hold(&keyspace, tokens);
            self.replica.noted(held).is_some()
        })
    }

    /// What it took and never came to own goes, once the change is over by which it was to; and so does
    /// what damage brought back, which may have taken that it was let go. What could not go now does
    /// with the next change.
    pub(super) fn let_go_of_strays(&mut self) {
        let Some(layout) = &self.layout else {
            return;
        };
        let Stage { version, step } = layout.stage();
        let is_damaged = !self.replica.damaged().is_empty();
        let strays_of = self.strays_of.max(is_damaged.then_some(version));
        let is_over = |of| of < version || (of == version && step == Step::Released);
        let could = strays_of.is_some_and(is_over) && {
            let held = may_hold(self.id, layout);
            self.keep_only(&held)
        };
        self.strays_of = strays_of.filter(|_| !could);
    }

    /// Lets go of all cells that are not in `held`; whether it could.
    fn keep_only(&mut self, held: &RangeSet) -> bool {
        self.replica.fell_trees();
        let foreign = held.complement();
        let released = self.replica.storage_mut().try_release(&foreign);
        self.replica.noted(released).is_some()
    }

    pub(super) fn refetch_soon(&self, out: &mut Outbox<'_>) {
        out.set_timer_patiently(TimerId::Refetch, REFETCH_PATIENCE);
    }

    /// It is time to ask, or to ask again.
    pub(super) fn refetch_due(&mut self, out: &mut Outbox<'_>) {
        self.replica.look_for_room(out);
        let damaged = self.replica.damaged();
        let Some(layout) = &self.layout else {
            return;
        };
        if damaged.is_empty() || self.state == NodeState::Removed {
            return;
        }
        let of = Some((layout.stage(), self.replica.life()));
        let is_there = |source: &Source| !layout.has_lost(source.node);
        self.refetch.left.retain(is_there);
        if self.refetch.of == of {
            // Who was asked may be down for long: the next one is asked meanwhile.
            let first = self.refetch.left.pop_front();
            self.refetch.left.extend(first);
        } else {
            let mut owners = owners(layout);
            let own = owners.remove(&self.id).unwrap_or_default();
            let own = own.intersection(damaged);
            let others = owners
                .into_iter()
                .filter(|(node, _)| !layout.has_lost(*node));
            let shared = others.map(|(node, tokens)| Source {
                node,
                tokens: tokens.intersection(&own),
                asked: None,
            });
            let some = shared.filter(|source| !source.tokens.is_empty());
            self.refetch.left = some.collect();
            self.refetch.of = of;
        }
        self.refetch_next(out);
    }

    pub(super) fn fetch_asked(
        &mut self,
        from: NodeId,
        (number, tokens): (u64, &RangeSet),
        out: &mut Outbox<'_>,
    ) {
        // Whoever cannot read what it has says nothing, and is asked again. One that lost some of
        // it, too, tells the rest: what both lost, others have, who are asked as well.
        if self.layout.is_none() || !self.replica.can_read() {
            return;
        }
        let told = anti_entropy::all_of(self.replica.storage(), tokens);
        if let Some((cells, until)) = self.replica.noted(told) {
            let fetched = Comparison::Fetched {
                number,
                cells,
                until,
            };
            out.send(from, Message::AntiEntropy(fetched));
        }
    }

    pub(super) fn fetched(&mut self, from: NodeId, answer: Comparison, out: &mut Outbox<'_>) {
        let Comparison::Fetched {
            number,
            cells,
            until,
        } = answer
        else {
            return;
        };
        let mut left = self.refetch.left.iter_mut();
        let asked = left.find(|source| (source.node, source.asked) == (from, Some(number)));
        let asked = asked.filter(|_| self.state != NodeState::Removed);
        let Some(source) = asked else {
            return;
        };
        source.asked = None;
        source.tokens = until.map_or_else(RangeSet::default, |until| {
            source.tokens.difference(&anti_entropy::up_to(until))
        });
        self.refetch.left.retain(|source| !source.tokens.is_empty());
        if !self.replica.repair(cells, None, out) {
            // What cannot be written is asked for again.
            self.refetch.of = None;
            return self.refetch_soon(out);
        }
        self.refetch_next(out);
    }

    fn refetch_next(&mut self, out: &mut Outbox<'_>) {
        let Some(layout) = &self.layout else {
            return;
        };
        let life = self.replica.life();
        let of = Some((layout.stage(), life));
        let Some(source) = self.refetch.left.front_mut() else {
            if self.refetch.of != of {
                // More was found damaged meanwhile, or other nodes have it now.
                return self.refetch_due(out);
            }
            let owned = owned(self.id, layout.settled_in().1);
            if !self.holds(&owned) {
                // More is damaged.
                return self.refetch_soon(out);
            }
            self.refetch = Refetch {
                number: self.refetch.number,
                ..Refetch::default()
            };
            self.let_go_of_strays();
            self.replica.is_whole(out);
            return self.send_on(out);
        };
        let number = source.asked.unwrap_or_else(|| {
            self.refetch.number = (self.refetch.number + 1).max(life << 32);
            self.refetch.number
        });
        source.asked = Some(number);
        let fetch = Comparison::Fetch {
            number,
            tokens: source.tokens.clone(),
        };
        out.send(source.node, Message::AntiEntropy(fetch));
        self.refetch_soon(out);
    }
}

/// Who has what. In the middle of a change both who owns it before and who does after: what was copied to
/// a new owner and damaged there, the old ones have.
fn owners(layout: &Layout) -> SortedMap<NodeId, RangeSet> {
    let held = |placement: &Placement| held_ranges(&placement.ring, placement.sizes.replication);
    let mut owners = held(layout.settled_in().1);
    for (node, tokens) in layout.change().into_iter().flat_map(|it| held(&it.after)) {
        let before = owners.entry(node).or_default();
        *before = before.union(&tokens);
    }
    owners
}
