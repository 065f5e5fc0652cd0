//! Tells apart the servers behind one address, and which of them has the latest writes.
//!
//! A proxy, a DNS name or a virtual IP can lead each new connection to another server. Around a
//! failover, two servers can both call themselves the primary.

use std::time::Instant;

use redis::InfoDict;

/// For how long a replica may hear nothing from its primary, which pings it every 10 seconds by
/// default.
const SILENCE_SECONDS_MAX: u64 = 11;

/// A server process, as it last described itself.
#[derive(Clone, Debug)]
pub(super) struct Identity {
    /// Changes when the server restarts.
    run_id: String,
    is_primary: bool,
    /// Whether this is a replica that no longer hears from its primary.
    has_lost_link: bool,
    /// Whether the server has been a primary, and so may hold writes of this gateway.
    has_been_primary: bool,
    is_clustered: bool,
    is_loading: bool,
    /// Whether this is a replica that is receiving a copy of its primary's data.
    is_copying: bool,
    /// The replicas that count towards `min-replicas-to-write`, if the server has that setting.
    good_replicas: Option<u32>,
    /// Names the server's history of writes. A replica gets a new one when it is promoted.
    replication_id: String,
    /// The replication ID that the server had until it was promoted.
    promoted_from: Option<String>,
    pub(super) described_at: Instant,
}

impl Identity {
    /// Reads a reply to `INFO` that has just arrived.
    pub(super) fn from_info(info: &InfoDict) -> Self {
        // Since Redis 7.0, a primary that restarts from a snapshot also reports the snapshot's ID as
        // its previous one. Unlike a promoted replica, it has received nothing from another server.
        let has_replicated = info.get::<u64>("total_net_repl_input_bytes") != Some(0);
        let is_primary = !is_replica(info);
        let is_linked = info.get::<String>("master_link_status").as_deref() == Some("up")
            && info.get::<u64>("master_last_io_seconds_ago") <= Some(SILENCE_SECONDS_MAX);
        Self {
            run_id: info.get("run_id").unwrap_or_default(),
            is_primary,
            has_lost_link: !is_primary && !is_linked,
            has_been_primary: is_primary,
            is_clustered: info.get("cluster_enabled") == Some(1),
            is_loading: info.get("loading") == Some(1),
            is_copying: info.get("master_sync_in_progress") == Some(1),
            good_replicas: info.get("min_slaves_good_slaves"),
            replication_id: info.get("master_replid").unwrap_or_default(),
            promoted_from: info.get("master_replid2").filter(|_| has_replicated),
            described_at: Instant::now(),
        }
    }

    pub(super) fn run_id(&self) -> &str {
        &self.run_id
    }

    pub(super) const fn is_primary(&self) -> bool {
        self.is_primary
    }

    pub(super) const fn has_lost_link(&self) -> bool {
        self.has_lost_link
    }

    pub(super) const fn is_clustered(&self) -> bool {
        self.is_clustered
    }

    pub(super) const fn is_loading(&self) -> bool {
        self.is_loading
    }

    pub(super) const fn is_copying(&self) -> bool {
        self.is_copying
    }

    /// Returns whether the server has `min-replicas-to-write`.
    pub(super) const fn needs_replicas(&self) -> bool {
        self.good_replicas.is_some()
    }

    /// Returns whether this is a primary that refuses writes, because it has no replica at all.
    pub(super) fn lacks_all_replicas(&self) -> bool {
        self.is_primary && !self.is_loading && self.good_replicas == Some(0)
    }

    /// Returns whether this is a replica that receives the writes of `other`.
    pub(super) fn replicates(&self, other: &Self) -> bool {
        !self.is_primary && self.replication_id == other.replication_id
    }

    pub(super) fn is_same_server(&self, other: &Self) -> bool {
        self.run_id == other.run_id
    }

    /// Takes over a later description of the same server.
    pub(super) fn update(&mut self, later: &Self) {
        let has_been_primary = self.has_been_primary || later.has_been_primary;
        *self = Self {
            has_been_primary,
            ..later.clone()
        };
    }

    /// Returns whether this server is a primary, and is either `other` itself or its *successor*: a
    /// replica of it that has been promoted.
    pub(super) fn continues(&self, other: &Self) -> bool {
        let is_successor = self.promoted_from.as_ref() == Some(&other.replication_id);
        self.is_primary && (self.is_same_server(other) || is_successor)
    }

    /// Returns whether this server is a primary that requests should not leave for `other`.
    pub(super) fn outranks(&self, other: &Self) -> bool {
        self.is_primary && !self.is_same_server(other) && !other.continues(self)
    }

    /// Returns whether requests may move to this server once they have to leave `current`. A replica
    /// may lack writes that `current` has acknowledged. In a cluster that is harmless, because replicas
    /// redirect reads.
    pub(super) const fn may_replace(&self, current: &Self) -> bool {
        self.is_primary || self.is_clustered || !current.has_been_primary
    }
}

pub(super) fn is_replica(info: &InfoDict) -> bool {
    info.get::<String>("role").as_deref() == Some("slave")
}
