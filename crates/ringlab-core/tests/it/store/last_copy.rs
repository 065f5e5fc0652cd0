//! A node keeps what may be the last copy of a record: files that it cannot read, files that its
//! manifest does not list, and its data once it has been removed.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::cluster::Driver;
use ringlab_core::internal::offline::{OfflineScan, Source};
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::{NodeId, Ring, Weight};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::node::{NodeResources, StartError};
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};
use ringlab_core::store::storage::disk::{Disk, DiskError, MemoryDisk, Operation};
use ringlab_core::store::{AdminCommand, Input, Node, Outcome, Request, RequestId};

use super::cluster::{key, put, spec};

const KEYS: u64 = 100;
const MINUTE: Duration = Duration::from_secs(60);
const SETTINGS: Settings = Settings::SMALL;

/// Which reads of the first table fail.
#[derive(Clone, Copy, Debug, Default)]
enum Fault {
    #[default]
    None,
    WholeFile,
    FirstBlock,
}

const TABLE: &str = "000000000001.table";

#[derive(Clone, Default)]
struct FlakyDisk {
    files: Rc<RefCell<MemoryDisk>>,
    fault: Rc<Cell<Fault>>,
    /// The free space that the disk reports.
    available: Rc<Cell<Option<u64>>>,
}

impl Disk for FlakyDisk {
    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        let fails = match self.fault.get() {
            Fault::None => false,
            Fault::WholeFile => true,
            Fault::FirstBlock => offset == 0,
        };
        if fails && name == TABLE {
            return Err(DiskError::Failed {
                operation: Operation::Read,
                name: name.into(),
                reason: "injected".into(),
            });
        }
        self.files.read(name, offset, bytes)
    }
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.create(name)
    }
    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.files.append(name, bytes)
    }
    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.sync(name)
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
    fn available_bytes(&self) -> Option<u64> {
        self.available.get()
    }
}

impl FlakyDisk {
    /// Changes the last file whose name ends in `suffix`, and returns that name.
    fn edit(&self, suffix: &str, edit: impl FnOnce(&mut Vec<u8>)) -> String {
        let names = self.list().unwrap();
        let name = names.into_iter().rfind(|name| name.ends_with(suffix));
        let name = name.unwrap();
        edit(self.files.borrow_mut().file_mut(&name).unwrap());
        name
    }

    /// Returns the keys that `export --salvage` would find.
    fn salvage(&self) -> BTreeSet<Key> {
        let sources = [Source {
            disk: self.clone(),
            node: None,
            is_stale: false,
        }];
        let scan = OfflineScan::new(&sources, true, 0).unwrap();
        scan.map(|(key, _)| key).collect()
    }
}

struct Cluster {
    driver: Driver<FlakyDisk>,
    disks: Vec<FlakyDisk>,
    requests: u64,
}

impl Cluster {
    /// Starts nodes that each have all keys in [`TABLE`].
    fn new(size: u32) -> Self {
        let ring = Arc::new(Ring::with_nodes(8, (0..size).map(spec)).unwrap());
        let mut cluster = Self {
            driver: Driver::default(),
            disks: (0..size).map(|_| FlakyDisk::default()).collect(),
            requests: 0,
        };
        let create = |id: u32| {
            let layout = Layout::settled(1, ring.clone(), SETTINGS.quorum_config());
            let options = cluster.driver.start_options(NodeId(id));
            let resources = NodeResources::new(cluster.disks[id as usize].clone());
            Node::create(&options, SETTINGS, layout, resources).unwrap()
        };
        let nodes: Vec<_> = (0..size).map(create).collect();
        cluster.driver.start(nodes);
        cluster.driver.run_for(Duration::from_secs(1));
        for index in 0..KEYS {
            let outcome = cluster.request(put(&format!("key-{index}"), "value"));
            assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
        }
        cluster.driver.run_for(Duration::from_secs(1));
        (0..size).for_each(|id| cluster.restart(id).unwrap());
        cluster
    }

