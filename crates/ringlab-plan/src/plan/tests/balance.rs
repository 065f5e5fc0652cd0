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

/// Returns a ring that balancing can improve, whose first node has `weight`.
fn uneven_ring(weight: f64) -> Topology {
    let ring = Topology::with_virtual_nodes(8, nodes(4)).unwrap();
    let change = Change::Edits(vec![Edit::Reweight("192.0.2.1:80".into(), weight)]);
    change.apply(&ring, &[]).unwrap()
}

fn balancing() -> Options {
    Options {
        by: Some(Measure::Keys),
        budget: 0.5,
        algorithms: vec!["modulo".to_owned()],
        ..Options::default()
    }
}

#[test]
fn a_plan_and_a_comparison_have_the_peaks_that_balancing_promised() {
    let (keys, before) = (keys(300), uneven_ring(2.0));
    for machines in [Machines::Equal, Machines::Unchanged, Machines::Resized] {
        let mut options = Options {
            weights_are_capacity: machines != Machines::Equal,
            machines,
            ..balancing()
        };
        let proposal = run(balance(&before, &options), &keys);
        if machines == Machines::Resized {
            let weights = proposal.weights.iter();
            let sizes = weights.map(|it| (it.name.clone(), it.before));
            capacity::set_machine_sizes(&mut options, sizes.collect());
        }
        let staged = run(plan(&before, &proposal.change(), &options), &keys);
        assert_close(staged.peak_before, proposal.peak_before);
        assert_close(staged.peak_after, proposal.peak_after);
        let compared = run(compare(&before, &proposal.change(), &options), &keys);
        let current = &compared.contenders[0];
        assert_close(current.peak_before.unwrap(), proposal.peak_before);
        assert_close(current.peak_after.unwrap(), proposal.peak_after);

        if machines != Machines::Unchanged {
            let after = proposal.change().apply(&before, &[]).unwrap();
            options.budget = 0.0;
            let next = run(balance(&after, &options), &keys);
            assert_close(next.peak_before, proposal.peak_after);
        }
    }
}

#[test]
fn a_plan_gives_both_peaks_unless_it_is_told_whether_machines_are_resized() {
    let (keys, before, options) = (keys(300), uneven_ring(1.0), balancing());
    let proposal = run(balance(&before, &options), &keys);
    let staged = run(plan(&before, &proposal.change(), &options), &keys);
    assert!((staged.peak_after - proposal.peak_after).abs() > 0.01);
    let both = format!(
        "{} after on the same machines, or {} if",
        format::factor(proposal.peak_after),
        format::factor(staged.peak_after)
    );
    assert!(staged.document().details[0].contains(&both), "{both}");

    let removal = Change::Edits(vec![Edit::Remove("192.0.2.1:80".into())]);
    let removed = run(plan(&before, &removal, &options), &keys);
    assert!(removed.document().details[0].ends_with(" after"));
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
