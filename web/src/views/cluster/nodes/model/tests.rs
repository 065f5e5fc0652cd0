//! Tests of the node table's view model.

use ringlab_core::ring::NodeId;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::{Weight, Zone};
use ringlab_sim::internal::engine::protocol::Health;

use ringlab_sim::internal::engine::protocol::Condition;

use super::*;

fn row(id: u32, keys: u64, before: u64) -> NodeRow {
    let load = |keys| Load {
        keys,
        requests: keys * 3,
        bytes: keys * 20,
    };
    NodeRow {
        id: NodeId(id),
        name: format!("node-{id}")
            .parse()
            .expect("a short name without control characters"),
        state: NodeState::Live,
        weight: Weight::ONE,
        zone: Zone::default(),
        virtual_nodes: 150,
        share: 0.1,
        fair: 0.25,
        primary: load(keys),
        before: Some(load(before)),
        held: load(keys * 3),
        condition: Condition::Well,
        is_apart: false,
        health: Health::Up,
        hints: 0,
        differing: None,
    }
}

fn table(rows: Vec<NodeRow>) -> NodeTable {
    let total = rows.iter().map(|row| row.primary).sum();
    NodeTable {
        rows,
        total,
        ..NodeTable::default()
    }
}

fn sorted(column: Column, rows: &[NodeRow]) -> Vec<u32> {
    let order = Order::default().clicked(column);
    order
        .sorted_indices(rows)
        .into_iter()
        .map(|index| rows[index].id.0)
        .collect()
}

#[test]
fn heading_click_sorts_then_reverses() {
    let rows = [row(1, 50, 90), row(2, 90, 10), row(3, 50, 50)];
    assert_eq!(sorted(Column::Keys, &rows), [2, 1, 3]);
    assert_eq!(sorted(Column::Delta, &rows), [2, 3, 1]);
    let by_keys = Order::default().clicked(Column::Keys);
    assert!(by_keys.descending && !by_keys.clicked(Column::Keys).descending);
    let by_node = by_keys.clicked(Column::Node);
    assert_eq!(
        by_node,
        Order {
            column: Column::Node,
            descending: false
        }
    );
}

#[test]
fn window_covers_viewport_with_overscan() {
    const VIEWPORT: f64 = 400.0;
    let rows = 1_000;
    let visible_max = (VIEWPORT / ROW_HEIGHT).ceil() as usize + 1;
    for first_visible in [0, 3, 500, 985, 1_000, 5_000] {
        let scrolled = first_visible as f64 * ROW_HEIGHT;
        let window = Window::new(rows, scrolled, VIEWPORT);
        assert!(window.end <= rows && window.end - window.first <= visible_max + 2 * OVERSCAN_ROWS);
        assert!(window.first <= first_visible);
        assert!(
            window.end >= (first_visible + visible_max).min(rows),
            "{first_visible}"
        );
    }
    assert_eq!(Window::new(3, 0.0, VIEWPORT), Window { first: 0, end: 3 });
    assert_eq!(Window::new(0, 50.0, VIEWPORT), Window { first: 0, end: 0 });
}

#[test]
fn scale_fits_longest_bar() {
    let scale = Scale::new(&table(vec![row(1, 10, 700), row(2, 90, 10)]));
    assert_eq!(scale.keys, 700);
    assert_eq!(
        Scale::new(&NodeTable::default()).keys,
        1,
        "the scale is a divisor and must not be zero"
    );
}

#[test]
fn derives_tag_from_name() {
    for (name, short) in [
        ("node-1", "1"),
        ("node-128", "128"),
        ("cache-eu-7", "7"),
        ("db2-east", "db"),
        ("node-1000", "1000"),
        ("node-12345", "no"),
        ("ä", "ä"),
        ("10.0.0.12", "12"),
        ("10.0.0.12:6379", "12"),
        ("amber:80", "am"),
    ] {
        assert_eq!(tag(name), short, "{name}");
    }
}

#[test]
fn tags_are_distinct_within_a_cluster() {
    for (names, expected) in [
        (
            &["node-1", "서울-노드-1", "node-2"][..],
            &["n1", "서1", "2"][..],
        ),
        (&["10.0.1.5:80", "10.0.2.5:80"], &["1.5", "2.5"]),
        (&["cache-east", "cache-west"], &["cae", "caw"]),
        (&["a-x-1", "a-y-1", "b-1"], &["a1", "a1·2", "b1"]),
    ] {
        let tags = crate::ui::tags::Tags::new(names.iter().copied());
        assert_eq!(
            names.iter().map(|name| tags.of(name)).collect::<Vec<_>>(),
            expected
        );
    }
}
