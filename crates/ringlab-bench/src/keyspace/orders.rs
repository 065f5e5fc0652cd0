//! Measures whether the order of the keys, or the part of the ring that they cover, affects the
//! cost of building a keyspace.

use ringlab::keyspace::KeyspaceBuilder;
use ringlab::ring::hash::{Token, token};
use ringlab::ring::{NodeId, Ring};
use serde_json::{Value, json};

use crate::time::{median, median_ratio, nanoseconds};

const KEYS: usize = 400_000;
const ROUNDS: usize = 5;
/// No input should cost more than this many times the even one.
const RATIO_MAX: f64 = 2.0;

type Key = [u8; 8];

/// Prints each input's cost relative to keys that cover the ring evenly, and returns the figures.
pub(super) fn run() -> Result<Value, String> {
    let ring = Ring::with_nodes(16, (1..=8).map(super::node)).map_err(|error| error.to_string())?;
    let even = keys_where(|_| true);
    let mut ascending = even.clone();
    ascending.sort_by_cached_key(|key| token(key));
    let descending = ascending.iter().rev().copied().collect();
    let inputs = [
        ("in token order", ascending),
        ("in reverse token order", descending),
        (
            "of one of eight nodes",
            keys_where(|token| ring.primary(token) == Some(NodeId(1))),
        ),
        (
            "in 1/256 of the ring",
            keys_where(|token| token.0 >> 56 == 100),
        ),
        (
            "of one of 64 nodes under hash mod n",
            keys_where(|token| token.0.is_multiple_of(64)),
        ),
    ];
    println!(
        "\n| Building from {KEYS} keys | Time | Against even keys | Target |\n|---|--:|--:|---|"
    );
    let rows = inputs.map(|(name, keys)| {
        let (times, baseline): (Vec<_>, Vec<_>) =
            (0..ROUNDS).map(|_| (build(&keys), build(&even))).unzip();
        let (time, ratio) = (median(&times) / 1e6, median_ratio(&times, &baseline));
        let verdict = if ratio <= RATIO_MAX { "met" } else { "missed" };
        println!("| {name} | {time:.1} ms | {ratio:.2}x | {RATIO_MAX}x or less: {verdict} |");
        json!({ "what": name, "milliseconds": time, "ratio": ratio })
    });
    Ok(json!(rows))
}

fn keys_where(is_wanted: impl Fn(Token) -> bool) -> Vec<Key> {
    let keys = (0..u64::MAX).map(u64::to_le_bytes);
    keys.filter(|key| is_wanted(token(key)))
        .take(KEYS)
        .collect()
}

/// Returns the nanoseconds that it takes to push and sort `keys`.
fn build(keys: &[Key]) -> f64 {
    nanoseconds(|| {
        let mut builder = KeyspaceBuilder::new(u64::MAX);
        for key in keys {
            builder.push(key, 1, None).expect("the keys are valid");
        }
        builder.finish()
    })
}
