//! Details of nodes, keys and requests.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;

use super::*;
use crate::engine::protocol::Health;

fn copies(lab: &mut Lab, key: &str) -> Vec<ReplicaVersions> {
    lab.frame(&Watch {
        key: Some(key.into()),
        ..Watch::default()
    })
    .key
    .unwrap()
    .replicas
}

#[test]
fn a_hint_is_visible_until_it_is_handed_off() {
    let mut lab = lab(0);
    let target = lab.owners("cart")[2];
    lab.then(Fault::Crash(target), 30);
    assert_eq!(
        lab.then(put(User::Ada, "cart", "tea"), 1)
            .last_sample()
            .hints,
        1
    );
    let [_, _, missing, hint] = copies(&mut lab, "cart").try_into().unwrap();
    assert!(missing.is_stale && hint.is_hint && !hint.is_stale);

    let holder = lab.details(hint.node);
    assert_eq!(
        holder.hints,
        [HintBacklog {
            target,
            count: 1,
            keys: vec![b"cart".to_vec()]
        }]
    );
    assert_eq!(
        holder.log[0].text,
        format!("Hint for node-{}: cart", target.0)
    );
    assert!(holder.peers.contains(&(target, Health::Down)));
    assert_eq!(lab.details(target).hints_waiting, 1);

    assert_eq!(lab.then(Fault::Heal, 30).health.hints, 0);
    assert!(copies(&mut lab, "cart").iter().all(|copy| !copy.is_stale));
}

#[test]
fn merkle_trees_differ_until_anti_entropy_repairs_them() {
    let mut lab = strict_lab(0);
    let owners = lab.owners("cart");
    lab.control(Fault::Crash(owners[2]));
    lab.then(put(User::Ada, "cart", "tea"), 2);
    lab.then(Fault::Heal, 1);
    let differing = |details: &NodeDetails| {
        details
            .merkle
            .iter()
            .map(|tree| tree.differing.len())
            .sum::<usize>()
    };
    assert_eq!(differing(&lab.details(owners[2])), 2);

    let frame = lab.then(Command::Set(vec![(Setting::AntiEntropy, 1)]), 60);
    assert_eq!(frame.total(|sample| sample.bytes_repaired), 7);
    let repaired = lab.details(owners[2]);
    assert_eq!(differing(&repaired), 0);
    assert_eq!(
        repaired
            .exchanges
            .iter()
            .map(|exchange| exchange.received)
            .sum::<u64>(),
        1
    );
}

#[test]
fn tables_match_the_files_on_disk_until_a_wipe() {
    let (mut lab, node) = (lab(100), NodeId(1));
    lab.wait(15);
    lab.then(Workload::OFF, 1);
    let storage = lab.details(node).storage;
    let disk = lab.engine().cluster().disk(node).unwrap().borrow().clone();
    assert_eq!(
        storage.tables.len(),
        disk.files()
            .filter(|(name, _)| name.ends_with(".table"))
            .count()
    );
    assert!(storage.tables[0].records > 0 && !storage.log_segments.is_empty());
    lab.control(Fault::Wipe(node));
    assert_eq!(lab.details(node).storage, StorageDetails::default());
}

#[test]
fn a_sequence_shows_lost_messages_and_read_repair() {
    let mut lab = strict_lab(50);
    let stale = lab.owners("cart")[2];
    let sent_to_stale = |frame: Frame| -> Vec<String> {
        let messages = frame.sequence.unwrap().messages.into_iter();
        let label = |message: SequenceMessage| match message.delivery {
            Delivery::Arrived(_) => message.label,
            other => format!("{}: {other:?}", message.label),
        };
        messages
            .filter(|message| message.to == Party::Node(stale))
            .map(label)
            .collect()
    };
    lab.control(Fault::Crash(stale));
    assert_eq!(
        sent_to_stale(lab.then(put(User::Ada, "cart", "tea"), 1)),
        ["no connection: Lost", "replicate: Lost"]
    );
    lab.then(Fault::Heal, 5);
    assert_eq!(
        sent_to_stale(lab.then(get(User::Ben, "cart"), 1)),
        ["read", "read repair"]
    );
}

#[test]
fn siblings_have_distinct_dots_and_survive_background_writes() {
    let mut lab = lab(0);
    lab.then(get(User::Ben, "key-499"), 1);
    lab.then(put(User::Ada, "key-499", "tea"), 1);
    lab.then(put(User::Ben, "key-499", "coffee"), 1);
    lab.then(Workload::new(10, 100, Skew::HotKey(100)), 1);
    let sequence = lab.then(get(User::Ada, "key-499"), 1).sequence.unwrap();
    assert_eq!(sequence.messages.last().unwrap().label, "2 siblings");
    let [one, other] = sequence.versions.try_into().unwrap();
    assert_ne!(one.dot, other.dot);
    assert_eq!(
        [one.context, other.context],
        [[VectorEntry {
            node: None,
            counter: 1
        }]; 2]
    );
}

#[test]
fn a_window_follows_writes_and_deletes() {
    let mut lab = lab(0);
    let keys_at = |lab: &mut Lab, key: &str| {
        let to = token(key.as_bytes());
        let window = Some(TokenRange {
            after: Token(to.0 - 1),
            to,
        });
        let window = lab
            .frame(&Watch {
                window,
                ..Watch::default()
            })
            .window
            .unwrap();
        (window.total_keys, window.keys.len())
    };
    assert_eq!(
        [keys_at(&mut lab, "key-1"), keys_at(&mut lab, "cart")],
        [(1, 1), (0, 0)]
    );
    lab.then(put(User::Ada, "cart", "tea"), 1);
    lab.then(
        Command::Request(
            User::Ada,
            Request::Delete {
                key: "key-1".into(),
            },
        ),
        1,
    );
    assert_eq!(
        [keys_at(&mut lab, "cart"), keys_at(&mut lab, "key-1")],
        [(1, 1), (0, 0)]
    );
}

#[test]
fn frames_survive_postcard() {
    let mut lab = lab(10);
    lab.control(Fault::Crash(NodeId(1)));
    let frame = lab.then(add_node(), 2);
    let decoded: Frame = postcard::from_bytes(&postcard::to_vec(&frame).unwrap()).unwrap();
    assert_eq!(format!("{decoded:?}"), format!("{frame:?}"));
}
