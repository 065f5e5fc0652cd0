//! Tests for the `CLUSTER NODES` and `CLUSTER SHARDS` parsers.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::ops::RangeInclusive;

use super::*;

/// The names of a master and its replicas, and their slots.
type Group = (Vec<String>, Vec<RangeInclusive<u16>>);

/// Returns the shards that own slots, in the order of their slots.
fn groups(text: &str) -> Result<Vec<Group>, TopologyError> {
    let map = super::super::redis::read(&decode(text.as_bytes())?)?;
    let shards = map
        .shards
        .into_iter()
        .filter(|shard| !shard.slots.is_empty());
    let mut groups: Vec<Group> = shards
        .map(|shard| {
            (
                shard.nodes.into_iter().map(|node| node.name).collect(),
                shard.slots,
            )
        })
        .collect();
    groups.sort_by_key(|(_, slots)| *slots[0].start());
    Ok(groups)
}

#[test]
fn parses_real_cluster_nodes_output() {
    for (text, masters, nodes) in [
        (fixture!("redis-equal-nodes.txt"), 3, 3),
        (fixture!("redis-uneven-nodes.txt"), 3, 3),
        (fixture!("redis-removed-nodes.txt"), 3, 3),
        (fixture!("redis-replicated-nodes.txt"), 3, 6),
        (fixture!("redis-moving-nodes-giver.txt"), 3, 3),
        (fixture!("redis-moving-nodes-taker.txt"), 3, 3),
    ] {
        let cluster = Topology::parse(text.as_bytes(), &ParseOptions::default()).unwrap();
        assert_eq!(
            (groups(text).unwrap().len(), cluster.nodes().len()),
            (masters, nodes),
            "{text}"
        );
    }
    let cluster = parse(Source::Redis, fixture!("redis-replicated-nodes.txt")).unwrap();
    let mut owners = [usize::MAX; 3];
    assert_eq!(
        cluster.first(b"key", &mut owners),
        2,
        "expected a master and its replica"
    );
}

#[test]
fn ignores_bom_and_trailing_whitespace() {
    let nodes = fixture!("redis-replicated-nodes.txt");
    let with_bom = format!("\u{feff}{nodes}");
    assert_eq!(groups(&with_bom), groups(nodes));
    assert_eq!(Format::detect(&with_bom), Some(Format::RedisNodes));
    for text in [
        fixture!("redis-equal-shards.txt"),
        fixture!("redis-equal-shards-terminal.txt"),
        fixture!("redis-equal-shards-json.txt"),
    ] {
        let spaced = format!("\u{feff}{}  \n", text.replace('\n', "  \r\n"));
        assert_eq!(groups(&spaced), groups(text), "{spaced}");
    }
}

#[test]
fn all_shard_formats_match_cluster_nodes() {
    for (nodes, forms) in [
        (
            fixture!("redis-equal-nodes.txt"),
            &[
                fixture!("redis-equal-shards.txt"),
                fixture!("redis-equal-shards-3.txt"),
                fixture!("redis-equal-shards-terminal.txt"),
                fixture!("redis-equal-shards-terminal-3.txt"),
                fixture!("redis-equal-shards-json.txt"),
            ][..],
        ),
        (
            fixture!("redis-uneven-nodes.txt"),
            &[
                fixture!("redis-uneven-shards.txt"),
                fixture!("redis-uneven-shards-json.txt"),
            ],
        ),
        (
            fixture!("redis-replicated-nodes.txt"),
            &[
                fixture!("redis-replicated-shards.txt"),
                fixture!("redis-replicated-shards-json.txt"),
            ],
        ),
        (
            fixture!("redis-removed-nodes.txt"),
            &[
                fixture!("redis-removed-shards.txt"),
                fixture!("redis-removed-shards-json.txt"),
            ],
        ),
    ] {
        let nodes = groups(nodes).unwrap();
        for form in forms {
            assert_eq!(groups(form).unwrap(), nodes, "{form}");
        }
    }
}

