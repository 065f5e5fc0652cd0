//! The hash functions used by other systems. Those that return `u64` give a position on the 64-bit
//! ring.

use crc::{CRC_32_ISO_HDLC, Crc, Table};
use md5::{Digest, Md5};

use super::super::CRC_TABLES;
use super::widen;

/// IEEE CRC-32.
pub(crate) static CRC32: Crc<u32, Table<CRC_TABLES>> =
    Crc::<u32, Table<CRC_TABLES>>::new(&CRC_32_ISO_HDLC);

/// Splits the MD5 digest of `data` into four little-endian words.
pub(crate) fn md5_points(data: &[u8]) -> [u32; 4] {
    let digest: [u8; 16] = Md5::digest(data).into();
    let (words, _) = digest.as_chunks::<4>();
    [0, 1, 2, 3].map(|word| u32::from_le_bytes(words[word]))
}

/// Returns the first word of [`md5_points`].
pub(crate) fn md5_low(data: &[u8]) -> u64 {
    widen(md5_points(data)[0])
}

/// Returns the top 64 bits of the MD5 digest read as a big-endian integer. Two points are very
/// unlikely to differ only in the discarded bits.
pub(crate) fn md5_high(data: &[u8]) -> u64 {
    let digest: [u8; 16] = Md5::digest(data).into();
    let (words, _) = digest.as_chunks::<8>();
    u64::from_be_bytes(words[0])
}

/// Computes IEEE CRC-32.
pub(crate) fn crc32(data: &[u8]) -> u64 {
    widen(CRC32.checksum(data))
}

/// Computes XXH64 with seed 0.
pub(crate) fn xxh64(data: &[u8]) -> u64 {
    xxhash_rust::xxh64::xxh64(data, 0)
}

/// Computes the 64-bit MurmurHash2 with the seed of Envoy and libstdc++.
pub(crate) fn murmur2_64(data: &[u8]) -> u64 {
    let multiply = |value: u64| value.wrapping_mul(0xc6a4_a793_5bd1_e995);
    let fold = |value: u64| value ^ (value >> 47);
    let (blocks, tail) = data.as_chunks::<8>();
    let mut hash = 0xc70f_6907 ^ multiply(data.len() as u64);
    for &block in blocks {
        hash = multiply(hash ^ multiply(fold(multiply(u64::from_le_bytes(block)))));
    }
    if !tail.is_empty() {
        hash = multiply(
            hash ^ tail
                .iter()
                .rfold(0, |word, &byte| word << 8 | u64::from(byte)),
        );
    }
    fold(multiply(fold(hash)))
}

/// Sign-extends a byte like a C `char` on x86-64.
pub(super) const fn sign_extend(character: u8) -> u32 {
    character.cast_signed() as u32
}

/// Computes Jenkins' one-at-a-time hash.
pub(crate) fn one_at_a_time(data: &[u8]) -> u64 {
    let step = |hash: u32, &byte: &u8| {
        let hash = hash.wrapping_add(sign_extend(byte));
        let hash = hash.wrapping_add(hash << 10);
        hash ^ (hash >> 6)
    };
    let hash = data.iter().fold(0, step);
    let hash = hash.wrapping_add(hash << 3);
    let hash = hash ^ (hash >> 11);
    widen(hash.wrapping_add(hash << 15))
}

pub(super) const FNV_BASIS: u32 = 0x811c_9dc5;
pub(super) const FNV_PRIME: u32 = 0x0100_0193;

/// Computes the 32-bit FNV-1a.
pub(super) fn fnv1a(data: &[u8]) -> u32 {
    let step = |hash: u32, &byte: &u8| (hash ^ u32::from(byte)).wrapping_mul(FNV_PRIME);
    data.iter().fold(FNV_BASIS, step)
}

/// Computes the 64-bit FNV-1a.
pub(super) fn fnv1a_64(data: &[u8]) -> u64 {
    let step = |hash: u64, &byte: &u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    data.iter().fold(0xcbf2_9ce4_8422_2325, step)
}

/// Computes twemproxy's `fnv1a_64`, which truncates the 64-bit offset basis and prime to 32 bits.
pub(crate) fn fnv1a_64_low(data: &[u8]) -> u32 {
    const OFFSET_BASIS: u32 = 0xcbf2_9ce4_8422_2325_u64 as u32;
    const PRIME: u32 = 0x0000_0100_0000_01b3_u64 as u32;
    let step = |hash: u32, &byte: &u8| (hash ^ sign_extend(byte)).wrapping_mul(PRIME);
    data.iter().fold(OFFSET_BASIS, step)
}

pub(crate) fn sdbm(data: &[u8]) -> u32 {
    let step = |hash: u32, &byte: &u8| {
        let shifted = (hash << 6).wrapping_add(hash << 16);
        shifted.wrapping_add(byte.into()).wrapping_sub(hash)
    };
    data.iter().fold(0, step)
}

/// Applies HAProxy's integer mixer: Jenkins' 32-bit hash multiplied by a prime.
pub(crate) const fn avalanche(number: u32) -> u32 {
    let mixed = number.wrapping_add(0x7ed5_5d16).wrapping_add(number << 12);
    let mixed = (mixed ^ 0xc761_c23c) ^ (mixed >> 19);
    let mixed = mixed.wrapping_add(0x1656_67b1).wrapping_add(mixed << 5);
    let mixed = mixed.wrapping_add(0xd3a2_646c) ^ (mixed << 9);
    let mixed = mixed.wrapping_add(0xfd70_46c5).wrapping_add(mixed << 3);
    let mixed = (mixed ^ 0xb55a_4f09) ^ (mixed >> 16);
    mixed.wrapping_mul(3_221_225_473)
}

/// Computes Bernstein's djb2 hash.
pub(crate) fn djb2(data: &[u8]) -> u32 {
    let step = |hash: u32, &byte: &u8| (hash << 5).wrapping_add(hash).wrapping_add(byte.into());
    data.iter().fold(5_381, step)
}

/// Computes HAProxy's `wt6`: two words that swap places, rotated by amounts that the state picks.
pub(crate) fn wt6(data: &[u8]) -> u32 {
    let (mut left, mut right) = (0xa53c_965a_u32, 0x5ca6_953a_u32);
    let mut rotations = (6, 18);
    for byte in data.iter().copied().map(u32::from) {
        (left, right) = (
            (!right.wrapping_add(byte)).rotate_left(rotations.0),
            (!(left ^ byte)).rotate_left(rotations.1),
        );
        let selector = ((left >> 16) ^ right) & 0xffff;
        rotations = (selector & 31, selector >> 11);
    }
    left ^ right
}
