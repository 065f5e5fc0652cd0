//! Gets the topology from a file, a list of names or a live cluster.

use std::io::Read;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use ringlab::placement::import::IMPORT_BYTES_MAX;
use ringlab::placement::registry::Descriptor;
use ringlab::placement::topology::{ParseOptions, Source, Topology};

use super::keys::{KeyArgs, Keys, Live, open};
use crate::valkey::Certificates;

#[derive(Args)]
#[command(next_help_heading = "Cluster")]
pub(super) struct ClusterArgs {
    /// A node list, or the configuration or status of twemproxy, nginx, HAProxy, Envoy, Redis
    /// Cluster or Cassandra; - for stdin
    #[arg(long, value_name = "FILE", conflicts_with_all = ["nodes", "from"])]
    topology: Option<PathBuf>,
    /// A number of nodes, or their names
    #[arg(long, value_name = "COUNT|NAME,...", conflicts_with = "from")]
    nodes: Option<String>,
    /// Read slots, keys and sizes from a live Valkey or Redis Cluster, without changing it
    #[arg(long, env = "RINGLAB_FROM", hide_env_values = true, value_name = "URL")]
    from: Option<String>,
    /// Keys to read per second with --from
    #[arg(long, value_name = "COUNT", default_value = "10000")]
    rate: NonZeroU32,
    /// System that the topology belongs to [default: detected]
    #[arg(long, value_name = "NAME")]
    system: Option<Source>,
    /// Pool, upstream or backend, if the file has several
    #[arg(long, value_name = "NAME")]
    pool: Option<String>,
    /// Copies of each key: 3, or east=3,west=2 for Cassandra datacenters
    #[arg(long, value_name = "COUNT", value_delimiter = ',')]
    replicas: Vec<String>,
    /// Algorithm for a node list; `ringlab algorithms` lists them [default: ring]
    #[arg(long, value_name = "NAME")]
    algorithm: Option<Descriptor>,
    /// Virtual nodes per unit of weight, for a node list on the ring [default: 160]
    #[arg(long, value_name = "COUNT")]
    virtual_nodes: Option<u32>,
    #[command(flatten)]
    certificates: Certificates,
}

pub(crate) struct Cluster {
    pub(super) topology: Topology,
    pub(super) keys: Keys,
    /// The files that no output may replace.
    pub(super) inputs: Vec<PathBuf>,
}

impl ClusterArgs {
    pub(super) fn open(&self, keys: &KeyArgs) -> Result<Cluster> {
        let inputs: Vec<_> = self.topology.iter().chain(&keys.keys).cloned().collect();
        ensure!(
            inputs != ["-", "-"].map(Path::new),
            "only one of --topology and --keys can be stdin"
        );
        let connect = |url: &String| Live::connect(&self.certificates.options(url), self.rate);
        let live = self.from.as_ref().map(connect).transpose()?;
        let topology = match (&self.topology, &self.nodes, &live) {
            (Some(path), ..) => self.read(path)?,
            (_, Some(nodes), _) => self.parse(node_list(nodes).as_bytes()).context("--nodes")?,
            (.., Some(live)) => self.parse(live.survey.cluster_nodes().as_bytes())?,
            _ => bail!("no cluster; give --topology FILE, --nodes COUNT or --from URL"),
        };
        Ok(Cluster {
            topology,
            keys: Keys::new(keys, live),
            inputs,
        })
    }

    pub(super) fn read(&self, path: &Path) -> Result<Topology> {
        let mut bytes = Vec::new();
        let read = open(path).and_then(|file| {
            file.take(IMPORT_BYTES_MAX as u64 + 1)
                .read_to_end(&mut bytes)
        });
        read.with_context(|| format!("cannot read {}", path.display()))?;
        self.parse(&bytes)
            .with_context(|| path.display().to_string())
    }

    fn parse(&self, bytes: &[u8]) -> Result<Topology> {
        let mut options = ParseOptions::default();
        (options.system, options.pool) = (self.system, self.pool.clone());
        (options.placement, options.virtual_nodes) = (self.algorithm, self.virtual_nodes);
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
        Ok(Topology::parse(bytes, &options)?)
    }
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
