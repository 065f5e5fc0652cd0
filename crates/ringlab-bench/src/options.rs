//! Command-line parsing.

use std::path::PathBuf;

use lexopt::prelude::*;

pub(crate) const USAGE: &str = "\
usage: ringlab-bench [ring | placement | comparison | keyspace | cluster | storage] [options]

With no name, runs every benchmark except comparison.

  --rounds N      rounds to take the median of (default 21)
  --nodes A,B,C   node counts to measure (default 10,100,1000)
  --only A,B      measure only competitors whose name contains A or B (default all);
                  for storage, only these of speed, amplification and scaling
  --keys FILE     key file for keyspace (default: generate 3.8 million keys)
  --json FOLDER   where to write JSON results (default target/bench)
  --docs FOLDER   where comparison writes its page and plots (default docs);
                  comparison ignores the other options
  -h, --help      print this help";

/// The benchmark to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Benchmark {
    /// Everything except [`Self::Comparison`].
    All,
    /// The ring against other crates.
    Ring,
    /// The speed and balance of every placement.
    Placement,
    /// Compares the placement algorithms, and writes the results to `docs/choosing.md`.
    Comparison,
    /// Loading and counting millions of keys.
    Keyspace,
    /// Reads, writes and a join in `ringlab::Cluster`.
    Cluster,
    /// The LSM engine against redb and fjall, and a node's use of space and time.
    Storage,
}

/// Parsed arguments. See [`USAGE`].
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) benchmark: Benchmark,
    pub(crate) rounds: usize,
    pub(crate) nodes: Vec<usize>,
    pub(crate) only: Vec<String>,
    pub(crate) keys: Option<PathBuf>,
    pub(crate) json: PathBuf,
    pub(crate) docs: PathBuf,
}

impl Options {
    /// Parses the command line. Returns `None` if help was requested.
    pub(crate) fn parse(mut parser: lexopt::Parser) -> Result<Option<Self>, lexopt::Error> {
        let mut options = Self {
            benchmark: Benchmark::All,
            rounds: 21,
            nodes: vec![10, 100, 1_000],
            only: Vec::new(),
            keys: None,
            json: "target/bench".into(),
            docs: "docs".into(),
        };
        while let Some(argument) = parser.next()? {
            match argument {
                Value(name) if name == "ring" => options.benchmark = Benchmark::Ring,
                Value(name) if name == "placement" => options.benchmark = Benchmark::Placement,
                Value(name) if name == "comparison" => options.benchmark = Benchmark::Comparison,
                Value(name) if name == "keyspace" => options.benchmark = Benchmark::Keyspace,
                Value(name) if name == "cluster" => options.benchmark = Benchmark::Cluster,
                Value(name) if name == "storage" => options.benchmark = Benchmark::Storage,
                Long("rounds") => options.rounds = parser.value()?.parse::<usize>()?.max(1),
                Long("nodes") => options.nodes = parser.value()?.parse_with(parse_list)?,
                Long("only") => options.only = parser.value()?.parse_with(parse_list)?,
                Long("keys") => options.keys = Some(parser.value()?.into()),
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
