//! Admits values with a deadline.

use crate::store::model::pair::Key;
use crate::store::protocol::{Command, NewVersion, Request};
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;
use super::clock::millis;

impl<D: Disk> Node<D> {
    /// Converts the time to live of a put into a deadline.
    pub(super) fn set_deadline(&self, request: &mut Request, now: Instant) {
        if let (Command::Put { value, .. }, Some(ttl)) = (&mut request.command, request.ttl) {
            let deadline = self.expiry_clock(now).saturating_add(millis(ttl));
            *value = value.clone().expiring_at(deadline);
        }
    }

    /// Returns whether `write` renews a value that has expired here or is missing. A get may have
    /// reported that expiry as final, because no replica had a renewal.
    pub(super) fn is_late_renewal(&mut self, key: &Key, write: &NewVersion, now: Instant) -> bool {
        write.context.renews_value()
            && self.replica.get(key).is_some_and(|record| {
                let record = record.as_of(self.expiry_clock(now));
                record.would_be_revived_by(&write.context)
            })
    }
}
