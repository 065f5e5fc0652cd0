//! Tests for how injected faults affect requests and the node table.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::model::Health;
use ringlab_core::store;

use super::*;
use crate::engine::protocol::{Condition, Fault, PossibleDataLoss};
use crate::world::network::Endpoint;
use crate::world::random::SimRng;

/// Long enough for failure detection to converge and hints to be delivered.
const CONVERGENCE_TIME: Duration = Duration::from_secs(60);

fn replicas(engine: &Engine, key: &str) -> Vec<NodeId> {
    let replication = engine.spec.settings.replication();
    let key = token(key.as_bytes());
    engine
        .rings
        .current()
        .preference_list(key, replication)
        .to_vec()
}

fn fault(engine: &mut Engine, fault: Fault) {
    engine.handle(Command::Fault(fault));
    assert_eq!(full_snapshot(engine).refusals, []);
}

fn row(engine: &mut Engine, node: NodeId) -> crate::engine::protocol::NodeRow {
    let rows = table(engine).rows;
    rows.into_iter().find(|row| row.id == node).unwrap()
}

#[test]
fn detects_pause_and_resume() {
    let mut engine = engine();
    let node = replicas(&engine, "key-9")[1];
    fault(&mut engine, Fault::Pause(node));
    assert_eq!(row(&mut engine, node).condition, Condition::Paused);
    assert_eq!(answer_to(&mut engine, put("key-9", "nine")), STORED);
    engine.advance(CONVERGENCE_TIME);
    assert_eq!(row(&mut engine, node).health, Health::Down);
    fault(&mut engine, Fault::Resume(node));
    engine.advance(CONVERGENCE_TIME);
    let row = row(&mut engine, node);
    assert_eq!((row.condition, row.health), (Condition::Well, Health::Up));
}

#[test]
fn requests_without_quorum_time_out_then_fail_fast() {
    let mut engine = engine();
    let isolated = replicas(&engine, "key-9")[1..].to_vec();
    fault(&mut engine, Fault::Partition(isolated.clone()));
    for node in &isolated {
        assert_eq!(row(&mut engine, *node).condition, Condition::Apart);
    }
    let failed = answer_to(&mut engine, get("key-9"));
    let unreachable = Answer::QuorumUnreachable {
        needed: 2,
        answered: 1,
    };
    assert_eq!(failed, unreachable);
    engine.advance(CONVERGENCE_TIME);
    let refused = Answer::Refused(store::Refusal::TooFewReplicasUp);
    assert_eq!(answer_to(&mut engine, get("key-9")), refused);
    fault(&mut engine, Fault::Heal);
    engine.advance(CONVERGENCE_TIME);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["9"]));
}

#[test]
fn concurrent_writes_create_siblings_until_resolved() {
    let mut engine = engine();
    let send = |user, request| Command::Request(user, request);
    let get = || Request::Get {
        key: b"key-9".to_vec(),
    };
    let put = |value: &[u8]| Request::Put {
        key: b"key-9".to_vec(),
        value: value.to_vec(),
    };
    for user in [User::Ada, User::Ben] {
        answer_to(&mut engine, send(user, get()));
    }
    assert_eq!(answer_to(&mut engine, send(User::Ada, put(b"a"))), STORED);
    let with_sibling = Answer::Stored { beside: 1 };
    assert_eq!(
        answer_to(&mut engine, send(User::Ben, put(b"b"))),
        with_sibling
    );
    let read = answer_to(&mut engine, send(User::Ada, get()));
    assert_eq!(read, values(&["a", "b"]));
    assert_eq!(
        answer_to(&mut engine, send(User::Ada, put(b"a and b"))),
        STORED
    );
    let read = answer_to(&mut engine, send(User::Ben, get()));
    assert_eq!(read, values(&["a and b"]));
}

#[test]
fn crashed_node_restarts_with_its_data() {
    let mut engine = engine();
    let node = replicas(&engine, "key-9")[1];
    answer_to(&mut engine, put("key-9", "nine"));
    engine.advance(Duration::from_secs(1));
    let before = row(&mut engine, node);
    fault(&mut engine, Fault::Crash(node));
    let crashed = row(&mut engine, node);
    assert_eq!(
        (crashed.condition, crashed.held),
        (Condition::Crashed, before.held)
    );
    assert!(full_snapshot(&mut engine).is_uneasy);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["nine"]));
    engine.advance(CONVERGENCE_TIME);
    assert_eq!(row(&mut engine, node).health, Health::Down);
    engine.handle(Command::Fault(Fault::Pause(node)));
    let refused = full_snapshot(&mut engine).refusals.remove(0).reason;
    assert_eq!(refused, CommandError::Crashed(node));
    fault(&mut engine, Fault::Restart(node));
    engine.advance(CONVERGENCE_TIME);
    assert_eq!(row(&mut engine, node), before);
    assert!(!full_snapshot(&mut engine).is_uneasy);
}

