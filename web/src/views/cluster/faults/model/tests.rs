//! Tests of the faults panel's view model.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::keyspace::Load;
use ringlab::ring::{Weight, Zone};

use super::*;

fn table(conditions: &[Condition]) -> NodeTable {
    let row = |(id, &condition): (usize, &Condition)| NodeRow {
        id: NodeId(id as u32),
        name: format!("node-{id}").parse().unwrap(),
        state: NodeState::Live,
        weight: Weight::ONE,
        zone: Zone::default(),
        virtual_nodes: 1,
        share: 0.1,
        fair: 0.1,
        primary: Load::default(),
        before: None,
        held: Load::default(),
        condition,
        is_apart: condition == Condition::Apart,
        health: Health::Up,
        hints: 0,
        differing: None,
    };
    NodeTable {
        rows: conditions.iter().enumerate().map(row).collect(),
        ..NodeTable::default()
    }
}

#[test]
fn only_stopped_nodes_are_replaceable() {
    let mut table = table(&[
        Condition::Crashed,
        Condition::Paused,
        Condition::Wiped,
        Condition::Blank,
        Condition::Crashed,
        Condition::Crashed,
    ]);
    table.rows[5].state = NodeState::Leaving;
    let down = Replaceable::new(&table);
    assert_eq!(down.ids, [NodeId(0), NodeId(2), NodeId(4)]);
    assert_eq!(down.names, ["node-0", "node-2", "node-4"]);
    let distinct = [
        Condition::Crashed,
        Condition::Paused,
        Condition::Wiped,
        Condition::Blank,
    ];
    assert_eq!(conditions(&table), distinct);
}

#[test]
fn partition_keeps_other_isolated_nodes() {
    let table = table(&[Condition::Apart, Condition::Well, Condition::Paused]);
    assert_eq!(
        partition_with(&table, NodeId(2), true),
        [NodeId(0), NodeId(2)]
    );
    assert_eq!(partition_with(&table, NodeId(0), false), []);
    assert_eq!(partition_with(&table, NodeId(0), true), [NodeId(0)]);
    let mut crashed = table.clone();
    crashed.rows[0].condition = Condition::Crashed;
    assert_eq!(
        partition_with(&crashed, NodeId(2), true),
        [NodeId(0), NodeId(2)],
        "a crashed node stays partitioned"
    );
}

#[test]
fn lists_affected_nodes_up_to_limit() {
    let mut table = table(&[Condition::Well; 4]);
    assert_eq!(counts(&table), (0, 0));
    table.rows[1].health = Health::Suspect;
    table.rows[2].hints = 3;
    table.rows[3].condition = Condition::Paused;
    assert_eq!(counts(&table), (2, 3), "storing hints is not unhealthy");
    assert_eq!(
        faulty_nodes(&table),
        [NodeId(3)],
        "a suspected node is not faulty"
    );
    assert_eq!(affected(&table).count(), 3);
    let mut many = table.clone();
    many.rows = vec![table.rows[3].clone(); 2 * AFFECTED_SHOWN_MAX];
    assert_eq!(affected(&many).count(), AFFECTED_SHOWN_MAX);
    assert_eq!(omitted(&many), AFFECTED_SHOWN_MAX as u64);
}

#[test]
fn lists_recovered_node_until_in_sync() {
    let mut table = table(&[Condition::Well; 3]);
    table.rows[0].differing = Some(0);
    table.rows[1].differing = Some(1);
    let listed: Vec<_> = affected(&table).map(|row| row.id).collect();
    assert_eq!(listed, [NodeId(1)]);
    assert_eq!(counts(&table), (0, 0));
}