    fn node(&self, id: u32) -> &Node<FlakyDisk> {
        &self.driver.nodes()[&NodeId(id)]
    }

    fn restart(&mut self, id: u32) -> Result<(), StartError> {
        self.driver.stop(NodeId(id));
        let options = self.driver.start_options(NodeId(id));
        let resources = NodeResources::new(self.disks[id as usize].clone());
        self.driver
            .start([Node::recover(&options, SETTINGS, resources)?]);
        self.driver.run_for(Duration::from_secs(3));
        Ok(())
    }

    fn request(&mut self, request: Request) -> Outcome {
        self.requests += 1;
        let (number, leg) = (self.requests, 0);
        let id = RequestId { number, leg };
        self.driver.send(NodeId(0), Input::Request { id, request });
        self.driver.await_outcome(id, MINUTE).unwrap()
    }

    /// Counts the keys that can be read. No read may call a key absent.
    fn readable_keys(&mut self) -> u64 {
        let is_found = |index: &u64| match self.request(Request::get(key(&format!("key-{index}"))))
        {
            Outcome::Values(answer) => {
                assert_eq!(answer.siblings.values().count(), 1);
                true
            }
            _ => false,
        };
        (0..KEYS).filter(is_found).count() as u64
    }

    fn fail_everywhere(&self, fault: Fault) {
        self.disks.iter().for_each(|disk| disk.fault.set(fault));
    }

    fn remove_dead(&mut self, dead: &[u32]) {
        let lost: Vec<_> = dead.iter().copied().map(NodeId).collect();
        lost.iter().for_each(|&id| drop(self.driver.stop(id)));
        self.administer(AdminCommand::Change(Arc::new(MembershipChange {
            lost,
            ..MembershipChange::default()
        })));
    }

    fn administer(&mut self, command: AdminCommand) {
        let result = self.driver.administer(NodeId(0), command, MINUTE);
        assert_eq!(result, Some(Ok(())));
        self.driver.run_for(MINUTE);
    }
}

#[test]
fn recovers_by_itself_after_all_disks_fail_to_read() {
    for (size, fault) in [
        (1, Fault::FirstBlock),
        (3, Fault::FirstBlock),
        (3, Fault::WholeFile),
    ] {
        let mut cluster = Cluster::new(size);
        cluster.fail_everywhere(fault);
        assert!(cluster.readable_keys() < KEYS);
        cluster.driver.run_for(5 * MINUTE);
        let (error, _) = cluster.node(0).read_failure().unwrap();
        assert!(error.to_string().contains(TABLE), "{error}");

        cluster.fail_everywhere(Fault::None);
        cluster.driver.run_for(Duration::from_secs(5));
        for id in 0..size {
            assert!(cluster.node(id).is_storage_healthy(), "{fault:?}");
            assert_eq!(cluster.node(id).set_aside_files(), Ok(Vec::new()));
        }
        assert_eq!(cluster.readable_keys(), KEYS);
    }
}

#[test]
fn does_not_start_without_a_table_that_it_may_not_read() {
    let mut cluster = Cluster::new(1);
    cluster.fail_everywhere(Fault::WholeFile);
    let error = cluster.restart(0).unwrap_err().to_string();
    assert!(
        error.contains(TABLE) && error.contains("injected"),
        "{error}"
    );
    cluster.fail_everywhere(Fault::None);
    cluster.restart(0).unwrap();
    assert_eq!(cluster.readable_keys(), KEYS);
}

#[test]
fn replaces_a_bad_sector_from_the_other_replicas() {
    for restarts in [false, true] {
        let mut cluster = Cluster::new(3);
        cluster.disks[0].fault.set(Fault::FirstBlock);
        if restarts {
            cluster.restart(0).unwrap();
        }
        assert_eq!(cluster.readable_keys(), KEYS);
        cluster.driver.run_for(MINUTE);
        let node = cluster.node(0);
        assert!(node.is_storage_healthy() && node.possible_loss().is_none());
        assert_eq!(node.load().keys, KEYS);
        assert_eq!(node.set_aside_files(), Ok(vec![format!("{TABLE}.corrupt")]));
    }
}

