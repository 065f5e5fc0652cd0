//! Data loss: what is reported must be what the disks hold.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::store::model::pair::Key;

use super::*;
use crate::engine::protocol::{Answer, Condition};
use crate::world::random::SimRng;

fn lab_of(nodes: usize, rate: u32, settings: &[(Setting, u64)]) -> Lab {
    let mut link = start(rate, settings);
    link.spec.nodes.truncate(nodes);
    open(link)
}

impl Lab {
    fn read(&mut self, key: &str) -> Vec<Vec<u8>> {
        match self
            .then(get(User::Ben, key), 1)
            .snapshot
            .trace
            .unwrap()
            .answer
        {
            Some(Answer::Values(values)) => values,
            other => panic!("{key}: {other:?}"),
        }
    }

    /// Reads every key from every disk. Returns the number of keys with a value, and of copies.
    fn count_on_disks(&self) -> (u64, u64) {
        let copies = |number| {
            let key = Key::new(format!("key-{number}").as_bytes()).unwrap();
            let nodes = self.engine().cluster().nodes_with_disks();
            let records = nodes.map(|node| node.cell(&key).unwrap());
            records
                .filter(|record| record.values().next().is_some())
                .count() as u64
        };
        let copies = (0..KEYS).map(copies);
        copies.fold((0, 0), |(keys, all), copies| {
            (keys + copies.min(1), all + copies)
        })
    }

    fn assert_reports_disks(&mut self) -> Frame {
        let (frame, (keys, copies)) = (self.wait(0), self.count_on_disks());
        let table = frame.snapshot.nodes.as_ref().unwrap();
        let primaries: u64 = table.rows.iter().map(|row| row.primary.keys).sum();
        assert_eq!([frame.health.keys, table.total.keys, primaries], [keys; 3]);
        assert_eq!(
            table.rows.iter().map(|row| row.held.keys).sum::<u64>(),
            copies
        );
        frame
    }
}

#[test]
fn wiping_every_disk_destroys_loaded_and_written_keys() {
    let mut lab = lab_of(3, 0, &[]);
    lab.then(put(User::Ada, "new", "value"), 1);
    let key = "key-1".into();
    lab.then(Command::Request(User::Ada, Request::Delete { key }), 1);
    for node in 1..=3 {
        assert_eq!(lab.wait(0).health.lost_keys, 0);
        lab.control(Fault::Wipe(NodeId(node)));
    }
    assert_eq!(lab.wait(0).health.lost_keys, u64::from(KEYS));

    // Neither a refill, a restart, a join nor a rebuild brings them back.
    lab.then(Fault::Heal, 30);
    lab.control(Fault::Crash(NodeId(1)));
    for command in [
        Command::Fault(Fault::Heal),
        add_node(),
        Command::VirtualNodes(4),
        Command::Undo,
    ] {
        lab.then(command, 10);
        let health = lab.assert_reports_disks().health;
        assert_eq!(
            (health.keys, health.lost_keys, health.down),
            (0, u64::from(KEYS), vec![])
        );
        for key in ["key-1", "key-2", "new"] {
            assert!(lab.read(key).is_empty(), "{key}");
        }
    }
    lab.then(put(User::Ada, "key-2", "again"), 1);
    assert_eq!(lab.read("key-2"), [b"again"]);
    lab.control(Action::AcceptLoss);
    let health = lab.assert_reports_disks().health;
    assert_eq!((health.keys, health.lost_keys), (1, 0));
}

#[test]
fn wiping_one_disk_at_a_time_loses_nothing() {
    let mut lab = lab_of(3, 20, &[]);
    for node in 1..=3 {
        lab.then(Fault::Wipe(NodeId(node)), 1);
        lab.then(Fault::Heal, 10);
    }
    let health = lab.assert_reports_disks().health;
    assert_eq!((health.keys, health.lost_keys), (u64::from(KEYS), 0));
}

