//! Expiry of values.
//!
//! An expired version becomes a tombstone with the same dot and context. It therefore still
//! supersedes the older versions, and is purged like any other tombstone. Each replica does this by
//! itself, and a merge prefers the tombstone, so repair cannot bring the value back.

use std::sync::Arc;

use crate::store::model::pair::Value;

use super::{Siblings, Version};

impl Version {
    fn expires_at(&self) -> Option<u64> {
        self.value.as_ref().and_then(Value::expires_at)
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
    /// A value that a touch has written again also expires once a sibling has replaced or deleted the
    /// version that first wrote it.
    pub fn expire(&mut self, unix_millis: u64) -> bool {
        if !self
            .versions
            .iter()
            .any(|v| self.has_expired(v, unix_millis))
        {
            return false;
        }
        let before = self.clone();
        self.expire_where(|version| before.has_expired(version, unix_millis))
    }

    /// Like [`expire`](Self::expire), for a record that is then stored. An unsealed renewal ends only
    /// at its deadline, because its seal may yet drop the version that has replaced its origin.
    pub(crate) fn drop_expired(&mut self, unix_millis: u64) -> bool {
        match self.unsealed_renewal() {
            Some(_) => self.expire_where(|v| v.expires_at().is_some_and(|at| at <= unix_millis)),
            None => self.expire(unix_millis),
        }
    }

    /// Returns whether [`drop_expired`](Self::drop_expired) would change the record.
    pub(crate) fn has_expired_values(&self, unix_millis: u64) -> bool {
        self.next_expiry().is_some() && self.clone().drop_expired(unix_millis)
    }

    /// Returns the record as a reader sees it at `unix_millis`.
    pub(crate) fn as_of(&self, unix_millis: u64) -> Self {
        let mut record = self.clone();
        record.expire(unix_millis);
        record
    }

    fn has_expired(&self, version: &Version, unix_millis: u64) -> bool {
        let deadline = version.expires_at();
        deadline.is_some_and(|at| at <= unix_millis || self.has_ended(version))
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
