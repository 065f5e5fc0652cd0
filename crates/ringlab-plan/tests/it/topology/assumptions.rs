//! The planner asks for a setting that decides owners, and only where its answer depends on it.

use std::collections::BTreeSet;

use ringlab_plan::internal::Dump;
use ringlab_plan::placement::topology::HaproxyVersion;
use ringlab_plan::plan::{self, Analysis, Change, Migration, Options, PlanError};

use super::*;

const TOPIC: &str = "Topic: t PartitionCount: 3\n\
    Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2\n\
    Topic: t Partition: 1 Leader: 2 Replicas: 1,2 Isr: 1,2\n\
    Topic: t Partition: 2 Leader: 1 Replicas: 1,2 Isr: 1,2\n";

fn topic(partitioner: Option<&str>, key_type: Option<&str>) -> Topology {
    let mut options = for_planner();
    options.algorithm = partitioner.map(|name| name.parse().unwrap());
    options.key_type = key_type.map(|name| name.parse().unwrap());
    Topology::parse(TOPIC.as_bytes(), &options).unwrap()
}

fn keys(prefix: &str) -> Vec<String> {
    (0..30).map(|number| format!("{prefix}{number}")).collect()
}

/// Returns the option that a result asks for, if any.
#[track_caller]
fn asked<T>(result: Result<T, PlanError>) -> Option<&'static str> {
    match result.err()? {
        PlanError::Option { option, .. } => Some(option),
        other => panic!("{other}"),
    }
}

/// Returns what a plan with no change, a plan that adds partitions, the failures and a comparison ask for.
fn analyses_ask(topic: &Topology, keys: &[String], dump: &Dump) -> [Option<&'static str>; 4] {
    fn run<R>(mut analysis: Analysis<R>, keys: &[String], dump: &Dump) -> Option<&'static str> {
        for key in keys {
            analysis.push(key.as_bytes(), 1, None).unwrap();
        }
        analysis.add_dump(dump).unwrap();
        asked(analysis.finish())
    }
    let (options, growth) = (
        &Options::default(),
        &Change::Edits(vec![Edit::Partitions(5)]),
    );
    [
        run(
            plan::plan(topic, &Change::default(), options).unwrap(),
            keys,
            dump,
        ),
        run(plan::plan(topic, growth, options).unwrap(), keys, dump),
        run(plan::failures(topic, options).unwrap(), keys, dump),
        run(plan::compare(topic, growth, options).unwrap(), keys, dump),
    ]
}

fn dump_by(partitioner: &str, keys: &[String]) -> Dump {
    let (writer, mut dump) = (topic(Some(partitioner), None), Dump::default());
    for key in keys {
        let partition = writer.owner(key.as_bytes()).unwrap() as u32;
        dump.count(partition, 1, 0);
        dump.observe(key.as_bytes(), partition);
    }
    dump
}

#[test]
fn kafka_keys_need_a_partitioner_and_numbers_a_type() {
    for (partitioner, key_type, prefix, expected) in [
        (None, None, "user:", Some("partitioner")),
        (Some("java"), None, "user:", None),
        (Some("java"), None, "", Some("keyType")),
        (Some("java"), Some("string"), "", None),
    ] {
        let (topic, keys) = (topic(partitioner, key_type), keys(prefix));
        assert_eq!(analyses_ask(&topic, &keys, &Dump::default()), [expected; 4]);
        assert_eq!(asked(plan::locate(&topic, &keys)), expected);
        let mut migration = Migration::new(&topic, &topic);
        for key in &keys {
            assert_eq!(migration.moves(key.as_bytes()).count(), 0);
        }
        assert_eq!(asked(migration.check()), expected);
    }
}

