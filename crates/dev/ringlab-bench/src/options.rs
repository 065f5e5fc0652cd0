//! Command-line parsing.

use std::path::PathBuf;

use lexopt::prelude::*;

pub(crate) const USAGE: &str = "\
usage: ringlab-bench [ring | comparison] [options]

With no name, runs ring.

  --rounds N      rounds to take the median of (default 21)
  --nodes A,B,C   node counts to measure (default 10,100,1000)
  --only A,B      measure only competitors whose name contains A or B (default all)
  --json FOLDER   where to write JSON results (default target/bench)
  --docs FOLDER   where comparison writes its page and plots (default docs/guides);
                  comparison ignores the other options
  -h, --help      print this help";

/// The benchmark to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Benchmark {
    /// The ring against other crates.
    Ring,
    /// Compares the placement algorithms, and writes the results to `docs/guides/choosing.md`.
    Comparison,
}

/// Parsed arguments. See [`USAGE`].
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) benchmark: Benchmark,
    pub(crate) rounds: usize,
    pub(crate) nodes: Vec<usize>,
    pub(crate) only: Vec<String>,
    pub(crate) json: PathBuf,
    pub(crate) docs: PathBuf,
}

impl Options {
    /// Parses the command line. Returns `None` if help was requested.
    pub(crate) fn parse(mut parser: lexopt::Parser) -> Result<Option<Self>, lexopt::Error> {
        let mut options = Self {
            benchmark: Benchmark::Ring,
            rounds: 21,
            nodes: vec![10, 100, 1_000],
            only: Vec::new(),
            json: "target/bench".into(),
            docs: "docs/guides".into(),
        };
        while let Some(argument) = parser.next()? {
            match argument {
                Value(name) if name == "ring" => options.benchmark = Benchmark::Ring,
                Value(name) if name == "comparison" => options.benchmark = Benchmark::Comparison,
                Long("rounds") => options.rounds = parser.value()?.parse::<usize>()?.max(1),
                Long("nodes") => options.nodes = parser.value()?.parse_with(parse_list)?,
                Long("only") => options.only = parser.value()?.parse_with(parse_list)?,
                Long("json") => options.json = parser.value()?.into(),
                Long("docs") => options.docs = parser.value()?.into(),
                Short('h') | Long("help") => return Ok(None),
                _ => return Err(argument.unexpected()),
            }
        }
        Ok(Some(options))
    }
}

fn parse_list<T: std::str::FromStr>(text: &str) -> Result<Vec<T>, T::Err> {
    text.split(',').map(str::parse).collect()
}
