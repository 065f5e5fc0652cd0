//! Tests for the builder's limits and hash table edge cases.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn rejected_rows_leave_builder_unchanged() {
    let mut builder = KeyspaceBuilder::new(2);
    builder.push(b"a", LOAD_MAX - 1, Some(7)).unwrap();
    builder.push(b"b", 1, Some(LOAD_MAX - 7)).unwrap();
    let long = vec![b'x'; KEY_BYTES_MAX + 1];
    let too_much = KeyError::TooMuchLoad { limit: LOAD_MAX };
    let cases = [
        (&b""[..], 0, None, KeyError::Empty),
        (&long[..], 0, None, KeyError::TooLong { bytes: 65_537 }),
        (&b"c"[..], 0, None, KeyError::TooMany { limit: 2 }),
        (&b"a"[..], 1, None, too_much),
        (&b"a"[..], u64::MAX, None, too_much),
        (&b"b"[..], 0, Some(1), too_much),
        (&b"b"[..], 0, Some(u64::MAX), too_much),
    ];
    for (key, requests, bytes, error) in cases {
        assert_eq!(builder.push(key, requests, bytes), Err(error));
    }
    assert_eq!((builder.pushed(), builder.keys()), (2, 2));
    let total = builder.finish().total();
    assert_eq!(
        (total.keys, total.requests, total.bytes),
        (2, LOAD_MAX, LOAD_MAX)
    );
}

#[test]
fn accepts_longest_key() {
    let longest = vec![b'x'; KEY_BYTES_MAX];
    let mut builder = KeyspaceBuilder::new(1);
    builder.push(&longest, 1, None).unwrap();
    builder.push(&longest, 1, None).unwrap();
    let keyspace = builder.finish();
    assert_eq!(keyspace.key(0), longest);
    assert_eq!(keyspace.total().bytes, 65_537);
}

#[test]
fn default_size_is_counted_once() {
    let mut builder = KeyspaceBuilder::new(2);
    for _ in 0..10 {
        builder.push(b"page", 1, None).unwrap();
    }
    builder.push(b"other", 1, None).unwrap();
    builder.push(b"other", 1, Some(0)).unwrap();
    let keyspace = builder.finish();
    let bytes = |key| keyspace.load_of(keyspace.find(key).unwrap()).bytes;
    assert_eq!(bytes(b"page"), 4 + 2, "the key and its value, 10");
    assert_eq!(bytes(b"other"), 0, "an explicit size overrides the default");
}

#[test]
fn rows_with_the_same_token_are_told_apart() {
    let mut slots = Slots::new();
    let token = |row: u32| Token(u64::from(row % 3));
    for row in 0..2_000 {
        match slots.find(token(row), |_| false) {
            Probe::Free(slot) => slots.occupy(slot, token(row), row),
            Probe::Taken(row) => panic!("unexpected match with row {row}"),
        }
    }
    for row in 0..2_000 {
        let found = slots.find(token(row), |other| other == row);
        assert!(matches!(found, Probe::Taken(found) if found == row));
        assert!(matches!(slots.find(token(row), |_| false), Probe::Free(_)));
    }
}

#[test]
fn probes_stay_short_for_any_arc_or_remainder() {
    let shapes: [fn(u64) -> u64; 4] = [
        |random| random,
        |random| random >> 3,
        |random| random | u64::MAX << 40,
        |random| random << 16,
    ];
    for (index, shape) in shapes.into_iter().enumerate() {
        let mut slots = Slots::new();
        for row in 0..20_000_u32 {
            let token = Token(shape(token(&row.to_le_bytes()).0));
            if let Probe::Free(slot) = slots.find(token, |_| false) {
                slots.occupy(slot, token, row);
            }
        }
        // Linear probing at this load factor, 0.61, displaces a row by 0.78 slots on average.
        let displacement = slots.mean_displacement();
        assert!(displacement < 1.0, "shape {index}: {displacement}");
    }
}

#[test]
fn sorts_the_keys_of_a_narrow_arc() {
    let keys = (0..200_000_u32).map(u32::to_le_bytes);
    let mut keys: Vec<_> = keys.filter(|key| token(key).0 >> 57 == 77).collect();
    let mut builder = KeyspaceBuilder::new(u64::MAX);
    for key in &keys {
        builder.push(key, 1, None).unwrap();
    }
    let keyspace = builder.finish();
    keys.sort_by_key(|key| token(key));
    assert!((0..keyspace.len()).map(|row| keyspace.key(row)).eq(&keys));
}
