//! Collects a bounded time series. Old intervals are merged, so it always starts at time zero.

use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::protocol::Message;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::time::Instant;

use super::histogram::Histogram;
use crate::engine::protocol::Condition;
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::{BranchId, Marker, Sample, Series, WrongRead};

const INTERVAL: Duration = Duration::from_secs(1);
const INTERVALS_MAX: usize = 600;
/// Number of recent intervals that are never merged.
const DETAILED_INTERVALS: usize = 300;
const MARKERS_MAX: usize = 200;
/// The largest cluster for which each node's key count is kept.
const CHARTED_NODES_MAX: usize = 12;

#[derive(Clone, Debug, Default)]
pub(crate) struct Metrics {
    open: Interval,
    recording: Recording,
}

/// The closed intervals and the markers. Clones share them until one changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recording {
    intervals: Rc<Vec<Rc<Interval>>>,
    markers: Rc<Vec<Marker>>,
}

#[derive(Clone, Debug, Default)]
struct Interval {
    sample: Sample,
    latencies: Histogram,
}

impl Metrics {
    pub(crate) const fn recording(&self) -> &Recording {
        &self.recording
    }

    /// Returns when [`Self::close_interval`] is due.
    pub(super) fn next_at(&self) -> Instant {
        self.open.sample.start + INTERVAL
    }

    pub(super) fn count_request(&mut self, ok: bool, latency: Duration) {
        self.open.sample.ok += u64::from(ok);
        self.open.sample.errors += u64::from(!ok);
        self.open.latencies.record(latency);
    }

    pub(super) fn count_read(&mut self, wrong: Option<&WrongRead>) {
        self.open.sample.reads += 1;
        match wrong {
            Some(read) if read.is_missing => self.open.sample.missing_reads += 1,
            Some(_) => self.open.sample.stale_reads += 1,
            None => {}
        }
    }

    pub(super) const fn count_moved(&mut self, bytes: u64) {
        self.open.sample.bytes_moved += bytes;
    }

    pub(super) fn count_message(&mut self, message: &Message) {
        let size = |key: &Key, record: &Siblings| key.bytes().len() as u64 + record.bytes();
        let total = |records: &[(Key, Siblings)]| {
            records
                .iter()
                .map(|(key, record)| size(key, record))
                .sum::<u64>()
        };
        self.open.sample.bytes_repaired += match message {
            Message::Repair { key, siblings, .. } | Message::Hint { key, siblings, .. } => {
                size(key, siblings)
            }
            Message::AntiEntropy(message) => total(message.records()),
            _ => 0,
        };
    }

    pub(super) fn mark(&mut self, marker: Marker) {
        let markers = Rc::make_mut(&mut self.recording.markers);
        if markers.len() == MARKERS_MAX {
            markers.remove(0);
        }
        markers.push(marker);
    }

    pub(super) fn close_interval(&mut self, engine: &Engine) {
        let mut closed = std::mem::take(&mut self.open);
        self.open.sample.start = engine.now();
        closed.sample.length = INTERVAL;
        closed.update_percentiles();
        read_gauges(engine, &mut closed.sample);
        self.recording.push(closed);
    }
}

impl Recording {
    /// Reverses [`Self::to_series`]. The result lacks the latencies that merging intervals needs.
    pub(crate) fn for_display(series: Series) -> Self {
        let interval = |sample| {
            let latencies = Histogram::default();
            Rc::new(Interval { sample, latencies })
        };
        Self {
            intervals: Rc::new(series.samples.into_iter().map(interval).collect()),
            markers: Rc::new(series.markers),
        }
    }

    pub(crate) fn samples(&self) -> impl DoubleEndedIterator<Item = &Sample> {
        self.intervals.iter().map(|interval| &interval.sample)
    }

    pub(crate) fn to_series(&self, branch: BranchId) -> Series {
        Series {
            branch,
            samples: self.samples().cloned().collect(),
            markers: self.markers.to_vec(),
        }
    }

    /// Returns whether one recording is an unchanged clone of the other. O(1).
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.intervals, &other.intervals) && Rc::ptr_eq(&self.markers, &other.markers)
    }

    fn push(&mut self, interval: Interval) {
        let intervals = Rc::make_mut(&mut self.intervals);
        let pair_length =
            |&index: &usize| intervals[index].sample.length + intervals[index + 1].sample.length;
        if intervals.len() == INTERVALS_MAX
            && let Some(index) = (0..INTERVALS_MAX - DETAILED_INTERVALS).min_by_key(pair_length)
        {
            let earlier = intervals.remove(index);
            Rc::make_mut(&mut intervals[index]).absorb(&earlier);
        }
        intervals.push(Rc::new(interval));
    }
}

impl Interval {
    /// Extends this interval backwards over the one before it.
    fn absorb(&mut self, earlier: &Self) {
        self.sample.start = earlier.sample.start;
        self.sample.length += earlier.sample.length;
        self.sample.ok += earlier.sample.ok;
        self.sample.errors += earlier.sample.errors;
        self.sample.reads += earlier.sample.reads;
        self.sample.stale_reads += earlier.sample.stale_reads;
        self.sample.missing_reads += earlier.sample.missing_reads;
        self.sample.bytes_moved += earlier.sample.bytes_moved;
        self.sample.bytes_repaired += earlier.sample.bytes_repaired;
        self.latencies.merge(&earlier.latencies);
        self.update_percentiles();
    }

    fn update_percentiles(&mut self) {
        self.sample.p50 = self.latencies.percentile(50);
        self.sample.p99 = self.latencies.percentile(99);
    }
}

/// Fills in the hints and keys that the nodes hold now.
fn read_gauges(engine: &Engine, sample: &mut Sample) {
    let mut keys = Vec::new();
    for node in engine
        .cluster()
        .nodes()
        .filter(|node| node.id() != COORDINATOR)
    {
        keys.push((node.id(), engine.held_by(node.id()).keys));
        if engine.condition(node.id()) != Condition::Wiped {
            sample.hints += node.hints() as u64;
        }
    }
    let counts = || keys.iter().map(|&(_, count)| count);
    sample.keys_min = counts().min().unwrap_or(0);
    sample.keys_max = counts().max().unwrap_or(0);
    sample.keys_mean = counts().sum::<u64>() as f64 / keys.len().max(1) as f64;
    if keys.len() <= CHARTED_NODES_MAX {
        sample.keys = keys;
    }
}
