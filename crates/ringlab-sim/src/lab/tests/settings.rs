//! What a lab's nodes have because they start as the server's do.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::Answer;

const LIMIT: Setting = Setting::SiblingBytesMax;

fn assert_limit(lab: &mut Lab, expected: u64) {
    let frame = lab.wait(1);
    let mut shown = Setting::ALL.into_iter().zip(frame.settings);
    let (_, state) = shown.find(|(setting, _)| *setting == LIMIT).unwrap();
    assert_eq!((state.requested, state.value), (expected, expected));
    for node in lab.engine().cluster().nodes() {
        assert_eq!(node.settings().get(LIMIT), expected);
    }
}

#[test]
fn every_node_has_the_engines_clock() {
    let mut lab = lab(0);
    lab.then(Command::VirtualNodes(4), 1);
    lab.then(add_node(), 1);
    lab.then(Fault::Wipe(NodeId(2)), 1);
    lab.then(Fault::Heal, 1);
    let engine = lab.engine();
    assert_eq!(engine.unix_millis(), 1_800_000_004_000);
    for node in engine.cluster().nodes() {
        assert_eq!(node.expiry_clock(engine.now()), engine.unix_millis());
    }
}

#[test]
fn a_sibling_beyond_the_byte_limit_is_refused() {
    let mut lab = lab(0);
    lab.then(Action::set(LIMIT, 6), 1);
    lab.then(get(User::Ben, "cart"), 1);
    lab.then(put(User::Ada, "cart", "green tea"), 1);
    let trace = lab.then(put(User::Ben, "cart", "milk"), 1).snapshot.trace;
    let refusal = ringlab_core::store::Refusal::SiblingsTooLarge {
        bytes: 13,
        limit: 6,
    };
    assert_eq!(trace.unwrap().answer, Some(Answer::Refused(refusal)));
}

#[test]
fn a_later_setting_survives_rebuilds_joins_undo_and_links() {
    let mut lab = lab(0);
    lab.control(Action::set(LIMIT, 1_000));
    assert_limit(&mut lab, 1_000);
    lab.control(Command::Undo);
    assert_limit(&mut lab, LIMIT.default());
    for command in [Command::Redo, Command::VirtualNodes(4), add_node()] {
        lab.control(command);
        assert_limit(&mut lab, 1_000);
    }
    // The link has the setting as an action first, and as part of the initial state afterwards.
    for _ in 0..2 {
        let fragment = lab.link().to_fragment().unwrap();
        assert!(fragment.starts_with("v5."));
        let mut replayed = open(Link::from_fragment(&fragment).unwrap());
        replayed.wait(0);
        assert_eq!(replayed.engine().history(), lab.engine().history());
        assert_limit(&mut replayed, 1_000);
        lab.control(Control::ClearHistory);
    }
}

#[test]
fn an_invalid_setting_is_explained_and_not_recorded() {
    let mut lab = lab(0);
    for (name, message) in [
        ("sibling-bytes-max", "it must be from"),
        ("colour", "unknown"),
    ] {
        let errors = lab.then(Action::Set(name.into(), 0), 0).errors;
        assert!(errors[0].to_string().contains(message), "{errors:?}");
    }
    assert!(lab.link().to_fragment().unwrap().starts_with("v3."));
}
