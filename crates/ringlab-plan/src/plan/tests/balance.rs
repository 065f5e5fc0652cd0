//! Proposed weights and slot moves.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
#[ignore = "nightly: long campaign"]
fn proposals_lower_the_real_peak_within_the_budget() {
    let keys = keys(2_000);
    for before in [cluster("ring"), cluster("twemproxy"), replicated(), redis()] {
        for budget in [0.0, 0.03, 0.5] {
            let proposal = run(
                balance(
                    &before,
                    &Options {
                        budget,
                        ..Options::default()
                    },
                ),
                &keys,
            );
            let after = proposal.change().apply(&before, &[]).unwrap();
            assert_close(
                proposal.peak_before,
                peak(&before, &keys, Measure::Requests),
            );
            assert_close(proposal.peak_after, peak(&after, &keys, Measure::Requests));
            assert_close(
                proposal.moved_share,
                moved(&before, &after, &keys).keys as f64 / 2e3,
            );
            assert!(proposal.moved_share <= budget);
            if budget == 0.0 {
                assert!(proposal.change().is_empty() && proposal.is_limited_by_budget);
            } else if budget == 0.5 {
                assert!(
                    proposal.peak_after < proposal.peak_before.midpoint(1.0),
                    "{proposal:?}"
                );
            }
        }
    }
}

#[test]
fn names_a_key_that_no_balance_can_fix() {
    let mut keys = keys(500);
    keys.push((
        "viral".into(),
        Load {
            keys: 1,
            requests: 50_000,
            bytes: 1,
        },
    ));
    for topology in [cluster("ring"), redis()] {
        let proposal = run(balance(&topology, &Options::default()), &keys);
        assert!(
            proposal.summary.contains("impossible"),
            "{}",
            proposal.summary
        );
        assert_eq!(proposal.limiting_key.unwrap().key, "viral");
    }
}
