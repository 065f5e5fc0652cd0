//! Tests of applying imported nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::ring::{NodeId, NodeSpec, Weight, Zone};
use ringlab_sim::engine::spec::SituationError;

use super::*;

fn cluster(weights: &[Weight]) -> Cluster {
    let node = |(id, &weight): (u32, &Weight)| NodeSpec {
        id: NodeId(id),
        name: format!("amber-{id}").parse().expect("a name"),
        weight,
        zone: Zone::default(),
    };
    Cluster {
        name: String::new(),
        nodes: (1..).zip(weights).map(node).collect(),
    }
}

#[test]
fn replaces_only_nodes() {
    let stands = Situation::fresh(7);
    let told = cluster(&[Weight::ONE, Weight::ZERO]);
    let situation = with_nodes(&stands, &told).expect("the cluster is valid");
    assert_eq!((&situation.nodes, situation.next_id), (&told.nodes, 3));
    let back = Situation {
        nodes: stands.nodes.clone(),
        next_id: stands.next_id,
        ..(*situation).clone()
    };
    assert_eq!(back, stands);
}

#[test]
fn rejects_invalid_clusters() {
    let stands = Situation::fresh(7);
    let why = with_nodes(&stands, &cluster(&[Weight::ZERO])).expect_err("no node stores keys");
    assert_eq!(why, SituationError::NoStorage.to_string());
    let why = with_nodes(&stands, &cluster(&[Weight::ONE; 1_001])).expect_err("too many");
    assert!(why.contains("1001"), "{why}");
}
