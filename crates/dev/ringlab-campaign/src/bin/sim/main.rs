//! Runs fault campaigns, replays single seeds and dashboard links, and checks exported histories.
//!
//! `cargo xtask sim` starts one process per core and enforces time limits. The exit status is 0 on
//! success, 1 if a violation was found, and 2 on a usage or I/O error.

mod arguments;
mod link;
mod report;

use std::process::ExitCode;

use arguments::{Task, USAGE};

fn main() -> ExitCode {
    let task = match arguments::parse(lexopt::Parser::from_env()) {
        Ok(task) => task,
        Err(error) => {
            eprintln!("sim: {error}\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    let passed = match task {
        Task::Seeds {
            seeds,
            mode,
            until_failure,
            shrinks,
        } => report::seeds(seeds, mode, until_failure, shrinks),
        Task::Link { url, keys } => link::replay(&url, keys.as_deref()).map(|()| true),
        Task::Check(path) => report::check(&path),
        Task::Replay {
            seed,
            mode,
            keep,
            export,
        } => report::replay(&mode.trial(seed), &keep, export.as_deref()),
    };
    match passed {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("sim: {error}");
            ExitCode::from(2)
        }
    }
}
