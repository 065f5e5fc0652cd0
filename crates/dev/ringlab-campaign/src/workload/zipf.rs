//! A Zipf sampler that uses integer arithmetic, so results are identical on every platform.

use ringlab_core::store::Random;

use ringlab_sim::internal::world::random::SimRng;

/// The fixed-point weight of the first rank.
const SCALE: u64 = 1 << 32;

/// A Zipf distribution with exponent 1: rank k has a weight proportional to 1/k.
#[derive(Clone, Debug)]
pub struct Zipf {
    /// Cumulative weights by rank.
    sums: Vec<u64>,
}

impl Zipf {
    /// Creates a distribution over `ranks` ranks, or one rank if that is 0. Takes O(ranks).
    #[must_use]
    pub fn new(ranks: u32) -> Self {
        let weights = (1..=u64::from(ranks.max(1))).map(|rank| SCALE / rank);
        let sums = weights.scan(0, |sum, weight| {
            *sum += weight;
            Some(*sum)
        });
        Self {
            sums: sums.collect(),
        }
    }

    /// Returns the number of ranks.
    #[must_use]
    pub fn ranks(&self) -> u32 {
        self.sums.len() as u32
    }

    /// Samples a zero-based rank, in O(log ranks).
    pub fn draw(&self, rng: &mut SimRng) -> u32 {
        let total = self.sums.last().copied().unwrap_or(1);
        let point = rng.next_u64() % total;
        self.sums.partition_point(|&sum| sum <= point) as u32
    }
}
