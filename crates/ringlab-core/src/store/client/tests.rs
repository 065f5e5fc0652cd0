//! Tests of the client's context cache, retries and limits.

mod step;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Actor, Dot, Siblings, VersionVector};
use crate::store::protocol::message::{Answer, Certainty, Command, Outcome, Refusal};

fn key(number: usize) -> Key {
    Key::new(&number.to_le_bytes()).unwrap()
}

fn cell(counters: &[u64]) -> Siblings {
    let mut cell = Siblings::default();
    for &counter in counters {
        let actor = Actor::default();
        let value = Value::new(b"value").unwrap();
        cell.write(
            Dot { actor, counter },
            VersionVector::default(),
            Some(value),
        );
    }
    cell
}

fn client() -> Client {
    let mut client = Client::default();
    client.set_coordinators([NodeId(1), NodeId(2)]);
    client
}

fn ask(client: &mut Client, number: u64, request: ClientRequest) -> ClientEffect {
    let mut out = Vec::new();
    client.submit(&mut || 1, number, request, &mut out);
    assert_eq!(out.len(), 1);
    out.remove(0)
}

fn reply(client: &mut Client, number: u64, leg: u8, outcome: Outcome) -> ClientEffect {
    let mut out = Vec::new();
    client.handle_reply(&mut || 1, RequestId { number, leg }, outcome, &mut out);
    assert_eq!(out.len(), 1);
    out.remove(0)
}

fn put(number: usize) -> ClientRequest {
    ClientRequest::Put(key(number), Value::new(b"new").unwrap())
}

fn context_of(effect: ClientEffect) -> VersionVector {
    match effect {
        ClientEffect::Request {
            command: Command::Put { context, .. } | Command::Delete { context, .. },
            ..
        } => context,
        other => panic!("{other:?}"),
    }
}

fn answered(siblings: Siblings) -> Answer {
    Answer {
        siblings,
        replicas: Vec::new(),
        fallbacks: Vec::new(),
    }
}

fn values(siblings: Siblings) -> Outcome {
    Outcome::Values(answered(siblings))
}

fn stored(siblings: Siblings) -> Outcome {
    Outcome::Stored(answered(siblings))
}

#[test]
fn write_without_context_reads_first() {
    let mut client = client();
    let first = ask(&mut client, 7, put(1));
    let read = Command::Get { key: key(1) };
    assert!(matches!(first, ClientEffect::Request { command, .. } if command == read));
    let then = reply(&mut client, 7, 0, values(cell(&[2])));
    assert_eq!(context_of(then), cell(&[2]).context());
    let last = reply(&mut client, 7, 1, stored(cell(&[3])));
    assert!(matches!(last, ClientEffect::Answer { number: 7, .. }));
    let again = ask(&mut client, 8, ClientRequest::Delete(key(1)));
    assert!(context_of(again).includes(cell(&[3]).versions()[0].dot));
    assert_eq!(client.in_flight(), 1);
}

#[test]
fn first_put_leaves_siblings_and_first_delete_removes_them() {
    let mut client = client();
    ask(&mut client, 1, put(1));
    let write = reply(&mut client, 1, 0, values(cell(&[1, 2])));
    assert!(context_of(write).is_empty());
    ask(&mut client, 2, ClientRequest::Delete(key(2)));
    let write = reply(&mut client, 2, 0, values(cell(&[1, 2])));
    assert_eq!(context_of(write), cell(&[1, 2]).context());
}

#[test]
fn write_beside_a_sibling_keeps_its_context() {
    let mut client = client();
    ask(&mut client, 1, put(1));
    reply(&mut client, 1, 0, values(cell(&[1])));
    reply(&mut client, 1, 1, stored(cell(&[2, 3])));
    let next = ask(&mut client, 2, put(1));
    assert_eq!(context_of(next), cell(&[1]).context());
}

#[test]
fn evicts_oldest_context() {
    let mut client = client();
    for number in 0..=CONTEXTS_MAX {
        ask(&mut client, number as u64, ClientRequest::Get(key(number)));
        reply(&mut client, number as u64, 0, values(cell(&[1])));
    }
    assert_eq!(client.contexts(), CONTEXTS_MAX);
    let evicted = ask(&mut client, 100_000, put(0));
    assert!(matches!(evicted, ClientEffect::Request { id, .. } if id.leg == 0));
    let kept = ask(&mut client, 100_001, put(1));
    assert!(matches!(kept, ClientEffect::Request { id, .. } if id.leg == 1));
}

