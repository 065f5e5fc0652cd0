//! Generates the keys and node names used by the benchmarks.

/// Number of distinct keys.
pub(crate) const KEYS: usize = 1_000_000;
/// Keys per measurement. Successive rounds cycle through the slices.
pub(crate) const SLICE: usize = 100_000;

const KEY_BYTES: usize = "user:0001234:profile".len();

/// The keys of one measurement.
pub(crate) type Keys<'a> = &'a [&'static str];

/// Keys of the form `user:0001234:profile`, shuffled and stored contiguously.
pub(crate) struct KeySet {
    text: Vec<&'static str>,
}

impl KeySet {
    pub(crate) fn new() -> Self {
        let mut numbers: Vec<usize> = (0..KEYS).collect();
        let mut state = 1_u64;
        for index in (1..KEYS).rev() {
            // A linear congruential generator (Knuth, MMIX) is good enough for a shuffle.
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            numbers.swap(index, (state >> 33) as usize % (index + 1));
        }
        let mut packed = String::with_capacity(KEYS * KEY_BYTES);
        for number in numbers {
            packed.push_str(&format!("user:{number:07}:profile"));
        }
        let packed: &'static str = packed.leak();
        let text: Vec<&str> = (0..KEYS)
            .map(|index| &packed[index * KEY_BYTES..][..KEY_BYTES])
            .collect();
        Self { text }
    }

    /// Returns all keys.
    pub(crate) fn all(&self) -> &[&'static str] {
        &self.text
    }

    /// Returns the first `count` keys of the slice for `round`.
    pub(crate) fn slice(&self, round: usize, count: usize) -> Keys<'_> {
        let start = round % (KEYS / SLICE) * SLICE;
        &self.text[start..][..count]
    }
}

/// Returns a name of the form `10.0.x.y:6379`, leaked so that no competitor has to clone it.
pub(crate) fn node_name(number: usize) -> &'static str {
    format!("10.0.{}.{}:6379", number / 250, number % 250).leak()
}
