//! Measures [`Cluster`] on three nodes, at two sizes. Keys have 16 bytes and values 100, as in the
//! server benchmark, and each put reads first.

use ringlab::Cluster;
use ringlab::kv::Result;
use serde_json::json;

use crate::options::Options;
use crate::time::{median, median_ratio, nanoseconds};

const SIZES: [usize; 2] = [100_000, 1_000_000];
const OPERATIONS: [&str; 4] = ["put", "get", "list", "add"];
const VALUE: [u8; 100] = [b'v'; 100];
/// Limits the rounds, because each takes about a minute.
const ROUNDS_MAX: usize = 3;
/// How many times as long the larger size may take.
const TIME_RATIO_TARGET: f64 = 13.0;

/// Prints the results and writes them to `cluster.json`.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let mut rounds = Vec::new();
    for round in 1..=options.rounds.min(ROUNDS_MAX) {
        eprintln!("cluster: round {round}");
        let measure = |keys| measure(keys).map_err(|error| error.to_string());
        rounds.push([measure(SIZES[0])?, measure(SIZES[1])?]);
    }
    let [small, large] = SIZES;
    println!("\nkeys/s {small:>12} {large:>12}  time ratio (target: at most {TIME_RATIO_TARGET})");
    let mut rows = Vec::new();
    for (index, name) in OPERATIONS.into_iter().enumerate() {
        let times = [0, 1].map(|size| Vec::from_iter(rounds.iter().map(|all| all[size][index])));
        let rates = [0, 1].map(|size| SIZES[size] as f64 * 1e9 / median(&times[size]));
        let ratio = median_ratio(&times[1], &times[0]);
        println!(
            "{name:<6} {:>12.0} {:>12.0} {ratio:>11.1}",
            rates[0], rates[1]
        );
        rows.push(json!({"name": name, "keys_a_second": rates, "time_ratio": ratio}));
    }
    let results =
        json!({"keys": SIZES, "operations": rows, "time_ratio_target": TIME_RATIO_TARGET});
    crate::write_json(&options.json.join("cluster.json"), &results)
}

/// Returns the nanoseconds of each of the [`OPERATIONS`].
fn measure(count: usize) -> Result<[f64; 4]> {
    let keys = Vec::from_iter((0..count).map(|number| format!("key:{number:012}")));
    let mut cluster = Cluster::builder().nodes(["a", "b", "c"]).build()?;
    let put = time(|| {
        keys.iter()
            .try_for_each(|key| cluster.put(key, VALUE).map(drop))
    })?;
    let get = time(|| {
        for key in &keys {
            assert_eq!(cluster.get(key)?.as_deref(), Some(&VALUE[..]));
        }
        Ok(())
    })?;
    let list = time(|| {
        cluster
            .list("")
            .map(|listed| assert_eq!(listed.len(), count))
    })?;
    let add = time(|| cluster.add("d").map(|moved| assert!(moved.copies > 0)))?;
    Ok([put, get, list, add])
}

fn time(work: impl FnOnce() -> Result<()>) -> Result<f64> {
    let mut result = Ok(());
    let elapsed = nanoseconds(|| result = work());
    result.map(|()| elapsed)
}
