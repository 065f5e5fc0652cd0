//! Checks generated datasets against their distributions and platform-independent golden digests.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::dataset::loading::{Loaded, Loader};

fn generate(shape: Shape, keys: u32, seed: u64) -> Loaded {
    Loader::generate(DatasetSpec { shape, keys, seed })
        .unwrap()
        .finish()
}

/// Hashes every row's key and load.
fn digest(loaded: &Loaded) -> u64 {
    let keyspace = &loaded.keyspace;
    let mut bytes = Vec::new();
    for row in 0..keyspace.len() {
        bytes.extend_from_slice(keyspace.key(row));
        let load = keyspace.load_of(row);
        bytes.extend_from_slice(&load.requests.to_le_bytes());
        bytes.extend_from_slice(&load.bytes.to_le_bytes());
    }
    seahash::hash(&bytes)
}

/// Returns the request counts in descending order.
fn requests(loaded: &Loaded) -> Vec<u64> {
    let keyspace = &loaded.keyspace;
    let mut requests: Vec<u64> = (0..keyspace.len())
        .map(|row| keyspace.load_of(row).requests)
        .collect();
    requests.sort_unstable_by(|one, other| other.cmp(one));
    requests
}

#[test]
fn matches_golden_digests() {
    let golden = [
        (Shape::Uniform, 7_417_443_699_285_899_129),
        (Shape::Zipf { exponent: 1_000 }, 1_593_556_215_739_831_658),
        (Shape::Zipf { exponent: 733 }, 4_165_969_092_914_665_603),
        (Shape::Zipf { exponent: 3_000 }, 362_640_018_905_336_114),
        (Shape::Sequential, 9_214_771_323_037_445_165),
        (Shape::HotKey { percent: 30 }, 10_254_611_696_183_885_802),
    ];
    let actual = golden.map(|(shape, _)| (shape, digest(&generate(shape, 20_000, 42))));
    assert_eq!(actual, golden);
}

#[test]
fn keys_depend_on_seed() {
    let [one, same, other] = [1, 1, 2].map(|seed| digest(&generate(Shape::Uniform, 100, seed)));
    assert!(one == same && one != other);
}

#[test]
fn keys_are_distinct() {
    for shape in [Shape::Uniform, Shape::Sequential] {
        let loaded = generate(shape, 100_000, 3);
        assert_eq!(
            (loaded.keyspace.len(), loaded.report.duplicates),
            (100_000, 0)
        );
        assert_eq!(loaded.report.total.requests, 100_000 * REQUESTS_EACH);
    }
    let sequential = generate(Shape::Sequential, 12, 3);
    assert!(sequential.keyspace.find(b"key-0000012").is_some());
}

#[test]
fn zipf_is_inverse_to_rank() {
    let requests = requests(&generate(Shape::Zipf { exponent: 1_000 }, 1_000, 3));
    for (rank, requests) in (1_u64..).zip(requests) {
        assert_eq!(
            requests,
            (REQUESTS_ZIPF_FIRST + rank / 2) / rank,
            "rank {rank}"
        );
    }
}

#[test]
fn hot_key_gets_its_percentage() {
    for (keys, percent) in [(2, 1), (2, 50), (1_000, 30), (5_000, 99)] {
        let requests = requests(&generate(Shape::HotKey { percent }, keys, 3));
        let all: u64 = requests.iter().sum();
        let hot = if percent == 1 {
            requests[1]
        } else {
            requests[0]
        };
        let exact = all as f64 * f64::from(percent) / 100.0;
        assert!(
            (hot as f64 - exact).abs() <= 1.0,
            "{keys} {percent}: {hot} of {all}"
        );
    }
    assert_eq!(
        requests(&generate(Shape::HotKey { percent: 30 }, 1, 3)),
        [REQUESTS_EACH]
    );
}

#[test]
fn rejects_out_of_range_parameters() {
    let cases = [
        (
            Shape::Uniform,
            0,
            "keys: 0 is out of range; expected 1 to 5000000",
        ),
        (
            Shape::Uniform,
            5_000_001,
            "keys: 5000001 is out of range; expected 1 to 5000000",
        ),
        (
            Shape::Zipf { exponent: 3_001 },
            1,
            "exponent in thousandths: 3001 is out of range; expected 1 to 3000",
        ),
        (
            Shape::HotKey { percent: 100 },
            1,
            "percent of the hot key: 100 is out of range; expected 1 to 99",
        ),
    ];
    for (shape, keys, text) in cases {
        let result = Loader::generate(DatasetSpec {
            shape,
            keys,
            seed: 1,
        });
        assert_eq!(result.err().unwrap().to_string(), text);
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: large input")]
fn largest_datasets_stay_within_load_limit() {
    // Compute only the totals, without generating the keys.
    let keys = crate::spec::KEYS_MAX;
    let zipf: u64 = (1..=keys).map(|rank| zipf(rank, 1)).sum();
    let hot = hot(keys, 99);
    assert!(zipf < ringlab_core::keyspace::LOAD_MAX, "{zipf}");
    assert!(hot < ringlab_core::keyspace::LOAD_MAX, "{hot}");
}
