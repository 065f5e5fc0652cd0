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
fn a_plan_measured_by_capacity_has_the_peaks_that_balancing_promised() {
    use crate::plan::capacity::{measure_by_capacity, set_machine_sizes};

    let (keys, even) = (
        keys(300),
        Topology::with_virtual_nodes(8, nodes(4)).unwrap(),
    );
    let larger = Change::Edits(vec![Edit::Reweight("192.0.2.1:80".into(), 2.0)]);
    let before = larger.apply(&even, &[]).unwrap();
    for weights_are_capacity in [true, false] {
        let mut options = Options {
            by: Some(Measure::Keys),
            budget: 0.5,
            weights_are_capacity,
            ..Options::default()
        };
        let proposal = run(balance(&before, &options), &keys);
        let sizes = proposal
            .weights
            .iter()
            .map(|it| (it.name.clone(), it.before));
        set_machine_sizes(&mut options, sizes.collect());

        let mut staged = run(plan(&before, &proposal.change(), &options), &keys);
        assert!((staged.peak_after - proposal.peak_after).abs() > 0.01);
        measure_by_capacity(&mut staged, &options);
        assert_close(staged.peak_before, proposal.peak_before);
        assert_close(staged.peak_after, proposal.peak_after);

        options.budget = 0.0;
        let after = proposal.change().apply(&before, &[]).unwrap();
        let next = run(balance(&after, &options), &keys);
        assert_close(next.peak_before, proposal.peak_after);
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
