//! Decides how many replicas must confirm a write that has no `w` of its own.
//!
//! A primary cannot tell a replica that has died from one that has been promoted in its place. So
//! writes go on without a replica only after a delay, in which a failover would have taken the other
//! replicas too, and only if the primary still has a majority on its side.

use std::time::{Duration, Instant};

/// How long writes go on waiting for a replica that has gone or fallen behind.
pub(super) const DELAY: Duration = Duration::from_secs(4);

/// The number of replicas that the writes to one primary wait for.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequiredReplicas {
    count: u32,
    /// Whether writes wait for one more, because a replica may have been promoted just before the
    /// gateway first saw this primary.
    expects_unseen: bool,
    /// Runs while writes wait for more replicas than are in sync.
    timer: Option<Timer>,
}

#[derive(Clone, Copy, Debug)]
struct Timer {
    started: Instant,
    elapsed: Duration,
    /// The latest observation, unless the timer is paused.
    ran_until: Option<Instant>,
    /// The most replicas that were in sync meanwhile, so that one late report drops no healthy replica.
    in_sync_max: u32,
}

/// What a primary has reported.
#[derive(Clone, Copy, Debug)]
pub(super) struct Observation {
    pub(super) at: Instant,
    /// The replicas that are online, and have all that the primary had at the previous observation.
    pub(super) in_sync: u32,
    /// Those of them that have confirmed anything. One that has not may still be loading its copy.
    pub(super) proven: u32,
    pub(super) deployment: Deployment,
}

/// Who would replace the primary, and so whose majority it needs.
#[derive(Clone, Copy, Debug)]
pub(super) enum Deployment {
    /// Sentinels on the hosts of the shard's nodes, or an operator.
    Standalone,
    /// The cluster's other primaries.
    Cluster {
        /// The latest time at which the primary was still in contact with most primaries, if known.
        majority_seen_at: Option<Instant>,
        /// Whether it has `min-replicas-to-write`, and so is not meant to write alone.
        needs_replica: bool,
    },
}

impl RequiredReplicas {
    pub(super) const fn new(count: u32) -> Self {
        Self {
            count,
            expects_unseen: false,
            timer: None,
        }
    }

    /// Like [`new`](Self::new), for a shard that may have a replica which the gateway has never seen.
    pub(super) const fn expecting_unseen(count: u32) -> Self {
        Self {
            expects_unseen: true,
            ..Self::new(count)
        }
    }

    /// Starts again for the shard's next primary, which has to show that a replica follows it.
    pub(super) fn for_new_primary(self) -> Self {
        Self::new(self.get().min(1))
    }

    pub(super) fn get(self) -> u32 {
        self.count + u32::from(self.expects_unseen)
    }

    pub(super) const fn expects_unseen(self) -> bool {
        self.expects_unseen
    }

    /// Returns whether the number is higher than that of the replicas in sync.
    pub(super) const fn is_unmet(self) -> bool {
        self.timer.is_some()
    }

    pub(super) fn observe(&mut self, seen: Observation) {
        self.count = self.count.max(seen.proven);
        if seen.in_sync >= self.get() {
            *self = Self::new(self.get());
            return;
        }
        let timer = self.timer.get_or_insert(Timer {
            started: seen.at,
            elapsed: Duration::ZERO,
            ran_until: None,
            in_sync_max: 0,
        });
        timer.in_sync_max = timer.in_sync_max.max(seen.in_sync);
        let (runs, may_expire, count_min) = match seen.deployment {
            // The primary is one of the nodes on both sides of the comparison.
            Deployment::Standalone => {
                let has_majority = 2 * (seen.in_sync + 1) > self.count + 1;
                (has_majority, has_majority, 1)
            }
            // Primaries that still answer this one have not voted to replace it.
            Deployment::Cluster {
                majority_seen_at,
                needs_replica,
            } => (
                true,
                majority_seen_at > Some(timer.started),
                needs_replica.into(),
            ),
        };
        if let Some(since) = timer.ran_until.filter(|_| runs) {
            timer.elapsed += seen.at - since;
        }
        timer.ran_until = runs.then_some(seen.at);
        if timer.elapsed >= DELAY && may_expire {
            *self = Self::new(timer.in_sync_max.max(count_min));
        }
    }

    /// Pauses the timer, because the primary has not answered.
    pub(super) const fn miss_observation(&mut self) {
        if let Some(timer) = &mut self.timer {
            timer.ran_until = None;
        }
    }
}

#[cfg(test)]
mod tests;
