//! The clock by which a node expires values, and the admission of values with a deadline.

use std::time::Duration;

use crate::store::model::level::Level;
use crate::store::protocol::{Command, Refusal, Request};
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

impl<D: Disk> Node<D> {
    /// Tells the node that the wall clock reads `unix_time` at `now`. Values expire by this clock.
    ///
    /// Call it regularly, because a wall clock can jump. Until then, the node counts from
    /// [`StartOptions::unix_time`](super::StartOptions::unix_time) or, without one, takes
    /// [`Instant::ZERO`] for the Unix epoch.
    pub const fn set_wall_clock(&mut self, now: Instant, unix_time: Duration) {
        self.wall_clock = Some((now, unix_time));
    }

    /// Returns the time by which values expire, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn expiry_clock(&self, now: Instant) -> u64 {
        let time = match self.wall_clock {
            Some((at, unix_time)) => unix_time.saturating_add(now.since(at)),
            None => self.unix_time(now).unwrap_or(now.since(Instant::ZERO)),
        };
        millis(time)
    }

    /// Converts the time to live of a put into a deadline. Fails if the value has a deadline and a
    /// member is known to run a release that could not decode it.
    pub(super) fn set_deadline(&self, request: &mut Request, now: Instant) -> Result<(), Refusal> {
        let Command::Put { value, .. } = &mut request.command else {
            return Ok(());
        };
        if let Some(ttl) = request.ttl {
            let deadline = self.expiry_clock(now).saturating_add(millis(ttl));
            *value = value.clone().expiring_at(deadline);
        }
        let has_older_member = || {
            self.peer_levels.iter().any(|(&peer, level)| {
                let is_member = self.layout().is_some_and(|layout| layout.has(peer));
                is_member && level.is_some_and(|level| level < Level::V2)
            })
        };
        if value.expires_at().is_some() && has_older_member() {
            return Err(Refusal::ExpiryUnsupported);
        }
        Ok(())
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
