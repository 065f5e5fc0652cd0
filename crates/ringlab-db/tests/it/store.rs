//! A database as a `Store`.

use std::time::Duration;

use futures_util::FutureExt;
use ringlab_db::kv::{self, AnyStore, Code, Operation, Store};
use tokio::task::JoinSet;

use super::open;

#[tokio::test]
async fn a_database_keeps_the_contract() {
    let (db, _directory) = open(3, &[]).await;
    ringlab_contract::run(&db).await;
    db.close().await;
}

#[tokio::test]
async fn the_writes_of_one_clone_do_not_hold_back_the_watch_of_another() -> kv::Result<()> {
    let (db, _directory) = open(1, &[]).await;
    let (reader, writer) = (AnyStore::new(db.clone()), db.clone());
    let other = reader.clone();
    // Both stay in progress, because nobody polls them again.
    let (mut put, mut update) = (
        Box::pin(writer.put("key", "a")),
        Box::pin(other.update("key", |_| Some("a"))),
    );
    drop((put.as_mut().now_or_never(), update.as_mut().now_or_never()));
    let mut watch = reader.watch("key");
    while watch.next().await.unwrap()?.value()?.is_none() {}
    assert_eq!(reader.update("key", |_| Some("b")).await?, Some("b".into()));
    db.close().await;
    Ok(())
}

#[tokio::test]
async fn closing_ends_the_streams_and_fails_a_batch() {
    let (db, _directory) = open(1, &[]).await;
    let (mut watch, mut list) = (Store::watch(&db, "key"), db.watch_entries(""));
    assert!(watch.next().await.unwrap().is_ok() && list.next().await.unwrap().is_ok());
    let (state, entries, ()) = tokio::join!(watch.next(), list.next(), db.close());
    let put = db.batch([Operation::put("key", "a")]).await.remove(0);
    for error in [state.unwrap().err(), entries.unwrap().err(), put.err()] {
        let error = error.unwrap();
        assert_eq!((error.code(), error.may_be_stored()), (Code::Closed, false));
    }
    assert!(watch.next().await.is_none() && list.next().await.is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_updates_lose_nothing() -> kv::Result<()> {
    let (db, _directory) = open(3, &[]).await;
    let mut tasks = JoinSet::new();
    for item in 0..8_u8 {
        let db = db.clone();
        let add =
            move |old: Option<kv::Bytes>| Some([&old.unwrap_or_default(), &[item][..]].concat());
        tasks.spawn(async move { db.update("cart", add).await });
    }
    for updated in tasks.join_all().await {
        updated?;
    }
    let mut cart = db.get("cart").await?.unwrap().to_vec();
    cart.sort_unstable();
    assert_eq!(cart, Vec::from_iter(0..8));
    db.close().await;
    Ok(())
}

#[tokio::test]
async fn a_pause_needs_no_runtime_and_ends_when_the_database_closes() {
    let (db, _directory) = open(1, &[]).await;
    let mut pause = Box::pin(db.back_off(Duration::from_secs(u32::MAX.into())));
    let first_poll =
        std::thread::scope(|scope| scope.spawn(|| pause.as_mut().now_or_never()).join());
    assert_eq!(first_poll.unwrap(), None);
    db.close().await;
    pause.await;
}
