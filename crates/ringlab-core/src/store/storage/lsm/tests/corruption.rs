//! Tests of the LSM engine with bit flips, misdirected writes, I/O errors and full disks.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::cell::RefCell;
use std::rc::Rc;

use super::*;
use crate::store::storage::disk::checksum::{Address, checksum};
use crate::store::storage::disk::{DiskError, Operation};
use crate::store::storage::{RangeSet, Storage};

/// Counts the keys that are unreadable due to corruption, and asserts that all others are intact.
fn count_unreadable(lsm: &Lsm<MemoryDisk>, state: &Content) -> usize {
    try_count_unreadable(lsm, state).unwrap()
}

/// Counts the unreadable keys, or returns the first key that is silently wrong or missing.
fn try_count_unreadable(lsm: &Lsm<MemoryDisk>, state: &Content) -> Result<usize, Key> {
    let mut count = 0;
    for (key, record) in state {
        match lsm.get(key) {
            Ok(got) if got.as_deref() == Some(record) => {}
            Ok(_) => return Err(key.clone()),
            Err(LsmError::Damaged(corruption)) => {
                assert!(RangeSet::from(corruption.range).contains(key.token()));
                count += 1;
            }
            Err(error) => panic!("{error}"),
        }
    }
    Ok(count)
}

/// Validates the test helper by recomputing checksums after corrupting the data, which simulates an
/// engine that does not verify them.
#[test]
fn helper_detects_silent_corruption() {
    let (lsm, state) = settled();
    let mut disk = lsm.disk.clone();
    for table in lsm.tables.live() {
        let blocks: Vec<Corruption> = (0..table.blocks()).map(|at| table.corruption(at)).collect();
        for pair in blocks.windows(2) {
            let (offset, end) = (pair[0].offset, pair[1].offset);
            let file = table.number() << 1 | 1;
            let block = disk.file_mut(&pair[0].file).unwrap();
            let block = &mut block[offset as usize..end as usize];
            let (bytes, sum) = block.split_last_chunk_mut().unwrap();
            *bytes.last_mut().unwrap() ^= 1;
            *sum = checksum(Address { file, offset }, bytes).to_le_bytes();
        }
    }
    let lsm = Lsm::open(disk, TINY).unwrap();
    assert!(try_count_unreadable(&lsm, &state).is_err());
}

#[test]
fn open_rejects_invalid_settings() {
    let settings = LsmSettings {
        block_bytes: 0,
        ..LsmSettings::default()
    };
    let salvaged = Lsm::salvage(MemoryDisk::default(), settings, |_, _| Ok(()));
    for opened in [Lsm::open(MemoryDisk::default(), settings), salvaged] {
        let error = opened.unwrap_err();
        assert!(matches!(error, LsmError::Settings(_)), "{error}");
    }
}

#[test]
fn detects_table_bit_flips() {
    let (lsm, state) = settled();
    let disk = lsm.into_disk();
    let name = largest_file(&disk, ".table");
    let length = disk.length(&name).unwrap() as usize;
    let mut parts = std::collections::BTreeSet::new();
    for at in 0..length {
        let mut disk = disk.clone();
        disk.file_mut(&name).unwrap()[at] ^= 1 << (at % 8);
        let corruption = match Lsm::open(disk.clone(), TINY) {
            Err(LsmError::Damaged(corruption)) => corruption,
            Err(error) => panic!("{error}"),
            Ok(lsm) => {
                let found = lsm.scrub().unwrap();
                let affects_reads = count_unreadable(&lsm, &state) > 0;
                assert!(
                    affects_reads,
                    "corrupting byte {at} affected no key: {found:?}"
                );
                assert!(content(&lsm).is_err());
                found
                    .into_iter()
                    .next()
                    .expect("scrub finds the corruption")
            }
        };
        assert_eq!(corruption.file, name);
        assert!(corruption.offset <= at as u64);
        parts.insert(format!("{:?}", corruption.part));
        let mut reported = 0;
        let salvaged = Lsm::salvage(disk.clone(), TINY, |damaged, current| {
            assert_eq!(current, &disk, "the callback runs before any write");
            reported = damaged.len();
            Ok(())
        });
        assert_eq!(salvaged.unwrap().recovery().damaged.len(), reported);
        assert!(reported <= 1);
        let unrecorded = Lsm::salvage(disk, TINY, |_, _| Err(DiskError::Full));
        assert_eq!(unrecorded.is_err(), reported > 0);
    }
    let reported: Vec<_> = parts.iter().map(String::as_str).collect();
    assert_eq!(reported, ["Block", "Filter", "Footer", "Index"]);
}