#[test]
fn sibling_limit_holds_until_the_client_reads() {
    let mut client = client();
    ask(&mut client, 1, ClientRequest::Get(key(1)));
    reply(&mut client, 1, 0, values(cell(&[1])));
    ask(&mut client, 2, put(1));
    let (siblings, limit) = (101, 100);
    let refused = Outcome::Refused(Refusal::TooManySiblings { siblings, limit });
    reply(&mut client, 2, 1, refused);
    assert_eq!(
        context_of(ask(&mut client, 3, put(1))),
        cell(&[1]).context()
    );
    let all = cell(&Vec::from_iter(1..=100));
    ask(&mut client, 4, ClientRequest::Get(key(1)));
    reply(&mut client, 4, 0, values(all.clone()));
    assert_eq!(context_of(ask(&mut client, 5, put(1))), all.context());
}

/// A value derived from a stale read must not supersede versions that the read did not return.
#[test]
fn write_uses_context_of_last_read_only() {
    let mut client = client();
    ask(&mut client, 1, ClientRequest::Get(key(1)));
    reply(&mut client, 1, 0, values(cell(&[2])));
    ask(&mut client, 2, ClientRequest::Get(key(1)));
    let stale = cell(&[1]);
    reply(&mut client, 2, 0, values(stale.clone()));
    let context = context_of(ask(&mut client, 3, put(1)));
    assert_eq!(context, stale.context());
    assert!(
        client.is_ahead_of(&key(1), &answered(stale)),
        "the answer is still stale"
    );
}

#[test]
fn hot_key_does_not_evict_other_contexts() {
    let mut client = client();
    let read = |client: &mut Client, request_number, number| {
        ask(client, request_number, ClientRequest::Get(key(number)));
        reply(client, request_number, 0, values(cell(&[2])));
    };
    read(&mut client, 0, 0);
    (1..6 * CONTEXTS_MAX as u64).for_each(|request_number| read(&mut client, request_number, 1));
    assert_eq!(client.contexts(), 2);
}

/// A purged tombstone must not cause endless retries.
#[test]
fn empty_answer_is_not_stale_after_delete() {
    let mut client = client();
    let mut deleted = cell(&[1]);
    let dot = Dot {
        actor: Actor::default(),
        counter: 2,
    };
    deleted.write(dot, deleted.context(), None);
    ask(&mut client, 1, ClientRequest::Get(key(1)));
    reply(&mut client, 1, 0, values(deleted));
    assert!(client.is_ahead_of(&key(1), &answered(cell(&[1]))));
    assert!(!client.is_ahead_of(&key(1), &answered(Siblings::default())));
}

#[test]
fn rereads_context_evicted_during_backoff() {
    let mut client = client();
    client.set_retries(Retries::STANDARD);
    let mut numbers = 1_u64..;
    let mut read = |client: &mut Client, number| {
        let request_number = numbers.next().unwrap();
        ask(client, request_number, ClientRequest::Get(key(number)));
        reply(client, request_number, 0, values(cell(&[2])));
    };
    (0..CONTEXTS_MAX).for_each(|number| read(&mut client, number));
    read(&mut client, 0);
    read(&mut client, CONTEXTS_MAX);
    let request_number = u64::MAX;
    let context = context_of(ask(
        &mut client,
        request_number,
        ClientRequest::Delete(key(0)),
    ));
    assert_eq!(
        context,
        cell(&[2]).context(),
        "a recent read should be cached"
    );
    let refused = Outcome::Refused(Refusal::Overloaded);
    let backoff = reply(&mut client, request_number, 1, refused);
    assert!(matches!(backoff, ClientEffect::Wait { .. }));
    (1..=CONTEXTS_MAX).for_each(|number| read(&mut client, number));
    let mut out = Vec::new();
    client.handle_backoff_elapsed(&mut || 1, request_number, &mut out);
    let [
        ClientEffect::Request {
            command: Command::Get { .. },
            id,
            ..
        },
    ] = &out[..]
    else {
        panic!("{out:?}");
    };
    let again = reply(&mut client, request_number, id.leg, values(cell(&[3])));
    assert_eq!(context_of(again), cell(&[3]).context());
}

#[test]
fn fails_over_when_coordinator_has_left() {
    let mut client = client();
    ask(&mut client, 1, ClientRequest::Get(key(1)));
    let gone = || Outcome::Refused(Refusal::NotInCluster);
    let mut leg = 0;
    for _ in 1..ATTEMPTS_MAX {
        let again = reply(&mut client, 1, leg, gone());
        let ClientEffect::Request { id, .. } = again else {
            panic!("{again:?}");
        };
        assert_ne!(id.leg, leg, "each attempt needs its own ID for its timeout");
        leg = id.leg;
    }
    let answer = reply(&mut client, 1, leg, gone());
    let number = 1;
    let outcome = gone();
    assert_eq!(answer, ClientEffect::Answer { number, outcome });
    assert_eq!(client.in_flight(), 0);
}

