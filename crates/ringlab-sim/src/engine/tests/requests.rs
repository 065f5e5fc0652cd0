//! Tests for client requests and their traces.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn put_get_delete() {
    let mut engine = engine();
    assert_eq!(
        answer_to(&mut engine, get("key-9")),
        values(&["9"]),
        "a loaded row's value"
    );
    assert_eq!(answer_to(&mut engine, put("key-9", "nine")), STORED);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["nine"]));
    assert_eq!(answer_to(&mut engine, put("key-9", "")), STORED);
    assert_eq!(
        answer_to(&mut engine, get("key-9")),
        values(&[""]),
        "an empty value is a value"
    );
    assert_eq!(answer_to(&mut engine, delete("key-9")), STORED);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&[]));
    assert_eq!(answer_to(&mut engine, put("key-9", "again")), STORED);
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["again"]));
    assert_eq!(answer_to(&mut engine, get("nobody")), values(&[]));
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn node_table_includes_writes() {
    let mut engine = engine();
    let total = |engine: &mut Engine| {
        let table = table(engine);
        let primaries: Load = table.rows.iter().map(|row| row.primary).sum();
        assert_eq!(primaries, table.total, "each key has one primary");
        table.total
    };
    let before = total(&mut engine);
    run(
        &mut engine,
        [
            put("new", "value"),
            delete("key-1999"),
            delete("never there"),
        ],
    );
    let after = total(&mut engine);
    assert_eq!(after.keys, before.keys);
    assert_eq!(after.requests, before.requests - 1_999);
    assert_eq!(after.bytes, before.bytes + 8 - "key-19991999".len() as u64);
}

#[test]
fn traces_put_to_quorum() {
    let mut engine = engine();
    run(&mut engine, [put("key-3", "three")]);
    let trace = full_snapshot(&mut engine).trace.unwrap();
    assert_eq!(
        (trace.coordinator, trace.token),
        (COORDINATOR, token(b"key-3"))
    );
    assert!(trace.steps.windows(2).all(|pair| pair[0].at <= pair[1].at));
    let owners = engine
        .rings
        .current()
        .preference_list(trace.token, engine.spec.settings.replication());
    let mut contacted: Vec<NodeId> = Vec::new();
    let mut quorums = Vec::new();
    for step in &trace.steps {
        match &step.what {
            StepKind::Ask { replicas, needed } => {
                assert_eq!(*needed, 2);
                contacted.extend(replicas);
            }
            StepKind::Coordinate { read } => quorums.push((*read, 0)),
            StepKind::Reply {
                counted, needed, ..
            } => {
                let (_, last) = quorums.last_mut().unwrap();
                assert_eq!(*counted, *last + 1, "replies are counted one at a time");
                assert!(counted <= needed);
                *last = *counted;
            }
            _ => {}
        }
    }
    assert_eq!(
        quorums,
        [(true, 2), (false, 2)],
        "it reads for the context, then writes"
    );
    assert!(contacted.iter().all(|node| owners.contains(node)));
    assert_eq!(
        trace
            .steps
            .iter()
            .filter(|step| step.what == StepKind::Quorum)
            .count(),
        2
    );

    // The client now has the context, so the next put skips the read.
    run(&mut engine, [put("key-3", "drei")]);
    let steps = full_snapshot(&mut engine).trace.unwrap().steps;
    let rounds = steps
        .iter()
        .filter(|step| matches!(step.what, StepKind::Coordinate { .. }));
    assert_eq!(rounds.count(), 1);
}

#[test]
fn context_transfers_between_clients() {
    let mut engine = engine();
    let by_ben = |value: &str| {
        let (key, value) = (b"cart".to_vec(), value.into());
        Command::Request(User::Ben, Request::Put { key, value })
    };
    run(&mut engine, [by_ben("tea"), put("cart", "tea, milk")]);
    let key = Key::new(b"cart").unwrap();
    let (ada, cluster) = engine.client(User::Ada);
    let context = ada.context(&key, cluster);
    let (ben, _) = engine.client(User::Ben);
    let truncated = ben.import_context(key.clone(), &context[1..], cluster);
    assert_eq!(truncated, Err(ContextError::Corrupt));
    assert_eq!(ben.import_context(key, &context, cluster), Ok(()));
    run(&mut engine, [by_ben("rice")]);
    assert_eq!(answer_to(&mut engine, get("cart")), values(&["rice"]));
}

