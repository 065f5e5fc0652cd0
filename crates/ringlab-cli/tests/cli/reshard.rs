//! The script from `plan --commands`, run against real Valkey or Redis processes.

use std::fs;
use std::process::Output;

use ringlab_plan::placement::redis_slot;
use ringlab_testkit::{Node, PASSWORD, free_port, program};

use crate::support::{Server, wait_until};

/// Starts a node that is a cluster of its own, and so does not know its address.
fn node(options: &[&str]) -> Node {
    let bus = free_port().to_string();
    Node::start(
        &[
            &["--cluster-enabled", "yes", "--cluster-port", &bus],
            options,
        ]
        .concat(),
    )
}

fn cluster_of_one(options: &[&str]) -> Node {
    let node = node(options);
    node.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
    wait_until("the cluster is up", || {
        node.query::<String>(("CLUSTER", "INFO"))
            .contains("state:ok")
    });
    node
}

/// Plans to give `new` a few slots of the cluster that `source` names.
fn plan(source: &[&str], new: &str) -> Server {
    let cli = Server::new(&[]);
    let new = format!("{new} weight=0.002");
    cli.ok(&[&["plan", "--add", &new, "--commands=reshard.sh"], source].concat());
    cli
}

fn run(cli: &Server) -> Output {
    let mut command = cli.command("sh");
    command
        .env("CLI", program("cli"))
        .env("REDISCLI_AUTH", PASSWORD);
    command.arg("reshard.sh").output().unwrap()
}

/// Returns the first slot that the script moves.
fn first_slot(cli: &Server) -> u16 {
    let script = fs::read_to_string(cli.path("reshard.sh")).unwrap();
    let line = script.lines().find(|line| line.starts_with("move_slots "));
    line.unwrap().split(' ').nth(3).unwrap().parse().unwrap()
}

#[test]
#[ignore = "needs other servers"]
fn moves_the_keys_of_every_database() {
    // Only Valkey 9 and later have several databases in a cluster.
    let version = Node::start(&[]).info("valkey_version");
    let has_databases = version
        .split('.')
        .next()
        .unwrap()
        .parse()
        .is_ok_and(|major: u32| major >= 9);
    let (options, databases) = match has_databases {
        true => (&["--cluster-databases", "3"][..], &["0", "2"][..]),
        false => (&[][..], &["0"][..]),
    };
    let (old, mut new) = (cluster_of_one(options), node(&[]));
    let cli = plan(&["--from", &old.url()], &new.address());
    let slot = first_slot(&cli);
    let mut keys = (0..).map(|n: u32| n.to_string());
    let key = keys.find(|key| redis_slot(key.as_bytes()) == slot).unwrap();
    let call = |node: &Node, database: &str, words: &[&str]| {
        let mut command = cli.command(program("cli"));
        command
            .env("REDISCLI_AUTH", PASSWORD)
            .args(["-p", &node.port.to_string(), "-n", database]);
        String::from_utf8(command.args(words).output().unwrap().stdout).unwrap()
    };
    for database in databases {
        assert_eq!(call(&old, database, &["SET", &key, database]), "OK\n");
    }
    if has_databases {
        assert_refused(&cli, &old, "raise cluster-databases");
        let address = new.address();
        new = node(options);
        let script = fs::read_to_string(cli.path("reshard.sh")).unwrap();
        fs::write(
            cli.path("reshard.sh"),
            script.replace(&address, &new.address()),
        )
        .unwrap();
    }
    let output = run(&cli);
    assert!(output.status.success(), "{output:?}");
    for database in databases {
        assert_eq!(call(&new, database, &["GET", &key]).trim(), *database);
    }
}

#[track_caller]
fn assert_refused(cli: &Server, old: &Node, reason: &str) {
    let describe = || old.query::<String>(("CLUSTER", "NODES"));
    let (before, output) = (describe(), run(cli));
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && stderr.contains(reason),
        "{output:?}"
    );
    assert_eq!(describe(), before);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn changes_nothing_if_the_cluster_does_not_match_the_plan() {
    let (old, new) = (cluster_of_one(&[]), node(&[]));
    // This topology has no host for the node.
    let topology = tempfile::NamedTempFile::new().unwrap();
    fs::write(&topology, old.query::<String>(("CLUSTER", "NODES"))).unwrap();
    let cli = plan(
        &["--topology", topology.path().to_str().unwrap()],
        &new.address(),
    );

    new.run(("CLUSTER", "ADDSLOTS", 5));
    assert_refused(&cli, &old, "has keys or slots");
    new.run(("CLUSTER", "DELSLOTS", 5));
    old.run(("CLUSTER", "DELSLOTS", first_slot(&cli)));
    assert_refused(&cli, &old, "has changed owner");
    drop(new);
    assert_refused(&cli, &old, "not a cluster node that answers");
}

#[test]
#[ignore = "nightly: needs other servers"]
fn writes_addresses_in_the_form_that_the_client_takes() {
    let topology = tempfile::NamedTempFile::new().unwrap();
    fs::write(
        &topology,
        "07c3 ::1:7001@17001 myself,master - 0 0 1 connected 0-16383\n",
    )
    .unwrap();
    for (given, written) in [
        ("[::1]:7002", "::1:7002"),
        ("::1:7002", "::1:7002"),
        ("[::1]", "::1:6379"),
        ("127.0.0.1", "127.0.0.1:6379"),
        ("localhost:7002", "localhost:7002"),
    ] {
        let cli = plan(&["--topology", topology.path().to_str().unwrap()], given);
        let script = fs::read_to_string(cli.path("reshard.sh")).unwrap();
        assert!(
            script.contains(&format!("introduce '::1:7001' '{written}'")),
            "{given}"
        );
    }
}
