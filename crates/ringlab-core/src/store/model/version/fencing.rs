//! Fencing tokens and fences, which keep a failed write from disturbing later ones. The store's README
//! defines the terms, under *Fencing*.
//!
//! A failed write can stay on one replica. If the next write reads a quorum without that replica, the two
//! look concurrent, although the [`Sequencer`](crate::store::Sequencer) ran them in turn. Their fencing
//! tokens show the order, and the later write's fence drops the earlier write when the records merge.

use std::sync::Arc;

use super::{Dot, Siblings, Version, VersionVector};

/// Orders a write after all those that had failed when it began. Writes with no failure between them
/// share a fencing token.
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
    /// Whether the version is stored with its fencing token. If not, it is tokenless, and no fence drops it.
    pub(crate) keeps_token: bool,
    /// Whether the version has a deadline or confirms an expiry. That tells its tombstone from a delete.
    pub(crate) expires: bool,
}

/// The second round of a touch, which raises the fence to the fencing token of its renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seal {
    pub(crate) token: FencingToken,
    /// Whether the record's older versions take that fencing token instead of being dropped. A watch that
    /// finishes the seal of a failed touch keeps them, because a read may have returned them.
    pub(crate) keeps_older: bool,
}

impl Version {
    pub(super) fn fencing_token(&self) -> Option<FencingToken> {
        self.context.fencing.map(|fencing| fencing.token)
    }

    pub(crate) fn replaced_all(&self) -> bool {
        self.context.fencing.is_some_and(|it| it.replaced_all)
    }
}

impl VersionVector {
    /// Returns whether the write with this context drops `version`, even if it has not seen it.
    pub(super) fn fences_off(&self, version: &Version) -> bool {
        let pair = self.fencing.zip(version.fencing_token());
        pair.is_some_and(|(own, token)| own.raises_fence && token < own.token)
    }
}

impl Siblings {
    /// Returns whether a merge would drop `version`, because the record has a later write that replaced
    /// whatever the key held.
    #[must_use]
    pub fn has_fenced_off(&self, version: &Version) -> bool {
        version
            .fencing_token()
            .is_some_and(|token| token < self.fence)
    }

    /// Returns whether the record has a fencing token.
    #[must_use]
    pub fn has_fencing_tokens(&self) -> bool {
        self.fence().is_some() || self.versions.iter().any(|v| v.fencing_token().is_some())
    }

    pub(crate) fn fence(&self) -> Option<FencingToken> {
        (self.fence != FencingToken::default()).then_some(self.fence)
    }

    /// Returns the record's highest fencing token if that is above `token`, whose write has then come too
    /// late.
    pub(crate) fn fencing_token_above(&self, token: FencingToken) -> Option<FencingToken> {
        Some(self.highest_fencing_token()).filter(|&highest| highest > token)
    }

    pub(crate) fn highest_fencing_token(&self) -> FencingToken {
        let tokens = self.versions.iter().filter_map(Version::fencing_token);
        tokens.fold(self.fence, Ord::max)
    }

    /// Returns whether this record's fence drops a version of `copy` that it has never seen, and comes from
    /// a later epoch than anything in `copy`.
    ///
    /// A write cannot still be on its way after its process has ended. So `copy` is a current write of a
    /// sequencer whose epoch has gone back, and acknowledging it would lose it.
    pub(crate) fn drops_from_later_epoch(&self, copy: &Self) -> bool {
        let is_dropped = |v: &Version| self.has_fenced_off(v) && !self.knows(v.dot);
        self.fence.epoch > copy.highest_fencing_token().epoch
            && copy.versions.iter().any(is_dropped)
    }

    /// Returns the dots of the tokenless versions. A preloaded row is left out, since every replica has it.
    pub(crate) fn tokenless_dots(&self) -> impl Iterator<Item = Dot> {
        let versions = self.versions.iter().filter(|v| v.fencing_token().is_none());
        versions.map(|v| v.dot).filter(|&dot| dot != Dot::PRELOADED)
    }

