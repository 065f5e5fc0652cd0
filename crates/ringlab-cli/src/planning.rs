//! The planning commands. They read files, call [`ringlab_plan::plan`] and print its reports.

mod algorithms;
mod cluster;
mod change;
mod sides;
mod help;
mod keys;
mod locate;
mod spool;
mod artifacts;
mod reshard;
mod present;
mod questions;
mod units;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Subcommand};
use ringlab_plan::plan::{self, Locator, Measure, Options};

use self::artifacts::Artifacts;
use self::change::ChangeArgs;
use self::cluster::{Cluster, ClusterArgs};
use self::keys::KeyArgs;
use self::locate::Locate;
use self::present::{Presentation, name_flag};
use self::questions::Questions;
use crate::output::Output;

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show which node or Kafka partition has a key
    #[command(mut_args = help::brief)]
    #[command(after_help = "Example: ringlab locate --topology nginx.conf /index.html /cart")]
    Locate(Box<Invocation<Locate>>),
    /// Show what a change moves or, with no change, today's balance and hot keys
    #[command(mut_args = help::brief)]
    #[command(after_help = "Example: ringlab plan --topology nutcracker.yml --remove cache-2")]
    Plan(Box<Invocation<Plan>>),
    /// Propose weights or slot moves that relieve the busiest node
    #[command(mut_args = help::brief)]
    #[command(after_help = "Example: ringlab balance --topology haproxy.cfg --keys access.log")]
    Balance(Box<Invocation<Balance>>),
    /// Show what losing each node or Kafka broker, pair, host or zone costs
    #[command(mut_args = help::brief_with_replicas)]
    #[command(after_help = "Example: ringlab failures --topology ring.txt --replicas east=3")]
    Failures(Box<Invocation<Failures>>),
    /// Compare algorithms, clients and virtual-node counts on the same keys
    #[command(mut_args = help::brief)]
    #[command(after_help = "Example: seq 100000 | ringlab compare --nodes 8 --keys -")]
    Compare(Box<Invocation<Compare>>),
    /// List the placements that --algorithm and --algorithms accept
    Algorithms(Output),
}

impl Command {
    pub(crate) fn run(self) -> ExitCode {
        match self {
            Self::Locate(command) => command.run(),
            Self::Plan(command) => command.run(),
            Self::Balance(command) => command.run(),
            Self::Failures(command) => command.run(),
            Self::Compare(command) => command.run(),
            Self::Algorithms(output) => output.finish(algorithms::print(output)),
        }
    }
}

pub(crate) trait Question: Args {
    /// Whether the answer covers every Kafka topic in the file, unless one is chosen.
    const COVERS_ALL_TOPICS: bool = false;

    /// Returns the change that the question is about.
    fn change(&self) -> Option<&ChangeArgs> {
        None
    }

    /// Returns the keys that are named on the command line.
    fn keys(&self) -> &[OsString] {
        &[]
    }

    /// Returns the placements under which those keys are looked up.
    fn algorithms(&self) -> &[String] {
        &[]
    }

    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()>;
}

#[derive(Args)]
pub(crate) struct Invocation<Q: Question> {
    #[command(flatten)]
    question: Q,
    #[command(flatten)]
    common: Common,
}

#[derive(Args)]
pub(crate) struct Common {
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    keys: KeyArgs,
    #[command(flatten)]
    presentation: Presentation,
}

impl<Q: Question> Invocation<Q> {
    fn run(self) -> ExitCode {
        let (output, mut open) = (self.common.presentation.output, Questions::default());
        let result = self.attempt(&mut open);
        if open.is_empty() {
            output.finish(result.map_err(name_flag))
        } else {
            open.ask(output)
        }
    }

    /// Answers, or adds to `open` all that the inputs leave open.
    fn attempt(self, open: &mut Questions) -> Result<()> {
        let Self { question, common } = self;
        let target = question.change().and_then(|change| change.to.as_deref());
        let mut cluster =
            (common.cluster).open(&common.keys, target, Q::COVERS_ALL_TOPICS, open)?;
        cluster.keys.notes.extend(common.presentation.unused());
        if let Some(change) = question.change() {
            change.find_incomplete(&cluster.topology, open);
        }
        let mut locator = Locator::new(&cluster.topology, question.algorithms());
        if let Ok(locator) = &mut locator {
            (question.keys().iter()).for_each(|key| locator.count(key.as_encoded_bytes(), 1));
        }
        let mut failure = None;
        if open.is_empty() {
            match question.answer(&common, &mut cluster) {
                Ok(()) => return common.keys.check_complete(&cluster.keys),
                Err(error) if Questions::default().add_error(&error) => failure = Some(error),
                Err(error) => return Err(error),
            }
        }
        if let Ok(locator) = locator {
            cluster.keys.survey(locator, open);
        }
        // The survey sees only the first rows, but it has their readings.
        if let Some(error) = failure {
            open.add_error(&error);
        }
        Ok(())
    }
}

