//! Gets the topology from a file, a list of names or a live cluster.

use std::io::Read;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use ringlab_core::ring::RingError;
use ringlab_plan::internal::IMPORT_BYTES_MAX;
use ringlab_plan::placement::PlacementError;
use ringlab_plan::placement::registry::{self, Descriptor, Family};
use ringlab_plan::placement::topology::{
    HaproxyVersion, KeyType, ParseOptions, Source, Topology, TopologyError,
};

use super::keys::{KeyArgs, Keys, Live, open, yes_or_no};
use super::questions::Questions;
use super::sides::divide;
use crate::valkey::Certificates;

const LIVE: &str = "Live cluster";
const RATE: NonZeroU32 = NonZeroU32::new(10_000).expect("it is not zero");

#[derive(Args)]
#[command(next_help_heading = "Cluster")]
pub(super) struct ClusterArgs {
    /// A node list, or a system's configuration or status
    ///
    /// It may come from twemproxy, nginx, HAProxy, Envoy, Redis Cluster, Cassandra, Kafka or
    /// Graphite; - for stdin
    #[arg(long, value_name = "FILE", conflicts_with_all = ["nodes", "from"])]
    topology: Option<PathBuf>,
    /// A number of nodes, or their names
    #[arg(long, value_name = "COUNT|NAME,...", conflicts_with = "from")]
    nodes: Option<String>,
    /// Number of partitions of a Kafka topic
    #[arg(long, value_name = "COUNT", conflicts_with_all = ["topology", "nodes", "from", "algorithm"])]
    partitions: Option<NonZeroU16>,
    /// System that the topology belongs to [default: detected]
    #[arg(long, value_name = "NAME")]
    system: Option<Source>,
    /// Pool, upstream, backend or topic, if the file has several
    #[arg(long, visible_alias = "topic", value_name = "NAME")]
    pool: Option<String>,
    /// Whether the first line of a node list is a heading
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no(), hide_possible_values = true)]
    topology_header: Option<bool>,
    /// Copies of each key: 3, or east=3,west=2 for Cassandra datacenters
    #[arg(long, value_name = "COUNT", value_delimiter = ',')]
    replicas: Vec<String>,
    /// The Cassandra keyspace uses SimpleStrategy, which ignores racks and datacenters
    #[arg(long)]
    simple_strategy: bool,
    /// Algorithm or client for a node list; `ringlab algorithms` lists them [default: ring]
    #[arg(long, value_name = "NAME", help_heading = "Hashing")]
    algorithm: Option<Descriptor>,
    /// Virtual nodes per unit of weight, for a node list on the ring [default: 160]
    #[arg(long, value_name = "COUNT", help_heading = "Hashing")]
    virtual_nodes: Option<u32>,
    /// Kafka producer: java, librdkafka, sarama or kafkajs-legacy, or a name such as kafkajs or
    /// murmur2_random
    #[arg(long, value_name = "NAME", value_parser = partitioner, conflicts_with_all = ["nodes", "from", "algorithm"])]
    #[arg(help_heading = "Hashing")]
    partitioner: Option<Descriptor>,
    /// Type of the keys: for Kafka string, short, integer, long, float, double or hex; for
    /// Cassandra in CQL, such as text, uuid or text,int
    #[arg(long, value_name = "TYPE,...", help_heading = "Hashing")]
    key_type: Option<KeyType>,
    /// Version of HAProxy, such as 2.8.16, for hash-type consistent and the algorithms named haproxy
    #[arg(long, value_name = "VERSION", help_heading = "Hashing")]
    haproxy_version: Option<HaproxyVersion>,
    /// Read slots, keys and sizes from a live Valkey or Redis Cluster, without changing it
    #[arg(long, env = "RINGLAB_FROM", hide_env_values = true, value_name = "URL", help_heading = LIVE)]
    from: Option<String>,
    /// Keys to read per second with --from [default: 10000]
    #[arg(long, value_name = "COUNT", help_heading = LIVE)]
    rate: Option<NonZeroU32>,
    #[command(flatten, next_help_heading = LIVE)]
    certificates: Certificates,
}

pub(crate) struct Cluster {
    pub(super) topology: Topology,
    /// The topology to change to, if one was given.
    pub(super) target: Option<Topology>,
    pub(super) keys: Keys,
    /// The files that no output may replace.
    pub(super) inputs: Vec<PathBuf>,
}

