//! Decides what wakes a test next, and when it has run for too long.
//!
//! Rust's `simulate` and that of `ringlab/testing` only run the test's futures or promises. The clock
//! moves here, once all of them wait.

use std::time::Duration;

use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::time::Instant;
use serde::Serialize;

use super::{ChosenClientFault, TestError, TestRun};
use crate::lab::protocol::{Operation, Response};
use crate::world::random::SimRng;

/// Ends a loop that sleeps without a request. The run's log limits the number of requests.
const TIMERS_FIRED_MAX: u32 = 100_000;
const SETTLE_POLL: Duration = Duration::from_millis(100);
const SETTLE_MAX: Duration = Duration::from_secs(60);

/// A [`TestRun`] with the timers and calls that its test waits for.
#[derive(Debug)]
pub struct Scheduler {
    /// The cluster, on which the test chooses its faults.
    pub run: TestRun,
    /// The test's random numbers, which do not disturb those of the cluster.
    rng: SimRng,
    time_limit: Duration,
    /// By time and id, so timers with the same time fire in the order in which they were set.
    timers: SortedMap<(Instant, u64), Timer>,
    timers_set: u64,
    timers_fired: u32,
    awaited: SortedSet<u32>,
    /// The calls that the test has stopped waiting for. They are recorded only if it goes on, because its
    /// end drops all that it has left.
    abandoned: Vec<u32>,
    last_crashed: Option<String>,
}

#[derive(Clone, Copy, Debug)]
enum Timer {
    Sleep,
    /// Repeats until the cluster has recovered, or until this time.
    Settle(Instant),
}

/// Something that a test has waited for, or must hear of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Wakeup {
    /// The response to a call.
    Response(Response),
    /// The timer with this id.
    Timer(u64),
    /// The client with this name has crashed at random, so the test must stop its tasks.
    Crash(String),
}

impl Scheduler {
    /// Takes charge of a new run, which may last for `time_limit` of virtual time.
    #[must_use]
    pub fn new(run: TestRun, time_limit: Duration) -> Self {
        Self {
            rng: SimRng::new(!run.seed),
            run,
            time_limit,
            timers: SortedMap::new(),
            timers_set: 0,
            timers_fired: 0,
            awaited: SortedSet::new(),
            abandoned: Vec::new(),
            last_crashed: None,
        }
    }

    /// Returns a number in [0, 1).
    pub fn random(&mut self) -> f64 {
        f64::from(self.rng.up_to(u32::MAX)) / (f64::from(u32::MAX) + 1.0)
    }

    /// Sends a call, and returns the [number](Response::number) that its response will have.
    ///
    /// # Errors
    ///
    /// Fails if the call is invalid, or the run cannot record it.
    pub fn send(&mut self, client: &str, operations: Vec<Operation>) -> Result<u32, TestError> {
        let number = self.run.send(client, operations)?;
        self.awaited.insert(number);
        Ok(number)
    }

    /// Stops waiting for a response. The cluster still runs the call.
    pub fn abandon(&mut self, number: u32) {
        if self.awaited.remove(&number) {
            self.abandoned.push(number);
        }
    }

    /// Injects a fault into a client now. After a crash, the test must stop the client's tasks.
    ///
    /// # Errors
    ///
    /// Fails if no such client has connected, the delay is too long, or the run cannot record the fault.
    pub fn inject_client(
        &mut self,
        client: &str,
        fault: ChosenClientFault,
    ) -> Result<(), TestError> {
        self.record_abandoned()?;
        self.run.inject_client(client, fault)?;
        if fault == ChosenClientFault::Crash {
            self.forget_calls(client);
        }
        Ok(())
    }

    /// Sets a timer, and returns its id.
    pub fn set_timer(&mut self, delay: Duration) -> u64 {
        self.start_timer(delay, Timer::Sleep)
    }

    /// Cancels a timer, unless it has fired.
    pub fn cancel_timer(&mut self, id: u64) {
        self.timers.retain(|&(_, other), _| other != id);
    }

    /// Ends the faults. Unless the cluster has recovered already, returns the id of a timer that fires
    /// when it has, or after a minute.
    ///
    /// # Errors
    ///
    /// Fails if the run cannot record this.
    pub fn heal(&mut self) -> Result<Option<u64>, TestError> {
        self.run.heal()?;
        let timer = Timer::Settle(self.now() + SETTLE_MAX);
        Ok((!self.run.is_settled()).then(|| self.start_timer(SETTLE_POLL, timer)))
    }

    /// Advances the clock to the next thing that the test waits for.
    ///
    /// # Errors
    ///
    /// Fails if there is none, or the run exceeds a limit first.
    pub fn advance(&mut self) -> Result<Wakeup, TestError> {
        self.record_abandoned()?;
        let end = Instant::ZERO + self.time_limit;
        loop {
            let next = self.timers.first_key_value().map(|(&(at, _), _)| at);
            if next.is_none() && self.awaited.is_empty() {
                let crashed = self.last_crashed.clone();
                return Err(crashed.map_or(TestError::Stuck, TestError::StuckAfterCrash));
            }
            let due = next.filter(|&at| at <= end);
            if (due.is_some() || !self.awaited.is_empty())
                && let Some(response) = self.run.advance(due.unwrap_or(end))?
            {
                if self.awaited.remove(&response.number) {
                    return Ok(Wakeup::Response(response));
                }
            } else if let Some(client) = self.run.crashed.take() {
                self.forget_calls(&client);
                return Ok(Wakeup::Crash(client));
            } else if due.is_none() {
                return Err(TestError::TimeLimit(self.time_limit));
            } else if let Some(id) = self.fire_timer()? {
                return Ok(Wakeup::Timer(id));
            }
        }
    }

    fn record_abandoned(&mut self) -> Result<(), TestError> {
        let mut calls = self.abandoned.drain(..);
        Ok(calls.try_for_each(|call| self.run.abandon(call))?)
    }

    /// Stops waiting for the calls of a client that has crashed.
    fn forget_calls(&mut self, client: &str) {
        (self.awaited).retain(|&call| self.run.client_of(call) != client);
        self.last_crashed = Some(client.to_owned());
    }

    /// Returns the id of the first timer, unless that has to repeat.
    fn fire_timer(&mut self) -> Result<Option<u64>, TestError> {
        self.timers_fired += 1;
        if self.timers_fired > TIMERS_FIRED_MAX {
            return Err(TestError::Timers);
        }
        let ((at, id), timer) = self.timers.pop_first().expect("a timer is due");
        if matches!(timer, Timer::Settle(until) if at < until) && !self.run.is_settled() {
            self.timers.insert((at + SETTLE_POLL, id), timer);
            return Ok(None);
        }
        Ok(Some(id))
    }

    fn start_timer(&mut self, delay: Duration, timer: Timer) -> u64 {
        self.timers_set += 1;
        self.timers
            .insert((self.now() + delay, self.timers_set), timer);
        self.timers_set
    }

    const fn now(&self) -> Instant {
        self.run.engine().now()
    }
}
