//! Tests of the leftover tables that a large store checks after it has opened.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::storage::lsm::leftovers::SMALL_STORE_BYTES;

fn open(disk: MemoryDisk) -> Lsm<MemoryDisk> {
    let safeguards = Safeguards {
        watermark: None,
        may_upgrade: true,
        entropy: 0,
    };
    Lsm::recover(disk, LsmSettings::DEFAULT, safeguards, |_, _| Ok(())).unwrap()
}

/// Writes a table that the manifest does not list, with a block for each record, and cuts off its end.
fn leave_table(disk: &mut MemoryDisk, number: u64, records: &Content) -> String {
    let settings = LsmSettings {
        block_bytes: 128,
        ..LsmSettings::DEFAULT
    };
    let mut writer = TableWriter::create(disk, number, records.len() as u64, &settings).unwrap();
    let mut bytes = Vec::new();
    for (key, record) in records {
        encode(record, &mut bytes);
        writer.add(disk, key.token(), key.bytes(), &bytes).unwrap();
    }
    writer.finish(disk).unwrap();
    let name = sstable::file_name(number);
    disk.file_mut(&name).unwrap().pop();
    name
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_large_store_opens_first_and_then_deletes_only_what_it_supersedes() {
    let value = |bytes| Siblings::preloaded(Value::new(&vec![7; bytes]).unwrap());
    let small = Content::from_iter((0..60).map(|number| (key(number), value(200))));
    let mut lsm = open(MemoryDisk::default());
    for (key, record) in &small {
        lsm.put(key, record).unwrap();
    }
    for number in 0..=(SMALL_STORE_BYTES >> 20) as u8 {
        lsm.put(&key(100 + number), &value(1 << 20)).unwrap();
    }
    lsm.sync().unwrap();
    let mut disk = open(lsm.into_disk()).into_disk();

    let superseded = leave_table(&mut disk, 90, &small);
    // The record that the store lacks is the last, which only a later slice reaches.
    let mut with_last_copy = small.clone();
    let is_last = |key: &Key| small.keys().all(|other| other < key);
    let mut candidates = (0_u32..).map(|number| Key::new(&number.to_le_bytes()).unwrap());
    with_last_copy.insert(candidates.find(is_last).unwrap(), value(200));
    let last_copy = leave_table(&mut disk, 91, &with_last_copy);

    let mut lsm = open(disk);
    let has = |lsm: &Lsm<MemoryDisk>, name: &String| lsm.disk().list().unwrap().contains(name);
    assert!(has(&lsm, &superseded) && has(&lsm, &last_copy) && lsm.has_pending_work());
    // A restart in the middle of the checks starts them again.
    lsm.work(1).unwrap();
    let mut lsm = open(lsm.into_disk());
    settle(&mut lsm);
    assert!(!has(&lsm, &superseded) && !has(&lsm, &last_copy));
    assert_eq!(lsm.set_aside_files(), Ok(vec![last_copy + ".aside"]));
}
