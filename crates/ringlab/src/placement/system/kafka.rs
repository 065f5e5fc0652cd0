//! The default partitioners of Kafka's producers. The node at index `i` stands for partition `i`.

use super::super::WeightedNode;
use super::super::registry::Placed;
use super::hashes::{CRC32, fnv1a};
use super::hashkit::{murmur2, word};
use super::remainder;

const SEED: u32 = 0x9747_b28c;
/// Java makes a hash positive by clearing its sign bit.
const POSITIVE: u32 = 0x7fff_ffff;

pub(crate) fn java(nodes: Vec<WeightedNode>) -> Placed {
    remainder::place("Kafka", |key| murmur2(key, SEED) & POSITIVE, nodes)
}

pub(crate) fn librdkafka(nodes: Vec<WeightedNode>) -> Placed {
    remainder::place("Kafka", |key| CRC32.checksum(key), nodes)
}

pub(crate) fn sarama(nodes: Vec<WeightedNode>) -> Placed {
    remainder::place(
        "Kafka",
        |key| fnv1a(key).cast_signed().unsigned_abs(),
        nodes,
    )
}

pub(crate) fn kafkajs_legacy(nodes: Vec<WeightedNode>) -> Placed {
    remainder::place("Kafka", |key| javascript_murmur2(key) & POSITIVE, nodes)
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
