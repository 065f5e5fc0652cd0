//! Tests hint handoff when a fallback becomes an owner of the key.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::fencing::drive;
use super::state_loss::without;
use super::*;

/// Otherwise two copies would share this disk once the old owner deletes its own.
#[test]
fn new_owner_delivers_hints_before_acknowledging() {
    let mut node = node(1, 5);
    let before = node.layout().unwrap().placement().clone();
    let change = Change::plan(2, NodeId(0), before.clone(), &without(4)).unwrap();
    let gains = &change.gains[&NodeId(1)];
    let gained = (0..).map(key).find(|key| gains.contains(key.token()));
    let gained = gained.unwrap();
    let owners = before.replicas(gained.token());
    let intended = owners.iter().copied().find(|&owner| owner != NodeId(4));
    let hint = Message::Replicate {
        request: RequestId::default(),
        stage: Stage {
            version: 1,
            step: Step::Released,
        },
        key: gained.clone(),
        siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
        intended,
    };
    drive(&mut node, from(2, hint));
    assert!(!node.hinted_versions(&gained).is_empty());
    assert_eq!(node.hints(), 1);
    let is_ack = |(_, sent): &(NodeId, Message)| {
        matches!(sent, Message::Membership(MembershipMessage::AnnounceAck(_)))
    };
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(change)));
    let sent = drive(&mut node, from(0, announce));
    assert!(!sent.iter().any(is_ack), "{sent:?}");
    let sent = drive(&mut node, Input::Timer(Timer(TimerId::Hints)));
    let hint = sent.iter().find_map(|(_, sent)| match sent {
        Message::Hint { hint, .. } => Some(*hint),
        _ => None,
    });
    let hint = hint.unwrap();
    let confirmed = from(intended.unwrap().0, Message::HintStored { hint });
    let sent = drive(&mut node, confirmed);
    assert_eq!(node.hints(), 0);
    assert!(sent.iter().any(is_ack), "{sent:?}");
}
