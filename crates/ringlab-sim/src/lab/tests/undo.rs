//! Taking back actions of every kind.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

const UNDO: Control = Control::Undo { keep: 0 };

fn state(lab: &mut Lab) -> impl PartialEq + std::fmt::Debug + use<> {
    let frame = lab.wait(0);
    (
        lab.link(),
        frame.snapshot.history,
        frame.health,
        frame.history,
        frame.queued,
    )
}

#[test]
fn each_undo_restores_the_exact_state_before_an_action() {
    let mut lab = open(start(
        10,
        &[(Setting::N, 1), (Setting::R, 1), (Setting::W, 1)],
    ));
    let mut states = Vec::new();
    for (action, seconds) in [
        (put(User::Ada, "cart", "tea").into(), 11),
        (Fault::Wipe(NodeId(1)).into(), 0),
        (Action::AcceptLoss, 1),
        (add_node().into(), 1),
        (Command::VirtualNodes(2).into(), 0),
        (Action::PacketLoss(5), 12),
    ] {
        states.push(state(&mut lab));
        assert!(lab.then(action, seconds).undoable.is_some());
    }
    let last = lab.wait(0);
    while let Some(before) = states.pop() {
        lab.control(UNDO);
        assert_eq!(state(&mut lab), before);
    }
    assert_eq!(lab.wait(0).undoable, None);
    while lab.then(Control::Redo, 1).redoable.is_some() {}
    let again = lab.wait(0);
    assert_eq!(
        (again.health.keys, again.queued),
        (last.health.keys, last.queued)
    );
}

#[test]
fn undo_crosses_a_fresh_start_but_keeps_a_prepared_run() {
    let (mut old, mut new) = (lab(0), lab(0));
    old.then(Fault::Crash(NodeId(1)), 1);
    assert_eq!(old.then(Control::Undo { keep: 1 }, 0).actions, 1);
    new.start_after(old);
    assert_eq!(new.wait(1).undoable.as_deref(), Some("Start over"));
    let down =
        [UNDO, UNDO, Control::Redo, Control::Redo].map(|it| new.then(it, 1).health.down.len());
    assert_eq!(down, [1, 0, 1, 0]);
}
