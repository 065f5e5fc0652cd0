//! Command-line options.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use lexopt::prelude::{Long, Short, Value, ValueExt};

pub(crate) const HELP: &str = "\
Usage: cargo xtask bench server [SECTION...] [OPTIONS]

Sections (default: all but growth):
  etcd      Three nodes against three etcd members, at a tenth of --keys
  valkey    One node against Valkey with appendfsync always and bare hyper, at a tenth of --keys
  gateway   The Valkey gateway against an empty handler, Valkey and twemproxy, at 1% of --keys
  processes Three processes against three etcd members, at a tenth of --keys
  failure   Five processes before and after one is killed or frozen, at 1% of --keys
  batch     Batches of 100 puts against single puts and those of --baseline, at a tenth of --keys
  client    The Rust client's CPU time against the JavaScript client's, and its connections for watches
  baseline  Puts and gets against those of --baseline, at --keys; on a gateway, at 1% of --keys
  import    `ringlab import` against that of --baseline, at a tenth of --keys
  light     Gets beside five small puts a second, with syncs of 20 ms; also those of --baseline
  scale     Throughput and memory at a tenth of --keys and at --keys
  changes   Latency and failures during a join, a leave and repairs, at --keys
  growth    One node's restart, memory and ordered pages, at --keys and ten times as many

Options:
  --keys COUNT    Size of the largest data set [default: 1000000]
  --seconds S     Length of one measurement [default: 2]
  --rounds COUNT  Measurements per throughput figure; the median is shown [default: 3]
  --minutes M     Stop after this long and report what was measured [default: 8]
  --binary FILE   The ringlab executable [default: a fresh release build]
  --baseline FILE The ringlab executable of the last release [default: none]
  --dir DIR       Where data and server.json go; must be on a real disk [default: target/bench]

etcd and valkey-server come from PATH, or else from conda-forge through micromamba.
node, strace and nutcracker (twemproxy) must be on PATH.
";

const SECTIONS: [&str; 13] = [
    "etcd",
    "valkey",
    "gateway",
    "processes",
    "failure",
    "batch",
    "client",
    "baseline",
    "import",
    "light",
    "scale",
    "changes",
    "growth",
];

pub(crate) struct Options {
    sections: Vec<String>,
    pub(crate) keys: u64,
    pub(crate) duration: Duration,
    pub(crate) rounds: u32,
    pub(crate) time_limit: Duration,
    pub(crate) binary: PathBuf,
    pub(crate) baseline: Option<PathBuf>,
    pub(crate) directory: PathBuf,
}

impl Options {
    /// Parses the process's arguments. Returns `None` if they ask for help.
    pub(crate) fn parse() -> Result<Option<Self>> {
        let mut options = Self {
            sections: Vec::new(),
            keys: 1_000_000,
            duration: Duration::from_secs(2),
            rounds: 3,
            time_limit: Duration::from_mins(8),
            binary: "target/release/ringlab".into(),
            baseline: None,
            directory: "target/bench".into(),
        };
        let mut parser = lexopt::Parser::from_env();
        while let Some(argument) = parser.next()? {
            match argument {
                Value(name) if SECTIONS.iter().any(|section| name == *section) => {
                    options.sections.push(name.string()?);
                }
                Long("keys") => options.keys = parser.value()?.parse()?,
                Long("seconds") => {
                    options.duration = Duration::try_from_secs_f64(parser.value()?.parse()?)?
                }
                Long("rounds") => options.rounds = parser.value()?.parse()?,
                Long("minutes") => {
                    options.time_limit = Duration::from_mins(1) * parser.value()?.parse::<u32>()?
                }
                Long("binary") => options.binary = parser.value()?.into(),
                Long("baseline") => options.baseline = Some(parser.value()?.into()),
                Long("dir") => options.directory = parser.value()?.into(),
                Short('h') | Long("help") => return Ok(None),
                other => bail!("{}; see --help", other.unexpected()),
            }
        }
        ensure!(options.keys >= 10, "--keys must be at least 10");
        ensure!(options.rounds > 0, "--rounds must be at least 1");
        Ok(Some(options))
    }

    /// Returns the size of the data set for sections that measure the network path.
    pub(crate) fn few_keys(&self) -> u64 {
        self.keys.div_ceil(100)
    }

    pub(crate) fn selects(&self, section: &str) -> bool {
        (self.sections.is_empty() && section != "growth")
            || self.sections.iter().any(|name| name == section)
    }
}