#[test]
fn deletes_an_unlisted_table_only_if_its_records_are_stored() {
    let mut cluster = Cluster::new(1);
    let mut disk = cluster.disks[0].clone();
    let table = disk.read_all(TABLE).unwrap();
    let mut put_back = move || {
        disk.create(TABLE).unwrap();
        disk.append(TABLE, &table).unwrap();
    };
    cluster.disks[0].delete(TABLE).unwrap();
    cluster.restart(0).unwrap();
    put_back();
    cluster.restart(0).unwrap();
    let kept = Ok(vec![format!("{TABLE}.aside")]);
    assert_eq!(cluster.node(0).set_aside_files(), kept);

    let accept = AdminCommand::AcceptDataLoss;
    let accepted = cluster.driver.administer(NodeId(0), accept, MINUTE);
    assert_eq!(accepted, Some(Ok(())));
    assert_eq!(cluster.node(0).set_aside_files(), kept);

    // A compaction's input that a crash has left behind.
    let mut cluster = Cluster::new(1);
    let mut disk = cluster.disks[0].clone();
    let table = disk.read_all(TABLE).unwrap();
    for index in 0..KEYS {
        cluster.request(put(&format!("key-{index}"), "newer").replacing());
    }
    cluster
        .driver
        .administer(NodeId(0), AdminCommand::Compact, MINUTE);
    cluster.driver.run_for(MINUTE);
    disk.create(TABLE).unwrap();
    disk.append(TABLE, &table).unwrap();
    cluster.restart(0).unwrap();
    assert!(disk.length(TABLE).is_err());
    assert_eq!(cluster.node(0).set_aside_files(), Ok(Vec::new()));
}

#[test]
fn a_node_that_was_removed_while_down_sets_its_data_aside() {
    let mut cluster = Cluster::new(3);
    let table = cluster.disks[2].read_all(TABLE).unwrap();
    cluster.remove_dead(&[2]);
    assert_eq!(cluster.node(0).possible_loss(), None);
    for _ in 0..2 {
        cluster.restart(2).unwrap();
        let node = cluster.node(2);
        assert_eq!((node.state(), node.load().keys), (NodeState::Removed, 0));
        let kept = cluster.disks[2].read_all(&format!("{TABLE}.aside"));
        assert_eq!(kept.as_ref(), Ok(&table));
    }
}

#[test]
fn removing_a_quorum_of_replicas_leaves_a_warning() {
    let mut cluster = Cluster::new(3);
    cluster.remove_dead(&[1, 2]);
    cluster.restart(0).unwrap();
    let loss = cluster.node(0).possible_loss().unwrap();
    assert!(loss.ranges.complement().is_empty());
    let accept = AdminCommand::AcceptDataLoss;
    cluster.driver.administer(NodeId(0), accept, MINUTE);
    cluster.restart(0).unwrap();
    assert_eq!(cluster.node(0).possible_loss(), None);
}

