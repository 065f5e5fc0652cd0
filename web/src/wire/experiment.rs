//! The messages of the lessons' dials. Each setting of them is one run of a small cluster.

use serde::{Deserialize, Serialize};

use super::Channel;
use super::placement::Placement;

pub(crate) struct ExperimentChannel;

impl Channel for ExperimentChannel {
    const NAME: &str = "experiment";
    type Request = Experiment;
    type Reply = (Experiment, Outcome);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Experiment {
    /// Adds the last of this many nodes, under modulo and on a ring.
    Join(u32),
    /// Places keys on a ring with this many points per node.
    VirtualNodes(u32),
    Quorum(Quorum),
}

/// Writes keys, and reads each as soon as its write is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Quorum {
    pub n: u32,
    pub r: u32,
    pub w: u32,
    /// The percentage of the messages between nodes that are lost.
    pub loss_percent: u32,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// A sentence, and pictures with their titles.
    Placed(String, Vec<(String, Placement)>),
    Trials(Vec<Trial>),
}

/// What became of a write and the read after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Trial {
    Fresh,
    /// The read succeeded without the acknowledged value.
    Stale,
    /// The write or the read got no quorum.
    Failed,
}
