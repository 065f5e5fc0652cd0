//! The planning commands.

mod answers;
mod inputs;
mod open_questions;
mod questions;
mod real_services;
mod released_json;
mod reports;

use std::fs;

use ringlab_core::HashRing;

use crate::support::Server;

/// Returns a working directory with these files, and no running server.
fn workspace(files: &[(&str, &str)]) -> Server {
    let workspace = Server::new(&[]);
    for (name, text) in files {
        fs::write(workspace.path(name), text).unwrap();
    }
    workspace
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[test]
fn lists_each_moving_key_from_stdin_once() {
    let cli = workspace(&[("after", "a\nb\nc\n")]);
    let keys: Vec<_> = (0..500).map(|n| format!("user:{n}")).collect();
    let command = "plan --nodes a,b --to after --keys - --moves moved --json --default-bytes 1kB --bandwidth 8kbit/s";
    let output = cli.run(
        &words(command),
        (keys.join("\n") + "\n").repeat(2).as_bytes(),
    );
    let plan: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();

    let ring = HashRing::builder()
        .nodes(["a", "b", "c"])
        .virtual_nodes(160)
        .build()
        .unwrap();
    let moving: Vec<_> = keys
        .iter()
        .filter(|key| ring.primary(key) == Some("c"))
        .collect();
    assert_eq!(
        Vec::from_iter(fs::read_to_string(cli.path("moved")).unwrap().lines()),
        moving
    );
    assert_eq!(plan["moved"]["requests"], 2 * moving.len());
    assert_eq!(plan["seconds"], moving.len() as f64);
    assert_eq!(plan["keyFile"]["format"], "lines");
}

#[test]
fn a_result_without_some_rows_is_written_but_fails() {
    let cli = workspace(&[("keys", "key,hits\na,1\nb,many\nc,n/a\nd,2\n")]);
    let command = "plan --nodes x --add y --remove x --keys keys --moves moved";
    let message = "lacks 1 bad row of the key file, starting with line 3";
    cli.fails(&words(command), 1, message);
    assert_eq!(fs::read_to_string(cli.path("moved")).unwrap(), "a\nc\nd\n");
    cli.ok(&words(&format!("{command} --allow-bad-rows")));
    cli.fails(&words(command), 1, "--requests-column none");
    cli.ok(&words(&format!("{command} --requests-column none")));
    assert_eq!(
        fs::read_to_string(cli.path("moved")).unwrap(),
        "a\nb\nc\nd\n"
    );
    cli.fails(&words("locate --nodes x --keys keys"), 1, message);
}

#[test]
fn binary_keys_are_refused_or_listed_exactly() {
    let (cli, keys) = (workspace(&[]), b"user:1\nid:A\xe0\n");
    fs::write(cli.path("keys"), keys).unwrap();
    let command = "plan --nodes x --add y --remove x --keys keys --moves moved.jsonl";
    cli.fails(&words(command), 1, r#"line 2: "id:A\xe0" is not UTF-8"#);
    assert!(!cli.path("moved.jsonl").exists());
    cli.ok(&words(&format!("{command} --encoding utf-8")));
    let moved = fs::read_to_string(cli.path("moved.jsonl")).unwrap();
    assert!(moved.contains(r#""keyHex":"69643a41e0""#), "{moved}");
}

#[test]
#[ignore = "nightly: large input"]
fn a_long_listing_has_every_key_in_every_format() {
    let keys: Vec<_> = (100_000..112_000).map(|n| n.to_string()).collect();
    let cli = workspace(&[("keys", &keys.join("\n"))]);
    let ring = HashRing::builder()
        .nodes(["a", "b"])
        .virtual_nodes(160)
        .build()
        .unwrap();
    let rows: Vec<_> = keys
        .iter()
        .map(|key| [key, ring.primary(key).unwrap()])
        .collect();
    for (flag, [start, middle, end]) in [
        ("", ["  ", "  ", ""]),
        (" --csv", ["", ",", ""]),
        (" --markdown", ["| ", " | ", " |"]),
    ] {
        let lines = rows
            .iter()
            .map(|[key, owner]| format!("{start}{key}{middle}{owner}{end}\n"));
        let output = cli.ok(&words(&format!("locate --nodes a,b --keys keys{flag}")));
        assert!(output.contains(&lines.collect::<String>()), "{flag}");
    }
    let json = cli.json(&words("locate --nodes a,b --keys keys"));
    let listed = json["keys"].as_array().unwrap().iter();
    assert!(
        listed
            .map(|row| [&row["key"], &row["owners"][0]].map(|text| text.as_str().unwrap()))
            .eq(rows)
    );
    let abridged = cli.ok(&words("locate --nodes a,b --keys keys --rows 2"));
    assert!(abridged.contains("\n12,000 keys go to 2 of 2 nodes"));
    assert!(abridged.contains("(first 2 of 12,000)") && !abridged.contains("100002"));
}

#[test]
fn short_help_fits_one_screen() {
    let cli = workspace(&[]);
    for command in ["locate", "plan", "balance", "failures", "compare"] {
        let help = cli.ok(&[command, "-h"]);
        assert!(
            help.lines().count() <= 24 && help.contains("Example:"),
            "{help}"
        );
        let example = help.split("Example:").collect::<Vec<_>>();
        for flag in example[1]
            .split_whitespace()
            .filter(|word| word.starts_with("--"))
        {
            assert!(example[0].contains(&format!("{flag} ")), "{command} {flag}");
        }
        assert_eq!(help.contains("--to-partitions"), help.contains("--add"));
        assert!(cli.ok(&[command, "--help"]).contains("--key-column"));
    }
}

#[test]
fn errors_name_the_flag_and_spare_the_files() {
    let files = [
        ("keys", "a\nb\n"),
        ("wide", "user_id,order_id\na,7\n"),
        ("old", "kept"),
    ];
    let cli = workspace(&files);
    for (command, message) in [
        ("plan --keys keys", "--topology"),
        ("plan --nodes 3 --moves old", "--keys"),
        ("plan --nodes 3 --add a:1,b:1", "one at a time"),
        ("plan --nodes 3 --add --json", "expected a node"),
        ("plan --nodes 3 --virtual-nodes 9999", "--virtual-nodes: "),
        ("plan --nodes 3 --replicas 3,2", "one count"),
        ("plan --partitions 3 --remove 2", "cannot remove"),
        ("plan --nodes 3 --keys wide --moves old", "set --key-column"),
        (
            "plan --nodes 3 --keys keys --moves ./keys",
            "it is an input",
        ),
        ("plan --nodes 3 --keys keys --remove x", "node-1, node-2"),
        ("plan --nodes 1 --keys keys --remove node-1", "no node"),
        ("balance --nodes 3 --keys keys --by bytes", "set --by"),
        ("balance --nodes 3 --keys keys --budget 5", "set --budget"),
        ("failures --nodes 3 --keys keys -w 2", "set --write-quorum"),
    ] {
        cli.fails(&words(command), 1, message);
    }
    for (name, text) in files {
        assert_eq!(fs::read_to_string(cli.path(name)).unwrap(), text);
    }
    assert_eq!(
        cli.ok(&words("locate --nodes a =1 --csv")),
        "Key,Owner\n'=1,a\n"
    );
}
