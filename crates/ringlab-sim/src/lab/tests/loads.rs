//! Tests that loading other keys replays a run, and that Undo restores the earlier run.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::{Cause, Condition, UndoAction};

const UNDO: Control = Control::Undo { keep: 0 };
const ONE_COPY: &[(Setting, u64)] = &[(Setting::N, 1), (Setting::R, 1), (Setting::W, 1)];

impl Lab {
    fn load_own(&mut self, label: &str, keys: u32) -> Frame {
        let source = KeySource::Own {
            label: label.into(),
            keys: keys.into(),
        };
        self.load(source, keyspace(keys));
        self.wait(0)
    }

    fn load_words(&mut self) -> Frame {
        self.load(KeySource::words(), words::keyspace());
        self.wait(0)
    }

    fn causes(&self) -> Vec<Cause> {
        let entries = self.timeline.run.history.entries().iter();
        entries.map(|entry| entry.cause.clone()).collect()
    }
}

#[test]
fn a_load_keeps_the_history_the_faults_and_what_waits() {
    let mut lab = lab(10);
    lab.then(add_node(), 2);
    lab.then(Fault::Crash(NodeId(3)), 1);
    lab.then(add_node(), 1);
    lab.then(add_node(), 0);
    let (before, causes) = (lab.then(Command::VirtualNodes(2), 1), lab.causes());
    let after = lab.load_words();
    assert_eq!((after.health.keys, lab.causes()), (12, causes));
    assert_eq!(after.health.down, [(NodeId(3), Condition::Crashed)]);
    assert_eq!((after.blockers.len(), after.queued), (1, before.queued));
    assert_eq!(after.undoable.as_deref(), Some("Load keys"));
    assert!(after.notices.is_empty());

    let mut opened = Lab::open(lab.link(), words::keyspace()).unwrap();
    assert_eq!(opened.wait(0).snapshot.history, after.snapshot.history);

    lab.load(KeySource::Sample, keyspace(KEYS));
    assert_eq!(lab.wait(0).snapshot.history, before.snapshot.history);
}

#[test]
fn a_load_does_not_return_a_run_that_took_the_same_actions_at_other_times() {
    let mut lab = lab(0);
    lab.then(add_node(), 2);
    lab.then(Fault::Crash(NodeId(3)), 1);
    assert!(lab.load_words().blockers.is_empty());
    lab.load(KeySource::Sample, keyspace(KEYS));
    let mut fresh = self::lab(0);
    fresh.start_after(lab);
    fresh.then(add_node(), 0);
    assert_eq!(fresh.then(Fault::Crash(NodeId(3)), 1).blockers.len(), 1);
    assert_eq!(fresh.load_words().blockers.len(), 1);
}

#[test]
fn a_rewound_run_returns_with_its_later_actions() {
    for by_undo in [false, true] {
        let mut lab = lab(0);
        lab.then(add_node(), 2);
        lab.then(Fault::Crash(NodeId(3)), 2);
        lab.load_words();
        let left = lab.then(Control::Seek(at(1)), 0);
        lab.load(KeySource::Sample, keyspace(KEYS));
        assert_eq!(lab.wait(0).actions, 1);
        let back = if by_undo {
            lab.then(UNDO, 0)
        } else {
            lab.load_words()
        };
        assert_eq!((back.snapshot.now, back.end), (at(1), left.end));
        assert_eq!(lab.wait(2).health.down.len(), 1);
    }
}

#[test]
fn a_load_replays_nothing_after_the_history_is_cleared() {
    let mut lab = lab(10);
    lab.then(add_node(), 2);
    lab.then(Fault::Crash(NodeId(3)), 1);
    lab.control(Control::ClearHistory);
    let frame = lab.load_words();
    assert_eq!(frame.health.keys, 12);
    assert!(frame.health.down.is_empty());
    assert!(lab.link().actions.is_empty());
}

#[test]
fn a_load_keeps_the_other_branches_and_the_later_actions() {
    let mut lab = lab(0);
    lab.wait(2);
    lab.then(Fault::Crash(NodeId(3)), 2);
    lab.then(Control::Seek(at(1)), 0);
    lab.then(Fault::Crash(NodeId(4)), 2);
    lab.then(Fault::Crash(NodeId(5)), 2);
    lab.then(Control::Seek(at(2)), 0);
    let down = |frame: Frame| {
        assert_eq!(frame.health.keys, 12);
        Vec::from_iter(frame.health.down.iter().map(|(node, _)| node.0))
    };
    assert_eq!(down(lab.load_words()), [4]);
    for (branch, nodes) in [(1, &[3][..]), (2, &[4, 5]), (3, &[4])] {
        assert_eq!(down(lab.then(Control::Switch(branch), 0)), nodes);
    }
}

#[test]
fn clearing_the_history_can_be_undone() {
    let mut lab = lab(10);
    lab.load_own("mine", 50);
    let before = lab.then(add_node(), 2);
    lab.then(Control::ClearHistory, 1);
    let after = lab.then(UNDO, 0);
    assert_eq!(after.snapshot.history, before.snapshot.history);
    assert_eq!(after.unloaded, None);
}

