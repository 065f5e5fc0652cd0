use super::*;

fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

/// Returns a primary for each announcement. The first has described the cluster.
fn primaries(announcements: &[&str]) -> Vec<Node> {
    let parse = |(index, announcement)| {
        let flags = if index == 0 {
            "myself,master"
        } else {
            "master"
        };
        let line = format!("id{index} {announcement} {flags} - 0 0 1 connected {index}");
        Node::parse(&line).unwrap()
    };
    announcements.iter().enumerate().map(parse).collect()
}

/// Lists the addresses to try for the first of `nodes`.
fn candidates(nodes: &[Node], preferred: Option<EndpointType>, uses_tls: bool) -> Vec<String> {
    let seed = &address("seed:9");
    let addressing = Addressing {
        preferred,
        uses_tls,
        source: seed,
        seed,
    };
    let candidates = addressing.candidates(&nodes[0], nodes);
    candidates.iter().map(Address::to_string).collect()
}

#[test]
fn the_preferred_address_comes_first_and_the_ip_address_is_always_tried() {
    use EndpointType::{Hostname, Ip, UnknownEndpoint};
    let nodes = primaries(&["::1:1@11,a,shard-id=x", "::2:2@12,b"]);
    assert_eq!(candidates(&nodes, Some(Ip), false), ["[::1]:1"]);
    assert_eq!(candidates(&nodes, Some(Ip), true), ["a:1", "[::1]:1"]);
    assert_eq!(
        candidates(&nodes, Some(Hostname), false),
        ["a:1", "[::1]:1"]
    );
    assert_eq!(candidates(&nodes, None, false), ["[::1]:1", "a:1"]);
    let with_seed = candidates(&nodes, Some(UnknownEndpoint), false);
    assert_eq!(with_seed, ["[::1]:1", "seed:1"]);
    let alone = primaries(&["::1:1@11,,shard-id=x"]);
    assert_eq!(candidates(&alone, None, false), ["[::1]:1", "seed:9"]);
}

#[test]
fn an_address_that_primaries_would_share_is_not_tried() {
    let nodes = primaries(&["192.0.2.1:1@11,all", "192.0.2.2:1@11,all"]);
    for preferred in [EndpointType::Hostname, EndpointType::UnknownEndpoint] {
        assert_eq!(candidates(&nodes, Some(preferred), false), ["192.0.2.1:1"]);
    }
}

#[test]
fn a_redirect_shows_the_preferred_type() {
    let nodes = primaries(&["192.0.2.1:1@11,a", "announced-ip:2@12"]);
    for (target, expected) in [
        ("192.0.2.1:1", EndpointType::Ip),
        ("announced-ip:2", EndpointType::Ip),
        ("a:1", EndpointType::Hostname),
        ("?:2", EndpointType::Hostname),
        (":1", EndpointType::UnknownEndpoint),
    ] {
        assert_eq!(EndpointType::of_redirect(target, &nodes), Some(expected));
    }
}

#[test]
fn every_form_of_a_redirect_leads_to_the_address_in_use() {
    let mut nodes = primaries(&[
        "::1:1@11,a",
        "::2:1@11",
        "::3:3@13,c",
        "::2:4@14",
        "::4:4@14",
    ]);
    nodes[0].address = address("a:1");
    let sender = address("::2:1");
    for (target, expected) in [
        ("::1:1", Some("a:1")),
        ("[::1]:1", Some("a:1")),
        ("a:1", Some("a:1")),
        ("c:3", Some("::3:3")),
        ("new:5", Some("new:5")),
        (":3", Some("::3:3")),
        ("?:3", Some("::3:3")),
        (":4", Some("::2:4")),
        (":5", Some("::2:5")),
        (":1", None),
        ("?:1", None),
        ("?:5", None),
    ] {
        let resolved = resolve(target, &sender, &nodes);
        assert_eq!(resolved, expected.map(address), "{target}");
    }
}

#[test]
fn only_a_missing_address_of_the_node_itself_is_filled_in() {
    let line = |address, flags| format!("id {address}@17000 {flags} - 0 0 1 connected\n");
    for (address, flags, expected) in [
        (":7000", "myself,master", "::2:7000"),
        ("::1:7000", "myself,master", "::1:7000"),
        (
            "::ffff:192.0.2.1:7000",
            "myself,slave",
            "::ffff:192.0.2.1:7000",
        ),
        (":0", "master,noaddr", ":0"),
    ] {
        assert_eq!(
            with_own_host(&line(address, flags), "::2"),
            line(expected, flags)
        );
    }
}
