//! Repeated keys, hot keys and sampling.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn today(options: &Options) -> Analysis<Plan> {
    plan(&cluster("ring"), &Change::default(), options).unwrap()
}

#[test]
fn a_repeated_key_counts_once_up_to_the_limit() {
    for (tracked_keys, keys, unchecked_rows) in [(2, 2, 0), (1, 3, 2)] {
        let mut analysis = today(&Options {
            tracked_keys,
            default_bytes: Some(10),
            ..Options::default()
        });
        for key in b"abaab".chunks(1) {
            analysis.push(key, 1, None).unwrap();
        }
        assert!(analysis.push(b"a", u64::MAX, None).is_err());
        let total = Load {
            keys,
            requests: 5,
            bytes: 10 * keys,
        };
        assert_eq!(
            analysis.finish().unwrap().input,
            KeySummary {
                rows: 5,
                total,
                unchecked_rows,
                sampled_keys: None,
                hashed: "the whole key".into(),
                ..KeySummary::default()
            }
        );
    }
}

#[test]
fn finds_a_hot_key_that_starts_late_in_a_long_log() {
    let mut analysis = today(&Options::default());
    for line in 0..80_000_u32 {
        analysis.push(&line.to_le_bytes(), 1, None).unwrap();
        if line >= 70_000 && line.is_multiple_of(10) {
            analysis.push(b"late", 1, None).unwrap();
        }
    }
    let hot = analysis.finish().unwrap().hot_keys;
    assert_eq!((hot.len(), hot[0].key.as_str()), (1, "late"));
    assert_eq!((hot[0].load.requests, hot[0].is_exact), (999, false));
}

#[test]
fn a_sample_estimates_each_node() {
    let (topology, keys) = (cluster("jump"), keys(20_000));
    let report = run(
        balance(
            &topology,
            &Options {
                sample_keys: 4_000,
                budget: 0.0,
                ..Options::default()
            },
        ),
        &keys,
    );
    assert!(report.input.sampled_keys.unwrap() < 6_000);
    for (node, exact) in report.nodes.iter().zip(loads(&topology, &keys).values()) {
        assert!(node.before.requests.abs_diff(exact.requests) < exact.requests / 10);
    }
}
