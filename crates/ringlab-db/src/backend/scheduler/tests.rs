//! The order, concurrency and deadline of scheduled operations.

use std::cell::{Cell, RefCell};

use tokio::task::yield_now;

use super::*;
use crate::api_error::Code;
use crate::backend::WHOLE_STORE;

const DISTINCT: [&[u8]; 8] = [b"a", b"b", b"c", b"d", b"e", b"f", b"g", b"h"];

#[tokio::test]
async fn fills_its_slots_but_runs_each_key_in_order() {
    let keys: [&[u8]; 7] = [b"a", b"a", b"b", b"c", b"a", b"d", b"b"];
    let (running, peak, finished) = (&Cell::new(0), &Cell::new(0), &RefCell::new(Vec::new()));
    let operation = |group: Vec<usize>| async move {
        let index = group[0];
        running.set(running.get() + 1);
        peak.set(peak.get().max(running.get()));
        // Later operations are faster, so they would overtake earlier ones.
        for _ in index..keys.len() {
            yield_now().await;
        }
        running.set(running.get() - 1);
        finished.borrow_mut().push(index);
        vec![Ok(index)]
    };
    let results = Scheduler::new("test", 3)
        .run(WHOLE_STORE, &keys, 1, None, operation)
        .await;
    assert!(results.into_iter().flatten().eq(0..keys.len()));
    assert_eq!(peak.get(), 3);
    let mut order = finished.take();
    order.retain(|&index| keys[index] == b"a");
    assert_eq!(order, [0, 1, 4]);
}

#[tokio::test]
async fn groups_only_keys_that_occur_once() {
    let keys: [&[u8]; 7] = [b"a", b"b", b"c", b"b", b"d", b"e", b"f"];
    let groups = &RefCell::new(Vec::new());
    let operation = |group: Vec<usize>| async move {
        groups.borrow_mut().push(group.clone());
        group.into_iter().map(Ok).collect()
    };
    let scheduler = Scheduler::new("test", 3 * GROUPS_IN_FLIGHT);
    let results = scheduler.run(WHOLE_STORE, &keys, 1, None, operation).await;
    assert!(results.into_iter().flatten().eq(0..keys.len()));
    assert_eq!(groups.take(), [vec![0, 2, 4], vec![1], vec![3], vec![5, 6]]);
}

#[tokio::test]
async fn a_small_batch_does_not_wait_for_a_large_one() {
    let (scheduler, started) = (Scheduler::new("test", 2), &RefCell::new(Vec::new()));
    let operation = |batch| {
        move |_| async move {
            started.borrow_mut().push(batch);
            yield_now().await;
            vec![Ok(())]
        }
    };
    tokio::join!(
        scheduler.run(WHOLE_STORE, &DISTINCT, 1, None, operation("large")),
        scheduler.run(WHOLE_STORE, &DISTINCT[..1], 1, None, operation("small")),
    );
    let position = started.borrow().iter().position(|&batch| batch == "small");
    assert!(position.is_some_and(|at| at <= 4), "{position:?}");
}

#[tokio::test]
async fn starts_nothing_after_the_deadline() {
    let started = &Cell::new(0);
    let operation = |_| async move { vec![Ok(started.replace(started.get() + 1))] };
    let scheduler = Scheduler::new("test", 2);
    let results = scheduler
        .run(WHOLE_STORE, &DISTINCT, 1, Some(Instant::now()), operation)
        .await;
    assert_eq!(scheduler.usage().refusals, DISTINCT.len() as u64);
    let errors = results.into_iter().filter_map(Result::err);
    let refused = errors.filter(|error| error.code == Code::Overloaded && !error.may_be_stored);
    assert_eq!((refused.count(), started.get()), (DISTINCT.len(), 0));
}

#[tokio::test]
async fn small_writes_share_slots_until_a_single_request_arrives() {
    let (scheduler, sizes) = (
        Scheduler::new("test", GROUPS_IN_FLIGHT),
        &RefCell::new(Vec::new()),
    );
    let operation = |group: Vec<usize>| async move {
        sizes.borrow_mut().push(group.len());
        group.into_iter().map(Ok).collect()
    };
    scheduler
        .run(WHOLE_STORE, &DISTINCT, 4, None, operation)
        .await;
    assert_eq!(sizes.take(), [4, 4]);
    // In the future, so that a slow machine cannot outlast the priority.
    scheduler.note_single_request(time::Instant::now() + Duration::from_secs(3600));
    scheduler
        .run(WHOLE_STORE, &DISTINCT, 4, None, operation)
        .await;
    assert_eq!(sizes.take(), [1; 8]);
}
