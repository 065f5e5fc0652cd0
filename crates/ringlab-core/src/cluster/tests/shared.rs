//! A cluster as a [`Store`], and the methods that this trait provides.

use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use futures_util::FutureExt;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, three};
use crate::cluster::shared::finish;
use crate::kv::{
    Bytes, Code, Error, ListOptions, Operation, Outcome, Page, Result, Session, Store, Versions,
    WriteOptions,
};
use crate::{HashRing, SharedCluster};

fn shared() -> SharedCluster {
    three().build().unwrap().into_shared()
}

fn append(suffix: &str) -> impl FnMut(Option<Bytes>) -> Option<Vec<u8>> {
    move |old| Some([&old.unwrap_or_default(), suffix.as_bytes()].concat())
}

/// Has only the required methods. It records its pauses, and can fail each put after storing it.
#[derive(Clone)]
struct Minimal {
    cluster: SharedCluster,
    pauses: Arc<Mutex<Vec<u128>>>,
    failure: Option<Error>,
}

impl Minimal {
    fn new(failure: Option<Error>) -> Self {
        Self {
            cluster: shared(),
            pauses: Arc::default(),
            failure,
        }
    }
}

impl Store for Minimal {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        let failure = self.failure.clone().filter(|_| operation.is_write());
        let outcome = self.cluster.execute(operation).await?;
        failure.map_or(Ok(outcome), Err)
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        self.cluster.list_page(options.limit(2)).await
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        self.cluster.changed(key, after).await
    }

    fn now(&self) -> SystemTime {
        self.cluster.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.cluster.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        self.cluster.session()
    }

    async fn back_off(&self, limit: Duration) {
        self.pauses.lock().unwrap().push(limit.as_millis());
    }
}

#[test]
fn the_provided_methods_follow_from_the_required_ones() -> Result<()> {
    let store = Minimal::new(None);
    finish(async {
        for key in ["a:1", "a:2", "a:3", "a:4", "b:1"] {
            store.put(key, "1").await?;
        }
        store.delete("a:2").await?;
        assert_eq!(store.list("a:").await?, ["a:1", "a:3", "a:4"]);
        assert_eq!(store.increment("b:1", 2).await?, 3);
        assert_eq!(store.get("b:1").await?, Some("3".into()));
        let deadline = store.touch("b:1", SECOND).await?;
        assert_eq!(deadline, Some(store.cluster.lock().now() + SECOND));
        Ok(())
    })
}

#[test]
fn clones_share_a_cluster() -> Result<()> {
    let store = shared();
    let clone = store.clone();
    finish(clone.put("key", "value"))?;
    assert_eq!(store.lock().get("key")?, Some("value".into()));
    assert_eq!(store, clone);
    assert_ne!(store, shared());
    Ok(())
}

#[test]
fn an_update_creates_changes_and_deletes_a_key() -> Result<()> {
    let store = shared();
    finish(async {
        assert_eq!(store.update("key", append("a")).await?, Some("a".into()));
        assert_eq!(store.update("key", append("b")).await?, Some("ab".into()));
        let before = store.read("key").await?;
        assert_eq!(store.update("key", |old| old).await?, Some("ab".into()));
        assert_eq!(store.read("key").await?, before);
        assert_eq!(store.update("key", |_| None::<Bytes>).await?, None);
        assert_eq!(store.get("key").await?, None);
        Ok(())
    })
}

#[test]
fn an_update_keeps_the_deadline_and_the_content_type() -> Result<()> {
    let store = shared();
    let options = WriteOptions::new().content_type("text/plain");
    finish(store.put_with("key", "a", options.ttl(10 * SECOND)))?;
    let mut expected = finish(store.read("key"))?.values;
    store.lock().advance(SECOND);
    finish(store.update("key", append("b")))?;
    expected[0].bytes = "ab".into();
    assert_eq!(finish(store.read("key"))?.values, expected);
    Ok(())
}

#[test]
fn an_update_starts_again_from_a_faster_write() -> Result<()> {
    let store = shared();
    let updated = finish(store.update("key", |old| {
        if old.is_none() {
            store.lock().put("key", "a").unwrap();
        }
        append("b")(old)
    }));
    assert_eq!(updated?, Some("ab".into()));
    Ok(())
}

#[test]
fn an_update_that_always_loses_backs_off_and_gives_up() {
    let store = Minimal::new(None);
    let updated = finish(store.update("key", |_| {
        store.cluster.lock().increment("key", 1).unwrap();
        Some("mine")
    }));
    let error = updated.unwrap_err();
    assert_eq!(error.code(), Code::Contention);
    assert!(!error.may_be_stored());
    assert_eq!(finish(store.get("key")), Ok(Some("100".into())));
    let pauses = store.pauses.lock().unwrap();
    assert_eq!(pauses[..8], [10, 20, 40, 80, 160, 320, 640, 1280]);
    assert_eq!(pauses[8..], [2000; 91]);
}

