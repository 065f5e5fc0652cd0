//! Tests of tombstone scanning and purging.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::keyspace::KeyspaceBuilder;
use crate::property::holds;
use crate::ring::TokenRange;
use crate::store::model::pair::Value;
use crate::store::model::version::{Actor, Dot, VersionVector};
use crate::store::storage::RangeSet;

fn key(number: u16) -> Key {
    Key::new(&number.to_be_bytes()).unwrap()
}

fn record(counter: u64, value: Option<Value>) -> Siblings {
    let mut record = Siblings::default();
    let actor = Actor::default();
    record.write(Dot { actor, counter }, VersionVector::default(), value);
    record
}

/// Collects all tombstones in steps of `budget` records.
fn scan_in_steps(storage: &Storage, budget: usize) -> Vec<(Key, Siblings)> {
    let (mut all, mut from) = (Vec::new(), Token(0));
    loop {
        let found = storage.tombstones(from, budget);
        all.extend(found.records);
        match found.until {
            Some(Token(u64::MAX)) | None => return all,
            Some(until) => from = Token(until.0 + 1),
        }
    }
}

#[test]
fn scan_finds_each_tombstone_once() {
    let writes = vec((0_u16..200, any::<bool>()), 0..80);
    holds(
        "scan_finds_each_tombstone_once",
        300,
        (writes, 1_usize..20),
        |(writes, budget)| {
            let mut storage = Storage::default();
            for (counter, &(number, is_deletion)) in writes.iter().enumerate() {
                let value = (!is_deletion).then(|| Value::new(b"1").unwrap());
                storage.join(&key(number), &record(counter as u64 + 1, value));
            }
            let is_tombstone = |record: &Siblings| record.values().next().is_none();
            let all = storage.records().filter(|(_, record)| is_tombstone(record));
            let all: Vec<_> = all
                .map(|(key, record)| (key.clone(), record.clone()))
                .collect();
            prop_assert_eq!(scan_in_steps(&storage, budget), all);
            Ok(())
        },
    );
}

#[test]
fn scan_skips_tombstone_over_preloaded_row() {
    let mut builder = KeyspaceBuilder::new(1);
    builder.push(key(1).bytes(), 1, None).unwrap();
    let everything = RangeSet::from(TokenRange::whole(Token(0)));
    let mut storage = Storage::with_preloaded(Arc::new(builder.finish()), everything);
    for number in [1, 2] {
        let mut deleted = storage.get(&key(number));
        let (actor, counter) = (Actor::default(), u64::from(number));
        deleted.write(Dot { actor, counter }, deleted.context(), None);
        storage.join(&key(number), &deleted);
    }
    let found = storage.tombstones(Token(0), 10).records;
    assert_eq!(found, [(key(2), storage.get(&key(2)))]);
    assert_eq!(storage.load().keys, 0);
}

#[test]
fn purges_only_unchanged_record() {
    let mut storage = Storage::default();
    let (first, second) = (record(1, None), record(2, None));
    storage.join(&key(1), &first);
    storage.join(&key(1), &second);
    assert!(!storage.purge(&key(1), &first));
    let both = storage.get(&key(1));
    assert!(storage.purge(&key(1), &both));
    assert!(storage.get(&key(1)).is_empty());
}
