//! Tests that records which fail a checksum or cannot be decoded are resynced from other replicas.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::keyspace::KeyspaceBuilder;
use crate::ring::hash::Token;
use crate::store::model::version::Siblings;
use crate::store::protocol::AntiEntropyMessage;
use crate::store::storage::disk::MemoryDisk;

/// Handles `input` and the syncs that follow, and returns all effects.
fn handle_and_sync(node: &mut Node, input: Input) -> Vec<Effect> {
    let mut effects = handle(node, input);
    for _ in 0..3 {
        effects.extend(handle(node, Input::Sync));
    }
    effects
}

fn record() -> Siblings {
    Siblings::preloaded(Value::new(b"1").unwrap())
}

/// Returns one of two replicas of the test key.
fn holder() -> Node {
    let mut node = node(0, 2);
    handle(&mut node, Input::Start);
    store(&mut node);
    node
}

fn store(node: &mut Node) {
    let stage = node.layout().unwrap().stage();
    let (key, siblings) = (key(1), record());
    handle_and_sync(
        node,
        from(
            1,
            Message::Repair {
                stage,
                key,
                siblings,
            },
        ),
    );
    assert_eq!(node.cell(&key_one()), Some(record()));
}

fn key_one() -> Key {
    key(1)
}

fn read(node: &mut Node) -> Option<Siblings> {
    let read = Message::Read {
        request: RequestId::default(),
        stage: node.layout().unwrap().stage(),
        key: key_one(),
        intended: None,
    };
    let effects = handle_and_sync(node, from(1, read));
    sends(&effects)
        .into_iter()
        .find_map(|(_, message)| match message {
            Message::ReadReply { siblings, .. } => Some(siblings.clone()),
            _ => None,
        })
}

/// Answers the node's fetch request and asserts that it serves the key again.
fn assert_resyncs(node: &mut Node) {
    let requested = handle_and_sync(node, Input::Timer(Timer(TimerId::Resync)));
    let requested = sends(&requested)
        .into_iter()
        .find_map(|(_, message)| match message {
            Message::AntiEntropy(AntiEntropyMessage::Fetch { number, tokens }) => {
                assert!(tokens.contains(key_one().token()));
                Some(*number)
            }
            _ => None,
        });
    let fetched = AntiEntropyMessage::Fetched {
        number: requested.expect("the node fetches from its peer"),
        records: [(key_one(), record())].into(),
        until: None,
    };
    let effects = handle_and_sync(node, from(1, Message::AntiEntropy(fetched)));
    let is_complete = |effect: &Effect| matches!(effect, Effect::Observe(Event::Resynced));
    assert!(effects.iter().any(is_complete), "{effects:?}");
    assert_eq!(read(node), Some(record()));
    store(node);
}

#[test]
fn resyncs_malformed_record() {
    let mut node = holder();
    let plant = |node: &mut Node| {
        let engine = node.replica.storage_mut().engine_mut();
        engine.inject_malformed(&key_one());
    };
    plant(&mut node);
    let generation = node.replica.generation();
    assert_eq!(read(&mut node), None, "must not be read as a value");
    assert_eq!(read(&mut node), None, "must not be read as absent");
    assert_eq!(
        node.replica.generation(),
        generation + 1,
        "the corruption is counted once"
    );
    assert_resyncs(&mut node);
    // Repeat with corruption that is first found on restart.
    plant(&mut node);
    let disk = node.replica.storage_mut().engine_mut().disk_mut().clone();
    let mut node = testing::recovered(NodeId(0), SETTINGS, NodeResources::new(disk));
    handle(&mut node, Input::Start);
    assert_eq!(read(&mut node), None);
    assert_resyncs(&mut node);
}

