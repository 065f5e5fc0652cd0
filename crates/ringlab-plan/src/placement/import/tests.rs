//! Importer tests on real configurations and command output, and on malformed input.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;
use ringlab_core::internal::property::holds;

use super::*;
use crate::placement::topology::{ParseOptions, Topology, TopologyError};
use crate::placement::{Compatible, Placement, System, WeightedNode};

macro_rules! fixture {
    ($name:literal) => {
        include_str!(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/vectors/systems/",
            $name
        ))
    };
}

mod cassandra;
mod haproxy;
mod redis;

fn error_message<T>(result: Result<T, TopologyError>) -> String {
    result.err().expect("the input is refused").to_string()
}

/// Parses an excerpt, which may leave slots unassigned and omit the replication factor.
/// Returns options with the version of HAProxy that the vectors are from, if `text` is for it.
fn recorded_release(text: &str) -> ParseOptions {
    let is_haproxy = Topology::inspect(text.as_bytes(), Some(Source::Haproxy)).is_ok();
    ParseOptions {
        for_planner: true,
        haproxy_version: "2.6"
            .parse()
            .ok()
            .filter(|_| is_haproxy && text.contains("hash-type")),
        ..ParseOptions::default()
    }
}

fn parse(system: Source, text: &str) -> Result<Topology, TopologyError> {
    let contents = Topology::inspect(text.as_bytes(), Some(system))?;
    let options = ParseOptions {
        system: Some(system),
        replicas: contents.needs_replicas.then_some(1),
        simple_strategy: contents.needs_replicas,
        allow_unassigned_slots: true,
        ..recorded_release(text)
    };
    Topology::parse(text.as_bytes(), &options)
}

fn parse_pool(text: &str, name: &str) -> Topology {
    let options = ParseOptions {
        pool: Some(name.into()),
        ..recorded_release(text)
    };
    Topology::parse(text.as_bytes(), &options).unwrap()
}

/// Returns the names of the pools that can be imported.
fn usable_pools(text: &str) -> Vec<String> {
    let pools = Topology::inspect(text.as_bytes(), None).unwrap().pools;
    let usable = pools.into_iter().filter(|(_, error)| error.is_none());
    usable.map(|(name, _)| name).collect()
}

/// Returns the algorithm, and each node with its weight.
fn summary(topology: &Topology) -> String {
    let nodes = topology.nodes().iter();
    let nodes: Vec<_> = nodes
        .map(|node| format!("{} {}", node.name, node.weight))
        .collect();
    format!("{}: {}", topology.name(), nodes.join(", "))
}

#[test]
fn concatenated_lists_keep_no_byte_order_mark_in_a_name() {
    let text = "\u{feff}a\r\nb\r\n\u{feff}c\r\n";
    let topology = Topology::parse(text.as_bytes(), &ParseOptions::default()).unwrap();
    assert_eq!(summary(&topology), "ring: a 1, b 1, c 1");
}

#[test]
fn detects_format() {
    for (text, format) in [
        (fixture!("redis-moving-nodes-giver.txt"), Format::RedisNodes),
        (fixture!("redis-equal-shards.txt"), Format::RedisGroups),
        (
            fixture!("redis-equal-shards-terminal.txt"),
            Format::RedisGroups,
        ),
        (fixture!("redis-equal-shards-json.txt"), Format::RedisGroups),
        (
            fixture!("cassandra-network-two-ring.txt"),
            Format::Cassandra,
        ),
        (
            fixture!("cassandra-network-two-describering.txt"),
            Format::CassandraRanges,
        ),
        (
            "http {\n server {\n  listen 443 ssl http2; # x\n }\n upstream a {",
            Format::Nginx,
        ),
        ("upstream a\n{", Format::Nginx),
        ("global\n  maxconn 9\nlisten a\n", Format::Haproxy),
        (
            "frontend in\n  bind quic4@:443 ssl crt a.pem alpn h3\nbackend a\n",
            Format::Haproxy,
        ),
        (
            "# mine\na:\n  listen: 1.2.3.4:5\n  servers:\n",
            Format::Twemproxy,
        ),
    ] {
        assert_eq!(Format::detect(text), Some(format), "{text}");
    }
    for text in ["", "\n\n", "hello, world", "a\tb\tc", "user:1,2"] {
        assert_eq!(Format::detect(text), None, "{text:?}");
    }
}

