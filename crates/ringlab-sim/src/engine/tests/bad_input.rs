//! Tests that invalid commands are rejected with a useful error and have no effect.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn add_named(name: &str) -> Command {
    Command::Add(vec![NewNode {
        name: Some(name.parse().unwrap()),
        ..NewNode::default()
    }])
}

/// Asserts that `command` is rejected with this subject and message, leaving the engine unchanged.
fn assert_rejected(engine: &mut Engine, command: Command, subject: Subject, reason: &str) {
    let before = full_snapshot(engine);
    engine.handle(command);
    let after = full_snapshot(engine);
    assert_eq!(after.refusals.len(), 1, "{reason}");
    assert_eq!(after.refusals[0].subject, subject, "{reason}");
    let text = after.refusals[0].reason.to_string();
    assert!(text.contains(reason), "{text:?} should contain {reason:?}");
    assert_eq!(after.situation, before.situation);
    assert_eq!(after.history, before.history);
    assert_eq!(after.nodes, before.nodes);
}

#[test]
fn rejects_invalid_membership_changes() {
    let mut engine = engine();
    let mut refuses =
        |command, subject, reason| assert_rejected(&mut engine, command, subject, reason);
    refuses(
        add_named("node-3"),
        Subject::NewName,
        "node-3 already exists",
    );
    refuses(
        add_named("coordinator"),
        Subject::NewName,
        "coordinator already exists",
    );
    refuses(add(993), Subject::NewNodes, "nodes: 1001");
    for (ids, reason) in [
        (vec![NodeId(99)], "no node with id 99"),
        (vec![COORDINATOR], "no node with id 0"),
        ((1..=8).map(NodeId).collect(), "last storage node"),
    ] {
        refuses(Command::Remove(ids.clone()), Subject::Removal(ids), reason);
    }
    let unknown = NodeId(9);
    refuses(
        Command::Reweight(unknown, Weight::ONE),
        Subject::Weight(unknown),
        "no node with id 9",
    );
    refuses(
        Command::Rezone(unknown, "a".parse().unwrap()),
        Subject::Zone(unknown),
        "no node with id 9",
    );
}

#[test]
fn rejects_invalid_keys_and_values() {
    let mut engine = engine();
    let mut refuses =
        |command, subject, reason| assert_rejected(&mut engine, command, subject, reason);
    refuses(get(""), Subject::Key, "key is empty");
    refuses(
        get(&"k".repeat(65_537)),
        Subject::Key,
        "65537 bytes; the limit is 65536",
    );
    refuses(
        put("k", &"v".repeat(1_048_577)),
        Subject::Value,
        "1048577 bytes; the limit is 1048576",
    );
}

#[test]
fn setting_errors_include_bounds_and_unit() {
    let mut engine = engine();
    for (setting, value, reason) in [
        (Setting::N, 9, "n is 9; it must be from 1 to 8"),
        // R exceeds the new N, but the refusal is attributed to N.
        (Setting::N, 1, "r is 2; it is at most 1, which is n"),
        (Setting::R, 0, "r is 0; it must be from 1 to 8"),
        (Setting::W, 4, "w is 4; it is at most 3, which is n"),
        (
            Setting::RequestDeadline,
            9,
            "request-deadline is 9 ms; it must be from 10 ms to 3600000 ms",
        ),
        (
            Setting::BucketCount,
            3,
            "bucket-count is 3; it must be a power of two",
        ),
        (
            Setting::TombstoneGrace,
            2,
            "hint-lifetime is 10800000 ms; it is at most 1 ms, which is just below tombstone-grace",
        ),
    ] {
        let subject = Subject::Setting(setting);
        assert_rejected(&mut engine, set(setting, value), subject, reason);
    }
    for virtual_nodes in [0, 1_025] {
        let reason = format!("virtual nodes: {virtual_nodes} is out of range; expected 1 to 1024");
        let command = Command::VirtualNodes(virtual_nodes);
        assert_rejected(&mut engine, command, Subject::VirtualNodes, &reason);
    }
}

#[test]
fn rejects_other_dataset_and_empty_undo() {
    let mut engine = engine();
    let other_keys = Command::Open(Arc::new(ClusterSpec::fresh(1)));
    assert_rejected(
        &mut engine,
        other_keys,
        Subject::Situation,
        "different dataset",
    );
    assert_rejected(&mut engine, Command::Undo, Subject::Undo, "nothing to undo");
}

#[test]
fn rejects_draining_last_storage_node() {
    let mut engine = engine();
    run(
        &mut engine,
        [Command::Remove((1..=7).map(NodeId).collect())],
    );
    let last = NodeId(8);
    for (command, subject) in [
        (Command::Remove(vec![last]), Subject::Removal(vec![last])),
        (Command::Reweight(last, Weight::ZERO), Subject::Weight(last)),
    ] {
        assert_rejected(
            &mut engine,
            command,
            subject,
            "the last storage node, node-8,",
        );
    }
    assert_eq!(answer_to(&mut engine, get("key-1")), values(&["1"]));
}

#[test]
fn quorum_is_capped_by_node_count() {
    let mut engine = engine();
    run(
        &mut engine,
        [Command::Remove((1..=6).map(NodeId).collect())],
    );
    let requested = vec![(Setting::N, 5), (Setting::R, 3), (Setting::W, 4)];
    run(&mut engine, [Command::Set(requested.clone())]);
    let settings = full_snapshot(&mut engine)
        .situation
        .unwrap()
        .settings
        .clone();
    for (setting, value) in requested {
        assert_eq!(settings.get(setting), value);
    }
    assert_eq!(table(&mut engine).effective, (2, 2, 2));
    assert_eq!(answer_to(&mut engine, put("k", "v")), STORED);
    assert_eq!(answer_to(&mut engine, get("k")), values(&["v"]));
}

#[test]
fn rejects_duplicate_and_reserved_names() {
    let mut spec = ClusterSpec {
        keys: own_keys(KEYS),
        ..ClusterSpec::fresh(1)
    };
    spec.nodes[1].name = spec.nodes[0].name.clone();
    let error = Engine::new(spec, keyspace(KEYS)).unwrap_err();
    assert!(matches!(
        error,
        CommandError::Situation(SpecError::NameTwice(_))
    ));
    let mut taken = ClusterSpec {
        keys: own_keys(KEYS),
        ..ClusterSpec::fresh(1)
    };
    taken.nodes[0].name = COORDINATOR_NAME.parse().unwrap();
    let error = Engine::new(taken, keyspace(KEYS)).unwrap_err();
    assert!(matches!(error, CommandError::Ring(RingError::NameTaken(_))));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn rejects_excessive_weight() {
    let mut engine = engine();
    let reweight = |weight: &str| Command::Reweight(NodeId(1), weight.parse().unwrap());
    run(&mut engine, [Command::VirtualNodes(1_024), reweight("64")]);
    let subject = Subject::Weight(NodeId(1));
    assert_rejected(&mut engine, reweight("65"), subject, "virtual nodes");
}
