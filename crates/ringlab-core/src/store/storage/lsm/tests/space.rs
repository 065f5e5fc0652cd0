//! Tests of an engine that manages space, on a disk of limited size.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::store::storage::disk::replace_file;
use crate::store::storage::lsm::reclaim::IDLE_TICKS;

const KIB: u64 = 1 << 10;
const SETTINGS: LsmSettings = LsmSettings {
    memtable_bytes: 32 * KIB,
    log_segment_bytes: 32 * KIB,
    ..LsmSettings::DEFAULT
};

#[derive(Clone, Debug)]
struct LimitedDisk {
    files: MemoryDisk,
    capacity: u64,
    /// Pending flush or compaction work. There is no real thread, so `finish_task` runs it.
    task: Option<Box<Task>>,
}

impl LimitedDisk {
    fn used(&self) -> u64 {
        let names = self.list().unwrap();
        names.iter().map(|name| self.length(name).unwrap()).sum()
    }
}

impl Disk for LimitedDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.create(name)
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        if self.available_bytes() < Some(bytes.len() as u64) {
            return Err(DiskError::Full);
        }
        self.files.append(name, bytes)
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.files.sync(name)
    }

    fn start_task(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        self.task = Some(task);
        Ok(())
    }

    fn finish_task(&mut self) -> Option<Box<Task>> {
        let mut task = self.task.take()?;
        task.run(self);
        Some(task)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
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

    fn available_bytes(&self) -> Option<u64> {
        Some(self.capacity.saturating_sub(self.used()))
    }
}

type Engine = Lsm<LimitedDisk>;

fn open(disk: LimitedDisk, watermark: Option<LogPosition>, settings: LsmSettings) -> Engine {
    let safeguards = Safeguards {
        watermark,
        may_upgrade: true,
        entropy: 0,
    };
    let mut lsm = Lsm::recover(disk, settings, safeguards, |_, _| Ok(())).unwrap();
    lsm.count_records(drop).unwrap();
    lsm
}

fn create(capacity: u64, settings: LsmSettings) -> Engine {
    let files = MemoryDisk::default();
    open(
        LimitedDisk {
            files,
            capacity,
            task: None,
        },
        None,
        settings,
    )
}

fn reopen(lsm: Engine) -> Engine {
    let (watermark, settings) = (lsm.watermark(), lsm.settings);
    let lsm = open(lsm.into_disk(), Some(watermark), settings);
    assert_eq!(lsm.recovery.damaged, []);
    lsm
}

fn numbered(number: u64) -> Key {
    Key::new(&number.to_be_bytes()).unwrap()
}

fn sized(bytes: u64) -> Siblings {
    Siblings::preloaded(Value::new(&vec![7; bytes as usize]).unwrap())
}

/// Writes a record to the log, and leaves it there.
fn log(lsm: &mut Engine, number: u64, record: &Siblings) {
    lsm.put(&numbered(number), record).unwrap();
    lsm.sync().unwrap();
}

fn commit(lsm: &mut Engine, number: u64, record: &Siblings) {
    log(lsm, number, record);
    lsm.work(16 * KIB).unwrap();
}

fn idle(lsm: &mut Engine) {
    for _ in 0..IDLE_TICKS + 2 {
        lsm.tick();
        settle(lsm);
    }
}

fn stored_bytes(content: &Content) -> u64 {
    let mut encoded = Vec::new();
    for (key, record) in content {
        encoded.extend(key.bytes());
        record.encode(&mut encoded);
    }
    encoded.len() as u64
}

/// Puts 1 KiB values from key `first` on until they are refused, and returns the next key.
fn fill(lsm: &mut Engine, first: u64) -> u64 {
    let mut next = first;
    while lsm.admit(KIB) {
        commit(lsm, next, &sized(KIB));
        next += 1;
        if next.is_multiple_of(50) {
            lsm.tick();
        }
    }
    next
}

