//! Tests for membership changes, their reports and the change queue.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Counts by brute force the keys that change primary and the copies that new owners need.
fn count_moves(engine: &Engine, before: &Ring, after: &Ring) -> (u64, u64) {
    let replication = engine.spec.settings.replication();
    let keyspace = engine.contents.keyspace();
    let (mut moved, mut copies) = (0, 0);
    for row in 0..keyspace.len() {
        let token = keyspace.token(row);
        moved += u64::from(before.primary(token) != after.primary(token));
        let old_owners = before.preference_list(token, replication);
        let new_owners = after.preference_list(token, replication);
        copies += new_owners
            .iter()
            .filter(|node| !old_owners.contains(node))
            .count() as u64;
    }
    (moved, copies)
}

#[test]
fn report_matches_brute_force_count() {
    let mut engine = engine();
    let changes = [
        add(1),
        add(10),
        Command::Remove(vec![NodeId(3)]),
        Command::Remove(vec![NodeId(1), NodeId(10), NodeId(12)]),
        Command::Reweight(NodeId(4), Weight::from_thousandths(250).unwrap()),
        Command::Reweight(NodeId(5), Weight::ZERO),
    ];
    for change in changes {
        let before = engine.rings.current().clone();
        run(&mut engine, [change]);
        let report = full_snapshot(&mut engine).change.unwrap();
        let (moved, copies) = count_moves(&engine, &before, engine.rings.current());
        assert_eq!((report.moved.keys, report.to_copy.keys), (moved, copies));
        assert_eq!(report.sent_again, Load::default());
        assert!(report.rerouted.keys <= moved);
        assert_eq!(report.lost.keys, 0);
        assert!(report.ended.is_some_and(|ended| ended > report.began));
        assert!(
            report.modulo.unwrap().keys > report.moved.keys
                || before.storage_nodes() == engine.rings.current().storage_nodes()
        );
        assert_holds_owned_keys(&mut engine);
    }
}

