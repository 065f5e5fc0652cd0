//! Answers for the files in `crates/ringlab-plan/vectors/questions`, which are easy to misread.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::{words, workspace};
use crate::support::{Server, files};

fn cli() -> Server {
    let uris: String = (1..=2_000).map(|n| format!("/img/{n}\n")).collect();
    let cli = workspace(&[("uris", &uris)]);
    for file in files(Path::new("../ringlab-plan/vectors/questions")) {
        fs::copy(&file, cli.path("").join(file.file_name().unwrap())).unwrap();
    }
    cli
}

/// Runs a command, and checks that its summary is short.
#[track_caller]
fn answer(cli: &Server, command: &str) -> Value {
    let report = cli.json(&words(command));
    let summary = summary(&report);
    let (sentences, words) = (summary.split(". ").count(), summary.split(' ').count());
    assert!(sentences <= 4 && words <= 80, "{command}: {summary}");
    report
}

fn summary(report: &Value) -> &str {
    report["summary"].as_str().unwrap()
}

fn column(rows: &Value, pointer: &str) -> Value {
    let rows = rows.as_array().unwrap().iter();
    rows.map(|row| row.pointer(pointer).unwrap().clone())
        .collect()
}

#[test]
fn failures_lead_with_the_smallest_one_that_does_harm() {
    let cli = cli();
    let kcat = " broker 1 at a:9092\n broker 2 at a:9093\n broker 3 at b:9092\n\
                topic \"t\" with 1 partitions:\n partition 0, leader 1, replicas: 1,2, isrs: 1,2\n\
                topic \"u\" with 1 partitions:\n partition 0, leader 3, replicas: 3,1, isrs: 3,1\n";
    fs::write(cli.path("kcat"), kcat).unwrap();
    fs::write(
        cli.path("v6"),
        "[2001:db8::1]:81\n[2001:db8::1]:82\n2001:db8::5:1\n",
    )
    .unwrap();
    for (topology, start, table, stops) in [
        (
            "redis-pair-on-one-host.txt",
            "the worst host, 192.0.2.3,",
            "hosts",
            json!([true, false, false]),
        ),
        (
            "valkey-shards-two-zones.json",
            "the worst zone, eu-a,",
            "zones",
            json!([true, false]),
        ),
        (
            "redis-no-replicas.txt",
            "any one node stops",
            "nodes",
            json!([true, true, true]),
        ),
        (
            "kcat",
            "the worst host, a, leaves 50.0%",
            "hosts",
            json!([false, false]),
        ),
        (
            "v6 --replicas 3",
            "the worst host, 2001:db8::1,",
            "hosts",
            json!([false, false]),
        ),
    ] {
        let report = answer(&cli, &format!("failures --keys uris --topology {topology}"));
        let summary = summary(&report);
        assert!(summary.starts_with(&format!("Losing {start}")), "{summary}");
        assert_eq!(column(&report[table], "/stopsCluster"), stops, "{topology}");
    }
    let plan = answer(
        &cli,
        "plan --topology redis-no-replicas.txt --keys uris --disable 192.0.2.1",
    );
    assert_eq!(plan["stopsCluster"], true);
}

#[test]
fn the_partitions_in_a_dump_are_todays_load() {
    let cli = cli();
    for (dump, records) in [
        ("long-keys", [8, 5, 3, 2, 3, 3]),
        ("null-keys", [2, 2, 2, 2, 32, 0]),
        ("values-only", [5, 5, 30, 0, 0, 0]),
        ("kcat-K", [0, 34, 4, 0, 0, 2]),
        ("custom-partitioner", [30, 2, 2, 2, 2, 2]),
    ] {
        let format = if dump == "kcat-K" {
            " --format kafka-console"
        } else {
            ""
        };
        for command in ["plan", "plan --by requests", "balance"] {
            let report = answer(
                &cli,
                &format!(
                    "{command} --partitions 6 --partitioner java --keys dump-{dump}.txt{format}"
                ),
            );
            for side in ["/before/requests", "/after/requests"] {
                assert_eq!(
                    column(&report["nodes"], side),
                    json!(records),
                    "{command} {dump}"
                );
            }
        }
    }
    let failures = answer(
        &cli,
        "failures --topology orders.txt --keys dump-null-keys.txt",
    );
    assert_eq!(
        column(&failures["nodes"], "/noWriteQuorum"),
        json!([0.8, 0.8, 0.0])
    );
    let change = "plan --topology orders.txt --keys dump-orders.txt --disable 1 --to-partitions 12";
    assert!(summary(&answer(&cli, change)).contains("leaves partition 4 with too few"));
    let growth = "plan --partitions 6 --to-partitions 8 --keys dump-long-keys.txt";
    cli.fails(&words(growth), 1, "binary keys");
}

