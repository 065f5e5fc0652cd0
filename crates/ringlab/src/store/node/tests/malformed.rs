//! Cells that cannot be read, because their bytes are not what was written, or are and make no cell: they
//! are fetched from other replicas.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::keyspace::KeyspaceBuilder;
use crate::ring::hash::Token;
use crate::store::model::version::Siblings;
use crate::store::protocol::message::Comparison;
use crate::store::storage::disk::MemoryDisk;

/// Gives a node this, and then its disk a turn, as often as it wants one.
fn all_of(node: &mut Node, input: Input) -> Vec<Effect> {
    let mut effects = handle(node, input);
    for _ in 0..3 {
        effects.extend(handle(node, Input::Sync));
    }
    effects
}

fn cell() -> Siblings {
    Siblings::loaded(Value::new(b"1").unwrap())
}

/// One of two nodes that hold the same key.
fn holder() -> Node {
    let mut node = node(0, 2);
    handle(&mut node, Input::Start);
    store(&mut node);
    node
}

fn store(node: &mut Node) {
    let stage = node.layout().unwrap().stage();
    let (key, siblings) = (key(1), cell());
    all_of(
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
    assert_eq!(node.cell(&key_one()), Some(cell()));
}

fn key_one() -> Key {
    key(1)
}

fn read(node: &mut Node) -> Option<Siblings> {
    let read = Message::Read {
        request: RequestId::default(),
        stage: node.layout().unwrap().stage(),
        key: key_one(),
        place: None,
    };
    let effects = all_of(node, from(1, read));
    sends(&effects)
        .into_iter()
        .find_map(|(_, message)| match message {
            Message::ReadReply { siblings, .. } => Some(siblings.clone()),
            _ => None,
        })
}

/// The other node tells what it has, when it is asked.
fn is_mended(node: &mut Node) {
    let asked = all_of(node, Input::Timer(TimerId::Refetch));
    let asked = sends(&asked)
        .into_iter()
        .find_map(|(_, message)| match message {
            Message::AntiEntropy(Comparison::Fetch { number, tokens }) => {
                assert!(tokens.contains(key_one().token()));
                Some(*number)
            }
            _ => None,
        });
    let fetched = Comparison::Fetched {
        number: asked.expect("the other node is asked"),
        cells: [(key_one(), cell())].into(),
        until: None,
    };
    let effects = all_of(node, from(1, Message::AntiEntropy(fetched)));
    let whole = |effect: &Effect| matches!(effect, Effect::Observe(Event::Whole));
    assert!(effects.iter().any(whole), "{effects:?}");
    assert_eq!(read(node), Some(cell()));
    store(node);
}

#[test]
fn a_malformed_cell_is_fetched_from_another_replica() {
    let mut node = holder();
    let plant = |node: &mut Node| {
        let engine = node.replica.storage_mut().engine_mut();
        engine.plant_malformed(&key_one());
    };
    plant(&mut node);
    let life = node.replica.life();
    assert_eq!(read(&mut node), None, "it is no value");
    assert_eq!(read(&mut node), None, "nor is it nothing");
    assert_eq!(node.replica.life(), life + 1, "it is lost once");
    is_mended(&mut node);
    // And when it is found only at the next opening.
    plant(&mut node);
    let disk = node.replica.storage_mut().engine_mut().disk_mut().clone();
    let mut node = Node::open(NodeId(0), SETTINGS, Machine::new(disk)).unwrap();
    handle(&mut node, Input::Start);
    assert_eq!(read(&mut node), None);
    is_mended(&mut node);
}

/// A table goes on without its damaged blocks, each only once it is known what is lost with it.
#[test]
fn nothing_goes_with_a_damaged_table_that_is_not_known_to_be_lost() {
    const KEYS: u64 = 40;
    let large = Siblings::loaded(Value::new(&[7; 3_000]).unwrap());
    let keys: Vec<Key> = (0..KEYS).map(key).collect();
    let disk_of = |node: &mut Node| node.replica.storage_mut().engine_mut().disk_mut().clone();
    let open = |disk| Node::open(NodeId(0), SETTINGS, Machine::new(disk)).unwrap();
    let damage = |disk: &mut MemoryDisk| {
        let names = disk.list().unwrap();
        let table = names.iter().find(|name| name.ends_with(".table")).unwrap();
        let table = disk.file_mut(table).unwrap();
        let bytes = table.len();
        for part in [4, 2] {
            table[bytes / part] ^= 1;
        }
    };
    let is_known = |node: &Node| {
        let lost = |key: &&Key| node.replica.storage().try_get(key) != Ok(large.clone());
        let lost: Vec<&Key> = keys.iter().filter(lost).collect();
        assert!(lost.len() >= 2, "{lost:?}");
        lost.iter()
            .all(|key| node.replica.damaged().contains(key.token()))
    };

    let mut node = node(0, 2);
    node.stock(None, keys.iter().map(|key| (key, &large)))
        .unwrap();
    all_of(&mut node, Input::Sync);
    let whole = disk_of(&mut open(disk_of(&mut node)));
    let mut damaged = whole.clone();
    damage(&mut damaged);
    assert!(is_known(&open(damaged)), "found at its opening");

    let mut node = open(whole);
    damage(node.replica.storage_mut().engine_mut().disk_mut());
    for key in &keys {
        let read = Message::Read {
            request: RequestId::default(),
            stage: node.layout().unwrap().stage(),
            key: key.clone(),
            place: None,
        };
        all_of(&mut node, from(1, read));
        if !node.replica.damaged().is_empty() {
            break;
        }
    }
    assert!(
        is_known(&node),
        "one was read, and the other one found with it"
    );
}

/// The old owners have what was copied and is damaged: they are asked while the change goes on.
#[test]
fn what_is_damaged_in_the_middle_of_a_change_is_fetched_from_old_owners() {
    let mut node = node(1, 5);
    let wanted = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node.layout().unwrap().placement().clone();
    let change = Change::plan(2, NodeId(0), before, &wanted).unwrap();
    let gained = change.gains[&NodeId(1)].clone();
    let announce = Message::Membership(Membership::Announce(Arc::new(change)));
    all_of(&mut node, from(0, announce));
    let (mut effects, mut zeros) = (Vec::new(), || 0);
    let out = &mut Outbox::new(NodeId(1), Instant::ZERO, &mut zeros, &mut effects);
    node.replica.has_forgotten_copies(&gained, out);
    let effects = handle(&mut node, Input::Timer(TimerId::Refetch));
    let asked = sends(&effects).into_iter().any(|(_, message)| {
        matches!(message, Message::AntiEntropy(Comparison::Fetch { tokens, .. }) if !tokens.is_empty())
    });
    assert!(asked, "{effects:?}");
    assert_eq!(node.replica.damaged(), &gained);
}

/// A disk that was wiped, and damages at once what its node takes before it is taken in again.
#[test]
fn a_wiped_node_holds_its_rows_though_it_finds_damage_at_first() {
    let mut machine = Machine::new(MemoryDisk::default());
    let mut population = KeyspaceBuilder::new(1);
    population.push(b"a", 1, None).unwrap();
    machine.keyspace = Some(Arc::new(population.finish()));
    let mut wiped = Node::open(NodeId(1), SETTINGS, machine).unwrap();
    let engine = wiped.replica.storage_mut().engine_mut();
    engine.plant_malformed(&key_of(1, 5, true));
    let wanted = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node(0, 5).layout().unwrap().placement().clone();
    let owned = held_ranges(&before.ring, before.sizes.replication)[&NodeId(1)].clone();
    let change = Change::plan(2, NodeId(0), before, &wanted).unwrap();
    let announce = Message::Membership(Membership::Announce(Arc::new(change)));
    let effects = all_of(&mut wiped, from(0, announce));
    assert!(wiped.storage().held().is_empty());
    fetches(&mut wiped, effects, usize::MAX);
    assert_eq!(wiped.storage().held(), &owned);
}

/// Others answer a node that fetches what it has lost, so many times at most; who was asked.
fn fetches(node: &mut Node, mut effects: Vec<Effect>, answers: usize) -> Vec<u32> {
    let mut asked = Vec::new();
    while !node.replica.damaged().is_empty() && asked.len() < answers {
        let question = sends(&effects)
            .into_iter()
            .find_map(|(to, message)| match message {
                Message::AntiEntropy(Comparison::Fetch { number, .. }) => Some((to.0, *number)),
                _ => None,
            });
        effects = match question {
            Some((to, number)) => {
                asked.push(to);
                let (cells, until) = (Vec::new().into(), None);
                let fetched = Comparison::Fetched {
                    number,
                    cells,
                    until,
                };
                all_of(node, from(to, Message::AntiEntropy(fetched)))
            }
            None => all_of(node, Input::Timer(TimerId::Refetch)),
        };
    }
    asked
}

fn loses(node: &mut Node, lost: &RangeSet) -> Vec<Effect> {
    let (mut effects, mut zeros) = (Vec::new(), || 0);
    let out = &mut Outbox::new(node.id, Instant::ZERO, &mut zeros, &mut effects);
    node.replica.has_forgotten_copies(lost, out);
    all_of(node, Input::Timer(TimerId::Refetch))
}

/// What the first one told may be gone with it.
#[test]
fn what_is_damaged_again_while_it_is_fetched_is_asked_of_everyone_again() {
    let mut node = node(1, 3);
    let lost = RangeSet::from(TokenRange::whole(Token(0)));
    let effects = loses(&mut node, &lost);
    let first = fetches(&mut node, effects, 1);
    let effects = loses(&mut node, &lost);
    let again = fetches(&mut node, effects, usize::MAX);
    assert!(again.len() == 2 && again.contains(&first[0]), "{again:?}");
}

/// Who is down for long keeps nobody from fetching what others have.
#[test]
fn who_does_not_answer_is_asked_again_after_the_others() {
    let mut node = node(1, 3);
    let lost = RangeSet::from(TokenRange::whole(Token(0)));
    let asked = |effects: Vec<Effect>| {
        let mut sends = sends(&effects).into_iter();
        sends.find_map(|(to, message)| match message {
            Message::AntiEntropy(Comparison::Fetch { number, .. }) => Some((*to, *number)),
            _ => None,
        })
    };
    let first = asked(loses(&mut node, &lost));
    let mut late = || asked(all_of(&mut node, Input::Timer(TimerId::Refetch)));
    let second = late();
    assert_ne!(first.unwrap().0, second.unwrap().0);
    assert_eq!(late(), first, "the same question: its answer may come late");
}

/// It had what it gained, and said so: others have gone on since, and send it nothing any more.
#[test]
fn who_has_forgotten_a_change_that_others_know_fetches_what_it_gained() {
    let mut node = node(1, 5);
    let wanted = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let before = node.layout().unwrap().placement().clone();
    let change = Arc::new(Change::plan(2, NodeId(0), before, &wanted).unwrap());
    let (version, step) = (2, Step::Committed);
    let take = Membership::Take(Stage { version, step });
    all_of(&mut node, from(0, Message::Membership(take)));
    let announce = Membership::Announce(change.clone());
    all_of(&mut node, from(0, Message::Membership(announce)));
    assert_eq!(node.replica.damaged(), &change.copied_to(NodeId(1)));
}
