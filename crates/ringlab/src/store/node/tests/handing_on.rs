//! What a node keeps for others when it comes to own the key itself.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::forgetful::without;
use super::outsiders::says;
use super::*;

/// Both copies would be on its disk once the old owner lets go of the other one.
#[test]
fn who_gains_a_key_hands_on_first_what_it_keeps_of_it_for_others() {
    let mut node = node(1, 5);
    let before = node.layout().unwrap().placement().clone();
    let change = Change::plan(2, NodeId(0), before.clone(), &without(4)).unwrap();
    let gains = &change.gains[&NodeId(1)];
    let gained = (0..).map(key).find(|key| gains.contains(key.token()));
    let gained = gained.unwrap();
    let owners = before.replicas(gained.token());
    let place = owners.iter().copied().find(|&owner| owner != NodeId(4));
    let hint = Message::Replicate {
        request: RequestId::default(),
        stage: Stage {
            version: 1,
            step: Step::Released,
        },
        key: gained,
        siblings: Siblings::loaded(Value::new(b"1").unwrap()),
        place,
    };
    says(&mut node, from(2, hint));
    assert_eq!(node.hints(), 1);
    let is_taken_up =
        |(_, said): &(NodeId, Message)| matches!(said, Message::Membership(Membership::TakenUp(_)));
    let announce = Message::Membership(Membership::Announce(Arc::new(change)));
    let said = says(&mut node, from(0, announce));
    assert!(!said.iter().any(is_taken_up), "{said:?}");
    let said = says(&mut node, Input::Timer(TimerId::Hints));
    let hint = said.iter().find_map(|(_, said)| match said {
        Message::HandOver { hint, .. } => Some(*hint),
        _ => None,
    });
    let hint = hint.unwrap();
    let confirmed = from(place.unwrap().0, Message::HandedOver { hint });
    let said = says(&mut node, confirmed);
    assert_eq!(node.hints(), 0);
    assert!(said.iter().any(is_taken_up), "{said:?}");
}
