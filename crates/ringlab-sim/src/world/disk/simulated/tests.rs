//! Tests of the simulated disk, and of the LSM engine under disk faults and power loss.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::rc::Rc;

use proptest::prelude::*;
use ringlab_core::internal::conformance::{LsmFixture, TINY, conforms, finds_bug, key};
use ringlab_core::internal::property::{holds, is_broken};
use ringlab_core::internal::storage::{Lsm, LsmError, LsmSettings, StorageEngine, Work};
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::Siblings;

use super::*;

type Shared = Rc<RefCell<SimulatedDisk>>;
type Content = BTreeMap<Key, Siblings>;

const WRITES: u8 = 60;

fn disk(faults: DiskFaults, seed: u64) -> SimulatedDisk {
    SimulatedDisk::new(DiskOptions::SOLID_STATE, faults, seed)
}

fn fixture(seed: u64, faults: DiskFaults) -> LsmFixture<SimulatedDisk> {
    LsmFixture::new(disk(faults, seed), SimulatedDisk::crash)
}

#[test]
#[ignore = "long campaign"]
fn lsm_conforms_across_crashes() {
    let test = "disk::simulated::tests::lsm_conforms_across_crashes";
    conforms(test, 1_000, |seed| fixture(seed, DiskFaults::NONE));
}

#[test]
fn conformance_suite_catches_lying_sync() {
    let lying = DiskFaults {
        lying_sync: MILLION / 2,
        ..DiskFaults::NONE
    };
    assert!(finds_bug(500, |seed| fixture(seed, lying)));
}

/// On a full disk, the log needs the space taken by a partially written table.
#[test]
fn abandoning_flush_frees_space() {
    let in_memory = LsmSettings {
        memtable_bytes: 1 << 22,
        ..TINY
    };
    let mut lsm = Lsm::open(disk(DiskFaults::NONE, 1), in_memory).unwrap();
    let value = |length| Siblings::preloaded(Value::new(&vec![7; length]).unwrap());
    for number in 0..WRITES {
        lsm.put(&key(number), &value(20_000)).unwrap();
    }
    lsm.sync().unwrap();
    lsm.set_settings(TINY).unwrap();
    let is_large_table = |(name, bytes): (&str, usize)| name.ends_with(".table") && bytes > 200_000;
    while !lsm.disk().files().any(is_large_table) {
        assert_eq!(lsm.work(10_000).unwrap(), Work::More);
    }
    let mut faults = DiskFaults::NONE;
    faults.capacity_bytes = lsm.disk().used_bytes();
    lsm.disk_mut().set_faults(faults);
    lsm.put(&key(0), &value(100_000)).unwrap();
    assert_eq!(lsm.sync().unwrap_err(), LsmError::Disk(DiskError::Full));
    lsm.abort_jobs();
    lsm.sync().unwrap();
}

#[test]
fn counts_loss_of_synced_data() {
    for lies in [false, true] {
        let faults = DiskFaults {
            lying_sync: if lies { MILLION } else { 0 },
            ..DiskFaults::NONE
        };
        let broken = |seed| {
            let mut disk = disk(faults, seed);
            disk.create("log").unwrap();
            for _ in 0..9 {
                disk.append("log", &[7; 100]).unwrap();
                disk.sync("log").unwrap();
            }
            disk.append("log", &[7; 100]).unwrap();
            disk.crash();
            disk.fault_counts().broken_promises
        };
        let broken: u64 = (0..20).map(broken).sum();
        assert_eq!(broken > 10, lies, "{broken} of 20");
    }
}

fn record(number: u8) -> Siblings {
    Siblings::preloaded(Value::new(&vec![number; usize::from(number % 50)]).unwrap())
}

fn content<D: Disk>(lsm: &Lsm<D>) -> Result<Content, LsmError> {
    let mut content = Content::new();
    lsm.visit(TokenRange::whole(Token(0)), &mut |key, record| {
        content.insert(key.clone(), record.clone());
        ControlFlow::Continue(())
    })?;
    Ok(content)
}

/// Writes, syncs and compacts until done or until the first error. Returns the expected content
/// after each write, and the number of writes that were synced.
fn write(shared: &Shared) -> (Vec<Content>, usize) {
    let (mut states, mut synced) = (vec![Content::new()], 0);
    let mut run = || -> Result<(), LsmError> {
        let mut lsm = Lsm::open(shared.clone(), TINY)?;
        for number in 0..WRITES {
            let (key, record) = (key(number % 20), record(number));
            lsm.put(&key, &record)?;
            let mut state = states.last().unwrap().clone();
            state.insert(key, record);
            states.push(state);
            if number % 5 == 4 {
                synced = lsm.sync()?.0 as usize;
            }
            if number % 3 == 2 {
                lsm.work(300)?;
            }
        }
        Ok(())
    };
    let _ = run();
    (states, synced)
}

