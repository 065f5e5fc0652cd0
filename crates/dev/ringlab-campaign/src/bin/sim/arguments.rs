//! Command-line parsing for the `sim` binary.

use std::ops::Range;

use lexopt::prelude::*;
use ringlab_campaign::script::Keep;
use ringlab_campaign::trial::Trial;

/// The task selected on the command line.
pub(crate) enum Task {
    /// Runs a range of seeds, optionally stopping at the first failure. Shrinking a failure to its
    /// essential steps can take minutes.
    Seeds {
        seeds: Range<u64>,
        mode: Mode,
        until_failure: bool,
        shrinks: bool,
    },
    /// Runs one seed and prints its full trace.
    Replay {
        seed: u64,
        mode: Mode,
        keep: Keep,
        export: Option<String>,
    },
    /// Checks the history in this file.
    Check(String),
    /// Replays a dashboard link, with the key file that it was made with.
    Link { url: String, keys: Option<String> },
}

/// The kind of trial that a seed stands for.
#[derive(Clone, Copy)]
pub(crate) enum Mode {
    Server,
    UnsafeRestores,
    Conditional,
    Api,
    TwoNodes,
}

impl Mode {
    pub(crate) fn trial(self, seed: u64) -> Trial {
        match self {
            Self::Server => Trial::from_seed(seed),
            Self::UnsafeRestores => Trial::from_seed(seed).with_unsafe_restores(),
            Self::Conditional => Trial::from_seed(seed).with_conditional_writes(),
            Self::Api => Trial::api_from_seed(seed),
            Self::TwoNodes => Trial::two_nodes_from_seed(seed),
        }
    }

    /// Returns the argument that selects this mode, with a leading space.
    pub(crate) const fn argument(self) -> &'static str {
        match self {
            Self::Server => "",
            Self::UnsafeRestores => " --unsafe-restores",
            Self::Conditional => " --conditional",
            Self::Api => " --api",
            Self::TwoNodes => " --two-nodes",
        }
    }
}

pub(crate) const USAGE: &str = "\
usage: sim --seeds A..B [--until-failure] [--no-shrink] [--api | --unsafe-restores | --conditional | --two-nodes]
       sim --seed S [--keep 3,7-9] [--export FILE] [--api | --unsafe-restores | --conditional | --two-nodes]
       sim --check FILE
       sim --link URL [--keys FILE]";

pub(crate) fn parse(mut parser: lexopt::Parser) -> Result<Task, lexopt::Error> {
    let (mut seeds, mut seed, mut keep, mut export) = (None, None, Keep::All, None);
    let (mut until_failure, mut shrinks, mut check) = (false, true, None);
    let (mut link, mut keys, mut mode) = (None, None, Mode::Server);
    while let Some(argument) = parser.next()? {
        match argument {
            Long("seeds") => seeds = Some(parser.value()?.parse_with(parse_range)?),
            Long("seed") => seed = Some(parser.value()?.parse_with(parse_seed)?),
            Long("keep") => keep = parser.value()?.parse()?,
            Long("export") => export = Some(parser.value()?.string()?),
            Long("check") => check = Some(parser.value()?.string()?),
            Long("link") => link = Some(parser.value()?.string()?),
            Long("keys") => keys = Some(parser.value()?.string()?),
            Long("until-failure") => until_failure = true,
            Long("no-shrink") => shrinks = false,
            Long("conditional") => mode = Mode::Conditional,
            Long("api") => mode = Mode::Api,
            Long("two-nodes") => mode = Mode::TwoNodes,
            Long("unsafe-restores") => mode = Mode::UnsafeRestores,
            _ => return Err(argument.unexpected()),
        }
    }
    if keys.is_some() && link.is_none() {
        return Err("--keys needs --link".into());
    }
    match (seeds, seed, check, link) {
        (Some(seeds), None, None, None) => Ok(Task::Seeds {
            seeds,
            mode,
            until_failure,
            shrinks,
        }),
        (None, Some(seed), None, None) => Ok(Task::Replay {
            seed,
            mode,
            keep,
            export,
        }),
        (None, None, Some(path), None) => Ok(Task::Check(path)),
        (None, None, None, Some(url)) => Ok(Task::Link { url, keys }),
        _ => Err("expected exactly one of --seeds, --seed, --check and --link".into()),
    }
}

fn parse_range(text: &str) -> Result<Range<u64>, &'static str> {
    let (start, end) = text
        .split_once("..")
        .ok_or("expected a seed range such as 0..1000")?;
    let range = parse_seed(start)?..parse_seed(end)?;
    if range.is_empty() {
        return Err("the seed range is empty");
    }
    Ok(range)
}

fn parse_seed(text: &str) -> Result<u64, &'static str> {
    text.parse()
        .map_err(|_| "expected a seed from 0 to 2^64 - 1")
}
