//! The forms in which tools print a topology, and the rules of the programs that read them.

use ringlab_plan::internal::whisper_metric;
use ringlab_plan::plan::{self, Location};
use serde_json::Value;

use super::*;

fn names(text: &str) -> Vec<String> {
    let topology = parse(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    topology
        .nodes()
        .iter()
        .map(|node| node.name.clone())
        .collect()
}

#[test]
fn metrics_go_where_a_running_relay_sends_them() {
    let recording: Value = fixture("c-relay-routes.json").parse().unwrap();
    for case in recording["cases"].as_array().unwrap() {
        let topology = parse(case["config"].as_str().unwrap()).unwrap();
        let route = |name: &Value| {
            let mut owners = [0; 5];
            let found = topology.owners(name.as_str().unwrap().as_bytes(), &mut owners);
            owners[..found].sort_unstable();
            let digits: String = owners[..found].iter().map(ToString::to_string).collect();
            if found == 0 { "-".to_owned() } else { digits }
        };
        let routes: Vec<_> = recording["names"]
            .as_array()
            .unwrap()
            .iter()
            .map(route)
            .collect();
        assert_eq!(routes.join(" "), case["routes"], "{}", case["config"]);
    }
}

#[test]
fn carbon_files_follow_configparser() {
    for text in [
        "[relay]\nrelay_method: consistent-hashing\nDestinations = a:1:x,\n# b:9:y,\n\n  b:2:y",
        "[DEFAULT]\nDESTINATIONS =\n\ta:1:x,\n\tb:2:y\n[cache]\nUSER =\n[relay]\nRELAY_METHOD = consistent-hashing",
        "[DEFAULT]\nfirst = a:1:x\n[relay]\nRELAY_METHOD = consistent-hashing\nDESTINATIONS = %(first)s, b:2:y",
        "[main]\nDESTINATIONS = a:1:x, b:2:y\nREPLICATION_FACTOR = 1\nSSH_USER = carbon",
    ] {
        assert_eq!(names(text), ["a:1:x", "b:2:y"], "{text}");
    }
    let carbonate = "[main]\nDESTINATIONS = a:1:x\nHASHING_TYPE = fnv1a_ch\nREPLICATION_FACTOR = 2";
    assert_eq!(
        parse(carbonate).unwrap().description(),
        "carbon-relay (fnv1a_ch, replication 2)"
    );
}

#[test]
#[rustfmt::skip]
fn what_the_program_would_not_run_is_refused() {
    let relay = "[relay]\nRELAY_METHOD = consistent-hashing\nDESTINATIONS =";
    for (text, message) in [
        (format!("{relay} a:1,\nb:2"), "line 4, column 1: expected KEY = value"),
        (format!("{relay} a:1, a:2"), "same host and instance"),
        (format!("{relay} %(destinations)s"), "missing or circular"),
        (format!("{relay} a:1").replace("[relay]", "[Relay]"), "lower case"),
        ("[[route]]\ntype = 'consistentHashing'\ndestinations = ['a:1']".into(), "carbon-relay-ng"),
        ("cluster c carbon_ch a; match (x send to c;".into(), "line 1, column 30: cannot apply"),
        (" 2 topics:\n topic \"t\" with 1 partitions:\n partition 0, leader 1, replicas: 1, isrs: 1".into(), "only 1 of these topics"),
        ("host,port\na:1,2".into(), "another port"),
    ] {
        let error = parse(&text).unwrap_err().to_string();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn kcat_describes_a_topic_like_kafka_topics() {
    let described = "Topic: t PartitionCount: 2\n\
        Topic: t Partition: 0 Leader: 2 Replicas: 1,2 Isr: 1,2\n\
        Topic: t Partition: 1 Leader: none Replicas: 3 Isr:";
    let text = "Metadata for t (from broker 1: a:1/1):\n 3 brokers:\n  broker 1 at a:1 (controller)\n  \
        broker 2 at b:1\n  broker 7 at c:1\n 1 topics:\n  topic \"t\" with 2 partitions:\n    \
        partition 0, leader 2, replicas: 1,2, isrs: 1,2\n    \
        partition 1, leader -1, replicas: 3, isrs: , Broker: Leader not available\n";
    let json = r#"{"brokers":[{"id":7,"name":"c:1"}],"topics":[{"topic":"t","partitions":[
        {"partition":0,"leader":2,"replicas":[{"id":1},{"id":2}],"isrs":[{"id":1},{"id":2}]},
        {"partition":1,"leader":-1,"replicas":[{"id":3}],"isrs":[]}]}]}"#;
    for listing in [text, json] {
        let topic = parse(listing).unwrap();
        assert_eq!(topic.nodes(), parse(described).unwrap().nodes());
        assert_eq!(topic.brokers(), ["1", "2", "3", "7"]);
    }
}

#[test]
fn a_configuration_is_found_in_any_kind_of_string() {
    for text in [
        "Name:  relay\nLabels:  <none>\n\nData\n====\nREADME:\n----\nhello\nrelay.conf:\n----\ncluster c carbon_ch\n  a:1\n  b:2;\n\n\nBinaryData\n====\n\nEvents:  <none>\n",
        "kind: ConfigMap\ndata:\n  relay.conf: 'cluster c carbon_ch\n\n    a:1\n\n    b:2;\n\n    '\n",
        "data:\n  relay.conf: \"cluster c carbon_ch a:1 b:2;\"\n",
        "data:\n  relay.conf: \"cluster c\\\n    \\ carbon_ch\\n a:1 b:2;\\n\"\n",
        "config: >\n  cluster c carbon_ch\n  a:1 b:2;\n",
        "\"cluster c carbon_ch\\n a:1\\n b:2;\\n\"\n",
        "\"pool\":\n  \"servers\":\n  - \"a:1:1\"\n  - 'b:2:1'\n",
    ] {
        assert_eq!(names(text), ["a:1", "b:2"], "{text}");
    }
}

