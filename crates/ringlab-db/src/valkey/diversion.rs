//! Remembers that an address leads new connections to a server which the gateway does not use.

use std::time::Duration;

use tokio::time::Instant;

use super::identity::Identity;

/// How long a diversion lasts after it was last seen. It spans two checks of the address, because a
/// proxy may alternate between two servers.
const MEMORY: Duration = Duration::from_secs(10);
/// How long an address may lead to a replica during an ordinary failover, until a proxy catches up.
const FAILOVER_TIME: Duration = Duration::from_secs(3);

pub(super) struct Diversion {
    /// The server that the latest diverted connection has reached.
    pub(super) server: Identity,
    first_seen: Instant,
    last_seen: Instant,
}

impl Diversion {
    /// Records that a connection has just reached `server`, after any `earlier` diversion.
    pub(super) fn after(earlier: Option<&Self>, server: Identity) -> Self {
        let now = Instant::now();
        let ongoing = earlier.filter(|earlier| earlier.age() < MEMORY);
        Self {
            server,
            first_seen: ongoing.map_or(now, |ongoing| ongoing.first_seen),
            last_seen: now,
        }
    }

    /// Returns the time since it was last seen.
    pub(super) fn age(&self) -> Duration {
        self.last_seen.elapsed()
    }

    /// Returns whether an operator should know of it. Another primary matters at once, because it
    /// accepts the writes of a gateway that starts now.
    pub(super) fn needs_warning(&self) -> bool {
        let has_persisted = self.last_seen - self.first_seen >= FAILOVER_TIME;
        self.age() < MEMORY && (self.server.is_primary() || has_persisted)
    }
}
