//! Measures the calls of `Database` that touch many keys, beside fjall. Both have their default options.
//!
//!     cargo xtask bench database
//!
//! Run by itself, it takes the numbers of keys as arguments.

use std::error::Error;
use std::hint::black_box;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use ringlab_db::Database;
use ringlab_db::kv::{ListOptions, Store as _, WriteOptions};
use tokio::runtime::Builder;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const SIZES: [u64; 2] = [100_000, 1_000_000];
const KEYS_PER_PREFIX: u64 = 100;
const VALUE_BYTES: u64 = 100;
/// The writes that share a sync.
const BATCH: usize = 250;
const ROUNDS: u64 = 5;
const KEYS_PER_ROUND: u64 = 20_000;
const LIFETIME: Duration = Duration::from_hours(24);
/// How long the stores rest for each key after they are opened again. Meanwhile the nodes read all their records
/// for anti-entropy, and gets are much slower.
const REST_PER_KEY: Duration = Duration::from_micros(20);
/// How long a listing and a writer run, alone and together.
const CONCURRENT_TIME: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Read {
    Get,
    Keys,
    Entries,
    EntriesInReverse,
    AllEntries,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Write {
    Put,
    /// fjall has no lifetimes, so it gets a plain put.
    PutWithLifetime,
    Delete,
}

enum Store {
    Ringlab(Database),
    Fjall(fjall::Keyspace, fjall::Database),
}

impl Store {
    async fn open_both(directory: &Path) -> Result<[Self; 2]> {
        let fjall = fjall::Database::builder(directory.join("fjall")).open()?;
        Ok([
            Self::Ringlab(Database::open(directory.join("ringlab")).await?),
            Self::Fjall(fjall.keyspace("keys", Default::default)?, fjall),
        ])
    }

    async fn close(self) {
        if let Self::Ringlab(database) = self {
            database.close().await;
        }
    }

    /// Returns the writes per second.
    async fn write(&self, write: Write, numbers: &[u64]) -> Result<f64> {
        let start = Instant::now();
        for batch in numbers.chunks(BATCH) {
            match self {
                Self::Ringlab(database) => {
                    let expiring = || WriteOptions::new().ttl(LIFETIME);
                    let call = async |&number| match write {
                        Write::Put => database.put(key(number), value(number)).await,
                        Write::PutWithLifetime => {
                            database
                                .put_with(key(number), value(number), expiring())
                                .await
                        }
                        Write::Delete => database.delete(key(number)).await,
                    };
                    try_join_all(batch.iter().map(call)).await?;
                }
                Self::Fjall(keyspace, database) => {
                    for &number in batch {
                        match write {
                            Write::Delete => keyspace.remove(key(number))?,
                            _ => keyspace.insert(key(number), value(number))?,
                        }
                    }
                    database.persist(fjall::PersistMode::SyncData)?;
                }
            }
        }
        Ok(rate(numbers.len() as u64, start))
    }

    /// Reads the key with this number, its prefix or everything, and returns how many keys it has found.
    async fn read(&self, read: Read, number: u64) -> Result<u64> {
        let mut found = 0;
        let mut copy = |key: &[u8], value: &[u8]| {
            black_box((key.to_vec(), value.to_vec()));
            found += 1;
        };
        let prefix = match read {
            Read::Get => key(number),
            Read::AllEntries => String::new(),
            _ => prefix(number),
        };
        match (self, read) {
            (Self::Ringlab(database), Read::Get) => {
                database
                    .get(prefix)
                    .await?
                    .inspect(|value| copy(b"", value));
            }
            (Self::Ringlab(database), Read::Keys) => {
                database
                    .list(prefix)
                    .await?
                    .iter()
                    .for_each(|key| copy(key, b""));
            }
            (Self::Ringlab(database), _) => {
                let mut options = ListOptions::new().prefix(prefix);
                if read == Read::EntriesInReverse {
                    options = options.reverse();
                }
                loop {
                    let page = database.list_page(options.clone()).await?;
                    for entry in &page.entries {
                        copy(&entry.key, &entry.versions.values[0].bytes);
                    }
                    let Some(cursor) = page.cursor else { break };
                    options = options.cursor(cursor);
                }
            }
            (Self::Fjall(keyspace, _), Read::Get) => {
                keyspace.get(prefix)?.inspect(|value| copy(b"", value));
            }
            (Self::Fjall(keyspace, _), _) => {
                let mut entries = keyspace.prefix(prefix);
                let is_reverse = read == Read::EntriesInReverse;
                while let Some(entry) = if is_reverse {
                    entries.next_back()
                } else {
                    entries.next()
                } {
                    let (key, value) = entry.into_inner()?;
                    copy(&key, if read == Read::Keys { b"" } else { &value });
                }
            }
        }
        Ok(found)
    }

    /// Returns the keys read per second. Each round reads other keys.
    async fn read_rate(&self, read: Read, round: u64, keys: u64) -> Result<f64> {
        let (start, mut found) = (Instant::now(), 0);
        for call in round * KEYS_PER_ROUND.. {
            found += self.read(read, scatter(call) % keys).await?;
            if found >= KEYS_PER_ROUND {
                break;
            }
        }
        Ok(rate(found, start))
    }
}

fn prefix(number: u64) -> String {
    format!("user/{:06}/", number / KEYS_PER_PREFIX)
}

fn key(number: u64) -> String {
    format!("{}{:02}", prefix(number), number % KEYS_PER_PREFIX)
}

/// Returns bytes that do not compress.
fn value(number: u64) -> Vec<u8> {
    let bytes = number * VALUE_BYTES..(number + 1) * VALUE_BYTES;
    bytes.map(|index| scatter(index) as u8).collect()
}

fn scatter(number: u64) -> u64 {
    ringlab_core::ring::hash::token(&number.to_le_bytes()).0
}

fn rate(count: u64, start: Instant) -> f64 {
    count as f64 / start.elapsed().as_secs_f64()
}

/// Reads every file under `path`, so that the operating system caches it, and returns their total length.
fn read_files(path: &Path) -> u64 {
    // A compaction may delete a file meanwhile.
    match path.read_dir() {
        Ok(entries) => entries.flatten().map(|it| read_files(&it.path())).sum(),
        Err(_) => std::fs::read(path).map_or(0, |bytes| bytes.len() as u64),
    }
}

fn print_row(name: &str, [ringlab, fjall]: [f64; 2]) {
    println!(
        "| {name} | {ringlab:.0} | {fjall:.0} | {:.2} |",
        ringlab / fjall
    );
}

fn median(mut rates: Vec<f64>) -> f64 {
    rates.sort_by(f64::total_cmp);
    rates[rates.len() / 2]
}

/// Prints the median rates of rounds in which the stores take turns.
async fn compare(stores: &[Store; 2], read: Read, keys: u64, condition: &str) -> Result<()> {
    let mut rates = [Vec::new(), Vec::new()];
    for round in 0..if read == Read::AllEntries { 1 } else { ROUNDS } {
        for (store, rates) in stores.iter().zip(&mut rates) {
            rates.push(store.read_rate(read, round, keys).await?);
        }
    }
    print_row(&format!("{read:?}{condition}"), rates.map(median));
    Ok(())
}

/// Prints the rates of a listing and of a writer beside each other, as shares of their rates alone.
fn compare_concurrent(store: &Store, keys: u64) -> Result<()> {
    let repeat = |is_writer: bool, stop: &AtomicBool| -> Result<f64> {
        let (start, mut count) = (Instant::now(), 0);
        let runtime = Builder::new_current_thread().build()?;
        while !stop.load(Relaxed) {
            count += if is_writer {
                let numbers = (count..).take(BATCH).map(|call| scatter(call) % keys);
                runtime.block_on(store.write(Write::Put, &Vec::from_iter(numbers)))?;
                BATCH as u64
            } else {
                runtime.block_on(store.read(Read::Keys, scatter(count) % keys))?
            };
        }
        Ok(rate(count, start))
    };
    let run = |writers: &[bool]| -> Result<Vec<f64>> {
        let stop = &AtomicBool::new(false);
        std::thread::scope(|scope| {
            let spawn = |&is_writer| scope.spawn(move || repeat(is_writer, stop));
            let threads = Vec::from_iter(writers.iter().map(spawn));
            std::thread::sleep(CONCURRENT_TIME);
            stop.store(true, Relaxed);
            threads
                .into_iter()
                .map(|it| it.join().expect("no caller panics"))
                .collect()
        })
    };
    let (mut listing, mut writer) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        let together = run(&[false, true])?;
        listing.push(together[0] / run(&[false])?[0]);
        writer.push(together[1] / run(&[true])?[0]);
    }
    let [listing, writer] = [listing, writer].map(median);
    println!(
        "Beside each other, a listing keeps {listing:.2} of its rate, and a writer {writer:.2}."
    );
    Ok(())
}

