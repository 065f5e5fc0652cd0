//! Checks that an acknowledged increment counts once, a refused one never, and a failed one at most
//! once and not after the next acknowledged update (K1 in `INVARIANTS.md`). Reads and
//! deadlines must agree with that.
//!
//! A key's increments and touches run in turn, so they end in the order in which they apply. The checker
//! follows the set of states that the counter can be in.

use std::collections::BTreeSet;
use std::time::Duration;

use ringlab_core::internal::api::Object;
use ringlab_core::kv::Code;

use super::Checked;
use crate::checker::Check;
use crate::checker::versions::ROUNDING;
use crate::workload::api::{Call, CallRecord, Response};

/// A counter's value, and the bounds of its deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    value: i64,
    earliest: Duration,
    latest: Duration,
}

type States = BTreeSet<State>;

/// A missing counter is one that expired long ago.
const MISSING: State = State::exactly(0, Duration::ZERO);

pub(super) struct Counter {
    /// The possible states after each update, with the time at which it ended.
    log: Vec<(Duration, States)>,
    /// Whether an increment has failed since the last acknowledged update.
    has_failed_increment: bool,
}

impl Default for Counter {
    fn default() -> Self {
        Self {
            log: vec![(Duration::ZERO, [MISSING].into())],
            has_failed_increment: false,
        }
    }
}

impl Counter {
    pub(super) fn check(
        &mut self,
        history: &[CallRecord],
        call: &CallRecord,
        may_be_stale: bool,
    ) -> Checked {
        let calls = Vec::from_iter(history.iter().filter(|other| other.key == call.key));
        let checked = match call.call {
            Call::Get | Call::Confirm | Call::Watch => self.check_read(&calls, call),
            _ => self.check_update(call),
        };
        if may_be_stale {
            return check_bounds(&calls, call);
        }
        if call.has_failed_with(Code::Conflict) || call.found().is_some_and(|found| found.len() > 1)
        {
            return Err((Check::NoFalseSibling, "the counter has siblings".into()));
        }
        checked
    }

    fn check_update(&mut self, call: &CallRecord) -> Checked {
        let mut before = self.log[self.log.len() - 1].1.clone();
        let possible = apply(&before, call);
        let after = match call.response() {
            Some(Response::Counted(counted)) => State::until(counted.value, counted.expires_at),
            Some(&Response::Touched(deadline @ Some(_))) => {
                let read = call.based_on.iter().flatten().map(State::of).next();
                State::until(read.unwrap_or(MISSING).value, deadline)
            }
            Some(Response::Touched(None)) => return check_missing(&before, call),
            Some(_) => MISSING,
            None if call.is_refused() => return Ok(()),
            None => {
                self.has_failed_increment |= matches!(call.call, Call::Increment(_));
                before.extend(possible);
                self.log.push((call.ended, before));
                return Ok(());
            }
        };
        self.has_failed_increment = false;
        self.log.push((call.ended, [after].into()));
        check_among(&possible, after)
    }

    fn check_read(&mut self, calls: &[&CallRecord], read: &CallRecord) -> Checked {
        let Some(found) = read.found() else {
            return Ok(());
        };
        let first = self.log.partition_point(|(ended, _)| *ended < read.began);
        let since = self.log[first.saturating_sub(1)..].iter();
        let mut possible: States = since.flat_map(|(_, states)| states).copied().collect();
        // An absent counter must stay absent, unless an update has ended during the read, or an
        // increment that has failed or is running may still create it.
        let mut is_absence_final = first == self.log.len() && !self.has_failed_increment;
        for running in calls.iter().filter(|call| call.result.is_none()) {
            is_absence_final &= !matches!(running.call, Call::Increment(_));
            possible.extend(apply(&possible, running));
        }
        if let Some(object) = found.first() {
            possible.retain(|state| state.may_be_alive(read));
            return check_among(&possible, State::of(object));
        }
        if is_absence_final && read.has_full_quorums() {
            // No touch may bring the value back now.
            self.log.push((read.ended, [MISSING].into()));
        }
        check_missing(&possible, read)
    }
}