#[test]
fn salvage_reports_missing_table() {
    let mut disk = settled().0.into_disk();
    let name = largest_file(&disk, ".table");
    disk.delete(&name).unwrap();
    assert!(Lsm::open(disk.clone(), TINY).is_err());
    let lsm = Lsm::salvage(disk, TINY, |_, _| Ok(())).unwrap();
    assert_eq!(lsm.recovery().damaged[0].file, name);
}

#[test]
fn scrub_checks_manifest() {
    let (mut lsm, _) = settled();
    lsm.disk_mut().file_mut("manifest").unwrap()[0] ^= 1;
    assert_eq!(lsm.scrub().unwrap()[0].part, Part::Manifest);
}

#[test]
fn detects_manifest_bit_flips() {
    let (lsm, _) = settled();
    let disk = lsm.into_disk();
    for at in 0..disk.length("manifest").unwrap() as usize {
        let mut disk = disk.clone();
        disk.file_mut("manifest").unwrap()[at] ^= 1 << (at % 8);
        let error = Lsm::salvage(disk, TINY, |_, _| Ok(())).unwrap_err();
        assert!(
            matches!(error, LsmError::Damaged(corruption) if corruption.part == Part::Manifest)
        );
    }
    let mut missing = disk;
    missing.delete("manifest").unwrap();
    assert!(
        Lsm::open(missing, TINY).is_err(),
        "a missing manifest must not yield an empty store"
    );
}

#[test]
fn detects_misdirected_writes() {
    let (lsm, state) = settled();
    let disk = lsm.into_disk();
    let name = largest_file(&disk, ".table");
    let lsm = Lsm::open(disk.clone(), TINY).unwrap();
    let table = lsm
        .tables
        .live()
        .iter()
        .max_by_key(|table| table.bytes())
        .unwrap();
    let corruption: Vec<Corruption> = (0..2).map(|at| table.corruption(at)).collect();
    let (from, to) = (corruption[0].offset as usize, corruption[1].offset as usize);
    let mut misdirected = disk.clone();
    let file = misdirected.file_mut(&name).unwrap();
    let block = file[from..to].to_vec();
    file[to..to + block.len()].copy_from_slice(&block);
    let lsm = Lsm::open(misdirected, TINY).unwrap();
    count_unreadable(&lsm, &state);
    assert_eq!(lsm.scrub().unwrap()[0], corruption[1]);
    let mut renamed = disk;
    renamed.rename(&name, "000000999999.table").unwrap();
    let error = Table::open(&renamed, 999_999).unwrap_err();
    assert!(matches!(error, LsmError::Damaged(corruption) if corruption.part == Part::Footer));
}