#[derive(Clone, Debug)]
enum Op {
    Put(u8, u64),
    Remove(u8),
    Work(u64),
    WorkInBackground(u64),
    Tick,
    Compact,
    /// Leaves this many bytes free.
    Resize(u64),
    Reopen,
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let op = prop_oneof![
        20 => (0..40_u8, 0..600_u64).prop_map(|(key, bytes)| Op::Put(key, bytes)),
        8 => (0..40_u8).prop_map(Op::Remove),
        6 => (1..2_000_u64).prop_map(Op::Work),
        6 => (1..250_u64).prop_map(Op::WorkInBackground),
        3 => Just(Op::Tick),
        1 => Just(Op::Compact),
        2 => prop_oneof![Just(0), 0..20 * KIB, Just(1 << 30)].prop_map(Op::Resize),
        1 => Just(Op::Reopen),
    ];
    vec(op, 0..300)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn keeps_records_and_counts_live_bytes_exactly() {
    holds("counts_live_bytes_exactly", 150, ops(), |ops| {
        let mut lsm = create(1 << 30, TINY);
        let mut model = Content::new();
        let is_done = |result: Result<(), LsmError>| match result {
            Err(LsmError::Disk(DiskError::Full)) => false,
            result => result.map(|()| true).unwrap(),
        };
        for op in ops {
            match op {
                Op::Put(number, bytes) => {
                    if is_done(lsm.put(&key(number), &sized(bytes)).map(drop)) {
                        model.insert(key(number), sized(bytes));
                    }
                }
                Op::Remove(number) => {
                    if is_done(lsm.put(&key(number), &Siblings::default()).map(drop)) {
                        model.remove(&key(number));
                    }
                }
                Op::Work(budget) => drop(is_done(lsm.work(budget).map(drop))),
                Op::WorkInBackground(budget) => {
                    is_done(lsm.work_in_background(budget).map(drop));
                }
                Op::Tick => lsm.tick(),
                Op::Compact => lsm.request_compaction(),
                Op::Resize(free) => lsm.disk.capacity = lsm.disk.used() + free,
                Op::Reopen => {
                    let capacity = std::mem::replace(&mut lsm.disk.capacity, u64::MAX);
                    lsm.sync().unwrap();
                    lsm.disk.capacity = capacity;
                    lsm = reopen(lsm);
                }
            }
            prop_assert_eq!(&content(&lsm).unwrap(), &model);
            prop_assert_eq!(lsm.live_bytes(), stored_bytes(&model));
        }
        lsm.disk.capacity = 1 << 30;
        lsm.request_compaction();
        settle(&mut lsm);
        prop_assert!(!lsm.is_compacting());
        prop_assert_eq!(lsm.stats().bytes, stored_bytes(&model));
        Ok(())
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn idle_disk_use_follows_live_data() {
    // Each case rewrites or removes one key in so many, so many times.
    for (one_in, rounds, record) in [
        (1, 3, sized(500)),
        (3, 1, sized(500)),
        (1, 1, sized(200)),
        (2, 1, Siblings::default()),
        (1, 1, Siblings::default()),
    ] {
        let mut lsm = create(1 << 30, SETTINGS);
        (0..1_000).for_each(|number| commit(&mut lsm, number, &sized(500)));
        for number in (0..rounds * 1_000).filter(|number| number % 1_000 % one_in == 0) {
            commit(&mut lsm, number % 1_000, &record);
        }
        idle(&mut lsm);
        let (used, live) = (lsm.disk.used(), stored_bytes(&content(&lsm).unwrap()));
        assert!(
            used <= live + live * 2 / 5 + 2 * KIB,
            "{used} bytes for {live}"
        );
        assert!(!lsm.needs_tick());
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn busy_engine_bounds_dead_bytes() {
    let mut lsm = create(1 << 30, SETTINGS);
    for number in 0..8_000 {
        commit(&mut lsm, number % 1_000, &sized(500));
        if number % 100 == 0 {
            lsm.tick();
        }
        assert!(lsm.disk.used() < 3 * 520_000, "at write {number}");
    }
}

#[test]
fn deleting_a_fraction_makes_room_on_a_full_disk() {
    const CAPACITY: u64 = 2_048 * KIB;
    let mut lsm = create(CAPACITY, SETTINGS);
    let keys = fill(&mut lsm, 0);
    assert!(keys * KIB > CAPACITY * 3 / 4, "only {keys} keys fit");
    let mut lsm = reopen(lsm);
    for number in (0..keys).step_by(8) {
        commit(&mut lsm, number, &Siblings::default());
    }
    idle(&mut lsm);
    assert!(fill(&mut lsm, keys) - keys > keys / 16);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn overwrites_are_never_refused_while_the_live_data_fits() {
    let mut lsm = create(2_048 * KIB, SETTINGS);
    for number in 0..6_000 {
        assert!(lsm.admit(KIB), "at write {number}");
        commit(&mut lsm, number * 7 % 1_200, &sized(KIB));
        if number % 100 == 0 {
            lsm.tick();
        }
    }
}

#[test]
fn ballast_lets_deletes_through_when_others_fill_the_disk() {
    let mut lsm = create(1 << 30, SETTINGS);
    (0..500).for_each(|number| commit(&mut lsm, number, &sized(KIB)));
    idle(&mut lsm);
    lsm.disk.capacity = lsm.disk.used();
    assert!(!lsm.admit(KIB));
    (0..500).for_each(|number| commit(&mut lsm, number, &Siblings::default()));
    idle(&mut lsm);
    assert!(fill(&mut lsm, 0) > 300);
}

#[test]
fn torn_log_is_continued_on_a_full_disk() {
    let mut lsm = create(1 << 30, SETTINGS);
    for run in 0..3 {
        log(&mut lsm, run, &sized(100));
        let expected = content(&lsm).unwrap();
        let log = WAL.file_name(lsm.wal.active().number());
        lsm.disk.append(&log, &[9; 30]).unwrap();
        lsm.disk.capacity = 0;
        // The second recovery finds the empty segment that the first one created.
        lsm = reopen(reopen(lsm));
        assert_eq!((content(&lsm).unwrap(), lsm.tables()), (expected, 0));
        assert_eq!(lsm.scrub().unwrap(), []);
        lsm.disk.capacity = 1 << 30;
    }
    assert_eq!(content(&reopen(lsm)).unwrap().len(), 3);
}

#[test]
fn crash_before_the_first_watermark_is_no_loss() {
    let mut lsm = create(1 << 30, SETTINGS);
    log(&mut lsm, 0, &sized(100));
    let old_log = lsm.disk.read_all(&WAL.file_name(1)).unwrap();
    // Go back to the moment after recovery committed its manifest.
    let mut disk = reopen(lsm).into_disk();
    disk.delete(&WAL.file_name(2)).unwrap();
    disk.create(&WAL.file_name(1)).unwrap();
    disk.append(&WAL.file_name(1), &old_log).unwrap();
    let lsm = open(disk, None, SETTINGS);
    assert_eq!(lsm.recovery.damaged, []);
    assert_eq!(content(&lsm).unwrap().len(), 1);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn every_loss_of_synced_log_is_reported() {
    let settings = LsmSettings {
        log_segment_bytes: KIB,
        ..SETTINGS
    };
    let mut lsm = create(1 << 30, settings);
    (0..8).for_each(|number| log(&mut lsm, number, &sized(300)));
    let watermark = Some(lsm.watermark());
    let logs: Vec<_> = (1..=lsm.wal.active().number())
        .map(|n| WAL.file_name(n))
        .collect();
    assert!(logs.len() > 1);
    let is_reported =
        |disk, watermark| !open(disk, watermark, settings).recovery.damaged.is_empty();
    assert!(!is_reported(lsm.disk.clone(), watermark));
    let mut without_logs = lsm.disk.clone();
    for log in &logs {
        for length in 0..lsm.disk.length(log).unwrap() as usize {
            let mut disk = lsm.disk.clone();
            disk.files.file_mut(log).unwrap().truncate(length);
            assert!(is_reported(disk, watermark), "{log} cut to {length}");
        }
        let mut disk = lsm.disk.clone();
        disk.delete(log).unwrap();
        assert!(is_reported(disk, watermark), "{log} deleted");
        without_logs.delete(log).unwrap();
    }
    assert!(is_reported(without_logs, None));
}

#[test]
fn preallocated_zeros_are_no_damage_unless_they_replace_synced_records() {
    for lost_bytes in [0, 1, 150] {
        let mut lsm = create(u64::MAX, SETTINGS);
        (0..3).for_each(|number| log(&mut lsm, number, &sized(100)));
        let watermark = lsm.watermark();
        let (name, mut disk) = (WAL.file_name(watermark.segment), lsm.into_disk());
        let mut bytes = disk.read_all(&name).unwrap();
        bytes.truncate(bytes.len() - lost_bytes);
        bytes.extend([0; 4096]);
        replace_file(&mut disk, &name, &bytes).unwrap();

        let lsm = open(disk, Some(watermark), SETTINGS);
        assert_eq!(lsm.recovery.damaged.is_empty(), lost_bytes == 0);
        assert_eq!(lsm.recovery.replayed == 3, lost_bytes == 0);
    }
}

#[test]
fn a_remembered_lookup_is_forgotten_when_the_tables_change() {
    let mut lsm = create(u64::MAX, SETTINGS);
    log(&mut lsm, 0, &sized(1));
    let mut lsm = reopen(lsm);
    let mut expected = None;
    for record in [sized(2), sized(3), Siblings::default(), sized(4)] {
        assert_eq!(lsm.get(&numbered(1)).unwrap().as_deref(), expected.as_ref());
        log(&mut lsm, 1, &record);
        lsm.freeze().unwrap();
        settle(&mut lsm);
        expected = Some(record).filter(|record| !record.is_empty());
    }
}
