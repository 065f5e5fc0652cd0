//! The distribution of operations and keys in a run.

use super::{Operation, Size, Zipf};
use ringlab_sim::internal::world::random::SimRng;

/// A distribution over key numbers.
#[derive(Clone, Debug)]
pub enum Keys {
    /// Uniform over this many keys.
    Uniform(u32),
    /// Zipf-distributed.
    Zipf(Zipf),
    /// Key 0 half of the time, otherwise uniform over this many keys.
    Hot(u32),
}

/// A weighted mix of operations.
#[derive(Clone, Debug)]
pub struct Mix {
    /// The key distribution.
    pub keys: Keys,
    /// The number of sets.
    pub sets: u32,
    /// Weights in the order of [`Operation`]'s variants. `Elements` has none, because it is used
    /// only at the end of a run.
    pub weights: [u32; 7],
    /// One in this many values is huge. 0 disables huge values.
    pub huge_one_in: u32,
}

impl Mix {
    /// Generates a random mix. Gets and set additions have fixed weights.
    pub fn draw(rng: &mut SimRng) -> Self {
        let count = 1 + rng.up_to(11);
        let keys = match rng.up_to(2) {
            0 => Keys::Uniform(count),
            1 => Keys::Zipf(Zipf::new(count)),
            _ => Keys::Hot(count),
        };
        let mut weights = [6, 0, 0, 0, 0, 0, 3];
        for weight in &mut weights[1..6] {
            *weight = rng.up_to(3);
        }
        // Ensure that every mix has register writes.
        weights[1] += 2;
        let huge_one_in = if rng.up_to(7) == 0 { 10 } else { 0 };
        Self {
            keys,
            sets: 1 + rng.up_to(2),
            weights,
            huge_one_in,
        }
    }

    /// Generates an operation.
    pub fn operation(&self, rng: &mut SimRng) -> Operation {
        let total: u32 = self.weights.iter().sum();
        let mut point = rng.up_to(total.saturating_sub(1));
        let variant = self.weights.iter().position(|&weight| {
            let is_hit = point < weight;
            point = point.saturating_sub(weight);
            is_hit
        });
        let key = self.keys.draw(rng);
        let huge = self.huge_one_in > 0 && rng.up_to(self.huge_one_in - 1) == 0;
        let size = if huge { Size::Huge } else { Size::Small };
        match variant {
            Some(1) => Operation::Modify(key, size),
            Some(2) => Operation::Put(key, size),
            Some(3) => Operation::PutStale(key),
            Some(4) => Operation::PutBlind(key),
            Some(5) => Operation::Delete(key),
            Some(6) => Operation::Add(rng.up_to(self.sets.saturating_sub(1))),
            _ => Operation::Get(key),
        }
    }
}

impl Keys {
    /// Samples a key number.
    pub fn draw(&self, rng: &mut SimRng) -> u32 {
        match self {
            Self::Uniform(count) => rng.up_to(count.saturating_sub(1)),
            Self::Zipf(zipf) => zipf.draw(rng),
            Self::Hot(count) => match rng.up_to(1) {
                0 => 0,
                _ => rng.up_to(count.saturating_sub(1)),
            },
        }
    }

    /// Returns the number of keys.
    #[must_use]
    pub fn count(&self) -> u32 {
        match self {
            Self::Uniform(count) | Self::Hot(count) => *count,
            Self::Zipf(zipf) => zipf.ranks(),
        }
    }
}
