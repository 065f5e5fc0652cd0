//! Tests of the engine state reducer.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::dataset::loading::{Loading, Stage};
use ringlab_sim::internal::engine::protocol::{Command, CommandError, Refusal, Revisions, Setting};

use super::*;

fn frame(snapshot: Snapshot) -> EngineUpdate {
    let mut frame = Box::<Frame>::default();
    frame.snapshot = snapshot;
    EngineUpdate::Frame {
        frame,
        refresh: false,
    }
}

fn command(command: Command, number: u64) -> EngineUpdate {
    EngineUpdate::Sent(command.into(), number)
}

fn snapshot(number: u64, nodes: u64, table: Option<NodeTable>) -> EngineUpdate {
    frame(Snapshot {
        number,
        revisions: Revisions {
            nodes,
            ..Revisions::default()
        },
        nodes: table,
        ..Snapshot::default()
    })
}

/// Returns a snapshot with one queued change.
fn waiting(spec: Option<Arc<ClusterSpec>>) -> EngineUpdate {
    frame(Snapshot {
        number: 6,
        waiting: 1,
        situation: spec,
        ..Snapshot::default()
    })
}

fn reduce_all(update: Vec<EngineUpdate>) -> Rc<EngineState> {
    update
        .into_iter()
        .fold(Rc::new(EngineState::default()), Reducible::reduce)
}

#[test]
fn keeps_section_with_unchanged_revision() {
    let state = reduce_all(vec![
        snapshot(1, 4, Some(NodeTable::default())),
        snapshot(2, 4, None),
    ]);
    assert_eq!((state.number, state.nodes.revision()), (2, 4));
    assert!(state.nodes.get().is_some());
}

#[test]
fn drops_section_when_new_revision_is_empty() {
    let state = reduce_all(vec![
        snapshot(1, 4, Some(NodeTable::default())),
        snapshot(2, 5, None),
    ]);
    assert!(state.nodes.get().is_none());
}

#[test]
fn sections_of_different_clusters_differ() {
    let first = reduce_all(vec![
        EngineUpdate::Opened,
        snapshot(1, 1, Some(NodeTable::default())),
    ]);
    let second = Rc::clone(&first).reduce(EngineUpdate::Opened);
    assert_eq!(
        second.nodes.revision(),
        0,
        "opening a cluster resets all revisions"
    );
    let second = second.reduce(snapshot(1, 1, Some(NodeTable::default())));
    assert!(first.nodes != second.nodes);
}

#[test]
fn edit_or_command_clears_refusal() {
    let weight = |node| Subject::Weight(NodeId(node));
    let refused = Snapshot {
        refusals: vec![Refusal {
            subject: weight(2),
            reason: CommandError::TooManyWaiting,
        }],
        ..Snapshot::default()
    };
    let state = reduce_all(vec![
        frame(refused),
        snapshot(2, 0, None),
        EngineUpdate::Edited(weight(3)),
    ]);
    let reason = state.refusals.reason(&weight(2)).unwrap();
    assert_eq!(
        reason,
        crate::format::text::reason(&CommandError::TooManyWaiting)
    );
    assert_eq!(state.refusals.reason(&weight(3)), None);
    assert_eq!(state.refusals.reason(&Subject::Zone(NodeId(2))), None);
    for update in [EngineUpdate::Edited(weight(2)), command(Command::Settle, 3)] {
        let state = Rc::clone(&state).reduce(update);
        assert_eq!(state.refusals, Refusals::default());
    }
}

#[test]
fn unrelated_edit_returns_same_state() {
    let state = reduce_all(vec![snapshot(1, 0, None)]);
    let edited = Rc::clone(&state).reduce(EngineUpdate::Edited(Subject::Setting(Setting::N)));
    assert!(Rc::ptr_eq(&state, &edited));
}

#[test]
fn counts_only_sent_commands() {
    let before = reduce_all(vec![
        snapshot(1, 0, None),
        EngineUpdate::Edited(Subject::Setting(Setting::N)),
    ]);
    assert_eq!(before.sent, CommandCount::default());
    let sent = Rc::clone(&before).reduce(command(Command::Settle, 1));
    assert!(sent.sent != before.sent);
    let opened = Rc::clone(&sent).reduce(EngineUpdate::Opened);
    assert_eq!(opened.sent, sent.sent, "opening is not a command");
}

