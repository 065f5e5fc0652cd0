//! Draws keys from a dataset without any table per key, so that millions of keys cost nothing extra.

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::Random;
use ringlab_core::store::model::pair::Key;

use crate::lab::protocol::Skew;
use crate::world::random::SimRng;

/// A prime above any key count. Multiplying by it scatters neighbouring ranks around the ring.
const STRIDE: u64 = 2_654_435_761;

#[derive(Clone, Debug)]
pub(super) struct KeyChooser {
    keyspace: Arc<Keyspace>,
    /// The most requested row, unless the dataset is empty.
    hottest: Option<u32>,
}

impl KeyChooser {
    pub(super) fn new(keyspace: Arc<Keyspace>) -> Self {
        let hottest = keyspace.hottest([TokenRange::whole(Token(0))], 1).pop();
        Self { keyspace, hottest }
    }

    pub(super) fn hottest(&self) -> Option<Key> {
        Key::new(self.keyspace.key(self.hottest?)).ok()
    }

    pub(super) fn choose(&self, skew: Skew, rng: &mut SimRng) -> Option<Key> {
        let hottest = self.hottest?;
        let (rows, requests) = (self.keyspace.len(), self.keyspace.total().requests);
        let row = match skew {
            Skew::Dataset if requests > 0 => self.row_of_request(rng.next_u64() % requests),
            Skew::Zipf(exponent) => {
                let offset = (zipf_rank(rows, exponent, rng) - 1) * STRIDE;
                ((u64::from(hottest) + offset) % u64::from(rows)) as u32
            }
            Skew::HotKey(percent) if rng.up_to(99) < percent => hottest,
            Skew::Dataset | Skew::Uniform | Skew::HotKey(_) => rng.up_to(rows - 1),
        };
        Key::new(self.keyspace.key(row)).ok()
    }

    /// Returns the first row at which the cumulative request count exceeds `request`.
    fn row_of_request(&self, request: u64) -> u32 {
        let (mut low, mut high) = (0, self.keyspace.len() - 1);
        while low < high {
            let middle = low.midpoint(high);
            let prefix = TokenRange {
                after: Token(u64::MAX),
                to: self.keyspace.token(middle),
            };
            if self.keyspace.load(prefix).requests > request {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        low
    }
}

/// Draws a rank from 1 to `ranks` by rejection-inversion: picks a point under the curve x^-s, and
/// keeps it if it lies in the last k^-s of area before k + 1/2. `libm` makes this portable.
fn zipf_rank(ranks: u32, thousandths: u32, rng: &mut SimRng) -> u64 {
    let exponent = f64::from(thousandths) / 1e3;
    let power = 1.0 - exponent;
    let is_harmonic = thousandths == 1_000;
    let area = |x| {
        if is_harmonic {
            libm::log(x)
        } else {
            libm::pow(x, power) / power
        }
    };
    let inverse = |y: f64| {
        if is_harmonic {
            libm::exp(y)
        } else {
            libm::pow(y * power, 1.0 / power)
        }
    };
    let (low, high) = (area(1.5) - 1.0, area(f64::from(ranks) + 0.5));
    loop {
        let point = low + (high - low) * (rng.next_u64() as f64 / u64::MAX as f64);
        let rank = libm::round(inverse(point)).clamp(1.0, ranks.into());
        if point >= area(rank + 0.5) - libm::pow(rank, -exponent) {
            return rank as u64;
        }
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::lab::tests::keyspace;

    #[test]
    fn frequencies_match_each_skew() {
        const DRAWS: u32 = 20_000;
        let chooser = KeyChooser::new(keyspace(4));
        let zipf = |exponent: f64| [4.0, 3.0, 2.0, 1.0].map(|rank| libm::pow(rank, -exponent));
        for (skew, weights) in [
            (Skew::Dataset, [0.0, 1.0, 2.0, 3.0]),
            (Skew::Uniform, [1.0; 4]),
            (Skew::HotKey(60), [1.0, 1.0, 1.0, 7.0]),
            (Skew::Zipf(500), zipf(0.5)),
            (Skew::Zipf(1_000), zipf(1.0)),
            (Skew::Zipf(3_000), zipf(3.0)),
        ] {
            let (mut rng, mut counts) = (SimRng::new(1), [0_u32; 4]);
            for _ in 0..DRAWS {
                let key = chooser.choose(skew, &mut rng).unwrap();
                counts[usize::from(key.bytes().last().unwrap() - b'0')] += 1;
            }
            // Only the hottest key has a fixed rank.
            counts[..3].sort_unstable();
            for (count, weight) in counts.into_iter().zip(weights) {
                let error =
                    f64::from(count) / f64::from(DRAWS) - weight / weights.iter().sum::<f64>();
                assert!(error.abs() < 0.012, "{skew:?}: {counts:?}");
            }
        }
    }
}