#[test]
fn compaction_reports_corruption_once() {
    let (lsm, state) = settled();
    let mut disk = lsm.into_disk();
    let name = largest_file(&disk, ".table");
    disk.file_mut(&name).unwrap()[5] ^= 1;
    let mut lsm = Lsm::open(disk, TINY).unwrap();
    let mut reported = Vec::new();
    for number in 40..=255 {
        // A write can also trigger a compaction.
        if let Err(error) = lsm.put(&key(number), &record(number)) {
            reported.push(error);
            lsm.put(&key(number), &record(number)).unwrap();
        }
        while match lsm.work(u64::MAX) {
            Ok(work) => work == Work::More,
            Err(error) => {
                reported.push(error);
                true
            }
        } {}
    }
    assert_eq!(reported.len(), 1, "{reported:?}");
    let lost = count_unreadable(&lsm, &state);
    assert!(lost > 0, "reads still report the corruption");
    // Do as a replica would: resync the lost keys, then drop the corrupt blocks.
    for key in state.keys() {
        if lsm.get(key).is_err() {
            lsm.put(key, &state[key]).unwrap();
        }
    }
    let before = lsm.tables.len();
    let error = lsm
        .drop_corrupt_blocks(&name, &RangeSet::default())
        .unwrap_err();
    let LsmError::Damaged(corruption) = error else {
        panic!("{error}")
    };
    assert_eq!(
        lsm.tables.len(),
        before,
        "nothing is dropped before the loss is recorded"
    );
    lsm.drop_corrupt_blocks(&name, &corruption.range.into())
        .unwrap();
    settle(&mut lsm);
    assert_eq!(lsm.scrub().unwrap(), []);
    assert_eq!(count_unreadable(&lsm, &state), 0);
    let lsm = Lsm::open(
        {
            lsm.sync().unwrap();
            lsm.into_disk()
        },
        TINY,
    );
    assert_eq!(count_unreadable(&lsm.unwrap(), &state), 0);
}

/// An in-memory disk with injectable faults.
#[derive(Debug, Default)]
struct FaultyDisk {
    disk: MemoryDisk,
    error: Option<DiskError>,
    /// A file and offset at which reads fail.
    unreadable: Option<(String, u64)>,
    /// Bytes of capacity that are unavailable. With 0, the disk is unlimited.
    reserved: u64,
}

/// The capacity of a [`FaultyDisk`], including reserved bytes.
const CAPACITY: u64 = 32 << 10;

impl FaultyDisk {
    fn run_or_fail<T>(
        &mut self,
        operation: impl FnOnce(&mut MemoryDisk) -> Result<T, DiskError>,
    ) -> Result<T, DiskError> {
        match &self.error {
            Some(error) => Err(error.clone()),
            None => operation(&mut self.disk),
        }
    }
}

impl Disk for FaultyDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.run_or_fail(|disk| disk.create(name))
    }
    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        let names = self.disk.list()?;
        let used = names.iter().map(|name| self.disk.length(name));
        let used: u64 = used.sum::<Result<_, _>>()?;
        if self.reserved > 0 && used + self.reserved + bytes.len() as u64 > CAPACITY {
            return Err(DiskError::Full);
        }
        self.run_or_fail(|disk| disk.append(name, bytes))
    }
    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.run_or_fail(|disk| disk.sync(name))
    }
    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        let range = offset..offset + bytes.len() as u64;
        let is_hit = |(file, at): &(String, u64)| file == name && range.contains(at);
        if self.unreadable.as_ref().is_some_and(is_hit) {
            return Err(DiskError::Failed {
                operation: Operation::Read,
                name: name.into(),
                reason: "injected".into(),
            });
        }
        self.disk.read(name, offset, bytes)
    }
    fn length(&self, name: &str) -> Result<u64, DiskError> {
        self.disk.length(name)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.run_or_fail(|disk| disk.rename(from, to))
    }
    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.run_or_fail(|disk| disk.delete(name))
    }
    fn list(&self) -> Result<Vec<String>, DiskError> {
        self.disk.list()
    }
}

#[test]
fn full_disk_rejects_writes_then_recovers() {
    let mut lsm = Lsm::open(FaultyDisk::default(), TINY).unwrap();
    lsm.put(&key(0), &record(0)).unwrap();
    lsm.sync().unwrap();
    lsm.disk_mut().error = Some(DiskError::Full);
    let mut state = Content::from([(key(0), record(0))]);
    let error = (0..200).find_map(|number| {
        let (key, record) = (key(number % 20), record(number));
        let put = lsm.put(&key, &record);
        if put.is_ok() {
            state.insert(key, record);
        }
        put.err()
    });
    assert_eq!(
        error,
        Some(LsmError::Disk(DiskError::Full)),
        "buffering is bounded"
    );
    assert_eq!(lsm.sync(), Err(LsmError::Disk(DiskError::Full)));
    assert_eq!(lsm.durable(), SequenceNumber(1));
    assert_eq!(content(&lsm).unwrap(), state);
    lsm.disk_mut().error = None;
    assert!(lsm.sync().unwrap() > SequenceNumber(1));
    settle(&mut lsm);
    let disk = lsm.into_disk();
    assert_eq!(content(&Lsm::open(disk, TINY).unwrap()).unwrap(), state);
}

