//! Compares ordered listings and saved counts with a plain map, and with damaged derived files.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Dot, Siblings};
use crate::store::storage::Lsm;
use crate::store::storage::conformance::TINY;
use crate::store::storage::disk::MemoryDisk;
use crate::store::storage::key_range::has_value;
use crate::store::storage::{
    KeyRange, LsmSettings, RangeSet, Safeguards, StorageEngine, Summary, Wait, Work,
};

type Engine = Lsm<MemoryDisk>;

#[derive(Clone, Debug)]
enum Action {
    /// Gives keys a value, a tombstone or a deletion marker.
    Write(Vec<Vec<u8>>, u8),
    /// Deletes this many of the lowest keys, as the consumer of a queue does.
    Consume(usize),
    Work(u64),
    Restart,
    /// Deletes a derived file, or flips a bit in it.
    Damage(usize, Option<usize>),
}

/// Short keys from a small alphabet, so that many repeat or are prefixes of each other.
fn key() -> impl Strategy<Value = Vec<u8>> {
    vec(proptest::sample::select(vec![0, 1, b'a', 0xFF]), 1..6)
}

fn range() -> impl Strategy<Value = KeyRange> {
    let bound = || proptest::option::of(key());
    (bound(), bound(), any::<bool>()).prop_map(|(start, end, reverse)| KeyRange {
        start: start.unwrap_or_default(),
        end,
        reverse,
    })
}

fn action() -> impl Strategy<Value = Action> {
    let damage = (any::<usize>(), any::<Option<usize>>());
    prop_oneof![
        4 => (vec(key(), 0..150), 0..5u8).prop_map(|(keys, kind)| Action::Write(keys, kind)),
        1 => (0..200usize).prop_map(Action::Consume),
        2 => (1..3_000u64).prop_map(Action::Work),
        1 => Just(Action::Restart),
        1 => damage.prop_map(|(file, at)| Action::Damage(file, at)),
    ]
}

fn record(kind: u8) -> Siblings {
    let value = Value::new(&vec![7; kind.into()]).unwrap();
    let mut record = Siblings::preloaded(value.clone());
    let later = Dot {
        counter: 2,
        ..Dot::PRELOADED
    };
    match kind {
        0 => record = Siblings::default(),
        1 => record.write(later, record.context(), None),
        2 => record.write(later, Default::default(), None),
        3 => record = Siblings::preloaded(value.expiring_at(1_000)),
        _ => {}
    }
    record
}

fn put(engine: &mut Engine, key: &[u8], kind: u8) {
    engine.put(&Key::new(key).unwrap(), &record(kind)).unwrap();
}

fn open(disk: MemoryDisk, settings: LsmSettings) -> Engine {
    let safeguards = Safeguards {
        watermark: None,
        may_upgrade: true,
        entropy: 0,
    };
    let mut engine = Lsm::recover(disk, settings, safeguards, |_, _| Ok(())).unwrap();
    engine.write_missing_key_files();
    engine
}

fn restart(mut engine: Engine) -> Engine {
    engine.sync().unwrap();
    let settings = engine.settings;
    open(engine.into_disk(), settings)
}

fn settle(engine: &mut Engine) {
    while engine.work(u64::MAX).unwrap() == Work::More {}
}

fn files(engine: &Engine, suffix: &str) -> Vec<String> {
    let mut names = engine.disk.list().unwrap();
    names.retain(|name| name.ends_with(suffix));
    names
}

/// Lists `range` in pages that cost about `budget`. Returns the keys and the number of pages.
fn list(engine: &Engine, mut range: KeyRange, budget: u64) -> Option<(Vec<Vec<u8>>, usize)> {
    let (all, mut keys) = (RangeSet::default().complement(), Vec::new());
    for pages in 1.. {
        let page = engine.first_keys(&range, &all, 50, budget, Wait::Allowed)?;
        for (key, summary) in page.keys.iter() {
            let record = engine.get(&Key::new(key).unwrap()).unwrap().unwrap();
            assert_eq!(summary, Summary::of(&record));
            keys.push(key.to_vec());
        }
        match page.boundary {
            Some(boundary) => range.skip_to(boundary),
            None => return Some((keys, pages)),
        }
    }
    None
}

fn numbered(number: u32) -> Vec<u8> {
    format!("job:{number:06}").into_bytes()
}

/// Returns an engine whose `count` keys are all in tables.
fn filled(count: u32) -> Engine {
    let mut engine = open(MemoryDisk::default(), LsmSettings::SMALL);
    (0..count).for_each(|number| put(&mut engine, &numbered(number), 200));
    engine.request_compaction();
    settle(&mut engine);
    engine
}

fn apply(action: Action, mut engine: Engine, model: &mut BTreeMap<Vec<u8>, u8>) -> Engine {
    match action {
        Action::Write(keys, kind) => {
            keys.iter().for_each(|key| put(&mut engine, key, kind));
            model.extend(keys.into_iter().map(|key| (key, kind)));
        }
        Action::Consume(count) => {
            let lowest = model.keys().take(count).cloned().collect();
            return apply(Action::Write(lowest, 1), engine, model);
        }
        Action::Work(budget) => drop(engine.work(budget).unwrap()),
        Action::Restart => return restart(engine),
        Action::Damage(file, at) => {
            let names = [KEYS_SUFFIX, RUNS_SUFFIX, "counts"].map(|suffix| files(&engine, suffix));
            let names = names.concat();
            if let Some(name) = names.get(file % names.len().max(1)) {
                let bytes = engine.disk.file_mut(name).unwrap();
                match at.and_then(|at| at.checked_rem(bytes.len())) {
                    Some(at) => bytes[at] ^= 1,
                    None => engine.disk.delete(name).unwrap(),
                }
            }
        }
    }
    engine
}

