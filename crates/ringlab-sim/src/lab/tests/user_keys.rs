//! Tests of the keys that a user asks for or loads.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::dataset::packed::pack;
use crate::engine::protocol::Answer;

fn with_words(mut link: Link) -> Lab {
    link.set_keys(&KeySource::words());
    Lab::open(link, words::keyspace()).unwrap()
}

fn last_values(lab: &mut Lab) -> Vec<Vec<u8>> {
    match lab.wait(0).user_requests.pop().unwrap().answer {
        Some(Answer::Values(values)) => values,
        other => panic!("{other:?}"),
    }
}

#[test]
fn traffic_gives_a_put_no_sibling_except_in_a_link_from_before_version_10() {
    let mut lab = with_words(start(50, &[]));
    for request in [
        get(User::Ada, "apple"),
        put(User::Ada, "apple", "red"),
        get(User::Ada, "apple"),
    ] {
        lab.then(request, 2);
    }
    assert_eq!(last_values(&mut lab), [b"red"]);

    let mut link = lab.link();
    for keys in [pack(&words::keyspace()), None] {
        link.keys = keys;
        let fragment = link.to_fragment().unwrap();
        assert!(fragment.starts_with("v10."));
        assert_eq!(Link::from_fragment(&fragment).unwrap(), link);
    }
    assert_eq!(
        with_words(link.clone()).wait(0).snapshot.history,
        lab.wait(0).snapshot.history
    );

    for timed in &mut link.actions {
        timed.reserves_key = false;
    }
    assert!(link.to_fragment().unwrap().starts_with("v3."));
    assert_eq!(last_values(&mut with_words(link)).len(), 2);
}

#[test]
fn keys_that_are_loaded_during_a_replay_keep_its_actions() {
    let mut link = start(0, &[]);
    link.actions.push(TimedAction::new(at(1), add_node()));
    link.at = at(2);
    let mut lab = open(link.clone());
    assert_eq!(lab.destination(), link);
    lab.load(KeySource::words(), words::keyspace());
    let health = lab.wait(0).health;
    assert_eq!((health.keys, health.nodes), (12, 9));
    assert_eq!(lab.link().actions, link.actions);
}
