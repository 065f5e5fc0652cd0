//! Answers for the Kafka and Graphite files in `crates/ringlab-plan/vectors/reports`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::{words, workspace};
use crate::support::{Server, files};

fn cli() -> Server {
    let cli = workspace(&[
        (
            "offsets.txt",
            &(0..50).fold(
                "Topic: __consumer_offsets PartitionCount: 50\n".to_owned(),
                |text, n| {
                    text + &format!(
                        "Topic: __consumer_offsets Partition: {n} Leader: 1 Replicas: 1 Isr: 1\n"
                    )
                },
            ),
        ),
        (
            "strict.txt",
            "Topic: t PartitionCount: 1 Configs: min.insync.replicas=3\n\
             Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2\n",
        ),
        ("sys.conf", "cluster c fnv1a_ch a b; match web1 send to c;"),
        (
            "two-copies.json",
            r#"{"replicas": 2, "nodes": ["a", "b", "c"]}"#,
        ),
    ]);
    for file in files(Path::new("../ringlab-plan/vectors/reports")) {
        fs::copy(&file, cli.path("").join(file.file_name().unwrap())).unwrap();
    }
    cli
}

/// Returns the owners that the real programs gave, by key.
fn recorded(cli: &Server, name: &str) -> BTreeMap<String, Value> {
    let all: Value = fs::read_to_string(cli.path("owners.json"))
        .unwrap()
        .parse()
        .unwrap();
    serde_json::from_value(all[name].clone()).unwrap()
}

#[test]
fn owners_are_those_of_the_real_programs() {
    let cli = cli();
    for (flags, name) in [
        (
            "--partitions 7 --partitioner java --keys dump-json-keys.txt --format lines",
            "json-keys",
        ),
        ("--partitions 7 --keys dump-console.txt", "plain-keys"),
        ("--partitions 7 --partitioner murmur2_random", "plain-keys"),
        (
            "--partitions 7 --key-type bigint --partitioner java",
            "long-keys",
        ),
        (
            "--partitions 7 --key-type long --partitioner kafkajs",
            "long-keys",
        ),
        ("--topology relay.conf", "tagged"),
        ("--topology relay-jump.conf", "jump"),
        ("--topology carbon-continued.conf", "carbon"),
        (
            "--topology ring.txt --replicas dc1=3 --key-type text,int --keys cqlsh-two-columns.txt",
            "composite",
        ),
    ] {
        let (expected, command) = (recorded(&cli, name), format!("locate {flags}"));
        let mut arguments = words(&command);
        if !flags.contains("--keys") {
            arguments.extend(expected.keys().map(String::as_str));
        }
        let hosts = |row: &Value| {
            let owners = row["owners"].as_array().unwrap().iter();
            let mut hosts: Vec<_> = owners
                .flat_map(|owner| owner.as_str()?.split(':').next())
                .collect();
            hosts.sort_unstable();
            let hosts = if let [only] = hosts[..] {
                json!(only)
            } else {
                json!(hosts)
            };
            (row["key"].as_str().unwrap().to_owned(), hosts)
        };
        let located = cli.json(&arguments);
        let actual: BTreeMap<_, _> = located["keys"]
            .as_array()
            .unwrap()
            .iter()
            .map(hosts)
            .collect();
        assert_eq!(actual, expected, "{command}");
    }
}