#[test]
fn timeout_ends_request_and_ignores_late_reply() {
    let mut client = client();
    for (number, request, kind) in [
        (1, ClientRequest::Get(key(1)), RequestKind::Get),
        (2, put(1), RequestKind::Put),
    ] {
        let sent = ask(&mut client, number, request);
        assert!(matches!(
            sent,
            ClientEffect::Request {
                patience: DEFAULT_TIMEOUT,
                ..
            }
        ));
        let outcome = Outcome::NoAnswer;
        let is_known = outcome.certainty(kind) == Certainty::Failed;
        assert_eq!(
            is_known,
            kind == RequestKind::Get,
            "only a read fails for certain"
        );
        let answer = reply(&mut client, number, 0, Outcome::NoAnswer);
        assert_eq!(answer, ClientEffect::Answer { number, outcome });
        assert_eq!(client.in_flight(), 0);
        let mut out = Vec::new();
        let late = RequestId { number, leg: 0 };
        client.handle_reply(&mut || 1, late, values(cell(&[1])), &mut out);
        assert_eq!(out, []);
    }
}

/// The read that precedes a write is safe to retry. The write itself may have been stored.
#[test]
fn retries_timed_out_read_but_not_write() {
    let mut client = retrying_client();
    ask(&mut client, 1, put(1));
    let wait = reply(&mut client, 1, 0, Outcome::NoAnswer);
    let (read, _) = finish_backoff(&mut client, wait);
    let write = reply(&mut client, 1, read.leg, values(cell(&[1])));
    let ClientEffect::Request { id, .. } = write else {
        panic!("{write:?}");
    };
    let outcome = Outcome::NoAnswer;
    let answer = reply(&mut client, 1, id.leg, Outcome::NoAnswer);
    assert_eq!(answer, ClientEffect::Answer { number: 1, outcome });
}

#[test]
fn retry_keeps_request_options() {
    let mut client = retrying_client();
    let one = Options {
        r: Some(1),
        ..Options::default()
    };
    client.set_options(one);
    let first = ask(&mut client, 1, ClientRequest::Get(key(1)));
    client.set_options(Options::default());
    assert!(matches!(first, ClientEffect::Request { options, .. } if options == one));
    reply(&mut client, 1, 0, unreachable());
    let mut out = Vec::new();
    client.handle_backoff_elapsed(&mut || 1, 1, &mut out);
    assert!(matches!(out[..], [ClientEffect::Request { options, .. }] if options == one));
    let next = ask(&mut client, 2, ClientRequest::Get(key(2)));
    assert!(matches!(next, ClientEffect::Request { options, .. } if options == Options::default()));
}

#[test]
fn requests_carry_configured_timeout() {
    let mut client = client();
    let timeout = Duration::from_secs(9);
    client.set_timeout(timeout);
    let sent = ask(&mut client, 1, ClientRequest::Get(key(1)));
    assert!(matches!(sent, ClientEffect::Request { patience, .. } if patience == timeout));
    assert!(client.is_pending(1) && !client.is_pending(2));
}

#[test]
fn rejects_duplicate_excess_and_unroutable_requests() {
    let mut client = client();
    for number in 0..REQUESTS_MAX as u64 {
        ask(&mut client, number, ClientRequest::Get(key(1)));
    }
    let refusals = [
        (0, Refusal::RepeatedId),
        (REQUESTS_MAX as u64, Refusal::Overloaded),
    ];
    for (number, refusal) in refusals {
        let outcome = Outcome::Refused(refusal);
        let answer = ask(&mut client, number, ClientRequest::Get(key(1)));
        assert_eq!(answer, ClientEffect::Answer { number, outcome });
    }
    let mut unconfigured = Client::default();
    let outcome = Outcome::Refused(Refusal::NotInCluster);
    let number = 1;
    let answer = ask(&mut unconfigured, number, ClientRequest::Get(key(1)));
    assert_eq!(answer, ClientEffect::Answer { number, outcome });
}

fn retrying_client() -> Client {
    let mut client = client();
    client.set_retries(Retries::STANDARD);
    client
}

fn unreachable() -> Outcome {
    Outcome::QuorumUnreachable {
        needed: 2,
        answered: 1,
        replicas: vec![NodeId(0)],
        fallbacks: Vec::new(),
    }
}