#[derive(Args)]
pub(crate) struct Plan {
    /// Load to report on, and to even out Redis slots by: keys, bytes or requests
    #[arg(long, value_name = "MEASURE", default_value = "keys")]
    by: Measure,
    /// Transfer rate of each node, such as 50MB/s or 1Gbit/s
    #[arg(long, value_name = "RATE", default_value = "100MB/s", value_parser = units::rate)]
    bandwidth: f64,
    /// Size of a key for which the file gives none, such as 2kB
    #[arg(long, value_name = "SIZE", value_parser = units::size)]
    default_bytes: Option<u64>,
    /// Number of hot keys to list
    #[arg(long, value_name = "COUNT", default_value_t = Options::default().hot_keys)]
    hot_keys: usize,
    #[command(flatten)]
    change: ChangeArgs,
    #[command(flatten)]
    artifacts: Artifacts,
}

impl Question for Plan {
    fn change(&self) -> Option<&ChangeArgs> {
        Some(&self.change)
    }

    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()> {
        let mut options = Options::default();
        (options.by, options.bandwidth) = (Some(self.by), self.bandwidth);
        (options.default_bytes, options.hot_keys) = (self.default_bytes, self.hot_keys);
        options.machines = self.change.machines;
        let change = self.change.resolve(cluster)?;
        let analysis = plan::plan(&cluster.topology, &change, &options)?;
        let files = self.artifacts.prepare(cluster)?;
        let mut plan = cluster.keys.analyze(analysis)?;
        plan.notes
            .extend(files.write(cluster, &change, &plan.slot_moves)?);
        common.presentation.print(&plan, cluster)
    }
}

#[derive(Args)]
pub(crate) struct Balance {
    /// Load to even out: keys, bytes or requests [default: requests]
    #[arg(long, value_name = "MEASURE")]
    by: Option<Measure>,
    /// Share of the keys that may move
    #[arg(long, value_name = "SHARE", default_value = "10%", value_parser = units::share)]
    budget: f64,
    /// Aim for loads in proportion to today's weights
    #[arg(long)]
    weights_are_capacity: bool,
    #[command(flatten)]
    artifacts: Artifacts,
}

impl Question for Balance {
    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()> {
        let mut options = Options::default();
        (options.by, options.budget) = (self.by, self.budget);
        options.weights_are_capacity = self.weights_are_capacity;
        let files = self.artifacts.prepare(cluster)?;
        let mut balance = cluster
            .keys
            .analyze(plan::balance(&cluster.topology, &options)?)?;
        balance
            .notes
            .extend(files.write(cluster, &balance.change(), &balance.slot_moves)?);
        if !balance.weights.is_empty() {
            let machines = if self.weights_are_capacity {
                "unchanged"
            } else {
                "equal"
            };
            balance.notes.push(format!(
                "To plan or compare with these weights on the same machines, pass --machines {machines}."
            ));
        }
        common.presentation.print(&balance, cluster)
    }
}

#[derive(Args)]
pub(crate) struct Failures {
    /// Copies that a read needs [default: a majority, or 1 for Redis, Graphite and Kafka]
    #[arg(short, long, value_name = "COUNT")]
    read_quorum: Option<usize>,
    /// Copies that a write needs
    ///
    /// [default: a majority, 1 for Redis and Graphite, or Kafka's min.insync.replicas]
    #[arg(short, long, value_name = "COUNT")]
    write_quorum: Option<usize>,
    /// Count only one datacenter's copies, like LOCAL_QUORUM
    #[arg(long)]
    local_quorum: bool,
    /// The clients' datacenter; implies --local-quorum [default: the one that suffers most]
    #[arg(long, value_name = "NAME")]
    datacenter: Option<String>,
    /// Number of worst pairs to list; all are evaluated
    #[arg(long, value_name = "COUNT", default_value_t = Options::default().pairs)]
    pairs: usize,
}

impl Question for Failures {
    const COVERS_ALL_TOPICS: bool = true;

    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()> {
        let mut options = Options::default();
        (options.read_quorum, options.write_quorum) = (self.read_quorum, self.write_quorum);
        options.pairs = self.pairs;
        (options.local_quorum, options.datacenter) = (self.local_quorum, self.datacenter);
        let failures = cluster
            .keys
            .analyze(plan::failures(&cluster.topology, &options)?)?;
        common.presentation.print(&failures, cluster)
    }
}

#[derive(Args)]
pub(crate) struct Compare {
    /// Load to report on: keys, bytes or requests
    #[arg(long, value_name = "MEASURE", default_value = "keys")]
    by: Measure,
    /// Algorithms or clients to compare [default: all that fit]
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    algorithms: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

impl Question for Compare {
    fn change(&self) -> Option<&ChangeArgs> {
        Some(&self.change)
    }

    fn answer(self, common: &Common, cluster: &mut Cluster) -> Result<()> {
        let mut options = Options::default();
        (options.by, options.algorithms) = (Some(self.by), self.algorithms);
        options.machines = self.change.machines;
        let change = self.change.resolve(cluster)?;
        let comparison =
            cluster
                .keys
                .analyze(plan::compare(&cluster.topology, &change, &options)?)?;
        common.presentation.print(&comparison, cluster)
    }
}
