//! Node lifecycle and disk timing. A disk outlives its node, which recovers from it on restart.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::internal::protocol::{AppendId, Record};
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::Input;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;

use super::{Cluster, Detail, Node, NodeDisk, Observed, ScheduledEvent};
use crate::world::disk::{DiskOptions, SimulatedDisk};

/// Estimated memory per point of a ring, allowing for the driver's own copy.
const POINT_BYTES: usize = 48;

/// A simulated machine: a node and its disk.
#[derive(Debug)]
pub(super) struct Host {
    pub(super) node: Node,
    pub(super) disk: NodeDisk,
    unsynced: Unsynced,
    /// Whether the node has crashed and not restarted.
    pub(super) is_down: bool,
    /// Whether the disk is known to have been wiped or restored since the node last started.
    pub(super) is_stale: bool,
}

/// Appends that have not been synced yet.
#[derive(Clone, Debug, Default)]
struct Unsynced {
    bytes: u64,
    appends: VecDeque<AppendId>,
}

impl Host {
    pub(super) fn new(node: Node, disk: NodeDisk) -> Self {
        Self {
            node,
            disk,
            unsynced: Unsynced::default(),
            is_down: false,
            is_stale: false,
        }
    }
}

impl Clone for Host {
    fn clone(&self) -> Self {
        let disk = Rc::new(RefCell::clone(&self.disk));
        Self {
            node: self.node.fork(disk.clone()),
            disk,
            unsynced: self.unsynced.clone(),
            is_down: self.is_down,
            is_stale: self.is_stale,
        }
    }
}

impl Cluster {
    /// Estimates the memory of this copy of the cluster, with its share of the files and the ring
    /// that it has in common with other copies.
    pub(crate) fn memory_bytes(&self) -> u64 {
        let host_bytes = |host: &Host| {
            let ring = host.node.layout().map(Layout::reads);
            let ring = ring.map_or(0, |ring| {
                ring.point_count() * POINT_BYTES / Arc::strong_count(ring)
            });
            host.node.fork_bytes() + (ring + host.disk.borrow().memory_bytes()) as u64
        };
        let queued = self.pauses.inputs().count();
        let events = (queued + self.pending_events()) * size_of::<ScheduledEvent>();
        self.hosts
            .values()
            .map(|host| host_bytes(host))
            .sum::<u64>()
            + events as u64
    }

    /// Crashes a node if it is running.
    ///
    /// The node loses its timers and possibly its unsynced data, and its pending requests go
    /// unanswered. Until it restarts, its inputs are dropped and [`node`](Self::node) returns its
    /// state at the time of the crash.
    pub(in crate::world) fn crash(&mut self, node: NodeId) {
        let Some(host) = self.hosts.get_mut(&node).filter(|host| !host.is_down) else {
            return;
        };
        host.is_down = true;
        host.unsynced = Unsynced::default();
        host.disk.borrow_mut().crash();
        self.pauses.end(node);
        if let Some(batches) = &mut self.batches {
            batches.handle_crash(node);
        }
        self.timers.retain(|owner| owner != node);
        self.record(Detail::Protocol, || Observed::Crashed(node));
    }

    /// Crashes a node and erases its disk. After a restart it has no layout, although the other
    /// nodes still consider it a member. Does nothing for an unknown node.
    pub(in crate::world) fn wipe(&mut self, node: NodeId) {
        self.crash(node);
        if let Some(host) = self.hosts.get_mut(&node) {
            host.disk.borrow_mut().wipe();
            host.is_stale = true;
            self.record(Detail::Protocol, || Observed::Wiped(node));
        }
    }

    /// Crashes a node and replaces its disk with `copy`, as if restored from a backup. Does nothing
    /// for an unknown node.
    pub fn roll_back(&mut self, node: NodeId, mut copy: SimulatedDisk) {
        self.crash(node);
        if let Some(host) = self.hosts.get(&node) {
            copy.crash();
            host.disk.replace(copy);
        }
    }

    /// Crashes a node and replaces its files with those of `copy`. The disk keeps its faults.
    pub fn restore(&mut self, node: NodeId, copy: &SimulatedDisk, is_flagged: bool) {
        self.crash(node);
        if let Some(host) = self.hosts.get_mut(&node) {
            host.disk.borrow_mut().restore_files(copy);
            host.is_stale = is_flagged;
            self.record(Detail::Protocol, || Observed::Wiped(node));
        }
    }

