//! Measures space and write amplification under overwrites and deletes, for one node and for fjall.
//!
//! Both get the same keys and incompressible values in the same synced batches, and have memtables
//! of the same size. Bytes written are counted by Linux, so they include logs.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;
use std::{fs, thread};

use fjall::{Keyspace, KeyspaceCreateOptions, PersistMode};
use ringlab::store::Request;
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::storage::LsmSettings;
use serde_json::json;

use super::cluster::Cluster;
use super::workload::{BATCH_SIZE, KEY_BYTES, numbered_key, random_value};
use super::{remove_scratch, to_message};
use crate::split_mix::SplitMix64;

const KEYS: u64 = 100_000;
const VALUE_BYTES: usize = 1_000;
const RECORD_BYTES: u64 = (KEY_BYTES + VALUE_BYTES) as u64;
const OVERWRITES_PER_KEY: u64 = 3;
const MEMTABLE_BYTES: u64 = LsmSettings::DEFAULT.memtable_bytes;
/// The virtual time between a node's batches, which makes 50 MB a second.
const BATCH_INTERVAL: Duration = Duration::from_millis(20);
/// The virtual time that a node gets to become idle.
const IDLE_TIME: Duration = Duration::from_secs(30);
/// How long fjall must have had no background work to count as idle.
const QUIET_TIME: Duration = Duration::from_secs(3);

/// A key with its new value, or `None` for a delete.
type Write = (Key, Option<Value>);

trait Store {
    fn write(&mut self, batch: Vec<Write>) -> Result<(), String>;
    fn await_idle(&mut self);
}

struct Phase {
    name: &'static str,
    keys: Vec<u64>,
    is_delete: bool,
    /// The number of keys that have a value afterwards.
    live_keys: u64,
}

/// Runs the benchmark in `scratch`, and prints and returns the results.
pub(super) fn run(scratch: &Path) -> Result<serde_json::Value, String> {
    println!("\n{KEYS} records of {RECORD_BYTES} bytes, in MB");
    println!(
        "{:<8} {:<16} {:>6} {:>6} {:>8} {:>10} {:>10}",
        "", "", "live", "put", "written", "peak disk", "idle disk"
    );
    let mut rows = Vec::new();
    remove_scratch(scratch)?;
    rows.extend(measure("ringlab", Cluster::create(scratch, 1)?, scratch)?);
    remove_scratch(scratch)?;
    rows.extend(measure("fjall", Fjall::open(scratch)?, scratch)?);
    Ok(json!({"keys": KEYS, "record_bytes": RECORD_BYTES, "phases": rows}))
}

fn phases() -> [Phase; 4] {
    let mut random = SplitMix64(1);
    let mut shuffled: Vec<u64> = (0..KEYS).collect();
    shuffled.sort_by_cached_key(|_| random.draw());
    let overwrites = (0..OVERWRITES_PER_KEY * KEYS).map(|_| random.draw() % KEYS);
    let (first, second) = shuffled.split_at(shuffled.len() / 2);
    let phase = |name, keys, is_delete, live_keys| Phase {
        name,
        keys,
        is_delete,
        live_keys,
    };
    [
        phase("load", shuffled.clone(), false, KEYS),
        phase("overwrite", overwrites.collect(), false, KEYS),
        phase("delete half", first.to_vec(), true, KEYS / 2),
        phase("delete the rest", second.to_vec(), true, 0),
    ]
}

fn measure(
    engine: &str,
    mut store: impl Store,
    folder: &Path,
) -> Result<Vec<serde_json::Value>, String> {
    let (mut random, mut rows) = (SplitMix64(2), Vec::new());
    for phase in phases() {
        let (start, mut peak, mut put) = (written_bytes()?, 0, 0);
        for numbers in phase.keys.chunks(BATCH_SIZE) {
            // Concurrent writes to one key would become siblings.
            let mut numbers = numbers.to_vec();
            numbers.sort_unstable();
            numbers.dedup();
            let batch = numbers.iter().map(|&number| {
                let value = (!phase.is_delete).then(|| random_value(&mut random, VALUE_BYTES));
                put += value.as_ref().map_or(0, |_| RECORD_BYTES);
                (numbered_key(number), value)
            });
            store.write(batch.collect())?;
            peak = peak.max(allocated_bytes(folder));
        }
        store.await_idle();
        let (written, idle) = (written_bytes()? - start, allocated_bytes(folder));
        let (name, live, peak) = (phase.name, phase.live_keys * RECORD_BYTES, peak.max(idle));
        let [a, b, c, d, e] = [live, put, written, peak, idle].map(|bytes| bytes as f64 / 1e6);
        println!("{engine:<8} {name:<16} {a:>6.0} {b:>6.0} {c:>8.0} {d:>10.0} {e:>10.0}");
        rows.push(json!({
            "engine": engine, "phase": name, "live_bytes": live, "put_bytes": put,
            "written_bytes": written, "peak_disk_bytes": peak, "idle_disk_bytes": idle,
        }));
    }
    Ok(rows)
}

/// Returns the bytes that all threads of this process have passed to `write` and its relatives.
fn written_bytes() -> Result<u64, String> {
    let counters = fs::read_to_string("/proc/self/io").unwrap_or_default();
    let mut lines = counters.lines();
    let written = lines.find_map(|line| line.strip_prefix("wchar: ")?.parse().ok());
    written.ok_or_else(|| "counting written bytes needs Linux's /proc/self/io".to_owned())
}

/// Returns the space that the files under `path` occupy. fjall's journal is sparse, so its length
/// would overstate that.
fn allocated_bytes(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flatten()
            .map(|entry| allocated_bytes(&entry.path()))
            .sum(),
        Err(_) => fs::metadata(path).map_or(0, |file| file.blocks() * 512),
    }
}

impl Store for Cluster {
    fn write(&mut self, batch: Vec<Write>) -> Result<(), String> {
        let requests = batch.into_iter().map(|(key, value)| match value {
            Some(value) => Request::put(key, value).replacing(),
            None => Request::delete(key).replacing(),
        });
        Self::write(self, requests)?;
        self.run_for(BATCH_INTERVAL);
        Ok(())
    }

    fn await_idle(&mut self) {
        self.run_for(IDLE_TIME);
    }
}

struct Fjall {
    database: fjall::Database,
    records: Keyspace,
}

impl Fjall {
    fn open(folder: &Path) -> Result<Self, String> {
        let database = fjall::Database::builder(folder)
            .open()
            .map_err(to_message)?;
        let options = || KeyspaceCreateOptions::default().max_memtable_size(MEMTABLE_BYTES);
        let records = database.keyspace("records", options).map_err(to_message)?;
        Ok(Self { database, records })
    }
}

impl Store for Fjall {
    fn write(&mut self, writes: Vec<Write>) -> Result<(), String> {
        let mut batch = self
            .database
            .batch()
            .durability(Some(PersistMode::SyncData));
        for (key, value) in writes {
            match value {
                Some(value) => batch.insert(&self.records, key.bytes(), value.bytes()),
                None => batch.remove(&self.records, key.bytes()),
            }
        }
        batch.commit().map_err(to_message)
    }

    fn await_idle(&mut self) {
        let mut last_busy = std::time::Instant::now();
        while last_busy.elapsed() < QUIET_TIME {
            if self.database.outstanding_flushes() + self.database.active_compactions() > 0 {
                last_busy = std::time::Instant::now();
            }
            thread::sleep(Duration::from_millis(10));
        }
    }
}
