//! Engine tests driven through commands and snapshots, and their shared helpers.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::model::ContextError;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::{KeyspaceBuilder, Load};
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeSpec, Ring, RingError, Weight};
use ringlab_core::store::model::pair::Key;

use super::picture::Bins;
use super::*;
use crate::engine::protocol::{
    Answer, Inspection, KeyLoad, KeySource, NewNode, NodeState, NodeTable, Owners, Phase, Request,
    Setting, SpecError, StepKind, Subject, UndoAction, User, WAITING_MAX,
};

mod bad_input;
mod faults;
mod membership;
mod model;
mod requests;
mod settings;
mod takeover;
mod undo;

const KEYS: u32 = 2_000;
/// The answer to a write without siblings.
const STORED: Answer = Answer::Stored { beside: 0 };

/// Builds keys `key-0`, `key-1` and so on, where key k has k requests.
fn keyspace(keys: u32) -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(keys.into());
    for number in 0..keys {
        builder
            .push(format!("key-{number}").as_bytes(), number.into(), None)
            .unwrap();
    }
    Arc::new(builder.finish())
}

fn own_keys(keys: u32) -> KeySource {
    KeySource::Own {
        label: "numbered".into(),
        keys: keys.into(),
    }
}

fn engine() -> Engine {
    engine_with(
        ClusterSpec {
            keys: own_keys(KEYS),
            ..ClusterSpec::fresh(7)
        },
        KEYS,
    )
}

fn engine_with(spec: ClusterSpec, keys: u32) -> Engine {
    Engine::new(spec, keyspace(keys)).unwrap()
}

/// Takes a snapshot with all sections.
fn full_snapshot(engine: &mut Engine) -> Snapshot {
    engine.snapshot(Revisions::default())
}

fn table(engine: &mut Engine) -> NodeTable {
    full_snapshot(engine).nodes.unwrap()
}

fn put(key: &str, value: &str) -> Command {
    Command::Request(
        User::Ada,
        Request::Put {
            key: key.into(),
            value: value.into(),
        },
    )
}

fn get(key: &str) -> Command {
    Command::Request(User::Ada, Request::Get { key: key.into() })
}

fn delete(key: &str) -> Command {
    Command::Request(User::Ada, Request::Delete { key: key.into() })
}

fn set(setting: Setting, value: u64) -> Command {
    Command::Set(vec![(setting, value)])
}

fn add(count: usize) -> Command {
    Command::Add(vec![NewNode::default(); count])
}

/// Runs each command to completion and asserts that none is rejected.
fn run(engine: &mut Engine, commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        engine.handle(command);
        engine.handle(Command::Settle);
        assert_eq!(full_snapshot(engine).refusals, []);
    }
}

fn answer_to(engine: &mut Engine, command: Command) -> Answer {
    run(engine, [command]);
    full_snapshot(engine).trace.unwrap().answer.unwrap()
}

fn values(values: &[&str]) -> Answer {
    Answer::Values(
        values
            .iter()
            .map(|value| value.as_bytes().to_vec())
            .collect(),
    )
}

/// Counts by brute force the keys that each node should hold in a settled cluster.
fn expected_counts(engine: &Engine) -> SortedMap<NodeId, u64> {
    let replication = engine.spec.settings.replication();
    let mut expected_counts = SortedMap::new();
    let keyspace = engine.contents.keyspace();
    let loaded = (0..keyspace.len()).map(|row| keyspace.key(row).to_vec());
    let written = engine.contents.writes();
    let deleted = |key: &Vec<u8>| {
        written
            .iter()
            .any(|write| *write.0 == **key && write.1.is_none())
    };
    let new = written.iter().map(|(key, _)| key.to_vec());
    let new = new.filter(|key| keyspace.find(key).is_none());
    for key in loaded.chain(new).filter(|key| !deleted(key)) {
        for &node in &*engine
            .rings
            .current()
            .preference_list(token(&key), replication)
        {
            *expected_counts.entry(node).or_default() += 1;
        }
    }
    expected_counts
}

/// Asserts that each node holds as many keys as it owns.
fn assert_holds_owned_keys(engine: &mut Engine) {
    assert!(engine.is_settled());
    let expected_counts = expected_counts(engine);
    for row in table(engine).rows {
        let expected = expected_counts.get(&row.id).copied().unwrap_or_default();
        assert_eq!(row.held.keys, expected, "{} holds what it owns", row.name);
    }
}