#[test]
#[ignore = "long campaign"]
fn listings_and_counts_match_a_map() {
    let test = "storage::lsm::key_index::tests::listings_and_counts_match_a_map";
    let inputs = (vec(action(), 1..16), vec(range(), 3), 1..2_000u64);
    holds(test, 60, inputs, |(actions, ranges, budget)| {
        let (mut engine, mut model) = (open(MemoryDisk::default(), TINY), BTreeMap::new());
        for action in actions {
            engine = apply(action, engine, &mut model);
            let live = model.iter().filter(|(_, kind)| has_value(&record(**kind)));
            let live: Vec<_> = live.map(|(key, _)| key.clone()).collect();
            for range in ranges.iter().chain([&KeyRange::default()]) {
                let mut expected = live.clone();
                expected.retain(|key| range.contains(key));
                if range.reverse {
                    expected.reverse();
                }
                prop_assert_eq!(list(&engine, range.clone(), budget).unwrap().0, expected);
            }
            if let Some(load) = engine.known_load() {
                prop_assert_eq!(load.keys, live.len() as u64);
                prop_assert_eq!(Ok(load), restart(engine.clone()).count_records(drop));
            }
        }
        Ok(())
    });
}

#[test]
fn a_restart_takes_the_counts_from_disk_and_keeps_no_flushed_key_in_memory() {
    let mut engine = filled(5_000);
    (4_900..5_100).for_each(|number| put(&mut engine, &numbered(number), 9));
    (0..10).for_each(|number| put(&mut engine, &numbered(number), 1));
    let mut engine = restart(engine);
    let (keys, _) = list(&engine, KeyRange::default(), u64::MAX).unwrap();
    assert!(keys.into_iter().eq((10..5_100).map(numbered)));
    assert!(engine.keys.read().in_memory.is_empty());
    let saved = (engine.known_load().unwrap(), engine.live_bytes());
    let counted = (engine.count_records(drop).unwrap(), engine.live_bytes());
    assert_eq!(saved, counted);
    assert_eq!(files(&engine, KEYS_SUFFIX).len(), engine.tables());
    assert_eq!(files(&engine, RUNS_SUFFIX), [""; 0]);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn an_earlier_release_may_change_the_tables() {
    let mut engine = filled(5_000);
    let before = engine.disk.clone();
    (5_000..10_000).for_each(|number| put(&mut engine, &numbered(number), 200));
    settle(&mut engine);
    engine.sync().unwrap();
    // A release without key files and counts leaves them as they were.
    let is_derived = |name: &String| name.ends_with(KEYS_SUFFIX) || name == "counts";
    let mut disk = engine.into_disk();
    for name in disk.list().unwrap().into_iter().filter(is_derived) {
        disk.delete(&name).unwrap();
    }
    for name in before.list().unwrap().into_iter().filter(is_derived) {
        disk.create(&name).unwrap();
        disk.append(&name, &before.read_all(&name).unwrap())
            .unwrap();
    }
    let expected = Vec::from_iter((0..10_000).map(numbered));
    let engine = open(disk, LsmSettings::SMALL);
    assert_eq!(engine.known_load(), None);
    assert_eq!(
        list(&engine, KeyRange::default(), u64::MAX).unwrap().0,
        expected
    );
    assert_eq!(files(&engine, KEYS_SUFFIX).len(), engine.tables());
    assert!(engine.keys.read().in_memory.is_empty());
}

#[test]
fn the_key_file_of_another_table_is_not_used() {
    let (mut engine, other) = (filled(100), filled(200));
    let [name] = &files(&engine, KEYS_SUFFIX)[..] else {
        panic!("one flush makes one table");
    };
    *engine.disk.file_mut(name).unwrap() = other.disk.read_all(name).unwrap();
    assert!(KeyFile::open(&engine.disk, &engine.tables.live()[0]).is_err());
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_large_table_whose_key_file_is_corrupt_is_rewritten() {
    let mut engine = filled(20_000);
    for name in files(&engine, KEYS_SUFFIX) {
        engine.disk.file_mut(&name).unwrap()[0] ^= 1;
    }
    let mut rewrites = 0;
    while list(&engine, KeyRange::default(), u64::MAX).is_none() {
        assert!(engine.needs_tick() && rewrites < 10);
        settle(&mut engine);
        rewrites += 1;
    }
    assert!(rewrites > 0);
    settle(&mut engine);
    let (keys, _) = list(&engine, KeyRange::default(), u64::MAX).unwrap();
    assert_eq!(keys.len(), 20_000);
    assert!(engine.keys.read().in_memory.is_empty());
}

#[test]
fn deleted_keys_are_passed_only_once() {
    for reverse in [false, true] {
        let mut engine = filled(2_000);
        (1..1_999).for_each(|number| put(&mut engine, &numbered(number), 1));
        let range = KeyRange {
            reverse,
            ..KeyRange::default()
        };
        let pages = |engine: &Engine, keys| {
            let (listed, pages) = list(engine, range.clone(), 1_000).unwrap();
            assert_eq!(listed.len(), keys);
            pages
        };
        assert!(pages(&engine, 2) > 5);
        assert_eq!(pages(&engine, 2), 1);
        put(&mut engine, &numbered(1_000), 9);
        assert_eq!(pages(&engine, 3), 1);
    }
}
