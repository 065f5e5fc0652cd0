//! Tests of the verdict's sentences and figures.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::keyspace::{Imbalance, Load};
use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, NodeName, Weight, Zone};
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::Health;
use ringlab_sim::engine::protocol::{Hottest, KeyLoad, NodeState, Setting};

use ringlab_sim::engine::protocol::Condition;

use super::*;

fn load(keys: u64, requests: u64, bytes: u64) -> Load {
    Load {
        keys,
        requests,
        bytes,
    }
}

fn row(id: u32, primary: Load) -> NodeRow {
    NodeRow {
        id: NodeId(id),
        name: format!("node-{id}")
            .parse()
            .expect("a short name without control characters"),
        state: NodeState::Live,
        weight: Weight::ONE,
        zone: Zone::default(),
        virtual_nodes: 150,
        share: 0.5,
        fair: 0.5,
        primary,
        before: None,
        held: primary,
        condition: Condition::Well,
        is_apart: false,
        health: Health::Up,
        hints: 0,
        differing: None,
    }
}

fn table() -> NodeTable {
    NodeTable {
        rows: vec![
            row(3, load(30_000, 900, 700_000)),
            row(9, load(20_000, 100, 500_000)),
        ],
        total: load(50_000, 1_000, 1_200_000),
        keys: Imbalance {
            max_over_mean: 1.2,
            ..Imbalance::default()
        },
        ..NodeTable::default()
    }
}

pub(crate) fn change() -> ChangeReport {
    let evenness = (Imbalance::default(), Imbalance::default());
    ChangeReport {
        deed: UndoAction::Add(1, Some("node-9".parse().expect("a short name"))),
        began: Instant(0),
        ended: Some(Instant(9)),
        total: load(50_000, 1_000, 1_280_000),
        moved: load(5_411, 121, 128_000),
        rerouted: load(1_000, 0, 0),
        to_copy: load(9_000, 0, 90_000),
        sent_again: Load::default(),
        sent: load(9_000, 0, 90_000),
        lost: Load::default(),
        bereft: None,
        share_moved: 0.1,
        balance: load(5_555, 0, 0),
        modulo: Some(load(44_444, 0, 0)),
        keys: evenness,
        requests: evenness,
        hottest: Some(Hottest {
            node: NodeId(3),
            load: load(30_000, 180, 0),
            keys: vec![KeyLoad {
                key: b"semver".to_vec(),
                token: Token(1),
                requests: 21,
                bytes: 9,
            }],
        }),
        links: Vec::new(),
        links_left_out: 0,
    }
}

/// Replaces narrow spaces with plain ones to keep the expected strings readable.
fn plain(text: &str) -> String {
    text.replace('\u{202f}', " ")
}

#[test]
fn compares_change_with_baselines() {
    let verdict = verdict(&table(), Some(&change()));
    assert_eq!(
        plain(&verdict.headline),
        "Adding node-9 moved 5,411 of 50,000 keys (10.8 %), 128 kB and 12.1 % of the traffic."
    );
    assert_eq!(
        plain(&verdict.details[0]),
        "For perfect balance 11.1 % would move; hash mod n would have moved 88.9 %."
    );
    assert_eq!(
        plain(&verdict.details[1]),
        "Hottest: node-3 with 18.0 % of requests; its hottest key is semver (2.1 %)."
    );
    assert_eq!(verdict.measures.len(), 3);
}

#[test]
fn attributes_hot_node_to_dominant_cause() {
    let describe = |keys, requests| {
        let mut change = change();
        let hottest = change.hottest.as_mut().expect("node-3 is hottest");
        hottest.load = load(keys, requests, 0);
        plain(&verdict(&table(), Some(&change)).details[1])
    };
    // `semver` has 21 requests. The fair share is 25,000 keys and 500 requests.
    for (keys, requests, reason) in [
        (30_000, 540, "because of semver (2.1 %)."),
        (
            30_000,
            545,
            "because it owns many keys; its hottest is semver (2.1 %).",
        ),
        (
            24_000,
            545,
            "because its keys are popular ones, semver first (2.1 %).",
        ),
        (24_000, 490, "; its hottest key is semver (2.1 %)."),
    ] {
        let sentence = describe(keys, requests);
        assert!(sentence.ends_with(reason), "{sentence}");
    }
}

#[test]
fn running_change_uses_present_tense() {
    let change = ChangeReport {
        ended: None,
        ..change()
    };
    let headline = verdict(&table(), Some(&change)).headline;
    assert!(
        headline.starts_with("Adding node-9 moves 5,411"),
        "{headline}"
    );
}

#[test]
fn reports_duplicate_sends() {
    let change = ChangeReport {
        sent: load(27_000, 0, 270_000),
        ..change()
    };
    let details = verdict(&table(), Some(&change)).details.join(" ");
    assert!(
        details.contains("27,000 copies travel: several owners"),
        "{details}"
    );
}

#[test]
fn perfect_balance_is_not_called_a_minimum() {
    let change = change();
    assert!(change.moved.keys < change.balance.keys);
    let verdict = verdict(&table(), Some(&change));
    let sentence = verdict.headline + &verdict.details.join(" ");
    let labels = verdict.measures.into_iter().map(|measure| measure.label);
    assert!(!(sentence + &labels.collect::<String>()).contains("least"));
}

