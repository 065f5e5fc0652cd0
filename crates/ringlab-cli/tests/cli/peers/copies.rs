//! Copies of a node's directory that are started at another address.

use std::fs;

use super::processes::Processes;
use super::{PEER_LISTEN, await_keys_per_node};
use crate::support::Server;

#[test]
#[ignore = "slow"]
fn a_copy_at_another_address_dials_only_what_it_is_given() {
    let mut cluster = Processes::start(3);
    let contents = cluster[1].fill(0..20, "value");
    await_keys_per_node(&cluster[1], 20);
    let mut drills = [2, 3].map(|id| {
        cluster.stop(id);
        let drill = Server::new(&[PEER_LISTEN, &cluster.secret_flag()]);
        let original = cluster[id].path("ringlab-data");
        drill.shell(&format!("cp -a {} .", original.display()));
        drill
    });
    // The second start has the new address on record.
    for _ in 0..2 {
        drills[0].spawn();
        drills[0].read_url();
        drills[0].fails(&["delete", "key-0"], 1, "is down");
        assert!(
            drills[0]
                .ok(&["status"])
                .contains("list a member in --join")
        );
    }

    // Two copies find each other, and neither tells the other of node 1.
    let address = super::logged_address(&drills[0], "peers");
    drills[1].args.push(format!("--join={address}"));
    drills[1].restart();
    drills[1].ok(&["delete", "key-0"]);
    drills.iter_mut().for_each(Server::stop);
    (2..=3).for_each(|id| cluster.restart(id, &[]));
    cluster.settle();
    assert_eq!(cluster[1].contents(), contents);

    // Given one member, a copy takes its original's place and reaches them all.
    cluster.stop(3);
    let copy = format!("cp -a {} .", cluster[3].path("ringlab-data").display());
    fs::remove_dir_all(drills[1].path("ringlab-data")).unwrap();
    drills[1].shell(&copy);
    *drills[1].args.last_mut().unwrap() = format!("--join={}", cluster.address(1));
    drills[1].restart();
    await_keys_per_node(&drills[1], 20);
}
