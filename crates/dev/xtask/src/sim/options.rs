//! Options of `cargo xtask sim`.

use std::ffi::OsString;
use std::ops::Range;

use lexopt::{Arg, Parser, ValueExt as _};

use crate::process::Failure;

/// The largest seed range accepted.
const SEEDS_MAX: u64 = 1_000_000_000;
/// One week.
const MINUTES_MAX: u64 = 7 * 24 * 60;

/// The simulator's mode of operation.
#[derive(Debug, PartialEq)]
pub(crate) enum Mode {
    /// Run a range of seeds.
    Seeds(Range<u64>, Until, Build, Trials),
    /// Replay one seed or check one history file. The simulator parses these arguments itself.
    Single(Vec<OsString>),
}

/// When to stop before the last seed.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Until {
    pub(crate) failure: bool,
    pub(crate) minutes: Option<u64>,
}

/// How the simulator is compiled.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Build {
    #[default]
    Release,
    /// Profile-guided: slower to build, faster to run.
    Trained,
}

/// The kind of trial that each seed stands for.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Trials {
    #[default]
    Standard,
    /// Clients call the key-value API.
    Api,
    /// The cluster starts with two nodes.
    TwoNodes,
}

/// Parses the arguments, rejecting unknown options and empty or oversized ranges.
pub(crate) fn parse(args: &[OsString]) -> Result<Mode, Failure> {
    let mut parser = Parser::from_args(args);
    let (mut seeds, mut until, mut is_single) = (None, Until::default(), false);
    let (mut build, mut trials) = (Build::default(), Trials::default());
    while let Some(argument) = parser.next().map_err(usage)? {
        match argument {
            Arg::Long("seeds") => {
                seeds = Some(range(
                    &parser.value().map_err(usage)?.string().map_err(usage)?,
                )?)
            }
            Arg::Long("minutes") => {
                let minutes: u64 = parser.value().map_err(usage)?.parse().map_err(usage)?;
                if !(1..=MINUTES_MAX).contains(&minutes) {
                    return Err(invalid(format!(
                        "--minutes must be between 1 and {MINUTES_MAX}, got {minutes}"
                    )));
                }
                until.minutes = Some(minutes);
            }
            Arg::Long("until-failure") => until.failure = true,
            Arg::Long("trained") => build = Build::Trained,
            Arg::Long("api") => trials = Trials::Api,
            Arg::Long("two-nodes") => trials = Trials::TwoNodes,
            Arg::Long("unsafe-restores" | "conditional") => is_single = true,
            Arg::Long("seed" | "keep" | "export" | "check") => {
                is_single = true;
                parser.value().map_err(usage)?;
            }
            other => return Err(usage(other.unexpected())),
        }
    }
    if is_single {
        return match seeds {
            None if (until, build) == Default::default() => Ok(Mode::Single(args.to_vec())),
            _ => Err(invalid(
                "--seed accepts only --keep, --export, --api, --two-nodes, \
                 --unsafe-restores and --conditional; --check accepts no other option"
                    .into(),
            )),
        };
    }
    match seeds {
        Some(seeds) => Ok(Mode::Seeds(seeds, until, build, trials)),
        None if until != Until::default() => Ok(Mode::Seeds(0..SEEDS_MAX, until, build, trials)),
        None => Err(invalid(
            "cargo xtask sim --seeds A..B | --until-failure | --minutes M [--trained] [--api] | \
             --seed S [--keep 3,7-9] [--export FILE] [--api] | --check FILE"
                .into(),
        )),
    }
}

fn range(text: &str) -> Result<Range<u64>, Failure> {
    let number = |text: &str| {
        let number = text.replace('_', "").parse::<u64>();
        number.map_err(|_| invalid(format!("invalid seed `{text}`: expected 0 to 2^64 - 1")))
    };
    // A single number N means 0..N.
    let (first, end) = match text.split_once("..") {
        Some((first, end)) => (number(first)?, number(end)?),
        None => (0, number(text)?),
    };
    if first >= end {
        return Err(invalid(format!("the range {text} is empty")));
    }
    if end - first > SEEDS_MAX {
        return Err(invalid(format!(
            "the range {text} has more than {SEEDS_MAX} seeds"
        )));
    }
    Ok(first..end)
}

fn usage(error: impl std::fmt::Display) -> Failure {
    invalid(error.to_string())
}

fn invalid(message: String) -> Failure {
    Failure::Usage(format!("sim: {message}"))
}
