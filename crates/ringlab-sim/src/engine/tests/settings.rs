//! Tests for changing settings on a running cluster without data loss or a rebuild.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::{CurrentSetting, CurrentSettings, Fault};

/// Long enough for a setting to reach every node.
const PROPAGATION_TIME: Duration = Duration::from_millis(20);

fn current_settings(engine: &mut Engine) -> CurrentSettings {
    full_snapshot(engine).settings.unwrap()
}

fn current_setting(engine: &mut Engine, setting: Setting) -> CurrentSetting {
    current_settings(engine).all[setting as usize]
}

/// Returns a different value for `setting` that is consistent with the other settings.
fn different_value(engine: &Engine, setting: Setting) -> u64 {
    let current = engine.spec.settings.get(setting);
    match setting {
        Setting::BucketCount => 2 * current,
        Setting::GossipInterval => current + 1,
        _ if current > setting.minimum() => current - 1,
        _ => current + 1,
    }
}

#[test]
fn every_setting_changes_at_runtime() {
    let mut engine = engine();
    run(&mut engine, [put("kept", "always")]);
    let (mut epoch, mut layout) = (0, 0);
    for setting in Setting::ALL {
        let value = different_value(&engine, setting);
        run(&mut engine, [set(setting, value)]);
        engine.advance(PROPAGATION_TIME);
        let since = if setting.is_layout_setting() {
            layout += 1;
            layout
        } else {
            epoch += 1;
            epoch
        };
        let expected = CurrentSetting {
            setting,
            value,
            since,
        };
        assert_eq!(
            current_setting(&mut engine, setting),
            expected,
            "{}",
            setting.name()
        );
        let current = current_settings(&mut engine);
        assert_eq!(
            (current.epoch, current.layout),
            (epoch, layout),
            "{}",
            setting.name()
        );
        assert_eq!((current.taken, current.nodes), (8, 8), "{}", setting.name());
        assert_eq!(
            full_snapshot(&mut engine).undo,
            Some(UndoAction::Set(setting, value))
        );
        for node in engine.cluster.nodes() {
            assert_eq!(
                node.settings().get(setting),
                value,
                "{} on {:?}",
                setting.name(),
                node.id()
            );
        }
        assert_eq!(
            answer_to(&mut engine, get("kept")),
            values(&["always"]),
            "{}",
            setting.name()
        );
    }
    assert_holds_owned_keys(&mut engine);
}

#[test]
fn unchanged_setting_is_noop() {
    let mut engine = engine();
    for setting in [Setting::N, Setting::GossipInterval] {
        let value = engine.spec.settings.get(setting);
        run(&mut engine, [set(setting, value)]);
    }
    let snapshot = full_snapshot(&mut engine);
    assert_eq!((snapshot.undo, snapshot.settings.unwrap().epoch), (None, 0));
}

#[test]
fn unchanged_layout_setting_starts_no_change() {
    let mut engine = engine();
    let values = vec![(Setting::N, 3), (Setting::ClockPairs, 10)];
    run(&mut engine, [Command::Set(values)]);
    assert!(engine.is_settled());
    assert_eq!(current_setting(&mut engine, Setting::ClockPairs).value, 10);
}

#[test]
fn paused_node_adopts_settings_on_resume() {
    let mut engine = engine();
    let node = NodeId(3);
    engine.handle(Command::Fault(Fault::Pause(node)));
    run(&mut engine, [set(Setting::ClockPairs, 10)]);
    engine.advance(PROPAGATION_TIME);
    let current = current_settings(&mut engine);
    assert_eq!((current.epoch, current.taken, current.nodes), (1, 7, 8));
    engine.handle(Command::Fault(Fault::Resume(node)));
    engine.advance(PROPAGATION_TIME);
    assert_eq!(current_settings(&mut engine).taken, 8);
}

#[test]
fn restarted_and_joining_nodes_adopt_settings() {
    let mut engine = engine();
    engine.handle(Command::Fault(Fault::Crash(NodeId(3))));
    run(&mut engine, [set(Setting::ClockPairs, 10)]);
    engine.advance(PROPAGATION_TIME);
    assert_eq!(current_settings(&mut engine).taken, 7);
    engine.handle(Command::Fault(Fault::Restart(NodeId(3))));
    engine.advance(Duration::from_secs(10));
    assert_eq!(current_settings(&mut engine).taken, 8);
    run(&mut engine, [add(1)]);
    engine.advance(PROPAGATION_TIME);
    let current = current_settings(&mut engine);
    assert_eq!((current.taken, current.nodes), (9, 9));
}

