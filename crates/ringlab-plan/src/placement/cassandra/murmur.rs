//! Cassandra's variant of MurmurHash3 x64 128 (Appleby). It keeps the first 64 bits and, unlike
//! standard implementations, sign-extends the tail bytes.

const C1: u64 = 0x87c3_7b91_1142_53d5;
const C2: u64 = 0x4cf5_ad43_2745_937f;

/// Returns the token of `key`. Cassandra reserves `i64::MIN` and maps it to `i64::MAX`.
pub(super) fn token(key: &[u8]) -> i64 {
    match first_half(key) as i64 {
        i64::MIN => i64::MAX,
        token => token,
    }
}

fn first_half(key: &[u8]) -> u64 {
    let (blocks, tail) = key.as_chunks::<16>();
    let (mut h1, mut h2) = (0_u64, 0_u64);
    for block in blocks {
        let (words, _) = block.as_chunks::<8>();
        h1 ^= mix_k1(u64::from_le_bytes(words[0]));
        h1 = h1.rotate_left(27).wrapping_add(h2);
        h1 = h1.wrapping_mul(5).wrapping_add(0x52dc_e729);
        h2 ^= mix_k2(u64::from_le_bytes(words[1]));
        h2 = h2.rotate_left(31).wrapping_add(h1);
        h2 = h2.wrapping_mul(5).wrapping_add(0x3849_5ab5);
    }
    let (first, second) = tail.split_at(tail.len().min(8));
    let length = key.len() as u64;
    h2 ^= mix_k2(signed_tail(second)) ^ length;
    h1 ^= mix_k1(signed_tail(first)) ^ length;
    h1 = h1.wrapping_add(h2);
    h2 = h2.wrapping_add(h1);
    fmix64(h1).wrapping_add(fmix64(h2))
}

const fn mix_k1(word: u64) -> u64 {
    word.wrapping_mul(C1).rotate_left(31).wrapping_mul(C2)
}

const fn mix_k2(word: u64) -> u64 {
    word.wrapping_mul(C2).rotate_left(33).wrapping_mul(C1)
}

/// Packs up to eight bytes into a little-endian word, sign-extending each before it is shifted.
fn signed_tail(bytes: &[u8]) -> u64 {
    let extended = |byte: u8| i64::from(byte.cast_signed()) as u64;
    let shifted = (0..)
        .zip(bytes)
        .map(|(index, &byte)| extended(byte) << (8 * index));
    shifted.fold(0, |word, byte| word ^ byte)
}

const fn fmix64(hash: u64) -> u64 {
    let hash = (hash ^ (hash >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
    let hash = (hash ^ (hash >> 33)).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    hash ^ (hash >> 33)
}
