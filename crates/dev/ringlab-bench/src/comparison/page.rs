//! Renders the Results section of `docs/guides/choosing.md`, and a CSV file with all measurements.

use std::fmt::Write as _;

use super::contender::Contender;
use super::measures::Shares;
use super::plot::{FOLDER, PLOTS};
use super::timed::Timings;
use super::{Comparison, Row};
use crate::time::{median, median_ratio};

/// The node count that the page's table shows.
pub(super) const TABLE_NODES: usize = 100;
/// The file with every result, beside the plots.
pub(super) const CSV_FILE: &str = "results.csv";

/// Starts the generated section. Each run replaces everything from here to the end of the page.
const HEADING: &str = "### Results";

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

/// Returns the Markdown in `old` with its Results section replaced, or appended if it has none.
pub(super) fn page(old: &str, comparison: &Comparison) -> String {
    let (prose, _) = old.split_once(HEADING).unwrap_or((old, ""));
    let mut page = prose.to_owned();
    table(&mut page, comparison);
    for plot in &PLOTS {
        let (title, name) = (plot.title, plot.name);
        append(
            &mut page,
            format_args!("\n![{title}]({FOLDER}/{name}.svg)\n"),
        );
    }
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
    let machine = &comparison.machine;
    append(
        page,
        format_args!(
            "{HEADING}\n\n\
             The table is for {TABLE_NODES} nodes, on one core of {machine}. [{CSV_FILE}]({FOLDER}/{CSV_FILE}) adds the other\n\
             sizes and placements.\n\n{TABLE_HEADER}"
        ),
    );
    // The table has only the placements that a user can choose.
    let choices = Contender::general_purpose().filter(|it| matches!(it, Contender::Ringlab(_)));
    for row in choices.filter_map(|contender| comparison.row(contender, TABLE_NODES)) {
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
