//! Lookup, build and resize times. Placements are interleaved so that noise affects them equally.

use std::hint::black_box;

use super::contender::Contender;
use super::subject::{Subject, node};
use crate::ring::key_set::{KeySet, SLICE};
use crate::time::{median, nanoseconds};

/// Number of lookup rounds.
const LOOKUPS: usize = 7;
/// Number of build and resize rounds, which take longer.
const BUILDS: usize = 3;
/// Time budget for one lookup round. Slower placements get fewer keys.
const ROUND_NANOSECONDS: f64 = 15e6;
const TRIAL_KEYS: usize = 100;
/// First node number used for temporarily added nodes.
const EXTRA_NODE_BASE: usize = 60_000;

/// Times for one placement at one node count, in nanoseconds, with one sample per round.
#[derive(Debug, Default)]
pub(super) struct Timings {
    /// Time per key.
    pub(super) lookup: Vec<f64>,
    pub(super) build: Vec<f64>,
    /// Mean of adding a node and removing it.
    pub(super) resize: Vec<f64>,
}

/// Times all placements at one node count, in the order of [`Contender::all`].
pub(super) fn measure(nodes: usize, key_set: &KeySet) -> Vec<Timings> {
    let mut running: Vec<(Subject, usize, Timings)> = Contender::all()
        .map(|contender| {
            let mut subject = Subject::new(contender, nodes);
            let keys = keys_per_round(&mut subject, key_set);
            (subject, keys, Timings::default())
        })
        .collect();
    for round in 0..LOOKUPS {
        for (subject, keys, timed) in &mut running {
            black_box(subject.look_up(key_set.slice(2 * round, *keys)));
            let slice = key_set.slice(2 * round + 1, *keys);
            let elapsed = nanoseconds(|| subject.look_up(slice));
            timed.lookup.push(elapsed / *keys as f64);
        }
    }
    for round in 0..BUILDS {
        for (subject, _, timed) in &mut running {
            let extra = node(EXTRA_NODE_BASE + round);
            timed
                .resize
                .push(nanoseconds(|| subject.resize(extra)) / 2.0);
            timed.build.push(nanoseconds(|| subject.rebuild()));
        }
    }
    running.into_iter().map(|(_, _, timed)| timed).collect()
}

/// Estimates how many keys fit in a round's time budget.
fn keys_per_round(subject: &mut Subject, key_set: &KeySet) -> usize {
    let trial = key_set.slice(0, TRIAL_KEYS);
    let trials: Vec<f64> = (0..3)
        .map(|_| nanoseconds(|| subject.look_up(trial)))
        .collect();
    let keys = ROUND_NANOSECONDS / median(&trials) * TRIAL_KEYS as f64;
    (keys as usize).clamp(TRIAL_KEYS, SLICE)
}
