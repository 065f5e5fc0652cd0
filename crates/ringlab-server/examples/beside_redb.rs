//! Measures `Database` beside redb, with the same keys on the same disk. Both sync each put.
//!
//!     cargo xtask bench database

use std::error::Error;
use std::path::Path;
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use redb::{ReadableDatabase, TableDefinition};
use ringlab_server::{Config, Database};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const KEYS: u64 = 100_000;
const VALUE: &[u8] = &[b'v'; 100];
const TABLE: TableDefinition<&str, &[u8]> = TableDefinition::new("keys");
const CALLERS: [u64; 2] = [1, 64];
const ROUNDS: usize = 5;
const ROUND_TIME: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug)]
enum Operation {
    Put,
    Get,
}

enum Store {
    Ringlab(Database),
    Redb(redb::Database),
}

impl Store {
    async fn ringlab(directory: &Path, nodes: u32) -> Result<Self> {
        let mut config = Config::default();
        (config.data, config.nodes) = (directory.join(format!("ringlab-{nodes}")), Some(nodes));
        let database = Database::with_config(config).await?;
        for first in (0..KEYS).step_by(50) {
            try_join_all((first..first + 50).map(|number| database.put(key(number), VALUE)))
                .await?;
        }
        Ok(Self::Ringlab(database))
    }

    fn redb(directory: &Path) -> Result<Self> {
        let database = redb::Database::create(directory.join("redb"))?;
        insert(&database, 0..KEYS)?;
        Ok(Self::Redb(database))
    }

    /// Returns the operations per second of `callers` that each wait for their last one: futures for
    /// Ringlab, and threads for redb.
    async fn rate(&self, operation: Operation, callers: u64) -> Result<f64> {
        let start = Instant::now();
        let numbers = |caller: u64| {
            let numbers = (caller * KEYS / callers..).map(|number| number * 7_919 % KEYS);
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
        match operation {
            Operation::Put => drop(database.put(key, VALUE).await?),
            Operation::Get => assert_eq!(database.get(key).await?.as_deref(), Some(VALUE)),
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
        match operation {
            Operation::Put => insert(database, [number])?,
            Operation::Get => {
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

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    // The system's temporary directory may be in memory, where a sync costs nothing.
    let directory = tempfile::tempdir_in("target")?;
    let stores = [
        Store::ringlab(directory.path(), 3).await?,
        Store::ringlab(directory.path(), 1).await?,
        Store::redb(directory.path())?,
    ];
    println!("| Per second | Callers | `Database`, 3 nodes | 1 node | redb |");
    println!("|---|--:|--:|--:|--:|");
    for operation in [Operation::Put, Operation::Get] {
        for callers in CALLERS {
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
        }
    }
    for store in &stores {
        if let Store::Ringlab(database) = store {
            database.close().await;
        }
    }
    Ok(())
}