#[test]
fn wiped_node_refills_itself() {
    let mut engine = engine();
    let node = replicas(&engine, "key-9")[1];
    answer_to(&mut engine, put("key-9", "nine"));
    fault(&mut engine, Fault::Wipe(node));
    let wiped = row(&mut engine, node);
    assert_eq!(
        (wiped.condition, wiped.held),
        (Condition::Wiped, Load::default())
    );
    assert!(wiped.primary.keys > 0, "a wipe does not change ownership");
    fault(&mut engine, Fault::Restart(node));
    assert_eq!(row(&mut engine, node).condition, Condition::Blank);
    engine.handle(Command::Settle);
    assert_eq!(row(&mut engine, node).condition, Condition::Well);
    assert_holds_owned_keys(&mut engine);
    let record = engine
        .cluster
        .node(node)
        .unwrap()
        .cell(&Key::new(b"key-9").unwrap());
    assert_eq!(record.unwrap().values().next().unwrap().bytes(), b"nine");
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["nine"]));
    assert_eq!(answer_to(&mut engine, put("key-9", "neuf")), STORED);
}

#[test]
fn replaces_crashed_node_without_data_loss() {
    let mut engine = engine();
    let node = replicas(&engine, "key-9")[1];
    answer_to(&mut engine, put("key-9", "nine"));
    engine.advance(Duration::from_secs(1));
    let replace = Command::Replace(vec![node]);
    engine.handle(replace.clone());
    let refused = &full_snapshot(&mut engine).refusals[0];
    assert_eq!(refused.subject, Subject::Replacement(vec![node]));
    assert!(matches!(refused.reason, CommandError::Runs(_)));

    fault(&mut engine, Fault::Crash(node));
    let before = row(&mut engine, node);
    run(&mut engine, [replace]);
    let change = full_snapshot(&mut engine).change.unwrap();
    assert_eq!(change.lost, Load::default());
    assert_eq!(change.possible_loss, Some(PossibleDataLoss::default()));
    let rows = table(&mut engine).rows;
    assert!(
        rows.iter().all(|row| row.id != node),
        "the replaced node is not listed"
    );
    let replacement = row(&mut engine, NodeId(9));
    assert_eq!(
        (
            replacement.name,
            replacement.weight,
            replacement.zone,
            replacement.state
        ),
        (before.name, before.weight, before.zone, NodeState::Live)
    );
    assert_eq!(
        (change.moved, replacement.primary),
        (before.primary, before.primary)
    );
    assert_holds_owned_keys(&mut engine);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["nine"]));
    engine.advance(CONVERGENCE_TIME);
    assert!(
        !full_snapshot(&mut engine).is_uneasy,
        "recovery is complete"
    );

    run(&mut engine, [Command::Undo]);
    assert_eq!(row(&mut engine, node).state, NodeState::Live);
    assert_holds_owned_keys(&mut engine);
}

/// With N = 2, some ranges lose one owner and others lose both.
#[test]
fn replacing_several_nodes_reports_data_loss() {
    let mut engine = engine();
    run(
        &mut engine,
        [Command::Set(vec![(Setting::N, 2), (Setting::W, 1)])],
    );
    let lost = vec![NodeId(2), NodeId(5)];
    for &node in &lost {
        fault(&mut engine, Fault::Wipe(node));
    }
    run(&mut engine, [Command::Replace(lost)]);
    let change = full_snapshot(&mut engine).change.unwrap();
    assert_eq!(change.action, UndoAction::Replace(2, None));
    let Some(PossibleDataLoss {
        of_all,
        of_a_quorum,
    }) = change.possible_loss
    else {
        panic!("expected a data loss report");
    };
    // Of the 28 pairs of eight nodes, one has both lost nodes and twelve have exactly one.
    assert!((0.01..0.08).contains(&of_all), "{of_all}");
    assert!((0.3..0.6).contains(&of_a_quorum), "{of_a_quorum}");
    // Lost ranges have no source, so they are not counted as copies.
    assert_eq!(change.to_copy.keys, change.sent.keys);
    let fraction = change.lost.keys as f64 / f64::from(KEYS);
    assert!(
        (fraction - of_all).abs() < 0.02,
        "{fraction} of the keys, {of_all} of the ring"
    );
    assert!(engine.is_settled());
}

