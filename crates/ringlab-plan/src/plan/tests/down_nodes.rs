//! A node that is down neither sends nor receives.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

const DOWN: &str = "192.0.2.1:80";

/// Three masters, of which the first has failed with the slots up to `last`.
fn failed_redis(last: u16) -> Topology {
    let [a, b, c] = ["a", "b", "c"].map(|digit| digit.repeat(40));
    parse(&format!(
        "{a} {DOWN}@1 master,fail - 0 0 1 disconnected 0-{last}\n\
         {b} 192.0.2.2:80@1 myself,master - 0 0 2 connected {}-15999\n\
         {c} 192.0.2.3:80@1 master - 0 0 3 connected 16000-16383\n",
        last + 1
    ))
}

fn planned(before: &Topology, edits: &[Edit]) -> Result<Analysis<Plan>, PlanError> {
    plan(before, &Change::Edits(edits.to_vec()), &Options::default())
}

#[test]
fn slots_move_only_between_live_masters() {
    let keys = keys(500);
    let mut disabled = redis();
    disabled.apply(&[Edit::Disable(DOWN.into())]).unwrap();
    for before in [failed_redis(50), failed_redis(7_000), disabled] {
        let mut moves = run(balance(&before, &Options::default()), &keys).slot_moves;
        for edit in [
            Edit::Add(Node::new("192.0.2.9:80")),
            Edit::Remove("192.0.2.2:80".into()),
        ] {
            let plan = run(planned(&before, &[edit]), &keys);
            assert!(!plan.slot_moves.is_empty());
            assert!(plan.notes.concat().contains("no slots move to or from it"));
            moves.extend(plan.slot_moves);
        }
        moves.retain(|slots| slots.from == DOWN || slots.to == DOWN);
        assert_eq!(moves, []);
    }
}

#[test]
fn a_change_that_needs_a_failed_master_is_refused() {
    let before = failed_redis(7_000);
    let others = ["192.0.2.2:80", "192.0.2.3:80"].map(|name| Edit::Remove(name.into()));
    assert!(matches!(planned(&before, &others), Err(PlanError::NoNodes)));
    let error = planned(&before, &[Edit::Remove(DOWN.into())])
        .err()
        .unwrap()
        .to_string();
    assert!(error.contains("fail over"), "{error}");
}

#[test]
fn a_live_replica_sends_in_place_of_a_failed_one() {
    let mut nodes = nodes(6);
    nodes[0].has_failed = true;
    let mut before = Topology::with_virtual_nodes(8, nodes).unwrap();
    before.set_replicas(3).unwrap();
    for (edit, is_blocked) in [
        (Edit::Add(Node::new("192.0.2.9:80").with_zone("b")), false),
        (Edit::Remove(DOWN.into()), false),
        (Edit::Remove("192.0.2.3:80".into()), true),
    ] {
        let [failed, healthy] = [&before, &replicated()]
            .map(|side| run(planned(side, std::slice::from_ref(&edit)), &keys(500)));
        assert_eq!(failed.nodes[0].sent.keys + failed.nodes[0].received.keys, 0);
        assert_eq!(failed.moved, healthy.moved);
        assert_eq!(
            failed.copied.keys,
            healthy.copied.keys - healthy.nodes[0].received.keys
        );
        assert_eq!(
            failed.notes.concat().contains("would have to send"),
            is_blocked
        );
    }
}

#[test]
fn proposed_weights_take_no_live_copy_away() {
    let keys = keys(300);
    let options = Options {
        budget: 1.0,
        ..Options::default()
    };
    for mut before in [cluster("twemproxy"), replicated()] {
        before.apply(&[Edit::Disable(DOWN.into())]).unwrap();
        let change = run(balance(&before, &options), &keys).change();
        let plan = run(plan(&before, &change, &options), &keys);
        assert_eq!(plan.stranded.keys + plan.degraded.keys, 0);
    }
}
