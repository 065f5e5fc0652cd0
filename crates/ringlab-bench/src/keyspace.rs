//! Measures loading millions of keys and updating per-node load after a join, compared with looking
//! up every key again.

mod dataset;
mod memory;
mod orders;

use std::fs;
use std::path::Path;

use ringlab::keyspace::{Census, Keyspace, Load, moved_by_modulo};
use ringlab::ring::movement::{Movement, primary_moves};
use ringlab::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight, Zone};
use ringlab_sim::dataset::keyfile::KeyFile;
use ringlab_sim::dataset::loading::Loaded;
use serde_json::json;

use crate::options::Options;
use crate::time::{median, median_ratio, nanoseconds};

const NODES: u32 = 1_000;
const VIRTUAL_NODES: u32 = 256;
/// Bytes per chunk, matching the dashboard's file reader.
const CHUNK: usize = 1 << 18;

/// Times in nanoseconds, with one sample per round.
#[derive(Default)]
struct Samples {
    read: Vec<f64>,
    sort: Vec<f64>,
    follow: Vec<f64>,
    follow_alone: Vec<f64>,
    follow_three: Vec<f64>,
    count: Vec<f64>,
    look_up_all: Vec<f64>,
    modulo: Vec<f64>,
    hottest: Vec<f64>,
}

/// Runs the benchmark, prints the results and writes `keyspace.json`.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let csv = match &options.keys {
        Some(path) => fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?,
        None => dataset::generate_csv().into_bytes(),
    };
    let mut samples = Samples::default();
    let (loaded, peak_bytes) = load(&csv, &mut samples)?;
    let keyspace = &loaded.keyspace;
    let nodes = |count| (1..=count).map(node);
    let ring_error = |error| format!("cannot build a ring of {NODES} nodes: {error}");
    let before = Ring::with_nodes(VIRTUAL_NODES, nodes(NODES)).map_err(ring_error)?;
    let mut after = before.clone();
    after.add(node(NODES + 1)).map_err(ring_error)?;
    let census = Census::count(&before, keyspace);
    for _ in 0..options.rounds {
        measure(&before, &after, keyspace, &census, &mut samples);
    }
    report(&samples, &loaded, peak_bytes, &options.json)
}

/// Parses `text` in chunks and sorts the keys, three times. Returns the last result and the peak
/// memory use in bytes.
fn load(text: &[u8], samples: &mut Samples) -> Result<(Loaded, u64), String> {
    let mut last = None;
    let mut peak_bytes = 0;
    for _ in 0..3 {
        drop(last.take());
        let base = memory::reset_peak();
        let mut file = KeyFile::new("keys", Some(text.len() as u64));
        let mut pushed = Ok(());
        samples.read.push(nanoseconds(|| {
            pushed = text.chunks(CHUNK).try_for_each(|chunk| file.push(chunk));
        }));
        let read = pushed.and_then(|()| file.finish());
        let loader = read.map_err(|error| error.to_string())?;
        samples
            .sort
            .push(nanoseconds(|| last = Some(loader.finish())));
        // Take the maximum, because later rounds reuse memory that the first one freed.
        peak_bytes = memory::peak().saturating_sub(base).max(peak_bytes);
    }
    let loaded = last.ok_or("nothing was read")?;
    Ok((loaded, peak_bytes))
}

fn measure(
    before: &Ring,
    after: &Ring,
    keyspace: &Keyspace,
    census: &Census,
    samples: &mut Samples,
) {
    let mut updated = census.clone();
    let mut moves = Vec::new();
    let mut elapsed = nanoseconds(|| moves = primary_moves(before, after));
    let alone = nanoseconds(|| {
        updated.apply_moves(&moves, keyspace);
        let sum = |(_, load): (_, Load)| load.keys ^ load.bytes ^ load.requests;
        updated.iter().map(sum).fold(0, u64::wrapping_add)
    });
    elapsed += alone;
    samples.follow.push(elapsed);
    samples.follow_alone.push(alone);
    let three = Replication {
        n: 3,
        spread: Spread::Any,
    };
    let mut other = census.clone();
    samples.follow_three.push(nanoseconds(|| {
        let movement = Movement::between((before, three), (after, three), |_| true);
        other.apply_moves(movement.primaries(), keyspace);
    }));
    let mut counted = Census::default();
    samples
        .count
        .push(nanoseconds(|| counted = Census::count(after, keyspace)));
    let mut expected = vec![[0; 3]; NODES as usize + 2];
    samples.look_up_all.push(nanoseconds(|| {
        for row in 0..keyspace.len() {
            let primary = after.primary(ringlab::ring::hash::token(keyspace.key(row)));
            let load = keyspace.load_of(row);
            let sums = &mut expected[primary.map_or(0, |node| node.0 as usize)];
            for (sum, value) in sums.iter_mut().zip([load.keys, load.bytes, load.requests]) {
                *sum += value;
            }
        }
    }));
    for (node, sums) in (0..).zip(&expected) {
        let load = updated.load_of(NodeId(node));
        assert_eq!(*sums, [load.keys, load.bytes, load.requests], "node {node}");
    }
    assert!(
        counted == updated && other == updated,
        "incremental and full counts must agree"
    );
    samples.modulo.push(nanoseconds(|| {
        moved_by_modulo(keyspace, 0..keyspace.len(), NODES, NODES + 1)
    }));
    let whole = ringlab::ring::TokenRange::whole(ringlab::ring::hash::Token(0));
    samples
        .hottest
        .push(nanoseconds(|| keyspace.hottest([whole], 10)));
}

fn node(number: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(number),
        name: format!("node-{number}").parse().expect("the name is valid"),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

fn report(
    samples: &Samples,
    loaded: &Loaded,
    peak_bytes: u64,
    folder: &Path,
) -> Result<(), String> {
    let ms = |all: &[f64]| median(all) / 1e6;
    let ratio = median_ratio(&samples.look_up_all, &samples.follow);
    let keys = loaded.report.total.keys;
    println!("\n{keys} keys, {NODES} nodes x {VIRTUAL_NODES} virtual nodes\n");
    let rows = [
        ("parse the file", ms(&samples.read)),
        ("sort the keys", ms(&samples.sort)),
        ("update all loads after a join", ms(&samples.follow)),
        (
            "update, excluding the movement plan",
            ms(&samples.follow_alone),
        ),
        (
            "update, with a plan for three replicas",
            ms(&samples.follow_three),
        ),
        ("recount all loads by range", ms(&samples.count)),
        ("look up every key", ms(&samples.look_up_all)),
        (
            "count the keys that hash mod n would move",
            ms(&samples.modulo),
        ),
        ("find the ten hottest keys", ms(&samples.hottest)),
    ];
    println!("| Operation | Result |\n|---|--:|");
    for (operation, time) in rows {
        println!("| {operation} | {time:.3} ms |");
    }
    println!("| speedup of the update over looking up every key | {ratio:.0}x |");
    println!(
        "| peak memory, excluding the file | {} MB |",
        peak_bytes / 1_000_000
    );
    let json = json!({
        "keys": keys, "nodes": NODES, "virtual_nodes": VIRTUAL_NODES, "peak_bytes": peak_bytes,
        "milliseconds": rows.map(|(operation, time)| json!({"what": operation, "median": time})),
        "update_speedup": ratio, "orders": orders::run()?,
    });
    crate::write_json(&folder.join("keyspace.json"), &json)
}
