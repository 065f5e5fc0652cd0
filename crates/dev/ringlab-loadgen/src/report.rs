//! Prints Markdown tables as results arrive, and saves the results as JSON.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use crate::load::Measurement;

/// For a rate relative to another system's.
pub(crate) const TWICE_THE_PEER: Goal = Goal::AtLeast(2.0);
/// For a rate relative to the last release's.
pub(crate) const NO_SLOWER: Goal = Goal::AtLeast(0.97);

pub(crate) enum Goal {
    AtLeast(f64),
    AtMost(f64),
}

#[derive(Default)]
pub(crate) struct Report {
    title: String,
    rows: Vec<Value>,
    targets: Vec<(String, Goal, f64)>,
}

impl Report {
    pub(crate) fn table(&mut self, title: String) {
        println!(
            "\n| {title} | requests/s | p50, ms | p99, ms | max, ms | failed | seconds | CPU per request, µs | switches per request |"
        );
        println!("|---|--:|--:|--:|--:|--:|--:|--:|--:|");
        self.title = title;
    }

    pub(crate) fn row(&mut self, name: &str, measurement: &Measurement) {
        let [p50, p99, max] = [50, 99, 100].map(|percent| measurement.percentile(percent));
        let (rate, failed) = (measurement.rate(), measurement.failures);
        let seconds = measurement.elapsed.as_secs_f64();
        let [cpu, switches] = measurement.cost();
        println!(
            "| {name} | {rate:.0} | {p50:.2} | {p99:.2} | {max:.0} | {failed} | {seconds:.1} | {cpu:.1} | {switches:.2} |"
        );
        self.rows.push(json!({
            "table": self.title, "name": name, "rate": rate, "failed": failed, "seconds": seconds,
            "p50_ms": p50, "p99_ms": p99, "max_ms": max, "cpu_us": cpu, "switches": switches,
        }));
    }

    /// Adds a row for work that was timed only as a whole.
    pub(crate) fn total(&mut self, name: &str, count: u64, elapsed: Duration) {
        let seconds = elapsed.as_secs_f64();
        let rate = count as f64 / seconds;
        println!("| {name} | {rate:.0} | | | | | {seconds:.1} | | |");
        let row = json!({ "table": self.title, "name": name, "rate": rate, "seconds": seconds });
        self.rows.push(row);
    }

    /// Adds a row for a figure that has no column.
    pub(crate) fn figure(&mut self, name: &str, value: f64) {
        println!("| {name}: {value:.1} | | | | | | | | |");
        self.rows
            .push(json!({ "table": self.title, "name": name, "value": value }));
    }

    pub(crate) fn target(&mut self, name: String, goal: Goal, result: f64) {
        self.targets.push((name, goal, result));
    }

    /// Prints the targets and writes everything to `path`. A missed target is not an error.
    pub(crate) fn finish(self, path: &Path) -> Result<()> {
        println!("\n| Measurement | Target | Result | Met |\n|---|---|--:|---|");
        let mut targets = Vec::new();
        for (name, goal, result) in self.targets {
            let (goal, met) = match goal {
                Goal::AtLeast(limit) => (format!("≥ {limit}"), result >= limit),
                Goal::AtMost(limit) => (format!("≤ {limit}"), result <= limit),
            };
            let rounded = (result * 100.0).round() / 100.0;
            println!(
                "| {name} | {goal} | {rounded} | {} |",
                if met { "yes" } else { "no" }
            );
            targets.push(json!({ "name": name, "target": goal, "result": result, "met": met }));
        }
        let document = json!({ "measurements": self.rows, "targets": targets });
        Ok(std::fs::write(path, format!("{document:#}\n"))?)
    }
}