#[test]
fn transfers_to_existing_owners_are_not_new_copies() {
    let mut engine = engine();
    let five = (1..=5).map(NodeId).collect();
    run(&mut engine, [Command::Remove(five)]);
    let sends = |engine: &mut Engine| {
        let report = full_snapshot(engine).change.unwrap();
        (report.to_copy.keys, report.sent_again.keys)
    };
    // Three nodes hold every key; the one that leaves sends all to both of the others.
    run(&mut engine, [Command::Remove(vec![NodeId(6)])]);
    assert_eq!(sends(&mut engine), (0, 2 * u64::from(KEYS)));
    assert_holds_owned_keys(&mut engine);
    run(&mut engine, [add(1)]);
    assert_eq!(sends(&mut engine), (u64::from(KEYS), 0));
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn ideal_movement_is_growth_of_fair_shares() {
    let mut engine = engine();
    run(&mut engine, [add(1)]);
    assert_eq!(
        full_snapshot(&mut engine).change.unwrap().balance.keys,
        222,
        "a ninth of 2,000"
    );
    run(&mut engine, [Command::Remove(vec![NodeId(9)])]);
    assert_eq!(
        full_snapshot(&mut engine).change.unwrap().balance.keys,
        222,
        "and a ninth back again"
    );
}

#[test]
fn keys_stay_readable_while_node_drains() {
    let mut engine = engine();
    run(&mut engine, [get("key-0")]);
    engine.handle(Command::Remove(vec![NodeId(5)]));
    let mut states = Vec::new();
    let mut phases = Vec::new();
    let mut key = 0;
    while engine.is_changing() {
        let poll = PollRequest {
            advance: Duration::from_micros(200),
            ..PollRequest::default()
        };
        let snapshot = engine.poll(poll, || true);
        phases.extend(snapshot.transfer.map(|transfer| transfer.phase));
        let row = snapshot
            .nodes
            .unwrap()
            .rows
            .into_iter()
            .find(|row| row.id == NodeId(5))
            .unwrap();
        if states.last() != Some(&row.state) {
            states.push(row.state);
        }
        if !engine.has_pending_requests() {
            if key > 0
                && let Some(trace) = engine.trace()
            {
                let expected = format!("{}", (key - 7) % KEYS);
                assert_eq!(trace.answer, Some(values(&[&expected])), "while it drains");
            }
            engine.handle(get(&format!("key-{}", key % KEYS)));
            key += 7;
        }
    }
    assert_eq!(
        states,
        [NodeState::Live, NodeState::Leaving, NodeState::Removed]
    );
    phases.dedup();
    assert_eq!(
        phases,
        [
            Phase::Announce,
            Phase::Transfer,
            Phase::Commit,
            Phase::Retire
        ]
    );
    engine.handle(Command::Settle);
    assert!(key >= 7 * 5, "five requests ran while the node drained");
    assert_holds_owned_keys(&mut engine);
    let table = table(&mut engine);
    let removed = table.rows.iter().find(|row| row.id == NodeId(5)).unwrap();
    assert!(removed.held.keys == 0 && removed.before.unwrap().keys > 0);
    run(&mut engine, [add(1)]);
    let rows = full_snapshot(&mut engine).nodes.unwrap().rows;
    assert!(
        rows.iter().all(|row| row.id != NodeId(5)),
        "kept until the next change"
    );
}

#[test]
fn queue_survives_reseed_but_not_undo() {
    let mut engine = engine();
    for _ in 0..3 {
        engine.handle(add(1));
    }
    let current = full_snapshot(&mut engine).situation.unwrap();
    engine.handle(Command::Open(Arc::new(ClusterSpec {
        seed: 99,
        ..ClusterSpec::clone(&current)
    })));
    engine.handle(Command::Settle);
    assert_eq!(table(&mut engine).rows.len(), 11);
    for _ in 0..3 {
        engine.handle(add(1));
    }
    engine.handle(Command::Undo);
    engine.handle(Command::Settle);
    assert_eq!(
        table(&mut engine).rows.len(),
        11,
        "undo clears the queue to keep redo available"
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn queued_changes_run_up_to_limit() {
    let mut engine = engine();
    for _ in 0..4 {
        engine.handle(add(2));
    }
    let snapshot = full_snapshot(&mut engine);
    assert_eq!(
        (snapshot.waiting, snapshot.nodes.unwrap().rows.len()),
        (3, 10)
    );
    engine.handle(Command::Settle);
    assert_eq!(full_snapshot(&mut engine).waiting, 0);
    assert_eq!(table(&mut engine).rows.len(), 16);
    assert_holds_owned_keys(&mut engine);
    for _ in 0..=WAITING_MAX {
        engine.handle(add(1));
    }
    assert_eq!(full_snapshot(&mut engine).refusals, []);
    engine.handle(add(1));
    let refusals = full_snapshot(&mut engine).refusals;
    assert_eq!(refusals[0].reason, CommandError::TooManyWaiting);
    assert_eq!(refusals[0].subject, Subject::NewNodes);
    engine.handle(Command::Settle);
    assert!(engine.is_settled(), "all queued changes completed");
    assert_eq!(table(&mut engine).rows.len(), 17 + WAITING_MAX);
}

#[test]
fn grows_from_one_node_and_shrinks_back() {
    let mut spec = ClusterSpec {
        keys: own_keys(500),
        ..ClusterSpec::fresh(3)
    };
    spec.nodes.truncate(1);
    let mut engine = engine_with(spec, 500);
    assert_eq!(table(&mut engine).effective, (1, 1, 1));
    run(&mut engine, [put("kept", "always")]);
    for _ in 0..4 {
        run(&mut engine, [add(1)]);
        assert_holds_owned_keys(&mut engine);
        assert_eq!(answer_to(&mut engine, get("kept")), values(&["always"]));
    }
    assert_eq!(table(&mut engine).effective, (3, 2, 2));
    for id in [1, 9, 10, 11] {
        run(&mut engine, [Command::Remove(vec![NodeId(id)])]);
        assert_holds_owned_keys(&mut engine);
        assert_eq!(answer_to(&mut engine, get("kept")), values(&["always"]));
        assert_eq!(answer_to(&mut engine, get("key-499")), values(&["499"]));
    }
}

#[test]
fn virtual_node_change_reports_no_movement() {
    let mut engine = engine();
    run(&mut engine, [put("key-5", "mine"), add(1)]);
    assert!(full_snapshot(&mut engine).change.is_some());
    run(&mut engine, [Command::VirtualNodes(16)]);
    assert!(full_snapshot(&mut engine).change.is_none());
    assert_holds_owned_keys(&mut engine);
    assert_eq!(answer_to(&mut engine, get("key-5")), values(&["mine"]));
}

#[test]
fn names_are_reused_but_ids_are_not() {
    let mut engine = engine();
    let same_name = NewNode {
        name: Some("node-8".parse().unwrap()),
        ..NewNode::default()
    };
    run(
        &mut engine,
        [
            Command::Remove(vec![NodeId(8)]),
            Command::Add(vec![same_name]),
        ],
    );
    let rows = table(&mut engine).rows;
    let row = rows
        .iter()
        .find(|row| row.name.as_str() == "node-8")
        .unwrap();
    assert_eq!(row.id, NodeId(9));
    assert_holds_owned_keys(&mut engine);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn scales_to_node_limit() {
    let mut spec = ClusterSpec {
        keys: own_keys(5_000),
        ..ClusterSpec::fresh(1)
    };
    let first = spec.nodes[0].clone();
    let node = |id| NodeSpec {
        id: NodeId(id),
        name: crate::spec::numbered_name(id),
        ..first.clone()
    };
    spec.nodes = (1..=990).map(node).collect();
    spec.next_id = 991;
    spec.settings.virtual_nodes = 16;
    let mut engine = engine_with(spec, 5_000);
    run(&mut engine, [add(10)]);
    assert_holds_owned_keys(&mut engine);
    run(
        &mut engine,
        [Command::Remove((1..=10).map(NodeId).collect())],
    );
    assert_holds_owned_keys(&mut engine);
    engine.handle(add(11));
    let refused = full_snapshot(&mut engine).refusals.remove(0).reason;
    assert!(refused.to_string().starts_with("nodes: 1001"), "{refused}");
}

#[test]
fn noop_change_is_ignored() {
    let mut engine = engine();
    let first = full_snapshot(&mut engine).situation.unwrap().nodes[0].clone();
    let commands = [
        add(0),
        Command::Remove(vec![]),
        Command::Replace(vec![]),
        Command::Reweight(first.id, first.weight),
        Command::Rezone(first.id, first.zone),
        Command::VirtualNodes(256),
    ];
    for command in commands {
        engine.handle(command.clone());
        let snapshot = full_snapshot(&mut engine);
        assert_eq!((snapshot.undo, snapshot.refusals), (None, vec![]));
        assert!(engine.is_settled(), "{command:?}");
    }
    run(&mut engine, [add(1)]);
    assert_holds_owned_keys(&mut engine);
}

/// A command that is a no-op now may have an effect after the queued changes.
#[test]
fn apparent_noop_is_queued_behind_other_changes() {
    let mut engine = engine();
    let reweight = |times: u32| {
        let weight = Weight::from_thousandths(times * 1_000).unwrap();
        Command::Reweight(NodeId(1), weight)
    };
    for command in [reweight(2), reweight(3), reweight(2)] {
        engine.handle(command);
    }
    for n in [4, 5, 4] {
        engine.handle(set(Setting::N, n));
    }
    run(&mut engine, [Command::Settle]);
    let spec = full_snapshot(&mut engine).situation.unwrap();
    assert_eq!(spec.nodes[0].weight.thousandths(), 2_000);
    assert_eq!(spec.settings.get(Setting::N), 4);
}

#[test]
fn rejected_change_does_not_block_queue() {
    let mut engine = engine();
    engine.active_change.begin(engine.now());
    engine.handle(add(1));
    let empty_change = ringlab_core::store::protocol::layout::MembershipChange::default();
    engine.cluster.admin(COORDINATOR, empty_change);
    engine.handle(Command::Settle);
    assert!(engine.is_settled());
    assert_eq!(table(&mut engine).rows.len(), 9);
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn queue_survives_dataset_and_virtual_node_changes() {
    let mut engine = engine();
    for _ in 0..3 {
        engine.handle(add(1));
    }
    engine.load(own_keys(100), keyspace(100));
    assert_eq!(full_snapshot(&mut engine).waiting, 1);
    engine.handle(Command::VirtualNodes(64));
    assert_eq!(full_snapshot(&mut engine).waiting, 0);
    run(&mut engine, [Command::Settle]);
    assert_eq!(table(&mut engine).rows.len(), 11);
    assert_holds_owned_keys(&mut engine);
}