impl ClusterArgs {
    pub(super) fn open(
        &self,
        keys: &KeyArgs,
        target: Option<&Path>,
        all_topics: bool,
        questions: &mut Questions,
    ) -> Result<Cluster> {
        let inputs = [self.topology.as_deref(), keys.keys.as_deref(), target];
        let inputs: Vec<_> = inputs.into_iter().flatten().map(Path::to_owned).collect();
        ensure!(
            inputs.iter().filter(|&path| path == Path::new("-")).count() < 2,
            "only one of --topology, --keys and --to can be stdin"
        );
        let rate = self.rate.unwrap_or(RATE);
        let connect = |url: &String| Live::connect(&self.certificates.options(url), rate);
        let live = self.from.as_ref().map(connect).transpose()?;
        let mut options = self.options()?;
        options.all_topics = all_topics && self.pool.is_none();
        let text = match (&self.topology, &self.nodes, self.partitions, &live) {
            (Some(path), ..) => Text::read(path)?,
            (_, Some(nodes), ..) => Text::node_list("--nodes", node_list(nodes)),
            (_, _, Some(count), _) => {
                options.algorithm = Some(self.partitioner.map_or_else(|| partitioner("java"), Ok)?);
                Text::node_list(
                    "--partitions",
                    (0..count.get())
                        .map(|number| format!("{number}\n"))
                        .collect(),
                )
            }
            (.., Some(live)) => Text::new("--from", live.survey.cluster_nodes().to_owned()),
            _ => bail!(
                "no cluster; give --topology FILE, --nodes COUNT, --partitions COUNT or --from URL"
            ),
        };
        let target = target.map(Text::read).transpose()?;
        let [before, after] = match &target {
            Some(target) => divide(&options, &text, target),
            None => [options.clone(), options],
        };
        self.check_system(&text, target.as_ref(), &after)?;
        let flag = self.partitioner.map_or("algorithm", |_| "partitioner");
        let mut topology = text.parse(before, flag, questions)?;
        if self.partitions.is_some() && self.partitioner.is_none() {
            topology.assume_partitioner()?;
        }
        let mut keys = Keys::new(keys, &topology, live);
        keys.notes.extend(self.unused());
        Ok(Cluster {
            keys,
            target: target
                .map(|target| target.parse(after, flag, questions))
                .transpose()?,
            topology,
            inputs,
        })
    }

    /// Returns a note on the flags that describe a live cluster, if there is none.
    fn unused(&self) -> Option<String> {
        let rate = [("--rate", self.rate.is_some())];
        let flags = rate.into_iter().chain(self.certificates.flags());
        let given = flags.filter(|&(_, is_given)| is_given);
        let given: Vec<_> = given.map(|(flag, _)| flag).collect();
        (self.from.is_none() && !given.is_empty())
            .then(|| format!("Ignored {}, because there is no --from.", given.join(", ")))
    }

    /// Refuses a `--system` that applies to no file, and that `--nodes` or `--partitions` contradicts.
    fn check_system(&self, text: &Text, target: Option<&Text>, after: &ParseOptions) -> Result<()> {
        let Some(system) = self.system.filter(|_| text.system.is_some()) else {
            return Ok(());
        };
        let is_implied = match self.partitions {
            Some(_) => system == Source::Kafka,
            None => {
                let algorithm = self.algorithm.map_or("ring", Descriptor::name);
                system == Source::Nodes || algorithm.starts_with(system.name())
            }
        };
        let is_targets = target.is_some_and(|target| {
            Topology::inspect(&target.bytes, after.system).is_ok_and(|file| file.system == system)
        });
        if is_implied || is_targets {
            return Ok(());
        }
        let remedy = match system {
            _ if self.partitions.is_some() => "leave out --system".to_owned(),
            Source::Kafka => {
                "for a Kafka topic, give --partitions COUNT instead of both".to_owned()
            }
            Source::Redis | Source::Cassandra => {
                "give that system's output with --topology".to_owned()
            }
            Source::Envoy => "use --algorithm envoy-ring-hash or envoy-maglev instead".to_owned(),
            Source::Graphite => "use --algorithm carbon_ch or fnv1a_ch instead".to_owned(),
            _ => format!("use --algorithm {system} instead"),
        };
        bail!(
            "--system {system} describes a file, and does not apply to {}; {remedy}",
            text.origin
        )
    }

