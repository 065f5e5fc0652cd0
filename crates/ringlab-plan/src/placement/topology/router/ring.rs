//! Ringlab's own ring, with fractional weights and zones.

use std::sync::Arc;

use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight};

use super::super::{Edit, Failover, Node, RangeLayout};
use super::{Built, Router, Settings, fill, require_active};
use crate::placement::PlacementError;
use crate::placement::distinct::first_distinct;
use crate::placement::registry::Descriptor;

pub(crate) struct RingRouter {
    /// Node ids equal node indices.
    ring: Ring,
    spread: Spread,
}

impl RingRouter {
    /// Renumbers the ring's nodes if necessary. Placement depends on names, not ids.
    pub(crate) fn new(mut ring: Ring, spread: Spread) -> Self {
        if (0..)
            .zip(ring.nodes())
            .any(|(index, node)| node.id != NodeId(index))
        {
            let renumber = |(index, node): (u32, &NodeSpec)| NodeSpec {
                id: NodeId(index),
                ..node.clone()
            };
            let nodes: Vec<_> = (0..).zip(ring.nodes()).map(renumber).collect();
            ring = Ring::with_nodes(ring.virtual_nodes(), nodes)
                .expect("the nodes already form a ring");
        }
        Self { ring, spread }
    }

    pub(crate) fn build(virtual_nodes: u32, spread: Spread, nodes: &[Node]) -> Built {
        Ok(Arc::new(Self::new(ring_of(virtual_nodes, nodes)?, spread)))
    }
}

fn ring_of(virtual_nodes: u32, nodes: &[Node]) -> Result<Ring, PlacementError> {
    require_active("the ring", nodes)?;
    let mut specs = Vec::new();
    for (index, node) in (0..).zip(nodes) {
        specs.push(NodeSpec {
            id: NodeId(index),
            name: node.name.parse()?,
            weight: Weight::from_thousandths((node.weight * 1_000.0).round() as u32)?,
            zone: node.zone.as_deref().unwrap_or_default().parse()?,
        });
    }
    Ok(Ring::with_nodes(virtual_nodes, specs)?)
}

impl Router for RingRouter {
    fn name(&self) -> &'static str {
        Descriptor::RING.name()
    }

    fn description(&self) -> String {
        match self.ring.virtual_nodes() {
            1 => "ring (1 virtual node)".to_owned(),
            count => format!("ring ({count} virtual nodes)"),
        }
    }

    fn algorithm(&self) -> Option<Descriptor> {
        Some(Descriptor::RING)
    }

    fn failover(&self) -> Failover {
        Failover::NextNode
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.ring.primary(token(key)).map(NodeId::index)
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        let clockwise = self.ring.ranges_from(token(key)).map(|(_, id)| id.index());
        first_distinct(clockwise, self.ring.storage_nodes(), nodes)
    }

    fn copies(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        let replication = Replication {
            n: nodes.len() as u32,
            spread: self.spread,
        };
        let list = self.ring.preference_list(token(key), replication);
        fill(nodes, list.iter().map(|id| id.index()))
    }

    fn size(&self) -> usize {
        self.ring.points().count()
    }

    fn layout(&self) -> Option<RangeLayout> {
        let ends = self.ring.points().map(|(token, _)| token.0);
        Some(RangeLayout::ring(ends, |end| {
            self.ring.primary(Token(end)).map(NodeId::index)
        }))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(token(key).0)
    }

    fn ring(&self) -> Option<&Ring> {
        Some(&self.ring)
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Ring {
            virtual_nodes: self.ring.virtual_nodes(),
            spread: self.spread,
        })
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        Self::build(self.ring.virtual_nodes(), self.spread, nodes)
    }
}
