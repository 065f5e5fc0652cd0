//! What the gateway remembers of one node's shard: how many replicas it has, and how many a write needs.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::endpoint::Address;
use super::identity::Identity;
use super::replica::{Replica, count_online};
use super::required::{Deployment, Observation, RequiredReplicas};

/// How long a write with a given `w` expects replicas back after they have gone, or after the primary
/// has changed.
const RETURN_TIME: Duration = Duration::from_secs(10);
/// How long the status names a replica that has disconnected. It may have been removed on purpose.
const REPORT_TIME: Duration = Duration::from_hours(1);

/// What a node has just said of itself.
pub(super) struct Report {
    pub(super) server: Identity,
    pub(super) replicas: Vec<Replica>,
    /// The end of its stream of writes.
    pub(super) offset: u64,
    /// How many replicas the shard can have at most, if its settings or its cluster tell.
    pub(super) replicas_max: Option<u32>,
    /// Whether `min-replicas-to-write` makes it refuse writes. A cluster's node is not asked.
    pub(super) refuses_writes: bool,
    /// In a cluster, the latest time at which it was still in contact with most primaries.
    pub(super) majority_seen_at: Option<Instant>,
}

/// The numbers of replicas that decide when a write is sent, and when it is acknowledged.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    /// Those that a write without a `w` waits for.
    pub(super) required: u32,
    /// Whether those include one that the gateway has never seen.
    pub(super) expects_unseen: bool,
    pub(super) online: u32,
    /// Those that were online before a recent loss or failover, or else 0.
    pub(super) returning: u32,
}

pub(super) struct Shard {
    server: Identity,
    offset: u64,
    refuses_writes: bool,
    required: RequiredReplicas,
    online: u32,
    /// How many were online before the latest loss or failover, and when that was.
    disruption: Option<(u32, Instant)>,
    known: BTreeMap<Address, Sighting>,
}

struct Sighting {
    at: Instant,
    /// Why the replica cannot confirm writes.
    fault: Option<&'static str>,
}

impl Shard {
    pub(super) fn new(report: Report) -> Self {
        let mut shard = Self {
            server: report.server.clone(),
            offset: 0,
            refuses_writes: false,
            required: initial_requirement(&report),
            online: 0,
            disruption: None,
            known: BTreeMap::new(),
        };
        shard.update(report);
        shard
    }

    pub(super) fn update(&mut self, report: Report) {
        let (server, last) = (&report.server, &self.server);
        let is_same_primary =
            server.is_primary() && last.is_primary() && server.is_same_server(last);
        if !is_same_primary {
            (self.required, self.offset) = (self.required.for_new_primary(), 0);
            self.known.clear();
        } else if last.needs_replicas() && !server.needs_replicas() {
            // The operator has told the primary to do without the replicas that it lacks.
            self.required = initial_requirement(&report);
        }
        let (online, counts) = (count_online(&report.replicas), self.counts());
        if !is_same_primary || online < self.online {
            let listed = report.replicas_max.filter(|_| server.is_clustered());
            let before = counts.expected().max(listed.unwrap_or_default());
            self.disruption = Some((before, server.described_at));
        }
        if server.is_primary() {
            self.observe(&report);
        } else {
            self.required = RequiredReplicas::new(1);
        }
        self.online = online;
        (self.server, self.offset) = (report.server, report.offset);
        self.refuses_writes = report.refuses_writes;
    }

    pub(super) const fn miss_update(&mut self) {
        self.required.miss_observation();
    }

    pub(super) fn counts(&self) -> Counts {
        let recent = self.disruption.filter(|(_, at)| at.elapsed() < RETURN_TIME);
        Counts {
            required: self.required.get(),
            expects_unseen: self.required.expects_unseen(),
            online: self.online,
            returning: recent.map_or(0, |(before, _)| before),
        }
    }

    /// Returns whether the counts are those of `server` as a primary.
    pub(super) fn is_led_by(&self, server: &Identity) -> bool {
        self.server.is_primary() && self.server.is_same_server(server)
    }

    /// Returns whether a replica is missing, so that the next report must show what else the node lacks.
    pub(super) const fn is_short(&self) -> bool {
        self.required.is_unmet() || self.refuses_writes
    }

    /// Returns whether `server` is a primary whose replicas may now follow another. One that has never
    /// had a replica has no successor.
    pub(super) fn may_be_replaced(&self, server: &Identity) -> bool {
        let refuses_writes = match self.is_led_by(server) {
            true => self.refuses_writes,
            // It is newer than the latest report.
            false => server.lacks_all_replicas(),
        };
        refuses_writes && !server.is_clustered() && self.required.get() > 0
    }

    /// Returns each replica that writes do not wait for, with its fault.
    pub(super) fn dropped_replicas(&self) -> impl Iterator<Item = (&Address, &'static str)> {
        let known = self.known.iter().filter(|_| !self.required.is_unmet());
        known.filter_map(|(address, sighting)| Some((address, sighting.fault?)))
    }

    fn observe(&mut self, report: &Report) {
        let (at, offset) = (report.server.described_at, self.offset);
        let is_in_sync = |replica: &&Replica| replica.is_online && replica.offset >= offset;
        let in_sync = || report.replicas.iter().filter(is_in_sync);
        self.required.observe(Observation {
            at,
            in_sync: in_sync().count() as u32,
            proven: in_sync().filter(|replica| replica.offset > 0).count() as u32,
            deployment: match report.server.is_clustered() {
                true => Deployment::Cluster {
                    majority_seen_at: report.majority_seen_at,
                    needs_replica: report.server.needs_replicas(),
                },
                false => Deployment::Standalone,
            },
        });

        let known_before = self.known.len();
        for replica in &report.replicas {
            let fault = match replica.is_online {
                true => (!is_in_sync(&replica)).then_some("is behind or does not answer"),
                false => Some("is still copying the data"),
            };
            let sighting = Sighting { at, fault };
            self.known.insert(replica.address.clone(), sighting);
        }
        // A replica with a new address takes the place of one that has gone.
        let mut added = self.known.len() - known_before;
        self.known.retain(|_, sighting| {
            if sighting.at == at {
                return true;
            }
            sighting.fault = Some("has disconnected");
            let is_replaced = added > 0;
            added = added.saturating_sub(1);
            !is_replaced && at - sighting.at < REPORT_TIME
        });
    }
}

impl Counts {
    /// Returns how many replicas the shard has, including those that have only just gone.
    pub(super) fn expected(self) -> u32 {
        self.online.max(self.returning)
    }
}

/// Returns what writes need on a primary of which the gateway knows only this report.
fn initial_requirement(report: &Report) -> RequiredReplicas {
    let online = count_online(&report.replicas);
    match report.replicas_max {
        Some(listed) if report.server.is_clustered() => RequiredReplicas::new(listed.max(online)),
        _ if online == 0 => RequiredReplicas::new(report.server.needs_replicas().into()),
        Some(most) if online >= most => RequiredReplicas::new(online),
        _ => RequiredReplicas::expecting_unseen(online),
    }
}

#[cfg(test)]
mod tests;
