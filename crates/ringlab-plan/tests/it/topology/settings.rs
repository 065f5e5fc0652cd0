//! Settings, node lists and refusals that need no recorded answers.

use ringlab_plan::placement::registry::Descriptor;
use ringlab_plan::placement::topology::Node;
use ringlab_plan::placement::{System, TableSize, WeightedNode};

use super::*;

const ENVOY: &str = "\
static_resources:
  clusters:
  - { name: admin, lb_policy: ROUND_ROBIN, connect_timeout: &timeout 1s }
  - name: cache
    connect_timeout: *timeout
    lb_policy: RING_HASH
    ring_hash_lb_config: { minimum_ring_size: 64 }
    load_assignment:
      endpoints:
      - lb_endpoints:
        - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 80 } } }
        - endpoint: { address: { socketAddress: { address: '::1', portValue: 80 } } }
          load_balancing_weight: 3
        - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 80 } } }
          health_status: DRAINING
";

const BY_PATH: &str = "header: { header_name: ':path' }";

/// Adds a route to [`ENVOY`], with further settings for the connection manager and the route.
fn envoy(manager: &str, route: &str, policy: &str) -> String {
    let action = format!("{{ {route} cluster: cache, hash_policy: [{{ {policy} }}] }}");
    format!(
        "{ENVOY}  listeners:\n  - {{ '@type': v3.HttpConnectionManager, {manager} routes: [{{ match: {{}}, route: {action} }}] }}\n"
    )
}

#[test]
fn envoy_clusters_match_their_algorithms() {
    let typed = "load_balancing_policy: { policies: [{ typed_extension_config: { typed_config: { '@type': v3.Maglev, table_size: 251 } } }] }";
    for (text, system) in [
        (ENVOY.to_owned(), System::EnvoyRingHash { minimum: 64 }),
        (
            ENVOY.replace("lb_policy: RING_HASH", typed),
            System::EnvoyMaglev {
                size: TableSize::new(251).unwrap(),
            },
        ),
    ] {
        let nodes = [("10.0.0.1:80", 1), ("[::1]:80", 3)]
            .map(|(name, weight)| WeightedNode::with_weight(name, weight).unwrap());
        let expected = Descriptor::from(system).place(nodes.into()).unwrap();
        let topology = parse(&text).unwrap();
        assert!((0..=255).all(|key| topology.owner(&[key]) == expected.primary(&[key])));
    }
}

#[test]
fn node_list_formats_are_equivalent() {
    let expected = [
        Node::new("a").with_weight(2.5).with_zone("x"),
        Node::new("b"),
    ];
    for text in [
        "# cache\na 2.5 x\n\nb # new\n",
        "a zone=x weight=2.5\nb",
        "name,weight,zone\na,2.5,x\nb,1,\nTotal,3.5,\n",
        "sep=;\nZone;Name;Weight\nx;\"a\";2.5\n;b;\n;;\n",
        "Cache servers:;;\n\nName;Weight;Zone;Cost 2026\na;2,5;x;\"1;2\"\nb;;;\n",
        "name,weight,zone,notes\na,\"2,5\",x,\"old, slow\"\nb,,,\n",
        r#"[{"name":"a","weight":2.5,"zone":"x"},"b"]"#,
        "replicas: 2\nnodes:\n- { name: a, weight: 2.5, zone: x }\n- b\n",
    ] {
        assert_eq!(parse(text).unwrap().nodes(), expected, "{text}");
    }
}