#[test]
fn writes_replace_no_sibling_that_their_client_has_not_read() {
    let mut engine = engine();
    let by_ben = |request| Command::Request(User::Ben, request);
    let (key, value) = (b"cart".to_vec(), "tea".into());
    let ben_reads = by_ben(Request::Get { key: key.clone() });
    run(&mut engine, [put("cart", "bread"), ben_reads]);
    run(
        &mut engine,
        [put("cart", "milk"), by_ben(Request::Put { key, value })],
    );
    run(
        &mut engine,
        [put("cart", "jam"), put("cart", "rice"), delete("cart")],
    );
    assert_eq!(
        answer_to(&mut engine, get("cart")),
        values(&["tea", "jam", "rice"])
    );
    assert_eq!(answer_to(&mut engine, put("cart", "all three")), STORED);
}

#[test]
fn empty_context_supersedes_nothing() {
    let mut engine = engine();
    run(&mut engine, [get("cart")]);
    let key = Key::new(b"cart").unwrap();
    let (ada, cluster) = engine.client(User::Ada);
    let context = ada.context(&key, cluster);
    run(&mut engine, [put("cart", "tea")]);
    let (ben, _) = engine.client(User::Ben);
    assert_eq!(ben.import_context(key, &context, cluster), Ok(()));
    let (key, value) = (b"cart".to_vec(), "milk".into());
    let milk = Command::Request(User::Ben, Request::Put { key, value });
    assert_eq!(answer_to(&mut engine, milk), Answer::Stored { beside: 1 });
}

#[test]
fn concurrent_put_survives_delete() {
    let mut engine = engine();
    let by_ben = |request| Command::Request(User::Ben, request);
    let read = |key: &str| by_ben(Request::Get { key: key.into() });
    run(&mut engine, [read("cart"), read("list")]);
    run(&mut engine, [put("cart", "milk")]);
    let key = b"cart".to_vec();
    let deleted = answer_to(&mut engine, by_ben(Request::Delete { key }));
    assert_eq!(deleted, Answer::Stored { beside: 1 });
    assert_eq!(answer_to(&mut engine, get("cart")), values(&["milk"]));
    assert_eq!(table(&mut engine).total.keys, u64::from(KEYS) + 1);
    // A tombstone does not count as a sibling value.
    run(&mut engine, [put("list", "milk"), delete("list")]);
    let (key, value) = (b"list".to_vec(), b"tea".to_vec());
    let written = answer_to(&mut engine, by_ben(Request::Put { key, value }));
    assert_eq!(written, STORED);
}

#[test]
fn write_refreshes_inspection() {
    let mut engine = engine();
    let target = Inspect::Token(token(b"key-9"));
    run(&mut engine, [Command::Inspect(target)]);
    let seen = full_snapshot(&mut engine).revisions;
    run(&mut engine, [delete("key-9")]);
    let Some(Inspection::Range { has_key, .. }) = engine.snapshot(seen).inspection else {
        panic!("expected a range inspection")
    };
    assert!(!has_key);
}

#[test]
fn contexts_stay_valid_until_other_data_is_loaded() {
    let mut engine = engine();
    let before = engine.client(User::Ada).1;
    run(
        &mut engine,
        [put("k", "v"), Command::VirtualNodes(64), Command::Undo],
    );
    assert_eq!(engine.client(User::Ada).1, before);
    engine.load(own_keys(10), keyspace(10));
    let (client, cluster) = engine.client(User::Ada);
    assert_ne!(cluster, before);
    assert_eq!(client.contexts(), 0);
}

#[test]
fn rebuild_ends_requests_in_flight() {
    let mut engine = engine();
    engine.handle(put("k", "v"));
    engine.handle(Command::VirtualNodes(64));
    assert_eq!(engine.client(User::Ada).0.in_flight(), 0);
    assert_eq!(engine.now(), Instant::ZERO);
}

#[test]
fn change_report_includes_written_keys() {
    let mut engine = engine_with(ClusterSpec::fresh(7), 0);
    run(&mut engine, [add(1)]);
    assert_eq!(
        full_snapshot(&mut engine).change.unwrap().hottest,
        None,
        "there are no requests"
    );
    run(&mut engine, (0..60).map(|key| put(&format!("{key}"), "v")));
    run(&mut engine, [add(1)]);
    let change = full_snapshot(&mut engine).change.unwrap();
    assert!(change.modulo.unwrap().keys > 30 && change.moved.keys < 30);
}
