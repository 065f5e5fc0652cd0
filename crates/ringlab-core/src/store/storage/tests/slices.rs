//! Checks scans, sweeps and recounts with small budgets against their one-shot results.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::super::release::LATE_WRITES_MAX;
use super::*;

type LsmStorage = Storage<Lsm<MemoryDisk>>;

fn everything() -> RangeSet {
    RangeSet::default().complement()
}

/// Returns a value or a tombstone that supersedes the preloaded row.
fn record(counter: u64) -> Siblings {
    let mut record = Siblings::preloaded(Value::new(b"row").unwrap());
    let actor = Actor {
        node: NodeId(1),
        since: 1,
    };
    let value = (!counter.is_multiple_of(3)).then(|| Value::new(b"tea").unwrap());
    record.write(Dot { actor, counter }, record.context(), value);
    record
}

fn fill<C: StorageEngine>(engine: C) -> Storage<C> {
    let mut storage = Storage::new(engine).unwrap();
    storage.try_hold(&dataset(), &everything()).unwrap();
    for number in 4..64 {
        storage
            .try_join(&key(number), &record(number.into()))
            .unwrap();
    }
    storage
}

fn filled() -> LsmStorage {
    fill(Lsm::open(MemoryDisk::default(), conformance::TINY).unwrap())
}

fn assert_pages_match<C: StorageEngine>(mut storage: Storage<C>) {
    storage
        .try_release(&range(9, 10).intersection(&range(11, 12)))
        .unwrap();
    for (from, budget) in (0..30).zip([0, 200, 1_500].into_iter().cycle()) {
        let mut tokens = range(from, from + 1);
        let mut expected = storage.try_records().unwrap();
        expected.retain(|(key, _)| tokens.contains(key.token()));
        let mut found = Vec::new();
        while !tokens.is_empty() {
            let (before, mut unspent) = (found.len(), budget);
            let collect =
                &mut |key: &Key, record: &Siblings| found.push((key.clone(), record.clone()));
            storage
                .try_scan(&mut tokens, &mut unspent, collect)
                .unwrap();
            assert!((found.len() - before) as u64 <= 1 + budget / engine::ENTRY_COST_BYTES);
        }
        assert_eq!(found, expected);
    }
}

#[test]
fn pages_cover_each_record_once() {
    assert_pages_match(filled());
    assert_pages_match(fill(MemoryEngine::default()));
}

#[test]
fn deletion_markers_use_up_the_budget() {
    let (mut storage, mut tokens) = (filled(), everything());
    storage.try_release(&tokens).unwrap();
    storage
        .try_scan(&mut tokens, &mut 100, &mut |key, _| {
            panic!("{key:?} was released")
        })
        .unwrap();
    assert!(tokens.first() > Some(Token(0)));
}

#[test]
fn tombstone_scan_in_slices_matches_one_shot() {
    let storage = filled();
    for records in [1, 25, 60, 100] {
        let mut scan = TombstoneScan::new(Token(0), records);
        while scan.advance(&storage, 100, &mut |_, _| {}).unwrap() == Work::More {}
        assert_eq!(Ok(scan.finish()), storage.try_tombstones(Token(0), records));
    }
}

/// Each round regains what the previous one released.
#[test]
fn sweep_under_writes_matches_one_shot() {
    let round = (0_u8..64, 0_u8..64, 0_u64..500, vec(0_u8..64, 0..30));
    holds(
        "sweep_under_writes_matches_one_shot",
        48,
        vec(round, 1..4),
        |rounds| {
            let (mut sliced, mut one_shot, mut counter) = (filled(), filled(), 100);
            for (from, to, budget, writes) in rounds {
                let ranges = range(from, to);
                for number in writes {
                    sliced.sweep(&ranges, budget).unwrap();
                    counter += 1;
                    for storage in [&mut sliced, &mut one_shot] {
                        storage.try_join(&key(number), &record(counter)).unwrap();
                    }
                }
                for storage in [&mut sliced, &mut one_shot] {
                    storage.try_release(&ranges).unwrap();
                }
                prop_assert_eq!(sliced.try_records(), one_shot.try_records());
                prop_assert_eq!(
                    (sliced.load(), sliced.held()),
                    (one_shot.load(), one_shot.held())
                );
                for storage in [&mut sliced, &mut one_shot] {
                    let keyspace = storage.keyspace().unwrap().clone();
                    storage.try_hold(&keyspace, &ranges).unwrap();
                }
            }
            Ok(())
        },
    );
}

#[test]
fn release_reports_swept_records_and_rows_once() {
    let mut storage = filled();
    let load = storage.load();
    while storage.sweep(&everything(), 200).unwrap() == Work::More {}
    assert_eq!(storage.try_release(&everything()), Ok(load));
}

#[test]
fn release_deletes_more_late_writes_than_are_tracked() {
    let mut storage = filled();
    while storage.sweep(&everything(), 500).unwrap() == Work::More {}
    for number in 0..LATE_WRITES_MAX + 2 {
        let key = Key::new(&number.to_le_bytes()).unwrap();
        storage.try_join(&key, &record(1)).unwrap();
    }
    storage.try_release(&everything()).unwrap();
    assert_eq!(storage.try_records(), Ok(Vec::new()));
}

#[test]
fn release_deletes_record_resurrected_behind_the_sweep() {
    let mut storage = filled();
    while storage.sweep(&everything(), 500).unwrap() == Work::More {}
    storage.engine_mut().put(&key(9), &record(1)).unwrap();
    storage.start_recount();
    storage.try_release(&everything()).unwrap();
    assert_eq!(storage.try_records(), Ok(Vec::new()));
}

#[test]
fn recount_under_writes_is_exact() {
    let (mut storage, mut slices) = (filled(), 0);
    storage.engine_mut().put(&key(200), &record(1)).unwrap();
    storage.start_recount();
    while storage.continue_recount(100).unwrap() == Work::More {
        storage.try_join(&key(slices), &record(100)).unwrap();
        slices += 1;
        if slices == 10 {
            let low = TokenRange {
                after: Token(0),
                to: Token(1 << 61),
            };
            storage.try_release(&low.into()).unwrap();
        }
    }
    assert!(slices > 20);
    assert_eq!(Ok(storage.load()), storage.load_within(&everything()));
}
