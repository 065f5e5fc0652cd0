//! Tests of the session's context cache, retries and limits.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::contexts::CONTEXTS_MAX;
use super::retries::{REQUESTS_PER_RETRY, RETRY_BUDGET_MAX};
use super::*;
use crate::world::cluster::Observed;
use crate::world::origin::{steady_cluster, uniform_ring};
use crate::world::settings::SMALL_SETTINGS;

use ringlab_core::internal::protocol::Command;
use ringlab_core::store::Answer;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Actor, Dot, Siblings, VersionVector};

fn key(number: usize) -> Key {
    Key::new(&number.to_le_bytes()).unwrap()
}

fn record(counters: &[u64]) -> Siblings {
    let mut record = Siblings::default();
    for &counter in counters {
        let actor = Actor::default();
        let value = Value::new(b"value").unwrap();
        record.write(
            Dot { actor, counter },
            VersionVector::default(),
            Some(value),
        );
    }
    record
}

fn session() -> Session {
    let mut session = Session::default();
    session.set_coordinators([NodeId(1), NodeId(2)]);
    session
}

fn ask(session: &mut Session, number: u64, request: Request) -> Action {
    session.submit(&mut || 1, number, request).unwrap()
}

fn reply(
    session: &mut Session,
    number: u64,
    leg: u8,
    outcome: impl Into<Option<Outcome>>,
) -> Action {
    let id = RequestId { number, leg };
    session.handle_reply(&mut || 1, id, outcome.into()).unwrap()
}

fn finished(number: u64, outcome: impl Into<Option<Outcome>>) -> Action {
    let outcome = outcome.into();
    Action::Finish { number, outcome }
}

fn sent(action: Action) -> (RequestId, Request) {
    match action {
        Action::Send { id, request, .. } => (id, request),
        other => panic!("{other:?}"),
    }
}

fn put(number: usize) -> Request {
    Request::put(key(number), Value::new(b"new").unwrap())
}

