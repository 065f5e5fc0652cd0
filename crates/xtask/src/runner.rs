//! Runs test steps, two at a time where they are independent, and totals their results.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use crate::checkout::Checkout;
use crate::process::Failure;
use crate::steps::{Lane, Step};
use crate::tally::Tally;
use crate::{files, output};

const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);
const WASM_LOG: &str = "target/wasm-lane.log";
const IDLE_LOG: &str = "target/idle-lane.log";
const IDLE_NICENESS: u8 = 19;

struct Outcome {
    step: &'static str,
    took: Duration,
    tally: Tally,
}

/// Runs every step, even after a failure, and prints the totals. Returns `true` if all passed.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step]) -> Result<bool, Failure> {
    let start = Instant::now();
    let outcomes = if steps.iter().all(|step| step.lane == steps[0].lane) {
        run_in_turn(checkout, steps)
    } else {
        run_lanes(checkout, steps)?
    };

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

/// Runs the steps of [`Lane::Native`] and then [`Lane::Last`] on this thread. A second thread runs
/// those of [`Lane::Wasm`] and then [`Lane::Idle`].
fn run_lanes(checkout: &Checkout, steps: &[&Step]) -> Result<Vec<Outcome>, Failure> {
    let [native, wasm, last, idle] =
        [Lane::Native, Lane::Wasm, Lane::Last, Lane::Idle].map(|lane| {
            let in_lane = steps.iter().filter(|step| step.lane == lane);
            in_lane.copied().collect::<Vec<_>>()
        });
    let background = [
        (create_log(checkout, WASM_LOG, &wasm)?, wasm, 0),
        (create_log(checkout, IDLE_LOG, &idle)?, idle, IDLE_NICENESS),
    ];
    let (sender, finished_lanes) = mpsc::channel();
    thread::scope(|scope| {
        scope.spawn(move || {
            for (log, lane, niceness) in background {
                output::redirect(log);
                let outcomes = run_in_turn(&checkout.with_niceness(niceness), &lane);
                sender
                    .send(outcomes)
                    .expect("the receiver outlives this thread");
            }
        });
        let mut outcomes = Vec::new();
        for (lane, log) in [(native, WASM_LOG), (last, IDLE_LOG)] {
            outcomes.extend(run_in_turn(checkout, &lane));
            let path = checkout.path(log);
            outcomes.extend(follow(&path, &finished_lanes).map_err(files::failed(&path))?);
        }
        Ok(outcomes)
    })
}

fn create_log(checkout: &Checkout, log: &str, steps: &[&Step]) -> Result<File, Failure> {
    if !steps.is_empty() {
        let names: Vec<_> = steps.iter().map(|step| step.name).collect();
        let names = names.join(", ");
        println!("Running in the background, with output in {log}: {names}");
    }
    let path = checkout.path(log);
    fs::create_dir_all(checkout.path("target"))
        .and_then(|()| File::create(&path))
        .map_err(files::failed(&path))
}

/// Prints a background lane's log as it grows. Returns the lane's outcomes when it has finished.
fn follow(log: &Path, finished_lanes: &Receiver<Vec<Outcome>>) -> io::Result<Vec<Outcome>> {
    let mut log = File::open(log)?;
    loop {
        let received = finished_lanes.recv_timeout(FOLLOW_INTERVAL);
        let mut bytes = Vec::new();
        log.read_to_end(&mut bytes)?;
        print!("{}", String::from_utf8_lossy(&bytes));
        match received {
            Ok(outcomes) => return Ok(outcomes),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => panic!("a background step panicked"),
        }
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
