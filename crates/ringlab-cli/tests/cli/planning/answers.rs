//! Answers for the files in `crates/ringlab-plan/vectors/planner`. Counts by node come from the real programs.

use std::fs;
use std::path::Path;

use super::{words, workspace};
use crate::support::{Server, files};

fn cli() -> Server {
    let lines = |line: fn(u32) -> String, count| (1..=count).map(line).collect::<String>();
    let cli = workspace(&[
        ("keys", &lines(|n| format!("user:{n}\n"), 2_000)),
        ("uris", &lines(|n| format!("/p/{}\n", n - 1), 300)),
        (
            "tcp.log",
            "192.0.2.7:33313 [06/Feb/2026:12:12:51.443] in db/s1 0/0/5007 212 -- 1/1/0/0/0 0/0\n",
        ),
        (
            "envoy.log",
            "[2026-01-01T10:00:00.000Z] \"GET /p/1 HTTP/1.1\" 200 - 0 5 3 2 \"10.0.0.1, 203.0.113.47\" \"curl\" \"id\" \"shop\" \"10.0.0.9:80\"\n",
        ),
    ]);
    for file in files(Path::new("../ringlab-plan/vectors/planner")) {
        fs::copy(&file, cli.path("").join(file.file_name().unwrap())).unwrap();
    }
    cli
}

#[test]
fn cassandra_keys_that_look_like_numbers_need_a_type() {
    let cli = cli();
    fs::write(cli.path("ids"), "42\n7\n").unwrap();
    for question in ["locate 42", "plan --keys ids"] {
        let command = format!("{question} --topology ring.txt --replicas east=3");
        cli.fails(&words(&command), 1, "or text; set --key-type");
        cli.ok(&words(&format!("{command} --key-type text")));
    }
}

#[test]
#[ignore = "nightly: runs many plans"]
fn headlines_say_what_matters_first() {
    let cli = cli();
    for (command, expected) in [
        (
            "plan --topology nginx-by-client.conf --keys access.log --by requests",
            "23103, with 71.5% of the requests",
        ),
        (
            "plan --topology haproxy-by-client.cfg --haproxy-version 2.6 --keys haproxy.log --by requests",
            "s1, with 72.0% of the requests",
        ),
        (
            "plan --topology nginx-arg-id.conf --keys uris",
            "300 of 300 requests lack",
        ),
        (
            "plan --topology nginx-by-client.conf --keys uris",
            "No owner is known for 300 of 300 keys",
        ),
        (
            "plan --topology nutcracker.yml --keys keys --disable cache-2",
            "leaves 752 of 2,000 keys (37.6%) without a server",
        ),
        (
            "plan --topology cluster-nodes.txt --keys keys --remove 192.0.2.12:6379",
            "(33.9%) with fewer copies",
        ),
        (
            "plan --topology haproxy-uri.cfg --haproxy-version 2.6 --keys uris --remove s1 --add 127.0.0.1:23109,name=s1",
            "moves 105 of 300",
        ),
        (
            "plan --topology nutcracker.yml --add 192.0.2.9:11211",
            "% of the hash space",
        ),
        (
            "plan --topology nutcracker-two-pools.yml --pool cache --keys keys --to cluster-nodes.txt",
            "moves 2,000 of",
        ),
        (
            "plan --topology nodes-with-notes.csv --keys keys --default-bytes 1TB",
            "of 3 nodes",
        ),
        ("plan --topology cluster-nodes.txt", "% of the hash space"),
        (
            "plan --topology cluster-nodes-failed-replica.txt --keys keys --disable 192.0.2.2:6379",
            "(33.9%) without a server",
        ),
        (
            "plan --topology haproxy-by-client.cfg --haproxy-version 2.6 --keys tcp.log --by requests",
            "with 100.0% of the requests",
        ),
        (
            "failures --topology ring.txt --replicas 3 --simple-strategy --key-type text --keys keys",
            "Replicas follow SimpleStrategy",
        ),
        (
            "failures --topology cluster-nodes.txt --keys keys",
            "stops the whole cluster",
        ),
        (
            "failures --topology cluster-nodes-failed-replica.txt --keys keys",
            "192.0.2.2:6379, leaves 33.9% of the keys without a copy",
        ),
        (
            "failures --topology ring-one-down.txt --replicas east=3 --key-type text --keys keys",
            "is already down. Losing the worst node",
        ),
        (
            "failures --topology ring.txt --replicas east=3 --key-type text --keys keys",
            "if any one rack fails.",
        ),
        (
            "failures --topology ring-two-datacenters.txt --replicas east=3,west=3 --key-type text --keys keys --datacenter east",
            "leaves 41.9% of the keys",
        ),
    ] {
        let summary = cli.json(&words(command))["summary"].to_string();
        assert!(summary.contains(expected), "{command}: {summary}");
    }
    let peak = |ring| {
        cli.json(&words(&format!(
            "plan --topology {ring} --replicas east=3 --key-type text --keys keys"
        )))["peakBefore"]
            .clone()
    };
    assert_eq!(peak("ring.txt"), peak("ring-two-datacenters.txt"));
    cli.fails(
        &words("failures --topology ring.txt --replicas 3 --key-type text --keys keys"),
        1,
        "as in east=3",
    );
}

#[test]
fn keys_are_read_as_the_system_reads_them() {
    let cli = cli();
    for (command, recording) in [
        (
            "--topology ring.txt --replicas east=3 --key-type uuid --keys uuids.replicas.csv",
            "uuids.replicas.csv",
        ),
        (
            "--topology nutcracker.yml --keys metadump.txt",
            "metadump.owners.csv",
        ),
    ] {
        let located = cli.json(&words(&format!("locate {command}")));
        let rows = located["keys"].as_array().unwrap().iter().map(|row| {
            let mut owners: Vec<String> = serde_json::from_value(row["owners"].clone()).unwrap();
            owners.sort();
            format!("{},{}", row["key"].as_str().unwrap(), owners.join(" "))
        });
        assert!(
            rows.eq(fs::read_to_string(cli.path(recording))
                .unwrap()
                .lines()
                .skip(1)),
            "{command}"
        );
    }
    let located = cli.json(&words(
        "locate --topology nginx-by-client.conf --keys envoy.log",
    ));
    assert_eq!(located["keys"][0]["key"], "203.0.113.47");
}