/// Raising N is a layout change: it copies data, preserves concurrent writes and queues later
/// changes.
#[test]
fn raising_n_copies_data_while_serving_requests() {
    let mut engine = engine();
    engine.handle(set(Setting::N, 5));
    let snapshot = full_snapshot(&mut engine);
    assert!(snapshot.transfer.is_some());
    assert_eq!(
        current_setting(&mut engine, Setting::N).value,
        3,
        "N is unchanged until the commit"
    );
    let nodes = snapshot.nodes.unwrap();
    assert_eq!(nodes.effective, (3, 2, 2), "reads use the old quorum");
    let report = snapshot.change.unwrap();
    assert_eq!(report.action, UndoAction::Set(Setting::N, 5));
    assert_eq!(
        (report.moved.keys, report.to_copy.keys),
        (0, 2 * u64::from(KEYS))
    );
    engine.handle(set(Setting::R, 4));
    assert_eq!(full_snapshot(&mut engine).waiting, 1);
    engine.handle(put("meanwhile", "written"));
    engine.handle(Command::Settle);
    assert_eq!(full_snapshot(&mut engine).refusals, []);
    assert_eq!(table(&mut engine).effective, (5, 4, 2));
    engine.advance(PROPAGATION_TIME);
    assert_holds_owned_keys(&mut engine);
    assert_eq!(
        answer_to(&mut engine, get("meanwhile")),
        values(&["written"])
    );
    run(&mut engine, [set(Setting::R, 2), set(Setting::N, 2)]);
    assert_holds_owned_keys(&mut engine);
    assert_eq!(
        answer_to(&mut engine, get("meanwhile")),
        values(&["written"])
    );
}

#[test]
fn lowering_r_reports_full_exchange() {
    let mut engine = engine();
    run(&mut engine, [add(1)]);
    let joined = table(&mut engine);
    run(&mut engine, [set(Setting::W, 3)]);
    engine.handle(set(Setting::R, 1));
    engine.advance(Duration::from_millis(1));
    let snapshot = full_snapshot(&mut engine);
    let (change, transfer) = (snapshot.change.unwrap(), snapshot.transfer.unwrap());
    assert_eq!((change.to_copy.keys, change.moved.keys), (0, 0));
    assert_eq!(change.sent_again.keys, 3 * u64::from(KEYS));
    assert_eq!(change.sent.keys, 3 * 2 * u64::from(KEYS));
    assert_eq!(transfer.planned.keys, change.sent.keys);
    engine.handle(Command::Settle);
    let before = |table: NodeTable| table.rows.into_iter().map(|row| row.before);
    let after = before(table(&mut engine));
    assert!(after.eq(before(joined)), "membership has not changed");
}

#[test]
fn non_layout_setting_applies_during_change() {
    let mut engine = engine();
    engine.handle(add(1));
    engine.advance(Duration::from_millis(1));
    engine.handle(set(Setting::Strictness, 1));
    let snapshot = full_snapshot(&mut engine);
    assert_eq!(
        (snapshot.refusals.as_slice(), snapshot.waiting),
        ([].as_slice(), 0)
    );
    assert_eq!(current_setting(&mut engine, Setting::Strictness).value, 1);
    engine.handle(Command::Settle);
    engine.advance(PROPAGATION_TIME);
    assert_eq!(current_settings(&mut engine).taken, 9);
}

/// Undoing a non-layout setting starts a new epoch and preserves faults and siblings.
#[test]
fn undoes_setting_without_rebuild() {
    let mut engine = engine();
    engine.handle(Command::Fault(Fault::Pause(NodeId(3))));
    run(
        &mut engine,
        [set(Setting::HintInterval, 500), Command::Undo],
    );
    assert_eq!(
        current_setting(&mut engine, Setting::HintInterval).value,
        1_000
    );
    assert_eq!(current_settings(&mut engine).epoch, 2);
    assert!(engine.cluster.is_paused(NodeId(3)));
    run(&mut engine, [Command::Redo]);
    assert_eq!(
        current_setting(&mut engine, Setting::HintInterval).value,
        500
    );
    assert_eq!(full_snapshot(&mut engine).redo, None);
}

