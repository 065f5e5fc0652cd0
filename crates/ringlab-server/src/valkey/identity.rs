//! Tells apart the servers behind one address.
//!
//! A proxy, a DNS name or a virtual IP can lead each new connection to another server. Around a
//! failover, one connection may reach the new primary, and the next the former one.

use redis::InfoDict;

/// A server process, as it described itself on new connections.
#[derive(Clone)]
pub(super) struct Identity {
    /// Changes when the server restarts.
    run_id: String,
    /// Whether the server has been a primary, and so may hold writes of this gateway.
    has_been_primary: bool,
    is_clustered: bool,
}

impl Identity {
    pub(super) fn from_info(info: &InfoDict) -> Self {
        Self {
            run_id: info.get("run_id").unwrap_or_default(),
            has_been_primary: info.get::<String>("role").as_deref() != Some("slave"),
            is_clustered: info.get("cluster_enabled") == Some(1),
        }
    }

    pub(super) fn is_same_server(&self, other: &Self) -> bool {
        self.run_id == other.run_id
    }

    /// Adds what a later connection has found out about the same server.
    pub(super) fn update(&mut self, later: &Self) {
        self.has_been_primary |= later.has_been_primary;
    }

    /// Returns whether requests may move from `current` to this server. A replica may lack writes that
    /// `current` has acknowledged. In a cluster that is harmless, because replicas redirect reads.
    pub(super) const fn may_replace(&self, current: &Self) -> bool {
        self.has_been_primary || self.is_clustered || !current.has_been_primary
    }
}