    /// Drops the versions below `fence`.
    ///
    /// The order of merges still does not matter. A write never supersedes a higher fencing token, so
    /// whatever a dropped version had superseded is below the fence too, unless it is tokenless. The
    /// coordinator covers that case: see `Refusal::Unreplicated` in its `fencing.rs`.
    pub(super) fn raise_fence(&mut self, fence: FencingToken) {
        self.fence = self.fence.max(fence);
        if self.versions.iter().any(|v| self.has_fenced_off(v)) {
            let kept = self.versions.iter().filter(|v| !self.has_fenced_off(v));
            self.versions = kept.cloned().collect();
        }
    }

    /// Returns the highest fencing token of this record's renewals, if another version has a lower one.
    ///
    /// The touch that wrote the renewal goes on to [seal](Seal) it, which drops that other version. The
    /// seal may be on its way, or on a replica that has not answered.
    pub(crate) fn unsealed_renewal(&self) -> Option<FencingToken> {
        if self.versions.len() < 2 {
            return None;
        }
        let lowest = self
            .versions
            .iter()
            .filter_map(Version::fencing_token)
            .min()?;
        self.renewal_tokens().max().filter(|&token| token > lowest)
    }

    /// Returns an upper bound on the fencing token of any [`Seal`] that could still drop a version of this
    /// record, or `None` if none could. Every write of the key that may have failed has a fencing token
    /// below `failed_below`.
    ///
    /// A read cannot see a seal that has missed its replicas, so it looks for the two signs of one:
    ///
    /// - The renewal that the seal belongs to.
    /// - A put or delete that may have replaced that renewal. Say that a touch fails after its seal has
    ///   reached one replica, and that a put with a context then replaces the renewal on the others. That
    ///   put raises no fence, so a failed write survives beside it until the seal arrives.
    pub(crate) fn possible_seal(&self, failed_below: FencingToken) -> Option<FencingToken> {
        if self.versions.len() < 2 {
            return None;
        }
        // A seal that drops only a confirmation changes no value, so confirmations do not count.
        let written = self
            .versions
            .iter()
            .filter(|v| !v.context.is_confirmation());
        let lowest = written.filter_map(Version::fencing_token).min();
        let drops_failed_write =
            |token: &FencingToken| lowest.is_some_and(|it| it < failed_below.min(*token));
        let replaced = self
            .successor_tokens(failed_below)
            .max()
            .filter(drops_failed_write);
        self.unsealed_renewal().max(replaced)
    }

    /// Raises the fence to the seal's fencing token.
    pub(crate) fn seal(&mut self, Seal { token, keeps_older }: Seal) {
        // Ignore the seal unless the record has one of the signs that `possible_seal` looks for. A watch
        // could not have expected it otherwise, and may have reported a value that it would drop.
        let has_renewal = self.renewal_tokens().any(|other| other == token);
        let has_successor = keeps_older && self.successor_tokens(token).any(|other| other == token);
        if !has_renewal && !has_successor {
            return;
        }
        if keeps_older {
            // Equal fencing tokens would no longer show which renewals have ended, and would revive them.
            self.expire(0);
            let versions = Arc::make_mut(&mut self.versions).iter_mut();
            for fencing in versions.filter_map(|v| v.context.fencing.as_mut()) {
                fencing.token = token.max(fencing.token);
            }
        }
        let before = self.versions.len();
        self.raise_fence(token);
        debug_assert!(!keeps_older || self.versions.len() == before);
    }

    /// Returns the fencing token of each put or delete that has replaced something, or `default` for a
    /// tokenless one.
    fn successor_tokens(&self, default: FencingToken) -> impl Iterator<Item = FencingToken> {
        let is_successor = |v: &&Version| !v.context.is_empty() && !v.context.has_origins();
        let successors = self.versions.iter().filter(is_successor);
        successors.map(move |v| v.fencing_token().unwrap_or(default))
    }

    fn renewal_tokens(&self) -> impl Iterator<Item = FencingToken> {
        let renewals = self.versions.iter().filter(|v| v.context.renews_value());
        renewals.filter_map(Version::fencing_token)
    }
}

#[cfg(test)]
mod tests;