/// After a failover the shard lists both masters until `CLUSTER FORGET` removes the old one.
#[test]
fn skips_failed_master_after_failover() {
    let node = |port: u16, health: &str| {
        format!("id\nn{port}\nport\n{port}\nip\n127.0.0.1\nrole\nmaster\nhealth\n{health}\n")
    };
    let shard = |nodes: &str| groups(&format!("slots\n0\n5\nnodes\n{nodes}")).unwrap();
    let after = shard(&(node(7001, "fail") + &node(7002, "online")));
    assert_eq!(after, shard(&node(7002, "online")));
    assert_eq!(
        shard(&node(7001, "fail"))[0].0.len(),
        1,
        "a failed master without a replacement is kept"
    );
}

#[test]
fn master_without_address_is_named_by_id() {
    let text = "\
07c3 :0@0 master,noaddr - 1 1 1 disconnected 0-99
08d4 :0@0 master,noaddr - 1 1 2 disconnected 100-16383
09e5 :0@0 slave,fail,noaddr 07c3 1 1 1 disconnected
10f6 :0@0 slave,fail,noaddr 08d4 1 1 1 disconnected
";
    let groups = groups(text).unwrap();
    let nodes: Vec<&str> = groups
        .iter()
        .flat_map(|(nodes, _)| nodes)
        .map(|node| node.as_str())
        .collect();
    assert_eq!(nodes, ["07c3", "08d4"]);
}

#[test]
fn rejects_malformed_shards() {
    let file = |slots: &str, rest: &str| {
        let node = "id\nab\nport\n7001\nip\n127.0.0.1\nrole\nmaster\n";
        groups(&format!("slots\n{slots}\nnodes\n{node}{rest}"))
    };
    assert_eq!(file("0\n5\n7\n7", "").unwrap()[0].1, [0..=5, 7..=7]);
    assert_eq!(file("0\n5", "\n\n").unwrap(), file("0\n5", "").unwrap());
    assert_eq!(
        error_message(file("0\nx", "")),
        "line 3, column 1: expected a slot from 0 to 16383, found \"x\""
    );
    assert_eq!(
        error_message(file("5\n4", "")),
        "line 3, column 1: expected a slot of at least 5, found 4"
    );
    assert_eq!(
        error_message(file("0\n5\n3\n3", "")),
        "line 4, column 1: slot 3 has two masters"
    );
    assert_eq!(
        error_message(file("0\n5\n3", "")),
        "line 5, column 1: expected a slot from 0 to 16383, found \"nodes\""
    );
    assert_eq!(
        error_message(file("", "")),
        "line 1, column 1: the input contains no master with slots"
    );
    assert_eq!(
        error_message(file("0\n1", "id\ncd\nport\n7002\nip\n::1\nrole\nmaster\n")),
        "line 20, column 1: this shard has more than one master: ask again after the failover, or give CLUSTER NODES"
    );
    assert_eq!(
        error_message(file(
            "0\n1",
            "id\ncd\nport\n7001\nip\n127.0.0.1\nrole\nreplica\n"
        )),
        "line 18, column 1: a node named 127.0.0.1:7001 already exists"
    );
    assert_eq!(
        error_message(file("0\n1", "id\ncd\nport\n7002\nip\n\nrole\nreplica\n")),
        "line 18, column 1: missing ip: query a node that has joined the cluster"
    );
    let terminal = "1) 1) \"slots\"\n   2) 1) (integer) 0\n      2) (integer) 9\n   3) \"nodes\"\n";
    assert_eq!(
        error_message(groups(terminal)),
        "line 4, column 8: this shard has no node with the role \"master\""
    );
    let json =
        |nodes: &str| error_message(groups(&format!("[{{\"slots\":[0,1],\"nodes\":[{nodes}")));
    assert_eq!(
        json("{\"port\":1"),
        "line 1, column 28: expected \"id\", found \"port\""
    );
    assert_eq!(
        json("{\"id\":\"é\",\"ip\":null,\"port\""),
        "line 1, column 47: expected a value after \"port\""
    );
    assert_eq!(
        json("{\"id\":\"ab\",\"ip\":null}]}]"),
        "line 1, column 28: expected \"ip\", \"port\" and \"role\" after this \"id\""
    );
}
