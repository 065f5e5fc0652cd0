//! Builds the node table of a snapshot.

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeSpec;

use super::Engine;
use crate::engine::protocol::{Condition, NodeRow, NodeState, NodeTable};

/// Lists all nodes by id, including those removed by the last change. Takes O(nodes log nodes).
pub(super) fn table(engine: &Engine) -> NodeTable {
    let spec = &engine.spec;
    let total_weight: u64 = spec
        .nodes
        .iter()
        .map(|node| u64::from(node.weight.thousandths()))
        .sum();
    let staying = spec
        .nodes
        .iter()
        .map(|node| row(engine, node, total_weight));
    let departed = engine
        .last_change
        .departed()
        .iter()
        .map(|node| row(engine, node, 0));
    let mut rows: Vec<_> = staying.chain(departed).collect();
    sorted::sort_by_key(&mut rows, |row| row.id);
    NodeTable {
        rows,
        total: engine.contents.total(),
        keys: engine.rings.primaries().keys(engine.rings.current()),
        requests: engine.rings.primaries().requests(engine.rings.current()),
        effective: engine.effective_quorum(),
    }
}

/// Builds one row. Pass a `total_weight` of 0 for a departing node.
fn row(engine: &Engine, node: &NodeSpec, total_weight: u64) -> NodeRow {
    let in_cluster = engine.cluster.node(node.id);
    let condition = engine.condition(node.id);
    // A stopped node reports its last state, unless its disk was wiped.
    let on_disk = in_cluster.filter(|_| condition != Condition::Wiped);
    let fair = match total_weight {
        0 => 0.0,
        all => f64::from(node.weight.thousandths()) / all as f64,
    };
    NodeRow {
        id: node.id,
        name: node.name.clone(),
        state: in_cluster.map_or(NodeState::Removed, |node| node.state()),
        weight: node.weight,
        zone: node.zone.clone(),
        virtual_nodes: engine.rings.current().virtual_nodes_of(node.id),
        share: engine.rings.primaries().share_of(node.id),
        fair,
        primary: engine.rings.primaries().load_of(node.id),
        before: engine
            .rings
            .previous()
            .and_then(|(_, before)| before.try_load_of(node.id)),
        condition,
        is_apart: engine.is_partitioned(node.id),
        health: engine.detected_health(node.id),
        hints: on_disk.map_or(0, |node| node.hints() as u64),
        differing: engine.faults.differing(node.id),
        held: engine.held_by(node.id),
    }
}
