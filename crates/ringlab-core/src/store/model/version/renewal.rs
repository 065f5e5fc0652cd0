//! Renewals: the versions with which a touch repeats a value, only to move its deadline.
//!
//! A renewal *ends* when another version replaces its origin, even if that version's writer never saw the
//! renewal. Otherwise a touch that arrives late would undo a delete. A merge knows nothing of this rule, so
//! its result does not depend on the order. Instead, readers treat an ended renewal as
//! [expired](Siblings::expire).
//!
//! A renewal names its origin in a marked entry of its context. The value would be the wrong place, because
//! it is dropped when it expires, and the remaining tombstone would look like a delete of the origin. A
//! renewal has several origins if racing puts had stored the same value.
//!
//! Release 0.3.0 named no origin, and marked a renewal in the value's [`envelope`]. For such a renewal,
//! every dot of its context counts as an origin.

use crate::ring::NodeId;
use crate::store::model::envelope;
use crate::store::model::pair::Value;

use super::{Actor, Dot, Siblings, Version, VersionVector};

/// Marks the entry of an origin. No actor's counter is this high.
const COUNTER_MARK: u64 = 1 << 63;
/// The bit of [`Actor::since`] that is flipped in the entry of an origin. A context has one entry for each
/// actor, so the origin would otherwise overwrite that actor's ordinary entry.
const SINCE_FLIP: u64 = 1 << 62;
/// The origin that a [confirmation](super::confirmation) names, to identify itself. No version has this
/// dot, so it affects no other version, also in releases that do not know confirmations.
const NO_ORIGIN: Dot = Dot {
    actor: Actor {
        node: NodeId(u32::MAX),
        since: 1,
    },
    counter: 1,
};

const fn is_marked(dot: Dot) -> bool {
    dot.counter >> 62 == COUNTER_MARK >> 62
}

const fn marked(mut dot: Dot) -> Dot {
    dot.actor.since ^= SINCE_FLIP;
    dot.counter ^= COUNTER_MARK;
    dot
}

const fn unmarked(dot: Dot) -> Dot {
    // Marking twice restores the dot.
    if is_marked(dot) { marked(dot) } else { dot }
}

impl VersionVector {
    /// Returns whether this is the context of a renewal or of a confirmation.
    pub(crate) fn has_origins(&self) -> bool {
        self.origins().next().is_some()
    }

    pub(crate) fn renews_value(&self) -> bool {
        self.origins().any(|origin| origin != NO_ORIGIN)
    }

    pub(super) fn is_confirmation(&self) -> bool {
        self.includes(marked(NO_ORIGIN))
    }

    fn origins(&self) -> impl Iterator<Item = Dot> {
        self.dots().filter(|&dot| is_marked(dot)).map(unmarked)
    }

    /// Returns whether a version with this context replaces `origin`, rather than renewing it.
    fn replaces(&self, origin: Dot) -> bool {
        self.includes(origin) && self.origins().all(|own| own != origin)
    }

    /// Adds the dots that a version with `context` supersedes, without marks.
    pub(super) fn join_superseded(&mut self, context: &Self) {
        let dots = context.dots().map(unmarked).filter(|&dot| dot != NO_ORIGIN);
        dots.for_each(|dot| self.include(dot));
    }

    /// Truncates like [`truncated`](Self::truncated), but neither counts nor drops the origins.
    pub(super) fn truncated_except_origins(
        self,
        max_actors: usize,
        own: Actor,
        replaced: impl Fn(Actor) -> bool,
    ) -> Self {
        if !self.has_origins() {
            return self.truncated(max_actors, own, replaced);
        }
        let mut context = Self::default();
        context.join_superseded(&self);
        let mut context = context.truncated(max_actors, own, replaced);
        self.origins().for_each(|dot| context.include(marked(dot)));
        context
    }
}

impl Version {
    /// Returns the versions that this one supersedes. That is its context, without the entry in which
    /// a renewal (the write of a touch) names the version that it renews.
    #[must_use]
    pub fn superseded(&self) -> VersionVector {
        let mut superseded = VersionVector::default();
        superseded.join_superseded(&self.context);
        superseded
    }

    /// Returns the version's own dot and those of its origins.
    pub(super) fn dots(&self) -> impl Iterator<Item = Dot> {
        self.origins().chain([self.dot])
    }

    fn is_renewal(&self) -> bool {
        self.origins().next().is_some()
    }

    fn has_renewal_envelope(&self) -> bool {
        let is_old_renewal =
            |value: &Value| value.expires_at().is_some() && envelope::is_renewal(value.bytes());
        self.value.as_ref().is_some_and(is_old_renewal)
    }

    fn origins(&self) -> impl Iterator<Item = Dot> {
        // A renewal of release 0.3.0 has no marks, and all the dots of its context are origins.
        let is_unmarked = self.has_renewal_envelope();
        let dots = self.context.dots();
        dots.filter(move |&dot| is_unmarked || is_marked(dot))
            .map(unmarked)
    }
}