#[test]
fn undoing_a_replacement_restores_crashed_disks_but_not_wiped_ones() {
    for (fault, is_restored) in [(Fault::Crash as fn(_) -> _, true), (Fault::Wipe, false)] {
        let mut lab = lab(0);
        lab.then(put(User::Ada, "key-7", "seven"), 1);
        let owners = lab.owners("key-7");
        owners.iter().for_each(|&node| lab.control(fault(node)));
        lab.then(Command::Replace(owners), 10);
        let health = lab.assert_reports_disks().health;
        assert!(health.lost_keys > 0 && health.keys + health.lost_keys == u64::from(KEYS));

        lab.control(Command::Undo);
        lab.then(Fault::Heal, 30);
        let lost = if is_restored { 0 } else { health.lost_keys };
        assert_eq!(lab.assert_reports_disks().health.lost_keys, lost);
        assert_eq!(lab.read("key-7") == [b"seven"], is_restored);
    }
}

#[test]
fn a_write_is_lost_with_its_only_copy() {
    let mut lab = lab_of(
        3,
        0,
        &[(Setting::Strictness, 0), (Setting::R, 1), (Setting::W, 1)],
    );
    lab.then(Fault::Partition(vec![NodeId(2), NodeId(3)]), 20);
    lab.then(put(User::Ada, "key-7", "seven"), 2);
    let health = lab.then(Fault::Wipe(NodeId(1)), 0).health;
    assert_eq!((health.lost_keys, health.lost_writes), (0, 1));
    lab.then(Fault::Heal, 30);
    assert_eq!(lab.read("key-7"), [b"7"]);
    assert!(lab.spec().writes.is_empty());
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn random_faults_leave_totals_that_match_the_disks() {
    let mut seeds_with_loss = 0;
    for seed in 0..12 {
        println!("seed {seed}");
        let (mut rng, mut lab) = (SimRng::new(seed), lab_of(4, 20, &[(Setting::N, 2)]));
        for _ in 0..10 {
            let nodes: Vec<_> = lab.engine().nodes().map(|node| node.id).collect();
            let node = nodes[rng.up_to(nodes.len() as u32 - 1) as usize];
            let command = match rng.up_to(9) {
                0..=3 => Command::Fault(Fault::Wipe(node)),
                4 => Command::Fault(Fault::Crash(node)),
                5 => Command::Fault(Fault::Heal),
                6 => Command::Replace(vec![node]),
                7 => add_node(),
                8 => Command::VirtualNodes(1 + rng.up_to(7)),
                _ => Command::Undo,
            };
            println!("{command:?}");
            let frame = lab.then(command, rng.up_to(2));
            assert_eq!(frame.health.keys + frame.health.lost_keys, u64::from(KEYS));
            for row in frame.snapshot.nodes.unwrap().rows {
                let is_empty = matches!(row.condition, Condition::Wiped | Condition::Blank);
                assert!(!is_empty || row.held.keys == 0, "{row:?}");
            }
        }
        lab.control(Workload::OFF);
        lab.then(Fault::Heal, 120);
        seeds_with_loss += u32::from(lab.assert_reports_disks().health.lost_keys > 0);
    }
    assert!(seeds_with_loss >= 3, "{seeds_with_loss}");
}

#[test]
fn a_rebuild_never_refills_a_wiped_disk() {
    let mut refusals = 0;
    for virtual_nodes in [1, 2, 4, 16, 64] {
        let mut lab = lab(0);
        (1..=3).for_each(|node| lab.control(Fault::Wipe(NodeId(node))));
        let frame = lab.then(Command::VirtualNodes(virtual_nodes), 0);
        match &frame.errors[..] {
            [LabError::RebuildOntoWipedDisk(_)] => refusals += 1,
            other => assert_eq!(other, [LabError::RebuildWithoutNode("node-1".into())]),
        }
        for row in &frame.snapshot.nodes.unwrap().rows[..3] {
            assert_eq!((row.condition, row.held.keys), (Condition::Wiped, 0));
        }
        lab.then(Fault::Heal, 30);
        assert_eq!(lab.then(Command::VirtualNodes(virtual_nodes), 0).errors, []);
    }
    assert!(refusals > 0);
}