#[test]
fn counts_loads_with_identical_outcomes() {
    let ended = || EngineUpdate::Loaded(LoadOutcome::Cancelled);
    let state = reduce_all(vec![ended(), EngineUpdate::Opened, ended()]);
    assert_eq!(state.load_count, 2);
}

#[test]
fn edit_is_pending_until_applied_or_refused() {
    let (subject, weight) = (Subject::Weight(NodeId(2)), "3".parse().unwrap());
    let sent = command(Command::Reweight(NodeId(2), weight), 5);
    let reply = |number, waiting| {
        frame(Snapshot {
            number,
            waiting,
            ..Snapshot::default()
        })
    };
    let queued = reduce_all(vec![sent, reply(4, 0), reply(5, 2)]);
    assert_eq!(queued.pending.get(&subject).as_deref(), Some("3"));
    assert_eq!(queued.pending.get(&Subject::Zone(NodeId(2))), None);
    let ended = Rc::clone(&queued).reduce(reply(6, 0));
    assert_eq!(ended.pending, PendingEdits::default());
    let mut spec = ClusterSpec::fresh(1);
    spec.nodes[1].weight = weight;
    let applied = frame(Snapshot {
        number: 6,
        waiting: 1,
        situation: Some(Arc::new(spec)),
        ..Snapshot::default()
    });
    let applied = Rc::clone(&queued).reduce(applied);
    assert_eq!(applied.pending, PendingEdits::default());
    let refused = frame(Snapshot {
        number: 6,
        waiting: 1,
        refusals: vec![Refusal {
            subject,
            reason: CommandError::TooManyWaiting,
        }],
        ..Snapshot::default()
    });
    assert_eq!(queued.reduce(refused).pending, PendingEdits::default());
}

#[test]
fn removal_is_pending_until_node_leaves_spec() {
    let subject = Subject::Removal(vec![NodeId(2)]);
    let sent = command(Command::Remove(vec![NodeId(2)]), 5);
    let mut spec = ClusterSpec::fresh(1);
    let queued = reduce_all(vec![sent, waiting(Some(Arc::new(spec.clone())))]);
    assert!(queued.pending.get(&subject).is_some());
    spec.nodes.retain(|node| node.id != NodeId(2));
    let applied = queued.reduce(waiting(Some(Arc::new(spec))));
    assert_eq!(applied.pending, PendingEdits::default());
}

#[test]
fn command_or_load_clears_failure_report() {
    let failed = reduce_all(vec![EngineUpdate::Loaded(LoadOutcome::Cancelled)]);
    assert!(failed.report.is_some());
    let loading = Loading {
        stage: Stage::Reading,
        done: 0,
        total: None,
        rows: 0,
        bad_rows: 0,
    };
    let loading = EngineUpdate::Loading(LoadingState {
        label: String::new(),
        loading,
    });
    for update in [command(Command::Settle, 1), loading] {
        assert!(Rc::clone(&failed).reduce(update).report.is_none());
    }
}

#[test]
fn virtual_node_count_is_pending_until_reply() {
    let queued = reduce_all(vec![
        command(Command::VirtualNodes(99), 5),
        snapshot(4, 0, None),
    ]);
    let shown = queued.pending.get(&Subject::VirtualNodes);
    assert_eq!(shown.as_deref(), Some("99"));
    assert_eq!(
        queued.reduce(waiting(None)).pending,
        PendingEdits::default()
    );
}

#[test]
fn layout_setting_is_pending_until_applied() {
    let subject = Subject::Setting(Setting::N);
    let sent = command(Command::Set(vec![(Setting::N, 5)]), 5);
    let queued = reduce_all(vec![sent, waiting(None)]);
    assert_eq!(queued.pending.get(&subject).as_deref(), Some("5"));
    let mut spec = ClusterSpec::fresh(1);
    spec.settings = spec.settings.with(&[(Setting::N, 5)]).unwrap();
    let applied = queued.reduce(waiting(Some(Arc::new(spec))));
    assert_eq!(applied.pending, PendingEdits::default());
}

#[test]
fn panels_skip_routine_frames_but_not_commands() {
    let state = reduce_all(vec![snapshot(1, 1, None)]);
    let is_skipped = |update| Throttled(state.clone()) == Throttled(state.clone().reduce(update));
    assert!(is_skipped(snapshot(2, 2, None)));
    assert!(!is_skipped(command(Command::Undo, 2)));
}
