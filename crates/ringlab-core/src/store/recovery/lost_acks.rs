//! Keeps a write from reaching its quorum with an acknowledgement whose copy has been lost.
//!
//! A dot issuer acknowledges a write before any other replica has it. If it then loses its data and
//! resyncs while the copies are still on their way, it ends up without the write, although the
//! coordinator still counts it. So a replica that has served the resync declines such a copy.
//!
//! If any other replica loses its copy, its resync gets the write back from the issuer.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::{Actor, Dot, Siblings};
use crate::store::replica::Replica;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Recovery;
use super::fetch::INCOMPLETE;

/// How many generations, starting at that of a resync, count as later than the loss. That allows
/// for about 64 restarts. A generation from before the loss is either lower, or random.
const LATER_GENERATIONS: u64 = 1 << 16;

/// The latest resync that this run has served for each peer.
pub(super) type ServedResyncs = SortedMap<NodeId, ServedResync>;

#[derive(Clone, Debug)]
pub(super) struct ServedResync {
    generation: u64,
    tokens: RangeSet,
    last_fetch: Instant,
}

impl ServedResync {
    fn is_before_loss(&self, actor: Actor) -> bool {
        // A lower generation wraps around to a large difference. The actor of a hint has no
        // generation.
        let age = generation_of(actor.since).wrapping_sub(self.generation);
        !actor.is_hint() && age >= LATER_GENERATIONS
    }
}

impl Recovery {
    /// Records that `peer` has been sent the records in `tokens`, for its fetch request `number`.
    pub(super) fn record_served_fetch(
        &mut self,
        peer: NodeId,
        number: u64,
        tokens: RangeSet,
        now: Instant,
    ) {
        let generation = generation_of(number);
        let tokens = match self.served_resyncs.get(&peer) {
            Some(earlier) => earlier.tokens.union(&tokens),
            None => tokens,
        };
        let served = ServedResync {
            generation,
            tokens,
            last_fetch: now,
        };
        self.served_resyncs.insert(peer, served);
    }

    /// Returns whether `copy` may be of a write in flight that its issuer has lost: it has a version
    /// from before that node's resync, which the resync did not find here. The `coordinator` has not
    /// restarted since the write, so it still has what it issued itself.
    pub(crate) fn may_rest_on_lost_ack(
        &mut self,
        coordinator: NodeId,
        key: &Key,
        copy: &Siblings,
        request_deadline: Duration,
        replica: &mut Replica<impl Disk>,
        now: Instant,
    ) -> bool {
        if self.served_resyncs.is_empty() {
            return false;
        }
        // Such writes have timed out by then, also on a coordinator whose clock is slow.
        self.served_resyncs
            .retain(|_, served| now < served.last_fetch + 2 * request_deadline);
        let is_missed_by_resync = |dot: &Dot| {
            let served = self.served_resyncs.get(&dot.actor.node);
            served.is_some_and(|served| {
                served.is_before_loss(dot.actor) && served.tokens.contains(key.token())
            })
        };
        let dots = copy.versions().iter().map(|version| version.dot);
        let mut suspects = dots
            .filter(|dot| dot.actor.node != coordinator)
            .filter(is_missed_by_resync);
        // A version that is stored here is an old sibling, and not the write in flight.
        suspects.any(|dot| replica.get(key).is_none_or(|local| !local.knows(dot)))
    }
}

/// Extracts the generation from a fetch request's number or an [`Actor::since`], which both have it
/// in their upper half.
const fn generation_of(number: u64) -> u64 {
    (number & !INCOMPLETE) >> 32
}
