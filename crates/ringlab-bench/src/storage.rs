//! Compares Ringlab's LSM engine with redb and fjall on real files, with equal durability.
//!
//! Every engine writes the same records in the same batches, syncing after each, then reads all
//! keys in shuffled order. The workload runs with ascending keys and, on a fresh store, with random
//! keys. Wall time is used so that background threads and I/O waits count. The data fits in each
//! engine's cache.
//!
//! Two more parts run whole nodes: `amplification` and `scaling`.

mod amplification;
mod cluster;
mod engines;
mod scaling;
mod workload;

use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::time::Instant;

use serde_json::{Value, json};

use crate::options::{Benchmark, Options};
use crate::time::{median, median_ratio};
use engines::{Engine, Samples};
use workload::{Order, Workload};

/// Limits the rounds, because each writes half a gigabyte and more add little precision.
const ROUNDS_MAX: usize = 5;

/// Runs the selected parts, prints their results and writes them to `storage*.json`.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let is_selected = |part: &str| {
        let names_part = |name: &String| part.contains(name.as_str());
        options.benchmark != Benchmark::Storage
            || options.only.is_empty()
            || options.only.iter().any(names_part)
    };
    let scratch = options.json.join("storage");
    if is_selected("speed") {
        compare_speed(options)?;
    }
    if is_selected("amplification") {
        let results = amplification::run(&scratch)?;
        crate::write_json(&options.json.join("storage-amplification.json"), &results)?;
    }
    if is_selected("scaling") {
        let results = scaling::run(&scratch)?;
        crate::write_json(&options.json.join("storage-scaling.json"), &results)?;
    }
    remove_scratch(&scratch)
}

fn compare_speed(options: &Options) -> Result<(), String> {
    let rounds = options.rounds.min(ROUNDS_MAX);
    let mut reports = Vec::new();
    for order in Order::ALL {
        let (names, all) = run_rounds(order, rounds, options)?;
        reports.push(report(order, &names, &all));
    }
    let json = json!({
        "keys": workload::KEYS, "value_bytes": workload::VALUE_BYTES,
        "key_bytes": workload::KEY_BYTES, "writes_a_sync": workload::BATCH_SIZE, "rounds": rounds,
        "orders": reports,
    });
    crate::write_json(&options.json.join("storage.json"), &json)
}

/// Measures every engine with keys written in `order`.
fn run_rounds(
    order: Order,
    rounds: usize,
    options: &Options,
) -> Result<([&'static str; 3], Vec<Samples>), String> {
    let workload = Workload::new(order);
    let scratch = options.json.join("storage");
    let engines = engines::engines();
    let mut all = vec![Samples::default(); engines.len()];
    for round in 0..rounds {
        // Rotate which engine goes first.
        for turn in 0..engines.len() {
            let index = (round + turn) % engines.len();
            let (name, open) = engines[index];
            let order = order.name();
            eprintln!("storage: {order}, round {} of {rounds}, {name}", round + 1);
            remove_scratch(&scratch)?;
            fs::create_dir_all(&scratch).map_err(|error| error.to_string())?;
            measure(open(&scratch)?.as_mut(), &workload, &mut all[index])?;
        }
    }
    remove_scratch(&scratch)?;
    Ok((engines.map(|(name, _)| name), all))
}

fn remove_scratch(scratch: &Path) -> Result<(), String> {
    match fs::remove_dir_all(scratch) {
        Err(error) if scratch.exists() => Err(format!("{}: {error}", scratch.display())),
        _ => Ok(()),
    }
}

fn to_message(error: impl Display) -> String {
    error.to_string()
}

fn measure(
    engine: &mut dyn Engine,
    workload: &Workload,
    samples: &mut Samples,
) -> Result<(), String> {
    let start = Instant::now();
    for batch in workload.batches() {
        engine.write(batch)?;
    }
    samples.write.push(start.elapsed().as_secs_f64());
    let start = Instant::now();
    engine.settle()?;
    samples.settle.push(start.elapsed().as_secs_f64());
    // The first pass warms the cache.
    for seconds in [&mut samples.first_read, &mut samples.read] {
        let start = Instant::now();
        for (key, record) in workload.shuffled() {
            if engine.read(key)?.as_ref() != Some(record) {
                return Err(format!(
                    "the value read for {key:?} differs from the value written"
                ));
            }
        }
        seconds.push(start.elapsed().as_secs_f64());
    }
    Ok(())
}

fn report(order: Order, names: &[&str], all: &[Samples]) -> Value {
    let keys = workload::KEYS;
    println!(
        "\n{keys} records ({}-byte values, {}-byte keys) in {} order, synced every {}, us/key",
        workload::VALUE_BYTES,
        workload::KEY_BYTES,
        order.name(),
        workload::BATCH_SIZE
    );
    println!(
        "{:<12} {:>10} {:>10} {:>10} {:>10}",
        "", "write", "settle", "first read", "read"
    );
    let per_key = |seconds: &[f64]| median(seconds) * 1e6 / keys as f64;
    for (name, samples) in names.iter().zip(all) {
        let [write, settle, first, read] = samples.all().map(per_key);
        println!("{name:<12} {write:>10.2} {settle:>10.2} {first:>10.2} {read:>10.2}");
    }
    println!();
    let ratios = [
        (
            "writes",
            ratio_to_fastest(names, all, |samples| &samples.write),
        ),
        (
            "reads",
            ratio_to_fastest(names, all, |samples| &samples.read),
        ),
    ];
    for (operation, (competitor, ratio)) in &ratios {
        println!("{operation}: {ratio:.2} times as long as {competitor}");
    }
    json!({
        "order": order.name(),
        "engines": names.iter().zip(all).map(|(name, samples)| {
            let [write, settle, first_read, read] = samples.all().map(per_key);
            json!({"name": name, "microseconds": {
                "write": write, "settle": settle, "first_read": first_read, "read": read,
            }})
        }).collect::<Vec<_>>(),
        "ratios": ratios.map(|(operation, (competitor, ratio))| json!({
            "what": operation, "competitor": competitor, "ratio": ratio,
        })),
    })
}

/// Returns the fastest competitor and the ratio of the first engine's time to that competitor's.
fn ratio_to_fastest<'a>(
    names: &[&'a str],
    all: &[Samples],
    select: impl Fn(&Samples) -> &Vec<f64>,
) -> (&'a str, f64) {
    let competitors = names.iter().zip(all).skip(1);
    let best = competitors.min_by(|a, b| median(select(a.1)).total_cmp(&median(select(b.1))));
    best.map_or(("nothing", f64::NAN), |(name, samples)| {
        (*name, median_ratio(select(&all[0]), select(samples)))
    })
}