#[test]
fn compare_offers_a_proxys_own_consistent_hash() {
    let cli = cli();
    let nginx = answer(
        &cli,
        "compare --topology nginx-plain-hash.conf --keys uris --add 127.0.0.1:29105",
    );
    assert_eq!(nginx["recommended"], "nginx (hash ... consistent)");
    assert_eq!(nginx["contenders"][1]["movedShare"], 447.0 / 2_000.0);

    for (config, today, remedy) in [
        (
            "backend b\n balance uri\n hash-type @\n server a a:80 weight 9\n server b b:80 weight 5\n",
            "map-based",
            "consistent",
        ),
        (
            "p:\n hash: murmur\n distribution: @\n servers:\n - a:80:1\n - b:80:2\n",
            "modula",
            "ketama",
        ),
    ] {
        fs::write(cli.path("today"), config.replace('@', today)).unwrap();
        fs::write(cli.path("remedy"), config.replace('@', remedy)).unwrap();
        let offered = &answer(
            &cli,
            "compare --topology today --keys uris --add c:80 --algorithms all",
        )["contenders"][1];
        let version = if today == "map-based" {
            " --haproxy-version 2.6"
        } else {
            ""
        };
        let plan = answer(
            &cli,
            &format!("plan --topology remedy --keys uris --add c:80{version}"),
        );
        assert!(
            offered["name"].as_str().unwrap().contains(remedy),
            "{offered}"
        );
        assert_eq!(
            offered["movedShare"],
            plan["moved"]["keys"].as_f64().unwrap() / 2e3
        );
    }
}

#[test]
fn compare_does_not_reward_moving_too_few_keys() {
    let cli = cli();
    let mut too_few = 0;
    for name in ["a", "b", "c", "d"] {
        let report = answer(
            &cli,
            &format!(
                "compare --nodes 4 --virtual-nodes 1 --keys uris --add {name} --algorithms rendezvous"
            ),
        );
        too_few += u32::from(report["contenders"][0]["movedShare"].as_f64().unwrap() < 0.14);
        assert_eq!(report["recommended"], "rendezvous", "{}", summary(&report));
    }
    assert!(too_few > 0);
}

#[test]
fn without_keys_balance_evens_out_slots() {
    let report = answer(
        &cli(),
        "balance --topology redis-one-empty-master.txt --budget 100%",
    );
    assert_eq!(
        column(&report["slotMoves"], "/slots"),
        json!([1_365, 1_366, 1_365])
    );
}

#[test]
fn nodes_are_read_as_they_were_meant() {
    let cli = cli();
    let names = |topology: &str| {
        let report = answer(&cli, &format!("plan --topology {topology} --keys uris"));
        column(&report["nodes"], "/name")
    };
    assert_eq!(
        names("nodes-total.csv"),
        json!(["cache-1", "cache-2", "cache-3"])
    );
    for list in [
        "a 1\nb 2\nTotal 3\n",
        "weight,host\n1,a\n1,b\n2,Total\n",
        "zone,ip\nx,a\ny,b\nGrand Total,2\n",
        "host,weight\na,1\nb,1\nsum,2\n",
    ] {
        fs::write(cli.path("list"), list).unwrap();
        assert_eq!(names("list"), json!(["a", "b"]), "{list}");
    }
    let zones = answer(
        &cli,
        "failures --topology nodes-escaped-emoji.json --keys uris",
    );
    assert!(
        column(&zones["zones"], "/name")
            .to_string()
            .contains("new 🚀")
    );

    let moved = |tokens: &str| {
        let command = format!(
            "plan --topology ring-16-tokens.txt --replicas dc1=3 --key-type text --keys uris --add 192.0.2.9,{tokens}"
        );
        answer(&cli, &command)["moved"]["keys"].as_u64().unwrap()
    };
    assert!((580..1_340).contains(&moved("tokens=16")));
    assert!(moved("token=16") < 100);
}
