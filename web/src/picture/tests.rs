//! Tests of zooming, hit testing, flights and the choice of highlight.

use std::rc::Rc;

use ringlab_core::internal::sorted;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_sim::internal::lab::protocol::{self, KeySample, KeyState, SampledKey};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::departures::{Departures, progress};
use super::dots::Dots;
use super::gestures::Gesture;
use super::layout::{Layout, Target};
use super::scene::{Change, Ranges, Scene};
use super::window::{Move, Window};
use super::*;
use crate::charts::geometry::Projection;
use crate::spans::Span;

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
        tag: id.to_string(),
        status: None,
        presence: Presence::Up,
        share: f64::from(count).recip(),
        fair: f64::from(count).recip(),
        ring_share: None,
        keys: Keys::default(),
        zone: None,
    };
    Scene {
        ranges: Rc::new(Ranges::new(&ring)),
        nodes: Rc::new((1..=count).map(node).collect()),
        dots: Rc::new(Dots::new(&sample(count), &[], Change::Hidden)),
        has_tokens: true,
        ..Scene::default()
    }
}

/// Returns evenly spaced keys on the ring of [`scene`].
fn sample(nodes: u32) -> KeySample {
    let mut sample = KeySample::default();
    sample.keys.extend((0..600).map(|index| {
        let primary = NodeId(index * nodes / 600 + 1);
        let mut key = SampledKey::new(Token(u64::MAX / 600 * u64::from(index)), primary, primary);
        key.key = index.to_string().into();
        key
    }));
    sample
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
fn every_node_range_and_dot_is_hit_where_it_is_drawn() {
    for count in [1, 3, 48, 1_000] {
        let scene = scene(count);
        let layout = Layout::new(&scene, SIZE);
        let columns = layout.columns.as_ref().unwrap();
        for (index, node) in scene.nodes.iter().enumerate() {
            let badge = columns.anchor(index);
            assert_eq!(layout.hit(&scene, badge), Some(Target::Node(node.id)));

            let middle = (index as f64 + 0.5) / f64::from(count);
            let on_band = layout.projection.point(middle, layout.outer_radius - 2.0);
            let Some(Target::Token(token)) = layout.hit(&scene, on_band) else {
                panic!("missed the range of {}", node.name);
            };
            assert_eq!(scene.owner_at(token), Some(node));
        }
        let on_ring = layout.on_ring.iter().flatten().copied().enumerate();
        for (index, at) in on_ring.chain(layout.resting(&scene)) {
            assert_eq!(layout.hit(&scene, at), Some(Target::Dot(index)));
        }
    }
}

#[test]
fn two_dozen_long_names_each_get_a_place_that_selects_their_key() {
    for (size, stride) in [
        ((366.0, 392.0), 25),
        ((366.0, 392.0), 4),
        ((680.0, 514.0), 1),
    ] {
        let mut sample = sample(5);
        sample.keys = sample.keys.into_iter().step_by(stride).take(24).collect();
        sample.total_keys = 24;
        for key in &mut sample.keys {
            key.key.extend("W東京".repeat(9).bytes());
        }
        let scene = Scene {
            dots: Rc::new(Dots::new(&sample, &[], Change::Hidden)),
            has_actors: true,
            ..scene(5)
        };
        let layout = Layout::new(&scene, size);
        assert_eq!(layout.labels.len(), 24);
        for (index, label) in layout.labels.iter().enumerate() {
            assert!(
                layout.labels[..index]
                    .iter()
                    .all(|other| !other.area.overlaps(label.area))
            );
            assert_eq!(
                layout.hit(&scene, label.area.middle),
                label.dot.map(Target::Dot)
            );
        }
    }
}

#[test]
fn no_leader_lines_cross_in_the_comparison_or_on_a_phone() {
    let sizes = [
        (400.0, 425.0),
        (285.0, 265.0),
        (366.0, 340.0),
        (366.0, 392.0),
    ];
    for (size, keys) in sizes.into_iter().flat_map(|size| [(size, 12), (size, 24)]) {
        for nodes in 3..=6 {
            let mut sample = sample(nodes);
            // The choice is as uneven as the hashes of real keys.
            sorted::sort_by_key(&mut sample.keys, |it| token(&it.key).0.rotate_left(nodes));
            sample.keys.truncate(keys);
            sorted::sort_by_key(&mut sample.keys, |it| it.token);
            sample.total_keys = keys as u64;
            for key in &mut sample.keys {
                key.key.splice(..0, *b"key");
            }
            let scene = Scene {
                dots: Rc::new(Dots::new(&sample, &[], Change::Hidden)),
                has_actors: size.1 == 392.0,
                ..scene(nodes)
            };
            let labels = Layout::new(&scene, size).labels;
            let context = format!("{keys} keys on {nodes} nodes in {size:?}");
            assert_eq!(labels.len(), keys, "{context}");
            for (index, label) in labels.iter().enumerate() {
                assert!(
                    !labels[..index].iter().any(|it| it.crosses(label)),
                    "{context}"
                );
            }
        }
    }
}

#[test]
fn a_walk_meets_each_virtual_node_once_and_a_marker_selects_its_node() {
    let mut ring = protocol::Ownership::default();
    ring.points = vec![(Token(1 << 62), NodeId(2)), (Token(3 << 62), NodeId(1))];
    let scene = Scene {
        ranges: Rc::new(Ranges::new(&ring)),
        ..scene(2)
    };
    let walk: Vec<_> = scene.ranges.points_from(0.5).collect();
    assert_eq!(walk, [(0.75, NodeId(1)), (1.25, NodeId(2))]);
    let layout = Layout::new(&scene, SIZE);
    let hit = layout.hit(&scene, layout.on_band(0.25));
    assert_eq!(hit, Some(Target::Node(NodeId(2))));
}

#[test]
fn partitioned_nodes_stand_behind_the_cut() {
    let mut scene = scene(8);
    Rc::make_mut(&mut scene.nodes)[2].presence = Presence::Partitioned;
    let columns = Layout::new(&scene, SIZE).columns.unwrap();
    let is_behind = columns.xs.iter().map(|&x| x > columns.cut.unwrap());
    assert!(is_behind.eq((0..8).map(|index| index == 2)));
}

#[test]
fn dot_leaves_only_once_its_key_has_arrived() {
    let mut sample = sample(2);
    sample.keys.truncate(1);
    sample.keys[0].from = NodeId(2);
    let mut pending = KeyState::default();
    pending.is_pending = true;
    let [waiting, arrived] =
        [pending, KeyState::default()].map(|state| Dots::new(&sample, &[state], Change::Shown));

    let mut departures = Departures::default();
    let mut at = |dots, ms| progress(departures.update(dots, ms)[0], ms);
    assert_eq!(at(&waiting, 0.0), 0.0);
    assert_eq!(at(&waiting, 60_000.0), 0.0);
    assert_eq!(at(&arrived, 60_000.0), 0.0);
    assert_eq!(at(&arrived, 62_000.0), 1.0);
}

#[test]
fn crowded_ring_highlights_the_selected_or_down_node() {
    let highlighted = |scene: &Scene| -> Vec<_> {
        let spans = scene.highlight(&scene.ranges.all).unwrap();
        spans.iter().map(|span| span.owner).collect()
    };
    let mut scene = scene(100);
    assert_eq!(scene.highlight(&scene.ranges.all), None);
    Rc::make_mut(&mut scene.nodes)[6].presence = Presence::Down;
    assert_eq!(highlighted(&scene), [7]);
    scene.selected = Some(NodeId(3));
    assert_eq!(highlighted(&scene), [3]);
}

#[test]
fn one_pointer_pans_and_two_zoom() {
    let ring = Projection {
        centre: (0.0, 0.0),
        gap: 0.0,
    };
    let mut gesture = Gesture::default();
    gesture.press(1, (0.0, 50.0));
    assert_eq!(gesture.drag(1, (2.0, 50.0), ring), None, "still a click");
    assert_eq!(gesture.drag(1, (50.0, 0.0), ring), Some(Move::Pan(0.25)));
    gesture.press(2, (75.0, 0.0));
    let zoom = Move::Zoom {
        factor: 2.0,
        anchor: 0.25,
    };
    assert_eq!(gesture.drag(2, (100.0, 0.0), ring), Some(zoom));
}

#[test]
fn a_walk_says_why_it_skips_a_node() {
    let mut ring = protocol::Ownership::default();
    ring.points = (1..)
        .zip([1, 1, 2, 3])
        .map(|(at, id)| (Token(at << 60), NodeId(id)))
        .collect();
    let mut scene = Scene {
        ranges: Rc::new(Ranges::new(&ring)),
        ..scene(3)
    };
    for (node, zone) in Rc::make_mut(&mut scene.nodes)
        .iter_mut()
        .zip(["a", "a", "b"])
    {
        node.zone = Some(zone.to_owned());
    }
    let mut explain = |replicas: &[u32]| {
        scene.pin = Some(Pin {
            token: Token(0),
            replicas: replicas.iter().copied().map(NodeId).collect(),
            former_points: Vec::new(),
            key: None,
        });
        walk::explain_skips(&scene)
    };
    assert_eq!(explain(&[1]), None);
    assert_eq!(
        explain(&[1, 2]).unwrap(),
        "The walk skips further points of node-1, which already has a copy."
    );
    assert!(
        explain(&[1, 3])
            .unwrap()
            .ends_with("and node-2, whose zone already has a copy.")
    );
}
