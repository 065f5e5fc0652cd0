//! Renders `docs/comparison.md`. The prose is fixed, so it must not quote measured results.

use std::fmt::Write as _;

use super::contender::Contender;
use super::exact::{REMOVED_FRACTIONS, TRACKED_KEYS};
use super::measures::Shares;
use super::plot::{FOLDER, PLOTS};
use super::{Comparison, Row, SIZES};
use crate::ring::key_set::KEYS;
use crate::time::{median, median_ratio};

const INTRODUCTION: &str = "\
# Comparison of placement algorithms

This page applies the seven metrics of Coluzzi, Brocco and Leidi (\"Consistently Faster: A Survey and Fair
Comparison of Consistent Hashing Algorithms\", SEBD 2023, CEUR 3478, paper 3), as defined by their tool,
[java-consistent-hashing-algorithms](https://github.com/SUPSI-DTI-ISIN/java-consistent-hashing-algorithms).
It covers all of that tool's algorithms and every placement that `ringlab::placement::Algorithm` names. For
recommendations, see [choosing.md](choosing.md).

`cargo xtask bench comparison` generates this page and its plots in under five minutes on one core. To change
the text, edit `crates/ringlab-bench/src/comparison/page.rs`.

| Metric | The survey's tool | This page |
|---|---|---|
| balance | minimum and maximum keys per node relative to the mean, with ten keys per node | a million keys at every size, because ten per node mostly measures sampling noise |
| resize balance | balance after four rounds of random changes, between 50% and 150% of the initial size | the same, with a fixed seed |
| monotonicity | keys moved from surviving nodes when the last 10%, 30% and 50% of nodes are removed and restored | the same, as a percentage of all keys |
| memory | size of the algorithm's data structure | heap bytes retained after building, including node names |
| init, lookup, resize time | averages from a Java harness | CPU time, median of interleaved rounds |

Other differences:

- The tool's ring has 1,000 virtual nodes per node; this one has 160.
- The tool gives anchor and dx a capacity of ten times the node count; here it is twice, and at least 64.
- Dx, memento, flip, jump-back and binomial exist only in the benchmark, implemented from their papers or taken
  from crates. They use Ringlab's hash, but unlike its placements do not check that names are unique.
- The survey's own figures are not quoted, because they were measured in Java on other hardware.

## Deterministic results

These are identical in every run on any 64-bit machine.
";

const TIMING_INTRODUCTION: &str = "
## Timings

Compare times only within a table. The figure in parentheses is the time relative to Ringlab's ring,
taken as the median of the per-round ratios.
";

/// Renders the whole page as Markdown.
pub(super) fn page(comparison: &Comparison) -> String {
    let mut page = INTRODUCTION.to_owned();
    exact(&mut page, comparison);
    page.push_str(TIMING_INTRODUCTION);
    let (machine, seconds) = (&comparison.machine, comparison.seconds);
    append(
        &mut page,
        format_args!("\nMeasured on one core of {machine}, {seconds:.0} s of CPU time in total.\n"),
    );
    timed(&mut page, comparison);
    page
}

fn exact(page: &mut String, comparison: &Comparison) {
    let keys = thousands(KEYS as u64);
    section(
        page,
        "Balance",
        &format!(
            "Minimum and maximum keys per node relative to the mean, for {keys} keys. 1 is even."
        ),
        &["balance"],
    );
    table(page, comparison, |row| spread(row.exact.balance));
    section(
        page,
        "Resize balance",
        "Balance after random membership changes. Jump, flip, jump-back and binomial can remove \
             only the last node.",
        &["resize-balance"],
    );
    table(page, comparison, |row| spread(row.exact.resized));
    let followed = thousands(TRACKED_KEYS as u64);
    let fractions = REMOVED_FRACTIONS
        .map(|fraction| format!("{:.0}", fraction * 100.0))
        .join(", ");
    section(
        page,
        "Monotonicity",
        &format!(
            "When {fractions} % of the nodes are removed: keys moved between surviving nodes, as a \
             percentage of {followed}. Lower is better, and `.` is exactly 0. With bounded loads, \
             every key is reassigned."
        ),
        &["monotonicity"],
    );
    table(page, comparison, |row| percents(row.exact.leaving));
    page.push_str(
        "\nPercentage of keys moved between surviving nodes when the removed nodes are restored. \
             Placements that move none are omitted.\n",
    );
    nonzero_table(page, comparison, |row| row.exact.returning);
    page.push_str("\nPercentage of keys that do not return to their original owner.\n");
    nonzero_table(page, comparison, |row| row.exact.relocated);
    section(
        page,
        "Memory",
        "Bytes per node. Modulo stores only the node list, so it serves as the baseline.",
        &["memory"],
    );
    table(page, comparison, |row| {
        thousands((row.exact.bytes as f64 / row.exact.nodes as f64).round() as u64)
    });
}

fn timed(page: &mut String, comparison: &Comparison) {
    let ratio = |row: &Row, times: fn(&Row) -> &[f64]| {
        let ring = comparison.row(Contender::RING, row.exact.nodes);
        ring.map_or(f64::NAN, |ring| median_ratio(times(row), times(ring)))
    };
    section(
        page,
        "Lookup",
        "Nanoseconds per key. For bounded loads this includes updating the load counter.",
        &["lookup"],
    );
    table(page, comparison, |row| {
        let nanoseconds = median(&row.timed.lookup);
        time_and_ratio(nanoseconds, ratio(row, |row| &row.timed.lookup))
    });
    section(
        page,
        "Build",
        "Microseconds to build the placement.",
        &["build"],
    );
    table(page, comparison, |row| {
        let microseconds = median(&row.timed.build) / 1_000.0;
        time_and_ratio(microseconds, ratio(row, |row| &row.timed.build))
    });
    section(
        page,
        "Resize",
        "Microseconds per change, as the mean of adding a node and removing it.",
        &["resize"],
    );
    table(page, comparison, |row| {
        let microseconds = median(&row.timed.resize) / 1_000.0;
        time_and_ratio(microseconds, ratio(row, |row| &row.timed.resize))
    });
}

fn section(page: &mut String, title: &str, text: &str, plots: &[&str]) {
    append(page, format_args!("\n### {title}\n\n{text}\n"));
    for plot in PLOTS.iter().filter(|plot| plots.contains(&plot.name)) {
        let (name, caption) = (plot.name, plot.title);
        append(
            page,
            format_args!("\n![{caption}, by the number of nodes]({FOLDER}/{name}.svg)\n"),
        );
    }
}

/// Appends a table with a row for every placement.
fn table(page: &mut String, comparison: &Comparison, cell: impl Fn(&Row) -> String) {
    rows(page, comparison, Contender::all(), cell);
}

/// Appends a table that omits placements whose values are all zero.
fn nonzero_table(page: &mut String, comparison: &Comparison, fractions: fn(&Row) -> [f64; 3]) {
    let is_nonzero = |contender: &Contender| {
        let rows = SIZES
            .iter()
            .filter_map(|&nodes| comparison.row(*contender, nodes));
        rows.flat_map(fractions).any(|fraction| fraction > 0.0)
    };
    rows(
        page,
        comparison,
        Contender::all().filter(is_nonzero),
        |row| percents(fractions(row)),
    );
}

fn rows(
    page: &mut String,
    comparison: &Comparison,
    contenders: impl Iterator<Item = Contender>,
    cell: impl Fn(&Row) -> String,
) {
    let sizes = SIZES.map(|nodes| thousands(nodes as u64)).join(" | ");
    let rules = SIZES.map(|_| "--:").join("|");
    append(page, format_args!("\n| nodes | {sizes} |\n|---|{rules}|\n"));
    for contender in contenders {
        let row = |&nodes| {
            comparison
                .row(contender, nodes)
                .map_or_else(String::new, &cell)
        };
        let cells: Vec<String> = SIZES.iter().map(row).collect();
        append(
            page,
            format_args!("| {contender} | {} |\n", cells.join(" | ")),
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

fn percents(fractions: [f64; 3]) -> String {
    let percent = |fraction: f64| match fraction * 100.0 {
        0.0 => ".".to_owned(),
        percent => significant(percent),
    };
    fractions.map(percent).join(" / ")
}

fn time_and_ratio(time: f64, ratio: f64) -> String {
    format!("{} ({})", significant(time), significant(ratio))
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