#[test]
#[rustfmt::skip]
#[ignore = "nightly: runs many plans"]
fn headlines_answer_the_question() {
    let cli = cli();
    for (command, start, rest) in [
        ("plan --partitions 7 --keys dump-other-client.txt --key-column 2", "Warning: 19 of", "written by the librdkafka partitioner"),
        ("plan --partitions 7 --keys dump-other-client.txt --partitioner librdkafka", "The busiest", "The dump agrees"),
        ("plan --partitions 12 --keys dump-console.txt", "Warning", "set the partition count to 7"),
        ("plan --partitions 7 --partitioner java --keys dump-null-keys.txt --key-column 1 --by requests", "20 of 40 records have no key", "15.0% of the requests"),
        ("plan --partitions 7 --keys dump-empty-keys.txt --partitioner java", "20 of 40 records have an empty key", "is 2, with 50.0% of the requests"),
        ("plan --partitions 7 --keys dump-empty-keys.txt --partitioner librdkafka", "20 of 40 records have an empty key", "counts for no partition"),
        ("plan --partitions 7 --keys hot-keys.csv --partitioner java", "The busiest of 7 partitions is 6, with 97.9% of the requests", ""),
        ("plan --topology describe.txt --disable 1", "The change leaves 3 partitions with fewer in-sync replicas, but takes none offline", "Broker 2 becomes the leader of partition 2"),
        ("plan --topology describe.txt --disable 1 --disable 2", "The change leaves partitions 0, 1, 2 with too few", "Broker 0 will lead every"),
        ("plan --topology describe-two-topics.txt --topic audit --remove 1", "The change takes partition 0 offline", "100.0%"),
        ("plan --topology describe.txt --add 3", "The new broker 3 gets no partitions", "No key changes partition"),
        ("plan --topology describe.txt --to-partitions 4", "The change gives another partition to", "lose their order"),
        ("plan --topology describe-offline.txt", "Partition 2 has no leader and is offline", ""),
        ("plan --topology describe-offline.txt --enable 3", "Partition 2 has no leader", "brings partition 2 back online"),
        ("plan --topology describe-offline.txt --enable 4", "Partition 2 has no leader and is offline. No key", ""),
        ("failures --topology describe-offline.txt", "Partition 2 has no leader and is offline", "no worse than without this failure"),
        ("plan --topology describe-one-leader.txt", "Broker 2 leads every partition", ""),
        ("failures --topology describe-two-topics.txt", "Losing the worst broker, 1, leaves 25.0% of the partitions without a copy, in topic audit.", ""),
        ("failures --topology describe-two-topics.txt --topic trips", "Every key keeps its quorums if any one broker fails", ""),
        ("failures --topology kcat-metadata.txt", "Every key keeps its quorums if any one broker fails", ""),
        ("failures --topology strict.txt", "Topic t has 2 replicas, but its min.insync.replicas is 3", "before Kafka 3.7"),
        ("locate --topology offsets.txt billing", "\"billing\" is in partition 9, whose leader is broker 1.", ""),
        ("locate --partitions 7 truck-0 --partitioner java --algorithms librdkafka", "\"truck-0\" is in partition 0; under kafka-librdkafka it is in partition 3.", ""),
        ("plan --topology carbon.conf --to relay-carbon-ch.conf --keys many-metrics.txt", "The change moves 0 of 600", ""),
        ("plan --topology relay.conf --to relay-two-copies.conf --keys many-metrics.txt", "The change moves 0 of 600", "600 of 600 keys (100.0%) stay in place and gain a copy"),
        ("plan --topology sys.conf --keys many-metrics.txt", "The relay's rules keep 489 of 600 keys from this cluster", "shop.web0.load"),
        ("plan --topology sys.conf", "The busiest of 2 nodes", "of the hash space"),
        ("plan --topology servers.txt --algorithm dalli --to to-pymemcache.json --keys many-metrics.txt", "The change moves 406 of 600", ""),
        ("plan --nodes a,b,c --replicas 1 --to two-copies.json", "The change moves 0.0%", "100.0% of the hash space stays in place and gains a copy"),
        ("plan --topology nodes-two-line-note.csv", "The busiest of 2 nodes", ""),
        ("plan --topology ring-one-down.txt --replicas dc1=3 --disable 192.0.2.1", "192.0.2.2 is already down", "17.6% of the hash space without a quorum"),
        ("compare --topology servers.txt --keys many-metrics.txt --algorithm hashring --algorithms uhashring-ketama", "Compared with hashring today, uhashring-ketama agrees on every key", ""),
        ("compare --topology servers.txt --keys many-metrics.txt --algorithm pylibmc", "Compared with libmemcached-modulo", "switch to libmemcached-"),
        ("compare --topology servers.txt --keys many-metrics.txt --algorithm nginx", "If one node is added", "offers none of the other placements"),
    ] {
        let report = cli.json(&words(command));
        let summary = report["summary"].as_str().unwrap();
        assert!(summary.starts_with(start) && summary.contains(rest), "{command}: {summary}");
    }
}

#[test]
fn a_dump_shows_its_key_type() {
    let cli = cli();
    let line = |(key, partition): (String, Value)| {
        format!("Partition:{}\t{key}\t1\n", partition.as_str().unwrap())
    };
    let dump: String = recorded(&cli, "long-keys").into_iter().map(line).collect();
    fs::write(cli.path("longs"), dump).unwrap();
    let locate = "locate --partitions 7 --keys longs";
    cli.fails(&words(locate), 1, "the dump fits java; set --partitioner");
    cli.fails(
        &words(&format!("{locate} --partitioner java")),
        1,
        "long or string; set --key-type",
    );
    let located = cli.json(&words(&format!(
        "{locate} --partitioner java --key-type string"
    )));
    assert!(
        located["summary"]
            .to_string()
            .contains("set the key type to bigint")
    );
    let located = cli.json(&words(&format!("{locate} --key-type long")));
    assert_eq!(located["partitionCheck"]["matching"], 20);
}

#[test]
fn kafka_reports_use_only_kafkas_terms() {
    let cli = cli();
    for command in [
        "locate",
        "plan",
        "plan --disable 1",
        "balance",
        "failures",
        "compare",
    ] {
        let command =
            format!("{command} --topology describe.txt --partitioner java --keys hot-keys.csv");
        let report = cli.ok(&words(&command)).to_lowercase();
        assert!(
            !report.contains("node") && !report.contains("owner"),
            "{command}: {report}"
        );
    }
}

#[test]
#[rustfmt::skip]
fn refusals_give_a_remedy_that_works() {
    let cli = cli();
    for (command, message) in [
        ("plan --topology carbon.conf --add 192.0.2.1:2104:a", "give each its own instance"),
        ("plan --topology relay.conf --key-type int", "leave out --key-type"),
        ("plan --topology relay.conf --replicas 2", "leave out --replicas"),
        ("plan --topology relay.conf --partitioner java", "leave out --partitioner"),
        ("plan --topology relay.conf --algorithm dalli --to to-pymemcache.json", "leave out --algorithm"),
        ("plan --nodes 3 --algorithm jump --virtual-nodes 3", "leave out --virtual-nodes"),
        ("failures --nodes 3 --local-quorum", "leave out --local-quorum"),
        ("locate --partitions 7 truck-0", "kafkajs-legacy; set --partitioner"),
        ("plan --topology describe.txt --keys hot-keys.csv", "kafkajs-legacy; set --partitioner"),
        ("plan --topology describe-two-topics.txt", "audit, trips; set --topic"),
        ("plan --topology describe.txt --disable 9", "the brokers are: 0, 1, 2"),
        ("plan --topology describe.txt --add 1", "broker 1 already exists"),
    ] {
        cli.fails(&words(command), 1, message);
    }
}
