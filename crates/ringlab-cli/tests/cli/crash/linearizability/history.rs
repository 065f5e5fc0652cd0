//! The recorded operations, and the sequential model that Stateright checks them against.
//!
//! A key is a register with compare-and-set. A write with an unknown outcome may take effect at any
//! later time, or never. As the manual says, it may also surface as a sibling instead.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

/// What a key holds.
pub(crate) type Values = BTreeSet<u64>;

/// The read that a conditional write depends on.
#[derive(Clone, Debug)]
pub(crate) struct Expected {
    pub(crate) values: Values,
    pub(crate) etag: Option<String>,
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Read,
    /// A put, or without a value, a delete.
    Write {
        value: Option<u64>,
        expected: Option<Expected>,
    },
    /// Adds a value to the others.
    Surface(u64),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Outcome {
    Values(Values),
    Stored,
    ConditionFailed,
    Unknown,
}

#[derive(Debug)]
pub(crate) struct Record {
    pub(crate) user: usize,
    pub(crate) called: u64,
    pub(crate) returned: u64,
    pub(crate) action: Action,
    pub(crate) outcome: Outcome,
}

#[derive(Default)]
pub(crate) struct History {
    /// The number of updates that have begun.
    pub(crate) updates: AtomicU64,
    clock: AtomicU64,
    keys: Mutex<BTreeMap<String, Vec<Record>>>,
}

impl History {
    /// Returns a unique time, later than all before it.
    pub(crate) fn tick(&self) -> u64 {
        self.clock.fetch_add(1, SeqCst)
    }

    pub(crate) fn add(&self, key: &str, record: Record) {
        let mut keys = self.keys.lock().unwrap();
        keys.entry(key.to_owned()).or_default().push(record);
    }

    #[cfg(target_os = "linux")]
    pub(crate) fn keys(&self) -> Vec<String> {
        self.keys.lock().unwrap().keys().cloned().collect()
    }

    pub(crate) fn count(&self, outcome: &Outcome) -> usize {
        let keys = self.keys.lock().unwrap();
        let records = keys.values().flatten();
        records.filter(|record| record.outcome == *outcome).count()
    }

    /// Describes a key on which two writes with the same ETag succeeded.
    pub(crate) fn reused_etag(&self) -> Option<String> {
        self.describe_violation(has_unique_successes)
    }

    /// Describes a key whose history is not linearizable.
    pub(crate) fn nonlinearizable_key(&self) -> Option<String> {
        self.describe_violation(is_linearizable)
    }

    fn describe_violation(&self, is_valid: fn(&[Record]) -> bool) -> Option<String> {
        let keys = self.keys.lock().unwrap();
        let (key, records) = keys.iter().find(|(_, records)| !is_valid(records))?;
        let lines = records.iter().map(|record| format!("{key}: {record:?}\n"));
        Some(lines.collect())
    }
}

fn reads(records: &[Record]) -> impl Iterator<Item = &Values> {
    records.iter().filter_map(|record| match &record.outcome {
        Outcome::Values(values) => Some(values),
        _ => None,
    })
}

/// A write counts as a success if it was acknowledged, or if a read returned its value.
fn has_unique_successes(records: &[Record]) -> bool {
    let was_read = |value| reads(records).any(|values| values.contains(&value));
    let mut used = HashSet::new();
    records.iter().all(|record| match &record.action {
        Action::Write {
            value,
            expected: Some(Expected {
                etag: Some(etag), ..
            }),
        } if record.outcome == Outcome::Stored || value.is_some_and(was_read) => used.insert(etag),
        _ => true,
    })
}

fn is_linearizable(records: &[Record]) -> bool {
    /// An operation with an unknown outcome never ends, so it needs a thread of its own.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    enum Thread {
        User(usize),
        Unknown(usize),
    }