#[test]
fn replacing_wiped_nodes_reports_the_written_keys_that_were_lost() {
    // Half of the written keys also have a preloaded row, and must count once.
    let spec = ClusterSpec {
        keys: own_keys(100),
        ..ClusterSpec::with_nodes(7, 5)
    };
    let mut engine = engine_with(spec, 100);
    let keys = || (0..200).map(|key| format!("key-{key}"));
    run(&mut engine, keys().map(|key| put(&key, "new")));
    let lost = vec![NodeId(1), NodeId(2), NodeId(3)];
    engine.advance(Duration::from_secs(1));
    for &node in &lost {
        fault(&mut engine, Fault::Wipe(node));
    }
    run(&mut engine, [Command::Replace(lost)]);
    let reported = full_snapshot(&mut engine).change.unwrap().lost.keys;
    let gone = keys().filter(|key| answer_to(&mut engine, get(key)) == values(&[]));
    assert_eq!(gone.count() as u64, reported);
    assert!(reported > 0);
}

#[test]
fn change_proceeds_while_wiped_node_refills() {
    let mut engine = engine();
    let node = NodeId(3);
    fault(&mut engine, Fault::Wipe(node));
    fault(&mut engine, Fault::Restart(node));
    run(&mut engine, [add(1)]);
    let row = row(&mut engine, node);
    assert_eq!(
        (row.condition, row.state),
        (Condition::Well, NodeState::Live)
    );
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn heal_clears_all_faults() {
    let mut engine = engine();
    for (node, make_fault) in [(2, Fault::Crash as fn(_) -> _), (3, Fault::Pause)] {
        fault(&mut engine, make_fault(NodeId(node)));
    }
    fault(&mut engine, Fault::Partition(vec![NodeId(4)]));
    fault(&mut engine, Fault::Heal);
    engine.advance(CONVERGENCE_TIME);
    let is_healthy = |row: &crate::engine::protocol::NodeRow| {
        (row.condition, row.health) == (Condition::Well, Health::Up)
    };
    assert!(table(&mut engine).rows.iter().all(is_healthy));
    assert!(!full_snapshot(&mut engine).is_uneasy);
}

/// A restarted node counts as recovering until anti-entropy has repaired the write it missed.
#[test]
fn reports_differing_buckets_until_repaired() {
    let mut engine = engine();
    let settings = vec![
        (Setting::AntiEntropy, 1),
        (Setting::AntiEntropyInterval, 1_000),
    ];
    run(&mut engine, [Command::Set(settings)]);
    let node = replicas(&engine, "key-9")[2];
    fault(&mut engine, Fault::Crash(node));
    answer_to(&mut engine, put("key-9", "nine"));
    engine.advance(Duration::from_millis(10));
    let before = row(&mut engine, node).differing.unwrap_or_default();
    assert_eq!(before, 0);
    fault(&mut engine, Fault::Restart(node));
    assert!(
        full_snapshot(&mut engine).is_uneasy,
        "anti-entropy has not run yet"
    );
    let mut max_differing = 0;
    // The node compares its data with each peer in turn, so a result is soon replaced.
    let end = engine.now() + Duration::from_secs(3);
    while engine.step(end) {
        let rows = table(&mut engine).rows;
        max_differing = max_differing.max(
            rows.iter()
                .filter_map(|row| row.differing)
                .max()
                .unwrap_or(0),
        );
    }
    assert_eq!(max_differing, 1, "only the key's bucket differs");
    engine.advance(CONVERGENCE_TIME);
    assert!(!full_snapshot(&mut engine).is_uneasy);
    let record = engine
        .cluster
        .node(node)
        .unwrap()
        .cell(&Key::new(b"key-9").unwrap())
        .unwrap();
    assert_eq!(record.values().next().unwrap().bytes(), b"nine");
}

#[test]
fn rejects_fault_on_coordinator_or_unknown_node() {
    let mut engine = engine();
    for node in [COORDINATOR, NodeId(99)] {
        engine.handle(Command::Fault(Fault::Pause(node)));
        let refusals = full_snapshot(&mut engine).refusals;
        assert_eq!(refusals[0].reason, CommandError::NoSuchNode(node));
    }
}

#[test]
fn only_opening_a_spec_clears_faults() {
    use Condition::{Apart, Crashed, Paused, Well, Wiped};
    let mut engine = engine();
    run(&mut engine, [add(1)]);
    fault(&mut engine, Fault::Partition(vec![NodeId(1)]));
    fault(&mut engine, Fault::Crash(NodeId(2)));
    fault(&mut engine, Fault::Pause(NodeId(3)));
    fault(&mut engine, Fault::Wipe(NodeId(4)));
    let conditions = |engine: &Engine| [1, 2, 3, 4].map(|id| engine.condition(NodeId(id)));
    for command in [Command::Undo, Command::Redo, Command::VirtualNodes(8)] {
        run(&mut engine, [command]);
        assert_eq!(conditions(&engine), [Apart, Crashed, Paused, Wiped]);
    }
    let spec = engine.spec.clone();
    run(&mut engine, [Command::Open(spec)]);
    assert_eq!(conditions(&engine), [Well; 4]);
}

#[test]
fn rebuild_keeps_a_write_that_exists_only_in_hints() {
    let mut engine = engine();
    let sloppy = Setting::Strictness.parse("sloppy").unwrap();
    run(&mut engine, [set(Setting::Strictness, sloppy), get("cart")]);
    for node in replicas(&engine, "cart") {
        fault(&mut engine, Fault::Crash(node));
    }
    engine.advance(CONVERGENCE_TIME);
    assert_eq!(answer_to(&mut engine, put("cart", "tea")), STORED);
    run(
        &mut engine,
        [Command::VirtualNodes(8), Command::Fault(Fault::Heal)],
    );
    assert_eq!(answer_to(&mut engine, get("cart")), values(&["tea"]));
}

#[test]
fn reports_node_that_crashed_during_change() {
    for (crashed, after_ms) in [(2, 1), (2, 3), (9, 3), (9, 10), (5, 10)] {
        let mut engine = engine();
        engine.handle(add(1));
        engine.advance(Duration::from_millis(after_ms));
        if engine.is_settled() {
            continue;
        }
        fault(&mut engine, Fault::Crash(NodeId(crashed)));
        engine.handle(Command::Settle);
        let transfer = full_snapshot(&mut engine).transfer;
        if let Some(transfer) = transfer {
            assert!(transfer.is_stalled, "{crashed} after {after_ms} ms");
            assert_eq!(transfer.waits_for, [NodeId(crashed)], "after {after_ms} ms");
        } else {
            eprintln!("settled {crashed} {after_ms}");
        }
    }
}

#[test]
fn readmitted_node_is_no_longer_wiped() {
    let mut engine = engine();
    let node = NodeId(3);
    fault(&mut engine, Fault::Wipe(node));
    fault(&mut engine, Fault::Restart(node));
    fault(&mut engine, Fault::Crash(node));
    assert_eq!(row(&mut engine, node).condition, Condition::Wiped);
    fault(&mut engine, Fault::Restart(node));
    run(&mut engine, [add(1)]);
    fault(&mut engine, Fault::Crash(node));
    let row = row(&mut engine, node);
    assert_eq!(row.condition, Condition::Crashed);
    assert!(row.held.keys > 0);
}

#[test]
fn joining_node_is_subject_to_partition() {
    let mut engine = engine();
    fault(&mut engine, Fault::Partition(vec![NodeId(3)]));
    engine.handle(add(1));
    let link = (Endpoint::Node(NodeId(9)), Endpoint::Node(NodeId(3)));
    let (now, mut rng) = (engine.now(), SimRng::new(1));
    let mut network = engine.cluster.network().clone();
    assert_eq!(network.arrivals(link, 1, now, &mut rng), [None, None]);
}

/// Such a node never runs anti-entropy, so recovery must not wait for an exchange.
#[test]
fn node_without_shared_ranges_needs_no_repair() {
    let mut engine = engine();
    let settings = vec![
        (Setting::AntiEntropy, 1),
        (Setting::AntiEntropyInterval, 1_000),
    ];
    run(&mut engine, [Command::Set(settings)]);
    run(&mut engine, [Command::Reweight(NodeId(3), Weight::ZERO)]);
    fault(&mut engine, Fault::Crash(NodeId(3)));
    fault(&mut engine, Fault::Restart(NodeId(3)));
    engine.advance(CONVERGENCE_TIME);
    assert!(!full_snapshot(&mut engine).is_uneasy, "it owns nothing");
    let quorum = [Setting::R, Setting::W, Setting::N].map(|size| (size, 1));
    run(&mut engine, [Command::Set(quorum.to_vec())]);
    fault(&mut engine, Fault::Crash(NodeId(2)));
    fault(&mut engine, Fault::Restart(NodeId(2)));
    engine.advance(CONVERGENCE_TIME);
    assert!(!full_snapshot(&mut engine).is_uneasy, "N is 1");
}
