//! Checks `HashRing` against the underlying `Ring`, and its movements against per-key lookups.

use std::collections::BTreeSet;

use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;
use crate::ring::hash::Token;

const KEYS: u32 = 300;

fn key(number: u32) -> String {
    format!("user:{number}")
}

/// Builds a ring with one node per number, in the given order.
fn ring_of(numbers: &[u8]) -> HashRing {
    let node = |number: &u8| {
        let weight = f64::from(number % 4 + 1) / 2.0;
        Node::named(format!("node-{number}")).weight(weight)
    };
    let builder = HashRing::builder().virtual_nodes(20);
    builder.nodes(numbers.iter().map(node)).build().unwrap()
}

/// Generates distinct node numbers in random order.
fn numbers() -> impl Strategy<Value = Vec<u8>> {
    let distinct = prop::collection::btree_set(any::<u8>(), 1..12);
    let listed = distinct.prop_map(|set: BTreeSet<u8>| set.into_iter().collect::<Vec<u8>>());
    listed.prop_shuffle()
}

/// Returns the owner of `token` after `movement`, given its previous `owner`.
fn owner_after<'a>(movement: &'a NamedMovement, token: Token, owner: &'a str) -> &'a str {
    let moved = movement
        .primaries()
        .find(|moved| moved.range.contains(token));
    moved.map_or(owner, |moved| {
        assert_eq!(
            moved.from, owner,
            "a range must move from its previous owner"
        );
        moved.to
    })
}

#[test]
fn lookups_match_inner_ring() {
    holds("lookups_match_inner_ring", 64, numbers(), |numbers| {
        let ring = ring_of(&numbers);
        let keys: Vec<String> = (0..KEYS).map(key).collect();
        let batch: Vec<&str> = ring.primaries(&keys).collect();
        prop_assert_eq!(batch.len(), keys.len());
        for (key, &batch_owner) in keys.iter().zip(&batch) {
            let list = ring.ring().preference_list(token(key.as_bytes()), 3.into());
            let names: Vec<&str> = ring.preference_list(key, 3).collect();
            let expected: Vec<&str> = list.iter().map(|&id| ring.name(id).unwrap()).collect();
            prop_assert_eq!(&names, &expected);
            prop_assert_eq!(ring.primary(key), names.first().copied());
            prop_assert_eq!(batch_owner, names[0]);
        }
        Ok(())
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn movement_matches_lookups() {
    holds(
        "movement_matches_lookups",
        64,
        (numbers(), numbers()),
        |(old, new)| {
            let (before, after) = (ring_of(&old), ring_of(&new));
            let movement = before.movement_to(&after, 2).unwrap();
            for number in 0..KEYS {
                let key = key(number);
                let owner = before.primary(&key).unwrap();
                let found = owner_after(&movement, token(key.as_bytes()), owner);
                prop_assert_eq!(Some(found), after.primary(&key));
            }
            Ok(())
        },
    );
}

#[test]
fn readded_node_causes_no_movement() {
    let before = ring_of(&[1, 2, 3]);
    let mut after = before.clone();
    after.remove("node-2").unwrap();
    assert!(before.movement_to(&after, 1).unwrap().primaries().count() > 0);
    after.add(Node::named("node-2").weight(1.5)).unwrap();
    let movement = before.movement_to(&after, 1).unwrap();
    assert_eq!(movement.primaries().count(), 0);
    assert_eq!(movement.moved_share(), 0.0);
}

#[test]
fn movement_names_nodes_of_both_rings() {
    let movement = ring_of(&[1, 2]).movement_to(&ring_of(&[2, 3]), 1).unwrap();
    let names = [0, 1, 2, 3].map(|id| movement.name(NodeId(id)));
    assert_eq!(
        names,
        [Some("node-1"), Some("node-2"), Some("node-3"), None]
    );
}

#[test]
fn clones_are_independent() {
    let before = ring_of(&[1, 2]);
    let mut after = before.clone();
    after.reweight("node-1", Weight::ZERO).unwrap();
    assert_eq!(after.share("node-1").unwrap(), 0.0);
    assert!(before.share("node-1").unwrap() > 0.0);
    assert_ne!(before, after);
}

#[test]
fn errors_leave_ring_unchanged() {
    let mut ring = ring_of(&[1, 2]);
    let original = ring.clone();
    let taken = ring.add("node-1").unwrap_err();
    assert_eq!(taken.to_string(), "a node named node-1 already exists");
    let empty = ring.add("").unwrap_err();
    assert_eq!(empty.to_string(), "a node needs a name");
    let weight = ring
        .add(Node::named("node-9").weight(f64::NAN))
        .unwrap_err();
    assert!(weight.to_string().starts_with("weight \"NaN\""), "{weight}");
    let unknown = ring.reweight("node-9", Weight::ONE).unwrap_err();
    assert_eq!(unknown, RingError::UnknownName("node-9".to_owned()));
    assert_eq!(ring, original);
}

#[test]
fn empty_ring_has_no_owner() {
    let ring = HashRing::builder().build().unwrap();
    assert!(ring.is_empty());
    assert_eq!(ring.primary("a"), None);
    assert_eq!(ring.primaries(&["a", "b"]).count(), 0);
    assert_eq!(ring.preference_list("a", 3).count(), 0);
    let after = ring_of(&[1]);
    assert_eq!(ring.movement_to(&after, 1).unwrap().primaries().count(), 0);
}

#[test]
fn is_send_and_sync() {
    fn assert_send_sync<T: Send + Sync + 'static>() {}
    assert_send_sync::<HashRing>();
    assert_send_sync::<NamedMovement>();
}

#[cfg(feature = "serde")]
#[test]
fn serde_round_trip() {
    let mut ring = ring_of(&[1, 2, 3]);
    ring.remove("node-3").unwrap();
    let text = serde_json::to_string(&ring).unwrap();
    let mut read: HashRing = serde_json::from_str(&text).unwrap();
    assert_eq!(read, ring);
    read.add("node-3").unwrap();
    assert_eq!(
        read.id("node-3").unwrap(),
        NodeId(3),
        "ids must not be reused"
    );
    let broken = text.replace("\"next\":3", "\"next\":1");
    let error = serde_json::from_str::<HashRing>(&broken).unwrap_err();
    assert!(error.to_string().contains("was given before"), "{error}");
}

#[test]
fn a_walk_gives_the_owners_that_removals_would() {
    for count in [0, 1, 9, 70] {
        let mut ring = ring_of(&Vec::from_iter(0..count));
        ring.add(Node::named("idle").weight(0.0)).unwrap();
        for key in (0..5).map(key) {
            let mut rest = ring.clone();
            for node in ring.walk(&key) {
                assert_eq!(rest.primary(&key), Some(node));
                rest.remove(node).unwrap();
            }
            assert_eq!(Vec::from_iter(rest.names()), ["idle"]);
        }
    }
}