    let mut operations: Vec<_> = records
        .iter()
        .map(|r| r.action.clone())
        .enumerate()
        .collect();
    for (id, record) in records.iter().enumerate() {
        if let (
            Action::Write {
                value: Some(value), ..
            },
            Outcome::Unknown,
        ) = (&record.action, &record.outcome)
            && reads(records).any(|values| values.len() > 1 && values.contains(value))
        {
            operations.push((id, Action::Surface(*value)));
        }
    }
    let mut events = Vec::new();
    for (index, (id, action)) in operations.iter().enumerate() {
        let record = &records[*id];
        let (thread, returned) = match record.outcome {
            Outcome::Unknown => (Thread::Unknown(index), u64::MAX),
            _ => (Thread::User(record.user), record.returned),
        };
        events.push((record.called, thread, Ok((*id, action))));
        events.push((returned, thread, Err(&record.outcome)));
    }
    events.sort_by_key(|&(time, ..)| time);

    let visited = RefCell::default();
    let known = (0..records.len()).filter(|&id| records[id].outcome != Outcome::Unknown);
    let mut tester = LinearizabilityTester::new(Register {
        values: Values::new(),
        remaining: known.collect(),
        spent: Ids::new(),
        visited: &visited,
    });
    for (_, thread, event) in events {
        match event {
            Ok(call) => tester.on_invoke(thread, call).unwrap(),
            Err(outcome) => tester.on_return(thread, outcome.clone()).unwrap(),
        };
    }
    tester.is_consistent()
}

/// Indexes into a key's records.
type Ids = BTreeSet<usize>;
/// For each `values` and `remaining` that the search has reached, the `spent` that it had there.
type Visited = HashMap<(Values, Ids), Vec<Ids>>;

#[derive(Clone)]
struct Register<'a> {
    values: Values,
    /// The operations with a known outcome that are yet to be applied.
    remaining: Ids,
    /// The writes with an unknown outcome that have been applied.
    spent: Ids,
    visited: &'a RefCell<Visited>,
}

impl Register<'_> {
    /// Returns false if the search has been here before, with no other writes spent. Stateright
    /// would explore a state again for each order that leads to it, which takes exponential time.
    fn is_first_visit(&self) -> bool {
        let mut visited = self.visited.borrow_mut();
        let state = (self.values.clone(), self.remaining.clone());
        let visits = visited.entry(state).or_default();
        let is_first = !visits.iter().any(|spent| spent.is_subset(&self.spent));
        visits.extend(is_first.then(|| self.spent.clone()));
        is_first
    }
}

impl<'a> SequentialSpec for Register<'a> {
    type Op = (usize, &'a Action);
    type Ret = Outcome;

    fn invoke(&mut self, (_, action): &Self::Op) -> Outcome {
        match action {
            Action::Read => return Outcome::Values(self.values.clone()),
            Action::Write {
                expected: Some(expected),
                ..
            } if expected.values != self.values => return Outcome::ConditionFailed,
            Action::Write { value, .. } => self.values = value.iter().copied().collect(),
            Action::Surface(value) => self.values.extend([value]),
        }
        Outcome::Stored
    }

    fn is_valid_step(&mut self, operation: &Self::Op, outcome: &Outcome) -> bool {
        // The unknown writes that are left at the end never took effect.
        if self.remaining.is_empty() {
            return true;
        }
        let (id, actual) = (operation.0, self.invoke(operation));
        let is_allowed = match outcome {
            Outcome::Unknown => self.spent.insert(id),
            _ => self.remaining.remove(&id) && actual == *outcome,
        };
        is_allowed && self.is_first_visit()
    }
}

#[test]
#[ignore = "slow"]
fn only_an_unknown_write_may_appear_late_and_only_once() {
    let allows = |first: Outcome, reads: &[&[u64]]| {
        let put = |value| Action::Write {
            value: Some(value),
            expected: None,
        };
        let read = |values: &&[u64]| Outcome::Values(values.iter().copied().collect());
        let steps = [(put(1), first), (put(2), Outcome::Stored)].into_iter();
        let steps = steps.chain(reads.iter().map(|values| (Action::Read, read(values))));
        let record = |(time, (action, outcome)): (u64, _)| Record {
            user: 0,
            called: 2 * time,
            returned: 2 * time + 1,
            action,
            outcome,
        };
        is_linearizable(&(0..).zip(steps).map(record).collect::<Vec<_>>())
    };
    for late in [&[1][..], &[1, 2]] {
        assert!(allows(Outcome::Unknown, &[&[2], late]));
        assert!(!allows(Outcome::Unknown, &[late, &[2]]));
        assert!(!allows(Outcome::Stored, &[late]));
    }
}
