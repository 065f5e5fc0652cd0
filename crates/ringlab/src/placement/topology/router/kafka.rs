//! A Kafka topic. Its nodes are its partitions, each named by its number.

use std::sync::Arc;

use super::super::{Edit, Failover, Hashed, Layout, LogField, Node, invalid};
use super::{Built, Router, require_active};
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
