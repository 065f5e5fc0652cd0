//! A Kafka topic. Its nodes are its partitions, each named by its number.

use std::borrow::Cow;
use std::sync::Arc;

use super::super::{
    Edit, Failover, Hashed, KeyKind, KeyType, Node, Profile, RangeLayout, Unhashed, invalid,
};
use super::{Built, Router, Settings, fill, require_active};
use crate::placement::PlacementError;
use crate::placement::nodes::require_unit_weights;
use crate::placement::registry::{Descriptor, Family};
use crate::placement::system::kafka::Partitioner;

/// How a topic's keys become partitions.
#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Kafka {
    pub(crate) partitioner: Partitioner,
    /// `None` means text, for want of a type.
    pub(crate) key_type: Option<KeyType>,
    /// Whether the partitioner is Java's only because none was given.
    #[cfg_attr(feature = "serde", serde(default))]
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "std::ops::Not::not"))]
    pub(crate) is_assumed: bool,
}

impl Kafka {
    /// Fails unless Kafka has this partitioner, and a serializer for this type.
    pub(crate) fn new(
        partitioner: Descriptor,
        key_type: Option<&KeyType>,
    ) -> Result<Self, PlacementError> {
        let kafka = Self {
            partitioner: Partitioner::named(partitioner.name())
                .ok_or_else(|| invalid(format!("{partitioner} is not a Kafka partitioner")))?,
            key_type: None,
            is_assumed: false,
        };
        kafka.with_key_type(key_type)
    }

    /// Fails unless Kafka has a serializer for this type.
    pub(crate) fn with_key_type(self, key_type: Option<&KeyType>) -> Result<Self, PlacementError> {
        let serialized = |key_type: &KeyType| match key_type.to_string().as_str() {
            // Kafka's serializer writes a UUID as text, unlike Cassandra.
            "text" | "varchar" | "ascii" | "uuid" | "timeuuid" => "text".parse(),
            "smallint" | "int" | "bigint" | "float" | "double" | "boolean" | "blob" => {
                Ok(key_type.clone())
            }
            other => Err(invalid(format!(
                "Kafka has no serializer for {other}: expected string, uuid, short, integer, \
                 long, float, double, boolean or hex"
            ))),
        };
        let key_type = key_type.map(serialized).transpose()?;
        Ok(Self { key_type, ..self })
    }

    pub(crate) fn build(self, nodes: &[Node]) -> Built {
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
        let weighted: Result<Vec<_>, _> = nodes.iter().map(Node::weighted).collect();
        require_unit_weights("Kafka", &weighted?)?;
        Ok(Arc::new(Topic {
            settings: self,
            partitions: nodes.len(),
        }))
    }

    /// Returns the partition of `key` in a topic that has this many.
    pub(crate) fn partition(&self, key: &[u8], partitions: usize) -> Option<usize> {
        self.partitioner
            .partition(&self.serialize(key).ok()?, partitions)
    }

    pub(crate) fn is_internal(&self) -> bool {
        self.partitioner == Partitioner::COORDINATOR
    }

    /// Names the serializer of the keys.
    pub(crate) fn serializer(&self) -> String {
        let name = self.key_type.as_ref().map(KeyType::to_string);
        let name = match name.as_deref() {
            None | Some("text") => "a string",
            Some("smallint") => "a short",
            Some("int") => "an integer",
            Some("bigint") => "a long",
            Some("blob") => "a byte array",
            Some(other) => return format!("a {other} serializer"),
        };
        format!("{name} serializer")
    }

    fn serialize<'a>(&self, key: &'a [u8]) -> Result<Cow<'a, [u8]>, Unhashed> {
        match &self.key_type {
            _ if key.is_empty() && !self.partitioner.hashes_empty_key => Err(Unhashed::Absent),
            Some(key_type) if !key.is_empty() => key_type.encode(key).ok_or(Unhashed::Mismatched),
            _ => Ok(key.into()),
        }
    }
}

struct Topic {
    settings: Kafka,
    partitions: usize,
}

impl Router for Topic {
    fn name(&self) -> &'static str {
        self.settings.partitioner.name
    }

    fn description(&self) -> String {
        if self.settings.is_internal() {
            return "Kafka (internal topic)".to_owned();
        } else if self.settings.is_assumed {
            return "Kafka (unknown partitioner)".to_owned();
        }
        format!(
            "Kafka ({} partitioner)",
            self.settings.partitioner.short_name()
        )
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.name().parse().ok()
    }

    fn family(&self) -> Option<Family> {
        Some(Family::Kafka)
    }

    fn profile(&self) -> Profile {
        Profile::KAFKA
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Kafka(self.settings.clone()))
    }

    fn failover(&self) -> Failover {
        Failover::Unavailable
    }

    /// Brokers replicate a partition, but a record is in only one.
    fn replicas(&self) -> Option<usize> {
        Some(1)
    }

    fn hashed(&self) -> Hashed {
        let description = if self.settings.is_internal() {
            "the id of the group or transaction".to_owned()
        } else {
            format!(
                "the record's key, as {} writes it",
                self.settings.serializer()
            )
        };
        Hashed::of_kind(KeyKind::Record, description)
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.settings.serialize(key).err()
    }

    fn key_type(&self) -> Option<&KeyType> {
        self.settings.key_type.as_ref()
    }

    fn assumes_text(&self) -> bool {
        self.settings.key_type.is_none() && !self.settings.is_internal()
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.settings.partition(key, self.partitions)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.owner(key).map_or(0, |owner| {
            fill(nodes, (owner..self.partitions).chain(0..owner))
        })
    }

    fn layout(&self) -> Option<RangeLayout> {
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
        self.settings.clone().build(nodes)
    }
}
