//! How a failure is found, reported and replayed.

use std::cell::{Cell, RefCell};
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::task::Poll;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::lab::protocol::Finding;

/// Lets two clients append to one key, and fails unless it ends up with both items.
async fn share_cart(
    sim: Simulation,
    add: impl AsyncFn(Client, &'static str) -> kv::Result<()> + Copy + 'static,
) -> Result<(), Box<dyn Error>> {
    let tea = sim.spawn(async move { add(sim.connect("phone"), "tea").await });
    sim.sleep(SECOND.mul_f64(sim.random() / 2.0)).await;
    add(sim.connect("laptop"), "jam").await?;
    tea.await?;
    let cart = sim.connect("shop").get("cart").await?.unwrap_or_default();
    assert!(cart.len() == 6, "an item is missing");
    Ok(())
}

async fn add_with_put(store: Client, item: &'static str) -> kv::Result<()> {
    let cart = store.get("cart").await?.unwrap_or_default();
    store
        .put("cart", [&cart, item.as_bytes()].concat())
        .await
        .map(drop)
}

async fn add_with_update(store: Client, item: &'static str) -> kv::Result<()> {
    let append =
        |cart: Option<kv::Bytes>| Some([&cart.unwrap_or_default(), item.as_bytes()].concat());
    store.update("cart", append).await.map(drop)
}

#[test]
fn a_failed_assertion_gives_the_seed_and_the_replay_of_a_lost_update() {
    let racy = async |sim| share_cart(sim, add_with_put).await;
    let failure = try_simulate(Options::new(), racy).unwrap_err();
    let (seed, message) = (failure.seed(), failure.to_string());
    assert_eq!(failure.kind(), FailureKind::TestFailed);
    assert!(
        message.starts_with(&format!("Seed {seed} failed: an item is missing\n")),
        "{message}"
    );
    assert!(
        message.contains(&format!("RINGLAB_SEED={seed} ")),
        "{message}"
    );
    assert!(message.ends_with(failure.link().unwrap()), "{message}");
    assert!(matches!(
        replay(&failure).test_history().findings()[..],
        [Finding::LostUpdate { .. }]
    ));

    let again = try_simulate(Options::new().seed(seed), racy).unwrap_err();
    assert_eq!(again.link(), failure.link());
    simulate(Options::new().seeds(seed), async |sim| {
        share_cart(sim, add_with_update).await
    });
}

#[test]
fn the_replay_of_a_returned_error_opens_at_its_request() {
    let options = Options::new().dashboard("https://example.org/lab/#old");
    let failure = try_simulate(options, async |sim| {
        let store = sim.connect("ada");
        store.put("hits", "many").await?;
        let counted = store.increment("hits", 1).await;
        store.get("other").await?;
        Ok(counted.map(drop)?)
    });
    let failure = failure.unwrap_err();
    assert!(
        failure
            .link()
            .unwrap()
            .starts_with("https://example.org/lab/#v")
    );
    assert_eq!(replay(&failure).test_history().likely_cause(&[]), Some(2));
}

#[test]
fn a_panic_in_a_detached_task_fails_the_run() {
    let failure = try_simulate(once(), async |sim| {
        drop(sim.spawn(async move { sim.crash("node-9") }));
        sim.sleep(SECOND).await;
        Ok(())
    });
    assert!(
        failure
            .unwrap_err()
            .to_string()
            .contains("no node named \"node-9\"; the nodes are node-1, ")
    );
}

#[test]
fn a_test_that_depends_on_more_than_its_seed_is_told_so() {
    let runs = Cell::new(0);
    let failure = try_simulate(Options::new(), async |_| {
        runs.update(|runs| runs + 1);
        Err(format!("run {}", runs.get()).into())
    });
    let message = failure.unwrap_err().to_string();
    assert!(message.contains("behaved differently") && !message.contains("RINGLAB_SEED"));
}

#[test]
fn a_client_does_not_outlive_its_run() {
    let kept = RefCell::new(None);
    let failure = try_simulate(Options::new(), async |sim| {
        let store = kept.borrow_mut().get_or_insert(sim.connect("ada")).clone();
        Ok(store.get("cart").await.map(drop)?)
    });
    assert!(
        failure
            .unwrap_err()
            .to_string()
            .starts_with("Seed 2 failed: this simulation has ended")
    );
}

#[track_caller]
fn assert_halts(options: Options, kind: FailureKind, text: &str, test: impl AsyncFn(Simulation)) {
    let failure = try_simulate(options, async |sim| {
        test(sim).await;
        Ok(())
    });
    let failure = failure.unwrap_err();
    assert!(
        failure.kind() == kind && failure.to_string().contains(text),
        "{failure}"
    );
}

#[test]
fn a_test_that_waits_for_something_else_fails() {
    assert_halts(
        once(),
        FailureKind::OutsideSimulation,
        "deadlocked",
        async |sim| {
            // Neither of these is awaited any more, so time must not run on to them.
            let store = sim.connect("ada");
            {
                let (mut sleep, mut get) =
                    (pin!(sim.sleep(Duration::MAX)), pin!(store.get("cart")));
                poll_fn(|context| {
                    assert!(sleep.as_mut().poll(context).is_pending());
                    assert!(get.as_mut().poll(context).is_pending());
                    Poll::Ready(())
                })
                .await;
            }
            pending().await
        },
    );
}

#[test]
#[cfg(not(target_arch = "wasm32"))]
fn a_wakeup_from_another_thread_fails_the_run() {
    assert_halts(
        once(),
        FailureKind::OutsideSimulation,
        "Another thread",
        async |_| {
            poll_fn(|context| {
                let waker = context.waker();
                std::thread::scope(|scope| drop(scope.spawn(|| waker.wake_by_ref())));
                Poll::Pending
            })
            .await
        },
    );
}

#[test]
fn a_test_that_never_ends_fails() {
    let (options, kind) = (once().time_limit(5 * SECOND), FailureKind::LimitExceeded);
    assert_halts(options, kind, "within 5000 ms", async |sim| {
        loop {
            sim.sleep(SECOND).await;
        }
    });
    assert_halts(once(), kind, "100,000 times", async |sim| {
        while sim.connect("ada").get("").await.is_err() {}
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_test_that_only_yields_fails() {
    assert_halts(
        once(),
        FailureKind::LimitExceeded,
        "keeps yielding",
        async |_| {
            poll_fn(|context| {
                context.waker().wake_by_ref();
                Poll::Pending
            })
            .await
        },
    );
}

#[test]
#[cfg(not(target_arch = "wasm32"))]
fn a_long_run_is_saved_to_a_file() {
    let directory = tempfile::tempdir().unwrap();
    let failure = try_simulate(once().directory(directory.path()), async |sim| {
        let noise = Vec::from_iter((0..10_000).map(|_| (sim.random() * 256.0) as u8));
        sim.connect("ada").put("noise", noise).await?;
        Err("too noisy".into())
    });
    let failure = failure.unwrap_err();
    let file = failure.file().unwrap();
    assert!(file.starts_with(&directory) && failure.to_string().ends_with(file.to_str().unwrap()));
    let link = Link::from_file(&std::fs::read_to_string(file).unwrap()).unwrap();
    assert_eq!(link.actions.len(), 2);
}

#[test]
fn an_invalid_option_is_named() {
    for (options, text) in [
        (Options::new().seeds(0), "`seeds` is 0"),
        (Options::new().nodes(0), "`nodes` is 0"),
        (Options::new().time_limit(Duration::MAX), "`time_limit`"),
        (Options::new().setting("quorum", 2), "quorum"),
    ] {
        let reason = run_seeds(&options, &|_| Box::pin(async { Ok(()) })).unwrap_err();
        assert!(reason.contains(text), "{reason}");
    }
}

#[test]
#[should_panic(expected = "Seed 1 failed: sold out")]
fn simulate_panics_with_the_failure() {
    simulate(Options::new(), async |_| Err("sold out".into()));
}
