//! Runs libFuzzer on the targets in `crates/dev/ringlab-fuzz`. All output goes to `target/fuzz/`.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Instant;

use lexopt::{Arg, Parser, ValueExt as _};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools;

#[cfg(test)]
mod tests;

const FUZZ_CRATE: &str = "crates/dev/ringlab-fuzz";
const RESULTS: &str = "target/fuzz";
/// Default time per target.
const MINUTES: u64 = 10;
/// One week.
const MINUTES_MAX: u64 = 7 * 24 * 60;
/// An input that takes longer than this counts as a failure.
const INPUT_SECONDS_MAX: u64 = 10;
/// Sanitizers are off: they need a nightly compiler, and the fuzzed code has no `unsafe`. Coverage
/// guidance works on stable.
const BUILD: [&str; 5] = ["--sanitizer", "none", "--dev", "--features", "fuzzing"];

/// Options of `cargo xtask fuzz`.
#[derive(Debug, PartialEq)]
struct Options {
    minutes: u64,
    targets: Vec<String>,
}

/// The result of fuzzing one target.
#[derive(Debug, Default, PartialEq)]
struct Report {
    runs: u64,
    /// Path of the failing input, if any.
    input: Option<String>,
}

/// Fuzzes the targets named in `args`, or all of them. Returns `true` if none failed.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<bool, Failure> {
    let Options { minutes, targets } = parse(args, &list_targets(checkout)?)?;
    tools::cargo_fuzz(checkout)?;
    for target in &targets {
        process::run(cargo_fuzz(checkout, "build").arg(target))?;
    }
    let mut is_clean = true;
    for target in &targets {
        is_clean &= fuzz_target(checkout, target, minutes)?;
    }
    Ok(is_clean)
}

fn parse(args: &[OsString], known: &[String]) -> Result<Options, Failure> {
    let mut parser = Parser::from_args(args);
    let (mut minutes, mut targets) = (MINUTES, Vec::new());
    while let Some(argument) = parser.next().map_err(usage)? {
        match argument {
            Arg::Long("minutes") => {
                minutes = parser.value().map_err(usage)?.parse().map_err(usage)?;
                if !(1..=MINUTES_MAX).contains(&minutes) {
                    let message =
                        format!("--minutes must be between 1 and {MINUTES_MAX}, got {minutes}");
                    return Err(Failure::Usage(message));
                }
            }
            Arg::Value(name) => {
                let name = name.to_string_lossy().into_owned();
                if !known.contains(&name) {
                    let known = known.join(", ");
                    return Err(Failure::Usage(format!(
                        "unknown target `{name}`; choose from {known}"
                    )));
                }
                targets.push(name);
            }
            other => return Err(usage(other.unexpected())),
        }
    }
    if targets.is_empty() {
        targets = known.to_vec();
    }
    Ok(Options { minutes, targets })
}

/// Lists the targets, one per file in `fuzz_targets/`.
fn list_targets(checkout: &Checkout) -> Result<Vec<String>, Failure> {
    let folder = checkout.path(FUZZ_CRATE).join("fuzz_targets");
    let entries = fs::read_dir(&folder).map_err(|error| file_error(&folder, error))?;
    let files = entries.filter_map(|entry| Some(entry.ok()?.path()));
    let mut names: Vec<String> = files
        .filter_map(|path| Some(path.file_stem()?.to_string_lossy().into_owned()))
        .collect();
    names.sort();
    Ok(names)
}

/// Fuzzes one target and prints a summary. Returns `true` if no input failed.
fn fuzz_target(checkout: &Checkout, target: &str, minutes: u64) -> Result<bool, Failure> {
    let create_dir = |folder: &str| -> Result<PathBuf, Failure> {
        let folder = checkout.path(RESULTS).join(folder).join(target);
        fs::create_dir_all(&folder).map_err(|error| file_error(&folder, error))?;
        Ok(folder)
    };
    let (findings, corpus) = (create_dir("findings")?, create_dir("corpus")?);
    let log = checkout.path(&format!("{RESULTS}/{target}.log"));
    let stdout = File::create(&log).map_err(|error| file_error(&log, error))?;
    let stderr = stdout
        .try_clone()
        .map_err(|error| file_error(&log, error))?;
    let mut command = cargo_fuzz(checkout, "run");
    command
        .arg(target)
        // libFuzzer adds new inputs to the first corpus directory.
        .arg(corpus)
        .arg(checkout.path(FUZZ_CRATE).join("corpus").join(target))
        .arg("--")
        .arg(format!("-max_total_time={}", 60 * minutes))
        .arg(format!("-timeout={INPUT_SECONDS_MAX}"))
        .arg(format!("-artifact_prefix={}/", findings.display()))
        .arg("-print_final_stats=1")
        .stdout(stdout)
        .stderr(stderr);
    let start = Instant::now();
    let status = command.status().map_err(|error| Failure::NotStarted {
        command: format!("cargo fuzz run {target}"),
        error,
    })?;
    let text = fs::read(&log).map_err(|error| file_error(&log, error))?;
    let report = Report::parse(&String::from_utf8_lossy(&text));
    let outcome = match (status.success(), report.input) {
        (true, _) => "nothing found".into(),
        (false, Some(input)) => format!("FOUND {input}; {}", log.display()),
        (false, None) => format!("ended with {status}; {}", log.display()),
    };
    let (runs, seconds) = (report.runs, start.elapsed().as_secs());
    println!("{target:<10} {runs:>10} runs, {seconds:>5} s: {outcome}");
    Ok(status.success())
}

/// Builds a `cargo fuzz` command. Targets share a build directory so dependencies compile once.
fn cargo_fuzz(checkout: &Checkout, subcommand: &str) -> std::process::Command {
    let mut command = checkout.cargo();
    command
        .args(["fuzz", subcommand, "--fuzz-dir", FUZZ_CRATE, "--target-dir"])
        .arg(checkout.path(RESULTS).join("build"))
        .args(BUILD)
        // The dev profile optimizes only selected crates, but fuzzing exercises all of them.
        .env("CARGO_PROFILE_DEV_OPT_LEVEL", "2");
    command
}

impl Report {
    /// Parses libFuzzer's final statistics.
    fn parse(text: &str) -> Self {
        let after = |mark: &str| {
            let line = text.lines().rev().find_map(|line| line.split_once(mark));
            line.map(|(_, rest)| rest.trim().to_owned())
        };
        let runs = after("stat::number_of_executed_units:");
        Self {
            runs: runs.and_then(|runs| runs.parse().ok()).unwrap_or_default(),
            input: after("Test unit written to "),
        }
    }
}

fn file_error(path: &Path, error: io::Error) -> Failure {
    Failure::File {
        path: path.to_path_buf(),
        error,
    }
}

fn usage(error: lexopt::Error) -> Failure {
    Failure::Usage(format!("{error}; see `cargo xtask --help`"))
}
