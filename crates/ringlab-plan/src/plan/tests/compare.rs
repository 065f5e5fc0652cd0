//! Algorithms side by side, and the virtual-node curve.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn general_purpose_count() -> usize {
    registry::all()
        .filter(|entry| entry.family() == Family::General)
        .count()
}

#[test]
fn each_algorithm_and_the_band_match_a_count() {
    let (keys, change) = (keys(1_000), Change::Edits(vec![add()]));
    let report = run(
        compare(&cluster("nginx"), &change, &Options::default()),
        &keys,
    );
    assert_eq!(report.contenders.len(), 1 + general_purpose_count());
    for row in &report.contenders {
        if row.name == "bounded-loads" {
            assert!(row.peak_before.unwrap() <= 1.25);
            continue;
        }
        let before = cluster(&row.name);
        let after = change.apply(&before, &[]).unwrap();
        assert_close(
            row.moved_share.unwrap(),
            moved(&before, &after, &keys).keys as f64 / 1e3,
        );
        assert_close(
            row.peak_before.unwrap(),
            peak(&before, &keys, Measure::Keys),
        );
        assert_close(row.peak_after.unwrap(), peak(&after, &keys, Measure::Keys));
    }

    let point = &report.curve[3];
    let ring = |ring| {
        let nodes = (0..6).map(|node| Node::new(format!("ring-{ring}-node-{node}")));
        Topology::with_virtual_nodes(point.virtual_nodes, nodes.collect()).unwrap()
    };
    let mut peaks: Vec<_> = (0..41)
        .map(|index| peak(&ring(index), &keys, Measure::Keys))
        .collect();
    peaks.sort_by(f64::total_cmp);
    for (actual, rank) in [(point.low, 2), (point.median, 20), (point.high, 38)] {
        assert_close(actual, peaks[rank]);
    }
}

#[test]
fn a_trace_of_every_key_moves_the_reported_share() {
    let (keys, change) = (keys(200), Change::Edits(vec![add()]));
    let options = Options {
        traced_keys: 200,
        ..Options::default()
    };
    for row in run(compare(&cluster("nginx"), &change, &options), &keys).contenders {
        let KeyTrace { nodes, keys } = row.trace;
        let moved = keys.iter().filter(|(_, old, new)| old != new).count();
        assert_close(moved as f64 / 200.0, row.moved_share.unwrap());
        let added = nodes.len() - 1;
        assert!(keys.iter().all(|&(_, old, _)| old != added), "{}", row.name);
        assert!(keys.iter().any(|&(.., new)| new == added), "{}", row.name);
    }
}

#[test]
fn says_when_an_algorithm_cannot_make_the_change() {
    let change = Change::Edits(vec![Edit::Remove("192.0.2.1:80".into())]);
    let options = Options {
        algorithms: vec!["jump".into()],
        ..Options::default()
    };
    let report = run(compare(&redis(), &change, &options), &keys(100));
    assert!(
        report.contenders[1]
            .note
            .as_ref()
            .unwrap()
            .starts_with("rebuilt")
    );
}

#[test]
fn lists_the_current_algorithm_once_and_does_not_recommend_modulo() {
    let compared = |options| {
        run(
            compare(&cluster("ring"), &Change::default(), &options),
            &keys(2_000),
        )
    };
    assert_eq!(
        compared(Options::default()).contenders.len(),
        general_purpose_count()
    );
    let report = compared(Options {
        algorithms: vec!["modulo".into()],
        ..Options::default()
    });
    assert!(report.contenders[1].peak_after < report.contenders[0].peak_after);
    assert!(
        report.summary.contains("keep the current one"),
        "{}",
        report.summary
    );
}

#[test]
fn adds_the_default_ring_and_says_when_it_is_enough() {
    let compared = |virtual_nodes, is_charted| {
        let ring = Topology::with_virtual_nodes(virtual_nodes, nodes(4)).unwrap();
        let options = Options {
            is_charted,
            ..Options::default()
        };
        run(compare(&ring, &Change::default(), &options), &keys(2_000))
    };
    let (few, default) = (compared(1, true), compared(160, true));
    assert_eq!(few.contenders[1].name, "ring (160 virtual nodes)");
    assert_eq!(
        few.contenders[1].peak_after,
        default.contenders[0].peak_after
    );
    assert!(
        few.summary.contains("More virtual nodes are enough"),
        "{}",
        few.summary
    );
    assert_eq!(few.recommended.as_deref(), Some("ring"));
    assert!(compared(1, false).summary.contains("enough: with 160 it"));

    assert_eq!(default.contenders.len(), general_purpose_count());
    assert!(
        default.summary.contains("keep the current one"),
        "{}",
        default.summary
    );
}

#[test]
fn recommends_nothing_until_it_has_the_keys_that_it_asks_for() {
    let ring = cluster("ring");
    let compared = |count| {
        let analysis = compare(&ring, &Change::default(), &Options::default());
        run(analysis, &keys(count))
    };
    let needed = 30 * (ring.nodes().len() as u64 + 1);
    let few = compared(12);
    assert_eq!(few.recommended, None);
    let advice = format!("Use at least {needed} to compare them.");
    assert!(few.summary.contains(&advice), "{}", few.summary);
    assert!(compared(needed).recommended.is_some());
}

#[test]
fn advises_a_switch_only_for_a_real_gain_and_says_what_it_moves() {
    let keys = keys(4_000);
    let compared = |topology: &Topology, algorithm: &str| {
        let options = Options {
            algorithms: vec![algorithm.into()],
            ..Options::default()
        };
        let report = run(compare(topology, &Change::default(), &options), &keys);
        let switch = moved(topology, &cluster(algorithm), &keys).keys as f64 / 4e3;
        assert_close(report.contenders[1].switch_share.unwrap(), switch);
        let choices = format!("Of {} and {algorithm},", topology.name());
        for part in [choices, format!("moves {}", format::percent(switch))] {
            assert!(report.summary.contains(&part), "{}", report.summary);
        }
        report
    };
    let slight = compared(&cluster("ring"), "maglev");
    assert!(slight.contenders[1].peak_after < slight.contenders[0].peak_after);
    assert_eq!(slight.recommended.as_deref(), Some("ring"));

    let wasteful = compared(&cluster("modulo"), "maglev");
    assert_eq!(wasteful.recommended.as_deref(), Some("maglev"));

    let ring = Topology::with_virtual_nodes(1, cluster("ring").nodes().to_vec()).unwrap();
    let uneven = compared(&ring, "maglev");
    assert_eq!(uneven.recommended.as_deref(), Some("maglev"));
    assert!(
        uneven.summary.contains(" virtual nodes, with which"),
        "{}",
        uneven.summary
    );
}
