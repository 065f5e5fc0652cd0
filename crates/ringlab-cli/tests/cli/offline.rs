//! `export --data`, which reads the directories of stopped nodes.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::directories::snapshot;
use crate::support::{Contents, Server, files, siblings};

/// Runs an export, which must fail exactly if it is incomplete and does not salvage.
fn summary(server: &Server, args: &[&str]) -> Value {
    let output = server.run(&[args, &["--json"]].concat(), b"");
    let summary: Value = serde_json::from_slice(&output.stdout).unwrap();
    let is_accepted = summary["complete"] == true || args.contains(&"--salvage");
    assert_eq!(
        output.status.code(),
        Some(i32::from(!is_accepted)),
        "{output:?}"
    );
    summary
}

/// Returns the summary and the keys of an export.
fn export(server: &Server, args: &[&str]) -> (Value, Contents) {
    let summary = summary(server, &[&["export", "backup"], args].concat());
    let backup = fs::read_to_string(server.path("backup")).unwrap();
    fs::remove_file(server.path("backup")).unwrap();
    (summary, parse(&backup))
}

fn parse(backup: &str) -> Contents {
    let lines = backup.lines().map(|line| line.parse::<Value>().unwrap());
    lines
        .filter_map(|line| Some((line["key"].as_str()?.to_owned(), siblings(&line))))
        .collect()
}

fn records(backup: &str) -> Vec<&str> {
    let mut lines: Vec<_> = backup.lines().skip(1).collect();
    lines.sort_unstable();
    lines
}

fn with_extension(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let mut paths = files(directory);
    paths.retain(|path| path.extension() == Some(extension.as_ref()));
    paths
}

#[test]
fn it_matches_the_servers_export_and_changes_nothing() {
    let mut server = Server::start(&["--nodes=5", "--set=memtable-bytes=4096"]);
    server.fill(0..300, "old");
    server.fill(0..100, "new");
    server.ok(&["delete", "key-7"]);
    server.ok(&["put", "session", "x", "--ttl=3600"]);
    server.ok(&["node", "remove", "5"]);
    let online = server.ok(&["export"]);
    server.fails(&["export", "--data=ringlab-data"], 1, "is running");
    server.kill();

    let before = snapshot(&server.path("ringlab-data"));
    let offline = server.ok(&["export", "--data=ringlab-data"]);
    assert_eq!(records(&offline), records(&online));
    assert!(snapshot(&server.path("ringlab-data")) == before);
    let inside = ["export", "ringlab-data/cluster.json", "--data=ringlab-data"];
    server.fails(&inside, 1, "must not change");
    server.fails(&["export", "--data=missing"], 1, "missing");

    // With N=3 and W=2, any three of the four nodes have every write, and two do not.
    let nodes = [1, 2, 3].map(|id| format!("ringlab-data/node-{id}"));
    let [one, two, three] = nodes.each_ref().map(String::as_str);
    server.fails(&["export", "--data", one, two, "mistyped"], 1, "mistyped");
    server.ok(&["export", "--data", one, two, three, "whole.ndjson"]);
    server.shell("mv whole.ndjson whole");
    let whole = fs::read_to_string(server.path("whole")).unwrap();
    assert_eq!(records(&whole), records(&online));
    let summary = summary(&server, &["export", "whole", "--data", one, one]);
    assert_eq!(summary["too_few_copies"], json!([[0.0, 1.0]]));
    assert_ne!(summary["no_copy"], json!([]));
    assert_eq!(summary["complete"], false);
    assert_eq!(
        fs::read_to_string(server.path("whole.aside")).unwrap(),
        whole
    );
    let (summary, found) = export(&server, &["--data", one, two, three, "--prefix=key-29"]);
    assert_eq!((found.len(), &summary["complete"]), (11, &json!(true)));

    let mut other = Server::start(&["--nodes=1"]);
    assert!(other.run(&["import"], offline.as_bytes()).status.success());
    assert_eq!(other.contents(), parse(&online));
    other.stop();
    let foreign = other.path("ringlab-data");
    let both = ["export", "--data", one, foreign.to_str().unwrap()];
    server.fails(&both, 1, "different clusters");
}

