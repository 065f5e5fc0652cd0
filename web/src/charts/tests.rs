//! Tests of the arithmetic behind the charts.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::band::to_scale;
use super::matrix::Matrix;
use super::scale::Scale;
use super::*;
use crate::spans::{Span, changed_spans, spans_from_points};

const fn span(start: f64, end: f64, owner: usize) -> Span {
    Span { start, end, owner }
}

#[test]
fn point_owns_the_span_that_ends_at_it() {
    let spans = spans_from_points([(0.25, 7), (0.5, 8)]);
    assert_eq!(
        spans,
        [span(0.0, 0.25, 7), span(0.25, 0.5, 8), span(0.5, 1.0, 7)]
    );
    assert_eq!(spans_from_points([]), []);
}

#[test]
fn new_point_changes_only_the_span_before_it() {
    let before = spans_from_points([(0.25, 0), (0.5, 1)]);
    let after = spans_from_points([(0.125, 2), (0.25, 0), (0.5, 1)]);
    assert_eq!(
        changed_spans(&before, &after),
        [span(0.0, 0.125, 2), span(0.5, 1.0, 2)]
    );
}

#[test]
fn thin_spans_are_painted_to_scale() {
    const SLICE: f64 = 0.001;
    for (count, share) in [(256, 0.0011), (256, 0.117), (9_000, 1.0), (3, 0.5)] {
        let start = |index: u32| f64::from(index) / f64::from(count);
        let spans: Vec<_> = (0..count)
            .map(|index| span(start(index), start(index) + share / f64::from(count), 0))
            .collect();
        let painted: f64 = to_scale(&spans, SLICE).iter().map(Span::width).sum();
        assert!(
            (painted - share).abs() <= SLICE / 2.0,
            "{painted} for {share}"
        );
    }
}

#[test]
fn log_scale_spaces_decades_evenly() {
    let scale = Scale::new(
        &Axis::default().log(),
        [0.0, 1.0, 100.0].into_iter(),
        (0.0, 200.0),
    );
    assert_eq!(
        scale.ticks(50.0),
        [
            (0.0, "1".into()),
            (100.0, "10".into()),
            (200.0, "100".into())
        ]
    );
}

#[test]
fn degenerate_data_still_gets_an_axis() {
    for values in [
        &[][..],
        &[0.0],
        &[5.0, 5.0],
        &[f64::NAN, f64::INFINITY],
        &[1e19],
    ] {
        for axis in [
            Axis::default(),
            Axis::default().log(),
            Axis::default().min(9.0),
        ] {
            let ticks = Scale::new(&axis, values.iter().copied(), (0.0, 100.0)).ticks(30.0);
            assert!(ticks.len() >= 2, "{values:?} on {axis:?}");
            assert!(ticks.iter().all(|(pixel, _)| (0.0..=100.0).contains(pixel)));
        }
    }
}

#[test]
fn matrix_sums_the_smallest_targets() {
    let names = ["a", "b", "c", "d", "idle"].map(String::from);
    let transfers =
        [(1, 1.0), (2, 9.0), (3, 2.0)].map(|(to, value)| Transfer { from: 0, to, value });
    let matrix = Matrix::new(&names, &transfers, 2);
    assert_eq!(matrix.rows.labels, ["a"]);
    assert_eq!(matrix.columns.labels, ["c", "2 others"]);
    assert_eq!(matrix.cells, [9.0, 3.0]);
}

#[test]
fn long_names_keep_both_ends() {
    assert_eq!(
        labels::shorten("cache.eu-west.example:11211", 75.0),
        "cache…11211"
    );
    assert_eq!(labels::shorten("short", 75.0), "short");
    assert_eq!(labels::shorten("日本語", -1.0), "…");
}

#[test]
fn crowded_labels_move_apart_within_bounds() {
    let mut places = [0.0, 1.0, 98.0, 99.0];
    labels::spread(&mut places, 10.0, (5.0, 100.0));
    assert_eq!(places, [5.0, 15.0, 90.0, 100.0]);
}

#[test]
fn exported_names_stay_text() {
    assert_eq!(
        export::escape("<a b=\"c\">&\0"),
        "&lt;a b=&quot;c&quot;&gt;&amp;\u{fffd}"
    );
    assert_eq!(
        export::file_name("../Keys per node?", "SVG"),
        "ringlab-keys-per-node.svg"
    );
}
