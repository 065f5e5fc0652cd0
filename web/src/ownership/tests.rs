//! Tests of zooming, hit testing and the choice of highlight.

use ringlab::ring::hash::Token;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::gestures::Gesture;
use super::layout::{Layout, Target};
use super::*;
use crate::charts::Span;
use crate::charts::band::Detail;
use crate::charts::geometry::Projection;

const SIZE: (f64, f64) = (540.0, 520.0);

const fn span(start: f64, end: f64, owner: usize) -> Span {
    Span { start, end, owner }
}

/// Returns a scene in which nodes 1 to `count` own equal ranges, in order.
fn scene(count: u32) -> Scene {
    let mut ring = protocol::Ownership::default();
    ring.points = (1..=count)
        .map(|id| {
            (
                Token(u64::MAX / u64::from(count) * u64::from(id)),
                NodeId(id),
            )
        })
        .collect();
    let node = |id: u32| Node {
        id: NodeId(id),
        name: format!("node-{id}"),
        status: None,
        is_down: false,
        share: 0.0,
        keys: id.into(),
        keys_before: None,
        fair_keys: 1.0,
    };
    Scene {
        ranges: Rc::new(Ranges::new(&ring)),
        nodes: Rc::new((1..=count).map(node).collect()),
        window: Window::WHOLE,
        selected: None,
        shows_change: true,
        transfers: Vec::new(),
        keys: None,
        pin: None,
        scheme: ColourScheme::Light,
    }
}

#[test]
fn zooming_keeps_the_anchor_in_place_down_to_the_limit() {
    let mut window = Window::WHOLE;
    for _ in 0..100 {
        window = window.moved(Move::Zoom {
            factor: 2.0,
            anchor: 0.25,
        });
        assert_eq!(window.position_at(0.25), 0.25);
    }
    assert_eq!(window.label_at(0.25), "0x400000000");
    assert_eq!(window.moved(Move::zoom(1e-12)), Window::WHOLE);
}

#[test]
fn window_wraps_past_token_zero() {
    let window = Window::WHOLE.moved(Move::Show {
        centre: 0.0,
        width: 0.25,
    });
    assert_eq!(
        *window.clip(&scene(4).ranges.all),
        [span(0.0, 0.5, 4), span(0.5, 1.0, 1)]
    );
    assert_eq!(window.offset_of(0.0625), Some(0.75));
    assert_eq!(window.offset_of(0.5), None);
}

#[test]
fn changed_range_is_split_at_token_zero() {
    let mut ring = protocol::Ownership::default();
    ring.changed = vec![(
        TokenRange {
            after: Token(3 << 62),
            to: Token(1 << 62),
        },
        NodeId(1),
        NodeId(2),
    )];
    assert_eq!(
        Ranges::new(&ring).changed,
        [span(0.0, 0.25, 2), span(0.75, 1.0, 2)]
    );
}

#[test]
fn every_node_and_range_is_hit_where_it_is_drawn() {
    for count in [1, 3, 50, 1_000] {
        let scene = scene(count);
        let ring = Layout::ring(&scene, SIZE);
        let hub = ring.hub.unwrap();
        for (index, node) in scene.nodes.iter().enumerate() {
            let (lanes, expected) = (
                Layout::lanes(&scene, SIZE, index),
                Some(Target::Node(node.id)),
            );
            assert_eq!(
                ring.hit(&scene, hub.point(index, hub.radius + 2.0)),
                expected
            );
            assert_eq!(lanes.hit(&scene, (2.0, lanes.lane(index))), expected);

            let middle = (index as f64 + 0.5) / f64::from(count);
            let Some(Target::Token(token)) =
                ring.hit(&scene, ring.projection.point(middle, ring.levels.0 - 2.0))
            else {
                panic!("missed the range of {}", node.name);
            };
            assert_eq!(scene.owner_at(token), Some(node));
        }
    }
}

#[test]
fn crowded_ring_highlights_the_selected_or_down_or_fullest_node() {
    let highlighted = |scene: &Scene| {
        scene
            .highlight(&scene.ranges.all, Detail::Highlights)
            .unwrap()
            .0[0]
            .owner
    };
    let mut scene = scene(50);
    assert_eq!(highlighted(&scene), 50);
    Rc::make_mut(&mut scene.nodes)[6].is_down = true;
    assert_eq!(highlighted(&scene), 7);
    scene.selected = Some(NodeId(3));
    assert_eq!(highlighted(&scene), 3);
}

#[test]
fn one_pointer_pans_and_two_zoom() {
    let line = Projection::Line {
        left: 0.0,
        width: 100.0,
    };
    let mut gesture = Gesture::default();
    gesture.press(1, (50.0, 0.0));
    assert_eq!(gesture.drag(1, (48.0, 0.0), line), None, "still a click");
    assert_eq!(gesture.drag(1, (25.0, 0.0), line), Some(Move::Pan(0.25)));
    gesture.press(2, (50.0, 0.0));
    assert_eq!(gesture.drag(2, (75.0, 0.0), line), Some(Move::zoom(2.0)));
}
