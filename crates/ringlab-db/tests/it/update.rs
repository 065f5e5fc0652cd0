//! `Store::update` on a database.

use std::time::Duration;

use futures_util::FutureExt;
use ringlab_db::kv::{self, Store};
use tokio::task::JoinSet;

use super::open;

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
