//! Measures balance, and whether two instances with the same nodes agree on owners.

use std::collections::HashMap;

use super::competitors::{Competitor, Entry};
use super::metric::Metric;

/// Number of keys compared between instances. Kept small because some crates are slow.
const COMPARED: usize = 1_000;

/// Returns no samples unless [`Competitor::owner`] is implemented.
pub(crate) fn samples(
    entry: &Entry,
    competitor: &dyn Competitor,
    names: &[&'static str],
    keys: &[&'static str],
) -> Vec<(Metric, f64)> {
    if competitor.owner(keys[0]).is_none() {
        return Vec::new();
    }
    let disagreement = disagreement(competitor, &*(entry.build)(names), &keys[..COMPARED]);
    let mut samples = vec![(Metric::Disagreement, disagreement)];
    samples.extend(balance(competitor, names.len(), keys));
    samples
}

/// Returns the fraction of keys that two instances place differently.
fn disagreement(one: &dyn Competitor, other: &dyn Competitor, keys: &[&'static str]) -> f64 {
    let differs = |key: &&&'static str| one.owner(key) != other.owner(key);
    keys.iter().filter(differs).count() as f64 / keys.len() as f64
}

/// Computes the standard deviation and maximum of the nodes' key counts, relative to the mean.
fn balance(competitor: &dyn Competitor, nodes: usize, keys: &[&'static str]) -> [(Metric, f64); 2] {
    let mut counts = HashMap::new();
    for owner in keys.iter().filter_map(|key| competitor.owner(key)) {
        *counts.entry(owner).or_insert(0.0) += 1.0;
    }
    let mean = keys.len() as f64 / nodes as f64;
    let without_keys = (nodes - counts.len()) as f64;
    let squares = counts
        .values()
        .map(|count| (count / mean - 1.0_f64).powi(2));
    let variance = (squares.sum::<f64>() + without_keys) / nodes as f64;
    // Subtract sampling noise: counts would vary this much even on a perfectly even ring.
    let sampling_variance = 1.0 / mean;
    let largest = counts.values().fold(0.0, |max: f64, &count| max.max(count));
    [
        (
            Metric::Imbalance,
            (variance - sampling_variance).max(0.0).sqrt(),
        ),
        (Metric::LargestShare, largest / mean),
    ]
}
