//! Measures the working set of lookups: the part of a ring that needs to fit in cache. Uses Linux's
//! per-page referenced bits, so it works only on Linux and only for large rings.

use std::fs;
use std::hint::black_box;

use ringlab::ring::Ring;
use ringlab::ring::hash::Token;

use super::competitors::Ringlab;
use crate::time::median;

const NODES_MIN: usize = 1_000;
/// Enough evenly spread lookups to touch every fast-path page, but few enough that hardly any take
/// the slow path, which reads more memory.
const LOOKUPS: u64 = 2_000;
/// The kernel sometimes sets or clears referenced bits itself, so take the median of several
/// trials.
const TRIALS: usize = 15;
/// Freeing this many bytes flushes the TLB. A read through a cached translation would not set the
/// referenced bit.
const TLB_FLUSH_BYTES: usize = 64 << 20;

/// Returns the working set in bytes, or `None` if the ring is too small or the OS does not report
/// it.
pub(crate) fn bytes(names: &[&'static str]) -> Option<f64> {
    if names.len() < NODES_MIN {
        return None;
    }
    // A one-node ring gives the baseline of unrelated reads.
    let [total, baseline] = [names, &names[..1]].map(|names| {
        let ours = Ringlab::new(names);
        let trials: Option<Vec<f64>> = (0..TRIALS).map(|_| referenced_bytes(ours.ring())).collect();
        trials.map(|trials| median(&trials))
    });
    Some(total? - baseline?)
}

/// Returns the total size of the pages referenced during the lookups.
fn referenced_bytes(ring: &Ring) -> Option<f64> {
    fs::write("/proc/self/clear_refs", "1").ok()?;
    drop(black_box(vec![1_u8; TLB_FLUSH_BYTES]));
    // Multiples of the golden ratio cover the ring evenly without reading a key table.
    let token = |number: u64| Token(number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let owners = (0..LOOKUPS).filter_map(|number| ring.primary(token(number)));
    black_box(owners.fold(0, |sum, owner| sum ^ owner.0));
    let smaps = fs::read_to_string("/proc/self/smaps_rollup").ok()?;
    let line = smaps
        .lines()
        .find_map(|line| line.strip_prefix("Referenced:"))?;
    let kilobytes: f64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kilobytes * 1_024.0)
}
