//! An Envoy cluster with `RING_HASH` or `MAGLEV`.

use std::sync::Arc;

use super::super::{Edit, Failover, Layout, Node, Role, WeightRange};
use super::table::{Shape, Table};
use super::{Built, Router, select};
use crate::placement::system::envoy::{EnvoyMaglevTable, RING_MAX, ring_hash};
use crate::placement::system::hashes::xxh64;
use crate::placement::{Algorithm, PlacementError, System, SystemTable, TableSize, WeightedNode};

/// Envoy's default overprovisioning factor: it sees no shortage while 1 in 1.4 hosts is healthy.
const OVERPROVISIONING: f64 = 1.4;

#[derive(Clone, Copy)]
pub(crate) struct Envoy {
    pub(crate) policy: EnvoyPolicy,
    /// The percentage of healthy hosts below which Envoy ignores health.
    pub(crate) panic_threshold: f64,
}

#[derive(Clone, Copy)]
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
            panic_threshold: 50.0,
        }
    }

    pub(super) fn system(&self) -> Option<System> {
        match self.policy {
            EnvoyPolicy::Ring { minimum, maximum } => {
                (maximum == RING_MAX).then_some(System::EnvoyRingHash { minimum })
            }
            EnvoyPolicy::Maglev(size) => Some(System::EnvoyMaglev { size }),
        }
    }

    pub(super) fn build(self, nodes: &[Node]) -> Built {
        let all = select(nodes, |node| node.role == Role::Active && node.weight > 0.0);
        let healthy = select(nodes, Node::is_serving);
        let percent = 100.0 * healthy.len() as f64 / all.len() as f64;
        let panics = percent < self.panic_threshold.min(100.0 / OVERPROVISIONING)
            && !nodes.iter().any(Node::is_standing_by);
        let table = Table::new(nodes, if panics { all } else { healthy }, |hosts| {
            Ok(match self.policy.table(&hosts)? {
                SystemTable::Points(ring) => Shape::Ring(ring),
                SystemTable::Table(table) => Shape::Buckets(table.into_owners()),
            })
        })?;
        Ok(Arc::new(Cluster {
            settings: self,
            table,
        }))
    }
}

struct Cluster {
    settings: Envoy,
    table: Table,
}

impl Router for Cluster {
    fn name(&self) -> &'static str {
        self.settings
            .system()
            .map_or("envoy-ring-hash", System::name)
    }

    fn description(&self) -> String {
        match self.settings.policy {
            EnvoyPolicy::Ring { minimum, .. } => {
                format!("Envoy (ring hash, minimum ring size {minimum})")
            }
            EnvoyPolicy::Maglev(size) => format!("Envoy (Maglev, table size {})", size.entries()),
        }
    }

    fn algorithm(&self) -> Option<Algorithm> {
        self.settings.system().map(Algorithm::Compatible)
    }

    fn weights(&self) -> Option<WeightRange> {
        Some(WeightRange::WHOLE)
    }

    fn failover(&self) -> Failover {
        Failover::Rehash
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.table.owner(xxh64(key))
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.table.preference(xxh64(key), nodes)
    }

    fn layout(&self) -> Option<Layout> {
        Some(self.table.layout())
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.table.position(xxh64(key)))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.build(nodes)
    }
}
