//! The key hashes that twemproxy offers. Several differ from the published algorithms of the same
//! name, so general-purpose crates would give other owners.

use std::num::Wrapping;

use super::hashes::{
    CRC32, FNV_BASIS, FNV_PRIME, fnv1a_64_low, md5_points, one_at_a_time, sign_extend,
};

/// A value of twemproxy's `hash` setting.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyHash {
    pub(crate) name: &'static str,
    pub(crate) function: fn(&[u8]) -> u32,
}

impl KeyHash {
    pub(crate) const DEFAULT: Self = Self::new("fnv1a_64", fnv1a_64_low);
    pub(crate) const MD5: Self = Self::new("md5", |key| md5_points(key)[0]);
    pub(crate) const ALL: [Self; 12] = [
        Self::DEFAULT,
        Self::MD5,
        Self::new("one_at_a_time", |key| (one_at_a_time(key) >> 32) as u32),
        Self::new("crc16", crc16),
        Self::new("crc32", |key| (CRC32.checksum(key) >> 16) & 0x7fff),
        Self::new("crc32a", |key| CRC32.checksum(key)),
        // Only the low halves of the 64-bit constants affect the low half of the result.
        Self::new("fnv1_64", |key| fnv1(key, 0x8422_2325, 0x1b3)),
        Self::new("fnv1_32", |key| fnv1(key, FNV_BASIS, FNV_PRIME)),
        Self::new("fnv1a_32", fnv1a_32),
        Self::new("hsieh", hsieh),
        Self::new("murmur", |key| {
            murmur2(key, 0xdead_beef_u32.wrapping_mul(key.len() as u32))
        }),
        Self::new("jenkins", lookup3),
    ];

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|hash| hash.name == name)
    }

    const fn new(name: &'static str, function: fn(&[u8]) -> u32) -> Self {
        Self { name, function }
    }
}

fn fnv1(key: &[u8], basis: u32, prime: u32) -> u32 {
    let step = |hash: u32, &byte: &u8| hash.wrapping_mul(prime) ^ sign_extend(byte);
    key.iter().fold(basis, step)
}

fn fnv1a_32(key: &[u8]) -> u32 {
    let step = |hash: u32, &byte: &u8| (hash ^ sign_extend(byte)).wrapping_mul(FNV_PRIME);
    key.iter().fold(FNV_BASIS, step)
}

/// Computes CRC-16/XMODEM in a 32-bit register, keeping the bits that should be shifted out.
fn crc16(key: &[u8]) -> u32 {
    static XMODEM: crc::Crc<u16> = crc::Crc::<u16>::new(&crc::CRC_16_XMODEM);
    key.iter().fold(0, |register, &byte| {
        (register << 8) ^ u32::from(XMODEM.checksum(&[(register >> 8) as u8 ^ byte]))
    })
}

/// Reads up to four bytes as a little-endian word.
pub(super) fn word(bytes: &[u8]) -> Wrapping<u32> {
    let push = |word: u32, &byte: &u8| word << 8 | u32::from(byte);
    Wrapping(bytes.iter().rev().fold(0, push))
}

/// Computes Hsieh's SuperFastHash, seeded with zero instead of the length.
fn hsieh(key: &[u8]) -> u32 {
    let stir = |hash: Wrapping<u32>, (left, right): (usize, usize), extra: Wrapping<u32>| {
        let hash = hash ^ (hash << left) ^ extra;
        hash + (hash >> right)
    };
    let zero = Wrapping(0);
    let (blocks, tail) = key.as_chunks::<4>();
    let hash = blocks.iter().fold(zero, |hash, block| {
        stir(hash + word(&block[..2]), (16, 11), word(&block[2..]) << 11)
    });
    let hash = match *tail {
        [_] => stir(hash + word(tail), (10, 1), zero),
        [_, _] => stir(hash + word(tail), (11, 17), zero),
        [_, _, last] => stir(
            hash + word(&tail[..2]),
            (16, 11),
            Wrapping(sign_extend(last) << 18),
        ),
        _ => hash,
    };
    let finish = [(3, 5), (4, 17), (25, 6)].into_iter();
    finish.fold(hash, |hash, shifts| stir(hash, shifts, zero)).0
}

/// Computes the 32-bit MurmurHash2.
pub(super) fn murmur2(key: &[u8], seed: u32) -> u32 {
    const MULTIPLIER: Wrapping<u32> = Wrapping(0x5bd1_e995);
    let mut hash = Wrapping(seed ^ key.len() as u32);
    let (blocks, tail) = key.as_chunks::<4>();
    for block in blocks {
        let mixed = word(block) * MULTIPLIER;
        hash = (hash * MULTIPLIER) ^ ((mixed ^ (mixed >> 24)) * MULTIPLIER);
    }
    if !tail.is_empty() {
        hash = (hash ^ word(tail)) * MULTIPLIER;
    }
    hash = (hash ^ (hash >> 13)) * MULTIPLIER;
    (hash ^ (hash >> 15)).0
}

/// Computes Jenkins' lookup3 with seed 13.
fn lookup3(key: &[u8]) -> u32 {
    let mut state = [(0xdead_beef_u32 + 13).wrapping_add(key.len() as u32); 3];
    let mut blocks = key.chunks(12).peekable();
    while let Some(block) = blocks.next() {
        for (lane, bytes) in state.iter_mut().zip(block.chunks(4)) {
            *lane = lane.wrapping_add(word(bytes).0);
        }
        if blocks.peek().is_some() {
            for (round, bits) in [4, 6, 8, 16, 19, 4].into_iter().enumerate() {
                let [a, b, c] = [0, 1, 2].map(|lane| (round + lane) % 3);
                state[a] = state[a].wrapping_sub(state[c]) ^ state[c].rotate_left(bits);
                state[c] = state[c].wrapping_add(state[b]);
            }
        } else {
            for (round, bits) in [14, 11, 25, 16, 4, 14, 24].into_iter().enumerate() {
                let [b, c] = [1, 2].map(|lane| (round + lane) % 3);
                state[c] = (state[c] ^ state[b]).wrapping_sub(state[b].rotate_left(bits));
            }
        }
    }
    state[2]
}
