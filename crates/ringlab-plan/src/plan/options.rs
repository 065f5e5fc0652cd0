//! The options and errors that all analyses share.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use ringlab_core::keyspace::{KeyError, Load};

use super::Machines;
use crate::placement::{PlacementError, Topology};

/// A way to measure load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum Measure {
    /// Distinct keys.
    Keys,
    /// Stored bytes.
    Bytes,
    /// Requests.
    Requests,
}

/// Options for every analysis. Each ignores those that do not concern it.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[cfg_attr(feature = "serde", serde(default))]
#[non_exhaustive]
pub struct Options {
    /// The load to even out and report on. Defaults to keys, or for `balance` to requests.
    pub by: Option<Measure>,
    /// Bytes per second that each node can send, and at the same time receive.
    pub bandwidth: f64,
    /// The size of a key for which the input gives none.
    pub default_bytes: Option<u64>,
    /// The number of hot keys to list.
    pub hot_keys: usize,
    /// The share of keys that `balance` may move, from 0 to 1.
    pub budget: f64,
    /// Whether `balance` aims for loads in proportion to today's weights, instead of equal loads.
    pub weights_are_capacity: bool,
    /// The sizes that fair shares follow in `plan` and `compare`.
    pub machines: Machines,
    /// The copies that a read needs. Defaults to a majority, or for Redis, Graphite and Kafka to 1.
    pub read_quorum: Option<usize>,
    /// The copies that a write needs, with the same default, except Kafka's `min.insync.replicas`.
    pub write_quorum: Option<usize>,
    /// Whether quorums count only the copies in the client's datacenter, as `LOCAL_QUORUM` does.
    pub local_quorum: bool,
    /// The clients' datacenter, with `local_quorum`. Without it, each outage counts for the worst.
    pub datacenter: Option<String>,
    /// The number of worst pairs that `failures` lists. It evaluates all.
    pub pairs: usize,
    /// The names of the algorithms for `compare`. Defaults to the general-purpose ones, and the other
    /// clients and settings of the same system. `all` stands for those clients and settings.
    pub algorithms: Vec<String>,
    /// The number of distinct keys whose repeats are recognized, at about 11 bytes each.
    pub tracked_keys: usize,
    /// The number of keys kept for analyses that place them many times. Larger inputs are sampled.
    pub sample_keys: usize,
    /// The ring points or buckets that `balance` may build, over all the weights that it tries.
    pub search_points: usize,
    /// The number of keys whose owners `compare` lists for each algorithm, in [`KeyTrace`](super::KeyTrace).
    #[cfg_attr(feature = "serde", serde(skip))]
    pub traced_keys: usize,
    /// Set by [`use_charts`].
    #[cfg_attr(feature = "serde", serde(skip))]
    pub(super) is_charted: bool,
    /// Set by [`set_machine_sizes`](super::capacity::set_machine_sizes).
    #[cfg_attr(feature = "serde", serde(skip))]
    pub(super) machine_sizes: BTreeMap<String, f64>,
}

/// Makes the summary of `compare` leave the current placement's movement to the dashboard's charts.
pub const fn use_charts(options: &mut Options) {
    options.is_charted = true;
}

/// The reason that an analysis cannot run.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// The system cannot make the change.
    #[error(transparent)]
    Placement(#[from] PlacementError),
    /// The keys exceed a limit.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// An option does not suit the topology or the keys.
    #[error("{message}")]
    Option {
        /// The name of the field in [`Options`].
        option: &'static str,
        /// The problem.
        message: String,
    },
    /// No node serves keys, before or after the change.
    #[error("no node would serve keys; keep or add one that is up and has a weight above 0")]
    NoNodes,
    /// The analysis needs keys.
    #[error("the input has no keys, and this analysis needs some")]
    NoKeys,
    /// No key is of the kind that the system hashes. The message says what it needs.
    #[error("{0}")]
    NotHashed(String),
}

impl Measure {
    /// Returns this part of `load`.
    #[must_use]
    pub const fn of(self, load: Load) -> u64 {
        match self {
            Self::Keys => load.keys,
            Self::Bytes => load.bytes,
            Self::Requests => load.requests,
        }
    }

    /// Returns the share of `whole` that `part` is, or 0 if there is no load.
    #[must_use]
    pub fn share(self, part: Load, whole: Load) -> f64 {
        self.of(part) as f64 / self.of(whole).max(1) as f64
    }
}

impl fmt::Display for Measure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Keys => "keys",
            Self::Bytes => "bytes",
            Self::Requests => "requests",
        })
    }
}

impl FromStr for Measure {
    type Err = PlanError;

    fn from_str(name: &str) -> Result<Self, PlanError> {
        [Self::Keys, Self::Bytes, Self::Requests]
            .into_iter()
            .find(|measure| measure.to_string() == name)
            .ok_or_else(|| {
                invalid(
                    "by",
                    format!("expected keys, bytes or requests, found {name:?}"),
                )
            })
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            by: None,
            bandwidth: 100e6,
            default_bytes: None,
            hot_keys: 10,
            budget: 0.1,
            weights_are_capacity: false,
            machines: Machines::default(),
            read_quorum: None,
            write_quorum: None,
            local_quorum: false,
            datacenter: None,
            pairs: 100,
            algorithms: Vec::new(),
            tracked_keys: 14_000_000,
            sample_keys: 500_000,
            search_points: 24_000_000,
            traced_keys: 0,
            is_charted: false,
            machine_sizes: BTreeMap::new(),
        }
    }
}

impl Options {
    pub(super) fn check(&self) -> Result<(), PlanError> {
        if !(1.0..f64::INFINITY).contains(&self.bandwidth) {
            Err(invalid(
                "bandwidth",
                "the bandwidth must be at least 1 byte a second",
            ))
        } else if !(0.0..=1.0).contains(&self.budget) {
            Err(invalid(
                "budget",
                "the budget is a share of the keys, from 0 to 1 (100%)",
            ))
        } else if self.sample_keys < 100 {
            Err(invalid("sample_keys", "a sample needs at least 100 keys"))
        } else {
            Ok(())
        }
    }

    pub(super) fn measure(&self) -> Measure {
        self.by.unwrap_or(Measure::Keys)
    }
}

/// Fails if the topology stands for several Kafka topics, of which none was chosen.
pub(super) fn require_topic(topology: &Topology) -> Result<(), PlanError> {
    topology
        .require_topic()
        .map_err(|error| invalid("pool", error.to_string()))
}

/// Returns the note on an option that was set, but does not affect the result.
pub(super) fn no_effect(option: &str, reason: &str) -> String {
    format!("The option {option} has no effect, because {reason}.")
}

pub(super) fn invalid(option: &'static str, message: impl Into<String>) -> PlanError {
    PlanError::Option {
        option,
        message: message.into(),
    }
}
