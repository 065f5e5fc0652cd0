//! A buffer shared with JavaScript, which writes keys into it and reads preference lists from it.
//! This saves an allocation and a copy per lookup.

use std::cell::RefCell;

use ringlab_core::ring::hash::{self, Token};
use ringlab_core::ring::{NodeId, PreferenceList};
use wasm_bindgen::prelude::*;

/// The buffer size. Longer keys are passed as separate arrays.
const BYTES: usize = 4_096;

/// Aligned so that JavaScript can write four bytes at a time.
#[repr(align(64))]
struct Scratch([u8; BYTES]);

thread_local! {
    static SCRATCH: RefCell<Scratch> = const { RefCell::new(Scratch([0; BYTES])) };
}

/// Returns the buffer's address in linear memory.
#[must_use]
#[wasm_bindgen(js_name = scratchAddress)]
pub fn address() -> usize {
    SCRATCH.with_borrow(|scratch| scratch.0.as_ptr() as usize)
}

/// Returns the buffer's size in bytes.
#[must_use]
#[wasm_bindgen(js_name = scratchBytes)]
pub fn bytes() -> usize {
    BYTES
}

/// Returns the token of the `len`-byte key in the buffer.
#[must_use]
#[wasm_bindgen(js_name = tokenAt)]
pub fn token_at(len: usize) -> u64 {
    token(len).0
}

/// Returns the token of `key`.
#[must_use]
#[wasm_bindgen(js_name = tokenOf)]
pub fn token_of(key: &[u8]) -> u64 {
    hash::token(key).0
}

#[inline]
pub(crate) fn token(len: usize) -> Token {
    SCRATCH.with_borrow(|scratch| hash::token(&scratch.0[..len]))
}

/// Calls `f` with the first `len` bytes of the buffer.
#[cfg(feature = "placement")]
#[inline]
pub(crate) fn with_bytes<R>(len: usize, f: impl FnOnce(&[u8]) -> R) -> R {
    SCRATCH.with_borrow(|scratch| f(&scratch.0[..len]))
}

/// Writes the node IDs to the buffer as little-endian `u32`s and returns their count.
pub(crate) fn put(list: &PreferenceList) -> usize {
    SCRATCH.with_borrow_mut(|scratch| {
        let (slots, _) = scratch.0.as_chunks_mut();
        for (slot, NodeId(id)) in slots.iter_mut().zip(list.iter()) {
            *slot = id.to_le_bytes();
        }
    });
    list.len()
}
