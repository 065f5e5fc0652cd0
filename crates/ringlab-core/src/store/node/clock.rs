//! A node's wall clock, and what it knows of those of its peers.
//!
//! Readings advance with the monotonic clock, so a jump of the local wall clock shows at once as a
//! difference from the peers.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

/// How far a node's clock may be from those of most members before it uses theirs.
const SKEW_MAX: Duration = Duration::from_secs(30);

/// What a wall clock showed at one instant.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reading {
    at: Instant,
    unix_time: Duration,
}

impl Reading {
    fn advanced_to(self, now: Instant) -> Duration {
        self.unix_time.saturating_add(now.since(self.at))
    }
}

impl<D: Disk> Node<D> {
    /// Tells the node that the wall clock reads `unix_time` at `now`. Values expire by this clock.
    ///
    /// Call it regularly, because a wall clock can jump. Until then, the node counts from
    /// [`StartOptions::unix_time`](super::StartOptions::unix_time) or, without one, takes
    /// [`Instant::ZERO`] for the Unix epoch.
    pub const fn set_wall_clock(&mut self, now: Instant, unix_time: Duration) {
        self.wall_clock = Some(Reading { at: now, unix_time });
    }

    /// Returns the time by which values expire, in milliseconds since the Unix epoch.
    ///
    /// That is the node's wall clock, unless it is over 30 seconds ahead of or behind the
    /// [clocks](crate::store::Input::PeerClock) of a majority of the members. Then it is their median.
    #[must_use]
    pub fn expiry_clock(&self, now: Instant) -> u64 {
        self.expiry_clock_from(now, self.wall_time(now))
    }

    /// Like [`Self::expiry_clock`], but takes this node's wall-clock time as `local` instead of using the
    /// stored reading.
    pub(super) fn expiry_clock_from(&self, now: Instant, local: Duration) -> u64 {
        let differs = |time: Duration| time.abs_diff(local) > SKEW_MAX;
        // Every request calls this, so the usual case avoids collecting and sorting the clocks.
        let mut readings = self.peer_clocks.values().flatten();
        if !readings.any(|reading| differs(reading.advanced_to(now))) {
            return millis(local);
        }
        // An unknown clock counts as agreeing with the local one, so only a majority of all members
        // can overrule that.
        let clocks = self.member_clocks(now, local).into_iter();
        let mut clocks: Vec<_> = clocks.map(|time| time.unwrap_or(local)).collect();
        sorted::sort(&mut clocks);
        // An even number of clocks has two medians. The one nearer to the local clock counts.
        let median = clocks.get(clocks.len() / 2).map_or(local, |&upper| {
            local.clamp(clocks[(clocks.len() - 1) / 2], upper)
        });
        millis(if differs(median) { median } else { local })
    }

    /// Returns the time up to which expired values may be dropped for good: the earliest on any
    /// member's clock, or 0 unless a majority of the clocks are known.
    pub(super) fn agreed_clock(&self, now: Instant) -> u64 {
        let clocks = self.member_clocks(now, self.wall_time(now));
        let known = clocks.iter().flatten();
        let is_majority = 2 * known.clone().count() > clocks.len();
        // Dropping a value cannot be undone. A node that is cut off must not do it by its own
        // clock, which may be ahead.
        if !is_majority {
            return 0;
        }
        known.min().map_or(0, |&time| millis(time))
    }

    pub(super) fn set_peer_clock(
        &mut self,
        peer: NodeId,
        unix_time: Option<Duration>,
        now: Instant,
    ) {
        // Even without a time, the entry records that the peer does not share the local clock.
        let reading = self.peer_clocks.entry(peer).or_default();
        if let Some(unix_time) = unix_time {
            *reading = Some(Reading { at: now, unix_time });
        }
    }

    /// Converts `now` to the time since the Unix epoch, going by the time that the node started with.
    pub(super) fn unix_time(&self, now: Instant) -> Duration {
        let running = now.since(self.started_at);
        self.options.unix_time.saturating_add(running)
    }

    /// Returns the node's wall clock at `now`, going by the latest reading that it was given.
    #[doc(hidden)]
    #[must_use]
    pub fn wall_time(&self, now: Instant) -> Duration {
        match self.wall_clock {
            Some(reading) => reading.advanced_to(now),
            None => self.unix_time(now),
        }
    }

    /// Returns the time on each member's clock, if known. A member that the driver has never
    /// mentioned shares the `local` clock.
    fn member_clocks(&self, now: Instant, local: Duration) -> Vec<Option<Duration>> {
        let clock = |member| match self.peer_clocks.get(member) {
            Some(reading) => reading.map(|reading| reading.advanced_to(now)),
            None => Some(local),
        };
        self.membership.members().iter().map(clock).collect()
    }
}

pub(super) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
