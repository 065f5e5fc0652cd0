//! Replicas catch up without being read, and long before periodic anti-entropy is due.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::storage::disk::Disk;
use ringlab_core::store::{AdminCommand, AdminError, Outcome};

use super::cluster::{Cluster, put};

const SECOND: Duration = Duration::from_secs(1);
const KEYS: u64 = 500;

fn write_all(cluster: &mut Cluster, coordinator: u32) {
    for index in 0..KEYS {
        let outcome = cluster.request(coordinator, put(&format!("key-{index}"), "v"));
        assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
    }
}

fn copies(cluster: &Cluster, nodes: u32) -> u64 {
    (0..nodes).map(|id| cluster.node(id).load().keys).sum()
}

#[test]
fn restarted_node_catches_up_at_once() {
    let mut cluster = Cluster::new(3);
    cluster.isolated.insert(2);
    write_all(&mut cluster, 0);
    // The coordinator forgets that the node missed its writes.
    cluster.restart(0);
    cluster.run_for(5 * SECOND);
    cluster.isolated.clear();
    assert_eq!(cluster.node(2).load().keys, 0);
    cluster.restart(2);
    cluster.run_for(SECOND);
    assert_eq!(cluster.node(2).load().keys, KEYS);
}

#[test]
fn catches_up_after_a_partition_of_any_length() {
    for length in [Duration::ZERO, 2 * SECOND, 120 * SECOND] {
        let mut cluster = Cluster::new(6);
        cluster.isolated.insert(5);
        // A coordinator that is no replica avoids node 5 once it has timed out.
        for index in 0..KEYS {
            let request = put(&format!("key-{index}"), "v");
            while !matches!(cluster.request(0, request.clone()), Outcome::Stored(_)) {}
        }
        cluster.run_for(length);
        assert!(copies(&cluster, 6) < 3 * KEYS);
        cluster.isolated.clear();
        cluster.run_for(5 * SECOND);
        assert_eq!(copies(&cluster, 6), 3 * KEYS, "after {length:?}");
    }
}

#[test]
fn repair_completes_only_with_every_peer() {
    let mut cluster = Cluster::new(3);
    let at_start = cluster.node(0).repair_status();
    assert_eq!((at_start.peers, &at_start.remaining), (2, &Vec::new()));
    assert_eq!(at_start.completed_through, at_start.requested_at);

    cluster.isolated.insert(1);
    cluster.admin(0, AdminCommand::Repair).unwrap();
    cluster.run_for(60 * SECOND);
    let blocked = cluster.node(0).repair_status();
    assert_eq!(blocked.remaining, [NodeId(1)]);
    assert_eq!(blocked.completed_through, at_start.completed_through);
    assert!(blocked.requested_at > at_start.requested_at);

    cluster.isolated.clear();
    cluster.run_for(5 * SECOND);
    let done = cluster.node(0).repair_status();
    assert_eq!(done.remaining, []);
    assert!(done.completed_through >= blocked.requested_at);
}

#[test]
fn repair_needs_anti_entropy() {
    let mut cluster = Cluster::new(3);
    let off = AdminCommand::Configure([(Setting::AntiEntropy, 0)].into());
    cluster.admin(0, off).unwrap();
    let refused = cluster.admin(0, AdminCommand::Repair);
    assert_eq!(refused, Err(AdminError::RepairDisabled));
}

/// Flips a bit in one of node 0's tables, which no read or exchange has a reason to touch. Then
/// repairs that node, and returns as soon as it reports the end.
fn repair_corrupt_table(nodes: usize, offset: fn(usize) -> usize) -> Cluster {
    let mut cluster = Cluster::new(nodes);
    write_all(&mut cluster, 0);
    cluster.restart(0);
    cluster.run_for(10 * SECOND);
    cluster.edit_disk(0, |disk| {
        let names = disk.list().unwrap();
        let name = names.iter().find(|name| name.ends_with(".table")).unwrap();
        let mut bytes = disk.read_all(name).unwrap();
        let offset = offset(bytes.len());
        bytes[offset] ^= 1;
        disk.delete(name).unwrap();
        disk.create(name).unwrap();
        disk.append(name, &bytes).unwrap();
    });
    cluster.admin(0, AdminCommand::Repair).unwrap();
    cluster.run_until(|cluster| {
        let status = cluster.node(0).repair_status();
        (status.completed_through >= status.requested_at).then_some(())
    });
    assert_eq!(cluster.node(0).quarantined_files().unwrap().len(), 1);
    cluster
}

#[test]
fn repair_restores_a_corrupt_block_or_shows_that_it_cannot() {
    let cluster = repair_corrupt_table(3, |length| length / 2);
    assert!(cluster.node(0).is_storage_healthy());
    assert_eq!(cluster.node(0).load().keys, KEYS);
    assert_eq!(cluster.node(0).storage().engine().scrub(), Ok(Vec::new()));

    let alone = repair_corrupt_table(1, |length| length / 2);
    assert!(!alone.node(0).unrecoverable_ranges().is_empty());
}

#[test]
fn repair_rewrites_a_corrupt_footer_without_another_replica() {
    let mut cluster = repair_corrupt_table(1, |length| length - 1);
    cluster.restart(0);
    assert!(cluster.node(0).is_storage_healthy());
    assert_eq!(cluster.node(0).load().keys, KEYS);
}
