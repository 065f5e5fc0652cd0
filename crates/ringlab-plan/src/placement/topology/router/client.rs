//! The rings of client libraries, such as libmemcached and npm's hashring.

use std::sync::Arc;

use super::super::{Edit, Failover, Node, RangeLayout};
use super::{Built, Router, Settings, require_active};
use crate::placement::registry::Descriptor;
use crate::placement::{Continuum, System, SystemTable, Table};

struct Client {
    system: System,
    ring: Continuum,
}

pub(super) fn build(system: System, nodes: &[Node]) -> Built {
    require_active(system.name(), nodes)?;
    let weighted: Result<Vec<_>, _> = nodes.iter().map(Node::weighted).collect();
    match SystemTable::build(&system, &weighted?)? {
        SystemTable::Points(ring) => Ok(Arc::new(Client { system, ring })),
        SystemTable::Table(_) => unreachable!("Envoy has its own router"),
    }
}

impl Router for Client {
    fn name(&self) -> &'static str {
        self.system.name()
    }

    fn algorithm(&self) -> Option<Descriptor> {
        Some(self.system.into())
    }

    fn failover(&self) -> Failover {
        Failover::NextNode
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.ring.owner(self.ring.hash(key))
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.ring.first(self.ring.hash(key), nodes)
    }

    fn size(&self) -> usize {
        self.ring.len()
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(RangeLayout::ring(self.ring.range_ends(), |hash| {
            self.ring.owner(hash)
        }))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.ring.hash(key))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Registered(self.name().to_owned()))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        build(self.system, nodes)
    }
}
