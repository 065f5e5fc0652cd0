//! The faults of an application's clients, and what the replay makes of them.

use std::cell::Cell;
use std::rc::Rc;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::lab::protocol::{ClientFault, Finding};

const MILLISECOND: Duration = Duration::from_millis(1);

/// Moves a card from one list to another, and fails unless it is then on one of them.
async fn move_card(sim: Simulation) -> Result<(), Box<dyn Error>> {
    let board = sim.connect("board");
    board.put("todo", "tea").await?;
    board.put("done", "").await?;
    let moving = sim.connect("mover").spawn(async |store| {
        store.put("todo", "").await?;
        store.put("done", "tea").await
    });
    moving.await;
    sim.heal().await;
    let lists = [board.get("todo").await?, board.get("done").await?];
    assert!(lists.contains(&Some("tea".into())), "the card is gone");
    Ok(())
}

#[test]
fn a_move_between_two_lists_fails_when_its_client_crashes() {
    simulate(Options::new().seeds(20), move_card);
    let failure = try_simulate(Options::new().faults([FaultKind::ClientCrash]), move_card);
    let failure = failure.unwrap_err();
    assert!(failure.to_string().contains("the card is gone"));
    assert!(failure.link().unwrap().contains("#v12."));

    let history = replay(&failure).test_history();
    let findings = history.findings();
    assert_eq!(findings, [Finding::LastBeforeCrash { write: 3, crash: 0 }]);
    assert_eq!(history.likely_cause(&findings), Some(3));
    let crash = &history.faults[0];
    assert!(matches!(&crash.client, Some((name, ClientFault::Crash { .. })) if name == "mover"));
    let reads = history.final_reads(crash.after).into_iter();
    assert!(
        reads
            .map(|it| (&*it.key, &*it.found[0].0))
            .eq([("todo", ""), ("done", "")])
    );
}

#[test]
fn a_crash_stops_the_clients_tasks_and_may_let_their_requests_through() {
    let stored = Cell::new(0);
    simulate(Options::new().seeds(12), async |sim| {
        let (store, ran_on) = (sim.connect("ada"), Rc::new(Cell::new(false)));
        let (after_sleep, after_put) = (ran_on.clone(), ran_on.clone());
        let task = store.spawn(async move |store| {
            drop(sim.spawn(async move {
                sim.sleep(SECOND).await;
                after_sleep.set(true);
            }));
            let _ = store.put("key", "value").await;
            after_put.set(true);
        });
        let other = sim
            .connect("ben")
            .spawn(async move |_| sim.sleep(SECOND).await);
        sim.sleep(Duration::ZERO).await;
        sim.crash_client("ada");
        assert_eq!((task.await, other.await), (None, Some(())));
        assert_eq!(store.spawn(async |_| ()).await, None);
        sim.sleep(SECOND).await;
        assert!(!ran_on.get());
        let restarted = sim.connect("ada").spawn(async |it| it.get("key").await);
        let found = restarted.await.ok_or("the new client has crashed")?;
        stored.update(|count| count + u32::from(found.is_some()));
        Ok(())
    });
    assert!((1..12).contains(&stored.get()), "{stored:?}");
}

#[test]
fn a_test_that_waits_for_a_crashed_client_is_told_so() {
    let failure = try_simulate(once(), async |sim| {
        let store = sim.connect("ada");
        let put = sim.spawn(async move { store.put("key", "value").await });
        sim.sleep(Duration::ZERO).await;
        sim.crash_client("ada");
        Ok(put.await.map(drop)?)
    });
    assert!(
        failure
            .unwrap_err()
            .to_string()
            .contains("\"ada\" has crashed")
    );
}

#[test]
fn a_fault_of_an_unknown_client_names_the_others() {
    let failure = try_simulate(once(), async |sim| {
        drop(sim.connect("ada"));
        sim.disconnect_client("eve");
        Ok(())
    });
    let message = failure.unwrap_err().to_string();
    assert!(message.contains("no client named \"eve\"; the clients are ada"));
}

