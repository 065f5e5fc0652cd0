//! Tests of files that another copy of the disk wrote under the same names.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Without `entropy`, the engine keeps the formats that identify no file.
fn open(disk: MemoryDisk, entropy: Option<u64>) -> Lsm<MemoryDisk> {
    let safeguards = Safeguards {
        watermark: None,
        may_upgrade: entropy.is_some(),
        entropy: entropy.unwrap_or(0),
    };
    Lsm::recover(disk, LOG_ONLY, safeguards, |_, _| Ok(())).unwrap()
}

fn value(byte: u8) -> Siblings {
    Siblings::preloaded(Value::new(&[byte; 20]).unwrap())
}

/// Returns a disk with a table and a log. They depend on `byte` in one value each, and in no length.
fn history(byte: u8, entropy: Option<u64>) -> MemoryDisk {
    let mut lsm = open(MemoryDisk::default(), entropy);
    for number in 0..50 {
        let record = value(if number == 7 { byte } else { 0 });
        lsm.put(&key(number), &record).unwrap();
    }
    lsm.freeze().unwrap();
    settle(&mut lsm);
    lsm.put(&key(100), &value(byte)).unwrap();
    lsm.sync().unwrap();
    lsm.into_disk()
}

/// Replaces a file of `disk` with that of `other`, and returns its name.
fn replace(disk: &mut MemoryDisk, other: &MemoryDisk, suffix: &str) -> String {
    let name = largest_file(disk, suffix);
    *disk.file_mut(&name).unwrap() = other.read_all(&name).unwrap();
    name
}

fn assert_set_aside(mut disk: MemoryDisk, other: &MemoryDisk, suffix: &str, lost: u8) {
    let name = replace(&mut disk, other, suffix);
    let expected = Corruption::foreign_file(name.clone());
    let offline = OfflineStore::open(&disk, None, false);
    assert_eq!(offline.problems, [expected.to_string()]);
    assert!(offline.damaged.complement().is_empty() && offline.unlisted_files == 1);

    let lsm = open(disk, Some(9));
    assert_eq!(lsm.recovery().damaged, [expected]);
    assert_eq!(lsm.get(&key(lost)), Ok(None));
    let kept = lsm.disk().read_all(&format!("{name}.corrupt"));
    assert_eq!(kept, other.read_all(&name));
}

#[test]
fn a_table_or_log_of_another_history_is_reported_and_set_aside() {
    let other = history(2, Some(2));
    assert_set_aside(history(1, Some(1)), &other, ".table", 7);
    assert_set_aside(history(1, Some(1)), &other, ".wal", 100);
}

#[test]
fn an_upgrade_identifies_the_existing_tables() {
    let upgraded = open(history(1, None), Some(1));
    assert_eq!(upgraded.recovery().damaged, []);
    let restarted = open(upgraded.into_disk(), Some(2));
    assert_eq!(restarted.recovery().damaged, []);
    assert_set_aside(restarted.into_disk(), &history(2, None), ".table", 7);
}

#[test]
fn a_corrupt_block_does_not_make_an_upgraded_table_foreign() {
    let mut disk = open(history(1, None), Some(1)).into_disk();
    let name = largest_file(&disk, ".table");
    disk.file_mut(&name).unwrap()[3] ^= 1;
    let lsm = open(disk, Some(2));
    assert_eq!(lsm.recovery().damaged, []);
    let parts = Vec::from_iter(lsm.scrub().unwrap().iter().map(|found| found.part));
    assert_eq!(parts, [Part::Block]);
}

#[test]
fn a_scrub_finds_a_table_that_was_replaced_while_in_use() {
    let mut lsm = open(history(1, Some(1)), Some(3));
    let name = replace(lsm.disk_mut(), &history(2, Some(2)), ".table");
    let found = lsm.scrubber().step(&mut lsm.scrubber().cursor(), u64::MAX);
    assert_eq!(found, Err(Corruption::foreign_file(name).into()));
}