/// A corrupt block may be dropped from a table only after its range is marked for resync.
#[test]
fn marks_every_corrupt_block_for_resync() {
    const KEYS: u64 = 40;
    let large = Siblings::preloaded(Value::new(&[7; 3_000]).unwrap());
    let keys: Vec<Key> = (0..KEYS).map(key).collect();
    let disk_of = |node: &mut Node| node.replica.storage_mut().engine_mut().disk_mut().clone();
    let open = |disk| testing::recovered(NodeId(0), SETTINGS, NodeResources::new(disk));
    let corrupt = |disk: &mut MemoryDisk| {
        let names = disk.list().unwrap();
        let table = names.iter().find(|name| name.ends_with(".table")).unwrap();
        let table = disk.file_mut(table).unwrap();
        let bytes = table.len();
        for part in [4, 2] {
            table[bytes / part] ^= 1;
        }
    };
    let is_marked = |node: &Node| {
        let lost = |key: &&Key| node.replica.storage().try_get(key) != Ok(large.clone());
        let lost: Vec<&Key> = keys.iter().filter(lost).collect();
        assert!(lost.len() >= 2, "{lost:?}");
        lost.iter()
            .all(|key| !node.replica.damage().is_intact_at(key.token()))
    };

    let mut node = node(0, 2);
    node.preload(None, keys.iter().map(|key| (key, &large)))
        .unwrap();
    handle_and_sync(&mut node, Input::Sync);
    let intact = disk_of(&mut open(disk_of(&mut node)));
    let mut corrupted = intact.clone();
    corrupt(&mut corrupted);
    assert!(is_marked(&open(corrupted)), "detected on open");

    let mut node = open(intact);
    corrupt(node.replica.storage_mut().engine_mut().disk_mut());
    for key in &keys {
        let read = Message::Read {
            request: RequestId::default(),
            stage: node.layout().unwrap().stage(),
            key: key.clone(),
            intended: None,
        };
        handle_and_sync(&mut node, from(1, read));
        if node.replica.damage().needs_resync() {
            break;
        }
    }
    assert!(
        is_marked(&node),
        "reading one corrupt block must reveal the other"
    );
}

/// The old owners still have the copied data while the change is in progress.
#[test]
fn resyncs_from_old_owners_during_change() {
    let mut node = node(1, 5);
    let request = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node.layout().unwrap().placement().clone();
    let change = Change::plan(2, NodeId(0), before, &request).unwrap();
    let gained = change.gains[&NodeId(1)].clone();
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(change)));
    handle_and_sync(&mut node, from(0, announce));
    let (mut effects, mut rng) = (Vec::new(), || 0);
    let out = &mut Outbox::new(NodeId(1), Instant::ZERO, &mut rng, &mut effects);
    node.replica.mark_transfer_lost(&gained, out);
    let effects = handle(&mut node, Input::Timer(Timer(TimerId::Resync)));
    let requested = sends(&effects).into_iter().any(|(_, message)| {
        matches!(message, Message::AntiEntropy(AntiEntropyMessage::Fetch { tokens, .. }) if !tokens.is_empty())
    });
    assert!(requested, "{effects:?}");
    assert_eq!(node.replica.damage().ranges(), &gained);
}

/// A wiped disk corrupts a record before the node has rejoined.
#[test]
fn wiped_node_restores_preloaded_rows_despite_corruption() {
    let mut machine = NodeResources::new(MemoryDisk::default());
    let mut dataset = KeyspaceBuilder::new(1);
    dataset.push(b"a", 1, None).unwrap();
    machine.keyspace = Some(Arc::new(dataset.finish()));
    let mut wiped = testing::recovered(NodeId(1), SETTINGS, machine);
    let engine = wiped.replica.storage_mut().engine_mut();
    engine.inject_malformed(&key_of(1, 5, true));
    let request = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node(0, 5).layout().unwrap().placement().clone();
    let owned = held_ranges(&before.ring, before.sizes.replication)[&NodeId(1)].clone();
    let change = Change::plan(2, NodeId(0), before, &request).unwrap();
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(change)));
    let effects = handle_and_sync(&mut wiped, from(0, announce));
    assert!(wiped.storage().held().is_empty());
    answer_fetches(&mut wiped, effects, usize::MAX);
    assert_eq!(wiped.storage().held(), &owned);
}

