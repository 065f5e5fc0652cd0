//! Formats the ring benchmark's results as tables and JSON.

use std::path::Path;

use serde_json::{Value, json};

use super::competitors::Kind;
use super::exact::ErrorCounts;
use super::key_set::SLICE;
use super::measure::{Results, Row, Size};
use super::metric::Metric;
use super::targets::Check;
use crate::time::{median, median_ratio};

/// Prints the details for each node count, then the Markdown tables used in `docs/speed.md`.
pub(crate) fn print(results: &Results, counts: &ErrorCounts, checks: &[Check]) {
    for size in &results.sizes {
        print_size(size);
        print_changes(size);
        print_balance(size);
    }
    println!("\nkeys with a wrong movement plan: {}", counts.wrong_moves);
    println!(
        "keys whose token differs from seahash: {}",
        counts.wrong_hashes
    );
    print_lookup_summary(&results.sizes);
    println!("\n| Measurement | Target | Result | Met |\n|---|---|--:|---|");
    for check in checks {
        let Check {
            description,
            limit,
            value,
        } = check;
        let met = if check.is_met() { "yes" } else { "**no**" };
        println!("| {description} | {limit} | {} | {met} |", cell(*value));
    }
}

fn print_lookup_summary(sizes: &[Size]) {
    let Some(first) = sizes.first() else {
        return;
    };
    let mut columns = Vec::new();
    print!("\n| ns per key |");
    for (label, metric) in [
        ("primary", Metric::Lookup),
        ("first three", Metric::FirstThree),
    ] {
        for size in sizes {
            print!(" {label}, {} |", size.nodes);
            columns.push((size, metric));
        }
    }
    println!("\n|---|{}", "--:|".repeat(columns.len()));
    for Row { name, .. } in &first.rows {
        print!("| {name} |");
        for &(size, metric) in &columns {
            let time = size
                .row(name)
                .map_or(f64::NAN, |row| median(row.samples(metric)));
            print!(" {} |", cell(time));
        }
        println!();
    }
}

fn print_balance(size: &Size) {
    let columns = [
        ("sd/mean", Metric::Imbalance),
        ("max/mean", Metric::LargestShare),
        ("disagree", Metric::Disagreement),
        ("hot bytes", Metric::HotBytes),
    ];
    print_table(size, "balance", &columns, 1.0);
}

/// Columns of the membership change table.
const CHANGES: [(&str, Metric); 6] = [
    ("add", Metric::Add),
    ("remove", Metric::Remove),
    ("joining", Metric::PlanJoin),
    ("of 3", Metric::PlanJoinReplicas),
    ("leaving", Metric::PlanLeave),
    ("of 3", Metric::PlanLeaveReplicas),
];

fn print_changes(size: &Size) {
    print_table(size, "changes, us", &CHANGES, 1_000.0);
    println!(
        "  (add, remove: in place; joining, leaving: movement plan for primaries and for 3 replicas)"
    );
}

/// Prints each column's median divided by `divisor`, skipping rows without any samples.
fn print_table(size: &Size, title: &str, columns: &[(&str, Metric)], divisor: f64) {
    print!("\n{:<32}", format!("{} nodes, {title}", size.nodes));
    columns
        .iter()
        .for_each(|(heading, _)| print!(" {heading:>9}"));
    println!();
    for row in &size.rows {
        let values: Vec<f64> = columns
            .iter()
            .map(|&(_, metric)| median(row.samples(metric)) / divisor)
            .collect();
        if values.iter().any(|value| !value.is_nan()) {
            print!("  {:<30}", row.name);
            values
                .iter()
                .for_each(|&value| print!(" {:>9}", cell(value)));
            println!();
        }
    }
}

