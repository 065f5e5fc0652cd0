//! Checks the contents and load of `Storage` against a plain map while ranges are added and
//! released.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

mod slices;

use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::keyspace::{KeyspaceBuilder, Load};
use crate::property::{holds, is_broken};
use crate::ring::NodeId;
use crate::store::model::pair::Value;
use crate::store::model::version::{Actor, Dot, VersionVector};
use crate::store::storage::disk::MemoryDisk;

/// Number of preloaded keys. The tests use as many keys again that have no preloaded row.
const LOADED: u8 = 8;

#[derive(Clone, Debug)]
enum Op {
    Write {
        key: u8,
        blind: bool,
        value: Option<u8>,
    },
    Hold(u8, u8),
    Release(u8, u8),
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let number = || 0_u8..LOADED * 2;
    let value = proptest::option::of(any::<u8>());
    let op = prop_oneof![
        3 => (number(), any::<bool>(), value)
            .prop_map(|(key, blind, value)| Op::Write { key, blind, value }),
        1 => (number(), number()).prop_map(|(from, to)| Op::Hold(from, to)),
        1 => (number(), number()).prop_map(|(from, to)| Op::Release(from, to)),
    ];
    vec(op, 1..30)
}

fn key(number: u8) -> Key {
    Key::new(format!("key {number}").as_bytes()).unwrap()
}

/// Returns the range between the tokens of two keys.
fn range(from: u8, to: u8) -> RangeSet {
    let (after, to) = (key(from).token(), key(to).token());
    TokenRange { after, to }.into()
}

/// Builds a dataset in which even rows declare a size and odd rows derive it from their value.
fn dataset() -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(LOADED.into());
    for number in 0..LOADED {
        let bytes = (number % 2 == 0).then_some(1_000 + u64::from(number));
        builder
            .push(key(number).bytes(), u64::from(number) * 9, bytes)
            .unwrap();
    }
    Arc::new(builder.finish())
}

/// A `Storage` alongside the records and ranges it is expected to hold.
struct Model {
    storage: Storage,
    dataset: Arc<Keyspace>,
    written: BTreeMap<Key, Siblings>,
    held: RangeSet,
    counter: u64,
}

impl Model {
    fn new() -> Self {
        let (dataset, held) = (dataset(), range(0, 5));
        Self {
            storage: Storage::with_preloaded(dataset.clone(), held.clone()),
            dataset,
            written: BTreeMap::new(),
            held,
            counter: 0,
        }
    }

    fn apply(&mut self, op: &Op) {
        match *op {
            Op::Write {
                key: number,
                blind,
                value,
            } => {
                let key = key(number);
                let mut record = self.storage.get(&key);
                let context = if blind {
                    VersionVector::default()
                } else {
                    record.context()
                };
                self.counter += 1;
                let actor = Actor {
                    node: NodeId(1),
                    since: 0,
                };
                let counter = self.counter;
                let value = value.map(|byte| Value::new(&vec![7; byte.into()]).unwrap());
                record.write(Dot { actor, counter }, context, value);
                self.storage.join(&key, &record);
                self.written.entry(key).or_default().join(&record);
            }
            Op::Hold(from, to) => {
                self.storage.hold(&self.dataset, &range(from, to));
                self.held = self.held.union(&range(from, to));
            }
            Op::Release(from, to) => {
                let before = self.storage.load();
                let released = self.storage.release(&range(from, to));
                assert_eq!(self.storage.load() + released, before);
                self.held = self.held.difference(&range(from, to));
                let removed = range(from, to);
                self.written.retain(|key, _| !removed.contains(key.token()));
            }
        }
    }

    fn record(&self, key: &Key) -> Siblings {
        let mut record = self.written.get(key).cloned().unwrap_or_default();
        if let Some(row) = self.row(key) {
            let value = Value::new(&self.dataset.value(row)).unwrap();
            record.join(&Siblings::preloaded(value));
        }
        record
    }

    fn row(&self, key: &Key) -> Option<u32> {
        let row = self.dataset.find(key.bytes())?;
        self.held.contains(key.token()).then_some(row)
    }

    fn count(&self, key: &Key) -> Load {
        let record = self.record(key);
        if record.values().next().is_none() {
            return Load::default();
        }
        let row = self.row(key).map(|row| self.dataset.load_of(row));
        let mut bytes = key.bytes().len() as u64;
        for version in record.versions() {
            let value = version
                .value
                .as_ref()
                .map_or(0, |value| value.bytes().len());
            bytes += match row {
                Some(row) if version.dot == Dot::PRELOADED => row.bytes - key.bytes().len() as u64,
                _ => value as u64,
            };
        }
        let requests = row.map_or(0, |row| row.requests);
        let keys = 1;
        Load {
            keys,
            requests,
            bytes,
        }
    }
}

