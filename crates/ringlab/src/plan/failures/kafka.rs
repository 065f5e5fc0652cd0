//! What the analysis of a Kafka topic's brokers needs to know about its partitions.

use crate::placement::{PlacementError, Topology};
use crate::plan::format::{count, plural};
use crate::plan::{Options, PlanError};

pub(super) struct Topic {
    partitions: u64,
    under_replicated: u64,
    min_in_sync: usize,
}

impl Topic {
    /// Fails unless the brokers of every partition are known.
    pub(super) fn new(topology: &Topology) -> Result<Self, PlanError> {
        let mut topic = Self {
            partitions: topology.nodes().len() as u64,
            under_replicated: 0,
            min_in_sync: usize::MAX,
        };
        for partition in topology.nodes() {
            let brokers = partition.brokers.as_ref().ok_or_else(|| {
                PlacementError::Topology(format!(
                    "the brokers of partition {} are unknown: use the output of \
                     `kafka-topics --describe` as the topology, and add no partitions",
                    partition.name
                ))
            })?;
            let lags = brokers.in_sync.len() < brokers.replicas.len();
            topic.under_replicated += u64::from(lags || partition.is_down);
            topic.min_in_sync = topic.min_in_sync.min(brokers.min_in_sync);
        }
        Ok(topic)
    }

    /// Fills in the default quorums: a read needs the leader, and a write `min.insync.replicas`.
    pub(super) fn quorums(&self, options: &Options) -> Options {
        Options {
            read_quorum: options.read_quorum.or(Some(1)),
            write_quorum: options.write_quorum.or(Some(self.min_in_sync)),
            ..options.clone()
        }
    }

    /// Says what is already wrong, if anything is.
    pub(super) fn damage(&self) -> Option<String> {
        let verb = match self.under_replicated {
            0 => return None,
            1 => "is",
            _ => "are",
        };
        Some(format!(
            "{} of {} {verb} already under-replicated",
            count(self.under_replicated),
            plural(self.partitions, "partition")
        ))
    }
}