fn print_size(size: &Size) {
    let heading = [
        "lookup ns",
        "/floor",
        "/ours",
        "first 3",
        "/ours",
        "latency",
        "build us",
        "kB",
    ];
    print!("\n{:<32}", format!("{} nodes", size.nodes));
    heading.iter().for_each(|heading| print!(" {heading:>9}"));
    println!("  keys/round");
    for row in &size.rows {
        let ratios = ratios(size, row);
        let values = [
            median(row.samples(Metric::Lookup)),
            ratios.floor,
            ratios.ours,
            median(row.samples(Metric::FirstThree)),
            ratios.first_three,
            median(row.samples(Metric::Latency)),
            median(row.samples(Metric::Build)) / 1_000.0,
            median(row.samples(Metric::Bytes)) / 1_000.0,
        ];
        print!("  {:<30}", row.name);
        values
            .iter()
            .for_each(|&value| print!(" {:>9}", cell(value)));
        println!("  {}", key_count_note(row));
    }
    println!("  (keys/round is shown only for slow competitors, which get fewer than {SLICE})");
}

/// Formats a value to about three significant digits, or a dash if it was not measured.
fn cell(value: f64) -> String {
    match value {
        value if value.is_nan() => "-".to_owned(),
        0.0 => "0".to_owned(),
        value if value > 0.0 && value < 0.01 => format!("{value:.5}"),
        value if value < 1.0 => format!("{value:.3}"),
        value if value < 10.0 => format!("{value:.2}"),
        value if value < 1_000.0 => format!("{value:.1}"),
        value => format!("{value:.0}"),
    }
}

fn key_count_note(row: &Row) -> String {
    let format_count = |keys| {
        if keys == SLICE {
            String::new()
        } else {
            format!("{keys}")
        }
    };
    match (format_count(row.keys), format_count(row.first_three_keys)) {
        (lookup, first_three)
            if row.samples(Metric::FirstThree).is_empty() || lookup == first_three =>
        {
            lookup
        }
        (lookup, first_three) if lookup.is_empty() => format!("first 3: {first_three}"),
        (lookup, first_three) => format!("{lookup}, first 3: {first_three}"),
    }
}

/// Writes the results to `path` as JSON.
pub(crate) fn write(results: &Results, checks: &[Check], path: &Path) -> Result<(), String> {
    let json = json!({
        "benchmark": "ring",
        "rounds": results.rounds,
        "sizes": results.sizes.iter().map(size_json).collect::<Vec<_>>(),
        "targets": checks.iter().map(check_json).collect::<Vec<_>>(),
    });
    crate::write_json(path, &json)
}

fn check_json(check: &Check) -> Value {
    json!({
        "what": check.description,
        "figure": check.value,
        "limit": check.limit.to_string(),
        "met": check.is_met(),
    })
}

fn size_json(size: &Size) -> Value {
    let rows = size.rows.iter().map(|row| {
        let Ratios {
            floor,
            ours,
            first_three,
        } = ratios(size, row);
        let median_of = |metric| median(row.samples(metric));
        json!({
            "name": row.name,
            "keys_per_round": row.keys,
            "first_three_keys_per_round": row.first_three_keys,
            "build_us": median_of(Metric::Build) / 1_000.0,
            "bytes": median_of(Metric::Bytes),
            "in_turn_ns": median_of(Metric::Latency),
            "lookup_ns": median_of(Metric::Lookup),
            "lookup_over_floor": floor,
            "lookup_over_ours": ours,
            "first_three_ns": median_of(Metric::FirstThree),
            "first_three_over_ours": first_three,
            "changes_us": CHANGES.map(|(_, metric)| {
                json!({ "what": metric.label(), "us": median_of(metric) / 1_000.0 })
            }),
        })
    });
    json!({ "nodes": size.nodes, "rows": rows.collect::<Vec<_>>() })
}

struct Ratios {
    floor: f64,
    ours: f64,
    first_three: f64,
}

fn ratios(size: &Size, row: &Row) -> Ratios {
    let row_of_kind = |kind| size.rows.iter().find(move |row| row.kind == kind);
    let over = |other: Option<&Row>, metric| {
        other.map_or(f64::NAN, |other| {
            median_ratio(row.samples(metric), other.samples(metric))
        })
    };
    Ratios {
        floor: over(row_of_kind(Kind::Floor), Metric::Lookup),
        ours: over(row_of_kind(Kind::Ringlab), Metric::Lookup),
        first_three: over(row_of_kind(Kind::Ringlab), Metric::FirstThree),
    }
}
