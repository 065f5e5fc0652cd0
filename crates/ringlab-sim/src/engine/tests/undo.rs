//! Tests that undo and redo restore the spec, the written values and the node table.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::Fault;

/// Returns the spec and each node's primary and stored load.
fn visible_state(engine: &mut Engine) -> (Arc<ClusterSpec>, Vec<(NodeId, Load, Load)>) {
    let snapshot = full_snapshot(engine);
    let rows = snapshot.nodes.unwrap().rows.into_iter();
    let rows = rows.filter(|row| row.state != NodeState::Removed);
    let rows = rows.map(|row| (row.id, row.primary, row.held)).collect();
    (snapshot.situation.unwrap(), rows)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn undoes_and_redoes_every_action() {
    let mut engine = engine();
    let commands = [
        add(1),
        Command::Reweight(NodeId(2), Weight::from_thousandths(3_000).unwrap()),
        put("key-1", "one"),
        Command::Rezone(NodeId(1), "z".parse().unwrap()),
        Command::Remove(vec![NodeId(3)]),
        delete("key-4"),
        set(Setting::N, 2),
        set(Setting::Strictness, 1),
        Command::VirtualNodes(64),
    ];
    let mut states = vec![visible_state(&mut engine)];
    for command in commands {
        run(&mut engine, [command]);
        // Let the write reach the third replica.
        engine.advance(Duration::from_millis(20));
        states.push(visible_state(&mut engine));
    }
    for state in states.iter().rev().skip(1) {
        run(&mut engine, [Command::Undo]);
        assert_eq!(&visible_state(&mut engine), state);
        assert_holds_owned_keys(&mut engine);
    }
    assert_eq!(answer_to(&mut engine, get("key-4")), values(&["4"]));
    for state in states.iter().skip(1) {
        run(&mut engine, [Command::Redo]);
        assert_eq!(&visible_state(&mut engine), state);
        assert_holds_owned_keys(&mut engine);
    }
    assert_eq!(answer_to(&mut engine, get("key-1")), values(&["one"]));
    assert_eq!(answer_to(&mut engine, get("key-4")), values(&[]));
}

#[test]
fn undoes_change_during_transfer() {
    let mut engine = engine();
    let before = visible_state(&mut engine);
    engine.handle(add(3));
    engine.advance(Duration::from_millis(2));
    assert!(!engine.is_settled());
    run(&mut engine, [Command::Undo]);
    assert_eq!(visible_state(&mut engine), before);
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn undo_keeps_one_previous_dataset() {
    let mut engine = engine();
    run(&mut engine, [put("key-1", "one")]);
    engine.load(own_keys(100), keyspace(100));
    assert_eq!(table(&mut engine).total.keys, 100);
    assert_eq!(
        answer_to(&mut engine, get("key-1")),
        values(&["1"]),
        "loading a dataset discards writes"
    );
    assert_eq!(full_snapshot(&mut engine).undo, Some(UndoAction::Load));
    run(&mut engine, [Command::Undo]);
    assert_eq!(table(&mut engine).total.keys, u64::from(KEYS));
    assert_eq!(answer_to(&mut engine, get("key-1")), values(&["one"]));

    engine.load(own_keys(200), keyspace(200));
    engine.load(own_keys(300), keyspace(300));
    run(&mut engine, [Command::Undo]);
    assert_eq!(table(&mut engine).total.keys, 200);
    engine.handle(Command::Undo);
    assert_eq!(
        full_snapshot(&mut engine).refusals[0].reason,
        CommandError::NothingToUndo
    );
}

#[test]
fn undo_keeps_wiped_node() {
    let mut engine = engine();
    run(&mut engine, [put("key-1", "one"), put("key-1", "one")]);
    for fault in [Fault::Wipe, Fault::Restart] {
        run(&mut engine, [Command::Fault(fault(NodeId(3)))]);
    }
    run(&mut engine, [Command::Undo]);
    engine.advance(Duration::from_millis(20));
    assert!(engine.cluster.node(NodeId(3)).is_some());
    // An unrelated rejected change must not remove the node either.
    let empty_change = ringlab_core::store::protocol::layout::MembershipChange::default();
    engine.cluster.admin(COORDINATOR, empty_change);
    engine.advance(Duration::from_millis(20));
    assert!(engine.cluster.node(NodeId(3)).is_some());
}
