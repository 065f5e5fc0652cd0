//! Tests of the ring geometry.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

const QUARTER: u64 = 1 << 62;

fn picture(owners: Owners) -> RingPicture {
    RingPicture {
        virtual_nodes: 0,
        owners,
        density: Vec::new(),
    }
}

fn three_arcs() -> RingPicture {
    picture(Owners::Arcs(vec![
        (Token(QUARTER), NodeId(1)),
        (Token(2 * QUARTER), NodeId(2)),
        (Token(3 * QUARTER), NodeId(2)),
    ]))
}

fn approx_eq(one: f64, other: f64) -> bool {
    (one - other).abs() < 1e-9
}

#[test]
fn arcs_end_at_their_token_and_wrap() {
    let arcs = arcs(&three_arcs());
    assert_eq!(arcs.len(), 2, "adjacent ranges of one owner merge");
    assert!(approx_eq(arcs[0].start, -0.25) && approx_eq(arcs[0].end, 0.25));
    assert!(approx_eq(arcs[1].start, 0.25) && approx_eq(arcs[1].end, 0.75));
}

#[test]
fn arcs_cover_the_ring_once() {
    let covered: f64 = arcs(&three_arcs())
        .iter()
        .map(|arc| arc.end - arc.start)
        .sum();
    assert!(approx_eq(covered, 1.0));
    let one = picture(Owners::Arcs(vec![(Token(5), NodeId(7))]));
    let covered: f64 = arcs(&one).iter().map(|arc| arc.end - arc.start).sum();
    assert!(approx_eq(covered, 1.0));
    assert!(arcs(&picture(Owners::Arcs(Vec::new()))).is_empty());
}

#[test]
fn bins_keep_owner_fraction() {
    let bins = picture(Owners::Bins(vec![(NodeId(1), 255), (NodeId(2), 51)]));
    let arcs = arcs(&bins);
    assert!(approx_eq(arcs[1].start, 0.5) && approx_eq(arcs[1].fraction, 0.2));
}

#[test]
fn range_at_finds_range_and_owner() {
    let picture = three_arcs();
    for (token, after, to, node) in [
        (0, 3 * QUARTER, QUARTER, 1),
        (QUARTER, 3 * QUARTER, QUARTER, 1),
        (QUARTER + 1, QUARTER, 2 * QUARTER, 2),
        (3 * QUARTER + 1, 3 * QUARTER, QUARTER, 1),
        (u64::MAX, 3 * QUARTER, QUARTER, 1),
    ] {
        let range = TokenRange {
            after: Token(after),
            to: Token(to),
        };
        assert_eq!(
            range_at(&picture, Token(token)),
            Some((range, NodeId(node), 1.0)),
            "{token}"
        );
        assert!(range.contains(Token(token)));
    }
}

#[test]
fn range_at_returns_containing_bin() {
    let bins = picture(Owners::Bins(vec![(NodeId(1), 255); 7]));
    for step in 0..1_000_u64 {
        let token = Token(step.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let (range, _, _) = range_at(&bins, token).expect("seven bins cover the ring");
        assert!(range.contains(token), "{token:?} is not in {range:?}");
    }
}

#[test]
fn bars_are_capped_and_normalized() {
    let density: Vec<u32> = (0..2_048).map(|bucket| bucket % 7).collect();
    let bars = bars(&density);
    assert_eq!(bars.len(), DENSITY_BARS_MAX);
    assert!(bars.iter().any(|bar| approx_eq(bar.height, 1.0)));
    assert!(bars.iter().all(|bar| (0.0..=1.0).contains(&bar.height)));
    assert!(super::bars(&[]).is_empty());
    assert!(super::bars(&[0, 0]).iter().all(|bar| bar.height == 0.0));
}

#[test]
fn turns_and_tokens_are_inverse() {
    for turns_in in [0.0, 0.25, 0.5, 0.999] {
        assert!(approx_eq(turns(token_at(turns_in)), turns_in));
    }
    assert_eq!(token_at(-0.25), token_at(0.75));
}

#[test]
fn markers_do_not_overlap() {
    let geometry = Geometry::new(560.0);
    for count in [1_u32, 8, 48, 1_000] {
        let nodes: Vec<NodeId> = (0..count).map(NodeId).collect();
        let markers = markers(&geometry, &nodes);
        for pair in markers.windows(2) {
            let distance = (pair[0].at.x - pair[1].at.x).hypot(pair[0].at.y - pair[1].at.y);
            assert!(distance >= pair[0].radius + pair[1].radius, "{count} seats");
        }
    }
}

#[test]
fn batches_cover_markers_within_frame_budget() {
    let bins = |nodes: u32| (0..2_048).map(|bin| (NodeId(bin % nodes), 255)).collect();
    for nodes in [1, 2, 10, 1_000] {
        let arcs = sort_by_node(arcs(&picture(Owners::Bins(bins(nodes)))));
        let ids: Vec<NodeId> = (0..nodes).map(NodeId).collect();
        let markers = markers(&Geometry::new(600.0), &ids);
        let batches = batches(512, &arcs, &markers);
        assert_eq!(batches.first().map(|batch| batch.start), Some(0));
        assert!(batches.windows(2).all(|pair| pair[0].end == pair[1].start));
        assert_eq!(batches.last().map(|batch| batch.end), Some(markers.len()));
        for batch in batches.iter().filter(|batch| batch.len() > 1) {
            let shape_count = |index| arcs_of(&arcs, NodeId(index as u32)).len() + 1;
            let shapes: usize = batch.clone().map(shape_count).sum();
            assert!(
                shapes <= SHAPES_PER_FRAME,
                "{shapes} in {batch:?} of {nodes}"
            );
        }
        let min_batches = 3_560_usize.min(2_560 + nodes as usize) / SHAPES_PER_FRAME;
        assert!(batches.len() <= 2 * (min_batches + 1), "{batches:?}");
    }
    assert_eq!(
        batches(0, &[], &[]),
        vec![Range::default()],
        "an empty ring still has one batch"
    );
}

#[test]
fn curve_joins_markers_and_avoids_centre() {
    let geometry = Geometry::new(560.0);
    let from = geometry.at(0.1, geometry.markers);
    for turns in [0.15, 0.4, 0.6, 0.9] {
        let to = geometry.at(turns, geometry.markers);
        let control_point = geometry.control_point(from, to);
        assert_eq!(curve_point(from, control_point, to, 0.0), from);
        assert_eq!(curve_point(from, control_point, to, 1.0), to);
        let middle = curve_point(from, control_point, to, 0.5);
        let distance = (middle.x - geometry.centre.x).hypot(middle.y - geometry.centre.y);
        assert!(distance > geometry.coordinator, "{turns}: {distance}");
    }
}

#[test]
fn trimmed_curve_stops_short_of_markers() {
    let geometry = Geometry::new(560.0);
    let (from, to) = (
        geometry.at(0.1, geometry.markers),
        geometry.at(0.6, geometry.markers),
    );
    let curve = trimmed_curve(from, geometry.control_point(from, to), to, 14.0);
    for (end, marker) in [(curve[0], from), (curve[CURVE_SEGMENTS], to)] {
        let distance = (end.x - marker.x).hypot(end.y - marker.y);
        assert!((12.0..16.0).contains(&distance), "{distance}");
    }
}
