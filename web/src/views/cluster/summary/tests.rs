//! Tests of the headline's sentences.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::keyspace::{Imbalance, Load};
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, Weight, Zone};
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{
    ChangeReport, Condition, Health, Hottest, KeyLoad, NodeRow, NodeState, NodeTable,
    PossibleDataLoss, Setting, UndoAction,
};
use ringlab_sim::internal::lab::protocol::{ClusterHealth, Impairments};

use super::*;
use crate::history::actions;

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

fn name(NodeId(id): NodeId) -> String {
    format!("node-{id}")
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

pub(crate) fn report() -> ChangeReport {
    let evenness = (Imbalance::default(), Imbalance::default());
    ChangeReport {
        action: UndoAction::Add(1, Some("node-9".parse().expect("a short name"))),
        began: Instant(0),
        ended: Some(Instant(9)),
        total: load(50_000, 1_000, 1_280_000),
        moved: load(5_411, 121, 128_000),
        rerouted: load(1_000, 0, 0),
        to_copy: load(9_000, 0, 90_000),
        sent_again: Load::default(),
        sent: load(9_000, 0, 90_000),
        lost: Load::default(),
        possible_loss: None,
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
fn busiest_node_is_attributed_to_the_largest_cause() {
    // An equal share is 25,000 keys and 500 requests. `semver` has 21 requests.
    for (fair, keys, requests, cause) in [
        (0.71, 35_000, 730, Some("its weight is 2.5.")),
        (0.5, 30_000, 620, None),
        (0.5, 25_000, 530, Some("it owns the hot key semver.")),
        (0.55, 27_000, 900, Some("it owns popular keys.")),
    ] {
        let mut table = table();
        table.rows[0] = NodeRow {
            fair,
            weight: "2.5".parse().unwrap(),
            ..row(3, load(keys, requests, 0))
        };
        let sentence = balance::busiest(&table, report().hottest.as_ref());
        let reason = sentence
            .as_ref()
            .and_then(|text| text.split("because ").nth(1));
        assert_eq!(reason, cause);
    }
}

#[test]
fn fullest_node_is_relative_to_weight() {
    let mut table = table();
    (table.rows[0].fair, table.rows[1].fair) = (0.75, 0.25);
    assert_eq!(
        plain(&balance::fullest(&table)),
        "The fullest, node-9, is 60.0% over its fair share."
    );
    table.total = Load::default();
    assert_eq!(balance::fullest(&table), "No keys are loaded.");
    assert_eq!(balance::busiest(&table, None), None);
}

#[test]
fn a_node_that_is_down_comes_before_network_trouble() {
    let (mut cluster, mut network) = (ClusterHealth::default(), Impairments::default());
    cluster.nodes = 2;
    network.slow = vec![(NodeId(9), 200)];
    assert_eq!(
        health::status(&name, &cluster, &network),
        "All 2 nodes are up, but node-9 is slow."
    );
    network.cuts = vec![(NodeId(9), NodeId(3))];
    assert_eq!(
        health::status(&name, &cluster, &network),
        "All 2 nodes are up, but messages from node-9 to node-3 are lost."
    );
    assert_eq!(health::network(&name, &cluster, &network), None);
    cluster.down = vec![(NodeId(3), Condition::Crashed)];
    assert_eq!(health::status(&name, &cluster, &network), "node-3 is down.");
    assert_eq!(
        health::network(&name, &cluster, &network).unwrap(),
        "Also, messages from node-9 to node-3 are lost."
    );
    cluster.dead = vec![(NodeId(5), "node-5".to_owned())];
    assert_eq!(
        health::status(&name, &cluster, &network),
        "2 of 3 nodes are down."
    );
}

#[test]
fn no_quorum_is_promised_while_a_link_is_cut() {
    let (mut cluster, mut network) = (ClusterHealth::default(), Impairments::default());
    (cluster.nodes, cluster.keys) = (3, 10);
    cluster.down = vec![(NodeId(3), Condition::Crashed)];
    assert_eq!(
        health::impact(&cluster, &network),
        "Every key still has a quorum."
    );
    network.cuts = vec![(NodeId(9), NodeId(5))];
    assert_eq!(health::impact(&cluster, &network), "");
}

#[test]
fn several_faulty_nodes_are_counted_by_condition() {
    use Condition::{Apart, Crashed, Paused, Wiped};
    for (conditions, sentence) in [
        (&[Apart, Apart][..], "2 of 8 nodes are partitioned."),
        (
            &[Apart, Crashed, Wiped],
            "2 of 8 nodes are down and 1 is partitioned.",
        ),
        (
            &[Paused, Apart, Crashed],
            "1 of 8 nodes is down, 1 is partitioned and 1 is paused.",
        ),
    ] {
        let mut cluster = ClusterHealth::default();
        cluster.nodes = 8;
        cluster.down = (1..).map(NodeId).zip(conditions.iter().copied()).collect();
        assert_eq!(
            health::status(&name, &cluster, &Impairments::default()),
            sentence
        );
    }
}

#[test]
fn impact_names_the_quorum_that_is_lost() {
    let mut cluster = ClusterHealth::default();
    (cluster.keys, cluster.below_write_quorum) = (10, 1);
    assert_eq!(
        plain(&health::impact(&cluster, &Impairments::default())),
        "1 key (10.0%) is unwritable, with too few replicas for a write quorum."
    );
}

#[test]
fn details_mention_fallbacks_only_where_they_help() {
    let mut cluster = ClusterHealth::default();
    (cluster.keys, cluster.is_sloppy) = (10, true);
    (cluster.below_write_quorum, cluster.unavailable) = (4, 4);
    assert_eq!(health::details(&cluster), [""; 0]);
    (cluster.unavailable, cluster.replicas_limit) = (0, Some(2));
    assert_eq!(
        health::details(&cluster),
        [
            "Other nodes stand in, so reads can be stale.",
            "With fewer nodes than N, each key has at most 2 copies."
        ]
    );
}

#[test]
fn cost_distinguishes_primaries_from_copies_and_planned_from_done() {
    let mut report = report();
    assert_eq!(
        plain(&change::cost(&report, &[], false)),
        "Adding node-9 changed the primary of 5,411 keys (10.8%)."
    );
    assert_eq!(
        change::cost(&report, &[], true),
        "Adding node-9 transferred 9,000 copies."
    );
    (report.action, report.moved, report.ended) =
        (UndoAction::Set(Setting::N, 4), Load::default(), None);
    assert_eq!(
        change::cost(&report, &[], false),
        "Going to 4 copies of each key will transfer 9,000 copies."
    );
}

#[test]
fn repeated_copies_are_explained() {
    assert_eq!(change::extra_traffic(&report()), None);
    let repeated = ChangeReport {
        sent: load(27_000, 0, 0),
        ..report()
    };
    assert!(change::extra_traffic(&repeated).unwrap().contains("27,000"));
}

#[test]
fn replacement_distinguishes_certain_from_possible_loss() {
    let describe = |of_all, of_a_quorum| {
        let possible_loss = Some(PossibleDataLoss {
            of_all,
            of_a_quorum,
        });
        plain(
            &change::data_loss(&ChangeReport {
                possible_loss,
                ..report()
            })
            .unwrap(),
        )
    };
    assert_eq!(describe(0.0, 0.0), "No data was lost.");
    assert_eq!(describe(0.012, 0.0), "1.2% of the ring lost every replica.");
    assert_eq!(
        describe(0.0, 0.083),
        "Recent writes may be lost in 8.3% of the ring."
    );
}

#[test]
fn long_keys_are_truncated() {
    let sentence = actions::describe(&UndoAction::Put("ä".repeat(900).into()));
    assert_eq!(sentence, format!("Writing {}…", "ä".repeat(40)));
}
