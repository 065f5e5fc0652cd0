//! Runs test steps, two at a time where they are independent, and totals their results.

use std::fs::{self, File};
use std::panic::resume_unwind;
use std::thread;
use std::time::{Duration, Instant};

use crate::checkout::Checkout;
use crate::output;
use crate::process::Failure;
use crate::steps::{Lane, Step};
use crate::tally::Tally;

/// Holds the output of the wasm lane while the native lane has the terminal.
const LOG: &str = "target/wasm-lane.log";

struct Outcome {
    step: &'static str,
    took: Duration,
    tally: Tally,
}

/// Runs every step, even after a failure, and prints the totals. Returns `true` if all passed.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step]) -> Result<bool, Failure> {
    let start = Instant::now();
    let [native, wasm, last] = [Lane::Native, Lane::Wasm, Lane::Last].map(|lane| {
        let in_lane = steps.iter().filter(|step| step.lane == lane);
        in_lane.copied().collect::<Vec<_>>()
    });
    let mut outcomes = if native.is_empty() || wasm.is_empty() {
        run_in_turn(checkout, &[native, wasm].concat())
    } else {
        run_side_by_side(checkout, &native, &wasm)?
    };
    outcomes.extend(run_in_turn(checkout, &last));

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

fn run_side_by_side(
    checkout: &Checkout,
    native: &[&Step],
    wasm: &[&Step],
) -> Result<Vec<Outcome>, Failure> {
    let path = checkout.path(LOG);
    let failed = |error| Failure::File {
        path: path.clone(),
        error,
    };
    fs::create_dir_all(checkout.path("target")).map_err(failed)?;
    let log = File::create(&path).map_err(failed)?;
    let names: Vec<_> = wasm.iter().map(|step| step.name).collect();
    let names = names.join(", ");
    println!("Running in the background, with output in {LOG}: {names}");
    let outcomes = thread::scope(|scope| {
        let background = scope.spawn(|| {
            output::redirect(log);
            run_in_turn(checkout, wasm)
        });
        let mut outcomes = run_in_turn(checkout, native);
        if !background.is_finished() {
            println!("\nWaiting for the steps in the background; see {LOG}.");
        }
        outcomes.extend(
            background
                .join()
                .unwrap_or_else(|panic| resume_unwind(panic)),
        );
        outcomes
    });
    print!(
        "{}",
        String::from_utf8_lossy(&fs::read(&path).map_err(failed)?)
    );
    Ok(outcomes)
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
