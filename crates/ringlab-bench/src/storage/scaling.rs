//! Measures how restart, listing, refill and repair grow with the number of keys.
//!
//! Two nodes replicate every key. Times are CPU time, of both nodes together where both work.

use std::fs;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use cpu_time::ThreadTime;
use ringlab::store::model::version::{Actor, Dot, Siblings, VersionVector};
use ringlab::store::storage::RangeSet;
use serde_json::{Value, json};

use super::cluster::{Cluster, Node};
use super::workload::{BATCH_SIZE, VALUE_BYTES, numbered_key, random_value};
use super::{remove_scratch, to_message};
use crate::split_mix::SplitMix64;

const SIZES: [u64; 2] = [1_000_000, 10_000_000];
const OPERATIONS: [&str; 4] = ["restart", "list", "refill", "repair"];
/// The node to be repaired has missed one new key for this many old ones.
const MISSED_ONE_IN: u64 = 100;
/// How much the server reads from a node for one page of a listing.
const PAGE_BYTES: u64 = 256 << 10;
/// The virtual time that compaction gets after the keys are loaded.
const SETTLE_TIME: Duration = Duration::from_secs(5);

/// Runs the benchmark in `scratch`, and prints and returns the results.
pub(super) fn run(scratch: &Path) -> Result<Value, String> {
    let [small, large] = SIZES.map(|keys| measure(scratch, keys));
    let (small, large) = (small?, large?);
    println!(
        "\n{:<8} {:>10} {:>10} {:>7}",
        "CPU, s", SIZES[0], SIZES[1], "growth"
    );
    let rows = OPERATIONS.iter().zip(small.into_iter().zip(large));
    let rows = rows.map(|(name, (small, large))| {
        println!(
            "{name:<8} {small:>10.3} {large:>10.3} {:>7.1}",
            large / small
        );
        json!({"name": name, "seconds": [small, large]})
    });
    Ok(json!({"keys": SIZES, "operations": rows.collect::<Vec<_>>()}))
}

/// Returns the seconds of each of the [`OPERATIONS`].
fn measure(scratch: &Path, keys: u64) -> Result<[f64; 4], String> {
    remove_scratch(scratch)?;
    let mut cluster = Cluster::create(scratch, 2)?;
    let (source, target) = (cluster.ids()[0], cluster.ids()[1]);
    cluster.stop(target);
    load(&mut cluster, 0..keys)?;
    cluster.run_for(SETTLE_TIME);
    cluster.stop(source);
    let restart = seconds("restart", keys, || cluster.recover(source, false))?;
    let list = seconds("list", keys, || list(cluster.node(source), keys))?;

    let is_complete = |cluster: &Cluster| {
        let node = cluster.node(target);
        node.load().keys == cluster.node(source).load().keys && node.is_storage_healthy()
    };
    fs::remove_dir_all(cluster.directory(target)).map_err(to_message)?;
    cluster.recover(target, true)?;
    let refill = seconds("refill", keys, || cluster.run_until(is_complete))?;

    cluster.run_for(SETTLE_TIME);
    cluster.stop(target);
    load(&mut cluster, keys..keys + keys / MISSED_ONE_IN)?;
    // A restarted node has no Merkle tree, so both must build one for the repair.
    cluster.stop(source);
    cluster.recover(source, false)?;
    cluster.recover(target, false)?;
    let repair = seconds("repair", keys, || cluster.run_until(is_complete))?;
    Ok([restart, list, refill, repair])
}

/// Stores the keys with these numbers on the running nodes.
fn load(cluster: &mut Cluster, numbers: Range<u64>) -> Result<(), String> {
    let mut random = SplitMix64(numbers.start);
    let node = cluster.ids()[0];
    let actor = Actor { node, since: 0 };
    for start in numbers.clone().step_by(BATCH_SIZE) {
        let batch = (start..numbers.end).take(BATCH_SIZE).map(|number| {
            let value = random_value(&mut random, VALUE_BYTES);
            // Anti-entropy ignores the dot of `Siblings::preloaded`.
            let counter = number + 1;
            let mut record = Siblings::default();
            record.write(
                Dot { actor, counter },
                VersionVector::default(),
                Some(value),
            );
            (numbered_key(number), record)
        });
        let batch: Vec<_> = batch.collect();
        for node in cluster.nodes_mut() {
            let records = batch.iter().map(|(key, record)| (key, record));
            node.preload(None, records).map_err(to_message)?;
        }
        cluster.run_for(Duration::from_millis(10));
    }
    Ok(())
}

/// Reads all keys page by page, as a node does for the server's listing.
fn list(node: &Node, expected: u64) -> Result<(), String> {
    let (mut unread, mut keys) = (RangeSet::default().complement(), 0);
    while !unread.is_empty() {
        let mut budget = PAGE_BYTES;
        let storage = node.storage();
        let scanned = storage.try_scan(&mut unread, &mut budget, &mut |_, _| keys += 1);
        scanned.map_err(to_message)?;
    }
    if keys == expected {
        Ok(())
    } else {
        Err(format!("listed {keys} of {expected} keys"))
    }
}

/// Returns the CPU time of `work`, and reports it as progress.
fn seconds(
    name: &str,
    keys: u64,
    work: impl FnOnce() -> Result<(), String>,
) -> Result<f64, String> {
    let start = ThreadTime::now();
    work()?;
    let seconds = start.elapsed().as_secs_f64();
    eprintln!("storage: {name} at {keys} keys, {seconds:.3} s");
    Ok(seconds)
}
