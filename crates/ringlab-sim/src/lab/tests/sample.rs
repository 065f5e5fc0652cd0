//! Tests that the sampled keys stand for all keys, and follow what the disks hold.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::lab::sampling::SAMPLE_KEYS;

const MANY: u32 = 20_000;

fn watch(lab: &mut Lab) -> (KeySample, Frame) {
    let mut frame = lab.frame(&Watch {
        sample: true,
        ..Watch::default()
    });
    (frame.sample.take().unwrap(), frame)
}

fn large_lab() -> Lab {
    Lab::open(start(0, &[]), keyspace(MANY)).unwrap()
}

fn count(frame: &Frame, has: fn(&KeyState) -> bool) -> usize {
    frame.key_states.iter().filter(|&state| has(state)).count()
}

fn in_sample(keys: u64) -> f64 {
    keys as f64 * SAMPLE_KEYS as f64 / f64::from(MANY)
}

#[test]
fn sample_has_each_nodes_share_and_the_share_that_moves() {
    let mut lab = large_lab();
    let (mut previous, _) = watch(&mut lab);
    for command in [add_node(), Command::Remove(vec![NodeId(2)])] {
        lab.control(command);
        lab.control(Command::Settle);
        let (sample, frame) = watch(&mut lab);
        assert_eq!(sample.keys.len(), SAMPLE_KEYS);
        let mut gained = 0;
        for row in frame.snapshot.nodes.unwrap().rows {
            let held = sample.keys.iter().filter(|key| key.to == row.id).count();
            assert!((held as f64 - in_sample(row.primary.keys)).abs() < 2.0);
            let before = row.before.unwrap_or_default();
            gained += row.primary.keys.saturating_sub(before.keys);
        }
        let moved = sample.keys.iter().filter(|key| key.from != key.to).count();
        assert!((moved as f64 - in_sample(gained)).abs() <= 0.5);

        let was_sampled = |key: &&SampledKey| previous.keys.iter().any(|old| old.key == key.key);
        assert!(sample.keys.iter().filter(was_sampled).count() > SAMPLE_KEYS * 3 / 4);
        previous = sample;
    }
}

#[test]
fn keys_arrive_batch_by_batch_and_not_while_the_join_is_blocked() {
    let mut lab = large_lab();
    lab.control(Fault::Pause(NodeId(3)));
    lab.then(add_node(), 2);
    let (sample, frame) = watch(&mut lab);
    let moving = sample.keys.iter().filter(|key| key.from != key.to).count();
    let mut pending = vec![count(&frame, |state| state.is_pending)];
    assert_eq!(pending, [moving]);

    lab.control(Fault::Resume(NodeId(3)));
    while !lab.engine().is_settled() {
        lab.advance(Duration::from_millis(2));
        pending.push(count(&watch(&mut lab).1, |state| state.is_pending));
    }
    pending.dedup();
    assert!(
        pending.len() > 3 && pending.iter().rev().is_sorted(),
        "{pending:?}"
    );
    assert_eq!(pending.last(), Some(&0));
}

#[test]
fn few_keys_are_all_sampled_with_their_availability() {
    let mut lab = lab(0);
    lab.then(put(User::Ada, "new", "value"), 1);
    let key = "key-7".into();
    lab.then(Command::Request(User::Ada, Request::Delete { key }), 1);
    let owners = lab.owners("new");
    for &node in &owners {
        lab.control(Fault::Crash(node));
    }
    let (sample, frame) = watch(&mut lab);
    let find = |name: &str| {
        sample
            .keys
            .iter()
            .position(|key| key.key == name.as_bytes())
    };
    assert_eq!((sample.keys.len(), find("key-7")), (KEYS as usize, None));
    assert_eq!(
        count(&frame, |state| state.lacks_quorum) as u64,
        frame.health.below_read_quorum
    );
}

#[test]
fn lost_keys_stay_in_the_sample_until_the_loss_is_accepted() {
    let mut lab = large_lab();
    for node in lab.owners("key-7") {
        lab.control(Fault::Wipe(node));
    }
    let (sample, frame) = watch(&mut lab);
    assert_eq!(sample.keys.len() + sample.lost.len(), SAMPLE_KEYS);
    assert!(frame.health.lost_keys > 100);
    assert!((sample.lost.len() as f64 - in_sample(frame.health.lost_keys)).abs() <= 1.0);
    lab.control(Action::AcceptLoss);
    assert_eq!(watch(&mut lab).0.lost, []);
}
