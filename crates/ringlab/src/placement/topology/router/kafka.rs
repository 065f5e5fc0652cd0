//! A Kafka topic. Its nodes are its partitions, each named by its number.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::super::{Edit, Failover, Hashed, Layout, LogField, Node, invalid};
use super::{Built, Router, fill, require_active};
use crate::placement::Placement;
use crate::placement::registry::Descriptor;

struct Topic {
    partitioner: Descriptor,
    placement: Box<dyn Placement>,
}

pub(super) fn build(partitioner: Descriptor, nodes: &[Node]) -> Built {
    require_active("Kafka", nodes)?;
    if let Some((number, node)) = nodes
        .iter()
        .enumerate()
        .find(|(number, node)| node.name != number.to_string())
    {
        return Err(invalid(format!(
            "Kafka numbers its partitions from 0: expected {number}, found {:?}",
            node.name
        )));
    }
    let placement =
        partitioner.place(nodes.iter().map(Node::weighted).collect::<Result<_, _>>()?)?;
    Ok(Arc::new(Topic {
        partitioner,
        placement,
    }))
}

impl Router for Topic {
    fn name(&self) -> &'static str {
        self.partitioner.name()
    }

    fn description(&self) -> String {
        format!(
            "Kafka ({} partitioner)",
            self.name().trim_start_matches("kafka-")
        )
    }

    fn descriptor(&self) -> Option<Descriptor> {
        Some(self.partitioner)
    }

    fn failover(&self) -> Failover {
        self.partitioner.failover()
    }

    /// Brokers replicate a partition, but a record is in only one.
    fn replicas(&self) -> Option<usize> {
        Some(1)
    }

    fn hashed(&self) -> Hashed {
        Hashed::new(
            LogField::Uri,
            "the record's key, as a string serializer writes it",
        )
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.placement.primary(key)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.placement.first(key, nodes)
    }

    fn layout(&self) -> Option<Layout> {
        None
    }

    fn position(&self, _: &[u8]) -> Option<u64> {
        None
    }

    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built {
        if edits.iter().any(|edit| matches!(edit, Edit::Remove(_))) {
            return Err(invalid(
                "Kafka cannot remove a partition: that takes a new topic",
            ));
        }
        build(self.partitioner, nodes)
    }
}

/// A topic whose nodes are its brokers.
struct Replicas {
    topic: Arc<dyn Router>,
    /// The in-sync replicas of each partition, the leader first.
    in_sync: Vec<Vec<usize>>,
    factor: usize,
}

/// Returns the brokers of `partitions`, and a router that finds a key's in-sync replicas.
pub(crate) fn by_broker(
    topic: Arc<dyn Router>,
    partitions: &[Node],
) -> (Vec<Node>, Arc<dyn Router>) {
    let known = || partitions.iter().flat_map(|partition| &partition.brokers);
    // Shorter ids first is numeric order.
    let ids: BTreeSet<_> = known()
        .flat_map(|brokers| brokers.replicas.iter().chain(&brokers.in_sync))
        .map(|id| (id.len(), id))
        .collect();
    let ids = Vec::from_iter(ids);
    let in_sync = |partition: &Node| {
        let brokers = partition.brokers.iter().filter(|_| !partition.is_down);
        brokers
            .flat_map(|brokers| &brokers.in_sync)
            .filter_map(|id| ids.binary_search(&(id.len(), id)).ok())
            .collect()
    };
    let router = Replicas {
        topic,
        in_sync: partitions.iter().map(in_sync).collect(),
        factor: known()
            .map(|brokers| brokers.replicas.len().max(brokers.in_sync.len()))
            .fold(1, usize::max),
    };
    let nodes = ids.iter().map(|&(_, id)| Node::new(id)).collect();
    (nodes, Arc::new(router))
}

impl Router for Replicas {
    fn name(&self) -> &'static str {
        self.topic.name()
    }

    fn description(&self) -> String {
        self.topic.description()
    }

    fn failover(&self) -> Failover {
        Failover::Replicas
    }

    fn replicas(&self) -> Option<usize> {
        Some(self.factor)
    }

    fn hashed(&self) -> Hashed {
        self.topic.hashed()
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.in_sync[self.topic.owner(key)?].first().copied()
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.topic.owner(key).map_or(0, |partition| {
            fill(nodes, self.in_sync[partition].iter().copied())
        })
    }

    fn layout(&self) -> Option<Layout> {
        None
    }

    fn position(&self, _: &[u8]) -> Option<u64> {
        None
    }

    fn rebuilt(&self, _: &[Node], _: &[Edit]) -> Built {
        Err(invalid("Kafka assigns replicas to brokers explicitly"))
    }
}
