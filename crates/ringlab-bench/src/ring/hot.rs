//! How much of a ring's memory lookups read: the part that has to fit into a cache. Linux counts it in whole
//! pages, so only large rings are measured, and nothing on other systems.

use std::fs;
use std::hint::black_box;

use ringlab::ring::Ring;
use ringlab::ring::hash::Token;

use super::rivals::Ours;
use crate::time::median;

const NODES_MIN: usize = 1_000;
/// Lookups, spread evenly over the ring. These are enough to reach every page that usual lookups read, and so
/// few that hardly any of them takes the slow path, which reads more.
const LOOKUPS: u64 = 2_000;
/// The system itself sometimes marks pages as read, or clears marks, so the median of several trials counts.
const TRIALS: usize = 15;
/// Freeing this many bytes makes the processor drop its page translations. As long as it has the translation of
/// a page, reading that page leaves no mark.
const FREED: usize = 64 << 20;

/// Bytes; nothing where the ring is small or the system does not count.
pub(crate) fn bytes(names: &[&'static str]) -> Option<f64> {
    if names.len() < NODES_MIN {
        return None;
    }
    // A ring of one node shows what else is read meanwhile.
    let [whole, rest] = [names, &names[..1]].map(|names| {
        let ours = Ours::new(names);
        let trials: Option<Vec<f64>> = (0..TRIALS).map(|_| read(ours.ring())).collect();
        trials.map(|trials| median(&trials))
    });
    Some(whole? - rest?)
}

/// Bytes in pages that were read while keys were looked up.
fn read(ring: &Ring) -> Option<f64> {
    fs::write("/proc/self/clear_refs", "1").ok()?;
    drop(black_box(vec![1_u8; FREED]));
    // Tokens all around the ring that take no memory: multiples of the golden ratio.
    let token = |number: u64| Token(number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let owners = (0..LOOKUPS).filter_map(|number| ring.primary(token(number)));
    black_box(owners.fold(0, |sum, owner| sum ^ owner.0));
    let told = fs::read_to_string("/proc/self/smaps_rollup").ok()?;
    let line = told
        .lines()
        .find_map(|line| line.strip_prefix("Referenced:"))?;
    let kilobytes: f64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kilobytes * 1_024.0)
}
