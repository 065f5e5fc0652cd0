//! The messages of the Plan and Compare views. Every request is complete in itself.

use std::collections::BTreeMap;

use ringlab_plan::placement::topology::Hashed;
use ringlab_plan::plan::{Balance, Comparison, Failures, Measure, Plan, Terms};
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use serde::{Deserialize, Serialize};

use super::Channel;
use super::placement::Placement;

pub struct PlanChannel;

impl Channel for PlanChannel {
    const NAME: &str = "plan";
    type Request = Request;
    /// The id of the request, and news of it.
    type Reply = (u32, Reply);
}

#[derive(Serialize, Deserialize)]
pub enum Request {
    /// Starts a task, and cancels the previous one.
    Run {
        id: u32,
        inputs: Box<Inputs>,
        task: Task,
    },
    Cancel,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Task {
    Answer(Question),
    /// Lists the keys to migrate.
    ListMoves(ListFormat),
    /// Converts the topology's nodes to a cluster to simulate.
    Simulate,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Question {
    #[default]
    Migration,
    Failures,
    Balance,
    Comparison,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum ListFormat {
    Csv,
    JsonLines,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Inputs {
    pub config: Config,
    pub changes: Vec<Staged>,
    pub assumptions: Assumptions,
}

impl Inputs {
    /// Returns the sizes of the machines that have a suggested weight.
    pub fn machine_sizes(&self) -> BTreeMap<String, f64> {
        let sizes = self.changes.iter().filter_map(|change| match change {
            Staged::Rebalance { name, size, .. } => Some((name.clone(), *size)),
            _ => None,
        });
        sizes.collect()
    }
}

/// A topology's text, and what the text may leave open.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    pub text: String,
    pub system: Option<String>,
    /// The placement for a list of nodes, if the user chose one.
    pub algorithm: Option<String>,
    pub pool: Option<String>,
    /// Cassandra's replication factor by datacenter.
    pub factors: BTreeMap<String, usize>,
    /// Whether Cassandra uses SimpleStrategy, whose one factor is under [`WHOLE_CLUSTER`].
    pub is_simple: bool,
    /// The key type, such as `int`, which determines the bytes that Cassandra or Kafka hashes.
    pub key_type: String,
    pub is_local_quorum: bool,
    pub haproxy_version: String,
    /// Whether the first line of a node list is a heading.
    pub has_header: Option<bool>,
    /// Whether unanswered questions have their usual answers: HAProxy 2.6, no heading, and keys of
    /// type text if they look like it. So it is for an example, and for a plan saved without this field.
    #[serde(default = "yes")]
    pub has_defaults: bool,
}

const fn yes() -> bool {
    true
}

pub const WHOLE_CLUSTER: &str = "the cluster";

impl Config {
    pub fn is_simulated(&self) -> bool {
        self.text.trim().is_empty()
    }

    pub fn factor(&self, datacenter: &str) -> usize {
        self.factors.get(datacenter).copied().unwrap_or(3)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Staged {
    /// A node in the system's own syntax, or the number of Kafka's new last partition.
    Add(String),
    Remove(String),
    Reweight(String, f64),
    /// Takes a Kafka broker down.
    Disable(String),
    /// A weight that balancing has suggested. The node's fair share goes on following its `size`.
    Rebalance {
        name: String,
        weight: f64,
        size: f64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Assumptions {
    pub by: Measure,
    pub megabytes_per_second: u64,
    /// The size of every key, if the key set has no sizes.
    pub key_bytes: u64,
    pub budget_percent: u64,
    pub weights_are_capacity: bool,
    /// Whether to answer in shares of the hash space, instead of placing the loaded keys.
    pub uses_hash_space: bool,
}

impl Default for Assumptions {
    fn default() -> Self {
        Self {
            by: Measure::Keys,
            megabytes_per_second: 100,
            key_bytes: 1_000,
            budget_percent: 10,
            weights_are_capacity: true,
            uses_hash_space: false,
        }
    }
}

#[derive(Serialize, Deserialize)]
pub enum Reply {
    Choices(Choices),
    Outline(Outline),
    Progress(f64),
    Answer(Question, Box<Answer>),
    Moves(ListFormat, Vec<u8>),
    Cluster(ClusterSpec),
    Failed(Problem),
}

/// What the user can choose from, even if the text does not parse.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Choices {
    /// Empty if the system was detected.
    pub systems: Vec<String>,
    /// The placements that the text can be used with. Empty if it defines its own.
    pub algorithms: Vec<String>,
    pub pools: Vec<String>,
    pub pool: Option<String>,
    /// The datacenters, if the system needs replication factors.
    pub datacenters: Option<Vec<String>>,
    /// Whether the pools are Kafka topics, which the failure impact can cover all at once.
    pub has_topics: bool,
    pub has_local_quorum: bool,
    /// Examples of a key type, if the system has those.
    pub key_types: Option<String>,
    pub has_haproxy_version: bool,
    /// Whether the first line of a node list could be a heading.
    pub may_have_header: bool,
}

/// A topology before the change.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Outline {
    pub description: String,
    pub nodes: Vec<NodeRow>,
    pub has_weights: bool,
    pub terms: Terms,
    pub can_remove: bool,
    /// The Kafka brokers, each with what it leads.
    pub brokers: Vec<NodeRow>,
    /// A plausible node to add.
    pub next_node: String,
    /// `None` until a topology has been read.
    pub hashed: Option<Hashed>,
    /// The column of an access log that supplies it, if any does.
    pub log_column: Option<String>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct NodeRow {
    pub name: String,
    pub weight: f64,
    /// Its role, state and zone.
    pub remark: String,
}

/// An error message, by the input that caused it.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum Problem {
    Topology(String),
    Change(String),
    Download(super::DownloadError),
    Other(String),
}

#[derive(Serialize, Deserialize)]
pub struct Answer {
    pub finding: Finding,
    /// The size given to every key, if the key set has none.
    pub assumed_bytes: Option<u64>,
}

/// Answers are large and immutable, so they compare by identity.
impl PartialEq for Answer {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

#[derive(Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "there is one per answer")]
pub enum Finding {
    Migration(Plan, Placement),
    Failures(Failures),
    Balance(Balance),
    /// With the name, the share that moves and the picture of each algorithm that could place the keys.
    Comparison(Comparison, Vec<(String, f64, Placement)>),
}

impl Finding {
    /// Returns the answer in words.
    pub fn summary(&self) -> &str {
        match self {
            Self::Migration(plan, _) => &plan.summary,
            Self::Failures(failures) => &failures.summary,
            Self::Balance(balance) => &balance.summary,
            Self::Comparison(comparison, _) => &comparison.summary,
        }
    }
}
