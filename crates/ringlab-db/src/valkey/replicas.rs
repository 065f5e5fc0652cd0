//! Remembers a shard's replicas, to tell one that has just gone from one that it does not have.
//!
//! After a failover, the new primary has no replicas until the other nodes have begun to follow it.

use std::time::{Duration, Instant};

use redis::InfoDict;

/// How long replicas are expected back after they have gone, or after the primary has changed.
const GRACE_PERIOD: Duration = Duration::from_secs(10);

/// The replicas of one shard, across refreshes and changes of its primary.
#[derive(Clone, Debug, Default)]
pub(super) struct Replicas {
    /// The last primary that answered.
    run_id: String,
    /// The replicas that were following it.
    online: u32,
    disruption: Option<Disruption>,
}

/// A change of the primary, or the loss of a replica.
#[derive(Clone, Copy, Debug)]
struct Disruption {
    replicas_before: u32,
    noticed_at: Instant,
}

impl Replicas {
    pub(super) fn from_info(info: &InfoDict) -> Self {
        Self {
            run_id: info.get("run_id").unwrap_or_default(),
            online: count_online(info),
            disruption: None,
        }
    }

    /// Continues the history of the same shard at an `earlier` refresh.
    pub(super) fn continue_from(&mut self, earlier: &Self) {
        self.disruption = earlier.disruption;
        if self.run_id != earlier.run_id || self.online < earlier.online {
            self.disruption = Some(Disruption {
                replicas_before: earlier.expected(),
                noticed_at: Instant::now(),
            });
        }
    }

    /// Returns how many replicas the shard has, including those that have only just gone.
    pub(super) fn expected(&self) -> u32 {
        self.online.max(self.before_disruption())
    }

    /// Returns how many replicas the shard had before a recent disruption, or 0 if there was none.
    pub(super) fn before_disruption(&self) -> u32 {
        self.disruption
            .filter(|disruption| disruption.noticed_at.elapsed() < GRACE_PERIOD)
            .map_or(0, |disruption| disruption.replicas_before)
    }
}

pub(super) fn is_replica(info: &InfoDict) -> bool {
    info.get::<String>("role").as_deref() == Some("slave")
}

/// Counts the replicas that can confirm a write. One that is still copying the data cannot.
pub(super) fn count_online(info: &InfoDict) -> u32 {
    let connected: u32 = info.get("connected_slaves").unwrap_or_default();
    let is_online = |index: &u32| {
        let line = info.get::<String>(&format!("slave{index}"));
        line.is_none_or(|line| line.contains("state=online"))
    };
    (0..connected).filter(is_online).count() as u32
}
