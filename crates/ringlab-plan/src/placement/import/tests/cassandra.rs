//! Tests for the `nodetool ring` and `nodetool describering` parsers.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn parses_ring_with_two_datacenters() {
    let options = ParseOptions {
        datacenters: vec![("dc1".into(), 2), ("dc2".into(), 1)],
        for_planner: true,
        ..ParseOptions::default()
    };
    let text = fixture!("cassandra-network-two-ring.txt");
    let cluster = Topology::parse(text.as_bytes(), &options).unwrap();
    let nodes = cluster.nodes();
    assert_eq!(nodes.len(), 8);
    assert!(nodes.iter().all(|node| node.tokens.len() == 16));
    let in_dc2 = nodes
        .iter()
        .filter(|node| node.datacenter.as_deref() == Some("dc2"));
    assert_eq!(in_dc2.count(), 4);
    assert_eq!(cluster.first(b"key", &mut [usize::MAX; 8]), 3);
}

#[test]
fn skips_joining_nodes() {
    let text = "\
Datacenter: dc1
10.0.0.1  r1  Up  Normal   1 KiB  ?  -42
10.0.0.2  r1  Up  Joining  1 KiB  ?  7
10.0.0.3  r1  Up  Leaving  1 KiB  ?  42
";
    let cluster = parse(Source::Cassandra, text).unwrap();
    let nodes = cluster.nodes();
    let names: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
    assert_eq!(names, ["10.0.0.1", "10.0.0.3"]);
}

/// `nodetool` formats rack and status as `%-12s%-7s`, with no separator.
#[test]
fn splits_long_rack_name_from_status() {
    let text = "\
Datacenter: eu-central
10.0.0.1  eu-central-1aUp     Normal  244 KiB  ?  -42
10.0.0.2  eu-central-1bDown   Leaving 244 KiB  ?  7
10.0.0.3  eu-central-1c?      Normal  244 KiB  ?  42
10.0.0.4  eu-central-1cUp     Joining 244 KiB  ?  99
";
    let cluster = parse(Source::Cassandra, text).unwrap();
    let nodes = cluster.nodes();
    let racks: Vec<&str> = nodes
        .iter()
        .filter_map(|node| node.zone.as_deref())
        .collect();
    assert_eq!(racks, ["eu-central-1a", "eu-central-1b", "eu-central-1c"]);
}

#[test]
fn parses_wrapped_ranges_with_ports() {
    // Cassandra 6 splits the range that wraps around the ring.
    let text = "\
TokenRange(start_token:7, end_token:-9223372036854775808,
    endpoints:[[::1]:7000],
    endpoint_details:[EndpointDetails(host:[::1]:7000, datacenter:dc1,
    rack:r1)])
TokenRange(start_token:-9223372036854775808, end_token:7, endpoints:[[::1]:7000], \
endpoint_details:[EndpointDetails(host:[::1]:7000, datacenter:dc1, rack:r1)])
";
    let cluster = parse(Source::Cassandra, text).unwrap();
    let nodes = cluster.nodes();
    assert_eq!(nodes.len(), 1);
    assert_eq!(nodes[0].name.as_str(), "[::1]:7000");
    assert_eq!(nodes[0].zone.as_deref(), Some("r1"));
    assert_eq!(nodes[0].tokens, [i64::MIN.into(), 7]);
}

#[test]
fn rejects_malformed_ranges() {
    let range = |begin: &str, end: &str, details: &str| {
        format!("TokenRange(start_token:{begin}, end_token:{end}, endpoint_details:[{details}])\n")
    };
    let node = "EndpointDetails(host:a, datacenter:dc1, rack:r1)";
    let ranges =
        |second: &str| error_message(parse(Source::Cassandra, &(range("9", "5", node) + second)));
    assert_eq!(
        ranges(&range("5", "x", node)),
        "line 2, column 37: expected an integer token, found \"x\""
    );
    assert_eq!(
        ranges(&range("5", "5", node)),
        "line 2, column 37: token 5 already exists"
    );
    assert_eq!(
        ranges(&range("6", "9", node)),
        "line 2, column 24: expected 5 (the end of the previous range), found \"6\""
    );
    assert_eq!(
        ranges(&range("5", "9", "")),
        "line 2, column 58: expected EndpointDetails(host:, found \"])\""
    );
    assert_eq!(
        ranges("TokenRange(start_token:5,"),
        "line 2, column 24: expected end_token: after \"5,\""
    );
    let truncated = range("5", "9", &format!("{node},")).replace("])", "");
    assert_eq!(
        ranges(&truncated),
        "line 2, column 103: expected EndpointDetails(host: after \"r1),\""
    );
    assert_eq!(
        error_message(parse(Source::Cassandra, "TokenRange:")),
        "line 1, column 1: the input contains no `nodetool describering` ranges"
    );
}
