//! The cluster spec: a description of a run's initial state, compact enough to share as a link.

use std::collections::BTreeSet;
use std::sync::Arc;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::keyspace::KEY_BYTES_MAX;
use ringlab_core::ring::{NODE_POINTS_MAX, NodeId, NodeName, NodeSpec, Weight};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use ringlab_core::store::model::settings::SettingError;
use serde::{Deserialize, Serialize};

mod fragment;
mod settings;
#[cfg(test)]
mod tests;

pub use fragment::{FRAGMENT_BYTES_MAX, FragmentError};
pub use settings::Settings;

/// Maximum number of nodes in a spec.
pub const NODES_MAX: usize = 1_000;
/// Largest number of virtual nodes for a node of weight 1.
pub const VIRTUAL_NODES_MAX: u32 = 1_024;
/// The name of the virtual node setting in [`SpecError::OutOfBounds`].
pub const VIRTUAL_NODES: &str = "virtual nodes";
/// The name of one node's virtual node count in [`SpecError::OutOfBounds`].
pub const NODE_POINTS: &str = "virtual nodes of one node";
/// Maximum total number of virtual nodes.
pub(crate) const POINTS_MAX: u64 = 1 << 20;
/// Maximum number of keys in a dataset.
pub const KEYS_MAX: u32 = 5_000_000;
/// Maximum Zipf exponent, in thousandths.
pub const EXPONENT_MAX: u32 = 3_000;
/// Maximum number of written keys in a spec.
pub(crate) const WRITES_MAX: usize = 500_000;

/// The initial state of a simulated cluster.
///
/// A user-supplied dataset is referenced by label only; its keys are not included.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterSpec {
    /// The seed for all randomness in the run.
    pub seed: u64,
    /// The ring and store settings.
    pub settings: Settings,
    /// Where the keys come from.
    pub keys: KeySource,
    /// The nodes, in id order.
    pub nodes: Vec<NodeSpec>,
    /// The id of the next node to join: ids are never reused.
    pub next_id: u32,
    /// Client writes on top of the dataset, one per key.
    pub writes: Vec<Write>,
}

/// A key and its last written value, or `None` for a delete.
pub(crate) type Write = (Arc<[u8]>, Option<Arc<[u8]>>);

/// Where the keys come from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeySource {
    /// 50,000 npm packages with their monthly downloads.
    Sample,
    /// Generated from a seed.
    Generated(DatasetSpec),
    /// A user-supplied file. Only its label and key count are shared.
    Own {
        /// The file's name.
        label: String,
        /// Distinct keys.
        keys: u64,
    },
}

impl KeySource {
    /// Returns the source for the first 5,000 keys of the sample, which the dashboard starts with.
    /// Links name it like a user's file, but it is bundled.
    #[must_use]
    pub fn small_sample() -> Self {
        Self::Own {
            label: "npm-downloads-5k.csv".to_owned(),
            keys: 5_000,
        }
    }

    /// Returns the source of the dashboard's [twelve words](crate::lab::words). Links name it like a
    /// user's file, but it is built in.
    #[must_use]
    pub fn words() -> Self {
        Self::Own {
            label: "the sample words".to_owned(),
            keys: 12,
        }
    }

    /// Returns the source of a cluster that starts empty. Links name it like a user's file.
    #[must_use]
    pub fn none() -> Self {
        Self::Own {
            label: String::new(),
            keys: 0,
        }
    }
}

/// Parameters of a generated dataset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatasetSpec {
    /// The distribution of requests over keys.
    pub shape: Shape,
    /// How many keys, 1 to 5,000,000.
    pub keys: u32,
    /// The seed for random key names.
    pub seed: u64,
}

/// The key names and request distribution of a generated dataset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shape {
    /// Random names with equal request counts.
    Uniform,
    /// Random names; the k-th key has requests in proportion to 1 / k^s, s in thousandths.
    Zipf {
        /// The exponent s in thousandths; 1,000 gives the classic Zipf law.
        exponent: u32,
    },
    /// `key-0000001`, `key-0000002` and so on, with equal request counts.
    Sequential,
    /// Random names; one key has this percentage of all requests.
    HotKey {
        /// 1 to 99.
        percent: u32,
    },
}

/// The reason a cluster spec is invalid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum SpecError {
    /// A number is out of range.
    #[error("{name}: {asked} is out of range; expected {} to {}", .bounds.0, .bounds.1)]
    OutOfBounds {
        /// The name of the quantity.
        name: String,
        /// The requested value.
        asked: u64,
        /// The inclusive minimum and maximum.
        bounds: (u64, u64),
    },
    /// A store setting is invalid.
    #[error(transparent)]
    Setting(SettingError),
    /// Two nodes share a name.
    #[error("two nodes are named {0}")]
    NameTwice(NodeName),
    /// A node id is duplicated or is not below `next_id`.
    #[error("node id {} is duplicated or unallocated", .0.0)]
    Id(NodeId),
    /// Every node has weight 0.
    #[error("no node has a weight above 0, so keys cannot be stored")]
    NoStorage,
    /// A write has an invalid key or value, or repeats an earlier write's key.
    #[error("write {number} has an invalid key or value, or a duplicate key")]
    Write {
        /// The zero-based index of the write.
        number: u64,
    },
}

