//! Checks dotted version vectors against a model that tracks exact sets of dots.
//!
//! Replicas of one key write with current, stale or empty contexts, exchange records, and drop and
//! regain the key.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

mod truncated;

use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::{holds, is_broken};
use crate::ring::NodeId;

const REPLICAS: usize = 3;

/// Bugs to inject, to show that the model detects them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    None,
    /// The counter starts again when a replica receives the key again.
    CounterRestarts,
    /// A replica keeps its old actor after regaining the key.
    SameActor,
    /// A new version is sent without the rest of its record.
    VersionAlone,
    /// A coordinator that does not store the record assigns the dot from its own monotonic counter.
    DotFromCoordinator,
    /// The next counter is derived from the client's context.
    CounterFromContext,
}

#[derive(Clone, Debug)]
enum Op {
    /// Writes at replica `at` with the context read at `read_at`, if any, `ago` operations earlier.
    Write {
        at: usize,
        read_at: Option<usize>,
        ago: usize,
    },
    /// Sends one replica's record to another.
    Send { from: usize, to: usize },
    /// Drops the key at one replica, which then receives it from another.
    Regain { at: usize, from: usize },
}

fn op() -> impl Strategy<Value = Op> {
    let replica = || 0..REPLICAS;
    prop_oneof![
        3 => (replica(), proptest::option::of(replica()), 0_usize..4)
            .prop_map(|(at, read_at, ago)| Op::Write { at, read_at, ago }),
        3 => (replica(), replica()).prop_map(|(from, to)| Op::Send { from, to }),
        1 => (replica(), replica()).prop_map(|(at, from)| Op::Regain { at, from }),
    ]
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
    actors: Vec<Actor>,
    counters: Vec<u64>,
    /// The dots that each write superseded.
    writes: BTreeMap<Dot, BTreeSet<Dot>>,
    history: Vec<Vec<ReplicaState>>,
}

impl Model {
    fn new(bug: Bug) -> Self {
        let actor = |node| Actor {
            node: NodeId(node as u32),
            since: 0,
        };
        Self {
            bug,
            replicas: vec![ReplicaState::default(); REPLICAS],
            actors: (0..REPLICAS).map(actor).collect(),
            counters: vec![0; REPLICAS],
            writes: BTreeMap::new(),
            history: Vec::new(),
        }
    }

    fn apply(&mut self, op: &Op) -> Result<(), TestCaseError> {
        self.history.push(self.replicas.clone());
        match *op {
            Op::Write { at, read_at, ago } => self.write(at, read_at, ago)?,
            Op::Send { from, to } => self.send(from, to),
            Op::Regain { at, from } => {
                self.replicas[at] = ReplicaState::default();
                if self.bug != Bug::SameActor {
                    self.actors[at].since += 1;
                }
                if self.bug == Bug::CounterRestarts {
                    (self.actors[at].since, self.counters[at]) = (0, 0);
                }
                self.send(from, at);
            }
        }
        for replica in &self.replicas {
            let stored: BTreeSet<Dot> = replica.record.versions().iter().map(|v| v.dot).collect();
            prop_assert_eq!(stored, self.unsuperseded(&replica.dots));
        }
        Ok(())
    }

    fn write(
        &mut self,
        at: usize,
        read_at: Option<usize>,
        ago: usize,
    ) -> Result<(), TestCaseError> {
        let step = self.history.len().saturating_sub(1 + ago);
        let read = read_at.map(|read_at| self.history[step][read_at].clone());
        let read = read.unwrap_or_default();
        let context = read.record.context();
        self.counters[at] += 1;
        let mut dot = Dot {
            actor: self.actors[at],
            counter: self.counters[at],
        };
        if self.bug == Bug::CounterFromContext {
            dot.counter = 1;
            while context.includes(dot) {
                dot.counter += 1;
            }
        }
        if self.bug == Bug::DotFromCoordinator {
            dot.actor.node = NodeId(9);
            dot.counter = self.writes.len() as u64 + 1;
        }
        let unique = self.writes.insert(dot, read.dots.clone()).is_none();
        prop_assert!(unique, "duplicate dot");
        let replica = &mut self.replicas[at];
        replica.record.write(dot, context, None);
        replica.dots.extend(read.dots);
        replica.dots.insert(dot);
        Ok(())
    }