#[test]
fn it_reads_every_released_format() {
    let mut workspace = Server::new(&[]);
    workspace.url = "unused.invalid".into();
    let read = |directories: &[PathBuf]| {
        let paths = directories.iter().map(|path| path.canonicalize().unwrap());
        let args: Vec<_> = paths
            .map(|path| format!("--data={}", path.display()))
            .collect();
        let args = Vec::from_iter(args.iter().map(String::as_str));
        let summary = workspace.json(&[&["export", "backup"], &args[..]].concat());
        assert_eq!(summary["complete"], true, "{directories:?}: {summary}");
        fs::read_to_string(workspace.path("backup")).unwrap()
    };
    for release in ringlab_testkit::RELEASES.map(|name| ringlab_testkit::fixture(name, "")) {
        // Siblings are in the order of their dots, which differ between the clusters.
        let sorted = |backup: &str| {
            let sort = |line: &&str| {
                let mut record: Value = line.parse().unwrap();
                record.as_object_mut().unwrap().remove("checksum");
                let siblings = record["siblings"].as_array_mut();
                siblings
                    .into_iter()
                    .for_each(|all| all.sort_by_key(Value::to_string));
                record.to_string()
            };
            // This value has expired since the backup was made.
            let lines = records(backup).into_iter();
            let kept: Vec<_> = lines
                .filter(|line| line.starts_with(r#"{"key""#) && !line.contains(r#""expired""#))
                .collect();
            Vec::from_iter(kept.iter().map(sort))
        };
        let expected = sorted(&fs::read_to_string(release.join("backup.ndjson")).unwrap());
        assert_eq!(sorted(&read(&[release.join("embedded/data")])), expected);
        let processes = [1, 2, 3].map(|id| release.join(format!("processes/{id}")));
        assert_eq!(sorted(&read(&processes)), expected);
    }
    let first_format = read(&["../dev/ringlab-compat/fixtures/1719b52".into()]);
    assert!(records(&first_format).len() > 1, "{first_format}");
}

#[test]
fn a_former_node_revives_no_key_unless_copies_are_lacking() {
    let mut server = Server::start(&[]);
    server.fill(1..20, "value");
    server.stop();
    server.shell("cp -a ringlab-data earlier");
    server.restart();
    server.ok(&["put", "key-0", "value", "-w3"]);
    server.stop();
    // The members then have no trace of the key, as after its tombstone is collected.
    server.shell("mkdir old && mv ringlab-data/node-3 old/");
    server.shell("rm -r ringlab-data && mv earlier ringlab-data");
    server.restart();
    server.ok(&["node", "replace", "3"]);
    server.stop();
    let (summary, found) = export(&server, &["--data", "ringlab-data", "old"]);
    assert_eq!((found.len(), &summary["complete"]), (19, &json!(true)));
    assert!(summary.to_string().contains("node 3 is no longer a member"));

    let (summary, found) = export(&server, &["--data", "ringlab-data/node-1", "old"]);
    assert_eq!((found.len(), &summary["complete"]), (20, &json!(false)));
}

#[test]
fn salvage_reads_every_block_and_log_record_that_verifies() {
    let mut server = Server::start(&["--nodes=1"]);
    let mut expected = server.fill(0..400, &"x".repeat(200));
    // Recovery moves the log into a table.
    server.restart();
    expected.extend(server.fill(400..420, "logged"));
    server.stop();
    let node = server.node_directory(1);
    let [table, log] = ["table", "wal"].map(|kind| with_extension(&node, kind).pop().unwrap());
    let intact = fs::read(&table).unwrap();
    let (data, salvage) = (
        ["--data=ringlab-data"],
        ["--data=ringlab-data", "--salvage"],
    );

    // One block holds about 19 keys.
    let mut damaged = intact.clone();
    damaged[10_000] ^= 1;
    fs::write(&table, &damaged).unwrap();
    let (summary, around_damage) = export(&server, &data);
    assert!((395..420).contains(&around_damage.len()), "{summary}");
    let [start, end] = [0, 1].map(|bound| summary["no_copy"][0][bound].as_f64().unwrap());
    assert!(end - start < 0.1, "{summary}");

    fs::remove_file(&table).unwrap();
    fs::rename(&log, log.with_extension("wal.2.aside")).unwrap();
    let without_footer = |bytes: &[u8]| bytes[..bytes.len() - 30].to_vec();
    for (name, bytes, keys) in [
        ("table.aside", intact.clone(), &expected),
        ("table.aside.2", without_footer(&intact), &expected),
        ("table.corrupt", damaged.clone(), &around_damage),
        ("table.2.corrupt", without_footer(&damaged), &around_damage),
    ] {
        fs::write(table.with_extension(name), bytes).unwrap();
        let (summary, found) = export(&server, &data);
        assert!(found.is_empty() && summary.to_string().contains("--salvage"));
        assert_eq!(&export(&server, &salvage).1, keys, "{name}");
        fs::remove_file(table.with_extension(name)).unwrap();
    }

    fs::write(&table, intact).unwrap();
    for name in ["manifest", "node", "identity"] {
        fs::write(node.join(name), "damaged").unwrap();
    }
    assert_eq!(export(&server, &salvage).1, expected);
}

#[test]
fn an_incomplete_export_keeps_another_backup_of_the_same_length() {
    let mut server = Server::start(&["--set=w=3"]);
    server.ok(&["put", "key", "one"]);
    server.ok(&["settings", "w=2"]);
    server.stop();
    let export = ["export", "backup", "--data=ringlab-data/node-1"];
    server.fails(&export, 1, "--salvage");
    server.fails(&export, 1, "--salvage");
    assert!(!server.path("backup.aside").exists());

    let backup = fs::read_to_string(server.path("backup")).unwrap();
    let other = backup.replace("\"key\":\"key\"", "\"key\":\"old\"");
    assert_ne!(other, backup);
    fs::write(server.path("backup"), &other).unwrap();
    server.fails(&export, 1, "--salvage");
    assert_eq!(
        fs::read_to_string(server.path("backup.aside")).unwrap(),
        other
    );
}