/// Ends the backoff requested by `effect` and returns the retry's ID and command.
fn finish_backoff(client: &mut Client, effect: ClientEffect) -> (RequestId, Command) {
    let ClientEffect::Wait { number, .. } = effect else {
        panic!("{effect:?}");
    };
    let mut out = Vec::new();
    client.handle_backoff_elapsed(&mut || 1, number, &mut out);
    client.handle_backoff_elapsed(&mut || 1, number, &mut out);
    match &out[..] {
        [ClientEffect::Request { id, command, .. }] => (*id, command.clone()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn retries_reads_with_exponential_backoff() {
    let mut client = retrying_client();
    ask(&mut client, 1, ClientRequest::Get(key(1)));
    let mut leg = 0;
    for retry in 0..Retries::STANDARD.per_wish_max {
        let effect = reply(&mut client, 1, leg, unreachable());
        let ClientEffect::Wait { span, .. } = effect else {
            panic!("{effect:?}");
        };
        let max_delay = Retries::STANDARD.after * 2_u32.pow(retry);
        assert!(
            (max_delay / 2..=max_delay).contains(&span),
            "{span:?} of {max_delay:?}"
        );
        let (id, command) = finish_backoff(&mut client, effect);
        assert_eq!(command, Command::Get { key: key(1) });
        assert!(id.leg > leg, "each retry needs a new leg");
        leg = id.leg;
    }
    let last = reply(&mut client, 1, leg, unreachable());
    let outcome = unreachable();
    assert_eq!(last, ClientEffect::Answer { number: 1, outcome });
    assert_eq!(client.in_flight(), 0);
}

#[test]
fn retries_write_only_if_nothing_was_stored() {
    let mut client = retrying_client();
    ask(&mut client, 1, put(1));
    let read = Outcome::Values(answered(cell(&[1])));
    reply(&mut client, 1, 0, read.clone());
    let effect = reply(&mut client, 1, 1, Outcome::Refused(Refusal::Overloaded));
    let (id, command) = finish_backoff(&mut client, effect);
    assert!(matches!(command, Command::Put { .. }));
    let outcome = unreachable();
    let response = reply(&mut client, 1, id.leg, outcome.clone());
    assert_eq!(outcome.certainty(RequestKind::Put), Certainty::Unknown);
    assert_eq!(response, ClientEffect::Answer { number: 1, outcome });
    let (siblings, limit) = (2, 1);
    for (refusal, certainty) in [
        (Refusal::RepeatedId, Certainty::Unknown),
        (
            Refusal::ValueTooLarge { bytes: 2, limit },
            Certainty::Failed,
        ),
        (
            Refusal::TooManySiblings { siblings, limit: 1 },
            Certainty::Unknown,
        ),
    ] {
        ask(&mut client, 2, ClientRequest::Get(key(1)));
        let outcome = Outcome::Refused(refusal);
        assert_eq!(outcome.certainty(RequestKind::Put), certainty);
        let response = reply(&mut client, 2, 0, outcome.clone());
        assert_eq!(response, ClientEffect::Answer { number: 2, outcome });
    }
}

#[test]
fn reads_its_own_writes() {
    let mut client = retrying_client();
    ask(&mut client, 1, put(1));
    reply(&mut client, 1, 0, Outcome::Values(answered(cell(&[1]))));
    let mut written = cell(&[1]);
    let actor = Actor::default();
    written.write(Dot { actor, counter: 2 }, written.context(), None);
    reply(
        &mut client,
        1,
        1,
        Outcome::Stored(answered(written.clone())),
    );
    ask(&mut client, 2, ClientRequest::Get(key(1)));
    let stale = answered(cell(&[1]));
    assert!(client.is_ahead_of(&key(1), &stale));
    let effect = reply(&mut client, 2, 0, Outcome::Values(stale));
    let (id, _) = finish_backoff(&mut client, effect);
    let outcome = Outcome::Values(answered(written));
    let response = reply(&mut client, 2, id.leg, outcome.clone());
    assert_eq!(response, ClientEffect::Answer { number: 2, outcome });
}

#[test]
fn budget_limits_retry_rate() {
    let mut client = retrying_client();
    let (mut retries, requests) = (0, 1_000);
    for number in 0..requests {
        ask(&mut client, number, ClientRequest::Get(key(1)));
        let mut leg = 0;
        while let effect @ ClientEffect::Wait { .. } =
            reply(&mut client, number, leg, unreachable())
        {
            retries += 1;
            leg = finish_backoff(&mut client, effect).0.leg;
        }
    }
    let earned = requests / u64::from(REQUESTS_PER_RETRY);
    assert!(retries <= u64::from(RETRY_BUDGET_MAX) + earned && retries >= earned);
}
