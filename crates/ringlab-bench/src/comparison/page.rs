//! Renders `docs/comparison.md` and its CSV file. The prose is fixed, so it must not quote measured
//! results.

use std::fmt::Write as _;

use super::contender::Contender;
use super::exact::TRACKED_KEYS;
use super::measures::Shares;
use super::plot::{FOLDER, PLOTS};
use super::timed::Timings;
use super::{Comparison, Row};
use crate::ring::key_set::KEYS;
use crate::time::{median, median_ratio};

/// The node count that the page's table shows.
pub(super) const TABLE_NODES: usize = 100;
/// The file with every result, beside the plots.
pub(super) const CSV_FILE: &str = "results.csv";

const INTRODUCTION: &str = "\
# Comparison of placement algorithms

This page applies the seven metrics of Coluzzi, Brocco and Leidi (\"Consistently Faster: A Survey and Fair
Comparison of Consistent Hashing Algorithms\", SEBD 2023, CEUR 3478, paper 3), as defined by their tool,
[java-consistent-hashing-algorithms](https://github.com/SUPSI-DTI-ISIN/java-consistent-hashing-algorithms).
It covers all of that tool's algorithms and every placement that `ringlab::placement::Algorithm` names. For
recommendations, see [choosing.md](choosing.md).

`cargo xtask bench comparison` generates this page from `crates/ringlab-bench/src/comparison/page.rs`. Times are CPU
time, as the median of interleaved rounds. The other results are identical on any 64-bit machine. The method differs
from the tool's in these ways:

- The ring has 160 virtual nodes per node instead of 1,000.
- Anchor and dx have a capacity of twice the node count, and at least 64, instead of ten times.
- Balance uses the same number of keys at every size, because the tool's ten per node mostly measure sampling noise.

Dx, memento, flip, jump-back and binomial exist only in the benchmark, implemented from their papers or taken from
crates. They use Ringlab's hash, but unlike its placements do not check that names are unique.
";

const TABLE_HEADER: &str = "\
| Placement | Balance | Resize balance | Excess moves, % | Bytes per node | Lookup, ns | Build, µs | Resize, µs |
|---|--:|--:|--:|--:|--:|--:|--:|
";

const CSV_HEADER: &str = "\
placement,nodes,balance_min,balance_max,resize_balance_min,resize_balance_max,\
excess_leave_10,excess_leave_30,excess_leave_50,\
excess_return_10,excess_return_30,excess_return_50,\
not_restored_10,not_restored_30,not_restored_50,\
bytes_per_node,lookup_ns,build_us,resize_us,\
lookup_vs_ring,build_vs_ring,resize_vs_ring
";

/// Renders the whole page as Markdown.
pub(super) fn page(comparison: &Comparison) -> String {
    let mut page = INTRODUCTION.to_owned();
    table(&mut page, comparison);
    metrics(&mut page);
    page
}

/// Renders one line for each placement and node count.
pub(super) fn csv(comparison: &Comparison) -> String {
    let mut csv = CSV_HEADER.to_owned();
    for row in &comparison.rows {
        let (exact, timed) = (&row.exact, &row.timed);
        let mut cells = vec![exact.contender.to_string(), exact.nodes.to_string()];
        for shares in [exact.balance, exact.resized] {
            cells.extend([shares.min, shares.max].map(|share| format!("{share:.2}")));
        }
        for fractions in [exact.leaving, exact.returning, exact.relocated] {
            cells.extend(fractions.map(percent));
        }
        cells.push(bytes_per_node(row));
        cells.extend(times(timed));
        if let Some(ring) = comparison.row(Contender::RING, exact.nodes) {
            cells.extend([
                significant(median_ratio(&timed.lookup, &ring.timed.lookup)),
                significant(median_ratio(&timed.build, &ring.timed.build)),
                significant(median_ratio(&timed.resize, &ring.timed.resize)),
            ]);
        }
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace(',', "")).collect();
        append(&mut csv, format_args!("{}\n", cells.join(",")));
    }
    csv
}

fn table(page: &mut String, comparison: &Comparison) {
    let (machine, seconds) = (&comparison.machine, comparison.seconds);
    append(
        page,
        format_args!(
            "\n\
             ## Results at {TABLE_NODES} nodes\n\
             \n\
             Measured on one core of {machine}, in {seconds:.0} s of CPU time. The sections below define each column.\n\
             [{CSV_FILE}]({FOLDER}/{CSV_FILE}) has the results for every size in the plots.\n\n{TABLE_HEADER}"
        ),
    );
    for row in Contender::all().filter_map(|contender| comparison.row(contender, TABLE_NODES)) {
        let mut cells = vec![
            row.exact.contender.to_string(),
            spread(row.exact.balance),
            spread(row.exact.resized),
            percent(row.exact.leaving[0]),
            bytes_per_node(row),
        ];
        cells.extend(times(&row.timed));
        append(page, format_args!("| {} |\n", cells.join(" | ")));
    }
}

fn metrics(page: &mut String) {
    let keys = thousands(KEYS as u64);
    let tracked = thousands(TRACKED_KEYS as u64);
    section(
        page,
        "Balance",
        &format!(
            "The minimum and maximum keys per node relative to the mean, for {keys} keys. 1 is even."
        ),
        "balance",
    );
    section(
        page,
        "Resize balance",
        "Balance after four rounds of random changes, between 50% and 150% of the initial size, with a fixed seed.\n\
             Jump, flip, jump-back and binomial can remove only the last node.",
        "resize-balance",
    );
    section(
        page,
        "Monotonicity",
        &format!(
            "Excess moves are keys that move between surviving nodes, as a percentage of {tracked} keys, when the last 10%\n\
             of the nodes leave. With bounded loads, every key is reassigned. The CSV file adds 30% and 50%, the excess moves\n\
             when those nodes return, and the keys that are then not restored to their original owner."
        ),
        "monotonicity",
    );
    section(
        page,
        "Memory",
        "Heap bytes retained after building, per node. Modulo stores only the node list, so it is the baseline.",
        "memory",
    );
    section(
        page,
        "Lookup",
        "For bounded loads this includes updating the load counter. The CSV file also gives each time relative to the\n\
             ring's, as the median of the per-round ratios.",
        "lookup",
    );
    section(
        page,
        "Build",
        "The time to build a placement from its list of nodes.",
        "build",
    );
    section(
        page,
        "Resize",
        "The mean of adding a node and removing it.",
        "resize",
    );
}

/// Appends the definition of a metric, and the plot that is called `name`.
fn section(page: &mut String, title: &str, text: &str, name: &str) {
    append(page, format_args!("\n## {title}\n\n{text}\n"));
    if let Some(plot) = PLOTS.iter().find(|plot| plot.name == name) {
        let caption = plot.title;
        append(
            page,
            format_args!("\n![{caption}, by the number of nodes]({FOLDER}/{name}.svg)\n"),
        );
    }
}

fn append(page: &mut String, text: std::fmt::Arguments<'_>) {
    page.write_fmt(text)
        .expect("writing to a String cannot fail");
}

fn spread(Shares { min, max }: Shares) -> String {
    format!("{min:.2} to {max:.2}")
}

fn percent(fraction: f64) -> String {
    if fraction > 0.0 {
        significant(fraction * 100.0)
    } else {
        "0".to_owned()
    }
}

fn bytes_per_node(row: &Row) -> String {
    thousands((row.exact.bytes as f64 / row.exact.nodes as f64).round() as u64)
}

/// Formats the median lookup time in nanoseconds, then those of a build and a resize in microseconds.
fn times(timed: &Timings) -> [String; 3] {
    [
        significant(median(&timed.lookup)),
        significant(median(&timed.build) / 1_000.0),
        significant(median(&timed.resize) / 1_000.0),
    ]
}

/// Formats a value with fewer decimals the larger it is.
fn significant(value: f64) -> String {
    match value {
        100.0.. => thousands(value.round() as u64),
        10.0.. => format!("{value:.0}"),
        0.1.. => format!("{value:.1}"),
        _ => format!("{value:.3}"),
    }
}

/// Formats a number with thousands separators.
pub(super) fn thousands(number: u64) -> String {
    let digits = number.to_string();
    let mut formatted = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            formatted.push(',');
        }
        formatted.push(digit);
    }
    formatted
}
