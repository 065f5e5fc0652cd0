//! Functions that derive one hash from another.

use super::Token;

/// Computes [`virtual_token`](super::virtual_token) from a precomputed name hash, so a ring hashes each name only once.
#[inline]
pub const fn virtual_token_of(name: Token, index: u32) -> Token {
    const GOLDEN_GAMMA: u64 = 0x9e37_79b9_7f4a_7c15;
    let steps = (index as u64).wrapping_add(1);
    Token(mix(name.0.wrapping_add(steps.wrapping_mul(GOLDEN_GAMMA))))
}

/// Applies SplitMix64's finaliser, a bijection in which every output bit depends on every input
/// bit.
#[inline]
pub const fn mix(state: u64) -> u64 {
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// Turns a token into a hash for a table or a sample. It is a bijection.
///
/// A token will not do by itself. Keys may come in token order or from one node's ranges, and then
/// share their high bits; those of one node under `hash mod n` may share their low bits.
#[inline]
pub const fn spread(token: u64) -> u64 {
    let product = (token ^ token >> 32).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    product ^ product >> 32
}