#[test]
fn omits_inapplicable_modulo_baseline() {
    let describe = |deed, modulo| {
        let change = ChangeReport {
            deed,
            modulo: Some(load(modulo, 0, 0)),
            ..change()
        };
        let verdict = verdict(&table(), Some(&change));
        (plain(&verdict.details[0]), verdict.measures.len())
    };
    let name = || "node-9".parse().expect("a short name");
    let (sentence, measures) = describe(UndoAction::Reweight(name()), 0);
    assert!(
        sentence.ends_with("hash mod n knows no weights."),
        "{sentence}"
    );
    assert_eq!(measures, 2);
    let (sentence, measures) = describe(UndoAction::Rezone(name()), 0);
    assert!(
        sentence.ends_with("hash mod n knows no zones."),
        "{sentence}"
    );
    assert_eq!(measures, 2);
    // Reweighting to or from 0 changes the number of nodes that store keys.
    let (sentence, measures) = describe(UndoAction::Reweight(name()), 44_444);
    assert!(sentence.ends_with("would have moved 88.9 %."), "{sentence}");
    assert_eq!(measures, 3);
}

#[test]
fn omits_modulo_bar_until_computed() {
    let change = ChangeReport {
        modulo: None,
        ..change()
    };
    let verdict = verdict(&table(), Some(&change));
    assert!(verdict.details[0].ends_with("is being counted."));
    assert_eq!(verdict.measures.len(), 2);
}

#[test]
fn truncates_long_key_in_action() {
    let sentence = describe_action(&UndoAction::Put(vec![b'k'; 900]));
    assert_eq!(sentence, format!("Putting {}…", "k".repeat(40)));
}

#[test]
fn replacement_reports_data_loss() {
    let describe = |of_all, of_a_quorum| {
        let change = ChangeReport {
            deed: UndoAction::Replace(1, Some(name(3))),
            bereft: Some(PossibleDataLoss {
                of_all,
                of_a_quorum,
            }),
            modulo: Some(Load::default()),
            ..change()
        };
        let verdict = verdict(&table(), Some(&change));
        assert!(
            verdict
                .headline
                .starts_with("Replacing node-3 by a new node moved ")
        );
        plain(&verdict.details.join(" "))
    };
    assert!(describe(0.0, 0.0).starts_with("Nothing is lost: "));
    assert!(describe(0.0, 0.0).contains("hash mod n moves none while n stays."));
    let sentence = describe(0.012, 0.0);
    assert!(
        sentence.starts_with("All owners of 1.2 % of the ring were lost: "),
        "{sentence}"
    );
    assert!(!sentence.contains("not all owners"), "{sentence}");
    let sentence = describe(0.0, 0.083);
    assert!(
        sentence.starts_with("Of 8.3 % of the ring not all owners were lost"),
        "{sentence}"
    );
    assert!(describe(0.012, 0.083).contains("counted here. Of 8.3 % "));
}

fn name(id: u32) -> NodeName {
    format!("node-{id}").parse().expect("a short name")
}

#[test]
fn reports_change_without_movement() {
    let unmoved = ChangeReport {
        moved: Load::default(),
        ..change()
    };
    let verdict = verdict(&table(), Some(&unmoved));
    assert_eq!(plain(&verdict.headline), "Adding node-9 moved no key.");
}

#[test]
fn setting_change_reports_copies() {
    let set = |keys| ChangeReport {
        deed: UndoAction::Set(Setting::HintLifetime, 3_600_000),
        moved: Load::default(),
        to_copy: load(keys, 0, 90_000),
        ..change()
    };
    let summary = verdict(&table(), Some(&set(9_000)));
    assert_eq!(
        plain(&summary.headline),
        "Setting hint-lifetime to 1 h makes 9,000 new copies (90 kB); no key changes its primary."
    );
    assert!(summary.measures.is_empty() && summary.details.is_empty());
    let summary = verdict(&table(), Some(&set(0)));
    assert!(
        summary.headline.contains("makes no new copy;"),
        "{}",
        summary.headline
    );
}

#[test]
fn reports_balance_before_first_change() {
    let verdict = verdict(&table(), None);
    assert_eq!(
        plain(&verdict.headline),
        "50,000 keys on 2 nodes; node-3 is fullest, 20.0 % more than its fair share."
    );
    assert!(verdict.details[0].contains("node-3") && verdict.details[0].contains("30,000"));
    assert!(plain(&verdict.details[1]).contains("90.0 %"));
    assert!(verdict.measures.is_empty());
}

#[test]
fn fullest_node_is_relative_to_weight() {
    let mut weighted = table();
    weighted.rows[0].fair = 0.75;
    weighted.rows[1].fair = 0.25;
    weighted.keys.max_over_mean = 1.6;
    let verdict = verdict(&weighted, None);
    let headline = plain(&verdict.headline);
    assert!(headline.contains("node-9 is fullest, 60.0 %"), "{headline}");
    assert!(verdict.details[0].starts_with("Most: node-3"));
    assert_eq!(verdict.figures[0].note, "× fair share");
}

#[test]
fn handles_cluster_without_keys() {
    let empty = NodeTable {
        total: Load::default(),
        ..table()
    };
    assert!(verdict(&empty, None).headline.contains("2 nodes"));
}
