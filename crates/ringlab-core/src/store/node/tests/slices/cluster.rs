//! A minimal driver that fails if a single input reads or writes too much.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::*;
use crate::store::storage::disk::DiskError;

/// The most disk traffic that one input may cause.
pub(super) const CALL_BYTES_MAX: usize = 1 << 20;

/// A disk that counts the bytes read and written.
#[derive(Clone, Debug, Default)]
pub(super) struct MeteredDisk {
    pub(super) files: MemoryDisk,
    pub(super) bytes: Cell<usize>,
}

impl Disk for MeteredDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.create(name)
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        *self.bytes.get_mut() += bytes.len();
        self.files.append(name, bytes)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.sync(name)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.bytes.set(self.bytes.get() + bytes.len());
        self.files.read(name, offset, bytes)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        self.files.length(name)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.files.rename(from, to)
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.delete(name)
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        self.files.list()
    }
}

/// Nodes, indexed by id, on a network without delay or loss.
pub(super) struct Cluster {
    pub(super) nodes: Vec<Node<MeteredDisk>>,
    pub(super) events: Vec<Event>,
    settings: Settings,
    inputs: VecDeque<(usize, Input)>,
    timers: BTreeMap<(usize, Timer), Instant>,
    now: Instant,
}

impl Cluster {
    /// Starts `members` nodes that each have every key in one table.
    pub(super) fn new(members: u32) -> Self {
        let mut settings = Settings {
            r: 1,
            w: 1,
            memtable_bytes: 16 << 20,
            ..SETTINGS
        };
        settings.replication.n = members;
        let layout = Layout::settled(1, ring(members), settings.quorum_config());
        let mut cluster = Self {
            nodes: Vec::new(),
            events: Vec::new(),
            settings,
            inputs: VecDeque::new(),
            timers: BTreeMap::new(),
            now: Instant::ZERO,
        };
        let (keys, record) = (Vec::from_iter((0..KEYS).map(key)), record(1));
        for id in 0..members {
            let mut node = testing::founder(NodeId(id), settings, layout.clone());
            node.preload(None, keys.iter().map(|key| (key, &record)))
                .unwrap();
            cluster.nodes.push(node);
        }
        (0..members as usize).for_each(|id| cluster.restart(id));
        // The nodes verify their disks and compare their data.
        while cluster.now < Instant::ZERO + Duration::from_secs(5) {
            cluster.step();
        }
        cluster.events.clear();
        cluster
    }

    /// Starts an empty node and requests that it joins.
    pub(super) fn join(&mut self) {
        let id = self.nodes.len();
        self.nodes.push(self.open(id, MeteredDisk::default()));
        self.handle(id, Input::Start);
        let add = vec![spec(id as u32)];
        self.handle(
            0,
            admin(AdminCommand::Change(Arc::new(MembershipChange {
                add,
                ..MembershipChange::default()
            }))),
        );
    }

    pub(super) fn restart(&mut self, id: usize) {
        let disk = std::mem::take(self.disk(id));
        self.nodes[id] = self.open(id, disk);
        self.timers.retain(|(node, _), _| *node != id);
        self.inputs.retain(|(node, _)| *node != id);
        self.handle(id, Input::Start);
    }

    fn open(&self, id: usize, disk: MeteredDisk) -> Node<MeteredDisk> {
        testing::recovered(NodeId(id as u32), self.settings, NodeResources::new(disk))
    }

    pub(super) fn disk(&mut self, id: usize) -> &mut MeteredDisk {
        self.nodes[id].replica.storage_mut().engine_mut().disk_mut()
    }

    /// Delivers a record to one node.
    pub(super) fn store(&mut self, id: usize, key: Key, siblings: Siblings) {
        let stage = self.nodes[id].layout().unwrap().stage();
        self.handle(
            id,
            from(
                0,
                Message::Repair {
                    stage,
                    key,
                    siblings,
                },
            ),
        );
    }

    pub(super) fn handle(&mut self, id: usize, input: Input) {
        let mut effects = Vec::new();
        self.disk(id).bytes.take();
        self.nodes[id].step(self.now, &mut || 0, input, &mut effects);
        let bytes = self.disk(id).bytes.take();
        assert!(bytes <= CALL_BYTES_MAX, "one input moved {bytes} bytes");
        for effect in effects {
            match effect {
                Effect::Send { to, message } => {
                    let from = NodeId(id as u32);
                    let input = Input::Message { from, message };
                    self.inputs.push_back((to.0 as usize, input));
                }
                Effect::Sync => self.inputs.push_back((id, Input::Sync)),
                Effect::SetTimer { id: timer, at } => _ = self.timers.insert((id, timer), at),
                Effect::CancelTimer(timer) => _ = self.timers.remove(&(id, timer)),
                Effect::Observe(event) => self.events.push(event),
                _ => {}
            }
        }
    }

    /// Delivers the queued inputs, and those that they cause, and then fires the next timer.
    pub(super) fn step(&mut self) {
        while let Some((id, input)) = self.inputs.pop_front() {
            self.handle(id, input);
        }
        let (&(id, timer), &at) = self.timers.iter().min_by_key(|(_, at)| **at).unwrap();
        assert!(
            at < Instant::ZERO + Duration::from_secs(3_600),
            "the cluster is stuck"
        );
        self.timers.remove(&(id, timer));
        self.now = at;
        self.handle(id, Input::Timer(timer));
    }

    /// Runs until an event matches, and returns it.
    pub(super) fn run_until(&mut self, matches: impl Fn(&Event) -> bool) -> Event {
        loop {
            if let Some(index) = self.events.iter().position(&matches) {
                return self.events.remove(index);
            }
            self.step();
        }
    }
}
