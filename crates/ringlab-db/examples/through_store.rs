//! Measures what `AnyStore` costs a get on a `Database`, and what a batch gains over single puts.
//!
//!     cargo xtask bench database

use std::error::Error;
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use ringlab_db::kv::{self, AnyStore, Operation, Store};
use ringlab_db::{Config, Database};

const KEYS: usize = 20_000;
const VALUE: &[u8] = &[b'v'; 100];
const BATCH: usize = 1000;
const CALLERS: usize = 64;
const ROUNDS: usize = 7;
const ROUND_TIME: Duration = Duration::from_millis(400);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let keys = Vec::from_iter((0..KEYS).map(|number| format!("user:{number:08}")));
    println!("| Nodes | Thousands per second | Direct or single | `AnyStore` or batch | Ratio |");
    println!("|---|---|--:|--:|--:|");
    for nodes in [3, 1] {
        let directory = tempfile::tempdir()?;
        let mut config = Config::default();
        (config.data, config.nodes) = (directory.path().to_owned(), Some(nodes));
        let db = Database::with_config(config).await?;
        let any = AnyStore::new(db.clone());
        put_batches(&db, &keys).await?;
        let gets = compare(
            async || get(&db, &keys).await,
            async || get(&any, &keys).await,
        );
        println!("| {nodes} | get | {} |", gets.await?);
        let single = async || put_singly(&db, &keys).await;
        let puts = compare(single, async || put_batches(&db, &keys).await);
        println!("| {nodes} | put | {} |", puts.await?);
        db.close().await;
    }
    Ok(())
}

async fn get(store: &impl Store, keys: &[String]) -> kv::Result<()> {
    for key in keys {
        assert!(store.get(key).await?.is_some());
    }
    Ok(())
}

/// Keeps one put in progress for each caller.
async fn put_singly(db: &Database, keys: &[String]) -> kv::Result<()> {
    let caller = async |first: usize| {
        for key in keys[first..].iter().step_by(CALLERS) {
            db.put(key, VALUE).await?;
        }
        Ok(())
    };
    try_join_all((0..CALLERS).map(caller)).await.map(drop)
}

async fn put_batches(db: &Database, keys: &[String]) -> kv::Result<()> {
    for keys in keys.chunks(BATCH) {
        let results = db.batch(keys.iter().map(|key| Operation::put(key, VALUE)));
        results
            .await
            .into_iter()
            .try_for_each(|result| result.map(drop))?;
    }
    Ok(())
}

/// Lets two passes over all keys take turns, and returns their median rates and the ratio as table cells.
async fn compare(
    one: impl AsyncFn() -> kv::Result<()>,
    other: impl AsyncFn() -> kv::Result<()>,
) -> kv::Result<String> {
    let mut rates = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        rates[0].push(rate(&one).await?);
        rates[1].push(rate(&other).await?);
    }
    let [one, other] = rates.map(|mut rates| {
        rates.sort_by(f64::total_cmp);
        rates[ROUNDS / 2] / 1000.0
    });
    Ok(format!("{one:.0} | {other:.0} | {:.2}", other / one))
}

async fn rate(pass: impl AsyncFn() -> kv::Result<()>) -> kv::Result<f64> {
    let (start, mut calls) = (Instant::now(), 0);
    while start.elapsed() < ROUND_TIME {
        pass().await?;
        calls += KEYS;
    }
    Ok(calls as f64 / start.elapsed().as_secs_f64())
}