#[test]
fn a_restored_node_keeps_unowned_values_until_it_has_room_to_set_them_aside() {
    let mut cluster = Cluster::new(5);
    let value = "v".repeat(8_000);
    for index in 0..KEYS {
        cluster.request(put(&format!("key-{index}"), &value).replacing());
    }
    cluster.driver.run_for(Duration::from_secs(1));
    let disk = cluster.disks[0].clone();
    let (snapshot, keys) = (disk.files.borrow().clone(), disk.salvage());
    cluster.administer(AdminCommand::Change(Arc::new(MembershipChange {
        reweight: vec![(NodeId(0), Weight::from_thousandths(250).unwrap())],
        ..MembershipChange::default()
    })));
    let owned = cluster.node(0).load().keys;
    disk.files.replace(snapshot);
    let mut available = 32 << 10;
    disk.available.set(Some(available));
    for _ in 0..2 {
        cluster.restart(0).unwrap();
        cluster.driver.run_for(Duration::from_secs(10));
        let node = cluster.node(0);
        assert!(node.is_low_on_space() && !node.corrupt_ranges().is_empty());
        assert_eq!(node.load().keys, keys.len() as u64);
    }
    while !cluster.node(0).corrupt_ranges().is_empty() {
        available += 32 << 10;
        assert!(available < 1 << 20);
        disk.available.set(Some(available));
        cluster.driver.run_for(Duration::from_secs(2));
    }
    assert_eq!(cluster.node(0).load().keys, owned);
    assert!(cluster.node(0).set_aside_files().unwrap().len() > 1);
    assert_eq!(disk.salvage(), keys);
}

/// Returns an only node whose journal's log has entries.
fn only_node_with_journal_entries() -> Cluster {
    let mut cluster = Cluster::new(1);
    // An idle node compacts its journal after the first change.
    for limit in [16, 17] {
        let change = AdminCommand::Configure([(Setting::SiblingsMax, limit)].into());
        let result = cluster.driver.administer(NodeId(0), change, MINUTE);
        assert_eq!(result, Some(Ok(())));
    }
    cluster
}

#[test]
fn an_only_node_names_a_damaged_file_without_records_and_serves() {
    let older = Cluster::new(1).disks[0].read_all("node").unwrap();
    for suffix in [".journal", "node", "watermarks"] {
        let mut cluster = only_node_with_journal_entries();
        if suffix == "node" {
            cluster.restart(0).unwrap();
        }
        let name = cluster.disks[0].edit(suffix, |bytes| match suffix {
            "node" => bytes.clone_from(&older),
            _ => bytes.fill(0),
        });
        cluster.restart(0).unwrap();
        let warnings = cluster.node(0).startup_warnings();
        let is_named = matches!(warnings, [warning] if warning.contains(&name));
        assert!(is_named, "{name}: {warnings:?}");
        assert_eq!(cluster.readable_keys(), KEYS);
        cluster.restart(0).unwrap();
        assert_eq!(cluster.node(0).startup_warnings(), [""; 0]);
    }
}

#[test]
fn the_lost_journal_of_an_only_node_does_not_hide_lost_records() {
    let mut cluster = Cluster::new(1);
    let mut disk = cluster.disks[0].clone();
    disk.delete(TABLE).unwrap();
    let options = cluster.driver.start_options(NodeId(0));
    Node::recover(&options, SETTINGS, NodeResources::new(disk.clone())).unwrap();
    disk.edit(".journal", Vec::clear);
    cluster.restart(0).unwrap();
    assert_eq!(cluster.readable_keys(), 0);
    assert!(!cluster.node(0).unrecoverable_ranges().is_empty());
}

#[test]
fn an_only_node_refuses_an_older_manifest_and_keeps_its_files() {
    for has_later_table in [false, true] {
        let mut cluster = Cluster::new(1);
        let disk = cluster.disks[0].clone();
        let mut other = disk.read_all("manifest").unwrap();
        if has_later_table {
            cluster.request(put("key-0", "newer").replacing());
        }
        cluster.restart(0).unwrap();
        disk.edit("manifest", |bytes| std::mem::swap(bytes, &mut other));
        let (files, error) = (disk.list(), cluster.restart(0).unwrap_err());
        assert!(matches!(error, StartError::OlderManifest { .. }), "{error}");
        assert_eq!(disk.list(), files);
        assert_eq!(disk.salvage().len() as u64, KEYS);
        disk.edit("manifest", |bytes| *bytes = other);
        cluster.restart(0).unwrap();
        assert_eq!(cluster.readable_keys(), KEYS);
    }
}
