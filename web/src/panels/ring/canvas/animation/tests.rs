//! Tests of the dot animation, the fade and request highlighting.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab::keyspace::Load;
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{Request, Step, User};

use super::*;
use crate::panels::ring::canvas::layout::markers;

fn flight(from: u32, to: u32, keys: u64) -> Flight {
    Flight {
        from: NodeId(from),
        to: NodeId(to),
        load: Load {
            keys,
            ..Load::default()
        },
        at: Token(0),
    }
}

#[test]
fn dots_fly_from_source_to_target_and_land() {
    let geometry = Geometry::new(560.0);
    let markers = markers(&geometry, &[NodeId(1), NodeId(2), NodeId(3)]);
    let mut animations = Animations::default();
    animations.launch(&[flight(1, 3, 10)], 1_000.0);
    let at =
        |animations: &Animations, now_ms| animations.dot_positions(&geometry, &markers, now_ms);
    let distance =
        |dot: DotPosition, marker: Marker| (dot.at.x - marker.at.x).hypot(dot.at.y - marker.at.y);
    let (first, last) = (
        at(&animations, 1_000.0)[0],
        at(&animations, 1_000.0 + FLIGHT_MS * 0.95)[0],
    );
    assert_eq!((first.node, last.node), (NodeId(1), NodeId(3)));
    assert!(distance(first, markers[0]) < distance(first, markers[2]));
    assert!(distance(last, markers[2]) < distance(last, markers[0]));
    animations.remove_finished(1_000.0 + FLIGHT_MS + 1.0);
    assert!(!animations.is_moving());
}

#[test]
fn dot_count_is_capped() {
    let mut animations = Animations::default();
    for _ in 0..1_000 {
        animations.launch(&[flight(1, 2, 1_000_000)], 0.0);
    }
    assert_eq!(animations.dots.len(), DOTS_MAX);
}

#[test]
fn skips_dot_without_marker() {
    let geometry = Geometry::new(560.0);
    let mut animations = Animations::default();
    animations.launch(&[flight(1, 9, 10)], 0.0);
    assert!(
        animations
            .dot_positions(&geometry, &markers(&geometry, &[NodeId(1)]), 10.0)
            .is_empty()
    );
}

#[test]
fn previous_ring_fades_out() {
    let mut animations = Animations::default();
    assert!(animations.fade_opacity(0.0) == 0.0);
    animations.start_fade(100.0);
    assert!(
        animations.fade_opacity(100.0) == 1.0
            && animations.fade_opacity(100.0 + FADE_MS / 2.0) == 0.5
    );
    animations.remove_finished(100.0 + FADE_MS);
    assert!(animations.fade_opacity(100.0 + FADE_MS) == 0.0 && !animations.is_moving());
}

#[test]
fn highlight_shows_latest_round() {
    let step = |what| Step {
        at: Instant(0),
        what,
    };
    let ask = |nodes: &[u32]| {
        step(StepKind::Ask {
            replicas: nodes.iter().map(|&id| NodeId(id)).collect(),
            needed: 2,
        })
    };
    let reply = |from| {
        step(StepKind::Reply {
            from: NodeId(from),
            counted: 1,
            needed: 2,
        })
    };
    let trace = Trace {
        user: User::Ada,
        fallbacks: Vec::new(),
        id: 1,
        request: Request::Put {
            key: b"k".to_vec(),
            value: b"v".to_vec(),
        },
        token: Token(5),
        coordinator: NodeId(4),
        steps: vec![
            step(StepKind::Coordinate { read: true }),
            ask(&[1, 2, 3]),
            reply(1),
            reply(2),
            step(StepKind::Coordinate { read: false }),
            ask(&[1]),
            ask(&[2, 3]),
            reply(3),
        ],
        answer: None,
    };
    let highlight = RequestHighlight::from_trace(&trace);
    let expected = [(NodeId(1), false), (NodeId(2), false), (NodeId(3), true)];
    assert_eq!(highlight.replicas, expected);
    assert!(!highlight.answered);
}
