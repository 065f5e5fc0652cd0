use std::time::Duration;

use futures_util::FutureExt;
use ringlab_core::store::{Condition, Refusal};

use super::*;

fn conditional() -> Attempt {
    let delete = Request::delete(Key::new(b"cart").unwrap());
    Attempt::new(delete.with_condition(Condition::Exists), 2)
}

#[tokio::test]
async fn skips_any_number_of_waiters_that_have_gone() {
    let (order, write) = (WriteOrder::default(), conditional());
    let first = order.wait_for_turn(&write).await.unwrap();
    for _ in 0..50_000 {
        assert!(order.wait_for_turn(&write).now_or_never().is_none());
    }
    drop(first);
    assert!(order.sequencer().is_idle());
}

#[tokio::test]
async fn a_refused_attempt_leaves_nothing_in_the_queue() {
    let (order, write) = (WriteOrder::default(), conditional());
    let first = order.try_turn(write.request()).unwrap();
    assert!(order.try_turn(write.request()).is_none());
    drop(first);
    assert!(order.sequencer().is_idle());
}

#[tokio::test]
async fn a_write_keeps_its_turn_after_its_client_has_gone() {
    let (order, write) = (WriteOrder::default(), conditional());
    let mut turn = Turns::from([order.wait_for_turn(&write).await.unwrap()]);
    let (coordinator, reply) = oneshot::channel();
    let deadline = Instant::now() + Duration::from_secs(3600);
    assert!(
        await_replies(reply, deadline, &mut turn, &mut Rounds::new())
            .now_or_never()
            .is_none()
    );
    drop(turn);
    tokio::task::yield_now().await;
    assert!(order.wait_for_turn(&write).now_or_never().is_none());

    drop(coordinator);
    assert!(order.wait_for_turn(&write).await.is_ok());
}

#[test]
fn only_an_abandoned_write_changes_the_token_of_the_next() {
    let (order, mut write) = (WriteOrder::default(), conditional());
    let (round, first) = Round::start(Some(&order), &mut write);
    assert!(!round.conclude(Some(&mut Outcome::Refused(Refusal::ConditionFailed))));
    let (round, second) = Round::start(Some(&order), &mut write);
    drop(round);
    assert_eq!(second, first);
    assert_ne!(Round::start(Some(&order), &mut write).1, first);
}
