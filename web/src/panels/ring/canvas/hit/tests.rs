//! Tests that hit testing agrees with the drawn geometry.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::panels::ring::canvas::layout::{markers, turns};

#[test]
fn band_hit_returns_token() {
    let geometry = Geometry::new(560.0);
    let middle = f64::midpoint(geometry.band_inner, geometry.band_outer);
    for step in 0..64 {
        let expected = f64::from(step) / 64.0;
        let Some(Hit::Token(token)) = hit(&geometry, &[], geometry.at(expected, middle)) else {
            panic!("nothing hit at {expected} turns");
        };
        let distance_to = (turns(token) - expected).abs();
        assert!(
            distance_to.min(1.0 - distance_to) < 1e-9,
            "{expected} turns gave {}",
            turns(token)
        );
    }
}

#[test]
fn marker_hit_returns_node_and_background_misses() {
    let geometry = Geometry::new(560.0);
    let nodes: Vec<NodeId> = (0..8).map(NodeId).collect();
    let markers = markers(&geometry, &nodes);
    for marker in &markers {
        assert_eq!(
            hit(&geometry, &markers, marker.at),
            Some(Hit::Node(marker.node))
        );
    }
    assert_eq!(hit(&geometry, &markers, geometry.centre), None);
    assert_eq!(hit(&geometry, &markers, Point { x: 1.0, y: 1.0 }), None);
}
