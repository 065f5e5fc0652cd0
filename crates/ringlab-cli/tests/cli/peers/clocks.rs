//! A process whose wall clock is hours away from the store's. Requires faketime.

use ringlab_testkit::{Node, tool};

use super::processes::Processes;
use crate::support::{CARGO_BINARY, Server, wait_until};

/// faketime works through the dynamic linker, and the published binary is static.
const DYNAMIC_BINARY: &str = CARGO_BINARY;

/// Shifts the wall clock of a server from its next start.
fn shift_clock(server: &mut Server, offset: &str) {
    server.program = DYNAMIC_BINARY.into();
    let faketime = tool("faketime");
    let library = server.shell(&format!(
        "{} -m -f +0 printenv LD_PRELOAD",
        faketime.display()
    ));
    let variables = [
        ("LD_PRELOAD", library.trim()),
        ("FAKETIME", offset),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ];
    server.environment = variables
        .map(|(name, value)| (name.into(), value.into()))
        .into();
}

fn assert_import_keeps_live_keys(right: &Server, wrong: &Server) {
    right.ok(&["put", "cart", "tea", "--ttl=3600"]);
    let backup = right.ok(&["export"]);
    assert!(wrong.run(&["import"], backup.as_bytes()).status.success());
    assert_eq!(right.contents()["cart"], ["tea"]);
}

#[test]
#[ignore = "slow"]
fn an_import_through_a_fast_process_keeps_live_keys_even_without_a_majority() {
    let mut cluster = Processes::start(2);
    cluster.stop(2);
    shift_clock(cluster.take_down(2), "+2h");
    cluster.program = DYNAMIC_BINARY.into();
    cluster.restart(2, &[]);
    cluster.settle();
    wait_until("the status warns", || {
        cluster[2].ok(&["status"]).contains("clock")
    });
    assert_import_keeps_live_keys(&cluster[1], &cluster[2]);
}

#[test]
#[ignore = "slow"]
fn a_gateway_goes_by_the_clock_of_valkey() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let right = Server::start(&["--backend", &node.url()]);
        for offset in ["+2h", "-2h"] {
            let mut wrong = Server::new(&["--backend", &node.url()]);
            shift_clock(&mut wrong, offset);
            wrong.restart();
            assert_import_keeps_live_keys(&right, &wrong);
            wrong.shell("ringlab export backup && ringlab import backup");
            let left: i64 = node.query(("TTL", "cart"));
            assert!((3000..4200).contains(&left), "{offset}: {left}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn salvage_on_a_fast_machine_keeps_live_keys() {
    let mut server = Server::start(&["--nodes=1"]);
    server.ok(&["put", "cart", "tea", "--ttl=3600"]);
    server.stop();
    let export = format!("faketime -m -f +2h '{DYNAMIC_BINARY}' export --data ringlab-data");
    assert!(!server.shell(&export).contains("cart"));
    assert!(
        server
            .shell(&format!("{export} --salvage"))
            .contains("cart")
    );
}
