//! What a replica knows to be wrong with its data, from the discovery until the end of the resync.
//!
//! Any component may ask. Only the replica changes it, because most changes are also journaled.

use crate::ring::hash::Token;
use crate::store::storage::RangeSet;

use super::unmerged::Unmerged;

/// The damage to one replica.
#[derive(Clone, Debug, Default)]
pub(crate) struct Damage {
    ranges: RangeSet,
    is_restored: bool,
    has_bad_sectors: bool,
    /// Whether a file has been found corrupt during the current input.
    has_new_corrupt_file: bool,
    /// The values of a restored disk that are being set aside.
    pub(super) unmerged: Unmerged,
}

impl Damage {
    /// Starts with the corrupt ranges that the journal or the recovery has found.
    pub(super) fn new(ranges: RangeSet) -> Self {
        Self {
            ranges,
            ..Self::default()
        }
    }

    /// Returns the ranges in which records may have been lost.
    pub(crate) const fn ranges(&self) -> &RangeSet {
        &self.ranges
    }

    /// Returns whether some records must be fetched from other replicas.
    pub(crate) fn needs_resync(&self) -> bool {
        !self.ranges.is_empty()
    }

    /// Returns whether no part of the ring can be trusted.
    pub(crate) fn is_total(&self) -> bool {
        self.ranges.complement().is_empty()
    }

    /// Returns whether the replica has every record that it stored at `token`.
    pub(crate) fn is_intact_at(&self, token: Token) -> bool {
        !self.ranges.contains(token)
    }

    /// Returns the part of `tokens` for which that is so.
    pub(crate) fn intact_part(&self, tokens: &RangeSet) -> RangeSet {
        tokens.difference(&self.ranges)
    }

    /// Returns whether the node started from an older copy of its disk and has yet to resync.
    pub(crate) const fn is_restored(&self) -> bool {
        self.is_restored
    }

    /// Returns whether sectors have been given up in this run, so that further ones are not waited for.
    pub(super) const fn has_bad_sectors(&self) -> bool {
        self.has_bad_sectors
    }

    pub(super) fn add(&mut self, lost: &RangeSet) {
        self.ranges = self.ranges.union(lost);
    }

    pub(super) fn narrow_to(&mut self, remaining: RangeSet) {
        self.ranges = remaining;
    }

    pub(super) const fn mark_restored(&mut self) {
        self.is_restored = true;
    }

    pub(super) const fn mark_bad_sectors(&mut self) {
        self.has_bad_sectors = true;
    }

    pub(super) const fn mark_new_corrupt_file(&mut self) {
        self.has_new_corrupt_file = true;
    }

    pub(super) fn take_new_corrupt_file(&mut self) -> bool {
        std::mem::take(&mut self.has_new_corrupt_file)
    }

    /// Ends the resync, which repairs the data but not the disk.
    pub(super) fn finish_resync(&mut self) {
        *self = Self {
            has_bad_sectors: self.has_bad_sectors,
            ..Self::default()
        };
    }
}
