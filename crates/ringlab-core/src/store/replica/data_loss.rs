//! Journals the ranges in which a replica has lost records, and the end of their resync.
//!
//! Each loss also starts a new generation, because peers may know dots that the disk has forgotten.

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, Record, TimerId};
use crate::store::replica::journal::Entry;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::{Damage, Replica, WORK_INTERVAL};

/// Shares of the ring are reported in parts per million.
const MILLION: u128 = 1_000_000;

impl<D: Disk> Replica<D> {
    pub(crate) const fn damage(&self) -> &Damage {
        &self.damage
    }

    /// Schedules a resync of all `owned` ranges after the disk was wiped or lost synced writes.
    pub(crate) fn reset_after_data_loss(
        &mut self,
        owned: &RangeSet,
        reason: &str,
        out: &mut Outbox<'_>,
    ) {
        // Peers may know dots of this node that its disk has forgotten.
        self.skip_generations(out);
        self.damage.add(owned);
        self.add_to_journal(&Entry::Corrupt(owned.clone()));
        out.observe(Event::DataLost {
            cause: reason.into(),
            millionths: millionths(owned),
        });
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Records that the disk may be an older copy, whose journal cannot be trusted until the resync.
    pub(crate) fn mark_restored(&mut self, out: &mut Outbox<'_>) {
        self.damage.mark_restored();
        self.skip_generations(out);
    }

    /// Marks every range for resync, before the node starts.
    pub(crate) fn distrust_all_ranges(&mut self, out: &mut Outbox<'_>) {
        self.damage.add(&RangeSet::default().complement());
        self.write_journal(&Entry::Corrupt(self.damage.ranges().clone()), out);
    }

    /// Resyncs every range of a running node, whose disk has turned out to be an older copy.
    pub(crate) fn restart_as_restored(&mut self, reason: &str, out: &mut Outbox<'_>) {
        self.mark_restored(out);
        self.mark_corrupt(&RangeSet::default().complement(), reason.into(), out);
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Returns whether the disk was ever wiped or restored, in this run or an earlier one.
    pub(crate) const fn was_ever_reset(&self) -> bool {
        self.issuer.has_skipped_generations()
    }

    /// Picks a random generation because the previous one is unknown. Reusing it would repeat dots,
    /// hint IDs and settings epochs.
    fn skip_generations(&mut self, out: &mut Outbox<'_>) {
        let generation = self.issuer.skip_generations(out);
        self.hints.start_generation(generation);
        self.add_to_journal(&Entry::Generation(generation));
    }

    /// Marks ranges as corrupt and switches to a new actor, because the lost records may include
    /// dots that this node assigned.
    pub(super) fn mark_corrupt(&mut self, lost: &RangeSet, reason: String, out: &mut Outbox<'_>) {
        self.damage.add(lost);
        let generation = self.issuer.next_generation();
        // The corrupt data is removed only after the sync that this requests. Otherwise a crash
        // could leave a store that looks intact and lacks records.
        self.add_to_journal(&Entry::Generation(generation));
        self.add_to_journal(&Entry::Corrupt(lost.clone()));
        self.append(Record::Merge([].into()), None, out);
        out.observe(Event::DataLost {
            cause: reason,
            millionths: millionths(lost),
        });
    }

    /// Schedules a resync of transferred ranges that the disk has lost.
    pub(crate) fn mark_transfer_lost(&mut self, received: &RangeSet, out: &mut Outbox<'_>) {
        // History digests hash this text, so its wording is frozen.
        let reason = "the disk has forgotten what was copied to it";
        self.mark_corrupt(received, reason.to_owned(), out);
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Serves all ranges again except `remaining`. This is not journaled, so a restart may resync
    /// the others once more.
    pub(crate) fn narrow_corrupt_ranges(&mut self, remaining: RangeSet) {
        self.damage.narrow_to(remaining);
    }

    /// Records that all corrupt ranges have been resynced.
    pub(crate) fn finish_resync(&mut self, out: &mut Outbox<'_>) {
        self.damage.finish_resync();
        self.add_to_journal(&Entry::Resynced);
        self.append(Record::Merge([].into()), None, out);
        out.observe(Event::Resynced);
    }
}

/// Returns the set that contains only `token`.
pub(crate) fn single_token(token: Token) -> RangeSet {
    let after = Token(token.0.wrapping_sub(1));
    TokenRange { after, to: token }.into()
}

/// Returns the share of the ring that `tokens` covers, in parts per million.
pub(crate) fn millionths(tokens: &RangeSet) -> u64 {
    (tokens.width() * MILLION / (u128::from(u64::MAX) + 1)) as u64
}