#[test]
fn snapshot_omits_unchanged_sections() {
    let mut engine = engine();
    let first = PollRequest {
        number: 1,
        ..PollRequest::default()
    };
    let first = engine.poll(first, || true);
    assert_eq!(first.number, 1);
    let nodes = first.nodes.unwrap();
    assert_eq!(
        nodes.rows.len(),
        8,
        "the coordinator is not among the nodes"
    );
    assert_eq!(nodes.total.keys, u64::from(KEYS));
    assert_eq!(
        nodes.rows.iter().map(|row| row.primary.keys).sum::<u64>(),
        u64::from(KEYS)
    );
    assert_eq!(
        nodes.rows.iter().map(|row| row.held.keys).sum::<u64>(),
        3 * u64::from(KEYS)
    );
    let ring = first.ring.unwrap();
    assert_eq!(
        ring.density
            .iter()
            .map(|keys| u64::from(*keys))
            .sum::<u64>(),
        u64::from(KEYS)
    );
    assert!(matches!(ring.owners, Owners::Arcs(arcs) if arcs.len() == 8 * 256));

    let second = PollRequest {
        number: 2,
        seen: first.revisions,
        ..PollRequest::default()
    };
    let second = engine.poll(second, || true);
    assert_eq!(second.revisions, first.revisions);
    assert!(second.nodes.is_none() && second.ring.is_none() && second.situation.is_none());
}