#[test]
fn a_disconnection_fails_one_clients_requests_until_it_ends() {
    simulate(Options::new().seeds(3), async |sim| {
        let (ada, ben) = (sim.connect("ada"), sim.connect("ben"));
        let watcher = ada.clone();
        let state = ada.changed(b"key", None).await?.unwrap();
        let poll = sim.spawn(async move { watcher.changed(b"key", Some(state.state())).await });
        sim.sleep(SECOND).await;
        sim.disconnect_client("ada");
        let broken = sim.timeout(MILLISECOND, poll).await?;
        assert_eq!(broken.unwrap_err().code(), Code::Network);
        let refused = ada.put("key", "ada").await.unwrap_err();
        assert_eq!(
            (refused.code(), refused.may_be_stored()),
            (Code::Network, false)
        );
        assert_eq!(ben.get("key").await?, None);
        sim.reconnect_client("ada");
        ada.put("key", "ada").await?;
        sim.disconnect_client("ada");
        sim.heal().await;
        assert_eq!(ada.get("key").await?, Some("ada".into()));
        Ok(())
    });
}

#[test]
fn a_delayed_write_that_is_retried_after_a_timeout_is_marked() {
    let failure = try_simulate(once().faults([]), async |sim| {
        let store = sim.connect("ada");
        sim.delay_client("ada", SECOND);
        let start = sim.now();
        assert!(
            sim.timeout(SECOND / 2, store.increment("n", 1))
                .await
                .is_err()
        );
        assert_eq!(sim.now(), start + SECOND / 2);
        store.increment("n", 1).await?;
        assert!(sim.now() > start + 5 * SECOND / 2);
        sim.connect("ben").put("other", "key").await?;
        Err("counted twice".into())
    });
    let history = replay(&failure.unwrap_err()).test_history();
    let findings = history.findings();
    let (failed, read, write) = (1, None, 2);
    assert_eq!(
        findings,
        [
            Finding::TookEffect(1),
            Finding::AppliedAgain {
                failed,
                read,
                write
            }
        ]
    );
    assert_eq!(history.likely_cause(&findings), Some(2));
}

#[test]
fn an_update_that_is_retried_after_a_lost_response_is_marked() {
    let options = Options::new().faults([FaultKind::Disconnect]);
    let failure = try_simulate(options, async |sim| {
        let store = sim.connect("ada");
        let append = |old: Option<kv::Bytes>| Some([&old.unwrap_or_default(), &b"x"[..]].concat());
        while store.update("cart", append).await.is_err() {}
        sim.heal().await;
        assert_eq!(store.get("cart").await?, Some("x".into()));
        Ok(())
    });
    let history = replay(&failure.unwrap_err()).test_history();
    let findings = history.findings();
    let is_repeat = |it: &&Finding| matches!(it, Finding::AppliedAgain { .. });
    let Some(&Finding::AppliedAgain { failed, write, .. }) = findings.iter().find(is_repeat) else {
        panic!("{findings:?}");
    };
    let values = [failed, write].map(|number| &history.operation(number).value);
    assert_eq!(values, ["x", "xx"]);
    assert_eq!(history.likely_cause(&findings), Some(write));
}

#[test]
fn a_read_is_marked_only_if_it_went_back() {
    let options = once().nodes(3).faults([]).setting("r", 1).setting("w", 1);
    let failure = try_simulate(options, async |sim| {
        let (writer, reader) = (sim.connect("ada"), sim.connect("ben"));
        writer.put("n", "1").await?;
        sim.sleep(SECOND / 10).await;
        sim.partition(["node-1"]);
        writer.put("n", "2").await?;
        assert_eq!(reader.get("n").await?, Some("2".into()));
        sim.partition(["node-2", "node-3"]);
        assert_eq!(reader.get("n").await?, Some("2".into()));
        Ok(())
    });
    let history = replay(&failure.unwrap_err()).test_history();
    let (witness, missed, read) = (2, 2, 4);
    assert_eq!(
        history.findings(),
        [Finding::WentBack {
            witness,
            missed,
            read
        }]
    );
}

#[test]
fn a_replay_without_findings_opens_at_the_last_write() {
    let failure = try_simulate(once(), async |sim| {
        let store = sim.connect("ada");
        store.put("one", "1").await?;
        store.put("two", "2").await?;
        store.list_page(kv::ListOptions::new()).await?;
        Err("too many".into())
    });
    let history = replay(&failure.unwrap_err()).test_history();
    assert_eq!(history.likely_cause(&history.findings()), Some(2));
}
