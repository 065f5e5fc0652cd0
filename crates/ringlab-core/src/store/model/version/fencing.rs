//! Fencing tokens, which keep a failed write from disturbing later ones.
//!
//! A failed write can stay on one replica. If the next write reads a quorum without that replica, the
//! two look concurrent, although the [`Sequencer`](crate::store::Sequencer) ran them in turn. So the
//! sequencer gives each write a token, and raises the token whenever a write fails.
//!
//! A put or delete that replaces whatever the key holds also raises the record's *fence* to its token,
//! which drops every version with a lower one. The fence belongs to the record, and so outlives that
//! write. A touch raises the fence in a second step, which [*seals*](Siblings::seal) its renewal.
//!
//! A version keeps its token only if every touch is sure to read it once it is acknowledged. One without
//! a token is never dropped. It had a small quorum, or is from an earlier release or a cluster of
//! processes.
//!
//! A merge takes the higher fence. Among versions with tokens it remains a join, because a write never
//! supersedes a higher token: what a dropped version had superseded is dropped too. That is not so for a
//! superseded version without a token, which survives if the fence reaches its successor first. The
//! sequencer therefore copies such a version to a quorum before a write with a token replaces it, and
//! whatever raises the fence has then superseded it as well.

use std::sync::Arc;

use super::{Dot, Siblings, Version, VersionVector};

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
    /// Whether this version's put or delete raised the fence, and so replaced whatever the key held. Unlike
    /// `raises_fence`, this is stored. A touch copies it from the version whose deadline it moves.
    pub(crate) replaced_all: bool,
    /// Whether the version is stored with its token, so that a later fence can drop it.
    pub(crate) keeps_token: bool,
    /// Whether the version has a deadline or confirms an expiry. That tells its tombstone from a delete.
    pub(crate) expires: bool,
}

/// The second step of a touch: raising the fence to the token of its renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seal {
    pub(crate) token: FencingToken,
    /// Whether the record's older versions take that token instead of being dropped. A read that
    /// finishes a failed touch keeps them, because another read may have returned them.
    pub(crate) keeps_older: bool,
}

impl Version {
    pub(super) fn token(&self) -> Option<FencingToken> {
        self.context.fencing.map(|fencing| fencing.token)
    }

    pub(crate) fn replaced_all(&self) -> bool {
        self.context.fencing.is_some_and(|it| it.replaced_all)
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
        Some(self.highest_token()).filter(|&highest| highest > token)
    }

    pub(crate) fn highest_token(&self) -> FencingToken {
        let tokens = self.versions.iter().filter_map(Version::token);
        tokens.fold(self.fence, Ord::max)
    }

    /// Returns whether a fence from a later epoch than any in `copy` drops one of its versions unread.
    /// No write outlives its process, so the sender's epoch has gone back.
    pub(crate) fn drops_from_later_epoch(&self, copy: &Self) -> bool {
        let is_dropped = |v: &Version| self.has_fenced_off(v) && !self.knows(v.dot);
        self.fence.epoch > copy.highest_token().epoch && copy.versions.iter().any(is_dropped)
    }

    /// Returns the dots of the written versions that have no token, and so may be on too few replicas.
    pub(crate) fn dots_without_token(&self) -> impl Iterator<Item = Dot> {
        let versions = self.versions.iter().filter(|v| v.token().is_none());
        versions.map(|v| v.dot).filter(|&dot| dot != Dot::PRELOADED)
    }

    pub(super) fn raise_fence(&mut self, fence: FencingToken) {
        self.fence = self.fence.max(fence);
        if self.versions.iter().any(|v| self.has_fenced_off(v)) {
            let kept = self.versions.iter().filter(|v| !self.has_fenced_off(v));
            self.versions = kept.cloned().collect();
        }
    }

    /// Returns the token of a renewal whose seal would drop another version. That seal may be on its
    /// way, or on a replica that has not answered.
    pub(crate) fn unsealed_renewal(&self) -> Option<FencingToken> {
        if self.versions.len() < 2 {
            return None;
        }
        let lowest = self.versions.iter().filter_map(Version::token).min()?;
        self.renewal_tokens().max().filter(|&token| token > lowest)
    }

    /// Like [`Self::unsealed_renewal`], but also allows for the seal of a failed touch whose renewal has
    /// been replaced since. A write with a context does that without raising the fence. `failed_below` is
    /// above the token of every write of the key that may have failed.
    pub(crate) fn possible_seal(&self, failed_below: FencingToken) -> Option<FencingToken> {
        if self.versions.len() < 2 {
            return None;
        }
        // A confirmation is no client's write, so it is not worth another write by a get.
        let written = self
            .versions
            .iter()
            .filter(|v| !v.context.is_confirmation());
        let lowest = written.filter_map(Version::token).min();
        let drops_failed_write =
            |token: &FencingToken| lowest.is_some_and(|it| it < failed_below.min(*token));
        let replaced = self
            .successor_tokens(failed_below)
            .max()
            .filter(drops_failed_write);
        self.unsealed_renewal().max(replaced)
    }

    /// Raises the fence to the seal's token, if the record still has a version from which a later read
    /// can tell that there is a [possible seal](Self::possible_seal).
    pub(crate) fn seal(&mut self, Seal { token, keeps_older }: Seal) {
        let is_announced = self.renewal_tokens().any(|other| other == token)
            || keeps_older && self.successor_tokens(token).any(|other| other == token);
        if !is_announced {
            return;
        }
        if keeps_older {
            // Once the tokens are equal, they no longer show which renewals have ended.
            self.expire(0);
            let versions = Arc::make_mut(&mut self.versions).iter_mut();
            for fencing in versions.filter_map(|v| v.context.fencing.as_mut()) {
                fencing.token = token.max(fencing.token);
            }
        }
        self.raise_fence(token);
    }

    /// Returns the token of each put or delete that has replaced something, or `default` if it has none.
    fn successor_tokens(&self, default: FencingToken) -> impl Iterator<Item = FencingToken> {
        let is_successor = |v: &&Version| !v.context.is_empty() && !v.context.has_origins();
        let successors = self.versions.iter().filter(is_successor);
        successors.map(move |v| v.token().unwrap_or(default))
    }

    fn renewal_tokens(&self) -> impl Iterator<Item = FencingToken> {
        let renewals = self.versions.iter().filter(|v| v.context.renews_value());
        renewals.filter_map(Version::token)
    }
}

#[cfg(test)]
mod tests;
