//! Serializes a topology as its nodes and settings, without anything else from the text that it was
//! read from. Deserializing builds it afresh, with the same checks as any other.

use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

use super::settings::Settings;
use super::{Hashed, KafkaCluster, KeyType, Node, Topology};
use crate::placement::system::hashkit::KeyHash;
use crate::placement::system::kafka::Partitioner;
use crate::placement::{PlacementError, TableSize};

const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Saved {
    /// The version of this format.
    ringlab_topology: u32,
    pool: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    lacks_topic: bool,
    settings: Settings,
    replicas: usize,
    nodes: Vec<Node>,
    #[serde(default, skip_serializing_if = "KafkaCluster::is_empty")]
    kafka: KafkaCluster,
    hashed: Option<Hashed>,
    warnings: Vec<String>,
}

/// Needs a self-describing format, such as JSON. Fails for an edited topology whose algorithm
/// depends on the order of past changes.
impl Serialize for Topology {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let history = "this placement depends on its past edits: save it before them";
        let saved = Saved {
            ringlab_topology: FORMAT,
            pool: self.pool.clone(),
            lacks_topic: self.lacks_topic,
            settings: (self.router.settings()).ok_or_else(|| ser::Error::custom(history))?,
            replicas: self.replicas,
            nodes: self.nodes.clone(),
            kafka: KafkaCluster::clone(&self.kafka),
            hashed: self.hashed.clone(),
            warnings: self.warnings.clone(),
        };
        saved.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Topology {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let saved = Saved::deserialize(deserializer)?;
        if saved.ringlab_topology != FORMAT {
            return Err(de::Error::custom(format!(
                "the topology was saved in format {}, and this version reads {FORMAT}: upgrade Ringlab",
                saved.ringlab_topology
            )));
        }
        saved.restore().map_err(de::Error::custom)
    }
}

impl Saved {
    fn restore(self) -> Result<Topology, PlacementError> {
        let mut topology = Topology {
            pool: self.pool,
            lacks_topic: self.lacks_topic,
            kafka: Arc::new(self.kafka),
            hashed: self.hashed,
            warnings: self.warnings,
            ..Topology::build(self.nodes, |nodes| self.settings.build(nodes))?
        };
        if self.replicas != 1 {
            topology.set_replicas(self.replicas)?;
        }
        Ok(topology)
    }
}

/// Serializes a type as a simpler one, from which it is checked and rebuilt.
macro_rules! serialize_as {
    ($type:ty, $simple:ty, $simplify:expr, $rebuild:expr) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                $simplify(self).serialize(serializer)
            }
        }

        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                $rebuild(<$simple>::deserialize(deserializer)?).map_err(de::Error::custom)
            }
        }
    };
}

serialize_as!(KeyType, String, KeyType::to_string, |name: String| name
    .parse());
serialize_as!(
    TableSize,
    u32,
    |size: &TableSize| size.entries(),
    TableSize::new
);
serialize_as!(
    KeyHash,
    String,
    |hash: &KeyHash| hash.name,
    |name: String| { KeyHash::named(&name).ok_or(format!("twemproxy has no hash {name:?}")) }
);
serialize_as!(
    Partitioner,
    String,
    |partitioner: &Partitioner| partitioner.name,
    |name: String| {
        Partitioner::named(&name).ok_or(format!("Kafka has no partitioner {name:?}"))
    }
);
