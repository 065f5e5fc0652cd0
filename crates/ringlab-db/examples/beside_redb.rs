//! Measures `Database` beside redb, with the same keys on the same disk. Both sync each put.
//!
//!     cargo xtask bench database

use std::error::Error;
use std::iter::{once, repeat};
use std::path::Path;
use std::time::{Duration, Instant};

use futures_util::future::{join_all, try_join_all};
use redb::{ReadableDatabase, ReadableTable, TableDefinition};
use ringlab_db::{Config, Database};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const KEYS: u64 = 100_000;
/// The keys that are read after the stores have been opened again.
const HOT_KEYS: u64 = 10_000;
/// The key of the busy readers, which no writer touches.
const READ_KEY: u64 = KEYS;
const READERS_PER_CORE: u64 = 4;
const VALUE: &[u8] = &[b'v'; 100];
const TABLE: TableDefinition<&str, &[u8]> = TableDefinition::new("keys");
const CALLERS: [Callers; 2] = [Callers::Futures(1), Callers::Futures(64)];
const READERS: [Callers; 3] = [CALLERS[0], CALLERS[1], Callers::Threads(2)];
const ROUNDS: usize = 5;
const ROUND_TIME: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug)]
enum Operation {
    Put,
    Get,
    /// Alternates between a get and a put.
    Mixed,
    HotGet,
}

impl Operation {
    /// Returns whether a caller's call with this index is a put.
    const fn is_put(self, call: u32) -> bool {
        matches!(self, Self::Put) || matches!(self, Self::Mixed) && call % 2 == 1
    }
}

/// Callers of a `Database`, each with one call in progress. redb's callers always have a thread each.
#[derive(Clone, Copy, Debug)]
enum Callers {
    /// This many futures, which share one thread.
    Futures(u64),
    /// This many threads, with one future each.
    Threads(u64),
}

enum Store {
    Ringlab(Database),
    Redb(redb::Database),
}

impl Store {
    /// Opens the three stores to compare: a `Database` with three nodes, a `Database` with one, and redb.
    async fn open_all(directory: &Path) -> Result<[Self; 3]> {
        let ringlab = |nodes| {
            let mut config = Config::default();
            (config.data, config.nodes) = (directory.join(format!("ringlab-{nodes}")), Some(nodes));
            Database::with_config(config)
        };
        Ok([
            Self::Ringlab(ringlab(3).await?),
            Self::Ringlab(ringlab(1).await?),
            Self::Redb(redb::Database::create(directory.join("redb"))?),
        ])
    }

    async fn fill(&self) -> Result<()> {
        match self {
            Self::Ringlab(database) => {
                for first in (0..KEYS).step_by(50) {
                    let put = |number| database.put(key(number), VALUE);
                    try_join_all((first..first + 50).map(put)).await?;
                }
                Ok(())
            }
            Self::Redb(database) => insert(database, 0..KEYS),
        }
    }

    async fn close(self) {
        if let Self::Ringlab(database) = self {
            database.close().await;
        }
    }

    /// Returns the operations per second of all callers together.
    async fn rate(&self, operation: Operation, callers: Callers) -> Result<f64> {
        let (Callers::Futures(count) | Callers::Threads(count)) = callers;
        let keys = match operation {
            Operation::HotGet => HOT_KEYS,
            _ => KEYS,
        };
        let start = Instant::now();
        let numbers = |caller: u64| {
            let numbers = (caller * keys / count..).map(move |number| number * 7_919 % keys);
            numbers.take_while(move |_| start.elapsed() < ROUND_TIME)
        };
        let counts = match (self, callers) {
            (Self::Ringlab(database), Callers::Futures(_)) => {
                let call = |caller| call_ringlab(database, operation, numbers(caller));
                try_join_all((0..count).map(call)).await?
            }
            _ => on_threads(count, |caller| self.call(operation, numbers(caller)))?,
        };
        Ok(f64::from(counts.iter().sum::<u32>()) / start.elapsed().as_secs_f64())
    }

    /// Returns one caller's puts per second, while `readers` threads keep getting one key of `read`.
    fn put_rate_beside(&self, read: &Self, readers: u64) -> Result<f64> {
        let start = Instant::now();
        let is_running = |_: &u64| start.elapsed() < ROUND_TIME;
        let counts = on_threads(1 + readers, |caller| match caller {
            0 => self.call(Operation::Put, (0..KEYS).cycle().take_while(is_running)),
            _ => read.call(Operation::Get, repeat(READ_KEY).take_while(is_running)),
        })?;
        Ok(f64::from(counts[0]) / start.elapsed().as_secs_f64())
    }

    /// Makes one call for each key, on a thread that has no runtime yet, and returns their number.
    fn call(&self, operation: Operation, numbers: impl Iterator<Item = u64>) -> Result<u32> {
        match self {
            Self::Ringlab(database) => {
                let runtime = tokio::runtime::Builder::new_current_thread().build()?;
                runtime.block_on(call_ringlab(database, operation, numbers))
            }
            Self::Redb(database) => call_redb(database, operation, numbers),
        }
    }
}

