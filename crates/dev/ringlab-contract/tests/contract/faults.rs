//! What the provided methods do when calls take time, overlap and fail.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use futures_util::FutureExt;
use ringlab_core::kv::{
    Bytes, Code, ListOptions, Operation, Outcome, Page, Result, Session, Store, Versions,
    WriteOptions,
};
use ringlab_sim::{Client, Options, Simulation, simulate, try_simulate};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

const MILLISECOND: Duration = Duration::from_millis(1);
const SEEDS: u32 = 20;

fn calm(seeds: u32) -> Options {
    Options::new().nodes(3).faults([]).seeds(seeds)
}

/// A bug: a confirmed read returns the previous outcome.
#[derive(Clone)]
struct Unconfirmed(Client, Arc<Mutex<Option<Outcome>>>);

impl Store for Unconfirmed {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        if !matches!(&operation, Operation::Get { options, .. } if options.is_confirmed()) {
            let outcome = self.0.execute(operation).await?;
            *self.1.lock().unwrap() = Some(outcome);
        }
        Ok(self.1.lock().unwrap().clone().unwrap())
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        self.0.list_page(options).await
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        self.0.changed(key, after).await
    }

    fn now(&self) -> SystemTime {
        self.0.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.0.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        self.0.session()
    }
}

/// Gives the key the value `new`, which an earlier attempt may have left on one replica.
async fn set(store: impl Store, new: Option<&'static str>) -> Result<()> {
    store.update("key", move |_| new).await.map(drop)
}

/// Repeats a write that has reached one replica as an update, and then loses that replica.
async fn repeat_an_update(sim: Simulation, store: impl Store) -> Result<()> {
    let new = sim.seed().is_multiple_of(2).then_some("new");
    store.put("key", "old").await?;
    sim.partition(["node-1", "node-3"]);
    let options = WriteOptions::new().r(1);
    let write = match new {
        Some(value) => Operation::put_with("key", value, options),
        None => Operation::delete_with("key", options),
    };
    assert!(store.execute(write).await.is_err());
    sim.partition(["node-1"]);
    while set(store.clone(), new).await.is_err() {
        sim.sleep(10 * MILLISECOND).await;
    }
    sim.partition(["node-2"]);
    loop {
        if let Ok(found) = store.get("key").await {
            assert_eq!(found, new.map(Bytes::from), "the update is lost");
            return Ok(());
        }
        sim.sleep(300 * MILLISECOND).await;
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "many seeds")]
fn a_repeated_update_that_changes_nothing_is_not_lost() {
    simulate(calm(SEEDS), async |sim| {
        Ok(repeat_an_update(sim, sim.connect("app")).await?)
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "many seeds")]
fn the_seeds_catch_an_update_that_confirms_nothing() {
    let failure = try_simulate(calm(SEEDS), async |sim| {
        Ok(repeat_an_update(sim, Unconfirmed(sim.connect("app"), Arc::default())).await?)
    });
    let failure = failure.unwrap_err().to_string();
    assert!(failure.contains("the update is lost"), "{failure}");
}

#[test]
fn an_update_that_is_no_longer_polled_loses_its_turn() {
    simulate(calm(1), async |sim| {
        let store = sim.connect("app");
        let mut forgotten = Box::pin(set(store.clone(), Some("forgotten")));
        assert_eq!(forgotten.as_mut().now_or_never(), None);
        set(store.clone(), Some("later")).await?;
        Ok(forgotten.await?)
    });
}

#[test]
fn watches_outlast_an_outage_and_report_it_on_request() {
    simulate(calm(3), async |sim| {
        let store = sim.connect("app");
        store.put("key", "before").await?;
        let (mut quiet, mut list) = (store.watch("key"), store.watch_entries("").with_errors());
        let listed = list.next().await.unwrap()?;
        sim.partition(["node-1", "node-2"]);
        let state = sim.spawn(async move { quiet.next().await });
        let error = list.next().await.unwrap().unwrap_err();
        assert_eq!(error.code(), Code::QuorumUnreachable);
        sim.sleep(5000 * MILLISECOND).await;
        sim.heal().await;
        assert_eq!(list.next().await.unwrap()?, listed);
        assert_eq!(state.await.unwrap()?.value()?, Some("before".into()));
        Ok(())
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "many seeds")]
fn a_watch_reaches_the_last_count_under_random_faults() {
    simulate(Options::new().seeds(10), async |sim| {
        let (store, shown) = (sim.connect("writer"), Rc::new(Cell::new(0)));
        let (mut counts, latest) = (
            sim.connect("reader").json::<u32>().watch("n"),
            shown.clone(),
        );
        let _watching = sim.spawn(async move {
            while let Some(count) = counts.next().await {
                let count = count.unwrap().unwrap_or_default();
                assert!(latest.replace(count) <= count, "the watch went backwards");
            }
        });
        for count in 1..=5_u32 {
            while store.json().update("n", |_| Some(count)).await.is_err() {
                store.sleep(200 * MILLISECOND).await;
            }
        }
        sim.heal().await;
        sim.sleep(15_000 * MILLISECOND).await;
        assert_eq!(shown.get(), 5);
        Ok(())
    });
}

/// The puts overlap, so they never leave a gap.
#[test]
fn a_live_list_shows_other_keys_and_the_latest_letter_while_its_client_types() {
    simulate(calm(2), async |sim| {
        let (store, typed) = (sim.connect("page"), Rc::new(Cell::new(0_u32)));
        let mut list = store.json::<u32>().watch_entries("");
        list.next().await.unwrap()?;
        let (typist, letters) = (store.clone(), typed.clone());
        let _typing = sim.spawn(async move {
            loop {
                let (store, letters) = (typist.clone(), letters.clone());
                let _saving = sim.spawn(async move {
                    letters.update(|count| count + 1);
                    store.json().put("draft", &letters.get()).await
                });
                sim.sleep(3 * MILLISECOND).await;
            }
        });
        sim.connect("friend").put("news", "7").await?;
        loop {
            let entries = list.next().await.unwrap()?;
            assert_eq!(entries[0], ("draft".into(), typed.get()));
            if entries.len() == 2 {
                return Ok(());
            }
        }
    });
}
