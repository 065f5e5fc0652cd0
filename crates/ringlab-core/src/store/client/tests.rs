#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::HashRing;
use crate::store::Condition;
use crate::store::model::pair::Value;
use crate::store::model::settings::Settings;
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
    Client::new(request, 2)
}

fn pick(client: &Client, fitness: impl Fn(NodeId) -> Fitness) -> Option<NodeId> {
    client.pick_coordinator(&placement(), (0..4).map(NodeId), fitness)
}

fn next<T>(client: &mut Client, sequencer: &mut Sequencer<T>, ticket: T) -> Next {
    client.next(sequencer, ticket, |client| pick(client, |_| Fitness::Fit))
}

/// Runs a round that ends with `outcome`, and returns its coordinator.
fn round(client: &mut Client, sequencer: &mut Sequencer<()>, outcome: Option<Outcome>) -> NodeId {
    loop {
        match next(client, sequencer, ()) {
            Next::Wait => assert_eq!(sequencer.pop_ready(), Some(())),
            Next::SaveEpoch(_) => {}
            Next::Send { to, .. } => {
                client.handle_reply(sequencer, outcome);
                return to;
            }
            Next::Done(result) => panic!("{result:?}"),
        }
    }
}

/// Runs a round that finds no coordinator, and returns the request's error.
fn round_without_nodes(client: &mut Client, sequencer: &mut Sequencer<()>) -> ApiError {
    loop {
        match client.next(sequencer, (), |_| None) {
            Next::Wait => assert_eq!(sequencer.pop_ready(), Some(())),
            Next::SaveEpoch(_) => {}
            Next::Done(Err(error)) => return error,
            other => panic!("{other:?}"),
        }
    }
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
        pick(&client(put()), |id| match id {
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
    assert_eq!(pick(&client, |_| Fitness::Fit), None);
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
    for (client, may_be_stored) in [(&mut client, true), (&mut unsent, false)] {
        let error = round_without_nodes(client, &mut sequencer);
        assert_eq!(error.code, Code::Unavailable);
        assert_eq!(error.may_be_stored, may_be_stored);
    }
    assert!(sequencer.is_idle());
}

#[test]
fn a_conditional_write_waits_for_a_put_and_a_get_does_not() {
    let mut sequencer = Sequencer::default();
    let (mut first, mut second) = (
        client(put()),
        client(put().with_condition(Condition::Exists)),
    );
    assert_eq!(next(&mut first, &mut sequencer, "put"), Next::Wait);
    assert!(!second.try_turn(&mut sequencer));
    assert_eq!(next(&mut second, &mut sequencer, "conditional"), Next::Wait);
    let mut get = client(Request::get(key()));
    assert_eq!(next(&mut get, &mut sequencer, "get"), Next::Wait);
    let ready = [(); 3].map(|()| sequencer.pop_ready());
    assert_eq!(ready, [Some("put"), Some("get"), None]);

    assert_eq!(next(&mut first, &mut sequencer, "put"), Next::SaveEpoch(1));
    assert!(matches!(
        next(&mut first, &mut sequencer, "put"),
        Next::Send { .. }
    ));
    first.handle_reply(&mut sequencer, stored());
    assert!(matches!(
        next(&mut first, &mut sequencer, "put"),
        Next::Done(Ok(_))
    ));
    assert_eq!(sequencer.pop_ready(), Some("conditional"));
}

#[test]
fn a_write_is_sent_only_once_its_epoch_is_saved() {
    let mut sequencer = Sequencer::default();
    let mut steps = |client: &mut Client, epoch| {
        sequencer.begin_epoch(epoch);
        next(client, &mut sequencer, ())
    };
    let mut clients = [put(), put(), put(), Request::get(key())].map(client);
    for client in &mut clients {
        assert_eq!(steps(client, 5), Next::Wait);
    }
    let [first, second, third, get] = &mut clients;
    assert!(matches!(steps(get, 5), Next::Send { .. }));
    assert_eq!(steps(first, 5), Next::SaveEpoch(5));
    assert_eq!(
        steps(second, 5),
        Next::SaveEpoch(5),
        "the first has not saved it yet"
    );
    assert_eq!(
        steps(first, 6),
        Next::SaveEpoch(6),
        "it has risen meanwhile"
    );
    for client in [first, second, third] {
        assert!(matches!(steps(client, 6), Next::Send { .. }));
    }
}
