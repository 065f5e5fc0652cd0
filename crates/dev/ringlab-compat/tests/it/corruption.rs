//! Corrupt files are kept, and a lost key is never reported as absent.

use std::fs;
use std::path::PathBuf;

use ringlab_core::ring::NodeId;
use ringlab_core::store::{AdminCommand, Event};

use crate::directories::{Directories, files, spec};

const KEYS: usize = 12;

/// Returns a value large enough that the keys span several blocks.
fn value() -> String {
    "x".repeat(2_000)
}

/// Creates a cluster in which every node has all keys in one table.
fn with_tables(nodes: u32) -> Directories {
    let mut dirs = Directories::create(nodes, &[]);
    for index in 0..KEYS {
        dirs.put(1, &index.to_string(), &value());
    }
    (1..=nodes).for_each(|id| dirs.restart(id));
    dirs
}

/// Counts the reads that succeed, all of which must be correct.
fn readable(dirs: &mut Directories) -> usize {
    let reads = (0..KEYS).filter_map(|index| dirs.get(1, &index.to_string()));
    reads.inspect(|read| assert_eq!(*read, value())).count()
}

struct Damage {
    quarantine: PathBuf,
    bytes: Vec<u8>,
}

impl Damage {
    /// Flips a bit in the node's first file of the given kind.
    fn new(dirs: &Directories, id: u32, kind: &str, offset: fn(&[u8]) -> usize) -> Self {
        let path = dirs.path(id).join(format!("000000000001.{kind}"));
        let mut bytes = fs::read(&path).unwrap();
        let offset = offset(&bytes);
        bytes[offset] ^= 1;
        fs::write(&path, &bytes).unwrap();
        let quarantine = path.with_added_extension("corrupt");
        Self { quarantine, bytes }
    }

    fn to_footer(dirs: &mut Directories, id: u32) -> Self {
        let damage = Self::new(dirs, id, "table", |bytes| bytes.len() - 1);
        dirs.restart(id);
        damage
    }

    fn assert_kept(&self) {
        // Closing a log removes its preallocated zeros.
        let kept = fs::read(&self.quarantine).unwrap();
        let trimmed = self.bytes.strip_prefix(&kept[..]);
        assert!(trimmed.is_some_and(|rest| rest.iter().all(|&byte| byte == 0)));
    }
}

fn accept_loss(dirs: &mut Directories) -> bool {
    let reply = dirs.cluster.admin(NodeId(1), AdminCommand::AcceptDataLoss);
    reply.unwrap().is_ok()
}

#[test]
fn only_copy_stays_unavailable_until_the_loss_is_accepted() {
    let mut dirs = with_tables(1);
    assert!(!accept_loss(&mut dirs));
    let damage = Damage::to_footer(&mut dirs, 1);
    let names_file =
        |event: &Event| matches!(event, Event::DataLost { cause, .. } if cause.contains("1.table"));
    assert!(dirs.cluster.events.iter().any(names_file));
    assert_eq!(readable(&mut dirs), 0);
    dirs.restart(1);
    assert_eq!(readable(&mut dirs), 0);

    assert!(accept_loss(&mut dirs));
    dirs.restart(1);
    assert_eq!(dirs.get(1, "0").unwrap(), "");
    assert_eq!(
        dirs.node(1).quarantined_files().unwrap(),
        ["000000000001.table.corrupt"]
    );
    damage.assert_kept();
}

#[test]
fn corrupt_block_affects_only_its_range() {
    for restarts in [false, true] {
        let mut dirs = with_tables(1);
        let damage = Damage::new(&dirs, 1, "table", |bytes| bytes.len() / 2);
        if restarts {
            dirs.restart(1);
        }
        let first = readable(&mut dirs);
        assert!((KEYS / 2..KEYS).contains(&first), "{first}");
        dirs.settle();
        assert!((KEYS / 2..KEYS).contains(&readable(&mut dirs)));
        assert!(accept_loss(&mut dirs) && dirs.node(1).is_storage_healthy());
        damage.assert_kept();
    }
}

#[test]
fn corrupt_last_write_is_not_mistaken_for_a_torn_one() {
    let mut dirs = Directories::create(1, &[]);
    dirs.put(1, "cart", &value());
    // Preallocated zeros follow the record.
    let middle = |bytes: &[u8]| bytes.iter().rposition(|&byte| byte != 0).unwrap() / 2;
    let damage = Damage::new(&dirs, 1, "wal", middle);
    dirs.restart(1);
    dirs.settle();
    assert_eq!(dirs.get(1, "cart"), None);
    damage.assert_kept();
}

#[test]
fn one_intact_replica_is_needed_and_enough() {
    for (damaged, expected) in [(1, KEYS), (2, KEYS), (3, 0)] {
        let mut dirs = with_tables(3);
        let damage: Vec<_> = (1..=damaged)
            .map(|id| Damage::to_footer(&mut dirs, id))
            .collect();
        dirs.settle();
        assert_eq!(readable(&mut dirs), expected);
        assert_eq!(dirs.node(1).load().keys, expected as u64);
        damage.iter().for_each(Damage::assert_kept);
    }
}

#[test]
fn joining_node_does_not_count_as_a_copy() {
    let mut dirs = with_tables(1);
    Damage::to_footer(&mut dirs, 1);
    dirs.restart(2);
    dirs.change(1, |change| change.add.push(spec(2)));
    assert_eq!(readable(&mut dirs), 0);
    assert!(!dirs.node(1).unrecoverable_ranges().is_empty());
}

#[test]
fn restoring_a_backup_keeps_earlier_quarantined_files() {
    let mut dirs = with_tables(1);
    let mut backup = files(dirs.path(1));
    backup.insert("000000000001.table.corrupt".into(), b"earlier".into());
    dirs.restore(1, &backup);
    Damage::to_footer(&mut dirs, 1);
    assert_eq!(dirs.node(1).quarantined_files().unwrap().len(), 2);
}
