//! Tests of the record encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::ring::vectors::to_hex;

/// Generates records written by four actors with current, stale or empty contexts.
fn records() -> impl Strategy<Value = Siblings> {
    let value = proptest::option::of(vec(any::<u8>(), 0..20));
    let write = (0_u32..4, 0_usize..4, value);
    vec(write, 0..12).prop_map(|writes| {
        let (mut record, mut contexts) = (Siblings::default(), vec![VersionVector::default()]);
        for (counter, (node, read, value)) in (1..).zip(writes) {
            let since = u64::from(node) * 1_000;
            let actor = Actor {
                node: NodeId(node),
                since,
            };
            let context = contexts[read.min(contexts.len() - 1)].clone();
            let value = value.map(|bytes| Value::new(&bytes).unwrap());
            record.write(Dot { actor, counter }, context, value);
            contexts.insert(0, record.context());
        }
        record
    })
}

fn encoded(record: &Siblings) -> Vec<u8> {
    let mut out = Vec::new();
    record.encode(&mut out);
    out
}

#[test]
fn round_trips_and_rejects_truncation() {
    let test = "version::bytes::tests::round_trips_and_rejects_truncation";
    holds(test, 2_000, records(), |record| {
        let bytes = encoded(&record);
        prop_assert_eq!(Siblings::decode(&bytes), Ok(record));
        for end in 0..bytes.len() {
            prop_assert_eq!(Siblings::decode(&bytes[..end]), Err(Malformed));
        }
        Ok(())
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn encoding_is_canonical() {
    let test = "version::bytes::tests::encoding_is_canonical";
    let garbage = (
        records(),
        vec((any::<usize>(), any::<u8>()), 0..3),
        vec(0_u8..4, 0..16),
    );
    holds(test, 5_000, garbage, |(record, changes, small)| {
        let mut changed = encoded(&record);
        for (at, byte) in changes {
            let at = at % changed.len();
            changed[at] = byte;
        }
        for bytes in [changed, small] {
            if let Ok(record) = Siblings::decode(&bytes) {
                prop_assert_eq!(encoded(&record), bytes);
            }
        }
        Ok(())
    });
}

#[test]
fn rejects_invalid_records() {
    // Each version is: node, since, counter, context length, value length.
    let (one, two) = ([1, 0, 5, 0, 0].as_slice(), [2, 0, 5, 0, 0].as_slice());
    let record = |count: u8, parts: &[&[u8]]| [&[count], parts.concat().as_slice()].concat();
    assert!(Siblings::decode(&record(2, &[one, two])).is_ok());
    let supersedes_one = [2, 0, 5, 1, 1, 0, 5, 0].as_slice();
    for (case, bytes) in [
        ("versions out of order", record(2, &[two, one])),
        ("duplicate version", record(2, &[one, one])),
        ("a superseded version", record(2, &[one, supersedes_one])),
        ("a counter of 0", record(1, &[&[1, 0, 0, 0, 0]])),
        (
            "actors out of order",
            record(1, &[&[1, 0, 5, 2, 3, 0, 1, 2, 0, 1, 0]]),
        ),
        ("trailing bytes", record(1, &[one, two])),
        (
            "count exceeds the input",
            vec![0xff, 0xff, 0xff, 0xff, 0x7f],
        ),
        (
            "node id exceeds 32 bits",
            record(1, &[&[0xff, 0xff, 0xff, 0xff, 0x7f, 0, 1, 0, 0]]),
        ),
    ] {
        assert_eq!(Siblings::decode(&bytes), Err(Malformed), "{case}");
    }
}

#[test]
fn encoding_is_stable() {
    let actor = |node, since| Actor {
        node: NodeId(node),
        since,
    };
    let mut record = Siblings::preloaded(Value::new(b"42").unwrap());
    let blind = VersionVector::default();
    let dot = Dot {
        actor: actor(7, 300),
        counter: 1_000_000,
    };
    record.write(dot, blind, Some(Value::new(b"left-pad").unwrap()));
    let mut read = VersionVector::default();
    read.include(dot);
    read.include(Dot {
        actor: actor(2, 1),
        counter: 3,
    });
    record.write(
        Dot {
            actor: actor(7, 300),
            counter: 1_000_001,
        },
        read,
        None,
    );
    let golden = "0207ac02c1843d02020103\
        07ac02c0843d00ffffffff0f0001000334 32"
        .replace(' ', "");
    assert_eq!(to_hex(&encoded(&record)), golden);
}