#[test]
fn a_dump_answers_for_what_it_shows() {
    let (topic, keys) = (topic(None, None), keys(""));
    assert_eq!(
        analyses_ask(&topic, &keys, &dump_by("java", &keys)),
        [None; 4]
    );
    let ask = Some("partitioner");
    let other = dump_by("sarama", &keys);
    assert_eq!(analyses_ask(&topic, &keys, &other), [None, ask, None, ask]);
}

#[test]
fn the_hash_space_needs_no_partitioner() {
    assert_eq!(
        topic(None, None).description(),
        "Kafka (unknown partitioner)"
    );
    let growth = Change::Edits(vec![Edit::Partitions(5)]);
    let analysis = plan::plan(&topic(None, None), &growth, &Options::default()).unwrap();
    assert_eq!(asked(analysis.with_hash_space().finish()), None);
}

#[cfg(feature = "serde")]
#[test]
fn an_assumption_is_saved_and_can_be_settled_later() {
    let saved = serde_json::to_string(&topic(None, None)).unwrap();
    let released = include_str!("../../../vectors/saved/unknown-partitioner.json");
    for saved in [&*saved, released] {
        let mut restored: Topology = serde_json::from_str(saved).unwrap();
        assert_eq!(asked(plan::locate(&restored, ["a"])), Some("partitioner"));
        restored
            .settle("sarama".parse().ok(), "long".parse().ok())
            .unwrap();
        let locate = |topic: &Topology| plan::locate(topic, keys("")).unwrap();
        assert_eq!(
            locate(&restored),
            locate(&topic(Some("sarama"), Some("long")))
        );
    }
}

#[test]
fn cassandra_keys_always_need_a_type() {
    let mut options = for_planner();
    (options.replicas, options.simple_strategy) = (Some(1), true);
    let text = fixture("cassandra-two-datacenters.txt");
    let mut ring = Topology::parse(text.as_bytes(), &options).unwrap();
    assert_eq!(asked(plan::locate(&ring, keys("user:"))), Some("keyType"));
    let (list, change) = (parse("a\nb\n").unwrap(), Change::To(ring.clone().into()));
    let mut analysis = plan::plan(&list, &change, &Options::default()).unwrap();
    analysis.push(b"user:1", 1, None).unwrap();
    assert_eq!(asked(analysis.finish()), Some("keyType"));
    ring.settle(None, "int".parse().ok()).unwrap();
    assert_eq!(asked(plan::locate(&ring, keys(""))), None);
}

#[test]
fn one_replication_factor_needs_a_strategy_where_that_decides_the_replicas() {
    let ring = |racks: &str| {
        let row = |(rack, n)| format!("192.0.2.{n} {rack} Up Normal 1 KiB ? {n}{:018}\n", 0);
        let rows = String::from_iter(racks.chars().zip(1..).map(row));
        format!("Datacenter: east\n{rows}")
    };
    for (racks, factor, asks) in [
        ("aaaa", 2, false),
        ("abcd", 2, false),
        ("aabb", 1, false),
        ("aabb", 4, false),
        ("aabb", 2, true),
    ] {
        let parse = |options: &ParseOptions| Topology::parse(ring(racks).as_bytes(), options);
        let [mut simple, mut network] = [(); 2].map(|()| for_planner());
        (simple.key_type, network.key_type) = ("text".parse().ok(), "text".parse().ok());
        (simple.replicas, network.datacenters) = (Some(factor), vec![("east".into(), factor)]);
        assert_eq!(parse(&simple).is_err(), asks, "{racks} {factor}");
        simple.simple_strategy = true;
        let [simple, network] = [simple, network].map(|options| {
            let located = plan::locate(&parse(&options).unwrap(), keys("user:")).unwrap();
            Vec::from_iter(
                located
                    .keys
                    .into_iter()
                    .map(|key| BTreeSet::from_iter(key.owners)),
            )
        });
        assert_eq!(simple != network, asks, "{racks} {factor}");
    }
    let mut options = for_planner();
    options.replicas = Some(1);
    let text = fixture("cassandra-two-datacenters.txt");
    let error = Topology::parse(text.as_bytes(), &options).unwrap_err();
    assert!(error.to_string().ends_with("confirm SimpleStrategy"));
}