#[test]
fn a_node_list_may_have_ports_and_notes() {
    for text in [
        "host,port,notes\na,1,\"rack #4\n# spare, \"\"old\"\"\"\nb,2,19\" rack\n",
        "port;server\r\n1;a\r\n2;b:2\r\n",
        r#"[{"host": "a", "port": 1}, {"port": 2, "name": "b"}]"#,
    ] {
        assert_eq!(names(text), ["a:1", "b:2"], "{text}");
    }
}

#[test]
fn a_node_list_may_have_whole_numbers_as_spreadsheets_save_them() {
    for text in [
        "host,port\na,6379.0\nb,7000.00\n",
        "host;port\na;6379,0\nb;7000,000\n",
        "host,port\na,\"6,379\"\nb,\"7,000.00\"\n",
        "host;port\na;6.379\nb;7\u{a0}000\n",
        r#"{"replicas": 1.0, "nodes": [{"host": "a", "port": 6379.0}, {"host": "b", "port": 7000}]}"#,
    ] {
        assert_eq!(names(text), ["a:6379", "b:7000"], "{text}");
    }
    let topology = parse("name,id\na,7.0\nb,v1.0\n").unwrap();
    let ids = Vec::from_iter(topology.nodes().iter().flat_map(|node| node.id.as_deref()));
    assert_eq!(ids, ["7", "v1.0"]);
}

#[test]
#[rustfmt::skip]
fn an_error_in_a_node_list_names_its_cell() {
    for (text, message) in [
        ("host,port\na,6379.5", "line 2, column 3: expected a port"),
        ("host,port\na,65536.0", "line 2, column 3: expected a port"),
        ("host,port\na,7.000", "line 2, column 3: the port \"7.000\" could have decimals or thousands"),
        ("host,port,weight\r\né, 1, \"x\"\r\n", "line 2, column 8: expected a number"),
        ("host,notes,weight\na,\"two\nlines\",x", "line 3, column 8: expected a number"),
        ("weight,zone,host\n1,z,a\n1,z,a", "line 3, column 5: a node named a already exists"),
        ("host,zone,weight\na,z,-1", "line 2, column 5: \"a\" has weight -1"),
        ("host,weight\na,1,,2", "line 2, column 6: expected 2 columns"),
        ("host,port,wieght\na,1,2", "line 1, column 11: unknown setting"),
        ("host,token\na,5", "line 2, column 3: a node list does not take tokens"),
        ("a 1\nb 2 eu extra", "line 2, column 8: expected weight=NUMBER"),
        ("a 1\nb zone=eu weight=-1", "line 2, column 11: \"b\" has weight -1"),
        ("a;1\nb;weight=x", "line 2, column 3: expected a number"),
        ("- name: a\n  weight: -1", "line 2, column 11: \"a\" has weight -1"),
        ("- name: a\n  colour: red", "line 2, column 3: unknown node attribute"),
    ] {
        let error = parse(text).unwrap_err().to_string();
        assert!(error.contains(message), "{text:?}: {error}");
    }
}

#[test]
fn envoy_does_not_hash_mirrored_requests() {
    let cluster = |name| {
        format!(
            "- {{name: {name}, lb_policy: MAGLEV, load_assignment: {{endpoints: [{{lb_endpoints: \
            [{{endpoint: {{address: {{socket_address: {{address: 192.0.2.1, port_value: 80}}}}}}}}]}}]}}}}\n"
        )
    };
    let text = format!(
        "routes:\n- match: {{prefix: /}}\n  route: {{cluster: main, hash_policy: [{{header: {{header_name: x}}}}], \
         request_mirror_policies: [{{cluster: shadow}}]}}\nclusters:\n{}{}",
        cluster("main"),
        cluster("shadow")
    );
    assert_eq!(parse(&text).unwrap().pool(), Some("main"));
    let mut options = for_planner();
    options.pool = Some("shadow".into());
    let error = Topology::parse(text.as_bytes(), &options).unwrap_err();
    assert!(error.to_string().contains("at random"), "{error}");
}

#[test]
fn dalli_hashes_a_long_key_as_it_shortens_it() {
    let nodes: Vec<_> = (0..200).map(|number| format!("n{number}")).collect();
    let dalli = parse(&format!("algorithm: dalli\nnodes: [{}]", nodes.join(", "))).unwrap();
    let (long, short) = (
        "é".repeat(251),
        "é".repeat(212) + ":md5:569442b2266f3cadb9e110c06f5666e7",
    );
    assert_eq!(owner(&dalli, &long), owner(&dalli, &short));
    let notes = plan::locate(&dalli, [long, "é".repeat(250)]).unwrap().notes;
    assert!(
        notes[0].starts_with("1 of 2 keys is hashed in another form"),
        "{notes:?}"
    );
}

#[test]
fn a_whisper_path_stands_for_its_metric() {
    for (path, metric) in [
        ("/opt/graphite/storage/whisper/a/b.wsp", Some("a.b")),
        ("./a/whisper/b.wsp", Some("a.whisper.b")),
        ("whisper/_tagged/eff/aae/a_DOT_b;c=d.wsp", Some("a.b;c=d")),
        ("./_tagged/eff/aae/effaae01.wsp", None),
        ("/data/a/b.wsp", None),
    ] {
        assert_eq!(whisper_metric(path).as_deref(), metric, "{path}");
    }
    let relay = parse("cluster c carbon_ch a b c;").unwrap();
    assert_eq!(
        plan::locate(&relay, ["./a/b.wsp"]).unwrap().keys,
        [Location::new(&relay, b"a.b")]
    );
}
