//! Expiry of values.
//!
//! An expired version becomes a tombstone with the same dot and context. It therefore still
//! supersedes the older versions, and is purged like any other tombstone. Each replica does this by
//! itself, and a merge prefers the tombstone, so repair cannot bring the value back.

use std::sync::Arc;

use crate::store::model::envelope;
use crate::store::model::pair::Value;

use super::{Siblings, Version};

impl Version {
    fn expires_at(&self) -> Option<u64> {
        self.value.as_ref().and_then(Value::expires_at)
    }

    pub(super) fn is_renewal(&self) -> bool {
        let expiring = self.value.as_ref().filter(|_| self.expires_at().is_some());
        expiring.is_some_and(|value| envelope::is_renewal(value.bytes()))
    }

    /// Returns whether this is a renewal of a value that its sibling `other` has replaced or deleted.
    /// Two renewals of the same value leave each other alone.
    fn is_renewal_overtaken_by(&self, other: &Self) -> bool {
        let is_peer = other.is_renewal() && other.context == self.context;
        self.is_renewal() && !is_peer && other.context.covers(&self.context)
    }
}

impl Siblings {
    /// Returns the earliest deadline of any value, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn next_expiry(&self) -> Option<u64> {
        self.versions.iter().filter_map(Version::expires_at).min()
    }

    /// Replaces the values whose deadline is at or before `unix_millis` with tombstones. Returns
    /// whether there were any.
    ///
    /// A [renewal](envelope) also ends with the value that it renews. Otherwise one that failed, and
    /// surfaced after a delete, would bring that value back.
    pub fn expire(&mut self, unix_millis: u64) -> bool {
        let has_expired =
            self.expire_where(|version| version.expires_at().is_some_and(|at| at <= unix_millis));
        if self.versions.len() < 2 || !self.versions.iter().any(Version::is_renewal) {
            return has_expired;
        }
        let all = self.versions.clone();
        let has_ended = self.expire_where(|version| {
            all.iter()
                .any(|other| version.is_renewal_overtaken_by(other))
        });
        has_expired || has_ended
    }

    /// Expires the values that have already become tombstones in `other`.
    pub(super) fn expire_like(&mut self, other: &Self) {
        self.expire_where(|version| {
            let is_tombstone = |index: usize| other.versions[index].value.is_none();
            version.expires_at().is_some() && other.find_dot(version.dot).is_ok_and(is_tombstone)
        });
    }

    fn expire_where(&mut self, is_expired: impl Fn(&Version) -> bool) -> bool {
        if !self.versions.iter().any(&is_expired) {
            return false;
        }
        for version in Arc::make_mut(&mut self.versions) {
            if is_expired(version) {
                version.value = None;
            }
        }
        true
    }
}
