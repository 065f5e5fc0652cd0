//! The hash functions that map keys and virtual nodes to tokens. Their output must never change.
//!
//! Keys are hashed with [SeaHash](https://docs.rs/seahash), which is portable. The raw bytes are
//! hashed directly, because `std::hash::Hash` adds length prefixes of platform-dependent width.

pub(crate) mod mixing;

pub(crate) use self::mixing::{spread, virtual_token_of};

#[cfg(test)]
mod tests;

/// SeaHash's default seeds, which [`token`] uses.
pub const SEEDS: [u64; 4] = [
    0x16f1_1fe8_9b0d_677c,
    0xb480_a793_d8e6_c86c,
    0x6fe2_e5aa_f078_ebc9,
    0x14f9_94a4_c525_9381,
];

/// A position on the ring. Tokens cover all of `u64` and wrap around.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Token(pub u64);

impl Token {
    /// Returns the clockwise distance from `self` to `other`, or 0 if they are equal.
    #[must_use]
    pub const fn distance_to(self, other: Self) -> u64 {
        other.0.wrapping_sub(self.0)
    }
}

/// Hashes a key to its token with [SeaHash](https://docs.rs/seahash). O(key length).
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::hash::{Token, token};
/// assert_eq!(token(b"to be or not to be"), Token(1988685042348123509));
/// ```
#[must_use]
#[inline]
pub fn token(key: &[u8]) -> Token {
    Token(seahash::hash(key))
}

/// Returns the token of the named node's virtual node `index`. O(name length).
///
/// The token is output number `index` of SplitMix64 (Steele, Lea, Flood 2014, "Fast Splittable
/// Pseudorandom Number Generators") seeded with the hash of the name. The mapping is injective for
/// a given name, so a node's own tokens never collide. Adding virtual nodes leaves existing tokens
/// in place.
#[must_use]
pub fn virtual_token(name: &[u8], index: u32) -> Token {
    virtual_token_of(token(name), index)
}
