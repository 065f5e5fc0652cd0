//! Compares the index with a plain sorted set, and with the records that it is derived from.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Value;
use crate::store::model::version::Dot;
use crate::store::storage::Work;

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

#[test]
fn the_index_matches_a_sorted_set() {
    let test = "storage::index::tests::the_index_matches_a_sorted_set";
    let keys = || vec(key(), 0..500);
    let inputs = (keys(), vec(keys(), 1..5), vec(range(), 8));
    holds(test, 100, inputs, |(at_start, phases, ranges)| {
        let (mut builder, mut model) = (IndexBuilder::default(), BTreeSet::new());
        for key in at_start {
            if model.insert(key.clone()) {
                builder.push(&key);
            }
        }
        let mut index = builder.finish();
        for (phase, keys) in phases.into_iter().enumerate() {
            if phase % 2 == 0 {
                keys.iter().for_each(|key| index.insert(key));
                model.extend(keys);
            } else {
                // Removing a run of keys empties whole blocks.
                let lowest = Vec::from_iter(model.iter().take(keys.len() / 4).cloned());
                for key in lowest.iter().chain(&keys) {
                    index.remove(key);
                    model.remove(key);
                }
            }
            for range in ranges.iter().chain([&KeyRange::default()]) {
                let mut expected = Vec::from_iter(model.iter().cloned());
                expected.retain(|key| range.contains(key));
                if range.reverse {
                    expected.reverse();
                }
                let keys = index.keys(range).map(InlineKey::into_vec);
                prop_assert_eq!(Vec::from_iter(keys), expected);
            }
        }
        Ok(())
    });
}

fn numbered(number: u32) -> Key {
    Key::new(format!("job:{number:04}").as_bytes()).unwrap()
}

#[track_caller]
fn assert_exact(storage: &Storage) {
    let live = storage.records().filter(|(_, record)| has_value(record));
    let expected = BTreeSet::from_iter(live.map(|(key, _)| key.bytes().to_vec()));
    assert!(!expected.is_empty());
    assert!(
        storage
            .index
            .keys(&KeyRange::default())
            .map(InlineKey::into_vec)
            .eq(expected)
    );
}

#[test]
fn the_index_follows_deletes_expiry_and_releases() {
    let value = Siblings::preloaded(Value::new(b"tea").unwrap().expiring_at(1));
    let (mut deleted, mut expired) = (value.clone(), value.clone());
    let later = Dot {
        counter: 2,
        ..Dot::PRELOADED
    };
    deleted.write(later, value.context(), None);
    expired.expire(1);
    let mut storage = Storage::default();
    (0..1000).for_each(|number| storage.join(&numbered(number), &value));
    (0..400).for_each(|number| storage.join(&numbered(number), &deleted));
    (400..800).for_each(|number| storage.join(&numbered(number), &expired));
    assert_exact(&storage);

    // The deleted keys cost nothing, so a budget for three keys finds three.
    let all = RangeSet::default().complement();
    let Ok(found) = storage.scan_ordered(&KeyRange::default(), &all, 10, 3 * ENTRY_COST_BYTES);
    let keys = found.records.into_iter().map(|(key, _)| key);
    assert!(keys.eq((800..803).map(numbered)));
    assert_eq!(found.boundary.unwrap(), b"job:0803");

    let quarter = |number: u64| {
        RangeSet::from(TokenRange {
            after: Token(number << 62),
            to: Token((number + 1) << 62),
        })
    };
    storage.release(&quarter(0));
    assert_exact(&storage);
    while storage.sweep(&quarter(1), 1024) == Ok(Work::More) {}
    assert_exact(&storage);
    let Ok(reopened) = Storage::new(storage.engine().clone());
    assert_exact(&reopened);
}