impl Siblings {
    /// Returns the context of a write that renews the values.
    pub(crate) fn renewal_context(&self) -> VersionVector {
        let mut context = self.context();
        for version in self.versions.iter().filter(|v| v.value.is_some()) {
            let own = (!version.is_renewal()).then_some(version.dot);
            let origins = version.origins().chain(own);
            // An origin that a sibling has replaced no longer has this value.
            for origin in origins.filter(|&origin| !self.has_replaced(origin)) {
                context.include(marked(origin));
            }
        }
        context
    }

    /// Returns the context of a confirmation that supersedes all the versions.
    pub(crate) fn confirmation_context(&self) -> VersionVector {
        let mut context = self.context();
        context.include(marked(NO_ORIGIN));
        context
    }

    /// Returns whether a renewal with this `context` would bring back a value that the record lacks.
    pub(crate) fn would_be_revived_by(&self, context: &VersionVector) -> bool {
        let mut values = self.versions.iter().filter(|v| v.value.is_some());
        !values.any(|version| context.includes(version.dot))
            && !context.origins().all(|origin| self.has_replaced(origin))
    }

    /// Extends the context of a new write to the renewals of what it replaces, so that they do not
    /// become its siblings. If that would also cover an unread version, they are left to expire.
    pub(crate) fn extend_to_renewals(&self, context: &mut VersionVector) {
        let is_replaced = |version: &&Version| {
            version.is_renewal() && version.origins().all(|dot| context.replaces(dot))
        };
        let mut replaced = self.versions.iter().filter(is_replaced).peekable();
        if replaced.peek().is_none() {
            return;
        }
        let mut extended = context.clone();
        for version in replaced {
            extended.join_superseded(&version.context);
            extended.include(version.dot);
        }
        let others = self.versions.iter().filter(|version| !is_replaced(version));
        let is_unaffected = |dot| extended.includes(dot) == context.includes(dot);
        if others.flat_map(Version::dots).all(is_unaffected) {
            *context = extended;
        }
    }

    /// Returns whether `version` is a renewal of a value that its siblings have replaced or deleted.
    pub(super) fn has_ended(&self, version: &Version) -> bool {
        if self.versions.len() < 2 || !version.is_renewal() {
            return false;
        }
        if !version.has_renewal_envelope() {
            return version.origins().all(|origin| self.has_replaced(origin))
                || self.has_fenced_off_origin(version);
        }
        // A renewal of release 0.3.0 ends beside a write that has seen all that the touch had seen, unless
        // that write is another renewal of the same value.
        self.versions.iter().any(|other| {
            let is_peer =
                other.is_renewal() && other.origins().all(|dot| version.context.includes(dot));
            !is_peer && other.context.covers(&version.context)
        })
    }

    /// Returns what last-writer-wins orders `version` by. A renewal has the rank of its origin, and
    /// the later deadline wins among those of one value.
    pub(super) fn rank(&self, version: &Version) -> impl Ord + use<> {
        let order = |dot: Dot| (dot.counter, dot.actor);
        let origin = version.context.origins().map(order).max();
        (
            !self.has_ended(version) && !version.has_renewal_envelope(),
            !version.context.is_confirmation(),
            origin.unwrap_or(order(version.dot)),
            version.value.as_ref().and_then(Value::expires_at),
            order(version.dot),
        )
    }

    /// Returns whether the fence of a sibling has dropped the origin of `renewal`. That sibling has never
    /// read the origin, so only the fencing tokens show that it came later.
    fn has_fenced_off_origin(&self, renewal: &Version) -> bool {
        let has_read = |one: &Version, other: &Version| {
            other.origins().any(|origin| one.context.includes(origin))
        };
        let is_later = |other: &Version| {
            if !other.is_renewal() {
                // Say that puts A, then B, fail on different replicas, and that a touch of A fails too.
                // B's fence drops A, but not A's renewal, whose fencing token is higher than B's. The
                // renewal must end, or the key would have both values. B cannot be older than A, because
                // A's fence would then have dropped B.
                return other.fencing_token() < renewal.fencing_token();
            }
            // Both are renewals, of different values. The earlier touch had copied its value to a quorum,
            // where the later touch would have found it, unless a newer value had replaced it.
            other.fencing_token() > renewal.fencing_token()
                && !has_read(other, renewal)
                && !has_read(renewal, other)
        };
        let mut replacing = self.versions.iter().filter(|other| other.replaced_all());
        renewal.replaced_all() && replacing.any(is_later)
    }

    fn has_replaced(&self, origin: Dot) -> bool {
        let replaces =
            |other: &Version| !other.has_renewal_envelope() && other.context.replaces(origin);
        self.versions.iter().any(replaces)
    }
}

#[cfg(test)]
mod tests;
