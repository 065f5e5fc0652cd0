//! Everything besides its nodes that a router is built from.

use ringlab_core::ring::Spread;

use super::router::{self, Built, Graphite, Kafka, Proxy, RingRouter, SlotRouter, TokenRouter};
use super::{KeyType, Node, invalid};
use crate::placement::registry::Descriptor;
use crate::placement::{CassandraStrategy, REDIS_SLOTS};

/// A system and its settings. Saved topologies store these types by their variant and field names,
/// so a rename breaks them.
#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[cfg_attr(feature = "serde", serde(rename_all_fields = "camelCase"))]
pub(crate) enum Settings {
    Ring {
        virtual_nodes: u32,
        spread: Spread,
    },
    BoundedLoads {
        factor: u32,
    },
    /// A placement of the registry that has no parameters, by name.
    Registered(String),
    Proxy(Proxy),
    Graphite(Graphite),
    Kafka(Kafka),
    /// The first and last slot of each range, with the name of its master.
    Redis(Vec<(u16, u16, String)>),
    Cassandra {
        strategy: CassandraStrategy,
        key_type: Option<KeyType>,
    },
}

impl Settings {
    pub(super) fn build(self, nodes: &[Node]) -> Built {
        match self {
            Self::Ring {
                virtual_nodes,
                spread,
            } => RingRouter::build(virtual_nodes, spread, nodes),
            Self::BoundedLoads { factor } => {
                router::for_descriptor(Descriptor::bounded_loads(factor), nodes)
            }
            Self::Registered(name) => router::for_descriptor(name.parse::<Descriptor>()?, nodes),
            Self::Proxy(proxy) => proxy.build(nodes),
            Self::Graphite(graphite) => graphite.build(nodes),
            Self::Kafka(kafka) => kafka.build(nodes),
            Self::Redis(ranges) => {
                let mut owners = vec![None; REDIS_SLOTS.into()];
                for (first, last, master) in &ranges {
                    let slots = owners.get_mut(usize::from(*first)..=usize::from(*last));
                    slots
                        .ok_or_else(|| invalid(format!("{first}-{last} is not a range of slots")))?
                        .fill(Some(master.as_str()));
                }
                SlotRouter::build(nodes, &owners)
            }
            Self::Cassandra { strategy, key_type } => TokenRouter::build(nodes, strategy, key_type),
        }
    }
}
