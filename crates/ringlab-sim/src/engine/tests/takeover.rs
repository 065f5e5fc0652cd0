//! Tests for removing and replacing nodes that are down, and for the changes that they block.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::{Condition, Fault};

fn small_engine() -> Engine {
    let mut spec = ClusterSpec::fresh(7);
    spec.nodes.truncate(5);
    spec.next_id = 6;
    spec.settings.virtual_nodes = 8;
    engine_with(spec, 200)
}

fn crash(id: u32) -> Command {
    Command::Fault(Fault::Crash(NodeId(id)))
}

/// Submits the commands, and returns the nodes that a change still waits for a second later.
fn blockers_after(engine: &mut Engine, commands: impl IntoIterator<Item = Command>) -> Vec<NodeId> {
    commands
        .into_iter()
        .for_each(|command| engine.handle(command));
    engine.advance(Duration::from_secs(1));
    let snapshot = full_snapshot(engine);
    assert_eq!(snapshot.refusals, []);
    snapshot
        .transfer
        .map(|transfer| transfer.waits_for)
        .unwrap_or_default()
}

#[test]
fn removes_crashed_node_and_undo_returns_it_crashed() {
    let mut engine = small_engine();
    run(
        &mut engine,
        [
            put("cart", "tea"),
            crash(3),
            Command::Remove(vec![NodeId(3)]),
        ],
    );
    assert_holds_owned_keys(&mut engine);
    assert_eq!(engine.nodes().count(), 4);
    run(&mut engine, [Command::Undo]);
    assert_eq!(engine.condition(NodeId(3)), Condition::Crashed);
}

#[test]
fn giving_up_a_node_unblocks_each_kind_of_change() {
    for change in [add(1), set(Setting::N, 2), Command::Remove(vec![NodeId(1)])] {
        for give_up in [Command::Remove, Command::Replace] {
            let mut engine = small_engine();
            let blockers = blockers_after(&mut engine, [crash(3), change.clone()]);
            assert_eq!(blockers, [NodeId(3)]);
            run(&mut engine, [give_up(blockers)]);
            assert_holds_owned_keys(&mut engine);
            assert_eq!(engine.cluster.nodes().count(), engine.spec.nodes.len() + 1);
        }
    }
}

#[test]
fn replaces_two_crashed_nodes_one_after_the_other() {
    let mut engine = small_engine();
    let first = Command::Replace(vec![NodeId(2)]);
    let blockers = blockers_after(&mut engine, [crash(2), crash(4), add(1), first]);
    assert_eq!(blockers, [NodeId(4)]);
    run(&mut engine, [Command::Replace(blockers)]);
    assert_holds_owned_keys(&mut engine);
    assert_eq!(engine.nodes().count(), 6);
}

#[test]
fn queued_change_follows_a_renumbered_node() {
    let mut engine = small_engine();
    let drain = Command::Reweight(NodeId(6), Weight::ZERO);
    let blockers = blockers_after(&mut engine, [crash(3), add(1), drain]);
    run(&mut engine, [Command::Replace(blockers)]);
    let joined = engine.nodes().find(|node| node.name.as_str() == "node-6");
    assert_eq!(joined.unwrap().weight, Weight::ZERO);
}

#[test]
fn removal_waits_for_the_last_copy_and_undo_reverses_its_loss() {
    let mut engine = small_engine();
    let single_copy = [Setting::R, Setting::W, Setting::N].map(|size| (size, 1));
    run(
        &mut engine,
        [Command::Set(single_copy.to_vec()), put("cart", "tea")],
    );
    let owner = engine.rings.current().primary(token(b"cart")).unwrap();
    let blockers = blockers_after(&mut engine, [crash(owner.0), Command::Remove(vec![owner])]);
    assert_eq!(blockers, [owner]);
    run(&mut engine, [Command::Replace(blockers)]);
    assert_eq!(answer_to(&mut engine, get("cart")), values(&[]));
    run(&mut engine, [Command::Undo, Command::Fault(Fault::Heal)]);
    assert_eq!(answer_to(&mut engine, get("cart")), values(&["tea"]));
}
