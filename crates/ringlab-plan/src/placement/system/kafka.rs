//! The partitioners of Kafka's producers and brokers. The node at index `i` stands for partition `i`.

use super::super::WeightedNode;
use super::super::registry::Placed;
use super::hashes::{CRC32, fnv1a};
use super::hashkit::{murmur2, word};
use super::remainder;

const SEED: u32 = 0x9747_b28c;
/// Java makes a hash positive by clearing its sign bit.
const POSITIVE: u32 = 0x7fff_ffff;

/// A hash whose remainder is a key's partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Partitioner {
    /// Its name in the registry, if producers use it.
    pub(crate) name: &'static str,
    hash: fn(&[u8]) -> u32,
    /// Whether an empty key is hashed like any other, instead of counting as no key.
    pub(crate) hashes_empty_key: bool,
}

impl Partitioner {
    pub(crate) const JAVA: Self = Self::new("kafka-java", |key| murmur2(key, SEED) & POSITIVE);
    pub(crate) const LIBRDKAFKA: Self = Self {
        hashes_empty_key: false,
        ..Self::new("kafka-librdkafka", |key| CRC32.checksum(key))
    };
    pub(crate) const SARAMA: Self = Self::new("kafka-sarama", |key| {
        fnv1a(key).cast_signed().unsigned_abs()
    });
    pub(crate) const KAFKAJS_LEGACY: Self = Self::new("kafka-kafkajs-legacy", |key| {
        javascript_murmur2(key) & POSITIVE
    });
    /// What brokers use for their internal topics.
    pub(crate) const COORDINATOR: Self = Self::new("kafka-coordinator", |key| {
        java_hash_code(key)
            .checked_abs()
            .unwrap_or(0)
            .cast_unsigned()
    });
    pub(crate) const PRODUCERS: [Self; 4] = [
        Self::JAVA,
        Self::LIBRDKAFKA,
        Self::SARAMA,
        Self::KAFKAJS_LEGACY,
    ];

    const fn new(name: &'static str, hash: fn(&[u8]) -> u32) -> Self {
        Self {
            name,
            hash,
            hashes_empty_key: true,
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        let mut all = Self::PRODUCERS.into_iter().chain([Self::COORDINATOR]);
        all.find(|partitioner| partitioner.name == name)
    }

    pub(crate) fn short_name(self) -> &'static str {
        self.name.trim_start_matches("kafka-")
    }

    pub(crate) fn partition(self, key: &[u8], partitions: usize) -> Option<usize> {
        ((self.hash)(key) as usize).checked_rem(partitions)
    }

    pub(crate) fn place(self, nodes: Vec<WeightedNode>) -> Placed {
        remainder::place("Kafka", self.hash, nodes)
    }
}

impl PartialEq for Partitioner {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// Computes Java's `String.hashCode`.
fn java_hash_code(key: &[u8]) -> i32 {
    let step = |hash: i32, unit: u16| hash.wrapping_mul(31).wrapping_add(unit.into());
    String::from_utf8_lossy(key).encode_utf16().fold(0, step)
}

/// Computes MurmurHash2 with the two faults of KafkaJS 1: its products are rounded to doubles, and
/// it mixes a final partial block twice.
fn javascript_murmur2(key: &[u8]) -> u32 {
    let multiply =
        |value: u32| (f64::from(value.cast_signed()) * f64::from(0x5bd1_e995)) as i64 as u32;
    let mut hash = SEED ^ key.len() as u32;
    for block in key.chunks(4) {
        let mixed = multiply(word(block).0);
        hash = multiply(hash) ^ multiply(mixed ^ (mixed >> 24));
    }
    if let (_, tail @ [_, ..]) = key.as_chunks::<4>() {
        hash = multiply(hash ^ word(tail).0);
    }
    hash = multiply(hash ^ (hash >> 13));
    hash ^ (hash >> 15)
}
