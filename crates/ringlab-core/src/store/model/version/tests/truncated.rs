//! Tests of context truncation with different limits per replica. Truncation may leave false
//! siblings but must never lose a write.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::vec;
use proptest::prelude::*;

use super::super::*;
use crate::property::{holds, is_broken};
use crate::ring::NodeId;

const REPLICAS: usize = 8;
/// Context size limits of the first and second half of the replicas.
const PAIRS: [usize; 2] = [2, 5];

/// Bugs to inject, to show that the model detects them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    None,
    /// The next counter is derived from the stored record, so truncated dots are reused.
    CounterFromRecord,
    /// Replicas also truncate contexts when merging.
    TruncateOnMerge,
}

#[derive(Clone, Debug)]
enum Op {
    /// Writes at replica `at` with the context read at `read_at`, if any, `ago` operations earlier.
    Write {
        at: usize,
        read_at: Option<usize>,
        ago: usize,
    },
    Send {
        from: usize,
        to: usize,
    },
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let replica = || 0..REPLICAS;
    let op = prop_oneof![
        3 => (replica(), proptest::option::weighted(0.8, replica()), 0_usize..6)
            .prop_map(|(at, read_at, ago)| Op::Write { at, read_at, ago }),
        2 => (replica(), replica()).prop_map(|(from, to)| Op::Send { from, to }),
    ];
    vec(op, 1..60)
}

/// A replica's record and its exact causal history.
#[derive(Clone, Default)]
struct ReplicaState {
    record: Siblings,
    dots: BTreeSet<Dot>,
}

struct Model {
    bug: Bug,
    replicas: Vec<ReplicaState>,
    counters: Vec<u64>,
    /// The dots that each write had read.
    writes: BTreeMap<Dot, BTreeSet<Dot>>,
    history: Vec<Vec<ReplicaState>>,
}

fn pairs(replica: usize) -> usize {
    PAIRS[replica * PAIRS.len() / REPLICAS]
}

impl Model {
    fn write(
        &mut self,
        at: usize,
        read_at: Option<usize>,
        ago: usize,
    ) -> Result<(), TestCaseError> {
        let step = self.history.len().saturating_sub(1 + ago);
        let read = read_at.map(|read_at| self.history[step][read_at].clone());
        let read = read.unwrap_or_default();
        let node = NodeId(at as u32);
        let actor = Actor { node, since: 0 };
        self.counters[at] += 1;
        let mut dot = Dot {
            actor,
            counter: self.counters[at],
        };
        let replica = &mut self.replicas[at];
        if self.bug == Bug::CounterFromRecord {
            dot.counter = 1;
            while replica.record.context().includes(dot) {
                dot.counter += 1;
            }
        }
        let unique = self.writes.insert(dot, read.dots.clone()).is_none();
        prop_assert!(unique, "duplicate dot");
        replica
            .record
            .write_with(dot, read.record.context(), None, pairs(at));
        replica.dots.extend(read.dots);
        replica.dots.insert(dot);
        for version in replica.record.versions() {
            prop_assert!(version.context.len() <= PAIRS[PAIRS.len() - 1]);
        }
        Ok(())
    }

    fn send(&mut self, from: usize, to: usize) {
        let sent = self.replicas[from].clone();
        let replica = &mut self.replicas[to];
        replica.record.join(&sent.record);
        replica.dots.extend(sent.dots);
        if self.bug == Bug::TruncateOnMerge {
            let truncated = replica
                .record
                .versions
                .iter()
                .cloned()
                .map(|version| Version {
                    context: version
                        .context
                        .truncated(pairs(to), version.dot.actor, |_| false),
                    ..version
                });
            replica.record.versions = truncated.collect();
        }
    }

    /// Runs two all-to-all exchanges, then checks that the replicas agree and that every write is
    /// either stored or was read by a stored write.
    fn check_convergence(&mut self) -> Result<(), TestCaseError> {
        for _ in 0..2 {
            for from in 0..REPLICAS {
                (0..REPLICAS).for_each(|to| self.send(from, to));
            }
        }
        let record = &self.replicas[0].record;
        for replica in &self.replicas {
            prop_assert_eq!(&replica.record, record, "replicas do not agree");
        }
        let stored = || record.versions().iter().map(|version| version.dot);
        for dot in self.writes.keys() {
            let covers = |stored: Dot| stored == *dot || self.writes[&stored].contains(dot);
            prop_assert!(stored().any(covers), "{:?} is lost", dot);
        }
        Ok(())
    }
}