#[test]
fn twemproxy_node_names_match_hashed_names() {
    let text = "\
# two pools
alpha:
  listen: 127.0.0.1:22121
  hash: md5
  distribution: ketama
  servers:
   - 10.0.0.1:11211:1
   - 10.0.0.2:6379:3
beta:
  servers:
   - 10.0.0.1:6379:2 amber
   - /tmp/birch.sock:1
";
    assert_eq!(
        summary(&parse_pool(text, "alpha")),
        "twemproxy-md5: 10.0.0.1 1, 10.0.0.2:6379 3"
    );
    assert_eq!(
        summary(&parse_pool(text, "beta")),
        "twemproxy: amber 2, /tmp/birch.sock: 1"
    );
}

#[test]
fn twemproxy_rejects_invalid_input() {
    let pool =
        |settings: &str| error_message(parse(Source::Twemproxy, &format!("alpha:\n{settings}")));
    assert_eq!(
        error_message(parse(Source::Twemproxy, "")),
        "line 1, column 1: the input is empty: expected a mapping of pools"
    );
    assert_eq!(
        pool("  servers:\n   - here:1:x\n"),
        "line 3, column 13: expected a positive integer weight, found \"x\""
    );
    assert_eq!(
        pool("  servers:\n   - here:1:0\n"),
        "line 3, column 13: expected a positive integer weight, found \"0\""
    );
    assert_eq!(
        pool("  servers:\n   - here:6379\n"),
        "line 3, column 6: expected host:port:weight, found \"here:6379\""
    );
    assert_eq!(
        pool("  servers:\n   - here\n"),
        "line 3, column 6: expected host:port:weight, found \"here\""
    );
    assert_eq!(
        pool("  listen: x\n"),
        "line 1, column 1: pool \"alpha\" has no servers"
    );
    assert!(pool("  servers: [x\n").starts_with("line "));
    assert_eq!(
        pool("  servers:\n   - a:1:1\n   - a:1:2\n"),
        "line 4, column 6: a node named a:1 already exists"
    );
    assert_eq!(
        error_message(parse(Source::Twemproxy, "# none\n{}\n")),
        "line 2, column 1: expected a pool"
    );
    let deep = "[".repeat(100);
    assert!(pool(&format!("  servers: {deep}")).contains("too deep"));
}

/// YAML also treats a lone carriage return as a line break, and quotes, escapes and folding make a
/// value differ from its source text.
#[test]
fn twemproxy_error_positions_refer_to_source() {
    let position = |text: &str| {
        let Err(TopologyError::Text(error)) = parse(Source::Twemproxy, text) else {
            panic!("{text:?} has no error with a position");
        };
        (error.line, error.column)
    };
    assert_eq!(position("a:\r  hash: é\r  servers: 1\r"), (2, 9));
    assert_eq!(position("a:\r\n  hash: crc33\r\n"), (2, 9));
    assert_eq!(position("a:\n  servers: [\"\\x68ere:1:x\"]\n"), (2, 13));
    assert_eq!(
        position("a:\n  servers:\n   - >-\n     here:1:x\n     b\n"),
        (4, 6)
    );
    assert_eq!(position("a:\n  servers: [here:1:y\n:x]"), (2, 13));
}

