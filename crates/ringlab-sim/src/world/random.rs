//! Seeded random numbers that are identical on every platform.

use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use ringlab_core::internal::time::micros;
use ringlab_core::store::Random;

/// A deterministic random number generator (ChaCha8).
#[derive(Clone, Debug)]
pub struct SimRng(ChaCha8Rng);

impl SimRng {
    /// Creates a generator from a seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    /// Returns a number in `0..=max`, uniform to within 2^-32.
    pub fn up_to(&mut self, max: u32) -> u32 {
        let wide = u64::from(self.0.next_u32()) * (u64::from(max) + 1);
        (wide >> 32) as u32
    }

    /// Returns a random number of microseconds up to `duration`, which is capped at `u32::MAX`
    /// microseconds.
    pub fn micros_up_to(&mut self, duration: Duration) -> u32 {
        self.up_to(u32::try_from(micros(duration)).unwrap_or(u32::MAX))
    }
}

impl Random for SimRng {
    fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }
}