/// Answers up to `answers` fetch requests with empty pages, and returns the peers contacted.
fn answer_fetches(node: &mut Node, mut effects: Vec<Effect>, answers: usize) -> Vec<u32> {
    let mut requested = Vec::new();
    while node.replica.damage().needs_resync() && requested.len() < answers {
        let request = sends(&effects)
            .into_iter()
            .find_map(|(to, message)| match message {
                Message::AntiEntropy(AntiEntropyMessage::Fetch { number, .. }) => {
                    Some((to.0, *number))
                }
                _ => None,
            });
        effects = match request {
            Some((to, number)) => {
                requested.push(to);
                let (records, until) = (Vec::new().into(), None);
                let fetched = AntiEntropyMessage::Fetched {
                    number,
                    records,
                    until,
                };
                handle_and_sync(node, from(to, Message::AntiEntropy(fetched)))
            }
            None => handle_and_sync(node, Input::Timer(Timer(TimerId::Resync))),
        };
    }
    requested
}

fn lose_ranges(node: &mut Node, lost: &RangeSet) -> Vec<Effect> {
    let (mut effects, mut rng) = (Vec::new(), || 0);
    let out = &mut Outbox::new(node.id, Instant::ZERO, &mut rng, &mut effects);
    node.replica.mark_transfer_lost(lost, out);
    handle_and_sync(node, Input::Timer(Timer(TimerId::Resync)))
}

/// The new corruption may have destroyed data that was already fetched.
#[test]
fn new_corruption_restarts_resync() {
    let mut node = node(1, 3);
    let lost = RangeSet::from(TokenRange::whole(Token(0)));
    let effects = lose_ranges(&mut node, &lost);
    let first = answer_fetches(&mut node, effects, 1);
    let effects = lose_ranges(&mut node, &lost);
    let again = answer_fetches(&mut node, effects, usize::MAX);
    assert!(again.len() == 2 && again.contains(&first[0]), "{again:?}");
}

/// One unreachable source must not block fetching from the others.
#[test]
fn resync_rotates_past_silent_source() {
    let mut node = node(1, 3);
    let lost = RangeSet::from(TokenRange::whole(Token(0)));
    let requested = |effects: Vec<Effect>| {
        let mut sends = sends(&effects).into_iter();
        sends.find_map(|(to, message)| match message {
            Message::AntiEntropy(AntiEntropyMessage::Fetch { number, .. }) => Some((*to, *number)),
            _ => None,
        })
    };
    let first = requested(lose_ranges(&mut node, &lost));
    let mut time_out = || {
        requested(handle_and_sync(
            &mut node,
            Input::Timer(Timer(TimerId::Resync)),
        ))
    };
    let second = time_out();
    assert_ne!(first.unwrap().0, second.unwrap().0);
    assert_eq!(
        time_out(),
        first,
        "retries reuse the number, so late replies count"
    );
}

/// The node had acknowledged its batches, so the sources will not send them again.
#[test]
fn resyncs_gained_ranges_after_losing_change() {
    let mut node = node(1, 5);
    let request = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node.layout().unwrap().placement().clone();
    let change = Arc::new(Change::plan(2, NodeId(0), before, &request).unwrap());
    let (version, step) = (2, Step::Committed);
    let take = MembershipMessage::Advance(Stage { version, step });
    handle_and_sync(&mut node, from(0, Message::Membership(take)));
    let announce = MembershipMessage::Announce(change.clone());
    handle_and_sync(&mut node, from(0, Message::Membership(announce)));
    assert_eq!(node.replica.damage().ranges(), &change.copied_to(NodeId(1)));
}