#[test]
fn refusals_name_their_cause() {
    let haproxy = |line| format!("backend a\n balance uri\n server a h:1\n {line}\n");
    let nginx = |line| format!("upstream a {{ hash $uri; server h:1; {line} }}");
    for (text, cause) in [
        (
            haproxy("hash_type consistent"),
            "did you mean \"hash-type\"",
        ),
        (
            haproxy("server b h:2 init-addr none disable"),
            "did you mean \"disabled\"",
        ),
        (haproxy("server b h:2 hash-key addr"), "hash-key id"),
        (haproxy("server b 10.0."), "complete address"),
        (
            haproxy("server-template b 4000000000 h:2"),
            "too many nodes",
        ),
        (
            haproxy("balance hash path,field(2,/)"),
            "cannot be reproduced",
        ),
        (haproxy("http-request set-path /x"), "changes the URI"),
        (
            haproxy("balance hdr(host) use_domain_only"),
            "cannot be reproduced",
        ),
        (haproxy("balance hash rand"), "no owners"),
        (haproxy("disabled"), "stops the whole backend"),
        (haproxy("hash-type consistent\n hash-preserve-affinity maxconn"), "depend on load"),
        (nginx("hash request_uri;"), "is a $ missing?"),
        (envoy("", "prefix_rewrite: /v2,", BY_PATH), "prefix_rewrite changes"),
        (ENVOY.replace("connect_timeout: *timeout", "cluster_type: { name: envoy.clusters.aggregate }"), "finds its hosts elsewhere"),
        (ENVOY.replace("- lb_endpoints:", "- leds_cluster_locality_config: {}\n        lb_endpoints:"), "leds_cluster_locality_config"),
        (nginx("hash $request_id;"), "no owners"),
        ("name,wieght\na,2\n".into(), "did you mean \"weight\""),
        ("name;weight\na;1,500\n".into(), "decimals or thousands"),
        (
            "Topic: a\tPartitionCount: 2\n\tTopic: a\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\n"
                .into(),
            "provide all",
        ),
        (
            "cluster a any_of h:1;".into(),
            "fnv1a_ch or jump_fnv1a_ch",
        ),
        ("cluster a carbon_ch h:1".into(), "expected \";\""),
        (haproxy("stick on src"), "stick table"),
        (haproxy("[...]"), "truncated"),
        (nginx("sever h:2;"), "did you mean \"server\""),
        (nginx("keepalive 8 server h:2;"), "expected \";\""),
        (nginx("hash $uri consistant;"), "\"consistent\""),
        (nginx("server h service=http resolve;"), "SRV"),
        (nginx("} upstream b { ip_hash;"), "choose one of: a, b"),
        (ENVOY.replace("minimum_", "min_"), "unknown setting"),
        (
            ENVOY.replace("ring_hash_lb_config", "ring_hash_config"),
            "unknown setting",
        ),
        (ENVOY.replace("10.0.0.1", "cache-1"), "resolved address"),
        (
            "Datacenter: a\nStatus=Up/Down\n".into(),
            "run `nodetool ring`",
        ),
        (
            fixture("cassandra-datacenter-with-space.txt"),
            "are: east, west 2",
        ),
        ("NOAUTH Authentication required.".into(), "not recognised"),
    ] {
        let error = parse(&text).unwrap_err().to_string();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

#[test]
fn settings_that_may_change_owners_are_named() {
    let haproxy = |method, rest| format!("backend a\n balance {method}\n server a h:1\n {rest}\n");
    let nginx = |key, rest| format!("upstream a {{ hash {key}; server 192.0.2.1:1; }} {rest}");
    let by_header = "header: { header_name: X-User }";
    let add_header = "request_headers_to_add: [{ header: { key: x-user } }],";
    let rewrite = "frontend b\n http-request set-path /x";
    for (text, warning) in [
        (haproxy("hash path", rewrite), "after this rewrite"),
        (
            haproxy("hash path", "backend b\n http-request set-path /x"),
            "",
        ),
        (haproxy("source", rewrite), ""),
        (
            haproxy("source", "tcp-request content set-src dst"),
            "changes the hashed value",
        ),
        (
            haproxy("hdr(X-User)", "http-request set-header x-user a"),
            "changes the hashed value",
        ),
        (
            haproxy("hdr(X-User)", "http-request set-header x-other a"),
            "",
        ),
        (
            haproxy("hash req.hdr(x-forwarded-for)", "option forwardfor"),
            "changes the hashed value",
        ),
        (haproxy("source", "persist rdp-cookie"), "bypass the hash"),
        (haproxy("source", "server b h:2 agent-check"), "agent-check"),
        (
            haproxy("source", "server b h:2 init-addr last,none"),
            "init-addr none",
        ),
        (nginx("$uri", "try_files $uri /index.php;"), "try_files"),
        (nginx("$request_uri", "try_files $uri /index.php;"), ""),
        (nginx("$arg_id", "set $arg_id 1;"), "\"set\" can change"),
        (
            nginx("$remote_addr", "set_real_ip_from 10.0.0.0/8;"),
            "set_real_ip_from",
        ),
        (nginx("$x; server 192.0.2.2:1 max_conns=9", ""), "max_conns"),
        (envoy("merge_slashes: true,", "", BY_PATH), "merge_slashes"),
        (envoy("merge_slashes: false,", "", BY_PATH), ""),
        (
            envoy("merge_slashes: true,", "prefix_rewrite: /,", by_header),
            "",
        ),
        (
            envoy(add_header, "", by_header),
            "adding or removing this header",
        ),
        (
            envoy(
                "xff_num_trusted_hops: 1,",
                "",
                "connection_properties: { source_ip: True }",
            ),
            "xff_num_trusted_hops",
        ),
        (
            envoy("filter: { '@type': v3.StatefulSession },", "", BY_PATH),
            "stateful session",
        ),
        (
            "RELAY_METHOD = consistent-hashing\nDESTINATIONS = h:1\nTAG_RELAY_NORMALIZED = True"
                .into(),
            "TAG_RELAY_NORMALIZED",
        ),
        (
            "07c3 127.0.0.1:1@2 master,fail? - 0 0 1 connected 0-16383".into(),
            "fail?",
        ),
    ] {
        let topology = parse(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
        let warnings = topology.warnings().join("\n");
        assert_eq!(
            warnings.is_empty(),
            warning.is_empty(),
            "{text}: {warnings}"
        );
        assert!(warnings.contains(warning), "{text}: {warnings}");
    }
}

#[test]
fn no_part_of_a_new_node_is_dropped() {
    let topology = parse("a\nb\n").unwrap();
    for description in [
        "c,d",
        "c;d",
        "c:1 d:1",
        "c:1 weight=2,d:1",
        "c:1,2,d:1",
        "c zone=x rack=y",
    ] {
        assert!(topology.new_node(description).is_err(), "{description}");
    }
    for description in ["c,2,x", "c 2 x", "c weight=2 rack=x"] {
        let expected = Node::new("c").with_weight(2.0).with_zone("x");
        assert_eq!(topology.new_node(description), Ok(expected));
    }
}

#[test]
fn explains_why_a_named_pool_is_not_placed() {
    let text = "upstream a { server h; } init_by_lua_block { x = #t .. [[}']] -- it's\n } upstream b { ip_hash; server h; }";
    assert_eq!(parse(text).unwrap().pool(), Some("b"));
    let mut options = for_planner();
    options.pool = Some("a".into());
    let error = Topology::parse(text.as_bytes(), &options).unwrap_err();
    assert!(error.to_string().contains("uses round robin"));
}

#[test]
fn redis_master_leaves_only_once_its_slots_have_moved() {
    let mut topology = parse(&fixture("redis-slots.txt")).unwrap();
    let remove = Edit::Remove("127.0.0.1:25102".into());
    assert!(topology.apply(std::slice::from_ref(&remove)).is_err());
    assert_eq!(topology.nodes().len(), 6);
    let to = "127.0.0.1:25103".into();
    topology
        .apply(&[
            remove,
            Edit::MoveSlots {
                slots: 5_522..=10_922,
                to,
            },
        ])
        .unwrap();
    assert_eq!(
        (topology.nodes().len(), owner(&topology, "{}x")),
        (4, "127.0.0.1:25103")
    );
}

#[test]
fn a_plan_says_when_it_depends_on_past_changes() {
    use ringlab_plan::plan::{Change, Options, plan};

    for (algorithm, depends) in [("anchor", true), ("partitions", true), ("jump", false)] {
        let mut options = for_planner();
        options.algorithm = Some(algorithm.parse().unwrap());
        let topology = Topology::parse(b"a\nb\n", &options).unwrap();
        let mut analysis = plan(&topology, &Change::default(), &Options::default()).unwrap();
        analysis.push(b"key", 1, None).unwrap();
        let notes = analysis.finish().unwrap().notes.concat();
        assert_eq!(notes.contains("order of past changes"), depends, "{notes}");
    }
}

#[test]
#[rustfmt::skip]
fn a_new_servers_line_is_read_as_in_its_file() {
    let cases: [(&str, &[&str]); 4] = [
        ("p:\n servers:\n  - 10.0.0.1:11211:1\n  @\n", &[
            "- 10.0.0.4:11211:1",
            "- \"10.0.0.4:11211:2 cache-4\"",
            "- '10.0.0.4:6379:1' # new",
            "- 10.0.0.4:6379:1 4",
            "- 10.0.0.4:6379:1 10.0.0.9:6379",
        ]),
        ("upstream u {\n server a:80;\n @\n hash $uri consistent;\n}", &[
            "server 10.0.0.4:80 weight=2 max_fails=3; # new",
            "server \"b:80\" backup;",
        ]),
        ("backend b\n balance uri\n default-server weight 7\n server a a:80\n @\n", &[
            "server s4 10.0.0.4:80 check inter 2s",
            "server s4 10.0.0.4:80 weight 2 id 9 disabled",
        ]),
        ("a\n@\n", &["b 2 x # new", "\"b\",2"]),
    ];
    for (file, lines) in cases {
        let before = parse(&file.replace('@', "")).unwrap();
        for line in lines {
            let mut added = before.clone();
            added.apply(&[Edit::Add(before.new_node(line).expect(line))]).unwrap();
            assert_eq!(added.nodes(), parse(&file.replace('@', line)).unwrap().nodes(), "{line}");
        }
        for line in ["- name: b", r#"{"name":"b"}"#, "server b:80; server c:80;"] {
            assert!(before.new_node(line).is_err(), "{file}{line}");
        }
    }
}
