//! Remembers a shard's replicas, to tell one that has just gone from one that it does not have.
//!
//! A primary cannot tell a replica that has died from one that has been promoted in its place. So by
//! default a write goes on waiting for a replica that has gone, for long enough that Sentinel or the
//! cluster would have demoted the primary by then.

use std::time::{Duration, Instant};

use redis::InfoDict;

use super::identity::Identity;

/// How long a write with a given `w` expects replicas back after they have gone, or after the primary
/// has changed.
const RETURN_TIME: Duration = Duration::from_secs(10);
/// How long other writes go on waiting for them. Sentinel demotes a primary that it has replaced up to
/// 12 seconds after the replicas have left it.
const GRACE_PERIOD: Duration = Duration::from_secs(15);
/// A replica reports its offset every second. After this much silence it counts as gone, although
/// Valkey keeps it connected for another minute.
const SILENCE_MAX: Duration = Duration::from_secs(3);

/// The replicas of one shard, across refreshes and changes of its primary.
#[derive(Clone, Debug, Default)]
pub(super) struct Replicas {
    /// The last primary that answered, or the replica that has since answered in its place.
    server: Option<Identity>,
    /// The replicas that have copied the data, and are connected.
    pub(super) online: Count,
    /// Those of them that confirm writes. By default, a write waits for as many as this expects.
    pub(super) in_sync: Count,
    /// The replicas that are online and not silent.
    responsive: u32,
    /// Those of them that have yet to report an offset, and since when there have been any. One that
    /// takes long is still loading its copy, and is not in sync.
    unconfirmed: u32,
    unconfirmed_since: Option<Instant>,
    /// Whether the primary was out of reach at the last refresh.
    has_lost_primary: bool,
}

/// A number of replicas, and what it was before a recent disruption: a change of the primary, or the
/// loss of a replica.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Count {
    current: u32,
    before: u32,
    /// Until when `before` applies.
    until: Option<Instant>,
}

impl Replicas {
    pub(super) fn new(server: &Identity, info: &InfoDict) -> Self {
        // If a replica is promoted, its primary becomes one of its replicas.
        let has_primary = !server.is_primary() && !server.has_lost_link();
        let offsets = Vec::from_iter(responsive_offsets(info));
        let has_writes = info.get::<u64>("master_repl_offset") != Some(0);
        let is_unconfirmed = |offset: &&Option<u64>| has_writes && **offset == Some(0);
        let unconfirmed = offsets.iter().filter(is_unconfirmed).count() as u32;
        let responsive = offsets.len() as u32;
        Self {
            server: Some(server.clone()),
            online: Count::new(count_online(info)),
            in_sync: Count::new(responsive + u32::from(has_primary)),
            responsive,
            unconfirmed,
            unconfirmed_since: (unconfirmed > 0).then_some(server.described_at),
            has_lost_primary: false,
        }
    }

    /// Continues the history of the same shard at an `earlier` refresh, on a primary that is up.
    pub(super) fn continue_from(&mut self, earlier: &Self) {
        let (Some(server), Some(last)) = (&self.server, &earlier.server) else {
            return;
        };
        let is_new_primary = !last.is_primary() || !server.is_same_server(last);
        let has_disconnected = is_new_primary || self.online.current < earlier.online.current;
        let now = server.described_at;
        if let Some(since) = earlier.unconfirmed_since
            && self.unconfirmed > 0
            && !is_new_primary
        {
            self.unconfirmed_since = Some(since);
            if now.duration_since(since) >= SILENCE_MAX {
                self.in_sync.current -= self.unconfirmed;
            }
        }
        self.online.carry_over(earlier.online);
        self.in_sync.carry_over(earlier.in_sync);
        if has_disconnected {
            self.online
                .expect(earlier.online.expected(), now + RETURN_TIME);
        }
        if is_new_primary || self.responsive < earlier.responsive {
            // A successor was one of the replicas, and a primary that has failed does not replace it.
            let is_one_fewer = is_new_primary && earlier.has_lost_primary && server.continues(last);
            let before = earlier.in_sync.expected();
            let grace = if has_disconnected {
                GRACE_PERIOD
            } else {
                GRACE_PERIOD - SILENCE_MAX
            };
            self.in_sync
                .expect(before.saturating_sub(is_one_fewer.into()), now + grace);
        }
    }

    /// Keeps the history of an `earlier` refresh, while the shard has no primary that is up.
    pub(super) fn suspend(&mut self, earlier: &Self) {
        let mut history = earlier.clone();
        history.has_lost_primary = true;
        if let Some(replica) = self.server.take().filter(|server| !server.is_primary()) {
            history.in_sync.current = history.in_sync.current.max(self.in_sync.current);
            history.has_lost_primary = replica.has_lost_link();
            history.server = Some(replica);
        }
        *self = history;
    }

    /// Returns whether `server` has started as the primary of this replicated shard since it last had
    /// one. It then cannot know whether a replica has been promoted meanwhile, except in a cluster.
    pub(super) fn is_restart(&self, server: &Identity) -> bool {
        let is_new = |last: &Identity| !server.continues(last) && server.has_started_since(last);
        server.is_primary()
            && !server.is_clustered()
            && self.server.as_ref().is_some_and(is_new)
            && self.in_sync.expected() > 0
    }

    /// Starts the grace period again, unless it has ended.
    pub(super) fn prolong_grace(&mut self) {
        let before = self.in_sync.before_disruption();
        self.in_sync.expect(before, Instant::now() + GRACE_PERIOD);
    }
}

impl Count {
    fn new(current: u32) -> Self {
        Self {
            current,
            ..Self::default()
        }
    }

    /// Returns how many replicas the shard has, including those that have only just gone.
    pub(super) fn expected(self) -> u32 {
        self.current.max(self.before_disruption())
    }

    /// Returns how many replicas the shard had before a recent disruption, or 0 if there was none.
    pub(super) fn before_disruption(self) -> u32 {
        let is_recent = self.until.is_some_and(|until| Instant::now() < until);
        if is_recent { self.before } else { 0 }
    }

    const fn carry_over(&mut self, earlier: Self) {
        (self.before, self.until) = (earlier.before, earlier.until);
    }

    fn expect(&mut self, before: u32, until: Instant) {
        (self.before, self.until) = (before, self.until.max(Some(until)));
    }
}

/// Counts the replicas that can confirm a write. One that is still copying the data cannot.
pub(super) fn count_online(info: &InfoDict) -> u32 {
    online_replicas(info).count() as u32
}

/// Returns the offset that each replica has reported, except for those that are silent.
fn responsive_offsets(info: &InfoDict) -> impl Iterator<Item = Option<u64>> {
    online_replicas(info).filter_map(|line| {
        let number = |name| {
            let mut fields = line.split(',');
            fields.find_map(|field| field.strip_prefix(name)?.parse::<u64>().ok())
        };
        (number("lag=") < Some(SILENCE_MAX.as_secs())).then(|| number("offset="))
    })
}

/// Returns the line that describes each replica, which is empty if the server gives none.
fn online_replicas(info: &InfoDict) -> impl Iterator<Item = String> {
    let connected: u32 = info.get("connected_slaves").unwrap_or_default();
    let line = |index| info.get(&format!("slave{index}")).unwrap_or_default();
    (0..connected)
        .map(line)
        .filter(|line: &String| line.is_empty() || line.contains("state=online"))
}