#[test]
fn sloppy_quorum_accepts_write_that_strict_rejects() {
    let mut engine = engine();
    let replication = engine.spec.settings.replication();
    let replicas = engine
        .rings
        .current()
        .preference_list(token(b"key-9"), replication)
        .to_vec();
    for node in &replicas[1..] {
        engine.handle(Command::Fault(Fault::Crash(*node)));
    }
    engine.advance(Duration::from_secs(60));
    let refused = answer_to(&mut engine, put("key-9", "nine"));
    assert!(matches!(refused, Answer::Refused(_)), "{refused:?}");
    run(&mut engine, [set(Setting::Strictness, 1)]);
    assert_eq!(answer_to(&mut engine, put("key-9", "nine")), STORED);
    let snapshot = full_snapshot(&mut engine);
    let trace = snapshot.trace.unwrap();
    assert!(!trace.fallbacks.is_empty());
    let hints: u64 = snapshot
        .nodes
        .unwrap()
        .rows
        .iter()
        .map(|row| row.hints)
        .sum();
    assert!(hints >= trace.fallbacks.len() as u64, "{hints} hints");
    for node in &replicas[1..] {
        engine.handle(Command::Fault(Fault::Restart(*node)));
    }
    engine.advance(Duration::from_secs(60));
    let hint_count = |row: crate::engine::protocol::NodeRow| row.hints;
    assert_eq!(
        table(&mut engine)
            .rows
            .into_iter()
            .map(hint_count)
            .sum::<u64>(),
        0
    );
}

#[test]
fn last_writer_wins_drops_concurrent_value() {
    let mut engine = engine();
    run(&mut engine, [set(Setting::Merge, 1)]);
    let send = |user, request| Command::Request(user, request);
    let key = || b"key-9".to_vec();
    for user in [User::Ada, User::Ben] {
        answer_to(&mut engine, send(user, Request::Get { key: key() }));
    }
    for (user, value) in [(User::Ada, b"a"), (User::Ben, b"b")] {
        let put = Request::Put {
            key: key(),
            value: value.to_vec(),
        };
        answer_to(&mut engine, send(user, put));
    }
    let steps = full_snapshot(&mut engine).trace.unwrap().steps;
    let dropped = steps.iter().find_map(|step| match step.what {
        StepKind::Dropped(values) => Some(values),
        _ => None,
    });
    assert_eq!(dropped, Some(1), "Ada's value is dropped");
    assert_eq!(answer_to(&mut engine, get("key-9")), values(&["b"]));
}

#[test]
fn stalled_change_resumes_after_restart() {
    let mut engine = engine();
    engine.handle(Command::Fault(Fault::Crash(NodeId(3))));
    engine.handle(set(Setting::N, 4));
    engine.handle(Command::Settle);
    let transfer = full_snapshot(&mut engine).transfer.unwrap();
    assert!(transfer.is_stalled);
    assert_eq!(transfer.waits_for, [NodeId(3)]);
    engine.handle(Command::Fault(Fault::Restart(NodeId(3))));
    run(&mut engine, [Command::Settle]);
    assert!(full_snapshot(&mut engine).transfer.is_none());
    assert_holds_owned_keys(&mut engine);
}

/// A hedged read contacts R replicas first and the rest after a delay.
#[test]
fn traces_hedged_read() {
    let mut engine = engine();
    run(&mut engine, [set(Setting::HedgePercentile, 50)]);
    // Hedging needs latency samples.
    for _ in 0..50 {
        run(&mut engine, [get("key-9")]);
    }
    let replication = engine.spec.settings.replication();
    let replicas = engine
        .rings
        .current()
        .preference_list(token(b"key-9"), replication)
        .to_vec();
    engine.handle(Command::Fault(Fault::Pause(replicas[0])));
    engine.handle(Command::Fault(Fault::Pause(replicas[1])));
    run(&mut engine, [get("key-9")]);
    let steps = full_snapshot(&mut engine).trace.unwrap().steps;
    let position =
        |what: &dyn Fn(&StepKind) -> bool| steps.iter().position(|step| what(&step.what));
    let hedge = position(&|what| *what == StepKind::Hedge).expect("the read was hedged");
    let asks = steps
        .iter()
        .filter(|step| matches!(step.what, StepKind::Ask { .. }));
    assert_eq!(asks.count(), 2);
    assert!(matches!(steps[hedge + 1].what, StepKind::Ask { .. }));
}
