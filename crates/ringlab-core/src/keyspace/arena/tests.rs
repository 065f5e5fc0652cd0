//! Arena tests for boundary key lengths and the capacity limit.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn round_trips_keys() {
    let mut arena = Arena::new();
    let lengths = [0, 1, 2, 253, 254, 255, 256, 65_535, 65_536];
    let key = |at: usize| vec![u8::try_from(at % 251).unwrap(); lengths[at % lengths.len()]];
    // Fill several chunks to exercise chunk boundaries.
    let offsets: Vec<u32> = (0..500).map(|at| arena.push(&key(at)).unwrap()).collect();
    assert!(arena.chunks.len() > 5);
    assert!(arena.chunks.iter().all(|chunk| chunk.len() <= CHUNK));
    for (at, offset) in offsets.into_iter().enumerate() {
        assert_eq!(arena.get(offset), key(at));
    }
}

#[test]
fn rejects_keys_when_full() {
    let mut arena = Arena::new();
    arena.chunks = vec![Vec::new(); CHUNKS_MAX - 1];
    let fits = CHUNK / (1 << 16);
    for _ in 0..fits + fits - 2 {
        assert!(arena.push(&[7; (1 << 16) - 5]).is_some());
    }
    let offsets: Vec<_> = (0..3).map(|_| arena.push(&[7; (1 << 16) - 5])).collect();
    assert!(offsets[0].is_some() && offsets[2].is_none(), "{offsets:?}");
    assert_eq!(arena.get(offsets[0].unwrap()), [7; (1 << 16) - 5]);
}
