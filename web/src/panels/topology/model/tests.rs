//! Tests of applying imported nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::ring::{NodeId, NodeSpec, Weight, Zone};
use ringlab_sim::spec::SpecError;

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
    let current = ClusterSpec::fresh(7);
    let imported = cluster(&[Weight::ONE, Weight::ZERO]);
    let spec = with_nodes(&current, &imported).expect("the cluster is valid");
    assert_eq!((&spec.nodes, spec.next_id), (&imported.nodes, 3));
    let restored = ClusterSpec {
        nodes: current.nodes.clone(),
        next_id: current.next_id,
        ..(*spec).clone()
    };
    assert_eq!(restored, current);
}

#[test]
fn rejects_invalid_clusters() {
    let current = ClusterSpec::fresh(7);
    let reason = with_nodes(&current, &cluster(&[Weight::ZERO])).expect_err("no node stores keys");
    assert_eq!(reason, SpecError::NoStorage.to_string());
    let reason = with_nodes(&current, &cluster(&[Weight::ONE; 1_001])).expect_err("too many");
    assert!(reason.contains("1001"), "{reason}");
}
