//! Fencing tokens, which keep a failed write from disturbing later ones.
//!
//! A failed write can stay on one replica. If the next write reads a quorum without that replica, the
//! two look concurrent, although the [`Sequencer`](crate::store::Sequencer) ran them in turn. So the
//! sequencer gives each write a token, and raises the token whenever a write fails.
//!
//! A write that replaces whatever the key holds also raises the record's *fence* to its token, which
//! drops every version with a lower one. That write has read a quorum, so a version that it did not see
//! had failed or was still in progress. The fence belongs to the record, and so outlives that write.
//!
//! A merge takes the higher fence. It remains a join, because a write never supersedes a version with a
//! higher token: what a dropped version had superseded is dropped too. A version without a token, from
//! an earlier release or a cluster of processes, is never dropped.

use super::{Siblings, Version, VersionVector};

/// Orders a write after all those that had failed when it began. Writes with no failure between them
/// share a token.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct FencingToken {
    /// Rises with each start of the sequencer.
    pub(crate) epoch: u32,
    /// Counts the failures since then.
    pub(crate) failures: u32,
}

impl FencingToken {
    pub(crate) const fn next(self) -> Self {
        let (failures, has_wrapped) = self.failures.overflowing_add(1);
        Self {
            epoch: self.epoch.saturating_add(has_wrapped as u32),
            failures,
        }
    }
}

/// What a version records of the sequencer's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Fencing {
    pub(crate) token: FencingToken,
    /// Whether the write raises the record's fence. Never set once it is stored.
    pub(crate) raises_fence: bool,
    /// Whether the version has a deadline or confirms an expiry. That tells its tombstone from a delete.
    pub(crate) expires: bool,
}

impl Version {
    fn token(&self) -> Option<FencingToken> {
        self.context.fencing.map(|fencing| fencing.token)
    }
}

impl VersionVector {
    /// Returns whether the write with this context drops `version`, even if it has not seen it.
    pub(super) fn fences_off(&self, version: &Version) -> bool {
        let pair = self.fencing.zip(version.token());
        pair.is_some_and(|(own, token)| own.raises_fence && token < own.token)
    }
}

impl Siblings {
    /// Returns whether a merge would drop `version`, because the record has a later write that replaced
    /// whatever the key held.
    #[must_use]
    pub fn has_fenced_off(&self, version: &Version) -> bool {
        version.token().is_some_and(|token| token < self.fence)
    }

    /// Returns whether the record has a fencing token, which protocol levels below 4 cannot decode.
    #[must_use]
    pub fn has_fencing_tokens(&self) -> bool {
        self.fence().is_some() || self.versions.iter().any(|v| v.token().is_some())
    }

    pub(crate) fn fence(&self) -> Option<FencingToken> {
        (self.fence != FencingToken::default()).then_some(self.fence)
    }

    /// Returns the record's highest token if that is above `token`, whose write has then come too late.
    pub(crate) fn token_above(&self, token: FencingToken) -> Option<FencingToken> {
        let tokens = self.versions.iter().filter_map(Version::token);
        Some(tokens.fold(self.fence, Ord::max)).filter(|&highest| highest > token)
    }

    pub(super) fn raise_fence(&mut self, fence: FencingToken) {
        self.fence = self.fence.max(fence);
        if self.versions.iter().any(|v| self.has_fenced_off(v)) {
            let kept = self.versions.iter().filter(|v| !self.has_fenced_off(v));
            self.versions = kept.cloned().collect();
        }
    }

    /// Returns the lowest token among the tombstones that may stand for an expired value.
    pub(crate) fn oldest_expired(&self) -> Option<FencingToken> {
        let may_have_expired = |v: &&Version| v.context.fencing.is_none_or(|it| it.expires);
        let expired = self.lone_tombstones().filter(may_have_expired);
        expired.map(|v| v.token().unwrap_or_default()).min()
    }

    /// Returns the part of the record that a delete can replace without affecting a value.
    pub(crate) fn without_values(&self) -> Self {
        Self {
            versions: self.lone_tombstones().cloned().collect(),
            fence: self.fence,
        }
    }

    /// Iterates over the tombstones that a context can cover without covering a value or its origin.
    fn lone_tombstones(&self) -> impl Iterator<Item = &Version> {
        let tombstones = self.versions.iter().filter(|v| v.value.is_none());
        tombstones.filter(|tombstone| {
            let mut covered: VersionVector = tombstone.superseded();
            covered.include(tombstone.dot);
            let values = self.versions.iter().filter(|v| v.value.is_some());
            !values
                .flat_map(Version::dots)
                .any(|dot| covered.includes(dot))
        })
    }
}

#[cfg(test)]
mod tests;
