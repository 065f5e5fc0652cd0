//! Tests for virtual nodes that share a token, where the smaller name wins. The colliding names
//! were found by inverting the hash.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::model::Model;
use super::*;
use crate::ring::hash::{token, virtual_token};

pub(crate) const NAME: &str = "node-one";
/// A name with the same hash, and therefore the same tokens, as [`NAME`].
pub(crate) const TWIN: &str = "rqsbmkq0g93-9ac1";
/// A name whose virtual node `i` collides with virtual node `i + 1` of [`NAME`].
pub(crate) const SHIFTED: &str = "cff6hb39asae3wty";

const TWO: Replication = Replication { n: 2, spread: ANY };

#[test]
fn names_collide() {
    assert_eq!(token(NAME.as_bytes()), token(TWIN.as_bytes()));
    for index in 0..100 {
        let shifted = virtual_token(SHIFTED.as_bytes(), index);
        assert_eq!(shifted, virtual_token(NAME.as_bytes(), index + 1));
    }
}

#[test]
fn smaller_name_wins_in_any_order() {
    let forward = Ring::with_nodes(50, named([NAME, SHIFTED, "third"])).unwrap();
    let nodes: Vec<NodeSpec> = forward.nodes().cloned().collect();
    let mut reversed = Ring::new(50).unwrap();
    let mut renumbered = nodes.clone();
    renumbered.reverse();
    for (id, node) in (1..).zip(&mut renumbered) {
        node.id = NodeId(id);
        reversed.add(node.clone()).unwrap();
    }
    let name = |ring: &Ring, id| ring.node(id).unwrap().name.to_string();
    let models = [Model::new(50, &nodes), Model::new(50, &renumbered)];
    for (point, _) in forward.points() {
        let owners = [
            forward.primary(point).unwrap(),
            reversed.primary(point).unwrap(),
        ];
        assert_eq!(name(&forward, owners[0]), name(&reversed, owners[1]));
        for (ring, model) in [&forward, &reversed].into_iter().zip(&models) {
            assert_eq!(&*ring.preference_list(point, TWO), model.list(point, TWO));
        }
    }
    // SHIFTED sorts before NAME, so NAME keeps only one of its 50 tokens.
    assert_eq!(forward.tokens_of(NodeId(1)).len(), 1);
    assert_eq!(forward.tokens_of(NodeId(2)).len(), 50);
    assert_eq!(forward.point_count(), 101);
    assert_eq!(forward.points().count(), 101);
    assert_eq!(forward.ranges().count(), 101);
}

#[test]
fn shadowed_point_takes_over_after_removal() {
    let alone = Ring::with_nodes(50, named([NAME])).unwrap();
    for colliding in [TWIN, SHIFTED] {
        let mut ring = alone.clone();
        ring.add(named(["first", colliding]).remove(1)).unwrap();
        assert_eq!(ring.nodes().count(), 2);
        for (point, owner) in ring.points() {
            assert_eq!(ring.preference_list(point, TWO).len(), 2);
            assert_eq!(ring.primary(point), Some(owner));
        }
        ring.remove(NodeId(2)).unwrap();
        assert_eq!(ring, alone);
        assert!(ring.points().eq(alone.points()));
        assert_eq!(ring.point_count(), 50);
    }
}

#[test]
fn colliding_points_count_once() {
    let mut ring = Ring::with_nodes(30, named([NAME, TWIN])).unwrap();
    assert_eq!(ring.point_count(), 30);
    assert_eq!(ring.width_of(NodeId(1)), TokenRange::RING_WIDTH);
    assert_eq!(ring.width_of(NodeId(2)), 0);
    ring.reweight(NodeId(1), Weight::from_thousandths(500).unwrap())
        .unwrap();
    assert_eq!(ring.tokens_of(NodeId(1)).len(), 15);
    assert_eq!(ring.tokens_of(NodeId(2)).len(), 15);
    ring.remove(NodeId(1)).unwrap();
    assert_eq!(ring.tokens_of(NodeId(2)).len(), 30);
}
