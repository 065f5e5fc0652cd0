//! Runs the release check, which skips each step that has passed with the same inputs.

mod inputs;
mod journal;

use std::sync::Mutex;
use std::time::{Duration, Instant};

use self::inputs::Inputs;
use self::journal::{Journal, Status};
use crate::checkout::Checkout;
use crate::output;
use crate::process::Failure;
use crate::runner::{self, Outcome};
use crate::steps::Step;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Options {
    /// Runs the steps even if they have passed.
    pub(crate) again: bool,
    /// No step starts after this much time.
    pub(crate) time_limit: Option<Duration>,
}

struct Check<'a> {
    checkout: &'a Checkout,
    options: Options,
    start: Instant,
    journal: Journal,
    /// The names of the steps that this run has started.
    started: Mutex<Vec<&'static str>>,
}

/// Returns `true` if, at the end, each of `steps` has passed with its present inputs.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step], options: Options) -> Result<bool, Failure> {
    let check = Check {
        checkout,
        options,
        start: Instant::now(),
        journal: Journal::open(checkout)?,
        started: Mutex::default(),
    };
    let mut remaining = check.remaining(steps)?;
    for step in steps {
        if !remaining.iter().any(|other| other.name == step.name) {
            print_skipped(step);
        }
    }
    let mut outcomes = Vec::new();
    // A step that builds another binary gives new inputs to steps that were skipped before it ran.
    loop {
        let mut due = remaining.clone();
        due.retain(|step| !check.has_started(step));
        if due.is_empty() || check.is_out_of_time() {
            break;
        }
        outcomes.extend(runner::run_each(checkout, &due, &|checkout, step| {
            check.run_step(checkout, step)
        })?);
        remaining = check.remaining(steps)?;
    }
    if !outcomes.is_empty() {
        runner::summarize(&outcomes, check.start.elapsed());
    }
    print_verdict(steps, &remaining, &outcomes);
    Ok(remaining.is_empty())
}

impl Check<'_> {
    /// Returns the steps that still have to pass.
    fn remaining<'s>(&self, steps: &[&'s Step]) -> Result<Vec<&'s Step>, Failure> {
        let inputs = Inputs::read(self.checkout)?;
        let mut remaining = Vec::new();
        for &step in steps {
            if !self.has_passed(step, &inputs)? {
                remaining.push(step);
            }
        }
        Ok(remaining)
    }

    fn has_passed(&self, step: &Step, inputs: &Inputs) -> Result<bool, Failure> {
        let is_forced = self.options.again && !self.has_started(step);
        Ok(!is_forced && self.journal.has_passed(step, inputs.of(step)?)?)
    }

    fn has_started(&self, step: &Step) -> bool {
        let started = self.started.lock().expect("no step has panicked");
        started.contains(&step.name)
    }

    fn is_out_of_time(&self) -> bool {
        let limit = self.options.time_limit;
        limit.is_some_and(|limit| self.start.elapsed() >= limit)
    }

    /// Runs a step with the `checkout` of its lane and records the result, unless it is not to start.
    fn run_step(&self, checkout: &Checkout, step: &Step) -> Result<Option<Outcome>, Failure> {
        if self.is_out_of_time() {
            return Ok(None);
        }
        let inputs = Inputs::read(self.checkout)?;
        // An earlier step may have restored a published file that this one has already tested.
        if self.has_passed(step, &inputs)? {
            print_skipped(step);
            return Ok(None);
        }
        let before = inputs.of(step)?;
        let mut started = self.started.lock().expect("no step has panicked");
        started.push(step.name);
        drop(started);
        // If the step is interrupted, this entry overrides any earlier pass.
        self.journal.append(step, before, Status::Started, None)?;
        let outcome = runner::run_step(checkout, step);
        // The step may have built the published files that it tested, so they are hashed again.
        let after = Inputs::read(self.checkout)?.of(step)?;
        let status = if outcome.tally.failed > 0 {
            Status::Failed
        } else if after.sources != before.sources {
            Status::SourcesChanged
        } else {
            Status::Passed
        };
        self.journal.append(step, after, status, Some(&outcome))?;
        Ok(Some(outcome))
    }
}

fn print_skipped(step: &Step) {
    output::print(format_args!(
        "-- {:<14} skipped: it has passed with the same inputs",
        step.name
    ));
}

fn print_verdict(steps: &[&Step], remaining: &[&Step], outcomes: &[Outcome]) {
    let (total, left) = (steps.len(), remaining.len());
    println!("{} of {total} steps have passed.", total - left);
    for step in remaining {
        let outcome = outcomes.iter().find(|outcome| outcome.step == step.name);
        let reason = match outcome {
            None => "not started within the time limit",
            Some(outcome) if outcome.tally.failed > 0 => "failed",
            Some(_) => "its inputs have changed since it started",
        };
        println!("Remaining: {:<14} {reason}", step.name);
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests;
