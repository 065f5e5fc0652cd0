//! Plans checked against a real twemproxy and a real Valkey Cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use ringlab_plan::placement::redis_slot;
use ringlab_testkit::{Cluster, Node, PASSWORD, free_port, program};

use super::{words, workspace};
use crate::support::{Server, wait_until};

struct Proxy(Child);

impl Drop for Proxy {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).ok();
    }
}

/// Writes a configuration, stores `keys` through twemproxy, and asks each server what it got.
fn owners_in_twemproxy(
    cli: &Server,
    file: &str,
    servers: &[Node],
    keys: &[String],
) -> BTreeMap<String, String> {
    let listen = format!("127.0.0.1:{}", free_port());
    let lines: String = servers
        .iter()
        .map(|node| format!("    - {}:1\n", node.address()))
        .collect();
    let config = format!(
        "pool:\n  listen: {listen}\n  redis: true\n  hash: murmur\n  hash_tag: \"{{}}\"\n  servers:\n{lines}"
    );
    fs::write(cli.path(file), config).unwrap();
    let mut command = Command::new("nutcracker");
    command
        .args(["-a", "127.0.0.1", "-s", &free_port().to_string(), "-c"])
        .arg(cli.path(file))
        // Only root can write to Debian's default places for these files.
        .args(["-o", "/dev/null", "-p"])
        .arg(cli.path("nutcracker.pid"));
    let _proxy = Proxy(
        command
            .stderr(Stdio::null())
            .spawn()
            .expect("run `cargo xtask setup`"),
    );
    wait_until("twemproxy listens", || TcpStream::connect(&listen).is_ok());
    let mut stream = TcpStream::connect(&listen).unwrap();
    for key in keys {
        write!(stream, "*2\r\n$4\r\nINCR\r\n${}\r\n{key}\r\n", key.len()).unwrap();
    }
    assert!(
        BufReader::new(stream)
            .lines()
            .take(keys.len())
            .all(|reply| reply.unwrap() == ":1")
    );
    let mut owners = BTreeMap::new();
    for node in servers {
        owners.extend(
            node.query::<Vec<String>>(("KEYS", "*"))
                .into_iter()
                .map(|key| (key, node.address())),
        );
        node.run("FLUSHALL");
    }
    owners
}

#[test]
#[ignore = "needs other servers"]
fn twemproxy_moves_exactly_the_planned_keys() {
    let keys: Vec<_> = (0..2_000)
        .map(|n| format!("{{user:{}}}:{n}", n / 2))
        .collect();
    let cli = workspace(&[("keys", &keys.join("\n"))]);
    let servers = [(); 4].map(|()| Node::start(&[]));
    for node in &servers {
        node.run(("ACL", "SETUSER", "default", "nopass"));
    }
    let before = owners_in_twemproxy(&cli, "before.yml", &servers[..3], &keys);
    let after = owners_in_twemproxy(&cli, "after.yml", &servers[1..], &keys);
    let moved = keys.iter().filter(|&key| before[key] != after[key]);
    let moved: BTreeSet<_> = moved
        .map(|key| format!("{key},{},{}", before[key], after[key]))
        .collect();
    assert!(moved.len() > 500);

    let edits = format!(
        "--remove {} --add {}",
        servers[0].address(),
        servers[3].address()
    );
    for change in [&edits, "--to after.yml"] {
        cli.ok(&words(&format!(
            "plan --topology before.yml --keys keys --moves out.csv {change}"
        )));
        let planned = fs::read_to_string(cli.path("out.csv")).unwrap();
        assert_eq!(moved, planned.lines().skip(1).map(String::from).collect());
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn the_commands_give_each_valkey_node_the_predicted_keys() {
    let (cli, mut cluster) = (workspace(&[]), Cluster::start());
    // Keys in the first slots of each primary keep the plan short. They are awkward for a shell.
    for n in 0..150_000 {
        let key = [format!("{n} \"$x'\n").as_bytes(), b"\xff\\"].concat();
        let slot = redis_slot(&key);
        if let Some(node) = [0, 5461, 10_923]
            .iter()
            .position(|&first| (first..first + 30).contains(&slot))
        {
            cluster.nodes[node].run(("RPUSH", key, n));
        }
    }
    for node in &cluster.nodes {
        node.run(words(
            "ACL SETUSER reader on >secret ~* +info +cluster|nodes +scan +memory|usage",
        ));
    }
    let new = Node::start(&[
        "--cluster-enabled",
        "yes",
        "--cluster-port",
        &free_port().to_string(),
    ]);
    let command = format!(
        "plan --from redis://reader:secret@{} --add {} --commands reshard.sh",
        cluster.nodes[3].address(),
        new.address()
    );
    cluster.nodes.push(new);
    let plan = cli.json(&words(&command));
    assert!(plan["peakAfter"].as_f64().unwrap() < 1.1, "{plan}");

    // A file adds requests to the live keys, and adds no keys.
    fs::write(cli.path("top"), "key,hits\nabsent,9\n").unwrap();
    let from = command.split(" --add").next().unwrap();
    let merged = cli.json(&words(&format!("{from} --keys top")));
    assert_eq!(
        merged["input"]["total"]["keys"],
        plan["input"]["total"]["keys"]
    );
    assert_eq!(merged["input"]["total"]["requests"], 0);

    // The second run finds nothing left to do.
    for _ in 0..2 {
        let output = cli
            .command("sh")
            .arg("reshard.sh")
            .env("CLI", program("cli"))
            .env("REDISCLI_AUTH", PASSWORD)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        for node in [0, 1, 2, 6].map(|index| &cluster.nodes[index]) {
            let predicted = plan["nodes"]
                .as_array()
                .unwrap()
                .iter()
                .find(|row| row["name"] == node.address());
            assert_eq!(
                predicted.unwrap()["after"]["keys"],
                node.query::<u64>("DBSIZE")
            );
        }
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn no_error_shows_the_password() {
    let (cli, node) = (workspace(&[]), Node::start(&[]));
    for start in [
        "redis://:hunter2",
        "redis://localhost:1#hunter2",
        "http://a:hunter2",
        "hunter2",
    ] {
        for command in ["serve --log trace --backend", "plan --from"] {
            let output = cli.run(
                &words(&format!("{command} {start}@{}", node.address())),
                b"",
            );
            assert_eq!(output.status.code(), Some(1), "{output:?}");
            assert!(!format!("{output:?}").contains("hunter2"), "{output:?}");
        }
    }
}
