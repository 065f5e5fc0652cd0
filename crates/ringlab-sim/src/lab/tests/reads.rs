//! Stale and missing reads.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Runs a hot key under strict quorums through packet loss, a crash, a partition and a join.
fn troubled_run(r: u64, w: u64) -> Frame {
    let settings = [(Setting::Strictness, 0), (Setting::R, r), (Setting::W, w)];
    let mut lab = open(start(0, &settings));
    let owners = lab.owners("key-499");
    lab.control(Workload::new(100, 50, Skew::HotKey(50)));
    lab.then(Action::PacketLoss(10), 2);
    lab.then(put(User::Ada, "key-499", "mine"), 1);
    lab.then(Fault::Crash(owners[0]), 2);
    lab.then(Fault::Heal, 1);
    lab.then(Fault::Partition(vec![owners[1]]), 2);
    lab.control(Fault::Heal);
    lab.then(add_node(), 2)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn overlapping_strict_quorums_never_read_stale() {
    for (r, w) in [(2, 2), (1, 3), (3, 1)] {
        let frame = troubled_run(r, w);
        assert!(frame.total(|sample| sample.reads) > 200);
        assert_eq!(frame.wrong_read, None, "R={r} W={w}");
    }
}

#[test]
fn quorums_of_one_read_stale_and_say_why() {
    let frame = troubled_run(1, 1);
    assert!(frame.total(|sample| sample.stale_reads) > 0);
    assert_eq!(frame.total(|sample| sample.missing_reads), 0);
    let read = frame.wrong_read.unwrap();
    assert_eq!(read.cause, WrongReadCause::NoOverlap { n: 3, r: 1, w: 1 });
    let write = read.missed.unwrap();
    assert!(write.at <= read.began);
    assert!(
        read.answered_by
            .iter()
            .all(|node| !write.stored_by.contains(node))
    );
    let reply = read
        .sequence
        .messages
        .iter()
        .find(|message| message.to == Party::Client);
    assert_eq!(reply.unwrap().label, "old version");
}

#[test]
fn lost_keys_are_missing_until_the_loss_is_accepted() {
    let mut lab = strict_lab(50);
    lab.wait(2);
    (1..=8).for_each(|node| lab.control(Fault::Wipe(NodeId(node))));
    let frame = lab.then(Fault::Heal, 30);
    assert_eq!(frame.last_sample().missing_reads, 50);
    assert_eq!(frame.wrong_read.unwrap().cause, WrongReadCause::Lost);
    let health = lab.then(Action::AcceptLoss, 6).health;
    assert_eq!((health.recent_reads, health.recent_wrong_reads), (250, 0));
}

#[test]
fn old_writes_are_forgotten_only_once_every_replica_has_them() {
    let settings = [(Setting::Strictness, 0), (Setting::AntiEntropy, 0)];
    let mut lab = open(start(10, &settings));
    lab.wait(20);
    lab.then(Workload::OFF, 45);
    assert_eq!(lab.timeline.run.checked_keys(), 0);

    lab.control(Fault::Crash(NodeId(3)));
    lab.then(Workload::new(10, 100, Skew::Uniform), 20);
    lab.control(Workload::OFF);
    lab.then(Fault::Heal, 70);
    assert!(lab.timeline.run.checked_keys() > 20);
}