impl ClusterSpec {
    /// Returns the default spec: eight nodes of weight 1 in three zones, the sample dataset, N = 3
    /// and R = W = 2.
    #[must_use]
    pub fn fresh(seed: u64) -> Self {
        Self::with_nodes(seed, 8)
    }

    /// Returns [`fresh`](Self::fresh) with another number of nodes.
    pub(crate) fn with_nodes(seed: u64, nodes: u32) -> Self {
        let node = |id: u32| NodeSpec {
            id: NodeId(id),
            name: numbered_name(id),
            weight: Weight::ONE,
            zone: ["a", "b", "c"][(id as usize - 1) % 3]
                .parse()
                .unwrap_or_else(|_| unreachable!("a letter is a valid zone name")),
        };
        Self {
            seed,
            settings: Settings::default(),
            keys: KeySource::Sample,
            nodes: (1..=nodes).map(node).collect(),
            next_id: nodes.saturating_add(1),
            writes: Vec::new(),
        }
    }

    /// Validates the spec, in O(nodes log nodes).
    ///
    /// # Errors
    ///
    /// Returns the first problem found.
    pub fn check(&self) -> Result<(), SpecError> {
        self.settings.check()?;
        self.keys.check()?;
        check_range("nodes", self.nodes.len() as u64, 1, NODES_MAX as u64)?;
        check_range("writes", self.writes.len() as u64, 0, WRITES_MAX as u64)?;
        check_range("virtual nodes in all", self.points(), 1, POINTS_MAX)?;
        let heaviest = self
            .nodes
            .iter()
            .map(|node| node.weight.thousandths())
            .max();
        // Round to nearest, as the ring does.
        let points =
            u64::from(heaviest.unwrap_or_default()) * u64::from(self.settings.virtual_nodes) + 500;
        check_range(NODE_POINTS, points / 1_000, 0, NODE_POINTS_MAX.into())?;
        let (mut ids, mut names) = (SortedSet::new(), SortedSet::new());
        for node in &self.nodes {
            if node.id.0 >= self.next_id || !ids.insert(node.id) {
                return Err(SpecError::Id(node.id));
            }
            if !names.insert(&node.name) {
                return Err(SpecError::NameTwice(node.name.clone()));
            }
        }
        if self.nodes.iter().all(|node| node.weight == Weight::ZERO) {
            return Err(SpecError::NoStorage);
        }
        self.check_writes()
    }

    fn check_writes(&self) -> Result<(), SpecError> {
        let mut keys = BTreeSet::new();
        for (number, (key, value)) in (0..).zip(&self.writes) {
            let value_bytes = value.as_ref().map_or(0, |value| value.len());
            let is_valid =
                (1..=KEY_BYTES_MAX).contains(&key.len()) && value_bytes <= VALUE_BYTES_MAX;
            if !is_valid || !keys.insert(key) {
                return Err(SpecError::Write { number });
            }
        }
        Ok(())
    }

    /// Estimates the total number of virtual nodes.
    fn points(&self) -> u64 {
        let thousandths: u64 = self
            .nodes
            .iter()
            .map(|node| u64::from(node.weight.thousandths()))
            .sum();
        (thousandths * u64::from(self.settings.virtual_nodes))
            .div_ceil(1_000)
            .max(1)
    }
}

/// Returns the name `node-{number}`.
#[must_use]
pub(crate) fn numbered_name(number: u32) -> NodeName {
    format!("node-{number}")
        .parse()
        .unwrap_or_else(|_| unreachable!("`node-K` is a valid node name"))
}

impl KeySource {
    pub(crate) fn check(&self) -> Result<(), SpecError> {
        let Self::Generated(dataset) = self else {
            return Ok(());
        };
        check_range("keys", dataset.keys.into(), 1, KEYS_MAX.into())?;
        match dataset.shape {
            Shape::Zipf { exponent } => check_range(
                "exponent in thousandths",
                exponent.into(),
                1,
                EXPONENT_MAX.into(),
            ),
            Shape::HotKey { percent } => {
                check_range("percent of the hot key", percent.into(), 1, 99)
            }
            Shape::Uniform | Shape::Sequential => Ok(()),
        }
    }
}

fn check_range(name: &str, value: u64, min: u64, max: u64) -> Result<(), SpecError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(SpecError::OutOfBounds {
        name: name.to_owned(),
        asked: value,
        bounds: (min, max),
    })
}
