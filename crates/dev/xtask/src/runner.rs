//! Runs test steps, two at a time where they are independent, and totals their results.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use crate::checkout::Checkout;
use crate::process::Failure;
use crate::steps::{Lane, Step};
use crate::tally::Tally;
use crate::{cpu_time, files, output};

const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);
const BACKGROUND_LOG: &str = "target/background.log";
const BACKGROUND_NICENESS: u8 = 19;

pub(crate) struct Outcome {
    pub(crate) step: &'static str,
    pub(crate) took: Duration,
    pub(crate) cpu: Duration,
    pub(crate) tally: Tally,
}

/// Runs a step with the checkout of its lane, or decides not to.
type Each<'a> = &'a (dyn Fn(&Checkout, &Step) -> Result<Option<Outcome>, Failure> + Sync);

/// Runs every step, even after a failure, and prints the totals. Returns `true` if all passed.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step]) -> Result<bool, Failure> {
    let start = Instant::now();
    let outcomes = run_each(checkout, steps, &|checkout, step| {
        Ok(Some(run_step(checkout, step)))
    })?;
    Ok(summarize(&outcomes, start.elapsed()))
}

/// Calls `each` for every step, in that step's lane.
pub(crate) fn run_each(
    checkout: &Checkout,
    steps: &[&Step],
    each: Each,
) -> Result<Vec<Outcome>, Failure> {
    if steps.iter().all(|step| step.lane == steps[0].lane) {
        run_in_turn(checkout, steps, each)
    } else {
        run_lanes(checkout, steps, each)
    }
}

/// Prints each step's result and the totals. Returns `true` if all passed.
pub(crate) fn summarize(outcomes: &[Outcome], took: Duration) -> bool {
    let mut total = Tally::default();
    for outcome in outcomes {
        total += outcome.tally;
    }
    if outcomes.len() > 1 {
        println!();
        outcomes.iter().for_each(print_summary);
        print_summary(&Outcome {
            step: "all",
            took,
            cpu: outcomes.iter().map(|outcome| outcome.cpu).sum(),
            tally: total,
        });
    }
    conclude(total)
}

/// Prints the failed tests and the total. Returns `true` if all passed.
pub(crate) fn conclude(total: Tally) -> bool {
    for line in &*crate::process::failed_tests() {
        println!("{line}");
    }
    println!("{total}");
    total.failed == 0
}

/// Runs the foreground on this thread, and then shows the output of the background.
fn run_lanes(checkout: &Checkout, steps: &[&Step], each: Each) -> Result<Vec<Outcome>, Failure> {
    let (foreground, background): (Vec<&Step>, Vec<&Step>) =
        steps.iter().partition(|step| step.lane == Lane::Foreground);
    let names = Vec::from_iter(background.iter().map(|step| step.name)).join(", ");
    println!("Running in the background, with output in {BACKGROUND_LOG}: {names}");
    let path = checkout.path(BACKGROUND_LOG);
    let log = fs::create_dir_all(checkout.path("target"))
        .and_then(|()| File::create(&path))
        .map_err(files::failed(&path))?;
    thread::scope(|scope| {
        let lane = scope.spawn(|| {
            output::redirect(log);
            run_in_turn(
                &checkout.with_niceness(BACKGROUND_NICENESS),
                &background,
                each,
            )
        });
        let mut outcomes = run_in_turn(checkout, &foreground, each)?;
        follow(&path, || lane.is_finished()).map_err(files::failed(&path))?;
        outcomes.extend(lane.join().expect("no background step panicked")?);
        Ok(outcomes)
    })
}

/// Prints a log as it grows, until it is complete.
fn follow(log: &Path, is_complete: impl Fn() -> bool) -> io::Result<()> {
    let mut log = File::open(log)?;
    loop {
        let was_complete = is_complete();
        let mut bytes = Vec::new();
        log.read_to_end(&mut bytes)?;
        print!("{}", String::from_utf8_lossy(&bytes));
        if was_complete {
            return Ok(());
        }
        thread::sleep(FOLLOW_INTERVAL);
    }
}

fn run_in_turn(checkout: &Checkout, steps: &[&Step], each: Each) -> Result<Vec<Outcome>, Failure> {
    let outcomes = steps.iter().map(|step| each(checkout, step));
    outcomes.filter_map(Result::transpose).collect()
}

pub(crate) fn run_step(checkout: &Checkout, step: &Step) -> Outcome {
    output::print(format_args!("\n== {}: {}", step.name, step.about));
    let start = Instant::now();
    let tally = (step.run)(checkout).unwrap_or_else(|failure| {
        output::print(format_args!("{}: {failure}", step.name));
        Tally::one(false)
    });
    let outcome = Outcome {
        step: step.name,
        took: start.elapsed(),
        cpu: cpu_time::take(),
        tally,
    };
    print_summary(&outcome);
    outcome
}

/// Prints a step's result. The prefix distinguishes it from the final total.
fn print_summary(outcome: &Outcome) {
    let Outcome { step, tally, .. } = outcome;
    let [took, cpu] = [outcome.took, outcome.cpu].map(|time| time.as_secs_f64());
    output::print(format_args!(
        "-- {step:<14} {took:>6.1} s {cpu:>7.1} CPU s   {tally}"
    ));
}

#[cfg(all(test, unix))]
mod tests;