#[test]
fn nginx_parses_upstreams_and_reports_errors() {
    let text = "\
http {
    log_format json '{\"a\": \\'$uri\\',
        \"b\": \"$status\"}'; # upstream no { hash $uri consistent; }
    upstream plain { server 10.0.0.9:80 backup; }
    upstream cache {
        hash \"$scheme${host}$request_uri\" consistent;
        server 10.0.0.1:8080 weight=5 max_fails=3;
        server unix:/tmp/birch.sock;
        keepalive 16;
    }
    server { location / { proxy_pass http://cache; } }
}
";
    assert_eq!(usable_pools(text), ["cache"]);
    assert_eq!(
        summary(&parse_pool(text, "cache")),
        "nginx: 10.0.0.1:8080 5, unix:/tmp/birch.sock 1"
    );
    let upstream = |block: &str| {
        error_message(parse(
            Source::Nginx,
            &format!("upstream a {{\n hash $uri consistent;\n {block}"),
        ))
    };
    assert_eq!(
        upstream("server x:80 weight=many;\n}"),
        "line 3, column 21: expected a positive integer weight, found \"many\""
    );
    assert_eq!(
        upstream("server x:80 weight=0;\n}"),
        "line 3, column 21: expected a positive integer weight, found \"0\""
    );
    assert_eq!(
        upstream("server x:80;\n include more;\n}"),
        "line 4, column 2: \"include\" is not supported: list the servers explicitly"
    );
    assert_eq!(
        upstream("server x:80;"),
        "line 1, column 10: upstream \"a\" has no closing brace"
    );
    assert_eq!(
        upstream("server \"x:80;"),
        "line 3, column 9: unterminated quote"
    );
    assert_eq!(
        error_message(parse(Source::Nginx, "upstream a { server x; }")),
        "line 1, column 10: upstream \"a\" uses round robin: only \"hash\" and \"ip_hash\" can be placed"
    );
}

/// The caller selects a pool after parsing, so errors in the other pools must not matter.
#[test]
fn unsupported_pool_does_not_affect_others() {
    let nginx = "\
upstream a { hash $uri consistent; server x:80 weight=0; }
upstream b { hash $uri consistent; server x:80; }
";
    let haproxy = "\
defaults
 mode http
 hash-type consistent
backend a
 balance roundrobin
 server x x:80
backend b
 balance uri
 server x x:80
";
    let twemproxy = "\
a: { distribution: random, servers: [x:80:1] }
b: { distribution: ketama, servers: [x:80:1] }
";
    for text in [nginx, haproxy, twemproxy] {
        assert_eq!(usable_pools(text), ["b"], "{text}");
    }
}

#[test]
fn rejects_malformed_cluster_output() {
    let line = |rest: &str| format!("07c3 127.0.0.1:7001@17001 master - 0 0 1 connected {rest}\n");
    assert_eq!(
        error_message(parse(Source::Redis, &line("0-x"))),
        "line 1, column 54: expected a slot from 0 to 16383, found \"x\""
    );
    assert_eq!(
        error_message(parse(Source::Redis, &line("0-16384"))),
        "line 1, column 54: expected a slot from 0 to 16383, found 16384"
    );
    assert_eq!(
        error_message(parse(Source::Redis, &line("5-4"))),
        "line 1, column 54: expected a slot of at least 5, found 4"
    );
    assert_eq!(
        error_message(parse(Source::Redis, &line("0-5 5"))),
        "line 1, column 56: slot 5 has two masters"
    );
    assert_eq!(
        error_message(parse(Source::Redis, &(line("0") + &line("1")))),
        "line 2, column 6: a node named 127.0.0.1:7001 already exists"
    );
    assert_eq!(
        parse(Source::Redis, &(line("") + &line("1")))
            .unwrap()
            .nodes()
            .len(),
        1
    );
    assert_eq!(
        error_message(parse(Source::Redis, &line(""))),
        "line 1, column 1: the input contains no master with slots"
    );
    assert!(
        error_message(parse(Source::Redis, "\nhello\n"))
            .starts_with("line 2, column 1: expected 8 fields")
    );
    let ring = |row: &str| {
        error_message(parse(
            Source::Cassandra,
            &format!("Datacenter: dc1\n{row}\n"),
        ))
    };
    assert_eq!(
        ring("10.0.0.1 r1 Up Normal 1 KiB ? x"),
        "line 2, column 31: expected an integer token, found \"x\""
    );
    assert_eq!(
        ring("10.0.0.1 r1 Gone Normal 1 KiB ? 5"),
        "line 2, column 13: expected Up, Down or ?, found \"Gone\""
    );
    assert_eq!(
        error_message(parse(Source::Cassandra, "10.0.0.1 r1 Up Normal 1 KiB ? 5")),
        "line 1, column 1: expected a \"Datacenter: name\" line before this node"
    );
    let up = |address: &str, rack: &str, token: i64| {
        format!("{address} {rack} Up Normal 1 KiB ? {token}\n")
    };
    assert_eq!(
        ring(&(up("10.0.0.1", "r1", 5) + &up("10.0.0.2", "r1", 5))),
        "line 3, column 31: token 5 already exists"
    );
    assert_eq!(
        ring(&(up("10.0.0.1", "r1", 5) + &up("10.0.0.1", "r2", 6))),
        "line 3, column 1: this node was already listed in datacenter dc1, rack r1"
    );
    let long = "x".repeat(IMPORT_BYTES_MAX + 1);
    assert!(error_message(parse(Source::Cassandra, &long)).contains("the limit is 16777216"));
}

#[test]
fn importers_handle_arbitrary_input() {
    let word = prop_oneof![
        "[a-z0-9:.@-]{0,12}",
        Just("upstream a {".to_owned()),
        Just("hash $x consistent;".to_owned()),
        Just("server ü:1 weight=2;".to_owned()),
        Just("}".to_owned()),
        Just("backend é".to_owned()),
        Just("\n balance uri\n hash-type consistent\n server a b:1 weight 3\n".to_owned()),
        Just("defaults é\n default-server weight 2\n".to_owned()),
        Just("a:\n  servers:\n   - ".to_owned()),
        Just("10.0.0.1:80:1 ключ\n".to_owned()),
        Just("slots\n1\n2\nnodes\nid\n5\nport\n7\nip\né\nrole\nmaster\n".to_owned()),
        Just("[{\"slots\":[1,2],\"nodes\":[{\"id\":\"\\\"".to_owned()),
        Just("Datacenter: x\n10.0.0.1 r Up Normal 1 ? 7\n".to_owned()),
        Just("TokenRange(start_token:7, end_token:7, endpoint_details:[".to_owned()),
        Just("EndpointDetails(host:é, datacenter:x, rack:r)])\n".to_owned()),
        Just("\"'#${}[]&*!|>%".to_owned()),
    ];
    let texts = prop::collection::vec(word, 0..12);
    holds("importers_handle_arbitrary_input", 500, texts, |words| {
        let text = words.join(" ");
        for &system in Source::ALL {
            if let Ok(topology) = parse(system, &text) {
                let owner = topology.owner(b"key");
                prop_assert!(owner.is_none_or(|owner| owner < topology.nodes().len()));
            }
        }
        Ok(())
    });
}

#[test]
fn nginx_uses_last_balancing_method() {
    let upstream = |methods: &str| {
        parse(
            Source::Nginx,
            &format!("upstream a {{ {methods} server b:1; }}"),
        )
    };
    let name = |methods: &str| upstream(methods).map(|topology| topology.name());
    assert_eq!(name("hash $uri; hash $uri consistent;"), Ok("nginx"));
    for last in [
        "hash $uri;",
        "least_conn;",
        "ip_hash;",
        "random two least_conn;",
    ] {
        assert_eq!(
            upstream(&format!("hash $uri consistent; {last}"))
                .ok()
                .map(|topology| topology.description()),
            upstream(last).ok().map(|topology| topology.description()),
            "{last}"
        );
    }
}

#[test]
fn explicit_twemproxy_names_keep_the_default_port() {
    let text = "pool:\n  servers:\n   - 10.0.0.1:1:1 a:11211\n   - 10.0.0.2:1:1 b:11211\n";
    let topology = parse(Source::Twemproxy, text).unwrap();
    let owners = |placement: &dyn Placement| -> Vec<_> {
        let owner = |n: u32| placement.primary(format!("{n}:key").as_bytes());
        (0..500).map(owner).collect()
    };
    // A bare placement takes its names for addresses, and strips the default port once.
    let bare = |port: &str| {
        let nodes = ["a", "b"].map(|host| WeightedNode::named(&format!("{host}{port}")).unwrap());
        owners(&Compatible::with_settings(System::Twemproxy, nodes).unwrap())
    };
    assert_eq!(topology.nodes()[0].name, "a:11211");
    assert_eq!(owners(&topology), bare(":11211:11211"));
    assert_ne!(owners(&topology), bare(":11211"));
}

#[test]
fn unassigned_redis_slots_need_an_option() {
    let [a, b, c] = ["a", "b", "c"].map(|digit| digit.repeat(40));
    let half = format!("{a} 10.0.0.1:1@2 myself,master - 0 0 1 connected 0-8191\n");
    let truncated = format!("{half}{b} 10.0.0.2:1@2 slave {c} 0 0 2 connected\n");
    let lenient = ParseOptions {
        allow_unassigned_slots: true,
        ..ParseOptions::default()
    };
    assert!(Topology::parse(half.as_bytes(), &ParseOptions::default()).is_err());
    assert!(Topology::parse(truncated.as_bytes(), &lenient).is_err());
    let cluster = Topology::parse(half.as_bytes(), &lenient).unwrap();
    assert_eq!(
        (cluster.owner(b"bar"), cluster.owner(b"foo")),
        (Some(0), None)
    );
    assert!(cluster.warnings()[0].contains("only 8192 of 16384 slots"));
}