    fn options(&self) -> Result<ParseOptions> {
        let mut options = ParseOptions::default();
        options.for_planner = true;
        options.key_type = self.key_type.clone();
        (options.haproxy_version, options.topology_header) =
            (self.haproxy_version, self.topology_header);
        options.simple_strategy = self.simple_strategy;
        (options.system, options.pool) = (self.system, self.pool.clone());
        (options.algorithm, options.virtual_nodes) =
            (self.algorithm.or(self.partitioner), self.virtual_nodes);
        for factor in &self.replicas {
            let count = |text: &str| {
                text.parse().with_context(|| {
                    format!("--replicas takes COUNT or DATACENTER=COUNT, not {factor:?}")
                })
            };
            match factor.rsplit_once(['=', ':']) {
                Some((datacenter, copies)) => options
                    .datacenters
                    .push((datacenter.to_owned(), count(copies)?)),
                None => options.replicas = Some(count(factor)?),
            }
        }
        let mut names: Vec<_> = options.datacenters.iter().map(|(name, _)| name).collect();
        names.sort();
        names.dedup();
        ensure!(
            names.len() + usize::from(options.replicas.is_some()) == self.replicas.len(),
            "--replicas takes one count, or one for each datacenter, as in east=3,west=2"
        );
        Ok(options)
    }
}

/// A topology's text, and the file or flag that it came from.
pub(super) struct Text {
    origin: String,
    pub(super) bytes: Vec<u8>,
    /// The system, if the flag implies it.
    pub(super) system: Option<Source>,
}

impl Text {
    fn new(origin: &str, text: String) -> Self {
        Self {
            origin: origin.to_owned(),
            bytes: text.into_bytes(),
            system: None,
        }
    }

    fn node_list(origin: &str, text: String) -> Self {
        Self {
            system: Some(Source::Nodes),
            ..Self::new(origin, text)
        }
    }

    fn read(path: &Path) -> Result<Self> {
        let mut bytes = Vec::new();
        let read = open(path).and_then(|file| {
            file.take(IMPORT_BYTES_MAX as u64 + 1)
                .read_to_end(&mut bytes)
        });
        read.with_context(|| format!("cannot read {}", path.display()))?;
        Ok(Self {
            origin: path.display().to_string(),
            bytes,
            system: None,
        })
    }

    /// `algorithm_flag` names the flag that chose the placement, for errors. If this adds to
    /// `questions`, the topology is provisional.
    fn parse(
        &self,
        mut options: ParseOptions,
        algorithm_flag: &'static str,
        questions: &mut Questions,
    ) -> Result<Topology> {
        options.system = self.system.or(options.system);
        if self.system.is_some() {
            options.topology_header = Some(false);
        }
        let mut result = Topology::parse(&self.bytes, &options);
        while let Err(TopologyError::Option { option, message }) = &result
            && let Ok(file) = Topology::inspect(&self.bytes, options.system)
            && questions.assume(&self.origin, (option, message), &file, &mut options)
        {
            result = Topology::parse(&self.bytes, &options);
        }
        match result {
            Err(TopologyError::Placement(PlacementError::Name(
                error @ RingError::VirtualNodes { .. },
            ))) if options.virtual_nodes.is_some() => bail!("--virtual-nodes: {error}"),
            Err(TopologyError::Option {
                option: "algorithm",
                message,
            }) => {
                let option = algorithm_flag;
                Err(TopologyError::Option { option, message }).context(self.origin.clone())
            }
            // Its message already includes its source.
            Err(TopologyError::Placement(error)) => bail!("{}: {error}", self.origin),
            result => result.with_context(|| self.origin.clone()),
        }
    }
}

fn partitioner(name: &str) -> Result<Descriptor> {
    let short = |entry: Descriptor| entry.name().trim_start_matches("kafka-");
    let all = registry::all().filter(|entry| entry.family() == Family::Kafka);
    let found = name
        .parse()
        .ok()
        .filter(|entry| all.clone().any(|known| known == *entry));
    found.ok_or_else(|| {
        anyhow!(
            "expected one of {}",
            all.map(short).collect::<Vec<_>>().join(", ")
        )
    })
}

fn node_list(nodes: &str) -> String {
    match nodes.parse::<u64>() {
        // One more than the limit is enough to be refused.
        Ok(count) => (1..=count.min(1 << 16))
            .map(|number| format!("node-{number}\n"))
            .collect(),
        Err(_) => nodes.replace(',', "\n"),
    }
}