    fn send(&mut self, from: usize, to: usize) {
        let mut sent = self.replicas[from].clone();
        if self.bug == Bug::VersionAlone
            && let Some(newest) = sent.record.versions.iter().max_by_key(|v| v.dot.counter)
        {
            let newest = newest.clone();
            sent.dots = self.writes[&newest.dot].clone();
            sent.dots.insert(newest.dot);
            sent.record.versions = [newest].into();
        }
        let replica = &mut self.replicas[to];
        replica.record.join(&sent.record);
        replica.dots.extend(sent.dots);
    }

    /// Returns the members of `dots` that no other member supersedes.
    fn unsuperseded(&self, dots: &BTreeSet<Dot>) -> BTreeSet<Dot> {
        let replaced: BTreeSet<Dot> = dots
            .iter()
            .flat_map(|dot| &self.writes[dot])
            .copied()
            .collect();
        dots.difference(&replaced).copied().collect()
    }
}

fn run_model(bug: Bug) -> impl Fn(Vec<Op>) -> Result<(), TestCaseError> {
    move |ops| {
        let mut model = Model::new(bug);
        ops.iter().try_for_each(|op| model.apply(op))
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn keeps_exactly_unsuperseded_writes() {
    let test = "version::tests::keeps_exactly_unsuperseded_writes";
    holds(test, 2_000, vec(op(), 1..40), run_model(Bug::None));
}

#[test]
fn detects_injected_bugs() {
    for bug in [
        Bug::CounterRestarts,
        Bug::SameActor,
        Bug::VersionAlone,
        Bug::DotFromCoordinator,
        Bug::CounterFromContext,
    ] {
        let found = is_broken(4_000, vec(op(), 1..40), run_model(bug));
        assert!(found, "{bug:?} was not detected");
    }
}

/// A function that merges two records.
type Join = fn(&Siblings, &Siblings) -> Siblings;

/// Checks the semilattice laws, comparing records by their encoding.
fn check_join_laws(join: Join) -> impl Fn(Vec<Op>) -> Result<(), TestCaseError> {
    let bytes = |record: &Siblings| {
        let mut bytes = Vec::new();
        record.encode(&mut bytes);
        bytes
    };
    move |ops| {
        let mut model = Model::new(Bug::None);
        ops.iter().try_for_each(|op| model.apply(op))?;
        let [a, b, c] = [0, 1, 2].map(|at: usize| &model.replicas[at].record);
        prop_assert_eq!(bytes(&join(a, b)), bytes(&join(b, a)));
        let [left, right] = [join(&join(a, b), c), join(a, &join(b, c))];
        prop_assert_eq!(bytes(&left), bytes(&right));
        prop_assert_eq!(bytes(&join(a, a)), bytes(a));
        prop_assert_eq!(bytes(&join(a, &Siblings::default())), bytes(a));
        Ok(())
    }
}

fn joined(a: &Siblings, b: &Siblings) -> Siblings {
    let mut joined = a.clone();
    joined.join(b);
    joined
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn join_obeys_semilattice_laws() {
    let test = "version::tests::join_obeys_semilattice_laws";
    holds(test, 1_000, vec(op(), 1..40), check_join_laws(joined));
}

#[test]
fn detects_faulty_joins() {
    let in_order_of_arrival: Join = |a, b| {
        let mut versions = a.versions.to_vec();
        versions.retain(|version| !b.supersedes(version.dot));
        let new = b.versions.iter().filter(|version| !a.knows(version.dot));
        versions.extend(new.cloned());
        let versions = versions.into();
        Siblings {
            versions,
            ..Siblings::default()
        }
    };
    let prefer_local: Join = |a, b| if a.is_empty() { b.clone() } else { a.clone() };
    let counted_twice: Join = |a, b| {
        let mut versions = [joined(a, b).versions, joined(b, a).versions].concat();
        versions.sort();
        let versions = versions.into();
        Siblings {
            versions,
            ..Siblings::default()
        }
    };
    for join in [in_order_of_arrival, prefer_local, counted_twice] {
        assert!(is_broken(1_000, vec(op(), 1..40), check_join_laws(join)));
    }
}

#[test]
fn tombstone_is_version_without_value() {
    let mut record = Siblings::preloaded(Value::new(b"1").unwrap());
    let actor = Actor::default();
    record.write(Dot { actor, counter: 1 }, record.context(), None);
    assert!(!record.is_empty() && record.values().next().is_none());
    assert!(record.knows(Dot::PRELOADED) && record.context().includes(Dot::PRELOADED));
}
