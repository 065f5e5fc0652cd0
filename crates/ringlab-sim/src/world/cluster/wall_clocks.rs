//! The servers' wall clocks, which may be days off, and what the servers learn of each other's.

use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use ringlab_core::time::Instant;

use super::Cluster;

#[derive(Clone, Debug, Default)]
pub(super) struct WallClocks {
    /// How many seconds each wrong clock is ahead.
    offsets: SortedMap<NodeId, i64>,
    /// Whether servers learn of each other's clocks. If not, each assumes that all agree with its own.
    are_shared: bool,
}

impl Cluster {
    /// Makes the servers report their clocks to each other from now on, when they connect and at
    /// each [`Self::poll_clocks`].
    pub fn share_clocks(&mut self) {
        self.wall_clocks.are_shared = true;
        for id in self.hosts.keys().copied().collect::<Vec<_>>() {
            self.introduce_clocks(id);
        }
    }

    /// Tells every running server the time on the clock of every other.
    pub fn poll_clocks(&mut self) {
        if !self.wall_clocks.are_shared {
            return;
        }
        let mut running: Vec<NodeId> = self.hosts.keys().copied().collect();
        running.retain(|&id| self.is_up(id) && !self.is_paused(id));
        for &peer in &running {
            let unix_time = Some(self.wall_time(peer, self.local_time(peer)));
            for &id in running.iter().filter(|&&id| id != peer) {
                self.handle(id, Input::PeerClock { peer, unix_time });
            }
        }
    }

    /// Sets a server's wall clock `seconds` ahead of the right time. Its timers are not affected.
    pub fn set_wall_clock(&mut self, id: NodeId, seconds: i64) {
        self.wall_clocks.offsets.insert(id, seconds);
        let epoch = self.wall_time(id, Instant::ZERO);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.node.set_wall_clock(Instant::ZERO, epoch);
        }
    }

    /// Returns what a node's wall clock shows when its monotonic clock shows `local`.
    pub(super) fn wall_time(&self, id: NodeId, local: Instant) -> Duration {
        let seconds = self.wall_clocks.offsets.get(&id).copied().unwrap_or(0);
        let (time, offset) = (
            self.unix_time_at(local),
            Duration::from_secs(seconds.unsigned_abs()),
        );
        if seconds < 0 {
            time - offset
        } else {
            time + offset
        }
    }

    /// Tells a server that has started, and its peers, that they have yet to read each other's clocks.
    pub(super) fn introduce_clocks(&mut self, id: NodeId) {
        if !self.wall_clocks.are_shared {
            return;
        }
        let peers = self.peers_of(id);
        for (id, peer) in peers.into_iter().flat_map(|peer| [(id, peer), (peer, id)]) {
            let unix_time = None;
            self.handle(id, Input::PeerClock { peer, unix_time });
        }
    }
}