/// Runs `call` with each number below `count` on a thread of its own, and returns the results.
fn on_threads(count: u64, call: impl Fn(u64) -> Result<u32> + Sync) -> Result<Vec<u32>> {
    let call = &call;
    std::thread::scope(|scope| {
        let threads = Vec::from_iter((0..count).map(|caller| scope.spawn(move || call(caller))));
        let results = threads.into_iter().map(|thread| thread.join());
        results
            .map(|result| result.expect("no caller panics"))
            .collect()
    })
}

fn key(number: u64) -> String {
    format!("key:{number:012}")
}

async fn call_ringlab(
    database: &Database,
    operation: Operation,
    numbers: impl Iterator<Item = u64>,
) -> Result<u32> {
    let mut count = 0;
    for key in numbers.map(key) {
        match operation.is_put(count) {
            true => drop(database.put(key, VALUE).await?),
            false => assert_eq!(database.get(key).await?.as_deref(), Some(VALUE)),
        }
        count += 1;
    }
    Ok(count)
}

fn call_redb(
    database: &redb::Database,
    operation: Operation,
    numbers: impl Iterator<Item = u64>,
) -> Result<u32> {
    let mut count = 0;
    for number in numbers {
        match operation.is_put(count) {
            true => insert(database, [number])?,
            false => {
                let table = database.begin_read()?.open_table(TABLE)?;
                let found = table.get(key(number).as_str())?;
                assert_eq!(found.as_ref().map(|value| value.value()), Some(VALUE));
            }
        }
        count += 1;
    }
    Ok(count)
}

/// Stores the keys in one durable transaction.
fn insert(database: &redb::Database, numbers: impl IntoIterator<Item = u64>) -> Result<()> {
    let transaction = database.begin_write()?;
    let mut table = transaction.open_table(TABLE)?;
    for number in numbers {
        table.insert(key(number).as_str(), VALUE)?;
    }
    drop(table);
    Ok(transaction.commit()?)
}

/// Prints a row of median rates for each kind of callers, from rounds in which all cells take turns.
async fn measure(stores: &[Store; 3], operation: Operation, callers: &[Callers]) -> Result<()> {
    let mut rows = vec![[[0.0; ROUNDS]; 3]; callers.len()];
    for round in 0..ROUNDS {
        for (&callers, row) in callers.iter().zip(&mut rows) {
            for (store, rates) in stores.iter().zip(row) {
                rates[round] = store.rate(operation, callers).await?;
            }
        }
    }
    for (callers, row) in callers.iter().zip(rows) {
        let [three, one, redb] = row.map(median);
        println!("| {operation:?} | {callers:?} | {three:.0} | {one:.0} | {redb:.0} |");
    }
    Ok(())
}

/// Prints a writer's rate beside busy readers of its own store, and beside those of its twin in `others`.
fn measure_beside_readers(stores: &[Store; 3], others: &[Store; 3]) -> Result<()> {
    let readers = READERS_PER_CORE * std::thread::available_parallelism()?.get() as u64;
    for store in stores.iter().chain(others) {
        on_threads(1, |_| store.call(Operation::Put, once(READ_KEY)))?;
    }
    let mut rows = [[[0.0; ROUNDS]; 3]; 2];
    for round in 0..ROUNDS {
        for (read, row) in [stores, others].into_iter().zip(&mut rows) {
            for ((store, read), rates) in stores.iter().zip(read).zip(row) {
                rates[round] = store.put_rate_beside(read, readers)?;
            }
        }
    }
    for (name, row) in ["the same", "another"].into_iter().zip(rows) {
        let [three, one, redb] = row.map(median);
        println!(
            "| Put | 1, beside {readers} readers of {name} store | {three:.0} | {one:.0} | {redb:.0} |"
        );
    }
    Ok(())
}

fn median(mut rates: [f64; ROUNDS]) -> f64 {
    rates.sort_by(f64::total_cmp);
    rates[ROUNDS / 2]
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    // The system's temporary directory may be in memory, where a sync costs nothing.
    let directory = tempfile::tempdir_in("target")?;
    let stores = Store::open_all(directory.path()).await?;
    try_join_all(stores.iter().map(Store::fill)).await?;
    println!("| Per second | Callers | `Database`, 3 nodes | 1 node | redb |");
    println!("|---|--:|--:|--:|--:|");
    measure(&stores, Operation::Put, &CALLERS).await?;
    measure(&stores, Operation::Get, &READERS).await?;
    measure(&stores, Operation::Mixed, &CALLERS).await?;
    let others = Store::open_all(&directory.path().join("others")).await?;
    measure_beside_readers(&stores, &others)?;
    join_all(others.map(Store::close)).await;
    join_all(stores.map(Store::close)).await;
    let stores = Store::open_all(directory.path()).await?;
    measure(&stores, Operation::HotGet, &CALLERS[..1]).await?;
    join_all(stores.map(Store::close)).await;
    Ok(())
}
