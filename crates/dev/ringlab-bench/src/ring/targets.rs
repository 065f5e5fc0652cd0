//! Checks results against the ring's performance targets. A missed target is reported
//! but does not fail the run. The npm benchmark checks the npm target.

use std::fmt;

use super::competitors::{FLOOR, Kind, RINGLAB};
use super::exact::ErrorCounts;
use super::measure::{Results, Size};
use super::metric::Metric;
use crate::time::median_ratio;

/// Allowed lookup time as a multiple of the floor.
const FLOOR_RATIO: Limit = Limit::AtMost(1.5);

/// Required speedup over the fastest ring crate.
const SPEEDUP: Limit = Limit::AtLeast(2.0);
const COMPARED: [Metric; 5] = [
    Metric::Lookup,
    Metric::FirstThree,
    Metric::Build,
    Metric::Add,
    Metric::Remove,
];

#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    AtMost(f64),
    AtLeast(f64),
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AtMost(limit) => write!(f, "≤ {limit}"),
            Self::AtLeast(limit) => write!(f, "≥ {limit}"),
        }
    }
}

/// A measured value and the limit that it should meet.
pub(crate) struct Check {
    pub(crate) description: String,
    pub(crate) value: f64,
    pub(crate) limit: Limit,
}

impl Check {
    pub(crate) fn is_met(&self) -> bool {
        match self.limit {
            Limit::AtMost(limit) => self.value <= limit,
            Limit::AtLeast(limit) => self.value >= limit,
        }
    }
}

/// Evaluates every target for which the run has the necessary measurements.
pub(crate) fn evaluate(results: &Results, counts: &ErrorCounts) -> Vec<Check> {
    let sizes = || results.sizes.iter();
    let mut checks: Vec<Check> = sizes().filter_map(floor_ratio).collect();
    for metric in COMPARED {
        checks.extend(sizes().filter_map(|size| speedup(size, metric)));
    }
    let zero = |description: &str, value| Check {
        description: description.to_owned(),
        value,
        limit: Limit::AtMost(0.0),
    };
    checks.extend([
        zero("first three owners: allocations", counts.allocations as f64),
        zero("test vector mismatches", counts.wrong_owners as f64),
    ]);
    checks
}

fn floor_ratio(size: &Size) -> Option<Check> {
    let lookups = |name| Some(size.row(name)?.samples(Metric::Lookup));
    Some(Check {
        description: format!("lookup, {} nodes: time relative to the floor", size.nodes),
        value: median_ratio(lookups(RINGLAB)?, lookups(FLOOR)?),
        limit: FLOOR_RATIO,
    })
}

/// Compares Ringlab with the fastest measured ring crate that supports the operation.
fn speedup(size: &Size, metric: Metric) -> Option<Check> {
    let times = size.row(RINGLAB)?.samples(metric);
    let (name, value) = size
        .rows
        .iter()
        .filter(|row| row.kind == Kind::Ring)
        .map(|row| (row.name, median_ratio(row.samples(metric), times)))
        .filter(|(_, ratio)| !ratio.is_nan())
        .min_by(|a, b| a.1.total_cmp(&b.1))?;
    let description = format!(
        "{}, {} nodes: speedup over {name}",
        metric.label(),
        size.nodes
    );
    Some(Check {
        description,
        value,
        limit: SPEEDUP,
    })
}
