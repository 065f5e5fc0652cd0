//! Repeats the survey of Coluzzi, Brocco and Leidi (2023, "Consistently Faster") for Ringlab's
//! placements and for every algorithm in the survey's tool,
//! SUPSI-DTI-ISIN/java-consistent-hashing-algorithms.
//!
//! Measures memory, balance before and after resizing, monotonicity, and lookup, build and resize
//! times. Writes the results to `docs/guides/choosing.md`, with plots and a CSV file.

mod contender;
mod exact;
mod measures;
mod page;
mod plot;
mod published;
mod subject;
mod timed;

#[cfg(test)]
mod tests;

use std::{fs, io};

use crate::options::Options;
use crate::ring::key_set::KeySet;
use contender::Contender;
use exact::ExactResults;
use timed::Timings;

/// The node counts to measure.
const SIZES: [usize; 4] = [10, 100, 1_000, 10_000];

/// Results for one placement at one node count.
struct Row {
    exact: ExactResults,
    timed: Timings,
}

/// All results, ordered by node count and then as in [`Contender::all`].
struct Comparison {
    rows: Vec<Row>,
    /// The CPU model.
    machine: String,
}

impl Comparison {
    fn row(&self, contender: Contender, nodes: usize) -> Option<&Row> {
        let matches = |row: &&Row| row.exact.contender == contender && row.exact.nodes == nodes;
        self.rows.iter().find(matches)
    }
}

/// Runs the comparison, prints the results, and writes them with their plots and data to the docs directory.
pub(crate) fn run(options: &Options) -> Result<(), String> {
    let path = options.docs.join("choosing.md");
    let page_failed = |error: io::Error| format!("{}: {error}", path.display());
    let key_set = KeySet::new();
    let mut rows = Vec::new();
    for nodes in SIZES {
        let exact = Contender::all().map(|contender| {
            eprintln!("{nodes} nodes: {contender}");
            exact::measure(contender, nodes, key_set.all())
        });
        let exact: Vec<ExactResults> = exact.collect();
        eprintln!("{nodes} nodes: times");
        let timed = timed::measure(nodes, &key_set);
        let both = exact.into_iter().zip(timed);
        rows.extend(both.map(|(exact, timed)| Row { exact, timed }));
    }
    let comparison = Comparison {
        rows,
        machine: machine(),
    };
    print!("{}", page::page("", &comparison));

    let plots = options.docs.join(plot::FOLDER);
    let with_path = |error: io::Error| format!("{}: {error}", plots.display());
    fs::create_dir_all(&plots).map_err(with_path)?;
    plot::write(&comparison, &plots)?;
    fs::write(plots.join(page::CSV_FILE), page::csv(&comparison)).map_err(with_path)?;
    let old = match fs::read_to_string(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        read => read.map_err(page_failed)?,
    };
    fs::write(&path, page::page(&old, &comparison)).map_err(page_failed)
}

/// Returns the CPU model on Linux, or the architecture elsewhere.
fn machine() -> String {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let name = cpuinfo.lines().find_map(|line| {
        let (field, value) = line.split_once(':')?;
        (field.trim() == "model name").then(|| value.trim().to_owned())
    });
    name.unwrap_or_else(|| format!("a machine ({})", std::env::consts::ARCH))
}
