//! Assigns dots to new versions, and never the same one twice.
//!
//! A dot is an actor and a counter. The counter only grows, and the actor changes whenever the disk may
//! lack dots that were assigned under the present one.

use smallvec::SmallVec;

use crate::store::model::settings::Merge;
use crate::store::model::version::{Actor, Dot, Siblings};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NewVersion, RequestId};

/// A wiped node picks a random generation between this value and twice this value. Ordinary
/// generations count up from 0 and stay far below it.
const FIRST_GENERATION_AFTER_WIPE: u64 = 1 << 30;
/// The bound on the random number of generations skipped when such a node loses data again.
const GENERATION_SKIP_MAX: u64 = 1 << 20;

/// The source of a replica's dots.
#[derive(Clone, Debug)]
pub(super) struct Issuer {
    /// The process generation. It advances on restart and after data loss.
    generation: u64,
    /// Its `since` is the [`actor_epoch`] of `generation`, and of a layout version plus `salt`.
    actor: Actor,
    salt: u64,
    /// The last dot counter assigned. It is shared by all actors and never reset, because hints
    /// keep their actors when the node's own actor changes.
    counter: u64,
    sibling_bytes_max: u64,
}

impl Issuer {
    pub(super) const fn new(actor: Actor, generation: u64) -> Self {
        Self {
            generation,
            actor,
            salt: 0,
            counter: 0,
            sibling_bytes_max: u64::MAX,
        }
    }

    pub(super) const fn actor(&self) -> Actor {
        self.actor
    }

    pub(super) const fn generation(&self) -> u64 {
        self.generation
    }

    /// Returns whether generations were ever skipped, in this run or an earlier one.
    pub(super) const fn has_skipped_generations(&self) -> bool {
        self.generation >= FIRST_GENERATION_AFTER_WIPE
    }

    /// Switches to the actor of layout `version`.
    pub(super) const fn renew_actor(&mut self, version: u64) {
        self.actor.since = actor_epoch(self.generation, version + self.salt);
    }

    /// Switches to an actor with 31 bits of `entropy` as its salt, and returns that salt.
    pub(super) const fn replace_salt(&mut self, entropy: u64) -> u64 {
        self.actor.since -= self.salt;
        self.salt = entropy % (1 << 31);
        self.actor.since += self.salt;
        self.salt
    }

    /// Starts the next generation, and returns it.
    pub(super) const fn next_generation(&mut self) -> u64 {
        self.start_generation(self.generation + 1)
    }

    /// Starts a random later generation, and returns it.
    pub(super) fn skip_generations(&mut self, out: &mut Outbox<'_>) -> u64 {
        let generation = if self.has_skipped_generations() {
            // Two restores of one copy start from the same generation, so this skip is random too.
            self.generation + 1 + out.random_below(GENERATION_SKIP_MAX)
        } else {
            FIRST_GENERATION_AFTER_WIPE + out.random_below(FIRST_GENERATION_AFTER_WIPE)
        };
        self.start_generation(generation)
    }

    /// Moves the actor along, so that peers can tell the dots that follow a loss from those before it.
    const fn start_generation(&mut self, generation: u64) -> u64 {
        self.generation = generation;
        // The lower half is the layout version plus the salt, which `renew_actor` adds again.
        self.renew_actor((self.actor.since & u32::MAX as u64) - self.salt);
        generation
    }

    /// Makes the counters of all later dots exceed `floor`.
    pub(super) fn advance_counter(&mut self, floor: u64) {
        self.counter = self.counter.max(floor);
    }

    pub(super) const fn limit_sibling_bytes(&mut self, limit: u64) {
        self.sibling_bytes_max = limit;
    }

    /// Assigns a dot to `write`, and adds it to `siblings`. Returns that dot and those of the versions that
    /// the writer has not read, or else the reply that refuses the request.
    pub(super) fn add_version(
        &mut self,
        request: RequestId,
        siblings: &mut Siblings,
        actor: Actor,
        write: &NewVersion,
    ) -> Result<(Dot, SmallVec<Dot, 2>), Message> {
        let mut context = write.context.clone();
        siblings.extend_to_renewals(&mut context);
        let mut unread: SmallVec<Dot, 2> = siblings.unread(&context).collect();
        let versions = unread.len() as u32 + 1;
        let limit = write.siblings_max;
        if write.merge == Merge::LastWriterWins && context.has_origins() {
            // A renewal is no later write than its origin, so it wins over nothing.
            unread.clear();
        } else if write.merge == Merge::LastWriterWins {
            // The write replaces everything that is here, so no limit on siblings can apply.
            context.join(&siblings.context());
        } else if versions > limit {
            return Err(Message::TooManySiblings {
                request,
                siblings: versions,
                limit,
            });
        } else if let Some(bytes) = self.oversized_siblings(siblings, &unread, write) {
            return Err(Message::SiblingsTooLarge {
                request,
                siblings: versions,
                bytes,
                limit: self.sibling_bytes_max,
            });
        }
        // A forged context, or one from before a wipe, can contain counters that were never
        // assigned. Skip past them so that the new dot does not appear to be superseded.
        let highest_seen = siblings.counter_of(actor);
        let highest_seen = highest_seen.max(write.context.counter_of(actor));
        // Under last-writer-wins the counters are timestamps, and so are in order already.
        let floor = match write.merge {
            Merge::LastWriterWins => 0,
            _ => siblings.counter_floor(&context, write.clock_pairs as usize),
        };
        self.counter = self.counter.max(highest_seen).max(floor) + 1;
        let dot = Dot {
            actor,
            counter: self.counter,
        };
        siblings.write_with(
            dot,
            context,
            write.value.clone(),
            write.clock_pairs as usize,
        );
        Ok((dot, unread))
    }

    /// Returns the total size of the values that `write` would leave, if it exceeds the limit. A
    /// write that adds no value, or leaves only its own, is always accepted.
    fn oversized_siblings(
        &self,
        existing: &Siblings,
        unread: &[Dot],
        write: &NewVersion,
    ) -> Option<u64> {
        let kept = existing
            .versions()
            .iter()
            .filter(|version| unread.contains(&version.dot));
        let kept: usize = kept
            .filter_map(|version| version.value.as_ref())
            .map(|value| value.bytes().len())
            .sum();
        let bytes = (kept + write.value.as_ref()?.bytes().len()) as u64;
        (kept > 0 && bytes > self.sibling_bytes_max).then_some(bytes)
    }
}

/// Packs a generation and a layout version into [`Actor::since`], ordered by generation first.
pub(crate) const fn actor_epoch(generation: u64, version: u64) -> u64 {
    generation << 32 | version
}
