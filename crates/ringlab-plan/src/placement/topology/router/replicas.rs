//! A Kafka topic whose nodes are its brokers, and whose copies are its in-sync replicas.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::super::{
    Edit, Failover, Hashed, KeyType, Node, Profile, RangeLayout, Topology, invalid,
};
use super::{Built, Router, Settings, fill};

struct Replicas {
    topic: Arc<dyn Router>,
    /// The in-sync replicas of each partition, the leader first.
    in_sync: Vec<Vec<usize>>,
    factor: usize,
}

/// Returns the brokers that have replicas, and a router that finds a key's in-sync ones.
pub(crate) fn by_broker(topic: &Topology) -> (Vec<Node>, Arc<dyn Router>) {
    let known = || topic.partitions().map(|partition| partition.brokers);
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
        topic: topic.router.clone(),
        in_sync: topic.nodes.iter().map(in_sync).collect(),
        factor: known()
            .flat_map(|brokers| [brokers.factor(), brokers.in_sync.len(), brokers.min_in_sync])
            .fold(1, usize::max),
    };
    let address = |id: &str| topic.kafka.addresses.get(&id.parse().ok()?).cloned();
    let nodes = ids.iter().map(|&(_, id)| Node {
        address: address(id),
        ..Node::new(id)
    });
    (nodes.collect(), Arc::new(router))
}

impl Router for Replicas {
    fn name(&self) -> &'static str {
        self.topic.name()
    }

    fn description(&self) -> String {
        self.topic.description()
    }

    fn profile(&self) -> Profile {
        self.topic.profile()
    }

    fn settings(&self) -> Option<Settings> {
        None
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

    fn key_type(&self) -> Option<&KeyType> {
        self.topic.key_type()
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.in_sync[self.topic.owner(key)?].first().copied()
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.topic.owner(key).map_or(0, |partition| {
            fill(nodes, self.in_sync[partition].iter().copied())
        })
    }

    fn layout(&self) -> Option<RangeLayout> {
        None
    }

    fn position(&self, _: &[u8]) -> Option<u64> {
        None
    }

    fn rebuilt(&self, _: &[Node], _: &[Edit]) -> Built {
        Err(invalid("Kafka assigns replicas to brokers explicitly"))
    }
}
