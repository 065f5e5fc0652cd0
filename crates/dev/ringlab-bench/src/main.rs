//! Ringlab's benchmarks. Run with `--help` for usage.
//!
//! Competitors are interleaved in one process and results are medians over rounds, so ratios are
//! more reliable than absolute times. Times are thread CPU time. Results are printed as tables and
//! written as JSON.

mod comparison;
mod options;
mod ring;
mod split_mix;
mod time;

use std::fs;
use std::path::Path;
use std::process::ExitCode;

use options::{Benchmark, Options};

fn main() -> ExitCode {
    let options = match Options::parse(lexopt::Parser::from_env()) {
        Ok(Some(options)) => options,
        Ok(None) => {
            println!("{}", options::USAGE);
            return ExitCode::SUCCESS;
        }
        Err(message) => {
            eprintln!("{message}\n{}", options::USAGE);
            return ExitCode::FAILURE;
        }
    };
    let result = match options.benchmark {
        Benchmark::Ring => ring::run(&options),
        Benchmark::Comparison => comparison::run(&options),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}

/// Writes `value` to `path`, creating the parent directory if needed.
fn write_json(path: &Path, value: &serde_json::Value) -> Result<(), String> {
    let with_path = |error| format!("{}: {error}", path.display());
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory).map_err(with_path)?;
    }
    fs::write(path, format!("{value:#}\n")).map_err(with_path)
}
