//! The planner asks for a setting that decides owners, and only where its answer depends on it.

use std::collections::BTreeSet;

use ringlab_plan::internal::Dump;
use ringlab_plan::plan::{self, Analysis, Change, Migration, Options, PlanError};

use super::*;

const TOPIC: &str = "Topic: t PartitionCount: 3\n\
    Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2\n\
    Topic: t Partition: 1 Leader: 2 Replicas: 1,2 Isr: 1,2\n\
    Topic: t Partition: 2 Leader: 1 Replicas: 1,2 Isr: 1,2\n";

fn topic(partitioner: Option<&str>, key_type: Option<&str>) -> Topology {
    let mut options = ParseOptions::default();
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
fn cassandra_keys_that_look_like_numbers_need_a_type() {
    let mut options = ParseOptions::default();
    (options.replicas, options.simple_strategy) = (Some(1), true);
    let text = fixture("cassandra-two-datacenters.txt");
    let mut ring = Topology::parse(text.as_bytes(), &options).unwrap();
    assert_eq!(asked(plan::locate(&ring, keys("user:"))), None);
    assert_eq!(asked(plan::locate(&ring, keys(""))), Some("keyType"));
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
        let [mut simple, mut network] = [(); 2].map(|()| ParseOptions::default());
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
    let mut options = ParseOptions::default();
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
