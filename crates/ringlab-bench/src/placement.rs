//! Measures the speed and balance of every placement, and compares lookups with equivalent crates.

mod crates;
mod pairs;
mod qualities;

use std::path::Path;

use serde_json::json;

use crate::options::Options;
use crate::ring::key_set::KeySet;
use pairs::Pair;
use qualities::Qualities;

/// Runs the benchmark, prints the results and writes `placement.json`.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let key_set = KeySet::new();
    let mut pairs = Vec::new();
    let mut qualities = Vec::new();
    for &nodes in &options.nodes {
        eprintln!("placements of {nodes} nodes: {} rounds", options.rounds);
        pairs.extend(pairs::measure(nodes, options, &key_set));
        qualities.extend(qualities::measure(nodes, options, &key_set));
    }
    print_pairs(&pairs);
    print_qualities(&qualities);
    write(&pairs, &qualities, &options.json.join("placement.json"))
}

fn print_pairs(pairs: &[Pair]) {
    println!(
        "\n{:<41} {:>5} {:>8} {:>9} {:>9}",
        "lookups, ns/key", "nodes", "ringlab", "crate", "speedup"
    );
    for pair in pairs {
        println!(
            "{:<24} {:<16} {:>5} {:>8.1} {:>9.1} {:>9.2}",
            pair.algorithm,
            pair.crate_name,
            pair.nodes,
            pair.our_median(),
            pair.crate_median(),
            pair.speedup()
        );
    }
}

fn print_qualities(qualities: &[Qualities]) {
    println!(
        "\n{:<24} {:>6} {:>9} {:>11} {:>11} {:>9} {:>9} {:>9}",
        "", "nodes", "ns/key", "build us", "resize us", "max/mean", "cv", "moved/min"
    );
    for row in qualities {
        println!(
            "{:<24} {:>6} {:>9.1} {:>11.1} {:>11.1} {:>9.3} {:>9.4} {:>9.2}",
            row.name,
            row.nodes,
            row.lookup,
            row.build / 1_000.0,
            row.resize / 1_000.0,
            row.max_to_mean,
            row.variation,
            row.movement_ratio
        );
    }
}

fn write(pairs: &[Pair], qualities: &[Qualities], path: &Path) -> Result<(), String> {
    let json = json!({
        "benchmark": "placement",
        "pairs": pairs.iter().map(|pair| json!({
            "ours": pair.algorithm,
            "crate": pair.crate_name,
            "nodes": pair.nodes,
            "our_ns": pair.our_median(),
            "crate_ns": pair.crate_median(),
            "times_faster": pair.speedup(),
        })).collect::<Vec<_>>(),
        "qualities": qualities.iter().map(|row| json!({
            "name": row.name,
            "nodes": row.nodes,
            "lookup_ns": row.lookup,
            "build_us": row.build / 1_000.0,
            "resize_us": row.resize / 1_000.0,
            "max_to_mean": row.max_to_mean,
            "variation": row.variation,
            "moved_to_least": row.movement_ratio,
            "keys": row.keys,
        })).collect::<Vec<_>>(),
    });
    crate::write_json(path, &json)
}
