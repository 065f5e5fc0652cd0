//! Checks that top-k selection skips blocks, by counting the rows it reads.

use std::cell::Cell;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Returns the ten most requested rows and the number of rows read to find them.
fn top_ten(rows: u32, requests: impl Fn(u32) -> u64) -> (Vec<u32>, u32) {
    let mut maxima = BlockMaxima::new();
    (0..rows).for_each(|row| maxima.record(row, requests(row)));
    let reads = Cell::new(0);
    let mut hottest = Hottest::new(10);
    hottest.scan(0..rows, &maxima, |row| {
        reads.set(reads.get() + 1);
        requests(row)
    });
    (hottest.into_rows(), reads.get())
}

#[test]
fn uniform_load_reads_one_block() {
    assert_eq!(top_ten(100_000, |_| 7), ((0..10).collect(), BLOCK));
}

#[test]
fn skewed_load_reads_few_blocks() {
    // An odd multiplier scatters the ranks 0 to 65,535 over the rows.
    let (rows, reads) = top_ten(1 << 16, |row| u64::from(row * 40_503 % (1 << 16)));
    let requests: Vec<u32> = rows.iter().map(|row| row * 40_503 % (1 << 16)).collect();
    assert_eq!(requests, (65_526..=65_535).rev().collect::<Vec<_>>());
    assert!(reads < 1 << 13, "read {reads} rows");
}

#[test]
fn zero_limit_returns_no_rows() {
    let mut maxima = BlockMaxima::new();
    maxima.record(0, 5);
    let mut hottest = Hottest::new(0);
    hottest.scan(0..1, &maxima, |_| 5);
    assert!(hottest.into_rows().is_empty());
}
