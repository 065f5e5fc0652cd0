//! The planning commands.

mod answers;
mod real_services;
mod released_json;

use std::fs;

use ringlab::HashRing;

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
fn errors_name_the_flag_and_spare_the_files() {
    let files = [
        ("keys", "a\nb\n"),
        ("wide", "user_id,order_id\na,b\n"),
        ("old", "kept"),
    ];
    let cli = workspace(&files);
    for (command, message) in [
        ("plan --keys keys", "--topology"),
        ("plan --nodes 3 --moves old", "--keys"),
        ("plan --nodes 3 --add a:1,b:1", "one at a time"),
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
