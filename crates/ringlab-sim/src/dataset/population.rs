//! Generates synthetic datasets from a seed. The keys and request counts are identical on every
//! platform.

#[cfg(test)]
mod tests;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use ringlab_core::keyspace::KeyspaceBuilder;

use crate::dataset::loading::builder;
use crate::spec::{DatasetSpec, KeySource, Shape, SpecError};

/// Requests per key in a uniform dataset.
pub(crate) const REQUESTS_EACH: u64 = 100;
/// Requests for the top-ranked key in a Zipf dataset. Other keys get this divided by
/// `rank^exponent`, rounded.
pub(crate) const REQUESTS_ZIPF_FIRST: u64 = 1_000_000_000;

/// Keys generated per step, which takes a few milliseconds.
const KEYS_PER_STEP: u32 = 1 << 14;

/// Length of a key's random prefix, which encodes 40 bits.
const PREFIX_LEN: usize = 8;
const ALPHABET: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";

/// An incremental dataset generator.
pub(crate) struct Generator {
    spec: DatasetSpec,
    rng: ChaCha8Rng,
    generated: u32,
    builder: KeyspaceBuilder,
}

impl Generator {
    /// Creates a generator. Fails if a parameter of `spec` is out of range.
    pub(crate) fn new(spec: DatasetSpec) -> Result<Self, SpecError> {
        KeySource::Generated(spec).check()?;
        Ok(Self {
            spec,
            rng: ChaCha8Rng::seed_from_u64(spec.seed),
            generated: 0,
            builder: builder(),
        })
    }

    /// Generates a batch of keys. The final step returns the builder holding all of them.
    pub(crate) fn step(&mut self) -> Option<KeyspaceBuilder> {
        let end = self
            .spec
            .keys
            .min(self.generated.saturating_add(KEYS_PER_STEP));
        while self.generated < end {
            // Increment first, because ranks start at 1.
            self.generated += 1;
            let key = self.key(self.generated);
            let requests = requests(self.spec, self.generated);
            self.builder
                .push(key.as_bytes(), requests, None)
                .expect("a validated spec stays within the builder's limits");
        }
        (end == self.spec.keys).then(|| std::mem::replace(&mut self.builder, builder()))
    }

    /// Returns the number of keys generated and the total to generate.
    pub(crate) fn progress(&self) -> (u64, u64) {
        (self.generated.into(), self.spec.keys.into())
    }

    /// Generates a key. The rank makes it unique, and the random prefix makes it depend on the
    /// seed.
    fn key(&mut self, rank: u32) -> String {
        if self.spec.shape == Shape::Sequential {
            return format!("key-{rank:07}");
        }
        let bits = self.rng.next_u64();
        let letter =
            |index: usize| char::from(ALPHABET[(bits >> (5 * index)) as usize % ALPHABET.len()]);
        let letters: String = (0..PREFIX_LEN).map(letter).collect();
        format!("{letters}-{rank}")
    }
}

fn requests(spec: DatasetSpec, rank: u32) -> u64 {
    match spec.shape {
        Shape::Uniform | Shape::Sequential => REQUESTS_EACH,
        Shape::Zipf { exponent } => zipf(rank, exponent),
        Shape::HotKey { percent } if rank == 1 => hot(spec.keys, percent),
        Shape::HotKey { .. } => REQUESTS_EACH,
    }
}

/// Returns the request count for `rank`. Uses `libm` because `powf` rounds differently across
/// platforms.
fn zipf(rank: u32, exponent_thousandths: u32) -> u64 {
    let exponent = f64::from(exponent_thousandths) / 1_000.0;
    let divisor = libm::pow(f64::from(rank), exponent);
    libm::round(REQUESTS_ZIPF_FIRST as f64 / divisor) as u64
}

/// Returns the request count that gives the hot key `percent` of all requests. A sole key gets
/// [`REQUESTS_EACH`].
fn hot(keys: u32, percent: u32) -> u64 {
    let others = u64::from(keys - 1) * REQUESTS_EACH;
    let percent = u64::from(percent);
    let requests = (2 * others * percent).div_ceil(100 - percent) / 2;
    if others == 0 { REQUESTS_EACH } else { requests }
}
