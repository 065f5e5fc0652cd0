//! Runs test steps, two at a time where they are independent, and totals their results.

use std::fs::{self, File};
use std::io::{self, Read};
use std::panic::resume_unwind;
use std::thread;
use std::time::{Duration, Instant};

use crate::checkout::Checkout;
use crate::output;
use crate::process::Failure;
use crate::steps::{Lane, Step};
use crate::tally::Tally;

const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);

/// Two lanes that run at the same time. The one in the foreground has the terminal.
struct Stage {
    foreground: Lane,
    background: Lane,
    /// Holds the output of the background lane.
    log: &'static str,
    /// Lowers the priority of the background lane.
    niceness: u8,
}

const STAGES: [Stage; 2] = [
    Stage {
        foreground: Lane::Native,
        background: Lane::Wasm,
        log: "target/wasm-lane.log",
        niceness: 0,
    },
    Stage {
        foreground: Lane::Last,
        background: Lane::Idle,
        log: "target/idle-lane.log",
        niceness: 19,
    },
];

struct Outcome {
    step: &'static str,
    took: Duration,
    tally: Tally,
}

/// Runs every step, even after a failure, and prints the totals. Returns `true` if all passed.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step]) -> Result<bool, Failure> {
    let start = Instant::now();
    let mut outcomes = Vec::new();
    for stage in &STAGES {
        outcomes.extend(run_stage(checkout, stage, steps)?);
    }

    let mut total = Tally::default();
    for outcome in &outcomes {
        total += outcome.tally;
    }
    if outcomes.len() > 1 {
        println!();
        outcomes.iter().for_each(print_summary);
        println!("-- {:<13} {:>6.1} s", "all", start.elapsed().as_secs_f64());
    }
    Ok(conclude(total))
}

/// Prints the failed tests and the total. Returns `true` if all passed.
pub(crate) fn conclude(total: Tally) -> bool {
    for line in &*crate::process::failed_tests() {
        println!("{line}");
    }
    println!("{total}");
    total.failed == 0
}

fn run_stage(checkout: &Checkout, stage: &Stage, steps: &[&Step]) -> Result<Vec<Outcome>, Failure> {
    let [foreground, background] = [stage.foreground, stage.background].map(|lane| {
        let in_lane = steps.iter().filter(|step| step.lane == lane);
        in_lane.copied().collect::<Vec<_>>()
    });
    if foreground.is_empty() || background.is_empty() {
        return Ok(run_in_turn(checkout, &[foreground, background].concat()));
    }
    let log_name = stage.log;
    let path = checkout.path(log_name);
    let failed = |error| Failure::File {
        path: path.clone(),
        error,
    };
    fs::create_dir_all(checkout.path("target")).map_err(failed)?;
    let log = File::create(&path).map_err(failed)?;
    let names: Vec<_> = background.iter().map(|step| step.name).collect();
    let names = names.join(", ");
    println!("Running in the background, with output in {log_name}: {names}");
    let mut unprinted = File::open(&path).map_err(failed)?;
    thread::scope(|scope| {
        let worker = scope.spawn(|| {
            output::redirect(log);
            run_in_turn(&checkout.with_niceness(stage.niceness), &background)
        });
        let mut outcomes = run_in_turn(checkout, &foreground);
        follow(&mut unprinted, || worker.is_finished()).map_err(failed)?;
        outcomes.extend(worker.join().unwrap_or_else(|panic| resume_unwind(panic)));
        Ok(outcomes)
    })
}

/// Prints a log as it grows, until its writer has finished.
fn follow(log: &mut File, has_finished: impl Fn() -> bool) -> io::Result<()> {
    loop {
        let is_complete = has_finished();
        let mut bytes = Vec::new();
        log.read_to_end(&mut bytes)?;
        print!("{}", String::from_utf8_lossy(&bytes));
        if is_complete {
            return Ok(());
        }
        thread::sleep(FOLLOW_INTERVAL);
    }
}

fn run_in_turn(checkout: &Checkout, steps: &[&Step]) -> Vec<Outcome> {
    steps.iter().map(|step| run_step(checkout, step)).collect()
}

fn run_step(checkout: &Checkout, step: &Step) -> Outcome {
    output::print(format_args!("\n== {}: {}", step.name, step.about));
    let start = Instant::now();
    let tally = (step.run)(checkout).unwrap_or_else(|failure| {
        output::print(format_args!("{}: {failure}", step.name));
        Tally::one(false)
    });
    let outcome = Outcome {
        step: step.name,
        took: start.elapsed(),
        tally,
    };
    print_summary(&outcome);
    outcome
}

/// Prints a step's result. The prefix distinguishes it from the final total.
fn print_summary(Outcome { step, took, tally }: &Outcome) {
    let seconds = took.as_secs_f64();
    output::print(format_args!("-- {step:<13} {seconds:>6.1} s   {tally}"));
}

#[cfg(all(test, unix))]
mod tests;
