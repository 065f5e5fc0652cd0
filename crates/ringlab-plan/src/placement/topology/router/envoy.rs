//! An Envoy cluster with `RING_HASH` or `MAGLEV`.

use std::sync::Arc;

use super::super::{Edit, Failover, Node, RangeLayout, Role, Unhashed, WeightRange};
use super::table::{Shape, Table};
use super::{Built, KeyPart, Proxy, Router, Settings, select};
use crate::placement::registry::Descriptor;
use crate::placement::system::envoy::{EnvoyMaglevTable, RING_MAX, ring_hash};
use crate::placement::system::hashes::{murmur2_64, xxh64};
use crate::placement::{PlacementError, System, SystemTable, TableSize, WeightedNode};

#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Envoy {
    pub(crate) policy: EnvoyPolicy,
    pub(crate) key: KeyPart,
    /// Whether the Redis proxy routes to the cluster. It hashes keys with MurmurHash2.
    pub(crate) is_redis: bool,
    /// The percentage by which the share of healthy hosts is scaled before it counts as a shortage.
    pub(crate) overprovisioning: u32,
    /// Hosts that are down on purpose, and so do not count towards panic.
    pub(crate) draining: Vec<String>,
    /// The percentage of healthy hosts below which Envoy ignores health.
    pub(crate) panic_threshold: f64,
}

#[derive(Clone, Copy)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum EnvoyPolicy {
    Ring { minimum: u32, maximum: u32 },
    Maglev(TableSize),
}

impl EnvoyPolicy {
    pub(crate) const fn ring(minimum: u32) -> Self {
        Self::Ring {
            minimum,
            maximum: RING_MAX,
        }
    }

    pub(super) fn table(self, hosts: &[WeightedNode]) -> Result<SystemTable, PlacementError> {
        match self {
            Self::Ring { minimum, maximum } => {
                ring_hash(minimum, maximum, hosts).map(SystemTable::Points)
            }
            Self::Maglev(size) => EnvoyMaglevTable::build(size, hosts).map(SystemTable::Table),
        }
    }
}

impl Envoy {
    pub(crate) const fn new(policy: EnvoyPolicy) -> Self {
        Self {
            policy,
            key: KeyPart::Whole,
            is_redis: false,
            overprovisioning: 140,
            draining: Vec::new(),
            panic_threshold: 50.0,
        }
    }

    pub(super) fn system(&self) -> Option<System> {
        match self.policy {
            _ if self.is_redis => None,
            EnvoyPolicy::Ring { minimum, maximum } => {
                (maximum == RING_MAX).then_some(System::EnvoyRingHash { minimum })
            }
            EnvoyPolicy::Maglev(size) => Some(System::EnvoyMaglev { size }),
        }
    }

    pub(super) fn build(&self, nodes: &[Node]) -> Built {
        let all = select(nodes, |node| node.role == Role::Active && node.weight > 0.0);
        let healthy = select(nodes, Node::is_serving);
        let is_counted =
            |node: &&usize| !(nodes[**node].is_down && self.draining.contains(&nodes[**node].name));
        let share = healthy.len() as f64 / all.iter().filter(is_counted).count().max(1) as f64;
        let panics = 100.0 * share < self.panic_threshold.floor()
            && share * f64::from(self.overprovisioning) < 100.0
            && !nodes.iter().any(Node::is_standing_by);
        let table = Table::new(nodes, if panics { all } else { healthy }, |hosts| {
            Ok(match self.policy.table(&hosts)? {
                SystemTable::Points(ring) => Shape::Ring(ring),
                SystemTable::Table(table) => Shape::Buckets(table.into_owners()),
            })
        })?;
        Ok(Arc::new(Cluster {
            settings: self.clone(),
            table,
            panics,
        }))
    }
}

struct Cluster {
    settings: Envoy,
    table: Table,
    panics: bool,
}

impl Cluster {
    #[inline]
    fn hash(&self, key: &[u8]) -> Option<u64> {
        let part = self.settings.key.of(key).ok()?;
        Some(if self.settings.is_redis {
            murmur2_64(&part)
        } else {
            xxh64(&part)
        })
    }
}

impl Router for Cluster {
    fn name(&self) -> &'static str {
        match self.settings.policy {
            EnvoyPolicy::Ring { minimum, .. } => System::EnvoyRingHash { minimum }.name(),
            EnvoyPolicy::Maglev(size) => System::EnvoyMaglev { size }.name(),
        }
    }

    fn description(&self) -> String {
        match self.settings.policy {
            EnvoyPolicy::Ring { minimum, .. } => {
                format!("Envoy (ring hash, minimum ring size {minimum})")
            }
            EnvoyPolicy::Maglev(size) => format!("Envoy (Maglev, table size {})", size.entries()),
        }
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.settings.system().map(Descriptor::from)
    }

    fn weights(&self) -> Option<WeightRange> {
        Some(WeightRange::WHOLE)
    }

    fn failover(&self) -> Failover {
        Failover::Rehash
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.table.owner(self.hash(key)?)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.hash(key)
            .map_or(0, |hash| self.table.preference(hash, nodes))
    }

    fn size(&self) -> usize {
        self.table.size()
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.settings.key.of(key).err()
    }

    fn ignores_health(&self) -> bool {
        self.panics
    }

    fn notes(&self) -> Vec<String> {
        let note = "With so few healthy hosts Envoy is in panic mode, and sends requests to the unhealthy ones too.";
        Vec::from_iter(self.panics.then(|| note.to_owned()))
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(self.table.layout())
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.table.position(self.hash(key)?))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Proxy(Proxy::Envoy(self.settings.clone())))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.build(nodes)
    }
}
