//! Compares Ringlab's ring with other crates on lookups, replica lists, membership changes,
//! movement planning and balance.

pub(crate) mod competitors;
mod exact;
mod hot;
pub(crate) mod key_set;
pub(crate) mod measure;
mod metric;
mod owners;
mod report;
mod targets;

use crate::options::Options;

/// Runs the benchmark, prints the results and writes `ring.json`.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let key_set = key_set::KeySet::new();
    let mut results = measure::Results::new(options.rounds);
    for &nodes in &options.nodes {
        eprintln!(
            "ring of {nodes} nodes: building, then {} rounds",
            options.rounds
        );
        results.measure(&key_set, nodes, &options.only);
    }
    let counts = exact::count(&key_set);
    let checks = targets::evaluate(&results, &counts);
    report::print(&results, &counts, &checks);
    report::write(&results, &checks, &options.json.join("ring.json"))
}
