#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::HashRing;
use crate::store::Condition;
use crate::store::model::pair::Value;
use crate::store::model::settings::Settings;
use crate::store::model::version::ClusterId;
use crate::store::protocol::Answer;

fn placement() -> Placement {
    let ring = HashRing::builder().nodes(["a", "b", "c", "d"]).build();
    Placement {
        ring: ring.unwrap().ring().clone().into(),
        sizes: Settings::DEFAULT.quorum_config(),
    }
}

fn key() -> Key {
    Key::new(b"cart").unwrap()
}

fn put() -> Request {
    Request::put(key(), Value::new(b"tea").unwrap()).replacing()
}

fn client(request: Request) -> Client {
    Client::new(request, Deployment::new(ClusterId(1), true), 2)
}

fn pick(client: &mut Client, fitness: impl Fn(NodeId) -> Fitness) -> Option<NodeId> {
    client.pick_coordinator(&placement(), (0..4).map(NodeId), fitness)
}

/// Runs a round that ends with `outcome`, and returns its coordinator.
fn round(client: &mut Client, sequencer: &mut Sequencer<()>, outcome: Option<Outcome>) -> NodeId {
    assert_eq!(client.await_turn(sequencer, ()), Some(()));
    let coordinator = pick(client, |_| Fitness::Fit).unwrap();
    client.start(sequencer);
    client.conclude(sequencer, outcome);
    client.end_turn(sequencer);
    coordinator
}

fn stored() -> Option<Outcome> {
    Some(Outcome::Stored(Answer {
        siblings: Siblings::default(),
        replicas: Vec::new(),
        fallbacks: Vec::new(),
    }))
}

#[test]
fn prefers_a_fit_replica_then_any_fit_node_then_an_impaired_one() {
    let replicas = placement().replicas(key().token());
    let other = (0..4).map(NodeId).find(|id| !replicas.contains(id));
    let with = |first, rest, outsider| {
        pick(&mut client(put()), |id| match id {
            id if id == replicas[0] => first,
            id if replicas.contains(&id) => rest,
            _ => outsider,
        })
    };
    use Fitness::{Fit, Impaired, NotServing};
    assert_eq!(with(Fit, Fit, Fit), Some(replicas[0]));
    assert_eq!(with(Impaired, Fit, Fit), Some(replicas[1]));
    assert_eq!(with(Impaired, Impaired, Fit), other);
    assert_eq!(with(NotServing, Impaired, Impaired), Some(replicas[1]));
    assert_eq!(with(NotServing, NotServing, NotServing), None);
}

#[test]
fn tries_each_node_once_while_they_answer_that_they_have_left() {
    let (mut client, mut sequencer) = (client(put()), Sequencer::default());
    let left = Some(Outcome::Refused(Refusal::NotInCluster));
    let mut tried = [(); 4].map(|()| round(&mut client, &mut sequencer, left.clone()));
    tried.sort();
    assert_eq!(tried, [0, 1, 2, 3].map(NodeId));
    assert_eq!(client.result(), None);
    assert_eq!(pick(&mut client, |_| Fitness::Fit), None);
    assert!(sequencer.is_idle());
}

#[test]
fn only_a_write_may_be_stored_after_a_timeout() {
    for (request, may_be_stored) in [(put(), true), (Request::get(key()), false)] {
        let mut client = client(request);
        round(&mut client, &mut Sequencer::default(), None);
        let error = client.result().unwrap().unwrap_err();
        assert_eq!(error.code, Code::Timeout);
        assert_eq!(error.may_be_stored, may_be_stored);
    }
}

#[test]
fn a_touch_may_be_stored_if_its_seal_cannot_be_sent() {
    let mut touch = put().with_condition(Condition::Exists);
    touch.is_renewal = true;
    let mut sequencer = Sequencer::default();
    sequencer.begin_epoch(2);
    let (mut unsent, mut client) = (client(touch.clone()), client(touch));
    round(&mut client, &mut sequencer, stored());
    assert_eq!(client.result(), None, "a key in doubt needs a seal");
    for (client, may_be_stored) in [(&mut unsent, false), (&mut client, true)] {
        client.give_up(Code::Unavailable.error("no node is serving"));
        let error = client.result().unwrap().unwrap_err();
        assert_eq!(error.may_be_stored, may_be_stored);
    }
}

#[test]
fn a_conditional_write_waits_for_a_put_and_a_get_does_not() {
    let mut sequencer = Sequencer::default();
    let (mut first, mut second) = (
        client(put()),
        client(put().with_condition(Condition::Exists)),
    );
    assert!(first.try_turn(&mut sequencer));
    assert!(!second.try_turn(&mut sequencer));
    assert_eq!(second.await_turn(&mut sequencer, "second"), None);
    assert!(client(Request::get(key())).try_turn(&mut sequencer));
    assert_eq!(first.end_turn(&mut sequencer), ["second"]);
    assert!(second.end_turn(&mut sequencer).is_empty());
    assert!(sequencer.is_idle());
}
