//! Remembers that an address leads new connections to a server which the gateway does not use.

use std::time::Duration;

use tokio::time::Instant;

use super::identity::Identity;

/// How long a diversion lasts after it was last seen. It spans two checks of the address, because a
/// proxy may alternate between two servers.
const MEMORY: Duration = Duration::from_secs(10);
/// How long an address may lead to a replica during an ordinary failover, until a proxy catches up.
const FAILOVER_TIME: Duration = Duration::from_secs(3);
/// How long an address may lead only to another primary. Sentinel demotes a former primary that has
/// restarted within less.
const ABSENCE_MAX: Duration = Duration::from_secs(15);

/// The connections that have reached another primary, since the last that reached the gateway's own.
///
/// Unlike a [`Diversion`], this does not fade. An address that stops answering has not come back.
#[derive(Default)]
pub(super) struct Absence {
    since: Option<Instant>,
    is_left_behind: bool,
}

impl Absence {
    /// Records that the backend's address has again led to a primary other than the one in use.
    /// Once that has lasted for `ABSENCE_MAX`, the gateway counts as left behind.
    pub(super) fn extend(&mut self) {
        let since = self.since.get_or_insert_with(Instant::now);
        self.is_left_behind = since.elapsed() >= ABSENCE_MAX;
    }

    /// Returns whether the address has clearly moved for good.
    pub(super) const fn is_left_behind(&self) -> bool {
        self.is_left_behind
    }
}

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