#[test]
fn an_action_waits_for_what_had_ended_before_it() {
    let mut lab = lab(0);
    lab.load_words();
    for action in [
        Action::from(add_node()),
        Fault::Wipe(NodeId(1)).into(),
        Fault::Restart(NodeId(1)).into(),
        Fault::Crash(NodeId(2)).into(),
        put(User::Ada, "cart", "tea").into(),
    ] {
        lab.control(action);
        lab.then(Command::Settle, 0);
    }
    let frame = lab.load_own("many", 5_000);
    assert!(lab.engine().is_settled());
    assert_eq!(frame.health.down, [(NodeId(2), Condition::Crashed)]);
}

#[test]
fn a_fault_still_interrupts_a_change_that_has_become_quicker() {
    let mut lab = Lab::open(start(0, ONE_COPY), keyspace(5_000)).unwrap();
    lab.control(add_node());
    let mut finished = Lab::open(lab.link(), keyspace(5_000)).unwrap();
    let end = finished.then(Command::Settle, 0).snapshot.now;
    lab.advance(end.since(Instant::ZERO).mul_f64(0.7));
    assert_eq!(lab.then(Fault::Crash(NodeId(1)), 3).blockers.len(), 1);
    assert_eq!(lab.load_words().blockers.len(), 1);
}

#[test]
fn long_pauses_are_shortened() {
    let mut lab = lab(0);
    lab.wait(45);
    lab.then(Fault::Crash(NodeId(1)), 2);
    assert_eq!(lab.load_words().snapshot.now, at(32));
}

#[test]
fn an_action_that_cannot_be_replayed_is_named_and_kept() {
    let mut link = start(0, &[]);
    let actions = [Action::Decide(7, Fate::Deliver), add_node().into()];
    link.actions = actions.map(|it| TimedAction::new(at(1), it)).into();
    link.at = at(2);
    let mut lab = open(link);
    lab.wait(0);
    assert_eq!(
        lab.load_words().notices,
        [
            "Action 1 (Deliver a message) could not be replayed on these keys: that message is no longer held."
        ]
    );
    assert_eq!(lab.link().actions.len(), 2);
    assert!(lab.then(add_node(), 0).notices.is_empty());
}

#[test]
fn a_replay_reports_its_progress_and_survives_another_load_or_a_stop() {
    let mut lab = lab(10);
    for _ in 0..3 {
        lab.then(add_node(), 2);
    }
    let causes = lab.causes();
    let begin = |lab: &mut Lab| {
        lab.load(KeySource::words(), words::keyspace());
        let mut slices = 0..5;
        let frame = lab.poll(Poll::default(), || slices.next().is_some());
        let seeking = frame.seeking.unwrap();
        assert_eq!((seeking.target, seeking.last_action), (Some(at(6)), at(4)));
        assert!(seeking.fraction < 0.5);
        assert_eq!(lab.destination().actions.len(), 3);
    };
    begin(&mut lab);
    lab.load_own("mine", 3);
    assert_eq!(lab.causes(), causes);
    assert_eq!(lab.then(UNDO, 0).health.keys, 12);
    assert_eq!(lab.causes(), causes);

    lab.then(UNDO, 0);
    begin(&mut lab);
    assert_eq!(lab.then(Control::CancelSeek, 0).end, at(6));
    lab.wait(6);
    assert_eq!(lab.causes(), causes);
}

#[test]
fn undo_and_redo_go_through_loads_and_actions_in_turn() {
    let mut lab = lab(10);
    lab.then(add_node(), 1);
    lab.load_own("mine", 3);
    lab.then(add_node(), 1);
    lab.load_words();
    lab.load_own("other", 5);
    let mut step = |control| {
        let frame = lab.then(control, 1);
        (frame.health.keys, frame.actions, frame.unloaded.is_some())
    };
    assert_eq!(
        [UNDO; 5].map(&mut step),
        [
            (12, 2, true),
            (3, 2, false),
            (3, 1, false),
            (500, 1, true),
            (500, 0, false)
        ]
    );
    let redone = [const { Control::Redo }; 5].map(|it| step(it).0);
    assert_eq!(redone, [500, 3, 3, 12, 5]);
}

#[test]
fn the_undo_command_crosses_a_load_too() {
    let mut lab = lab(10);
    let before = lab.then(add_node(), 3);
    let loaded = lab.load_own("empty", 0);
    assert_eq!((loaded.health.nodes, loaded.health.keys), (9, 0));
    assert_eq!(loaded.snapshot.undo, Some(UndoAction::Load));
    assert_eq!(lab.then(Command::Undo, 0).series, before.series);
    assert_eq!(lab.then(Command::Redo, 0).series, loaded.series);
}

#[test]
fn own_keys_outlast_other_runs_and_never_go_silently() {
    let mut lab = lab(0);
    lab.load_own("mine", 3);
    for _ in 0..30 {
        assert!(lab.load_words().notices.is_empty());
    }
    let mut fresh = self::lab(0);
    fresh.start_after(lab);
    while fresh.then(UNDO, 0).undoable.is_some() {}
    assert_eq!(fresh.wait(0).health.keys, 3);

    let notices = (0..21).flat_map(|_| fresh.load_own("next", 4).notices);
    assert!(notices.eq(["Undo can no longer return to your earlier keys from mine."]));
}