fn check_model(model: &Model) -> Result<(), TestCaseError> {
    let keys = (0..LOADED * 2).map(key);
    let mut recount = Load::default();
    for key in keys {
        prop_assert_eq!(model.storage.get(&key), model.record(&key));
        recount += model.count(&key);
    }
    prop_assert_eq!(model.storage.load(), recount);
    let whole = TokenRange::whole(Token(3));
    prop_assert_eq!(model.storage.load_in(whole), recount);
    prop_assert_eq!(model.storage.held(), &model.held);
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn contents_and_load_match_model() {
    let test = "storage::tests::contents_and_load_match_model";
    holds(test, 2_000, ops(), |ops| {
        let mut model = Model::new();
        for op in &ops {
            model.apply(op);
            check_model(&model)?;
        }
        Ok(())
    });
}

#[test]
fn lsm_matches_memory_engine() {
    let test = "storage::tests::lsm_matches_memory_engine";
    holds(test, 500, ops(), |ops| {
        let mut model = Model::new();
        let engine = Lsm::open(MemoryDisk::default(), conformance::TINY).unwrap();
        let mut other = Storage::new(engine).unwrap();
        other.try_hold(&model.dataset, &model.held).unwrap();
        for op in &ops {
            model.apply(op);
            match *op {
                Op::Write { key: number, .. } => {
                    let key = key(number);
                    other.try_join(&key, &model.storage.get(&key)).unwrap();
                }
                Op::Hold(from, to) => other.try_hold(&model.dataset, &range(from, to)).unwrap(),
                Op::Release(from, to) => {
                    other.try_release(&range(from, to)).unwrap();
                }
            }
            while other.engine_mut().work(500).unwrap() == Work::More {}
            prop_assert_eq!(other.load(), model.storage.load());
            prop_assert_eq!(other.held(), model.storage.held());
        }
        for key in (0..LOADED * 2).map(key) {
            prop_assert_eq!(other.try_get(&key).unwrap(), model.storage.get(&key));
        }
        let whole = TokenRange::whole(Token(u64::MAX));
        let prefix = other.try_range_prefix(whole, 3, 5_000).unwrap();
        prop_assert_eq!(prefix, model.storage.range_prefix(whole, 3, 5_000));
        Ok(())
    });
}

#[test]
fn detects_double_counted_rows() {
    let caught = is_broken(500, ops(), |ops| {
        let mut model = Model::new();
        for op in &ops {
            model.apply(op);
            // Inject the bug: count a row in addition to the record that shadows it.
            let rows = model.written.keys().map(|key| {
                let storage = &model.storage;
                load_of(key, storage.preloaded.row(key), None)
            });
            model
                .storage
                .load
                .replace_ranges(Load::default(), rows.sum());
            check_model(&model)?;
        }
        Ok(())
    });
    assert!(caught);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn range_prefix_is_maximal_within_limits() {
    let test = "storage::tests::range_prefix_is_maximal_within_limits";
    let limits = (1_u64..10, 0_u64..6_000);
    holds(test, 2_000, (ops(), limits), |(ops, (keys, bytes))| {
        let mut model = Model::new();
        ops.iter().for_each(|op| model.apply(op));
        let whole = TokenRange::whole(Token(u64::MAX));
        let storage = &model.storage;
        let Some(prefix) = storage.range_prefix(whole, keys, bytes) else {
            let first = storage.range_prefix(whole, 1, u64::MAX).unwrap();
            prop_assert!(storage.load_in(first).bytes > bytes);
            return Ok(());
        };
        let load = storage.load_in(prefix);
        prop_assert!(load.bytes <= bytes && load.keys <= 2 * keys);
        if prefix.to != whole.to && storage.load_in(whole).bytes <= bytes {
            let rows = model.dataset.rows(prefix);
            let rows = rows.filter(|&row| model.held.contains(model.dataset.token(row)));
            let (rows, records) = (rows.count(), storage.records_in(prefix).count());
            prop_assert_eq!(
                rows.max(records) as u64,
                keys,
                "the prefix ends at the key limit"
            );
        }
        Ok(())
    });
}

#[test]
fn removes_large_wrapping_range() {
    let mut engine = MemoryEngine::default();
    let keys: Vec<Key> = (0..5_000)
        .map(|number| Key::new(format!("{number}").as_bytes()).unwrap())
        .collect();
    let mut record = Siblings::default();
    record.write(Dot::PRELOADED, VersionVector::default(), None);
    for key in &keys {
        engine.put(key, &record).unwrap();
    }
    let (after, to) = (Token(u64::MAX / 4 * 3), Token(u64::MAX / 4));
    let range = TokenRange { after, to };
    engine.remove(range).unwrap();
    for key in &keys {
        let exists = engine.get(key).unwrap().is_some();
        assert_eq!(exists, !range.contains(key.token()), "{key:?}");
    }
}
