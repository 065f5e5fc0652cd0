//! Tests of choosing the nodes that a fault applies to.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::keyspace::Load;
use ringlab_core::ring::{Weight, Zone};
use ringlab_sim::internal::engine::protocol::Health;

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
fn stopped_members_are_replaced_together() {
    let mut table = table(&[
        Condition::Crashed,
        Condition::Paused,
        Condition::Wiped,
        Condition::Blank,
        Condition::Crashed,
        Condition::Crashed,
    ]);
    table.rows[5].state = NodeState::Leaving;
    assert_eq!(replaced_with(&table, NodeId(3)), [0, 2, 3, 4].map(NodeId));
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
