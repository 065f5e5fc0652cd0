//! Grows the module's memory in large steps.
//!
//! The allocator asks for 64 KiB at a time, and V8 answers such growth with full garbage collections.
//! Those doubled the time to fill a store. Pages that are never touched cost nothing.

use std::cell::Cell;
use std::hint::black_box;

const IMPORT_BYTES_MAX: usize = 512 << 20;

thread_local! {
    /// The size of the memory after the last reservation.
    static RESERVED: Cell<usize> = const { Cell::new(0) };
}

/// If the memory has grown, has the allocator take a quarter more, where that is available.
pub(crate) fn reserve() {
    let bytes = memory_bytes();
    if bytes != RESERVED.get() {
        reserve_bytes(bytes / 4);
    }
}

/// Makes room for roughly what a backup of this size adds to three replicas.
pub(crate) fn reserve_for_import(backup_bytes: usize) {
    reserve_bytes(backup_bytes.saturating_mul(4).min(IMPORT_BYTES_MAX));
}

fn reserve_bytes(bytes: usize) {
    let mut block = Vec::<u8>::new();
    let _ = block.try_reserve_exact(bytes);
    drop(black_box(block));
    RESERVED.set(memory_bytes());
}

#[cfg(target_arch = "wasm32")]
fn memory_bytes() -> usize {
    core::arch::wasm32::memory_size(0).saturating_mul(64 << 10)
}

#[cfg(not(target_arch = "wasm32"))]
const fn memory_bytes() -> usize {
    0
}
