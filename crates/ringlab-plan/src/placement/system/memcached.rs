//! The memcached clients that do not use ketama: Dalli, pymemcache and libmemcached's default.

use std::borrow::Cow;

use md5::Md5;
use sha1::{Digest, Sha1};

use super::super::distinct::first_distinct;
use super::super::nodes::require_unit_weights;
use super::super::registry::Placed;
use super::super::{PlacementError, Rebuilt, Table, WeightedNode};
use super::hashes::{CRC32, one_at_a_time};
use super::ketama::DEFAULT_PORT;
use super::{Continuum, Rule, check_point_limit, numbered, remainder, total_weight, widen};

const DALLI_POINTS: u64 = 160;
/// The number of times that Dalli hashes a key again while it finds a server down.
const DALLI_RETRIES: u8 = 19;
/// Dalli, the Ruby memcached client, shortens keys that are longer than this many characters.
const DALLI_KEY_MAX: usize = 250;
/// The number of leading characters that Dalli keeps when it shortens a key.
const DALLI_PREFIX: usize = 212;

pub(crate) fn libmemcached_modulo(nodes: Vec<WeightedNode>) -> Placed {
    remainder::place(
        "libmemcached-modulo",
        |key| (one_at_a_time(key) >> 32) as u32,
        nodes,
    )
}

pub(crate) fn dalli(nodes: Vec<WeightedNode>) -> Placed {
    Ok(Box::new(Rebuilt::<Dalli>::new(nodes)?))
}

pub(crate) fn pymemcache(nodes: Vec<WeightedNode>) -> Placed {
    Ok(Box::new(Rebuilt::<Pymemcache>::new(nodes)?))
}

/// Returns the key that Dalli sends and hashes. A long one becomes a prefix and a digest.
pub(crate) fn dalli_key(key: &[u8]) -> Cow<'_, [u8]> {
    if key.len() <= DALLI_KEY_MAX {
        return key.into();
    }
    let offset = |characters: usize| match str::from_utf8(key) {
        Ok(text) => text.char_indices().nth(characters).map(|(at, _)| at),
        Err(_) => Some(characters),
    };
    let Some(end) = offset(DALLI_KEY_MAX).and(offset(DALLI_PREFIX)) else {
        return key.into();
    };
    let suffix = format!(":md5:{:032x}", u128::from_be_bytes(Md5::digest(key).into()));
    [&key[..end], suffix.as_bytes()].concat().into()
}

/// Returns the text that Dalli and pymemcache hash for a server: `host:port`, or a socket's path.
fn address(node: &WeightedNode) -> Result<String, PlacementError> {
    let name = node.name.as_str();
    let (host, port) = match name.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some(bracketed) => bracketed,
        None => name.split_at(name.find(':').unwrap_or(name.len())),
    };
    match port.strip_prefix(':') {
        None if host.starts_with('/') => Ok(host.to_owned()),
        None => Ok(format!("{host}{DEFAULT_PORT}")),
        Some(number) if number.parse::<u16>().is_ok() => Ok(format!("{host}{port}")),
        Some(_) => Err(PlacementError::Topology(format!(
            "expected HOST:PORT, found {name:?}; give a weight separately, as in weight=2"
        ))),
    }
}

/// A key belongs to the last point at or before its hash. Points and hashes are stored inverted,
/// which turns that into the usual search.
#[derive(Clone)]
struct Dalli(Continuum);

impl Table for Dalli {
    type Settings = ();

    fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        let all_points = DALLI_POINTS * nodes.len() as u64;
        check_point_limit(all_points)?;
        let (total, mut points) = (total_weight(nodes) as f64, Vec::new());
        for (owner, node) in numbered(nodes) {
            let address = address(node)?;
            for index in 0..((all_points * u64::from(node.weight)) as f64 / total) as u64 {
                let [a, b, c, d, ..]: [u8; 20] = Sha1::digest(format!("{address}:{index}")).into();
                points.push((widen(!u32::from_be_bytes([a, b, c, d])), owner));
            }
        }
        Ok(Self(Continuum::narrow(
            points,
            |key| !CRC32.checksum(key),
            Rule::AtOrAfter,
        )))
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.0.owner(self.0.hash(&dalli_key(key)))
    }

    /// Each retry prefixes the key with its number. The servers that no retry reaches come last.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let key = &*dalli_key(key);
        let retry = |number: u8| {
            let digits = [b'0' + number / 10, b'0' + number % 10];
            let mut digest = CRC32.digest();
            digest.update(&digits[usize::from(number < 10)..]);
            digest.update(key);
            self.0.owner(widen(!digest.finalize()))
        };
        let tried = self
            .primary(key)
            .into_iter()
            .chain((0..DALLI_RETRIES).filter_map(retry));
        first_distinct(tried.chain(self.0.owners_from(0)), usize::MAX, owners)
    }
}

/// Rendezvous hashing over each server's address.
#[derive(Clone)]
struct Pymemcache(Vec<String>);

impl Pymemcache {
    /// Yields each server's score and index. The greater address wins a tie.
    fn scores(&self, key: &[u8]) -> impl Iterator<Item = (u32, &str, usize)> {
        let text = str::from_utf8(key);
        self.0.iter().zip(0..).map(move |(address, index)| {
            // The client hashes the low byte of each character.
            let prefix = address.chars().chain(['-']).map(|char| char as u8);
            let score = match text {
                Ok(text) => murmur3(prefix.chain(text.chars().map(|char| char as u8))),
                Err(_) => murmur3(prefix.chain(key.iter().copied())),
            };
            (score, address.as_str(), index)
        })
    }
}

impl Table for Pymemcache {
    type Settings = ();

    fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        require_unit_weights("pymemcache", nodes)?;
        nodes
            .iter()
            .map(address)
            .collect::<Result<_, _>>()
            .map(Self)
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.scores(key).max().map(|(.., index)| index)
    }

    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let mut previous = None;
        let descending = std::iter::from_fn(|| {
            let lower = self
                .scores(key)
                .filter(|score| previous.is_none_or(|last| *score < last));
            previous = lower.max();
            previous.map(|(.., index)| index)
        });
        first_distinct(descending, self.0.len(), owners)
    }
}

/// Computes the 32-bit MurmurHash3 with seed 0.
fn murmur3(bytes: impl Iterator<Item = u8>) -> u32 {
    let scramble = |block: u32| {
        block
            .wrapping_mul(0xcc9e_2d51)
            .rotate_left(15)
            .wrapping_mul(0x1b87_3593)
    };
    let (mut hash, mut block, mut length) = (0_u32, 0, 0_u32);
    for byte in bytes {
        block |= u32::from(byte) << (8 * (length % 4));
        length += 1;
        if length.is_multiple_of(4) {
            hash ^= scramble(std::mem::take(&mut block));
            hash = hash
                .rotate_left(13)
                .wrapping_mul(5)
                .wrapping_add(0xe654_6b64);
        }
    }
    hash ^= scramble(block) ^ length;
    hash = (hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b);
    hash = (hash ^ (hash >> 13)).wrapping_mul(0xc2b2_ae35);
    hash ^ (hash >> 16)
}