/// Runs a mix of membership, settings and client commands.
fn busy_run(seed: u64) -> Snapshot {
    let spec = ClusterSpec {
        keys: own_keys(KEYS),
        ..ClusterSpec::fresh(seed)
    };
    let mut engine = Engine::new(spec, keyspace(KEYS)).unwrap();
    let millisecond = Duration::from_millis(1);
    let commands = [
        add(1),
        put("key-1", "one"),
        get("key-1"),
        Command::Remove(vec![NodeId(2)]),
        delete("key-2"),
        Command::Reweight(NodeId(3), Weight::from_thousandths(2_500).unwrap()),
        Command::Settle,
        Command::Set(vec![(Setting::Spread, 1), (Setting::W, 3)]),
        Command::Set(vec![(Setting::GossipInterval, 2_000)]),
        Command::Settle,
        Command::Rezone(NodeId(1), "d".parse().unwrap()),
        put("new", "value"),
        Command::Settle,
        Command::Undo,
        add(3),
        Command::Settle,
    ];
    for (number, command) in (1..).zip(commands) {
        let poll = PollRequest {
            number,
            commands: vec![command],
            advance: millisecond,
            ..PollRequest::default()
        };
        assert_eq!(engine.poll(poll, || true).refusals, []);
    }
    full_snapshot(&mut engine)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn history_is_deterministic() {
    let (once, again, other) = (busy_run(1), busy_run(1), busy_run(2));
    assert_eq!((once.events, once.history), (again.events, again.history));
    assert_ne!(once.history, other.history);
    // The digest is the same on every platform and changes only with the protocol.
    assert_eq!((once.events, once.history), GOLDEN_HISTORY);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn interrupted_polls_produce_same_history() {
    let poll = |advance| PollRequest {
        commands: Vec::new(),
        advance,
        ..PollRequest::default()
    };
    let (mut uninterrupted, mut interrupted) = (engine(), engine());
    for engine in [&mut uninterrupted, &mut interrupted] {
        engine.handle(add(20));
    }
    let until = Duration::from_millis(20);
    let complete = uninterrupted.poll(poll(until), || true);
    let mut polls = 0;
    let partial = loop {
        let left = complete.now.since(interrupted.cluster.now());
        let partial = interrupted.poll(poll(left), || false);
        polls += 1;
        if partial.now == complete.now {
            break partial;
        }
    };
    assert!(polls > 3, "{} events in {polls} pieces", complete.events);
    assert_eq!(
        (partial.events, partial.history),
        (complete.events, complete.history)
    );
}

/// Events of `busy_run(1)` and their digest.
const GOLDEN_HISTORY: (u64, u64) = (644, 16_553_197_614_891_084_404);

#[test]
fn large_ring_is_drawn_in_bins() {
    let mut engine = engine();
    run(&mut engine, [Command::VirtualNodes(1_000)]);
    let picture = full_snapshot(&mut engine).ring.unwrap();
    assert_eq!(picture.virtual_nodes, 8_000);
    let Owners::Bins(bins) = picture.owners else {
        panic!("expected bins for 8,000 virtual nodes")
    };
    assert_eq!(bins.len(), 2_048);
    let width = 1_u64 << 53;
    for (bin, (owner, share)) in (0_u64..).zip(bins) {
        // Sample 256 points in the bin. The owner's count should be close to its reported share.
        let points = (0..256).map(|point| Token(bin * width + point * (width / 256) + width / 512));
        let owners: Vec<_> = points
            .map(|point| engine.rings.current().primary(point))
            .collect();
        let owned = owners
            .iter()
            .filter(|primary| **primary == Some(owner))
            .count();
        assert!(
            owned.abs_diff(share.into()) <= 8,
            "bin {bin}: {owned} of 256 points, part {share}"
        );
    }
}

#[test]
fn incremental_bins_match_full_recount() {
    let mut engine = engine();
    run(&mut engine, [Command::VirtualNodes(400)]);
    let changes = [
        add(1),
        Command::Remove(vec![NodeId(3)]),
        Command::Reweight(NodeId(2), Weight::from_thousandths(2_500).unwrap()),
        add(3),
        Command::Remove(vec![NodeId(1), NodeId(9)]),
    ];
    for change in changes {
        let before = engine.rings.bins().clone();
        run(&mut engine, [change.clone()]);
        assert_ne!(*engine.rings.bins(), before, "{change:?}");
        assert_eq!(
            *engine.rings.bins(),
            Bins::new(engine.rings.current()),
            "{change:?}"
        );
    }
    // A small ring is drawn as arcs and needs no bins.
    run(&mut engine, [Command::VirtualNodes(10)]);
    assert_eq!(*engine.rings.bins(), Bins::default());
}

#[test]
fn inspection_reports_key_at_token() {
    let mut engine = engine();
    run(&mut engine, [put("written", "x"), delete("key-78")]);
    for (key, exists) in [
        ("key-77", true),
        ("written", true),
        ("key-78", false),
        ("no such key", false),
    ] {
        engine.handle(Command::Inspect(Inspect::Token(token(key.as_bytes()))));
        let Some(Inspection::Range { has_key, .. }) = full_snapshot(&mut engine).inspection else {
            panic!("expected a range inspection")
        };
        assert_eq!(has_key, exists, "{key}");
    }
}

#[test]
fn hottest_keys_skip_deleted_keys() {
    let mut engine = engine();
    engine.handle(Command::Inspect(Inspect::Node(NodeId(3))));
    let hottest = |engine: &mut Engine| {
        let Some(Inspection::Node { hottest, .. }) = full_snapshot(engine).inspection else {
            panic!("expected a node inspection")
        };
        hottest
    };
    let before = hottest(&mut engine);
    let name = |key: &KeyLoad| String::from_utf8(key.key.clone()).unwrap();
    let deletes = before.iter().take(3).map(|key| delete(&name(key)));
    run(&mut engine, deletes);
    let after = hottest(&mut engine);
    assert_eq!((before.len(), after.len()), (10, 10));
    assert_eq!(after[..7], before[3..]);
}

#[test]
fn inspection_reports_range_owners_and_keys() {
    let mut engine = engine();
    let token = token(b"key-77");
    engine.handle(Command::Inspect(Inspect::Token(token)));
    let Some(Inspection::Range {
        range,
        owners,
        load,
        hottest,
        ..
    }) = full_snapshot(&mut engine).inspection
    else {
        panic!("expected a range inspection")
    };
    assert!(range.contains(token));
    let replication = engine.spec.settings.replication();
    assert_eq!(
        owners,
        engine
            .rings
            .current()
            .preference_list(token, replication)
            .to_vec()
    );
    assert_eq!(load, engine.contents.load(range));
    assert!(hottest.iter().all(|key| range.contains(key.token)));
    assert!(load.keys > 10 || hottest.len() as u64 == load.keys);

    engine.handle(Command::Inspect(Inspect::Node(NodeId(3))));
    let Some(Inspection::Node {
        tokens, hottest, ..
    }) = full_snapshot(&mut engine).inspection
    else {
        panic!("expected a node inspection")
    };
    assert_eq!(tokens.len(), 256);
    assert!(
        hottest
            .windows(2)
            .all(|pair| pair[0].requests >= pair[1].requests)
    );
    assert!(
        hottest
            .iter()
            .all(|key| engine.rings.current().primary(key.token) == Some(NodeId(3)))
    );
    // The selection survives a rebuild.
    run(&mut engine, [Command::VirtualNodes(100)]);
    let Some(Inspection::Node { tokens, .. }) = full_snapshot(&mut engine).inspection else {
        panic!("expected a node inspection")
    };
    assert_eq!(tokens.len(), 100);
}