fn run_model(bug: Bug) -> impl Fn(Vec<Op>) -> Result<(), TestCaseError> {
    move |ops| {
        let mut model = Model {
            bug,
            replicas: vec![ReplicaState::default(); REPLICAS],
            counters: vec![0; REPLICAS],
            writes: BTreeMap::new(),
            history: Vec::new(),
        };
        for op in ops {
            model.history.push(model.replicas.clone());
            match op {
                Op::Write { at, read_at, ago } => model.write(at, read_at, ago)?,
                Op::Send { from, to } => model.send(from, to),
            }
        }
        model.check_convergence()
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn converges_without_losing_writes() {
    let test = "converges_without_losing_writes";
    holds(test, 2_000, ops(), run_model(Bug::None));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn detects_injected_bugs() {
    for bug in [Bug::CounterFromRecord, Bug::TruncateOnMerge] {
        let found = is_broken(4_000, ops(), run_model(bug));
        assert!(found, "{bug:?} was not detected");
    }
}

/// A wiped node's generation can be lower than before, and a key's replicas change over the years.
#[test]
fn drops_the_actors_that_wrote_longest_ago() {
    const LIMIT: usize = 50;
    let mut record = Siblings::default();
    let mut dots = Vec::new();
    for run in 0..300_u64 {
        let node = NodeId((run / 2 + run % 3) as u32);
        let actor = Actor {
            node,
            since: run * 7_919 % 1_000,
        };
        let context = record.context();
        let counter = record.counter_floor(&context, LIMIT).max(run * 31 % 17) + 1;
        dots.push(Dot { actor, counter });
        record.write_with(Dot { actor, counter }, context, None, LIMIT);
        assert!(record.versions()[0].context.len() <= LIMIT);
        // The order of the first few actors is unknown.
        let known = if run < 60 { LIMIT - 8 } else { LIMIT };
        let mut latest = dots.iter().rev().take(known);
        assert!(latest.all(|&dot| record.knows(dot)), "run {run}");
    }
}

/// Truncation must not resurrect the versions that a write replaces, or the preloaded row.
#[test]
fn keeps_actors_of_replaced_versions() {
    let actor = |node, since| Actor {
        node: NodeId(node),
        since,
    };
    let hint = actor(1, HINT_SINCE_MIN | 7);
    let dot = |actor| Dot { actor, counter: 1 };
    let mut record = Siblings::preloaded(Value::new(b"1.3.0").unwrap());
    for counter in 1..=9 {
        let (before, actor) = (record.clone(), actor(counter as u32 % 3, 5));
        record.write_with(Dot { actor, counter }, record.context(), None, 2);
        assert!(
            record.knows(Dot::PRELOADED),
            "the preloaded row reappeared after {counter} writes"
        );
        let mut stale = before;
        stale.join(&record);
        assert_eq!(stale, record, "a replaced version became a sibling");
    }
    let mut hinted = Siblings::default();
    hinted.write(dot(hint), VersionVector::default(), None);
    let mut read = hinted.context();
    (1..=9).for_each(|node| read.include(dot(actor(node, 5))));
    hinted.write_with(dot(actor(10, 5)), read, None, 3);
    assert!(hinted.knows(dot(hint)));
}

#[test]
fn last_writer_is_deterministic_and_covers_siblings() {
    let test = "last_writer_is_deterministic_and_covers_siblings";
    holds(test, 1_000, ops(), |ops| {
        let mut record = Siblings::default();
        let mut counter = 0;
        for op in ops {
            if let Op::Write { at, read_at, .. } = op {
                counter += 1;
                let node = NodeId(at as u32);
                let actor = Actor { node, since: 0 };
                let context = read_at.map_or_else(VersionVector::default, |_| record.context());
                let context = if at % 3 == 0 {
                    context
                } else {
                    VersionVector::default()
                };
                record.write(Dot { actor, counter }, context, None);
            }
        }
        let last = record.last_writer_wins();
        let mut bytes = Vec::new();
        last.encode(&mut bytes);
        prop_assert_eq!(Siblings::decode(&bytes), Ok(last.clone()));
        prop_assert_eq!(last.versions().len(), usize::from(!record.is_empty()));
        for version in record.versions() {
            prop_assert!(last.knows(version.dot));
            let winner = last.versions()[0].dot;
            let order = |dot: Dot| (dot.counter, dot.actor);
            prop_assert!(order(version.dot) <= order(winner));
        }
        Ok(())
    });
}