impl State {
    const fn exactly(value: i64, deadline: Duration) -> Self {
        Self {
            value,
            earliest: deadline,
            latest: deadline,
        }
    }

    fn until(value: i64, unix_millis: Option<u64>) -> Self {
        Self::exactly(
            value,
            unix_millis.map_or(Duration::MAX, Duration::from_millis),
        )
    }

    /// A value that is not a number becomes one that no increments can reach.
    fn of(object: &Object) -> Self {
        let value = String::from_utf8_lossy(&object.bytes).parse();
        Self::until(value.unwrap_or(i64::MIN / 2), object.expires_at)
    }

    /// Returns the state in which `call` has given `value` a lifetime.
    fn renewed(value: i64, ttl: u64, call: &CallRecord) -> Self {
        let ttl = Duration::from_secs(ttl);
        // A write that timed out can start at any later time.
        let started = call.response().map_or(Duration::MAX, |_| call.ended);
        Self {
            value,
            earliest: call.began + ttl - ROUNDING,
            latest: started.saturating_add(ttl),
        }
    }

    fn may_be_alive(&self, call: &CallRecord) -> bool {
        self.latest > call.began - ROUNDING
    }
}

/// Returns the states that `call` can leave if it takes effect.
fn apply(states: &States, call: &CallRecord) -> States {
    let alive = states.iter().filter(|state| state.may_be_alive(call));
    match call.call {
        Call::Increment(by) => {
            let sums = alive.map(|&state| State {
                value: state.value + by,
                ..state
            });
            let first = State::renewed(by, call.key.counter_ttl(), call);
            sums.chain(check_missing(states, call).map(|()| first))
                .collect()
        }
        Call::Touch { ttl } => alive
            .map(|state| State::renewed(state.value, ttl, call))
            .collect(),
        Call::Delete(_) => [MISSING].into(),
        _ => States::new(),
    }
}

fn check_missing(possible: &States, call: &CallRecord) -> Checked {
    if possible.iter().any(|state| state.earliest <= call.ended) {
        return Ok(());
    }
    Err((Check::NoLostUpdate, "the counter has expired early".into()))
}

fn check_among(possible: &States, found: State) -> Checked {
    let has_deadline = |state: &&State| (state.earliest..=state.latest).contains(&found.latest);
    let values = Vec::from_iter(possible.iter().filter(has_deadline).map(|it| it.value));
    let problem = if values.contains(&found.value) {
        return Ok(());
    } else if possible.is_empty() {
        "returned a counter that had gone"
    } else if values.is_empty() {
        "did not keep the deadline"
    } else if values.iter().all(|&value| value < found.value) {
        "counted too much"
    } else {
        "lost an increment"
    };
    Err((
        Check::NoLostUpdate,
        format!("{problem}: {found:?} is none of {possible:?}"),
    ))
}

/// Checks that no value in the response is beyond what some of the increments add up to.
fn check_bounds(calls: &[&CallRecord], call: &CallRecord) -> Checked {
    let (mut lowest, mut highest) = (0, 0);
    for other in calls.iter().filter(|other| !other.is_refused()) {
        if let Call::Increment(by) = other.call {
            lowest += by.min(0);
            highest += by.max(0);
        }
    }
    let objects = call.found().unwrap_or_default().iter();
    let mut values = Vec::from_iter(objects.map(|object| State::of(object).value));
    if let Some(Response::Counted(counted)) = call.response() {
        values.push(counted.value);
    }
    if values
        .iter()
        .all(|value| (lowest..=highest).contains(value))
    {
        return Ok(());
    }
    Err((
        Check::ToldAsWritten,
        format!("no increments add up to {values:?}"),
    ))
}