/// Prints the rates of the calls that fjall does not have.
async fn measure_bulk_calls(database: &Database, directory: &Path) -> Result<()> {
    let (start, mut backup) = (Instant::now(), Vec::new());
    let exported = rate(database.export(&mut backup).await?, start);
    let empty = Database::open(directory.join("imported")).await?;
    let start = Instant::now();
    let imported = rate(empty.import(&backup[..]).await?, start);
    empty.close().await;
    println!("An export has {exported:.0} keys a second, and an import {imported:.0}.");

    let mut list = database.watch_entries(ListOptions::new().end(prefix(1_000)));
    let mut times = Vec::new();
    list.next().await.transpose()?;
    for number in 0..4 * ROUNDS {
        let start = Instant::now();
        database.put(key(number), "changed").await?;
        list.next().await.transpose()?;
        times.push(start.elapsed().as_secs_f64() * 1e3);
    }
    println!(
        "A live list of 1,000 entries shows a put after {:.1} ms.",
        median(times)
    );
    Ok(())
}

async fn measure(keys: u64) -> Result<()> {
    // The system's temporary directory may be in memory, where a sync costs nothing.
    let directory = tempfile::tempdir_in("target")?;
    let directory = directory.path();
    let mut numbers = Vec::from_iter(0..keys);
    numbers.sort_by_cached_key(|&number| scatter(number));
    let write_both = async |[ringlab, fjall]: &[Store; 2], write, numbers| -> Result<_> {
        Ok([
            ringlab.write(write, numbers).await?,
            fjall.write(write, numbers).await?,
        ])
    };
    println!("\n| {keys} keys, per second | `Database` | fjall | Ratio |\n|---|--:|--:|--:|");
    let stores = Store::open_both(directory).await?;
    print_row("Put", write_both(&stores, Write::Put, &numbers).await?);
    for store in stores {
        store.close().await;
    }
    let bytes_per_key = |name| read_files(&directory.join(name)) as f64 / keys as f64;
    print_row("(bytes of a key)", ["ringlab", "fjall"].map(bytes_per_key));

    let stores = Store::open_both(directory).await?;
    std::thread::sleep(REST_PER_KEY * u32::try_from(keys)?);
    // Some hosts drop files from their cache after a minute without use, which would time their disk instead.
    let compare = async |read, condition| {
        read_files(directory);
        compare(&stores, read, keys, condition).await
    };
    for read in [
        Read::Get,
        Read::Keys,
        Read::Entries,
        Read::EntriesInReverse,
        Read::AllEntries,
    ] {
        compare(read, "").await?;
    }
    write_both(&stores, Write::PutWithLifetime, &numbers).await?;
    compare(Read::Keys, ", with lifetimes").await?;
    write_both(&stores, Write::Delete, &numbers[..numbers.len() / 10]).await?;
    compare(Read::Keys, ", and a tenth deleted").await?;
    compare_concurrent(&stores[0], keys)?;
    if let Store::Ringlab(database) = &stores[0] {
        measure_bulk_calls(database, directory).await?;
    }
    for store in stores {
        store.close().await;
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let sizes = std::env::args().skip(1).map(|text| text.parse());
    let sizes = sizes.collect::<std::result::Result<Vec<u64>, _>>()?;
    for &keys in if sizes.is_empty() { &SIZES } else { &sizes[..] } {
        measure(keys).await?;
    }
    Ok(())
}