#[test]
fn an_update_never_repeats_a_write_that_may_be_stored() {
    for code in [Code::Timeout, Code::PreconditionFailed] {
        let failure = Error::from(code.error("no answer").uncertain_if(true));
        let store = Minimal::new(Some(failure.clone()));
        assert_eq!(finish(store.update("key", append("a"))), Err(failure));
        assert_eq!(finish(store.get("key")), Ok(Some("a".into())));
    }
}

#[test]
fn an_update_replaces_no_siblings() -> Result<()> {
    let store = shared();
    let unread = WriteOptions::new().context(finish(store.read("key"))?.context);
    for value in ["a", "b"] {
        finish(store.put_with("key", value, unread.clone()))?;
    }
    let error = finish(store.update("key", append("c"))).unwrap_err();
    assert_eq!(error.code(), Code::Siblings);
    assert_eq!(finish(store.read("key"))?.values.len(), 2);
    Ok(())
}

#[test]
fn an_error_of_the_change_leaves_the_key_as_it_is() -> Result<()> {
    let store = shared();
    finish(store.put("key", "seven"))?;
    let double = |old: Option<Bytes>| -> Result<_, Box<dyn std::error::Error>> {
        let number: u32 = str::from_utf8(&old.unwrap_or_default())?.parse()?;
        Ok(Some((2 * number).to_string()))
    };
    let error = finish(store.try_update("key", double)).unwrap_err();
    assert!(error.is::<std::num::ParseIntError>());
    assert_eq!(finish(store.get("key"))?, Some("seven".into()));
    Ok(())
}

#[cfg(not(target_family = "wasm"))]
#[test]
fn threads_take_turns_to_update() {
    let store = shared();
    let update_once = || {
        let mut calls = 0;
        let change = |old| {
            calls += 1;
            std::thread::yield_now();
            append("x")(old)
        };
        finish(store.update("key", change)).unwrap();
        assert_eq!(calls, 1);
    };
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| (0..25).for_each(|_| update_once()));
        }
    });
    assert_eq!(finish(store.get("key")), Ok(Some("x".repeat(100).into())));
}

#[test]
fn an_update_that_changes_nothing_needs_the_replicas_of_a_write() -> Result<()> {
    let store = three().r(1).w(3).build()?.into_shared();
    finish(store.put("key", "a"))?;
    store.lock().crash("a")?;
    let error = finish(store.update("key", |same| same)).unwrap_err();
    assert_eq!(
        (error.code(), error.may_be_stored()),
        (Code::QuorumUnreachable, false)
    );
    Ok(())
}

#[test]
fn the_guard_wakes_watches_and_sleepers() -> Result<()> {
    let store = shared();
    let (mut watch, mut list) = (store.watch("key"), store.watch_entries(""));
    let mut values = || {
        let watched = watch
            .next()
            .now_or_never()
            .flatten()
            .map(|it| it.unwrap().values.len());
        (
            watched,
            list.next()
                .now_or_never()
                .flatten()
                .map(|it| it.unwrap().len()),
        )
    };
    let mut sleep = Box::pin(store.sleep(2 * SECOND));
    assert_eq!(sleep.as_mut().now_or_never(), None);
    assert_eq!([values(), values()], [(Some(0), Some(0)), (None, None)]);

    store
        .lock()
        .put_with("key", "a", WriteOptions::new().ttl(SECOND))?;
    assert_eq!([values(), values()], [(Some(1), Some(1)), (None, None)]);
    store.lock().advance(SECOND);
    assert_eq!([values(), values()], [(Some(0), Some(0)), (None, None)]);
    assert_eq!(sleep.as_mut().now_or_never(), None);

    store.lock().crash_all(&["a", "b"])?;
    assert_eq!(values(), (None, None));
    store.lock().restart("a")?;
    store.lock().put("key", "b")?;
    assert_eq!(values(), (Some(1), Some(1)));
    store.lock().advance(SECOND);
    assert_eq!(sleep.now_or_never(), Some(()));
    Ok(())
}

#[test]
fn a_ring_error_converts() {
    fn build(nodes: [&str; 2]) -> Result<HashRing> {
        Ok(HashRing::builder().nodes(nodes).build()?)
    }
    assert_eq!(build(["a", "a"]).unwrap_err().code(), Code::Conflict);
    assert_eq!(build(["a", ""]).unwrap_err().code(), Code::BadRequest);
}
