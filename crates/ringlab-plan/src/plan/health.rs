//! Says what is already wrong with a cluster, for the start of a headline.

use std::collections::BTreeSet;

use super::format::{capitalized, count, plural, verb};
use crate::placement::topology::{Partition, Topology, list};

/// Names the nodes that are down, as the start of a sentence.
pub(super) fn down_nodes(names: &[String], noun: &str) -> Option<String> {
    match names {
        [] => None,
        [only] if noun == "node" => Some(format!("{only} is already down")),
        [only] => Some(format!("{} {only} is already down", capitalized(noun))),
        all => Some(format!(
            "{} are already down",
            plural(all.len() as u64, noun)
        )),
    }
}

/// Describes the faults of a Kafka cluster's partitions, the worst first.
pub(super) fn partitions(topology: &Topology) -> Vec<String> {
    let having = |test: fn(&Partition<'_>) -> bool| -> Vec<_> {
        topology.partitions().filter(test).collect()
    };
    let mut sentences = Vec::new();
    let mut describe = |partitions: Vec<Partition<'_>>, [singular, plural]: [&str; 2], rest| {
        if !partitions.is_empty() {
            let subject = capitalized(&name(topology, &partitions));
            let verb = verb(partitions.len() as u64, singular, plural);
            sentences.push(format!("{subject} {verb} {rest}."));
        }
    };
    describe(
        having(|partition| partition.brokers.leader().is_none()),
        ["has no leader and is", "have no leader and are"],
        "offline",
    );
    describe(
        having(|partition| {
            partition.brokers.leader().is_some() && !partition.brokers.is_writable()
        }),
        ["has", "have"],
        TOO_FEW_REPLICAS,
    );
    sentences.extend(topology.partitions().find_map(excessive_minimum));
    let lagging =
        having(|Partition { brokers, .. }| (1..brokers.factor()).contains(&brokers.in_sync.len()));
    if let lagging @ 1.. = lagging.len() as u64 {
        sentences.push(format!(
            "{} of {} {} already under-replicated.",
            count(lagging),
            plural(topology.partitions().count() as u64, "partition"),
            verb(lagging, "is", "are")
        ));
    }
    let moving = having(|partition| partition.brokers.is_reassigning());
    if !moving.is_empty() {
        sentences.push(format!(
            "{} {} being reassigned, so new replicas count as copies once they are in sync, and \
             old ones until they are removed.",
            capitalized(&name(topology, &moving)),
            verb(moving.len() as u64, "is", "are")
        ));
    }
    sentences.extend(sole_leader(topology).map(|id| format!("Broker {id} leads every partition.")));
    sentences
}

pub(super) const TOO_FEW_REPLICAS: &str = "too few in-sync replicas for writes with acks=all";

fn excessive_minimum(Partition { topic, brokers, .. }: Partition<'_>) -> Option<String> {
    let (minimum, replicas) = (brokers.configured_min_in_sync, brokers.replicas.len());
    (minimum > replicas.max(1)).then(|| {
        format!(
            "Topic {topic} has {}, but its min.insync.replicas is {minimum}: brokers before Kafka \
             3.7 refuse every write with acks=all, and later ones need {replicas}, as assumed here.",
            plural(replicas as u64, "replica")
        )
    })
}

/// Returns the broker that leads every partition, unless it has to.
pub(super) fn sole_leader(topology: &Topology) -> Option<&str> {
    let leaders = topology
        .partitions()
        .map(|partition| partition.brokers.leader());
    let has_choice = leaders.clone().count() > 1 && topology.brokers().len() > 1;
    let mut leaders = BTreeSet::from_iter(leaders);
    leaders
        .pop_first()?
        .filter(|_| has_choice && leaders.is_empty())
}

/// Names some partitions, as in `partitions 1, 4`. Among several topics they go by `TOPIC-NUMBER`.
pub(super) fn name(topology: &Topology, partitions: &[Partition<'_>]) -> String {
    let has_one_topic = topology.topics().is_empty();
    let names = partitions.iter().map(|Partition { topic, number, .. }| {
        if has_one_topic {
            number.to_string()
        } else {
            format!("{topic}-{number}")
        }
    });
    let noun = verb(partitions.len() as u64, "partition", "partitions");
    format!("{noun} {}", list(names))
}
