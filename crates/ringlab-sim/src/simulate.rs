//! Runs an application's test on a simulated cluster, once for each seed.

mod client;
mod executor;
mod failure;
mod host;
mod options;
mod processes;
mod simulation;
mod task;
#[cfg(test)]
mod tests;

use std::error::Error;

pub use self::client::Client;
use self::executor::Test;
use self::failure::Replay;
pub use self::failure::{Failure, FailureKind};
pub use self::options::Options;
pub use self::simulation::{Simulation, TimedOut};
pub use self::task::{Task, TaskOutput};

/// Runs `test` on a new, empty cluster for each seed.
///
/// The test may await only the simulation's clients, tasks and sleeps, and futures that are built from
/// them, such as joins and channels. A run ends when `test` does, and drops the tasks that it has left.
///
/// # Panics
///
/// Panics at the first seed that fails, with the message of its [`Failure`]. Also panics if an option or
/// `RINGLAB_SEED` is invalid.
#[track_caller]
pub fn simulate(options: Options, test: impl AsyncFn(Simulation) -> Result<(), Box<dyn Error>>) {
    if let Err(failure) = try_simulate(options, test) {
        panic!("{failure}");
    }
}

/// Like [`simulate`], but returns the failure.
///
/// # Errors
///
/// Fails at the first seed whose test returns an error, panics, has a task that fails, waits for something
/// outside the simulation or does not end. A seed that failed by itself runs a second time, to check that it replays.
///
/// # Panics
///
/// Panics if an option or `RINGLAB_SEED` is invalid.
#[track_caller]
pub fn try_simulate(
    options: Options,
    test: impl AsyncFn(Simulation) -> Result<(), Box<dyn Error>>,
) -> Result<(), Failure> {
    let test = &test;
    let result = run_seeds(&options, &|sim| Box::pin(async move { test(sim).await }));
    match result {
        Ok(failure) => failure.map_or(Ok(()), Err),
        Err(reason) => panic!("cannot simulate: {reason}"),
    }
}

/// Returns the first failure, or the reason that the options are invalid.
fn run_seeds(options: &Options, test: &Test<'_>) -> Result<Option<Failure>, String> {
    let chosen = options.chosen_seed()?;
    let run = |seed| Ok::<_, String>(executor::run(options.start(seed)?, seed, test));
    for seed in chosen.map_or(options.all_seeds()?, |seed| seed..=seed) {
        let Err(failed) = run(seed)? else {
            continue;
        };
        // Whoever chose the seed is debugging, and wants each breakpoint and log line once.
        let replay = if chosen.is_some() {
            Replay::Chosen
        } else if failed.kind == FailureKind::TestFailed
            && run(seed)?.err().as_ref() != Some(&failed)
        {
            Replay::Differs
        } else {
            Replay::BySeed
        };
        return Ok(Some(Failure::new(seed, failed, replay, options)));
    }
    Ok(None)
}
