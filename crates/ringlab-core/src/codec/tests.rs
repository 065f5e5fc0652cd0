//! Round-trip and invalid-input tests for the binary encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;

#[test]
fn round_trips() {
    let inputs = (any::<u64>(), 0_u32..64, vec(any::<u8>(), 0..300));
    let test = "round_trips";
    holds(test, 2_000, inputs, |(number, shift, bytes)| {
        let mut out = Vec::new();
        write_varint(&mut out, number >> shift);
        write_bytes(&mut out, &bytes);
        let mut reader = Reader::new(&out);
        prop_assert_eq!(reader.varint(), Ok(number >> shift));
        prop_assert_eq!(reader.bytes(), Ok(bytes.as_slice()));
        prop_assert_eq!(reader.end(), Ok(()));
        let mut truncated = Reader::new(&out[..out.len() - 1]);
        let result = truncated
            .varint()
            .and_then(|_| truncated.bytes().map(<[u8]>::len));
        prop_assert_eq!(result, Err(Malformed));
        Ok(())
    });
}

#[test]
fn varints_are_canonical() {
    let test = "varints_are_canonical";
    holds(test, 5_000, vec(any::<u8>(), 0..12), |bytes| {
        let mut reader = Reader::new(&bytes);
        if let Ok(number) = reader.varint() {
            let mut reencoded = Vec::new();
            write_varint(&mut reencoded, number);
            prop_assert_eq!(&bytes[..bytes.len() - reader.rest().len()], reencoded);
        }
        Ok(())
    });
}

#[test]
fn checks_remaining_length() {
    let mut reader = Reader::new(&[44, 1, 0, 0, 0, 0, 0, 0, 7]);
    assert_eq!(reader.fixed_u64(), Ok(300));
    assert_eq!(reader.fixed_u64(), Err(Malformed));
    assert_eq!(reader.end(), Err(Malformed));
}

#[test]
fn rejects_invalid_varints() {
    for bytes in [
        [].as_slice(),
        &[0x80],
        &[0x80, 0],
        &[0xff; 9],
        &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 2],
        &[0xff; 11],
    ] {
        assert_eq!(Reader::new(bytes).varint(), Err(Malformed), "{bytes:?}");
    }
    let max = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1];
    assert_eq!(Reader::new(&max).varint(), Ok(u64::MAX));
}
