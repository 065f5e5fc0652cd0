//! Measures `Database` beside redb, with the same keys on the same disk. Both sync each put.
//!
//!     cargo xtask bench database

use std::error::Error;
use std::path::Path;
use std::time::{Duration, Instant};

use futures_util::future::{join_all, try_join_all};
use redb::{ReadableDatabase, TableDefinition};
use ringlab_server::{Config, Database};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const KEYS: u64 = 100_000;
/// The keys that are read after the stores have been opened again.
const HOT_KEYS: u64 = 10_000;
const VALUE: &[u8] = &[b'v'; 100];
const TABLE: TableDefinition<&str, &[u8]> = TableDefinition::new("keys");
const CALLERS: [u64; 2] = [1, 64];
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

    /// Returns the operations per second of `callers` that each wait for their last one: futures for
    /// Ringlab, and threads for redb.
    async fn rate(&self, operation: Operation, callers: u64) -> Result<f64> {
        let keys = match operation {
            Operation::HotGet => HOT_KEYS,
            _ => KEYS,
        };
        let start = Instant::now();
        let numbers = |caller: u64| {
            let numbers = (caller * keys / callers..).map(move |number| number * 7_919 % keys);
            numbers.take_while(move |_| start.elapsed() < ROUND_TIME)
        };
        let counts = match self {
            Self::Ringlab(database) => {
                let call = |caller| call_ringlab(database, operation, numbers(caller));
                try_join_all((0..callers).map(call)).await?
            }
            Self::Redb(database) => std::thread::scope(|scope| {
                let call =
                    |caller| scope.spawn(move || call_redb(database, operation, numbers(caller)));
                let threads = Vec::from_iter((0..callers).map(call));
                let counts = threads.into_iter().map(|thread| thread.join());
                counts
                    .map(|count| count.expect("no caller panics"))
                    .collect::<Result<_>>()
            })?,
        };
        Ok(f64::from(counts.iter().sum::<u32>()) / start.elapsed().as_secs_f64())
    }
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

/// Prints the median rate of each store, from rounds in which they take turns.
async fn measure(stores: &[Store; 3], operation: Operation, callers: u64) -> Result<()> {
    let mut rates = [[0.0; ROUNDS]; 3];
    for round in 0..ROUNDS {
        for (store, rates) in stores.iter().zip(&mut rates) {
            rates[round] = store.rate(operation, callers).await?;
        }
    }
    let [three, one, redb] = rates.map(|mut rates| {
        rates.sort_by(f64::total_cmp);
        rates[ROUNDS / 2]
    });
    println!("| {operation:?} | {callers} | {three:.0} | {one:.0} | {redb:.0} |");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    // The system's temporary directory may be in memory, where a sync costs nothing.
    let directory = tempfile::tempdir_in("target")?;
    let stores = Store::open_all(directory.path()).await?;
    try_join_all(stores.iter().map(Store::fill)).await?;
    println!("| Per second | Callers | `Database`, 3 nodes | 1 node | redb |");
    println!("|---|--:|--:|--:|--:|");
    for operation in [Operation::Put, Operation::Get, Operation::Mixed] {
        for callers in CALLERS {
            measure(&stores, operation, callers).await?;
        }
    }
    join_all(stores.map(Store::close)).await;
    let stores = Store::open_all(directory.path()).await?;
    measure(&stores, Operation::HotGet, 1).await?;
    join_all(stores.map(Store::close)).await;
    Ok(())
}