#[test]
fn lsm_survives_power_loss_at_any_operation() {
    for operations in 1.. {
        let shared = Rc::new(RefCell::new(disk(DiskFaults::NONE, operations)));
        shared.borrow_mut().cut_power_after(operations);
        let (states, synced) = write(&shared);
        if !shared.borrow().is_off() {
            assert!(operations > 100, "finished in only {operations} operations");
            assert_eq!(states.len(), usize::from(WRITES) + 1);
            return;
        }
        shared.borrow_mut().crash();
        for while_opening in 1..12 {
            shared.borrow_mut().cut_power_after(while_opening);
            let _ = Lsm::open(shared.clone(), TINY);
            shared.borrow_mut().crash();
        }
        let lsm = Lsm::open(shared.clone(), TINY);
        let lsm = lsm.unwrap_or_else(|error| panic!("after {operations}: {error}"));
        let content = content(&lsm).unwrap();
        let writes = states.iter().position(|state| *state == content);
        let writes =
            writes.unwrap_or_else(|| panic!("after {operations}: not a prefix of the writes"));
        assert!(
            writes >= synced,
            "after {operations}: {writes} of {synced} synced"
        );
        assert_eq!(lsm.scrub().unwrap(), [], "after {operations}");
    }
}

/// Checks that the disk counts a durability violation whenever the engine silently loses synced
/// data. `inject_bug` simulates a disk that does not count them.
fn check_silent_losses(
    (seed, mut faults, operations): (u64, DiskFaults, u64),
    inject_bug: bool,
) -> Result<(), TestCaseError> {
    (faults.read_error, faults.capacity_bytes) = (0, u64::MAX);
    let shared = Rc::new(RefCell::new(disk(faults, seed)));
    shared.borrow_mut().cut_power_after(operations);
    let (states, synced) = write(&shared);
    shared.borrow_mut().crash();
    shared.borrow_mut().set_faults(DiskFaults::NONE);
    let opened = Lsm::open(shared.clone(), TINY);
    let Some(content) = opened.ok().and_then(|lsm| content(&lsm).ok()) else {
        return Ok(());
    };
    let is_intact = states[synced..].contains(&content);
    let is_counted = !inject_bug && shared.borrow().fault_counts().broken_promises > 0;
    prop_assert!(
        is_intact || is_counted,
        "{:?}",
        shared.borrow().fault_counts()
    );
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn counts_every_silent_loss() {
    let test = "disk::simulated::tests::counts_every_silent_loss";
    let inputs = || (any::<u64>(), faults(), 1_u64..300);
    holds(test, 3_000, inputs(), |input| {
        check_silent_losses(input, false)
    });
    assert!(is_broken(300, inputs(), |input| {
        check_silent_losses(input, true)
    }));
}

/// A corrupt log record is revealed by the synced length in the next record, unless that record is
/// torn or lost in the crash.
#[test]
fn only_intact_append_reveals_corruption() {
    let broken = |follow: fn(&mut SimulatedDisk)| {
        let mut disk = disk(DiskFaults::NONE, 1);
        let append = |disk: &mut SimulatedDisk, flipped_bit| {
            let faults = DiskFaults {
                flipped_bit,
                ..DiskFaults::NONE
            };
            disk.set_faults(faults);
            disk.append("1.log", &[7; 100]).unwrap();
            disk.sync("1.log").unwrap();
            disk.set_faults(DiskFaults::NONE);
        };
        disk.create("1.log").unwrap();
        for flipped_bit in [0, 0, MILLION] {
            append(&mut disk, flipped_bit);
        }
        follow(&mut disk);
        disk.crash();
        disk.fault_counts().broken_promises
    };
    let intact: fn(&mut SimulatedDisk) = |disk| {
        disk.append("1.log", &[7; 100]).unwrap();
        disk.sync("1.log").unwrap();
    };
    let lost: fn(&mut SimulatedDisk) = |disk| {
        disk.append("1.log", &[7; 100 * SECTOR_BYTES]).unwrap();
    };
    let torn: fn(&mut SimulatedDisk) = |disk| {
        let write_error = MILLION;
        disk.set_faults(DiskFaults {
            write_error,
            ..DiskFaults::NONE
        });
        disk.append("1.log", &[7; 100]).unwrap_err();
    };
    assert_eq!([intact, lost, torn, |_| {}].map(broken), [0, 1, 1, 1]);
}

/// Generates combinations of faults at high rates.
fn faults() -> impl Strategy<Value = DiskFaults> {
    let rate = || prop_oneof![2 => Just(0), 1 => Just(MILLION / 50), 1 => Just(MILLION / 5)];
    let all = (rate(), rate(), rate(), rate(), rate(), rate());
    (all, 1_000_u64..40_000).prop_map(|(all, capacity_bytes)| {
        let (flipped_bit, misdirected, read_error, write_error, sync_error, lying_sync) = all;
        DiskFaults {
            flipped_bit,
            misdirected,
            read_error,
            write_error,
            sync_error,
            lying_sync,
            slow: MILLION / 3,
            slow_times: 10,
            capacity_bytes,
            ..DiskFaults::NONE
        }
    })
}

/// Checks that every read fails or returns a value once written to that key. `inject_bug` simulates
/// an engine that does not verify checksums.
fn check_reads((seed, faults): (u64, DiskFaults), inject_bug: bool) -> Result<(), TestCaseError> {
    let shared = Rc::new(RefCell::new(disk(faults, seed)));
    let mut written = BTreeMap::<Key, BTreeSet<Siblings>>::new();
    for number in 0..WRITES {
        written
            .entry(key(number % 20))
            .or_default()
            .insert(record(number));
    }
    let was_written =
        |key: &Key, record: &Siblings| written.get(key).is_some_and(|all| all.contains(record));
    for _ in 0..3 {
        write(&shared);
        shared.borrow_mut().crash();
        // Opening and reading may fail, but any data returned must be correct.
        for salvages in [false, true] {
            let opened = if salvages {
                Lsm::salvage(shared.clone(), TINY, |_, _| Ok(()))
            } else {
                Lsm::open(shared.clone(), TINY)
            };
            let Ok(lsm) = opened else {
                continue;
            };
            for number in 0..20 {
                let key = key(number);
                if let Ok(Some(record)) = lsm.get(&key) {
                    prop_assert!(was_written(&key, &record), "{key:?} was never {record:?}");
                }
            }
            let _ = lsm.visit(TokenRange::whole(Token(0)), &mut |key, record| {
                assert!(was_written(key, record), "{key:?} was never {record:?}");
                ControlFlow::Continue(())
            });
        }
    }
    let counts = shared.borrow().fault_counts();
    prop_assert!(
        !inject_bug || counts.flipped_bits == 0,
        "corrupt data would have been returned"
    );
    Ok(())
}

#[test]
#[ignore = "long campaign"]
fn lsm_never_returns_corrupt_data() {
    let test = "disk::simulated::tests::lsm_never_returns_corrupt_data";
    let inputs = || (any::<u64>(), faults());
    holds(test, 2_000, inputs(), |input| check_reads(input, false));
    assert!(is_broken(200, inputs(), |input| check_reads(input, true)));
}

#[test]
fn faults_are_counted_and_deterministic() {
    let one_in_ten = MILLION / 10;
    let bad = DiskFaults {
        lost_sector: MILLION / 2,
        flipped_bit: one_in_ten,
        misdirected: one_in_ten,
        read_error: one_in_ten,
        write_error: one_in_ten,
        sync_error: one_in_ten,
        lying_sync: MILLION / 10 * 9,
        slow: one_in_ten,
        slow_times: 1_000,
        capacity_bytes: 150_000,
    };
    let run = |seed| {
        let mut disk = disk(bad, seed);
        disk.create("a").unwrap();
        for number in 0..200_u8 {
            let _ = disk.append("a", &[number; 1_000]);
            let _ = disk.read("a", 0, &mut [0; 10]);
            if number % 3 == 0 && number < 90 {
                let _ = disk.sync("a");
            }
        }
        disk.crash();
        let busy = disk.take_busy();
        (disk.fault_counts(), busy, disk.files["a"].bytes.clone())
    };
    let (counts, busy, bytes) = run(1);
    let DiskFaultCounts {
        lost_sectors,
        flipped_bits,
        misdirected,
        errors,
        lying_syncs,
        broken_promises,
        slow,
        full,
    } = counts;
    for count in [
        lost_sectors,
        flipped_bits,
        misdirected,
        errors,
        lying_syncs,
        broken_promises,
        slow,
        full,
    ] {
        assert!(count > 0, "{counts:?}");
    }
    assert!(busy > Duration::from_millis(10) * slow as u32, "{busy:?}");
    assert_eq!((counts, busy, bytes), run(1));
    assert_ne!(counts, run(2).0);
}
