//! The measurement loop. Competitors are interleaved so that noise affects them equally.

use std::collections::BTreeMap;
use std::hint::black_box;

use super::competitors::{Competitor, ENTRIES, Entry, Kind, RINGLAB};
use super::key_set::{KeySet, SLICE, node_name};
use super::metric::Metric;
use super::{hot, owners};
use crate::time::{median, nanoseconds};

/// Time budget for one slice of keys. Slower competitors get fewer keys.
const SLICE_NANOSECONDS: f64 = 15e6;
/// Number of keys used to estimate a competitor's speed.
const TRIAL_KEYS: usize = 100;
/// If building a ring takes longer than this, it is timed once instead of in every round.
const BUILD_NANOSECONDS_MAX: f64 = 500e6;
/// The node count at which additions and removals are measured.
pub(crate) const CHANGE_NODES: usize = 1_000;

/// The results of a whole run.
pub(crate) struct Results {
    pub(crate) rounds: usize,
    pub(crate) sizes: Vec<Size>,
}

/// Results for all competitors at one node count.
pub(crate) struct Size {
    pub(crate) nodes: usize,
    pub(crate) rows: Vec<Row>,
}

impl Size {
    pub(crate) fn row(&self, name: &str) -> Option<&Row> {
        self.rows.iter().find(|row| row.name == name)
    }
}

/// Results for one competitor at one node count.
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    /// Keys looked up per round.
    pub(crate) keys: usize,
    pub(crate) first_three_keys: usize,
    samples: BTreeMap<Metric, Vec<f64>>,
}

impl Row {
    /// Returns the samples of a metric, or an empty slice if it was not measured.
    pub(crate) fn samples(&self, metric: Metric) -> &[f64] {
        self.samples.get(&metric).map_or(&[], Vec::as_slice)
    }

    fn push(&mut self, metric: Metric, value: f64) {
        self.samples.entry(metric).or_default().push(value);
    }
}

struct Running {
    entry: &'static Entry,
    competitor: Box<dyn Competitor>,
    row: Row,
}

impl Results {
    pub(crate) fn new(rounds: usize) -> Self {
        Self {
            rounds,
            sizes: Vec::new(),
        }
    }

    /// Measures the selected competitors at one node count. Additions and removals are timed only
    /// at [`CHANGE_NODES`].
    pub(crate) fn measure(&mut self, key_set: &KeySet, nodes: usize, only: &[String]) {
        let is_selected = |entry: &&Entry| {
            only.is_empty() || only.iter().any(|part| entry.name.contains(part.as_str()))
        };
        let names: Vec<&'static str> = (0..nodes).map(node_name).collect();
        let mut running: Vec<Running> = ENTRIES
            .iter()
            .filter(is_selected)
            .map(|entry| Running::new(entry, &names, key_set))
            .collect();
        for round in 0..self.rounds {
            for running in &mut running {
                running.look_up(key_set, round);
            }
            // Rotate, so that the same competitor is not always the first to read a slice of keys.
            running.rotate_left(1);
        }
        running.sort_by_key(|running| {
            ENTRIES
                .iter()
                .position(|entry| entry.name == running.entry.name)
        });
        for _ in 0..self.rounds {
            running.iter_mut().for_each(|running| running.build(&names));
        }
        if nodes == CHANGE_NODES {
            for round in 0..self.rounds {
                running.iter_mut().for_each(|running| running.change(round));
            }
        }
        for running in &mut running {
            running.plan(self.rounds);
        }
        let rows = running.into_iter().map(|running| running.row).collect();
        self.sizes.push(Size { nodes, rows });
    }
}

impl Running {
    fn new(entry: &'static Entry, names: &[&'static str], key_set: &KeySet) -> Self {
        let mut competitor = None;
        let memory = allocation_counter::measure(|| competitor = Some((entry.build)(names)));
        let competitor = competitor.expect("the closure built the competitor");
        let trial = key_set.slice(0, TRIAL_KEYS);
        let mut row = Row {
            name: entry.name,
            kind: entry.kind,
            keys: keys_per_round(|| competitor.lookup(trial)),
            first_three_keys: keys_per_round(|| competitor.first_three(trial).unwrap_or(0)),
            samples: BTreeMap::new(),
        };
        row.push(Metric::Bytes, memory.bytes_current as f64);
        for (metric, value) in owners::samples(entry, &*competitor, names, key_set.all()) {
            row.push(metric, value);
        }
        if entry.name == RINGLAB
            && let Some(bytes) = hot::bytes(names)
        {
            row.push(Metric::HotBytes, bytes);
        }
        Self {
            entry,
            competitor,
            row,
        }
    }

    fn build(&mut self, names: &[&'static str]) {
        if self.row.samples(Metric::Build).first() > Some(&BUILD_NANOSECONDS_MAX) {
            return;
        }
        // Keep the result alive so that dropping it is not timed.
        let mut built = None;
        let elapsed = nanoseconds(|| built = Some((self.entry.build)(names)));
        self.row.push(Metric::Build, elapsed);
    }

    /// Warms up on one slice of keys and times the next.
    fn look_up(&mut self, key_set: &KeySet, round: usize) {
        let Self {
            competitor, row, ..
        } = self;
        let keys = row.keys;
        black_box(competitor.lookup(key_set.slice(2 * round, keys)));
        let slice = key_set.slice(2 * round + 1, keys);
        let elapsed = nanoseconds(|| competitor.lookup(slice));
        row.push(Metric::Lookup, elapsed / keys as f64);
        let mut checksum = None;
        let elapsed = nanoseconds(|| checksum = competitor.dependent_lookup(slice));
        if checksum.is_some() {
            row.push(Metric::Latency, elapsed / keys as f64);
        }

        let keys = row.first_three_keys;
        let warm_up = competitor.first_three(key_set.slice(2 * round, keys));
        if black_box(warm_up).is_some() {
            let slice = key_set.slice(2 * round + 1, keys);
            let elapsed = nanoseconds(|| competitor.first_three(slice));
            row.push(Metric::FirstThree, elapsed / keys as f64);
        }
    }

    /// Warms up with one node, then times adding and removing another.
    fn change(&mut self, round: usize) {
        let Self {
            competitor, row, ..
        } = self;
        let warm_up = node_name(60_000 + round);
        if !competitor.add(warm_up) {
            return;
        }
        competitor.remove(warm_up);
        let name = node_name(70_000 + round);
        row.push(Metric::Add, nanoseconds(|| competitor.add(name)));
        row.push(Metric::Remove, nanoseconds(|| competitor.remove(name)));
    }

    /// Times each kind of movement plan that the competitor supports.
    fn plan(&mut self, rounds: usize) {
        for (metric, mut plan) in self.competitor.plans(node_name(65_000)) {
            black_box(plan());
            for _ in 0..rounds {
                self.row.push(metric, nanoseconds(&mut plan));
            }
        }
    }
}

/// Estimates how many keys fit in the time budget. Half a slice or more is rounded up to a full
/// one.
pub(crate) fn keys_per_round(trial: impl Fn() -> usize) -> usize {
    let trials = (0..3).map(|_| nanoseconds(&trial));
    let per_key = median(&trials.collect::<Vec<_>>()) / TRIAL_KEYS as f64;
    let keys = (SLICE_NANOSECONDS / per_key) as usize;
    if keys >= SLICE / 2 {
        SLICE
    } else {
        keys.max(TRIAL_KEYS)
    }
}
