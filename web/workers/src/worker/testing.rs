//! Helpers for the tests of both the workers and the page.

use ringlab_sim::internal::lab::Lab;
use ringlab_sim::internal::lab::protocol::Link;

use super::marking::keys_of;

/// Opens a run with its keys, which must need no download.
pub fn open(link: Link) -> Lab {
    let keys = keys_of(&link);
    Lab::open(link, keys).expect("a valid link")
}

/// Returns a generator of numbers below a bound.
pub fn random(seed: u64) -> impl FnMut(usize) -> usize {
    let mut state = seed * 7_919 + 1;
    move |bound| {
        state = state * 48_271 % 2_147_483_647;
        (state >> 4) as usize % bound
    }
}
