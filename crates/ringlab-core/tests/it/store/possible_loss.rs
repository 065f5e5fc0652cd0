//! Damage to several replicas at once: nothing is lost, or a node says where.

use std::time::Duration;

use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::storage::disk::{Disk, MemoryDisk};
use ringlab_core::store::{AdminCommand, AdminError, Outcome, Request};

use super::cluster::{Cluster, key, put};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    None,
    LostLog,
    Wiped,
    Restored,
}

/// Writes and deletes keys, the last of them while node 2 is away. Then restarts each node with its
/// damage, and returns the cluster with what each key should hold.
fn damaged_cluster(damage: [Damage; 3]) -> (Cluster, [(&'static str, &'static [&'static str]); 4]) {
    let mut cluster = Cluster::new(3);
    cluster.shorten_grace();
    cluster.write(0, put("purged", "v"));
    cluster.write(0, put("deleted", "v"));
    // A restart moves the log into a table.
    (0..3).for_each(|id| cluster.restart(id));
    cluster.run_for(SECOND);
    let snapshots = [0, 1, 2].map(|id| cluster.snapshot(id));
    cluster.write(0, Request::delete(key("purged")));
    cluster.write(0, put("early", "v"));
    cluster.run_for(10 * SECOND);
    cluster.isolated.insert(2);
    cluster.write(0, put("late", "v"));
    cluster.write(0, Request::delete(key("deleted")));
    cluster.run_for(SECOND);
    cluster.isolated.clear();
    let disks = [0, 1, 2].map(|id| match damage[id] {
        Damage::None => cluster.snapshot(id as u32),
        Damage::LostLog => without_log(cluster.snapshot(id as u32)),
        Damage::Wiped => MemoryDisk::default(),
        Damage::Restored => snapshots[id].clone(),
    });
    for (id, disk) in (0..).zip(&disks) {
        cluster.restore(id, disk);
    }
    cluster.run_for(20 * SECOND);
    let (none, one): (&[_], &[_]) = (&[], &["v"]);
    let expected = [
        ("purged", none),
        ("early", one),
        ("late", one),
        ("deleted", none),
    ];
    (cluster, expected)
}

fn without_log(mut disk: MemoryDisk) -> MemoryDisk {
    for name in disk.list().unwrap() {
        if name.ends_with(".wal") {
            disk.delete(&name).unwrap();
        }
    }
    disk
}

fn change_quorums(cluster: &mut Cluster, sizes: QuorumConfig) {
    let change = MembershipChange {
        sizes: Some(sizes),
        ..MembershipChange::default()
    };
    let command = AdminCommand::Change(change.into());
    cluster.admin(0, command).unwrap();
    cluster.run_for(5 * SECOND);
}

fn reporters(cluster: &Cluster) -> Vec<u32> {
    let reports = |id: &u32| cluster.node(*id).possible_loss().is_some();
    (0..3).filter(reports).collect()
}

#[test]
#[ignore = "slow"]
fn damage_to_two_replicas_is_reported_and_to_one_is_harmless() {
    let kinds = [
        Damage::None,
        Damage::LostLog,
        Damage::Wiped,
        Damage::Restored,
    ];
    let all = (0..64).map(|number| [1, 4, 16].map(|place| kinds[number / place % 4]));
    for damage in all.filter(|damage| damage.contains(&Damage::None)) {
        let (mut cluster, expected) = damaged_cluster(damage);
        assert!(
            (0..3).all(|id| cluster.node(id).is_storage_healthy()),
            "{damage:?}"
        );
        let damaged = damage.iter().filter(|&&kind| kind != Damage::None).count();
        assert_eq!(!reporters(&cluster).is_empty(), damaged == 2, "{damage:?}");
        for (name, values) in expected {
            let mut losses = (0..3).filter_map(|id| cluster.node(id).possible_loss());
            let is_reported = losses.any(|loss| loss.ranges.contains(key(name).token()));
            assert!(
                is_reported || cluster.values(0, name) == values,
                "{name} {damage:?}"
            );
        }
    }
}

#[test]
fn a_cluster_with_fewer_than_n_nodes_reports_the_loss_of_an_earlier_write() {
    let mut cluster = Cluster::new(3);
    cluster.configure(Setting::AntiEntropy, 0);
    cluster.isolated.insert(1);
    cluster.write(0, put("late", "v"));
    cluster.run_for(2 * SECOND);
    cluster.isolated.clear();
    cluster.run_for(2 * SECOND);
    // This change copies nothing, because each read then asks all three nodes.
    let mut sizes = Settings::DEFAULT.quorum_config();
    (sizes.replication.n, sizes.r, sizes.w) = (5, 3, 3);
    change_quorums(&mut cluster, sizes);
    for id in [0, 2] {
        cluster.restore(id, &MemoryDisk::default());
    }
    cluster.run_for(20 * SECOND);
    assert_eq!(cluster.values(1, "late"), [""; 0]);
    let loss = cluster.node(1).possible_loss().expect("it is reported");
    assert!(loss.ranges.contains(key("late").token()));
}

#[test]
fn two_nodes_that_have_always_stored_every_write_report_no_loss() {
    for has_lost_only_log in [false, true] {
        let mut cluster = Cluster::new(2);
        cluster.write(0, put("kept", "v"));
        cluster.run_for(SECOND);
        let disk = match has_lost_only_log {
            true => without_log(cluster.snapshot(1)),
            false => MemoryDisk::default(),
        };
        cluster.restore(1, &disk);
        cluster.run_for(20 * SECOND);
        assert_eq!(cluster.values(1, "kept"), ["v"]);
        assert!((0..2).all(|id| cluster.node(id).possible_loss().is_none()));
    }
}

#[test]
fn two_nodes_report_the_loss_of_a_write_from_before_w_was_raised() {
    let mut cluster = Cluster::new(2);
    cluster.configure(Setting::AntiEntropy, 0);
    let mut sizes = Settings::DEFAULT.quorum_config();
    (sizes.replication.n, sizes.w) = (2, 1);
    change_quorums(&mut cluster, sizes);
    cluster.isolated.insert(1);
    let outcome = cluster.request(0, put("late", "v"));
    assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
    cluster.run_for(2 * SECOND);
    cluster.isolated.clear();
    cluster.run_for(2 * SECOND);
    change_quorums(&mut cluster, Settings::DEFAULT.quorum_config());
    cluster.restore(0, &MemoryDisk::default());
    cluster.run_for(20 * SECOND);
    assert_eq!(cluster.values(1, "late"), [""; 0]);
    let loss = cluster.node(1).possible_loss().expect("it is reported");
    assert!(loss.ranges.contains(key("late").token()));
}

#[test]
fn the_report_survives_restarts_and_wipes_until_it_is_accepted() {
    let (mut cluster, _) = damaged_cluster([Damage::LostLog, Damage::LostLog, Damage::None]);
    assert_eq!(cluster.values(0, "late"), [""; 0]);
    let loss = cluster.node(0).possible_loss().cloned().unwrap();
    for id in 0..3 {
        cluster.restart(id);
        assert_eq!(cluster.node(id).possible_loss(), Some(&loss));
        cluster.restore(id, &MemoryDisk::default());
        cluster.run_for(10 * SECOND);
        assert_eq!(cluster.node(id).possible_loss(), Some(&loss));
    }

    // Node 2 misses the acceptance, and must not bring the warning back.
    cluster.isolated.insert(2);
    assert_eq!(cluster.admin(0, AdminCommand::AcceptDataLoss), Ok(()));
    (0..2).for_each(|id| cluster.restart(id));
    assert_eq!(reporters(&cluster), [2]);
    cluster.isolated.clear();
    cluster.run_for(5 * SECOND);
    assert_eq!(reporters(&cluster), [0; 0]);
    let again = cluster.admin(1, AdminCommand::AcceptDataLoss);
    assert_eq!(again, Err(AdminError::NoDataLoss));
}

#[test]
fn the_file_has_a_fixed_format_and_a_corrupt_one_covers_everything() {
    let read = |text: &str| {
        let mut cluster = Cluster::new(1);
        cluster.edit_disk(0, |disk| {
            disk.create("possible-loss").unwrap();
            disk.append("possible-loss", text.as_bytes()).unwrap();
        });
        cluster.restart(0);
        cluster.node(0).possible_loss().unwrap().clone()
    };
    let lines = "closed 2a\nopen 7f before 1800000000 ranges 10-ff\n";
    let text = format!("{lines}checksum {:x}\n", token(lines.as_bytes()).0);
    let (loss, after, to) = (read(&text), Token(0x10), Token(0xff));
    assert_eq!(loss.ranges, TokenRange { after, to }.into());
    assert_eq!(loss.before, Some(1_800_000_000 * SECOND));
    let truncated = (0..text.len()).map(|end| text[..end].to_owned());
    for corrupt in truncated.chain([text.replace("10-ff", "10-fe")]) {
        let loss = read(&corrupt);
        assert!(loss.ranges.complement().is_empty() && loss.before.is_none());
    }
}