#[test]
fn of_two_pools_that_hash_neither_is_preferred() {
    let consistent = "upstream a { hash $uri consistent; server x:80; }";
    let error = parse(&format!(
        "{consistent} upstream b {{ ip_hash; server y:80; }}"
    ))
    .unwrap_err();
    assert!(
        error.to_string().ends_with("choose one of: a, b"),
        "{error}"
    );
    let only = parse(&format!("{consistent} upstream b {{ server y:80; }}")).unwrap();
    assert_eq!(only.pool(), Some("a"));
}

#[test]
fn of_two_columns_that_could_name_the_nodes_neither_is_preferred() {
    let error = parse("hostname,ip\na,192.0.2.1\n").unwrap_err().to_string();
    assert!(error.contains(r#""hostname" and "ip""#), "{error}");
    for (header, name) in [("name,ip", "a"), ("hostname,name", "192.0.2.1")] {
        let list = parse(&format!("{header}\na,192.0.2.1\n")).unwrap();
        assert_eq!(list.nodes()[0].name, name);
    }
}

#[test]
fn an_unknown_partitioner_is_not_needed_to_compare_partitioners() {
    let partition = |name: &str| {
        topic(Some(name), None)
            .owner(b"user:2")
            .unwrap()
            .to_string()
    };
    for (names, first) in [(&["all"][..], "java"), (&["sarama", "java"], "sarama")] {
        let names = Vec::from_iter(names.iter().map(ToString::to_string));
        let mut locator = plan::Locator::new(&topic(None, None), &names).unwrap();
        let located = locator.locate_all(["user:2"]).unwrap();
        assert!(
            located
                .summary
                .starts_with(&format!("Under kafka-{first}, "))
        );
        assert_eq!(located.keys[0].owners, [partition(first)]);
        for (name, found) in located.algorithms.iter().zip(&located.keys[0].alternatives) {
            assert_eq!(*found, Some(partition(name)));
        }
    }
}

#[test]
fn haproxy_places_keys_as_the_given_release_does() {
    let keys = include_str!("../../../vectors/systems/keys.txt");
    for (versions, recording) in [
        (
            ["2.6", "3.2.7", "3.3"],
            include_str!("../../../vectors/systems/haproxy-weighted.txt"),
        ),
        (
            ["3.0.11-1+deb13u4", "3.1.0", "3.2.6"],
            include_str!("../../../vectors/releases/haproxy-3.0-weighted.txt"),
        ),
    ] {
        let (nodes, owners) = recording.split_once("owners\n").unwrap();
        let mut config = "backend b\n balance hdr(x-key)\n hash-type consistent\n".to_owned();
        let mut list = "algorithm: haproxy\nnodes:\n".to_owned();
        for node in nodes.lines().skip(1) {
            let [_, name, weight, _] = Vec::from_iter(node.split(' '))[..] else {
                panic!("{node}");
            };
            config += &format!(" server {name} {name} weight {weight}\n");
            list += &format!("  - {{name: \"{name}\", weight: {weight}}}\n");
        }
        let mut options = ParseOptions::default();
        for text in [&config, &list] {
            let error = Topology::parse(text.as_bytes(), &options).unwrap_err();
            assert!(error.to_string().contains("haproxy -v"), "{error}");
        }
        Topology::parse(
            config.replace("consistent", "map-based").as_bytes(),
            &options,
        )
        .unwrap();
        for (version, text) in versions.iter().flat_map(|it| [(it, &config), (it, &list)]) {
            options.haproxy_version = version.parse().ok();
            let backend = Topology::parse(text.as_bytes(), &options).unwrap();
            let owner = |key: &str| backend.owner(key.as_bytes()).unwrap().to_string();
            assert!(
                String::from_iter(keys.lines().map(owner)) == owners.replace('\n', ""),
                "{version}"
            );
        }
    }
    for version in ["3.0", "3", "latest"] {
        assert!(version.parse::<HaproxyVersion>().is_err(), "{version}");
    }
}

#[test]
fn outside_the_planner_a_topic_needs_its_partitioner_and_key_type_at_once() {
    let mut options = ParseOptions::default();
    let error = |options: &ParseOptions| {
        let result = Topology::parse(TOPIC.as_bytes(), options);
        result.err().map_or_default(|error| error.to_string())
    };
    assert!(error(&options).contains("partitioner") && error(&options).contains("key type"));
    options.algorithm = "java".parse().ok();
    assert!(error(&options).contains("depends on its type"));
    options.key_type = "long".parse().ok();
    assert_eq!(error(&options), "");
}

#[test]
fn a_first_line_that_could_be_a_heading_is_asked_about() {
    for list in [
        "Backend\r\ncache-1\r\ncache-2",
        "Pool\namber\nbirch",
        "hosts\namber\nbirch",
    ] {
        let error = parse(list).unwrap_err().to_string();
        assert!(error.ends_with("could be a heading or a node"), "{error}");
        for (is_heading, nodes) in [(true, 2), (false, 3)] {
            let mut options = for_planner();
            options.topology_header = Some(is_heading);
            assert_eq!(
                Topology::parse(list.as_bytes(), &options)
                    .unwrap()
                    .nodes()
                    .len(),
                nodes
            );
        }
    }
    for list in [
        "amber\nbirch",
        "Amber\nBirch",
        "big 2\ndb-1",
        "host\ndb-1\ndb-2",
        r#"["main","db-1"]"#,
    ] {
        assert_eq!(parse(list).unwrap().nodes().len(), 2, "{list}");
    }
}

#[test]
fn a_new_server_needs_a_port_where_that_is_hashed() {
    let named = "p:\n servers:\n - 192.0.2.1:6379:1 cache-1\n";
    let nginx = "upstream p { hash $uri consistent; server 192.0.2.1:6379; }";
    for (text, node, asks) in [
        (
            "p:\n servers:\n - 192.0.2.1:6379:1\n",
            "cache.example weight=2",
            true,
        ),
        (named, "192.0.2.9", true),
        (named, "cache-2", false),
        (nginx, "192.0.2.9", true),
        (nginx, "server 192.0.2.9;", false),
        (
            "backend p\n balance uri\n server a 192.0.2.1:6379\n",
            "192.0.2.9",
            false,
        ),
        ("a:6379\nb:6379\n", "c", true),
        ("a:6379\nb:6379\n", "c name=c", false),
        ("a:6379\nb\n", "c", false),
    ] {
        let error = parse(text).unwrap().new_node(node).err();
        let advises = error.map(|error| error.to_string().contains(":6379"));
        assert_eq!(advises, asks.then_some(true), "{node} in {text}");
    }
}

#[test]
fn a_new_server_is_checked_as_in_its_file() {
    let file = "p:\n servers:\n - 192.0.2.1:6379:1 cache-1\n";
    let pool = parse(file).unwrap();
    for line in [
        "192.0.2.4:6379:2.5 cache-4",
        "192.0.2.4:99999:1",
        "192.0.2.4:6379:0",
        "192.0.2.4:6379:1 a b",
    ] {
        let in_file = parse(&format!("{file} - {line}\n"))
            .unwrap_err()
            .to_string();
        let added = pool.new_node(line).unwrap_err().to_string();
        assert!(in_file.ends_with(&added), "{in_file} / {added}");
    }
    for description in [
        "192.0.2.4:99999",
        "192.0.2.4:6379:x name=a",
        "192.0.2.4:6379 weight=0",
    ] {
        assert!(pool.new_node(description).is_err(), "{description}");
    }
}
