//! What the analysis of Kafka's brokers needs to know about their partitions.

use std::collections::BTreeSet;

use ringlab_core::keyspace::Load;

use super::groups::Groups;
use crate::placement::{PlacementError, Topology};
use crate::plan::format::plural;
use crate::plan::{KeySummary, Options, PlanError, health};

/// Among several topics, each partition counts like one key.
pub(super) const ONE_PARTITION: Load = Load {
    keys: 1,
    requests: 1,
    bytes: 0,
};

pub(super) struct Topics {
    /// The sentences about what is already wrong.
    pub(super) damage: Vec<String>,
    /// Empty if there is only one topic, whose keys are then counted instead of partitions.
    pub(super) names: Vec<String>,
    partitions: Vec<Replicated>,
    warnings: Vec<String>,
    min_in_sync: usize,
}

struct Replicated {
    topic: String,
    /// Indices into the topology of brokers, the leader first.
    in_sync: Vec<usize>,
    /// The replicas that avoid each kind of [loss](super::groups::Losses).
    needed: [usize; 3],
}

impl Topics {
    /// Fails unless the brokers of every partition are known. `brokers` has them as its nodes.
    pub(super) fn new(
        topic: &Topology,
        brokers: &Topology,
        options: &Options,
    ) -> Result<Self, PlanError> {
        if let Some(partition) = topic.nodes().iter().find(|node| node.brokers.is_none()) {
            return Err(PlacementError::Topology(format!(
                "the brokers of partition {} are unknown: use the output of \
                 `kafka-topics --describe` or `kcat -L` as the topology, and add no partitions",
                partition.name
            ))
            .into());
        }
        let partitions = topic.partitions().map(|partition| Replicated {
            topic: partition.topic.to_owned(),
            in_sync: partition
                .brokers
                .in_sync
                .iter()
                .flat_map(|id| brokers.find(id))
                .collect(),
            needed: [
                1,
                options
                    .write_quorum
                    .unwrap_or(partition.brokers.min_in_sync),
                options.read_quorum.unwrap_or(1),
            ],
        });
        let minimums = topic
            .partitions()
            .map(|partition| partition.brokers.min_in_sync);
        Ok(Self {
            damage: health::partitions(topic),
            names: topic.topics(),
            partitions: partitions.collect(),
            warnings: topic.broker_warnings().to_vec(),
            min_in_sync: minimums.min().unwrap_or(1),
        })
    }

    pub(super) const fn are_several(&self) -> bool {
        !self.names.is_empty()
    }

    /// Fills in the default write quorum, which is `min.insync.replicas`.
    pub(super) fn quorums(&self, options: &Options) -> Options {
        Options {
            write_quorum: options.write_quorum.or(Some(self.min_in_sync)),
            ..options.clone()
        }
    }

    /// Adds each partition with its load.
    pub(super) fn add_partitions(&self, groups: &mut Groups, loads: impl Iterator<Item = Load>) {
        for (partition, load) in self.partitions.iter().zip(loads) {
            groups.add_owned(&partition.in_sync, partition.needed, load);
        }
    }

    /// Describes the partitions as the input, in place of the `keys` that were given.
    pub(super) fn input(&self, keys: &KeySummary) -> KeySummary {
        KeySummary {
            rows: self.partitions.len() as u64,
            total: self.partitions.iter().map(|_| ONE_PARTITION).sum(),
            hashed: keys.hashed.clone(),
            terms: keys.terms.clone(),
            ..KeySummary::default()
        }
    }

    pub(super) fn notes(&self) -> Vec<String> {
        let note = format!(
            "These are shares of the {} of {}. To count keys instead, choose one topic.",
            plural(self.partitions.len() as u64, "partition"),
            plural(self.names.len() as u64, "topic")
        );
        [vec![note], self.warnings.clone()].concat()
    }

    /// Lists the topics that have a partition without a quorum while the `down` brokers are.
    pub(super) fn affected(&self, down: &[usize]) -> Vec<String> {
        let suffers = |partition: &&Replicated| {
            let live = partition
                .in_sync
                .iter()
                .filter(|broker| !down.contains(broker))
                .count();
            partition.needed.iter().any(|&needed| live < needed)
        };
        let topics = self.partitions.iter().filter(suffers);
        let topics: BTreeSet<_> = topics.map(|partition| &partition.topic).collect();
        topics.into_iter().cloned().collect()
    }
}
