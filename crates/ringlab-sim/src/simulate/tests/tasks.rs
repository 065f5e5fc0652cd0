//! Aborting a task, and the errors that no one awaits.

use std::cell::Cell;
use std::rc::Rc;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

async fn count_text(sim: Simulation) -> kv::Result<()> {
    let store = sim.connect("ada");
    store.put("hits", "many").await?;
    store.increment("hits", 1).await.map(drop)
}

#[test]
fn an_aborted_task_stops_and_is_dropped() {
    simulate(once(), async |sim| {
        let ticks = Rc::new(Cell::new(0));
        let counter = ticks.clone();
        let clock = sim.spawn(async move {
            loop {
                sim.sleep(2 * SECOND).await;
                counter.update(|ticks| ticks + 1);
            }
        });
        sim.spawn(count_text(sim)).abort();
        sim.sleep(5 * SECOND).await;
        clock.abort();
        sim.sleep(5 * SECOND).await;
        assert_eq!((ticks.get(), Rc::strong_count(&ticks)), (2, 1));
        assert_eq!(sim.connect("ben").get("hits").await?, None);
        Ok(())
    });
}

#[test]
fn an_error_that_nothing_awaits_fails_the_test() {
    for keeps_task in [false, true] {
        let failure = try_simulate(once(), async |sim| {
            let _task = keeps_task.then_some(sim.spawn(count_text(sim)));
            sim.sleep(SECOND).await;
            Ok(sim.connect("ben").put("other", "key").await.map(drop)?)
        });
        let failure = failure.unwrap_err();
        assert!(
            failure
                .to_string()
                .starts_with("Seed 1 failed: a task failed: ")
        );
        let history = replay(&failure).test_history();
        assert_eq!(history.operations.len(), 2 + usize::from(keeps_task));
        assert_eq!(history.likely_cause(&[]), Some(2));
    }
}

#[test]
fn an_error_that_the_test_receives_is_its_own_to_judge() {
    simulate(once(), async |sim| {
        let task = sim.spawn(count_text(sim));
        sim.sleep(SECOND).await;
        assert!(task.await.is_err());
        Ok(())
    });
}

#[test]
fn a_later_failure_mentions_the_error_of_a_task() {
    let failure = try_simulate(once(), async |sim| {
        let _task = sim.spawn(async { Err::<(), _>("no stock") });
        sim.sleep(SECOND).await;
        Err("no order".into())
    });
    let message = failure.unwrap_err().to_string();
    assert!(message.contains("no order\nBefore that, a task failed: no stock"));
}

#[test]
fn an_error_of_a_clients_task_fails_the_test() {
    let failure = try_simulate(once(), async |sim| {
        let task = sim.connect("ada").spawn(async |_| Err::<(), _>("no stock"));
        task.await;
        Ok(())
    });
    assert!(failure.unwrap_err().to_string().contains("no stock"));
}