fn context_of(action: Action) -> VersionVector {
    match sent(action).1.command() {
        Command::Put { context, .. } | Command::Delete { context, .. } => context.clone(),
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
    let mut session = session();
    let first = ask(&mut session, 7, put(1));
    assert_eq!(sent(first).1, Request::get(key(1)));
    let then = reply(&mut session, 7, 0, values(record(&[2])));
    assert_eq!(context_of(then), record(&[2]).context());
    let last = reply(&mut session, 7, 1, stored(record(&[3])));
    assert!(matches!(last, Action::Finish { number: 7, .. }));
    let again = ask(&mut session, 8, Request::delete(key(1)));
    assert!(context_of(again).includes(record(&[3]).versions()[0].dot));
    assert_eq!(session.in_flight(), 1);
}

#[test]
fn first_put_leaves_siblings_and_first_delete_removes_them() {
    let mut session = session();
    ask(&mut session, 1, put(1));
    let write = reply(&mut session, 1, 0, values(record(&[1, 2])));
    assert!(context_of(write).is_empty());
    ask(&mut session, 2, Request::delete(key(2)));
    let write = reply(&mut session, 2, 0, values(record(&[1, 2])));
    assert_eq!(context_of(write), record(&[1, 2]).context());
}

#[test]
fn write_beside_a_sibling_keeps_its_context() {
    let mut session = session();
    ask(&mut session, 1, put(1));
    reply(&mut session, 1, 0, values(record(&[1])));
    reply(&mut session, 1, 1, stored(record(&[2, 3])));
    let next = ask(&mut session, 2, put(1));
    assert_eq!(context_of(next), record(&[1]).context());
}

#[test]
fn evicts_oldest_context() {
    let mut session = session();
    for number in 0..=CONTEXTS_MAX {
        ask(&mut session, number as u64, Request::get(key(number)));
        reply(&mut session, number as u64, 0, values(record(&[1])));
    }
    assert_eq!(session.contexts(), CONTEXTS_MAX);
    let evicted = ask(&mut session, 100_000, put(0));
    assert!(matches!(evicted, Action::Send { id, .. } if id.leg == 0));
    let kept = ask(&mut session, 100_001, put(1));
    assert!(matches!(kept, Action::Send { id, .. } if id.leg == 1));
}

#[test]
fn sibling_limit_holds_until_the_client_reads() {
    let mut session = session();
    ask(&mut session, 1, Request::get(key(1)));
    reply(&mut session, 1, 0, values(record(&[1])));
    ask(&mut session, 2, put(1));
    let (siblings, limit) = (101, 100);
    let refused = Outcome::Refused(Refusal::TooManySiblings { siblings, limit });
    reply(&mut session, 2, 1, refused);
    assert_eq!(
        context_of(ask(&mut session, 3, put(1))),
        record(&[1]).context()
    );
    let all = record(&Vec::from_iter(1..=100));
    ask(&mut session, 4, Request::get(key(1)));
    reply(&mut session, 4, 0, values(all.clone()));
    assert_eq!(context_of(ask(&mut session, 5, put(1))), all.context());
}

/// A value derived from a stale read must not supersede versions that the read did not return.
#[test]
fn write_uses_context_of_last_read_only() {
    let mut session = session();
    ask(&mut session, 1, Request::get(key(1)));
    reply(&mut session, 1, 0, values(record(&[2])));
    ask(&mut session, 2, Request::get(key(1)));
    let stale = record(&[1]);
    reply(&mut session, 2, 0, values(stale.clone()));
    let context = context_of(ask(&mut session, 3, put(1)));
    assert_eq!(context, stale.context());
    assert!(
        session.is_ahead_of(&key(1), &answered(stale)),
        "the answer is still stale"
    );
}

#[test]
fn hot_key_does_not_evict_other_contexts() {
    let mut session = session();
    let read = |session: &mut Session, request_number, number| {
        ask(session, request_number, Request::get(key(number)));
        reply(session, request_number, 0, values(record(&[2])));
    };
    read(&mut session, 0, 0);
    (1..6 * CONTEXTS_MAX as u64).for_each(|request_number| read(&mut session, request_number, 1));
    assert_eq!(session.contexts(), 2);
}

/// A purged tombstone must not cause endless retries.
#[test]
fn empty_answer_is_not_stale_after_delete() {
    let mut session = session();
    let mut deleted = record(&[1]);
    let dot = Dot {
        actor: Actor::default(),
        counter: 2,
    };
    deleted.write(dot, deleted.context(), None);
    ask(&mut session, 1, Request::get(key(1)));
    reply(&mut session, 1, 0, values(deleted));
    assert!(session.is_ahead_of(&key(1), &answered(record(&[1]))));
    assert!(!session.is_ahead_of(&key(1), &answered(Siblings::default())));
}

#[test]
fn rereads_context_evicted_during_backoff() {
    let mut session = session();
    session.set_retries(Retries::STANDARD);
    let mut numbers = 1_u64..;
    let mut read = |session: &mut Session, number| {
        let request_number = numbers.next().unwrap();
        ask(session, request_number, Request::get(key(number)));
        reply(session, request_number, 0, values(record(&[2])));
    };
    (0..CONTEXTS_MAX).for_each(|number| read(&mut session, number));
    read(&mut session, 0);
    read(&mut session, CONTEXTS_MAX);
    let request_number = u64::MAX;
    let context = context_of(ask(&mut session, request_number, Request::delete(key(0))));
    assert_eq!(
        context,
        record(&[2]).context(),
        "a recent read should be cached"
    );
    let refused = Outcome::Refused(Refusal::Overloaded);
    let backoff = reply(&mut session, request_number, 1, refused);
    (1..=CONTEXTS_MAX).for_each(|number| read(&mut session, number));
    let (id, request) = finish_backoff(&mut session, backoff);
    assert_eq!(request, Request::get(key(0)));
    let again = reply(&mut session, request_number, id.leg, values(record(&[3])));
    assert_eq!(context_of(again), record(&[3]).context());
}

#[test]
fn fails_over_when_coordinator_has_left() {
    let mut session = session();
    ask(&mut session, 1, Request::get(key(1)));
    let gone = || Outcome::Refused(Refusal::NotInCluster);
    let mut leg = 0;
    for _ in 1..ATTEMPTS_MAX {
        let again = reply(&mut session, 1, leg, gone());
        let Action::Send { id, .. } = again else {
            panic!("{again:?}");
        };
        assert_ne!(id.leg, leg, "each attempt needs its own ID for its timeout");
        leg = id.leg;
    }
    let answer = reply(&mut session, 1, leg, gone());
    let number = 1;
    let outcome = gone();
    assert_eq!(answer, finished(number, outcome));
    assert_eq!(session.in_flight(), 0);
}

#[test]
fn timeout_ends_request_and_ignores_late_reply() {
    let mut session = session();
    for (number, request) in [(1, Request::get(key(1))), (2, put(1))] {
        let (id, _) = sent(ask(&mut session, number, request));
        assert_eq!(reply(&mut session, number, 0, None), finished(number, None));
        assert_eq!(session.in_flight(), 0);
        let late = Some(values(record(&[1])));
        assert_eq!(session.handle_reply(&mut || 1, id, late), None);
    }
}

/// The read that precedes a write is safe to retry. The write itself may have been stored.
#[test]
fn retries_timed_out_read_but_not_write() {
    let mut session = retrying_session();
    ask(&mut session, 1, put(1));
    let wait = reply(&mut session, 1, 0, None);
    let (read, _) = finish_backoff(&mut session, wait);
    let write = reply(&mut session, 1, read.leg, values(record(&[1])));
    let Action::Send { id, .. } = write else {
        panic!("{write:?}");
    };
    let answer = reply(&mut session, 1, id.leg, None);
    assert_eq!(answer, finished(1, None));
}

#[test]
fn retry_keeps_request_options() {
    let mut session = retrying_session();
    let one = Options {
        r: Some(1),
        ..Options::default()
    };
    session.set_options(one);
    let first = ask(&mut session, 1, Request::get(key(1)));
    session.set_options(Options::default());
    assert_eq!(sent(first).1.options(), one);
    let wait = reply(&mut session, 1, 0, unreachable(false));
    assert_eq!(finish_backoff(&mut session, wait).1.options(), one);
    let next = ask(&mut session, 2, Request::get(key(2)));
    assert_eq!(sent(next).1.options(), Options::default());
}

#[test]
fn requests_carry_configured_timeout() {
    let mut session = session();
    let timeout = Duration::from_secs(9);
    session.set_timeout(timeout);
    let sent = ask(&mut session, 1, Request::get(key(1)));
    assert!(matches!(sent, Action::Send { timeout: it, .. } if it == timeout));
    assert!(session.is_pending(1) && !session.is_pending(2));
}

#[test]
fn rejects_duplicate_excess_and_unroutable_requests() {
    let mut session = session();
    for number in 0..REQUESTS_MAX as u64 {
        ask(&mut session, number, Request::get(key(1)));
    }
    let refusals = [
        (0, Refusal::RepeatedId),
        (REQUESTS_MAX as u64, Refusal::Overloaded),
    ];
    for (number, refusal) in refusals {
        let outcome = Outcome::Refused(refusal);
        let answer = ask(&mut session, number, Request::get(key(1)));
        assert_eq!(answer, finished(number, outcome));
    }
    let mut unconfigured = Session::default();
    let outcome = Outcome::Refused(Refusal::NotInCluster);
    let number = 1;
    let answer = ask(&mut unconfigured, number, Request::get(key(1)));
    assert_eq!(answer, finished(number, outcome));
}

fn retrying_session() -> Session {
    let mut session = session();
    session.set_retries(Retries::STANDARD);
    session
}

/// Only the core can build this outcome, so it comes from a read whose replicas have crashed.
fn unreachable(is_stored: bool) -> Outcome {
    let mut cluster = steady_cluster(uniform_ring(3, 8), SMALL_SETTINGS);
    cluster.crash(NodeId(1));
    cluster.crash(NodeId(2));
    cluster.request(
        NodeId(0),
        RequestId::default(),
        Command::Get { key: key(1) },
    );
    cluster.run(DEFAULT_TIMEOUT);
    for observation in cluster.take_observations() {
        if let Observed::Received(_, mut outcome) = observation
            && let Outcome::QuorumUnreachable { may_be_stored, .. } = &mut outcome
        {
            *may_be_stored = is_stored;
            return outcome;
        }
    }
    panic!("the read did not miss its quorum");
}

/// Ends the backoff requested by `action` and returns the retry.
fn finish_backoff(session: &mut Session, action: Action) -> (RequestId, Request) {
    let Action::Wait { number, .. } = action else {
        panic!("{action:?}");
    };
    let retry = session.retry(&mut || 1, number).unwrap();
    assert_eq!(session.retry(&mut || 1, number), None);
    sent(retry)
}

#[test]
fn retries_reads_with_exponential_backoff() {
    let mut session = retrying_session();
    ask(&mut session, 1, Request::get(key(1)));
    let mut leg = 0;
    for retry in 0..Retries::STANDARD.per_request_max {
        let action = reply(&mut session, 1, leg, unreachable(false));
        let Action::Wait { delay, .. } = action else {
            panic!("{action:?}");
        };
        let max_delay = Retries::STANDARD.after * 2_u32.pow(retry);
        assert!(
            (max_delay / 2..=max_delay).contains(&delay),
            "{delay:?} of {max_delay:?}"
        );
        let (id, request) = finish_backoff(&mut session, action);
        assert_eq!(request, Request::get(key(1)));
        assert!(id.leg > leg, "each retry needs a new leg");
        leg = id.leg;
    }
    let last = reply(&mut session, 1, leg, unreachable(false));
    let outcome = unreachable(false);
    assert_eq!(last, finished(1, outcome));
    assert_eq!(session.in_flight(), 0);
}

#[test]
fn retries_write_only_if_nothing_was_stored() {
    let too_large = Refusal::ValueTooLarge { bytes: 2, limit: 1 };
    let too_many = Refusal::TooManySiblings {
        siblings: 2,
        limit: 1,
    };
    for (outcome, is_retried) in [
        (unreachable(false), true),
        (Outcome::Refused(Refusal::Overloaded), true),
        (unreachable(true), false),
        (Outcome::Refused(Refusal::RepeatedId), false),
        (Outcome::Refused(Refusal::ConditionFailed), false),
        (Outcome::Refused(too_large), false),
        (Outcome::Refused(too_many), false),
    ] {
        let mut session = retrying_session();
        let (id, first) = sent(ask(&mut session, 1, put(1).replacing()));
        assert_eq!(first, put(1).replacing(), "it needs no context");
        let action = reply(&mut session, 1, id.leg, outcome.clone());
        if is_retried {
            let (next, second) = finish_backoff(&mut session, action);
            // The coordinator uses the leg in between for its own write.
            assert_eq!((next.leg, second), (id.leg + 2, first));
        } else {
            assert_eq!(action, finished(1, outcome));
        }
    }
}

#[test]
fn reads_its_own_writes() {
    let mut session = retrying_session();
    ask(&mut session, 1, put(1));
    reply(&mut session, 1, 0, Outcome::Values(answered(record(&[1]))));
    let mut written = record(&[1]);
    let actor = Actor::default();
    written.write(Dot { actor, counter: 2 }, written.context(), None);
    reply(
        &mut session,
        1,
        1,
        Outcome::Stored(answered(written.clone())),
    );
    ask(&mut session, 2, Request::get(key(1)));
    let stale = answered(record(&[1]));
    assert!(session.is_ahead_of(&key(1), &stale));
    let action = reply(&mut session, 2, 0, Outcome::Values(stale));
    let (id, _) = finish_backoff(&mut session, action);
    let outcome = Outcome::Values(answered(written));
    let response = reply(&mut session, 2, id.leg, outcome.clone());
    assert_eq!(response, finished(2, outcome));
}

#[test]
fn budget_limits_retry_rate() {
    let mut session = retrying_session();
    let (mut retries, requests, failure) = (0, 1_000, unreachable(false));
    for number in 0..requests {
        ask(&mut session, number, Request::get(key(1)));
        let mut leg = 0;
        while let action @ Action::Wait { .. } = reply(&mut session, number, leg, failure.clone()) {
            retries += 1;
            leg = finish_backoff(&mut session, action).0.leg;
        }
    }
    let earned = requests / u64::from(REQUESTS_PER_RETRY);
    assert!(retries <= u64::from(RETRY_BUDGET_MAX) + earned && retries >= earned);
}
