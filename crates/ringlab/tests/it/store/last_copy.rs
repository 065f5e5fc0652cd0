//! A node keeps what may be the last copy of a record: files that it cannot read, files that its
//! manifest does not list, and its data once it has been removed.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab::cluster::driver::Driver;
use ringlab::ring::{NodeId, Ring};
use ringlab::store::model::settings::Settings;
use ringlab::store::node::{NodeResources, StartError};
use ringlab::store::protocol::NodeState;
use ringlab::store::protocol::layout::{Layout, MembershipChange};
use ringlab::store::storage::disk::{Disk, DiskError, MemoryDisk, Operation};
use ringlab::store::{AdminCommand, Input, Node, Outcome, Request, RequestId};

use super::cluster::{key, put, spec};

const KEYS: u64 = 100;
const MINUTE: Duration = Duration::from_secs(60);
const SETTINGS: Settings = Settings {
    gossips: true,
    compares: true,
    ..Settings::SMALL
};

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
        let change = AdminCommand::Change(Arc::new(MembershipChange {
            lost,
            ..MembershipChange::default()
        }));
        let result = self.driver.administer(NodeId(0), change, MINUTE);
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
