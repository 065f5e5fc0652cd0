//! Tests of what [`Client::step`] adds to the entry points of level 1.

use std::time::Duration;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{cell, client, key};
use crate::store::client::{Client, ClientAction, ClientInput, Retries};
use crate::store::model::condition::Condition;
use crate::store::model::pair::Value;
use crate::store::protocol::{Outcome, Refusal, Request, RequestId};

fn expiring() -> Request {
    Request::put(key(1), Value::new(b"new").unwrap()).with_ttl(Duration::from_secs(5))
}

fn sent(client: &mut Client, input: ClientInput) -> (RequestId, Request) {
    match client.step(&mut || 1, input) {
        Some(ClientAction::Send { id, request, .. }) => (id, request),
        other => panic!("{other:?}"),
    }
}

#[test]
fn only_a_write_that_asks_for_it_gets_the_cached_context() {
    let cached = |number, request| ClientInput::SubmitWithCachedContext { number, request };
    let mut client = client();
    let (id, read) = sent(&mut client, cached(1, expiring()));
    assert_eq!(read, Request::get(key(1)));
    let outcome = Some(Outcome::Values(super::answered(cell(&[1]))));
    let (_, write) = sent(&mut client, ClientInput::Reply { id, outcome });
    assert_eq!(write, expiring().with_context(&cell(&[1]).context()));

    let conditional = expiring().with_condition(Condition::Absent);
    assert_eq!(
        sent(&mut client, cached(2, conditional.clone())).1,
        conditional
    );
    let (number, request) = (3, expiring());
    let plain = ClientInput::Submit { number, request };
    assert_eq!(sent(&mut client, plain).1, expiring());
}

#[test]
fn a_conditional_write_is_retried_only_if_it_was_neither_stored_nor_decided() {
    let unreachable = |may_be_stored| Outcome::QuorumUnreachable {
        needed: 2,
        answered: 1,
        replicas: Vec::new(),
        fallbacks: Vec::new(),
        may_be_stored,
    };
    for (outcome, is_retried) in [
        (Some(unreachable(false)), true),
        (Some(Outcome::Refused(Refusal::Overloaded)), true),
        (Some(unreachable(true)), false),
        (Some(Outcome::Refused(Refusal::ConditionFailed)), false),
        (None, false),
    ] {
        let (mut client, number) = (client(), 1);
        client.set_retries(Retries::STANDARD);
        let request = expiring().with_condition(Condition::Absent);
        let (id, first) = sent(&mut client, ClientInput::Submit { number, request });
        let finish = ClientAction::Finish {
            number,
            outcome: outcome.clone(),
        };
        let action = client.step(&mut || 1, ClientInput::Reply { id, outcome });
        assert_eq!(action != Some(finish), is_retried);
        if is_retried {
            let (next, second) = sent(&mut client, ClientInput::BackoffElapsed { number });
            // The coordinator uses the leg in between for its own write.
            assert_eq!((next.leg, second), (id.leg + 2, first));
        }
    }
}