#[test]
fn partial_release_keeps_load_accurate() {
    let mut lsm = Lsm::open(FaultyDisk::default(), TINY).unwrap();
    for number in 0..=255 {
        lsm.put(&key(number), &record(number)).unwrap();
    }
    settle(&mut lsm);
    let mut storage = Storage::new(lsm).unwrap();
    let before = storage.load();
    storage.engine_mut().disk_mut().error = Some(DiskError::Full);
    let everything = RangeSet::from(TokenRange::whole(crate::ring::hash::Token(0)));
    storage.try_release(&everything).unwrap_err();
    let counted = storage.load();
    assert!((1..before.keys).contains(&counted.keys), "{counted:?}");
    storage.recount().unwrap();
    assert_eq!(counted, storage.load());
}

#[test]
fn failed_sync_stops_engine() {
    let mut lsm = Lsm::open(FaultyDisk::default(), TINY).unwrap();
    lsm.put(&key(0), &record(5)).unwrap();
    let failed = DiskError::Failed {
        operation: Operation::Sync,
        name: "any".into(),
        reason: "injected".into(),
    };
    lsm.disk_mut().error = Some(failed.clone());
    assert_eq!(lsm.sync(), Err(LsmError::Disk(failed)));
    lsm.disk_mut().error = None;
    assert_eq!(
        lsm.sync(),
        Err(LsmError::Stopped),
        "a retried sync proves nothing"
    );
    assert_eq!(lsm.put(&key(1), &record(1)), Err(LsmError::Stopped));
    assert_eq!(lsm.work(1), Err(LsmError::Stopped));
    assert_eq!(lsm.durable(), SequenceNumber(0));
    assert_eq!(lsm.get(&key(0)).unwrap().as_deref(), Some(&record(5)));
}

/// A read error may be temporary, so salvage reports it and does not discard the table as corrupt.
#[test]
fn failed_read_loses_nothing() {
    let (lsm, state) = settled();
    let disk = lsm.into_disk();
    let name = largest_file(&disk, ".table");
    for at in [0, disk.length(&name).unwrap() - 1] {
        let shared = Rc::new(RefCell::new(FaultyDisk {
            disk: disk.clone(),
            unreadable: Some((name.clone(), at)),
            ..FaultyDisk::default()
        }));
        let opened = Lsm::salvage(shared.clone(), TINY, |damaged, _| panic!("{damaged:?}"));
        assert!(opened.and_then(|lsm| content(&lsm)).is_err());
        shared.borrow_mut().unreadable = None;
        assert_eq!(content(&Lsm::open(shared, TINY).unwrap()).unwrap(), state);
    }
}

/// An interrupted compaction's output occupies space that recovery needs for its flush.
#[test]
fn recovery_deletes_leftovers_first() {
    let mut lsm = Lsm::open(MemoryDisk::default(), LOG_ONLY).unwrap();
    let state = write(&mut lsm, 0..200).pop().unwrap();
    lsm.sync().unwrap();
    let mut disk = lsm.into_disk();
    let leftover = sstable::file_name(99);
    disk.create(&leftover).unwrap();
    disk.append(&leftover, &vec![0; CAPACITY as usize / 2])
        .unwrap();
    let disk = FaultyDisk {
        disk,
        reserved: CAPACITY / 2,
        ..FaultyDisk::default()
    };
    let lsm = Lsm::open(disk, LOG_ONLY).unwrap();
    assert_eq!(content(&lsm).unwrap(), state);
}