    /// Crashes a node and removes it from the simulation, along with its disk.
    pub(in crate::world) fn destroy(&mut self, node: NodeId) {
        self.crash(node);
        self.remove_hosts(|other| other.id() == node);
    }

    /// Returns whether a node exists and has not crashed. A paused node counts as up.
    #[must_use]
    pub fn is_up(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| !host.is_down)
    }

    /// Returns a node's disk, for inspection or fault injection.
    #[must_use]
    pub fn disk(&self, node: NodeId) -> Option<&NodeDisk> {
        self.hosts.get(&node).map(|host| &host.disk)
    }

    /// Returns the size of every disk.
    pub const fn disk_bytes(&self) -> u64 {
        self.disks.capacity_bytes()
    }

    /// Sets the factor by which a node's disk latency is multiplied.
    pub(in crate::world) fn slow_disk(&mut self, node: NodeId, factor: u32) {
        self.disks.slow_down(node, factor);
    }

    /// Holds the syncs of all disks until `end`, as when the volume that they share stalls.
    pub fn stall_disks(&mut self, end: Instant) {
        self.disks.stall_until(end);
    }

    pub(super) fn handle_append(&mut self, node: NodeId, id: AppendId, record: Record) {
        if let Some(host) = self.hosts.get_mut_near(&node, node.index()) {
            host.unsynced.bytes += DiskOptions::bytes_of(&record);
            host.unsynced.appends.push_back(id);
        }
        if self.detail != Detail::Events {
            self.observations.push(Observed::Appended(node, id, record));
        }
    }

    /// Schedules a sync for when the disk will have written the pending bytes.
    pub(super) fn sync(&mut self, node: NodeId) {
        let Some(host) = self.hosts.get_mut_near(&node, node.index()) else {
            return;
        };
        let bytes = std::mem::take(&mut host.unsynced.bytes);
        let duration = host.disk.borrow().time_to_sync(bytes);
        let at = if self.completes_syncs_early() {
            self.now
        } else {
            self.disks.sync_end(node, self.now, duration)
        };
        let input = self.disks.sync_input();
        self.schedule.push(at, ScheduledEvent::Input(node, input));
    }

    /// Lets the nodes sync in the background, and so handle other inputs during a sync.
    pub const fn sync_in_background(&mut self) {
        self.disks.sync_in_background();
    }

    /// Lets present and future nodes flush and compact in the background.
    pub fn compact_in_background(&mut self) {
        self.disks.compact_in_background();
        for host in self.hosts.values() {
            self.disks.attach(&host.disk);
        }
    }

    /// Schedules the end of a background sync.
    pub(super) fn schedule_sync_end(&mut self, node: NodeId) {
        let at = self
            .disks
            .background_sync_end(node, self.now, &mut self.rng);
        let finish = ScheduledEvent::Input(node, Input::FinishSync);
        self.schedule.push(at, finish);
    }

    fn completes_syncs_early(&self) -> bool {
        self.interceptor
            .as_ref()
            .is_some_and(|interceptor| interceptor.completes_syncs_early())
    }

    /// Handles a node's report that its appends up to `last` are durable. With the early-sync bug
    /// injected, they become durable only later.
    pub(super) fn handle_stored(&mut self, node: NodeId, last: AppendId) {
        if self.completes_syncs_early() {
            let at = self.now + self.disks.sync_latency();
            self.schedule.push(at, ScheduledEvent::Stored(node, last));
        } else {
            self.mark_durable(node, last);
        }
    }

    pub(super) fn mark_durable(&mut self, node: NodeId, last: AppendId) {
        let Some(host) = self.hosts.get_mut_near(&node, node.index()) else {
            return;
        };
        while let Some(id) = host.unsynced.appends.pop_front_if(|id| *id <= last) {
            if self.detail == Detail::Protocol {
                self.observations.push(Observed::Stored(node, id));
            }
        }
    }
}

/// Groups the initial records by the nodes that replicate them.
pub(super) fn records_by_owner(
    records: Vec<(Key, Siblings)>,
    ring: &Ring,
    settings: Settings,
) -> SortedMap<NodeId, Vec<(Key, Siblings)>> {
    let mut by_owner = SortedMap::<_, Vec<_>>::new();
    for (key, siblings) in records {
        for &node in &*ring.preference_list(key.token(), settings.replication) {
            by_owner
                .entry(node)
                .or_default()
                .push((key.clone(), siblings.clone()));
        }
    }
    by_owner
}
