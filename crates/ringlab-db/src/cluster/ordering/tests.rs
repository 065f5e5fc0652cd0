use std::slice;
use std::time::Duration;

use futures_util::FutureExt;
use ringlab_core::store::{Condition, Outcome, Refusal, Request};

use super::*;

const HOUR: Duration = Duration::from_secs(3600);

fn conditional() -> Client {
    let delete = Request::delete(Key::new(b"cart").unwrap()).with_condition(Condition::Exists);
    Client::new(delete, 2)
}

fn must_wait(order: &WriteOrder) -> bool {
    let turn = order.wait_for_turn(&mut conditional()).now_or_never();
    turn.is_none()
}

fn start<'a>(order: &'a WriteOrder, client: &'a mut Client) -> (Rounds<'a>, Batch) {
    let turns = order.try_turn(client).unwrap();
    Rounds::start(order, NodeId(0), slice::from_mut(client), turns)
}

#[tokio::test]
async fn skips_any_number_of_waiters_that_have_gone() {
    let order = WriteOrder::default();
    let first = order.wait_for_turn(&mut conditional()).await.unwrap();
    for _ in 0..50_000 {
        assert!(must_wait(&order));
    }
    drop(first);
    assert!(order.sequencer().is_idle());
}

#[tokio::test]
async fn a_refused_attempt_leaves_nothing_in_the_queue() {
    let order = WriteOrder::default();
    let first = order.try_turn(&mut conditional()).unwrap();
    assert!(order.try_turn(&mut conditional()).is_none());
    drop(first);
    assert!(order.sequencer().is_idle());
}

#[tokio::test]
async fn a_write_keeps_its_turn_after_its_client_has_gone() {
    let (order, mut write) = (WriteOrder::default(), conditional());
    let (coordinator, reply) = oneshot::channel();
    let (rounds, _) = start(&order, &mut write);
    let answers = rounds.await_answers(reply, Instant::now() + HOUR);
    assert!(answers.now_or_never().is_none());
    tokio::task::yield_now().await;
    assert!(must_wait(&order));

    drop(coordinator);
    assert!(order.wait_for_turn(&mut conditional()).await.is_ok());
}

#[tokio::test]
async fn only_an_abandoned_write_changes_the_fencing_token_of_the_next() {
    let (order, mut write) = (WriteOrder::default(), conditional());
    let (rounds, first) = start(&order, &mut write);
    let (coordinator, reply) = oneshot::channel();
    let refused = Some(Outcome::Refused(Refusal::ConditionFailed));
    coordinator.send([refused].into()).unwrap();
    rounds.await_answers(reply, Instant::now() + HOUR).await;

    let [abandoned, next] = [(); 2].map(|()| start(&order, &mut conditional()).1);
    assert_eq!(abandoned, first);
    assert_ne!(next, first);
}
